// Compares the targets that both systems scrape.
import type { Millis } from '../../../core/base/ids.ts';
import { promqlDuration } from '../../../core/data/promql/literals.ts';
import { MINUTE_MS, shortList } from '../../../core/base/text/units.ts';
import { targetOf } from '../own-scrapes.ts';
import type { Api, Labels, Prometheus, Vector } from '../systems.ts';
import { askBoth, type Findings, keyOf, noFindings, type Systems } from './comparison.ts';

interface Target {
  readonly labels: Labels;
  readonly scrapeUrl: string;
  readonly health: string;
  readonly lastError: string;
  readonly scrapeInterval?: string;
}

const targetsOf = (api: Api) => api<{ activeTargets: Target[] }>('targets', { state: 'active' });
const intervalOf = ({ scrapeInterval = '' }: Target): Millis => promqlDuration(scrapeInterval) ?? MINUTE_MS;

/** Finds the intervals of the jobs, and Prometheus's own target. */
export async function surveyTargets({ api, name }: Prometheus): Promise<Pick<Systems, 'itself' | 'intervals'>> {
  const { activeTargets } = (await targetsOf(api)).data;
  const { startTime } = (await api<{ startTime: string }>('status/runtimeinfo')).data;
  const query = 'process_start_time_seconds and on (job, instance) prometheus_build_info';
  const started = (await api<Vector>('query', { query })).data.result;
  // The address in the configuration may differ from the one that this command was given.
  const itself = [
    ...started
      .filter(({ value }) => Math.abs(1000 * +value[1] - Date.parse(startTime)) < 3_000)
      .map(({ metric }) => metric),
    ...activeTargets
      .filter(
        ({ scrapeUrl }) =>
          scrapeUrl.replace('localhost', '127.0.0.1') === `${name.replace('localhost', '127.0.0.1')}/metrics`,
      )
      .map(({ labels }) => labels),
  ];
  const intervals = new Map<string, Millis>();
  for (const target of activeTargets) {
    const { job = '' } = target.labels;
    intervals.set(job, Math.max(intervals.get(job) ?? 0, intervalOf(target)));
  }
  return { itself: new Set(itself.map(targetOf)), intervals };
}

function problemOf(theirs: Target, ours: Target | undefined): string {
  if (ours === undefined) return 'only Prometheus scrapes it';
  const state = ({ health, lastError }: Target) => (lastError === '' ? health : `${health} (${lastError})`);
  if (ours.health === 'unknown') return 'vedette has not scraped it yet';
  if (theirs.health === 'unknown') return 'Prometheus has not scraped it yet';
  if (theirs.health !== ours.health) return `it is ${state(theirs)} in Prometheus, and ${state(ours)} in vedette`;
  if (theirs.scrapeInterval !== undefined && intervalOf(theirs) !== intervalOf(ours))
    return `its interval is ${theirs.scrapeInterval} in Prometheus, and ${ours.scrapeInterval} in vedette`;
  return '';
}

export async function compareTargets(systems: Systems): Promise<Findings> {
  const { itself, intervals } = systems;
  const findings = noFindings();
  const [theirs = new Map<string, Target>(), ours = new Map<string, Target>()] = (
    await askBoth(systems, findings, targetsOf)
  ).map(
    ({ data }) =>
      new Map(
        data.activeTargets.filter(({ labels }) => !itself.has(targetOf(labels))).map((one) => [keyOf(one.labels), one]),
      ),
  );
  findings.compared = theirs.size;
  const down: string[] = [];
  for (const [subject, target] of theirs) {
    const text = problemOf(target, ours.get(subject));
    if (text !== '') findings.differences.push({ subject, text });
    else if (target.health !== 'up') down.push(targetOf(target.labels));
  }
  const otherJobs = new Set<string>();
  for (const [subject, { labels }] of ours) {
    if (theirs.has(subject)) continue;
    if (intervals.has(labels['job'] ?? '')) findings.differences.push({ subject, text: 'only vedette scrapes it' });
    else otherJobs.add(labels['job'] ?? '');
  }
  if (down.length > 0)
    findings.notes.push(
      `These targets are down in both systems, so they have no series to compare: ${shortList(down, 10)}.`,
    );
  if (otherJobs.size > 0) findings.notes.push(`Only vedette has these scrape jobs: ${shortList([...otherJobs], 10)}.`);
  if (itself.size > 0)
    findings.notes.push(
      `${[...itself].join(', ')} is Prometheus itself, and is not compared. Remove it from the file when you stop Prometheus, or target-down fires.`,
    );
  return findings;
}
