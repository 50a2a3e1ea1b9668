// Compares what both systems scrape: their targets, and the series of each job.
import type { Millis } from '../../../core/base/ids.ts';
import { promqlDuration } from '../../../core/data/promql/literals.ts';
import { countText, MINUTE_MS, shortList } from '../../../core/base/text/units.ts';
import { targetOf } from '../own-scrapes.ts';
import { type Api, type Labels, type Point, type Prometheus, samplesOf } from '../systems.ts';
import { askBoth, type Findings, isAlertSeries, keyAmong, keyOf, noFindings, type Systems } from './comparison.ts';
import { rulesOf } from './rules.ts';

interface Target {
  readonly labels: Labels;
  readonly scrapeUrl: string;
  readonly health: string;
  readonly lastError: string;
  readonly scrapeInterval?: string;
}

const targetsOf = (api: Api) => api<{ activeTargets: Target[] }>('targets', { state: 'active' });
const intervalOf = ({ scrapeInterval = '' }: Target): Millis => promqlDuration(scrapeInterval) ?? MINUTE_MS;

type Vector = { readonly result: readonly { readonly metric: Labels; readonly value: Point }[] };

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
  if (ours.health === 'unknown' && theirs.health !== 'unknown') return 'vedette has not scraped it yet';
  if (theirs.health !== 'unknown' && theirs.health !== ours.health)
    return `it is ${state(theirs)} in Prometheus, and ${state(ours)} in vedette`;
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
  for (const [subject, target] of theirs) {
    const text = problemOf(target, ours.get(subject));
    if (text !== '') findings.differences.push({ subject, text });
  }
  const otherJobs = new Set<string>();
  for (const [subject, { labels }] of ours) {
    if (theirs.has(subject)) continue;
    if (intervals.has(labels['job'] ?? '')) findings.differences.push({ subject, text: 'only vedette scrapes it' });
    else otherJobs.add(labels['job'] ?? '');
  }
  if (otherJobs.size > 0) findings.notes.push(`Only vedette has these scrape jobs: ${shortList([...otherJobs], 10)}.`);
  if (itself.size > 0)
    findings.notes.push(
      `${[...itself].join(', ')} is Prometheus itself, and is not compared. Remove it from the file when you stop Prometheus, or target-down fires.`,
    );
  return findings;
}

/** vedette adds it to the series of a scrape that has failed. */
const OWN_METRIC = 'scrape_error';

const SENT =
  "vedette has series with Prometheus's external labels, but agents do not add these. Sums count such a series twice, " +
  'and queries with these labels will find nothing new when Prometheus is off. See "If Prometheus sends to vedette" in docs/from-prometheus.md.';

/** For each series of a target, the value that must be the same in both systems; '' for nearly all. */
async function currentSeries(
  systems: Systems,
  findings: Findings,
  target: string,
  rangeMs: Millis,
  recorded: ReadonlySet<string>,
) {
  const endMs = Date.now();
  const [theirs, ours] = await askBoth(systems, findings, (api) => samplesOf(api, target, endMs - rangeMs, endMs));
  const scrapesOf = ({ series }: typeof ours) =>
    new Set(series.flatMap(({ labels, samples }) => (labels['__name__'] === 'up' ? [...samples.keys()] : [])));
  const theirScrapes = scrapesOf(theirs);
  // Imported samples must not stand in for a series that vedette fails to scrape.
  const copied = [...scrapesOf(ours)].some((time) => !theirScrapes.has(time)) ? theirScrapes : new Set<Millis>();
  const current = ({ series }: typeof ours, ignored: ReadonlySet<Millis>, key: typeof keyOf) =>
    new Map(
      series.flatMap(({ labels, samples }) => {
        const { __name__: name = '' } = labels;
        const last = [...samples].findLast(([time]) => !ignored.has(time));
        if (last === undefined || name === OWN_METRIC || recorded.has(name) || isAlertSeries(labels)) return [];
        return [[key(labels), name === 'probe_success' ? last[1] : ''] as const];
      }),
    );
  const expected = current(theirs, new Set(), keyOf);
  const isSent = ({ labels }: (typeof ours.series)[number]) => keyAmong(expected, labels, systems) !== keyOf(labels);
  if (ours.series.some(isSent) && !findings.notes.includes(SENT)) findings.notes.push(SENT);
  return [expected, current(ours, copied, (labels) => keyAmong(expected, labels, systems))] as const;
}

export async function compareSeries(systems: Systems): Promise<Findings> {
  const { prometheus, itself, intervals } = systems;
  const findings = noFindings();
  const rules = await Promise.all([rulesOf(prometheus), rulesOf(systems.vedette)]);
  const recorded = new Set(rules.flat().flatMap(({ type, name }) => (type === 'recording' ? name : [])));
  // With `honor_labels`, series have other jobs and instances than their target.
  const { result } = (await prometheus<Vector>('query', { query: 'count by (job, instance) ({job!=""})' })).data;
  const longestMs = Math.max(0, ...intervals.values()) || MINUTE_MS;
  for (const { metric } of result) {
    const target = targetOf(metric);
    if (itself.has(target)) continue;
    const rangeMs = 2 * (intervals.get(metric['job'] ?? '') ?? longestMs) + 2_000;
    const [theirs, ours] = await currentSeries(systems, findings, target, rangeMs, recorded);
    findings.compared += theirs.size;
    if (theirs.size > 0 && ours.size === 0) {
      const text = `vedette has none of its ${countText(theirs.size, 'series', 'series')}`;
      findings.differences.push({ subject: target, text });
      continue;
    }
    for (const [subject, value] of theirs) {
      const other = ours.get(subject);
      const text =
        other === undefined ? 'only Prometheus has it' : `it is ${value} in Prometheus, and ${other} in vedette`;
      if (other !== value) findings.differences.push({ subject, text });
    }
    // An instance may also be a host of vedette, or get samples from other programs.
    const isScraped = [...theirs.keys()].some((key) => key.startsWith('up{'));
    for (const subject of isScraped ? ours.keys() : [])
      if (!theirs.has(subject)) findings.differences.push({ subject, text: 'only vedette has it' });
  }
  return findings;
}
