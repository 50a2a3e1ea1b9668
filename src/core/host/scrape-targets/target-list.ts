// The answer of /prometheus/api/v1/targets. A target that the agents of a group share is listed once, with the state that its owner reports.
import type { Millis } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { isLocalFor } from '../../base/net/local-name.ts';
import { limits } from '../../base/limits.ts';
import { sortedLabels } from '../../data/model/names.ts';
import { ageText } from '../../base/text/units.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import { outranks } from './owner.ts';
import { isAlive, type Listed, type Scraper, type TargetRoster } from './target-roster.ts';
import { durationLabel } from './target.ts';

type Held = readonly [listed: Listed, scraper: Scraper];

/** Go's zero time, which Prometheus shows before the first scrape. */
const NEVER = '0001-01-01T00:00:00Z';
const AGENTS_NAMED = 5;

/** Returns the name under which an agent's samples for a local name are stored. */
export type StoredName = (localName: string, agent: string) => string;

function activeTarget([{ target, health }, scraper]: Held, at: Millis, storedName: StoredName) {
  const { instance = '' } = target.labels;
  const isLocal = isLocalFor(instanceName(scraper.hostId), instance, target.isLocal);
  const isKnown = isAlive(scraper, at);
  const scrapedAt = new Date(health?.atMs || Number.NaN);
  const hasScraped = health !== null && !Number.isNaN(scrapedAt.getTime());
  const silence = `the agent ${scraper.hostId} has been silent for ${ageText(at - scraper.heardAt)}`;
  return {
    discoveredLabels: sortedLabels(target.discoveredLabels),
    labels: sortedLabels(
      isLocal ? { ...target.labels, instance: storedName(instance, scraper.hostId) } : target.labels,
    ),
    scrapePool: target.job,
    scrapeUrl: target.url,
    globalUrl: target.url,
    lastError: isKnown ? (health?.error ?? '') : silence,
    lastScrape: hasScraped ? scrapedAt.toISOString() : NEVER,
    lastScrapeDuration: hasScraped && Number.isFinite(health.durationMs) ? health.durationMs / 1000 : 0,
    health: isKnown && hasScraped ? (health.isUp ? 'up' : 'down') : 'unknown',
    scrapeInterval: durationLabel(target.intervalMs),
    scrapeTimeout: durationLabel(target.timeoutMs),
    agent: scraper.hostId,
    scrapeGroup: target.isLoopback ? '' : scraper.group,
    lastScrapeSamples: health?.samples ?? 0,
  };
}

const droppedTarget = ([{ target }, { hostId }]: Held) => ({
  discoveredLabels: sortedLabels(target.discoveredLabels),
  scrapePool: target.job,
  agent: hostId,
});

function* withOwners(scrapers: readonly Scraper[], pool: string, at: Millis): Work<Held[]> {
  const owners = new Map<string, Held>();
  for (const scraper of scrapers)
    yield* each([...scraper.targets.values()], 100, (listed) => {
      const { job, key, isLoopback, isDropped } = listed.target;
      if (pool !== '' && job !== pool) return;
      const among = scraper.group === '' || isLoopback ? `agent ${scraper.hostId}` : `group ${scraper.group}`;
      const name = `${among} ${isDropped} ${listed.identity}`;
      const other = owners.get(name)?.[1];
      const isBetter =
        other === undefined ||
        (isAlive(scraper, at) && isAlive(other, at)
          ? outranks(key, scraper.hostId, other.hostId)
          : scraper.heardAt > other.heardAt);
      if (isBetter) owners.set(name, [listed, scraper]);
    });
  const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);
  return yield* sorted(
    [...owners.values()],
    10,
    ([a, one], [b, other]) =>
      order(a.target.job, b.target.job) || order(a.target.url, b.target.url) || order(one.hostId, other.hostId),
  );
}

/** The reasons why the list may be incomplete. */
function warningsOf(roster: TargetRoster, alive: readonly Scraper[], at: Millis): string[] {
  const { aloneSyncMs, syncTimeoutMs, droppedMax } = limits.targets;
  const isRecent = (since: Millis) => at - since < aloneSyncMs + syncTimeoutMs;
  const lacking = alive.filter(({ total, targets }) => total > targets.size);
  const named = lacking
    .slice(0, AGENTS_NAMED)
    .map(({ hostId, total, targets }) => `${total - targets.size} of ${hostId}`);
  if (lacking.length > AGENTS_NAMED) named.push(`some of ${lacking.length - AGENTS_NAMED} more agents`);
  const why = `They are on their way, the agent's token does not allow them, the list is full, or more than ${droppedMax} are dropped`;
  return [
    isRecent(roster.startedAt) &&
      'The list may be incomplete: the brokers have a new leader, and the agents are still reporting to it',
    isRecent(roster.refusedAt) && 'The list is full, and lacks the targets of some agents',
    named.length > 0 && `The list lacks targets: ${named.join(', ')}. ${why}`,
  ].filter((text) => text !== false);
}

/** As in Prometheus, an unknown `state` selects nothing. @param pool '' for all. */
export function* listTargets(
  roster: TargetRoster,
  state: string,
  pool: string,
  at: Millis,
  storedName: StoredName = (name) => name,
  isFormerName: (agent: string) => boolean = () => false,
) {
  const scrapers = roster.scrapers(at).filter(({ hostId }) => !isFormerName(hostId));
  const alive = scrapers.filter((scraper) => isAlive(scraper, at));
  const warnings = warningsOf(roster, alive, at);
  const all = yield* withOwners(scrapers, pool, at);
  const dropped = all.filter(([{ target }]) => target.isDropped);
  const active = all.filter(([{ target }]) => !target.isDropped);
  const counts = new Map<string, number>();
  for (const [{ target }] of dropped) counts.set(target.job, (counts.get(target.job) ?? 0) + 1);
  const shows = (kind: string) => ['', 'any', kind].includes(state.toLowerCase());
  const cost = ([{ size }]: Held) => size;
  const data = {
    activeTargets: yield* mapped(shows('active') ? active : [], cost, (held) => activeTarget(held, at, storedName)),
    droppedTargets: yield* mapped(shows('dropped') ? dropped : [], cost, droppedTarget),
    droppedTargetCounts: Object.fromEntries(counts),
    problems: alive.flatMap(({ hostId, problem }) => (problem === '' ? [] : { agent: hostId, text: problem })),
    // All agents read the same objects.
    objectProblems: [...new Set(alive.flatMap(({ objectProblems }) => objectProblems))],
  };
  return { data, warnings };
}
