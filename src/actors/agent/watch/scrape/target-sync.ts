// Tells the leader of the control group this agent's targets, and decides which of them it leaves to the others of its --scrape-group.
//
//   leader ◀── changes of targets, last scrapes ── this agent
//      └────── live peers, and the targets that each lacks ─▶ ranks (core/host/scrape-targets/owner.ts) ─▶ `owns` of the scraper
//
// Invariants
//   1. The agent scrapes every target, unless the leader has named a live peer that has it and ranks higher. So in doubt two agents scrape
//      a target. They write the same timestamps, and the brokers keep one sample.
//   2. While the brokers cannot be reached, nothing moves. If they refuse the calls, the agent scrapes everything.
import { describeError, type ErrorCode, VedetteError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { vedette } from '../../../../core/data/proto/proto.ts';
import { outranks } from '../../../../core/host/scrape-targets/owner.ts';
import { joinProblems } from '../../../../core/host/scrape-targets/problem-lines.ts';
import type { Owns, ScrapeTargets, TargetState } from '../../../../core/host/scrape-targets/target-state.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import type { MonitorClient } from '../../../base/api/monitor-client.ts';
import type { AgentScraper } from '../../agent.ts';
import { type AnyBrokerPorts, createAnyBroker } from '../../link/any-broker.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import type { ScrapeSenderPorts } from './scrape-sender.ts';
import { TargetChanges } from './target-changes.ts';

export interface TargetSyncPorts
  extends Pick<ScrapeSenderPorts, 'hostId' | 'agentId' | 'clock' | 'warn'>,
    AnyBrokerPorts<Pick<MonitorClient, 'syncTargets'>> {
  /** '' if the agent shares no targets. */
  readonly group: string;
}

/** The ports of a scraper that shares its targets. */
export interface Sharing {
  readonly owns: Owns;
  /**
   * False if a failed scrape must not be recorded. An agent that has lost its network fails all scrapes while a peer makes them. Its `up`
   * of 0 and its stale markers would arrive later, and replace the peer's samples.
   * @param beganAt the monotonic time at which the scrape began.
   */
  readonly recordsFailure: (target: Pick<TargetState, 'key' | 'isLoopback'>, beganAt: Millis) => boolean;
}

const { syncMs, aloneSyncMs, silentIntervals } = limits.targets;
const SILENT_MS: Millis = silentIntervals * syncMs;
const RETRY_MS: Millis = 500;
/** The pause between the calls of a long list. */
const MORE_MS: Millis = 20;
/** With other errors a broker has answered, and will not tell this agent when a peer dies. */
const UNREACHABLE: ReadonlySet<ErrorCode> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED']);

/** Starts a scraper, and reports its targets until it is stopped. */
export function withTargetSync(
  ports: TargetSyncPorts,
  start: (sharing: Sharing) => AgentScraper & ScrapeTargets,
): AgentScraper {
  const { clock, hostId, agentId, group } = ports;
  const stopping = new AbortController();
  const changes = new TargetChanges();
  const shares = createShares(hostId, changes);
  const report = createProblemLog(
    group === '' ? 'listing targets' : `sharing the targets of ${group}`,
    ports,
    SILENT_MS,
  );
  const anyBroker = createAnyBroker(ports);
  /** The last call that the leader has applied. */
  let last = { sequence: 0, at: clock.monotonic(), problem: '' };
  let sequence = 0;
  /** Null while calls succeed. */
  let trouble: { readonly since: Millis; refusal: VedetteError | null } | null = null;
  let inTouchSince = clock.monotonic();
  /** Until a broker has first answered or refused, any target may have a peer. */
  let answeredAt = Number.POSITIVE_INFINITY;
  const isInTouch = () => trouble === null && clock.monotonic() - last.at < syncMs + 2 * RETRY_MS;
  const scraper = start({
    owns: ({ key }) => !shares.isLeft(key),
    recordsFailure: ({ key, isLoopback }, beganAt) =>
      !(shares.hasPeer(key) || (group !== '' && !isLoopback && beganAt < answeredAt)) ||
      (isInTouch() && beganAt >= Math.max(inTouchSince, answeredAt)),
  });

  /** Returns the time until the next attempt. */
  async function sync(): Promise<Millis> {
    const at = clock.monotonic();
    const { fields, isNews, hasMore, confirm } = changes.next(scraper, at);
    const problem = joinProblems(scraper.configProblem(), scraper.objectProblems?.() ?? []);
    const isDue = group !== '' || isNews || hasMore || problem !== last.problem || at - last.at >= aloneSyncMs;
    if (!isDue) return syncMs;
    const call = { ...fields, hostId, agentId, group, problem, sequence: ++sequence, base: last.sequence };
    const answer = await anyBroker((client) => client.syncTargets(call, { signal: stopping.signal }));
    if (!isInTouch()) inTouchSince = clock.monotonic();
    answeredAt = Math.min(answeredAt, clock.monotonic());
    trouble = null;
    report('');
    last = { sequence: answer.needsList ? 0 : call.sequence, at: clock.monotonic(), problem };
    if (answer.needsList) {
      changes.restart();
      return call.base === 0 ? RETRY_MS : MORE_MS;
    }
    confirm(answer.refused);
    shares.update(scraper.targets(), answer, hasMore);
    return hasMore ? MORE_MS : answer.mayLackPeers ? 2 * RETRY_MS : syncMs;
  }

  function failed(error: unknown): Millis {
    if (stopping.signal.aborted) return 0;
    trouble ??= { since: clock.monotonic(), refusal: null };
    if (error instanceof VedetteError && !UNREACHABLE.has(error.code)) trouble.refusal = error;
    const { since, refusal } = trouble;
    const isLasting = clock.monotonic() - since >= SILENT_MS;
    if (isLasting && refusal !== null) shares.clear();
    if (refusal !== null) answeredAt = Math.min(answeredAt, clock.monotonic());
    const reason = describeError(refusal ?? error);
    if (group !== '') report(`${reason}; meanwhile this agent scrapes ${shares.text()}`);
    else if (refusal !== null) report(reason);
    if (group === '') return isLasting && refusal !== null ? aloneSyncMs : syncMs;
    return isLasting ? syncMs : RETRY_MS;
  }

  let timer: Timer;
  function syncAfter(ms: Millis): void {
    if (!stopping.signal.aborted) timer = clock.after(ms, () => void sync().catch(failed).then(syncAfter));
  }

  syncAfter(0);
  return {
    queueLoss: () => scraper.queueLoss?.(),
    losses: () => scraper.losses?.() ?? [],
    get counts() {
      return scraper.counts;
    },
    stop() {
      stopping.abort();
      timer.cancel();
      scraper.stop();
    },
  };
}

/** The targets that peers have too, and which of them this agent leaves to a peer. */
function createShares(hostId: string, changes: TargetChanges) {
  let shared = new Map<string, 'own' | 'left'>();
  const isLeft = (key: string) => shared.get(key) === 'left';
  return {
    isLeft,
    hasPeer: (key: string) => shared.has(key),
    clear: () => shared.clear(),
    text: () => ([...shared.keys()].some(isLeft) ? 'only the targets that it had' : 'all of its targets'),
    /** @param hasMore true while the leader is still getting the list. */
    update(targets: readonly TargetState[], answer: vedette.v1.SyncTargetsResponse, hasMore: boolean): void {
      const peers = answer.peers.map((peer) => ({ hostId: peer.hostId ?? '', lacks: new Set(peer.lacks) }));
      const next: typeof shared = new Map();
      for (const { key, isLoopback } of targets) {
        const [offered, before] = [changes.get(key), shared.get(key)];
        if (isLoopback || offered === undefined) continue;
        const holders = offered.isListed ? peers.filter(({ lacks }) => !lacks.has(offered.id)) : [];
        const isUnsure = answer.mayLackPeers || (hasMore && !offered.isListed);
        if (holders.some((peer) => outranks(offered.key, peer.hostId, hostId))) next.set(key, 'left');
        else if (isUnsure && before !== undefined) next.set(key, before);
        else if (holders.length > 0) next.set(key, 'own');
      }
      shared = next;
    },
  };
}
