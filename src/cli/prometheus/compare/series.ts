// Compares the series that both systems have now, one target after the other.
import type { Millis } from '../../../core/base/ids.ts';
import { countText, MINUTE_MS } from '../../../core/base/text/units.ts';
import { LOOKBACK_MS, targetOf } from '../own-scrapes.ts';
import { type Labels, samplesOf, type Value, type Vector } from '../systems.ts';
import {
  addNote,
  addWarnings,
  askBoth,
  type Findings,
  isAlertSeries,
  keyAmong,
  keyOf,
  noFindings,
  selectorOf,
  type Systems,
} from './comparison.ts';
import { otherForm } from './histogram-forms.ts';
import { rulesOf } from './rules.ts';
import { differenceOverTime, exactDifference } from './values.ts';

/** vedette adds it to the series of a scrape that has failed. */
const OWN_METRIC = 'scrape_error';

const SENT =
  "vedette has series with Prometheus's external labels, but agents do not add these. Sums count such a series twice, " +
  'and queries with these labels will find nothing new when Prometheus is off. See "If Prometheus sends to vedette" in docs/from-prometheus.md.';
const EXTRA_FORM =
  'vedette has some histograms both as native and as classic ones, and Prometheus has only one of the forms.';

interface Series {
  readonly labels: Labels;
  readonly samples: ReadonlyMap<Millis, Value>;
}

interface Target {
  readonly subject: string;
  /** It has two scrapes. */
  readonly rangeMs: Millis;
  readonly isWanted: (labels: Labels) => boolean;
}

const lastOf = (series: Series | undefined): Value | undefined => [...(series?.samples.values() ?? [])].at(-1);
const scrapesOf = (all: readonly Series[]) =>
  new Set(all.flatMap(({ labels, samples }) => (labels['__name__'] === 'up' ? [...samples.keys()] : [])));

/** The recent samples of each series of a target, by its key. */
async function currentSeries(systems: Systems, findings: Findings, { subject, rangeMs, isWanted }: Target) {
  const endMs = Date.now();
  const query = selectorOf(subject);
  const read = (lengthMs: Millis) =>
    askBoth(systems, findings, (api) => samplesOf(api, query, endMs - lengthMs, endMs));
  const { data } = await systems.prometheus<Vector>('query', { query, time: `${endMs / 1000}` });
  let [theirs, ours] = await read(rangeMs);
  // A series that is pushed, or that brings its own times, may be current without a recent sample.
  const slow = new Set(data.result.flatMap(({ metric }) => (isWanted(metric) ? keyOf(metric) : [])));
  for (const { labels } of theirs.series) slow.delete(keyOf(labels));
  if (slow.size > 0) [theirs, ours] = await read(LOOKBACK_MS + rangeMs);
  const newest = new Map(theirs.series.map(({ labels, samples }) => [keyOf(labels), Math.max(...samples.keys())]));
  const theirScrapes = scrapesOf(theirs.series);

  function startOf(key: string): Millis {
    // vedette's series may be another form of a pushed histogram, however slow that is.
    if (!newest.has(key) && theirScrapes.size === 0) return 0;
    return ((slow.has(key) && newest.get(key)) || endMs) - rangeMs;
  }

  function recent(all: readonly Series[], key: typeof keyOf, ignored: ReadonlySet<Millis>): Map<string, Series> {
    const found = new Map<string, Series>();
    for (const { labels, samples } of all.filter((series) => isWanted(series.labels))) {
      const own = key(labels);
      const fromMs = startOf(own);
      const kept = [...samples].filter(([time]) => time > fromMs && !ignored.has(time));
      if (kept.length > 0) found.set(own, { labels, samples: new Map(kept) });
    }
    return found;
  }

  // Imported samples must not stand in for a series that vedette fails to scrape.
  const copied = [...scrapesOf(ours.series)].some((time) => !theirScrapes.has(time)) ? theirScrapes : new Set<Millis>();
  const expected = recent(theirs.series, keyOf, new Set());
  const ourKey = (labels: Labels) => keyAmong(expected, labels, systems);
  if (ours.series.some(({ labels }) => ourKey(labels) !== keyOf(labels))) addNote(findings, SENT);
  return [expected, recent(ours.series, ourKey, copied)] as const;
}

/** Numbers are not compared, because the moments of the scrapes differ. The result of a probe is the exception. */
function valueDifference(theirs: Series, ours: Series): string {
  const expected = lastOf(theirs) ?? '';
  const found = lastOf(ours);
  if (theirs.labels['__name__'] === 'probe_success') return exactDifference(expected, found);
  if (typeof expected === 'string' && typeof found === 'string') return '';
  const common = [...theirs.samples].filter(([time]) => ours.samples.has(time));
  if (common.length === 0)
    return differenceOverTime([...theirs.samples.values()], [...ours.samples.values()], 'scrapes');
  return common.map(([time, value]) => exactDifference(value, ours.samples.get(time))).find(Boolean) ?? '';
}

async function compareTarget(systems: Systems, findings: Findings, target: Target): Promise<void> {
  const [theirs, ours] = await currentSeries(systems, findings, target);
  findings.compared += theirs.size;
  if (theirs.size > 0 && ours.size === 0) {
    const text = `vedette has none of its ${countText(theirs.size, 'series', 'series')}`;
    findings.differences.push({ subject: target.subject, text });
    return;
  }
  const texts = new Map<string, string>();
  function addSingle(key: string, { labels }: Series, text: string): void {
    const reason = otherForm(
      labels,
      (other) => lastOf(theirs.get(other)),
      (other) => lastOf(ours.get(other)),
    );
    if (reason === 'extra') addNote(findings, EXTRA_FORM);
    else texts.set(reason?.subject ?? key, reason?.text ?? text);
  }
  for (const [key, series] of theirs) {
    const other = ours.get(key);
    if (other === undefined) addSingle(key, series, 'only Prometheus has it');
    else texts.set(key, texts.get(key) || valueDifference(series, other));
  }
  // An instance may also be a host of vedette, or get samples from other programs.
  const isScraped = [...theirs.keys()].some((key) => key.startsWith('up{'));
  for (const [key, series] of isScraped ? ours : [])
    if (!theirs.has(key)) addSingle(key, series, 'only vedette has it');
  for (const [subject, text] of texts)
    if (text !== '') findings.differences.push({ subject, text, whole: target.subject });
}

export async function compareSeries(systems: Systems): Promise<Findings> {
  const { prometheus, itself, intervals } = systems;
  const findings = noFindings();
  const rules = await Promise.all([rulesOf(prometheus), rulesOf(systems.vedette)]);
  const skipped = new Set([
    OWN_METRIC,
    ...rules.flat().flatMap(({ type, name }) => (type === 'recording' ? name : [])),
  ]);
  const isWanted = (labels: Labels) => !skipped.has(labels['__name__'] ?? '') && !isAlertSeries(labels);
  // Pushed series, and those with `honor_labels`, have other jobs and instances than the targets, or none.
  const { data, warnings } = await prometheus<Vector>('query', {
    query: 'count by (job, instance) ({__name__=~".+"})',
  });
  addWarnings(findings, 'prometheus', warnings);
  const longestMs = Math.max(0, ...intervals.values()) || MINUTE_MS;
  for (const { metric } of data.result) {
    const subject = targetOf(metric);
    const rangeMs = 2 * (intervals.get(metric['job'] ?? '') ?? longestMs) + 2_000;
    if (!itself.has(subject)) await compareTarget(systems, findings, { subject, rangeMs, isWanted });
  }
  return findings;
}
