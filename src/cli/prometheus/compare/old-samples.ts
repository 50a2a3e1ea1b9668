// Compares the old data: `up` of each job over the whole time, and every sample of some ranges.
import { cached } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { countText, HOUR_MS, MINUTE_MS } from '../../../core/base/text/units.ts';
import { hint } from '../../common/process/process.ts';
import type { Range } from '../import-checks.ts';
import { isWithin, LOOKBACK_MS, type OwnScrapes, ownScrapes, targetOf } from '../own-scrapes.ts';
import { countSamples, type Labels, type ResultSeries, samplesOf, type Value } from '../systems.ts';
import {
  addWarnings,
  anyOf,
  askBoth,
  type Findings,
  isAlertSeries,
  keyAmong,
  keyOf,
  noFindings,
  type Systems,
} from './comparison.ts';
import { otherForm } from './histogram-forms.ts';
import { exactDifference, STEADY } from './values.ts';

const { comparedRanges, comparedSamples } = limits.imports;
const STEPS_MAX = 1_000;
const PIECE_MS = 6 * HOUR_MS;
const NAMED_MAX = 200;
const LACKING_NAMES_MAX = 20;

const timeText = (ms: Millis): string => new Date(ms).toISOString();

/** Finds the times for which vedette lacks scrapes. A step has at least 20 of each target, so one more or less does not matter. */
async function compareScrapes(systems: Systems, findings: Findings, { fromMs, toMs }: Range): Promise<void> {
  const longestMs = Math.max(15_000, ...systems.intervals.values());
  const step = Math.ceil(Math.max(20 * longestMs, (toMs - fromMs) / STEPS_MAX) / 1000);
  const [start, end] = [Math.ceil(fromMs / 1000) + step, Math.floor(toMs / 1000)];
  if (start > end) return;
  const others = [...systems.itself].map((target) => ` unless count_over_time(up${target}[${step}s])`);
  const query = `sum by (job) (count_over_time(up{job!=""}[${step}s])${others.join('')})`;
  const lackingOf = new Map<string, number[]>();
  // One query of a month would have to open all its files within the timeout.
  const piece = step * Math.ceil(PIECE_MS / 1000 / step);
  for (let from = start; from <= end; from += piece) {
    if ((from - start) % (4 * piece) === 0 && from > start)
      hint(`Counting the scrapes of ${timeText(1000 * from).slice(0, 10)}.`);
    const range = { start: `${from}`, end: `${Math.min(end, from + piece - step)}`, step: `${step}` };
    // Estimates will do for vedette's counts, and what it lacks shows in them.
    const [theirs, ours] = await askBoth(systems, noFindings(), (api) =>
      api<{ result: ResultSeries[] }>('query_range', { query, ...range }),
    );
    addWarnings(findings, 'prometheus', theirs.warnings);
    for (const { metric, values = [] } of theirs.data.result) {
      const counts = new Map(ours.data.result.find((other) => other.metric['job'] === metric['job'])?.values);
      for (const [time, count] of values)
        if (Number(counts.get(time) ?? 0) < 0.9 * Number(count) - 1)
          cached(lackingOf, metric['job'] ?? '', () => []).push(time);
    }
  }
  for (const [job, lacking] of lackingOf) {
    const [first = start, last = end] = [lacking[0], lacking.at(-1)];
    const text = `vedette lacks scrapes between ${timeText(1000 * (first - step))} and ${timeText(1000 * last)}`;
    findings.differences.push({ subject: `job ${job}`, text });
  }
}

/** Returns as much of a range as has few enough samples. If a minute has too many, one instance stands for all. */
async function partOf(systems: Systems, { fromMs, toMs }: Range, turn: number) {
  for (let lengthMs = toMs - fromMs; ; lengthMs = Math.max(MINUTE_MS, Math.floor(lengthMs / 4))) {
    const startMs = fromMs + Math.floor((toMs - fromMs - lengthMs) / 2);
    const part = { fromMs: startMs, toMs: startMs + lengthMs };
    const count = await countSamples(systems.from, part.fromMs, part.toMs, 2 * comparedSamples);
    if (count === 0) return { ...part, selectors: [] };
    const isSmall = count < 2 * comparedSamples;
    if (!isSmall && lengthMs > MINUTE_MS) continue;
    const range = { start: `${part.fromMs / 1000}`, end: `${part.toMs / 1000}` };
    const { data: all } = await systems.prometheus<string[]>('label/instance/values', range);
    const chosen = Math.floor((turn * all.length) / comparedRanges);
    // The instances are named, because vedette's own hosts may have far more samples.
    const instances = isSmall || all.length === 0 ? ['', ...all] : all.slice(chosen, chosen + 1);
    const named = instances.length <= NAMED_MAX ? `, instance=~${anyOf(instances)}` : '';
    const lacking = isSmall ? [] : await lackingMetrics(systems, range);
    return { ...part, selectors: [`{__name__=~".+", __name__!="ALERTS"${named}}`, ...lacking] };
  }
}

/** Selects some metrics of which vedette has no series at all. The instance that stands for all others may not have them. */
async function lackingMetrics({ prometheus, vedette }: Systems, range: Labels): Promise<string[]> {
  const ours = new Set((await vedette<string[]>('label/__name__/values', range)).data);
  const { data: theirs } = await prometheus<string[]>('label/__name__/values', range);
  const names = theirs.filter((name) => !ours.has(name) && !/^(?:ALERTS|prometheus_)/.test(name));
  return names.length === 0 ? [] : [`{__name__=~${anyOf(names.slice(0, LACKING_NAMES_MAX))}}`];
}

/**
 * Returns the first difference of a series, and counts the samples that it has compared.
 * @param spans those in which vedette has scraped the target of the series itself.
 */
function seriesDifference(
  findings: Findings,
  theirs: ReadonlyMap<Millis, Value>,
  ours: ReadonlyMap<Millis, Value>,
  spans: ReturnType<OwnScrapes>,
): string {
  // vedette's own scrapes, and the results of its own recording rules, have other times.
  const own = [...ours].filter(([time]) => !theirs.has(time) || isWithin(spans, time));
  let unseen = 0;
  for (const [time, value] of theirs) {
    const isOwn = isWithin(spans, time);
    const isCopy = ours.has(time) && !isOwn;
    const isNear = ([otherMs, other]: (typeof own)[number]) =>
      Math.abs(otherMs - time) <= LOOKBACK_MS && typeof other === typeof value;
    if (!isCopy && own.some(isNear)) continue;
    // A series may come and go between two scrapes of vedette.
    if (isOwn && ++unseen < STEADY) continue;
    findings.compared++;
    const text = exactDifference(value, ours.get(time));
    if (text !== '') return `at ${timeText(time)} ${text}${isOwn ? ', which has scraped its target then' : ''}`;
  }
  return '';
}

/** @param reported the series that differ in an earlier range. */
async function compareSamples(
  systems: Systems,
  findings: Findings,
  selector: string,
  { fromMs, toMs }: Range,
  reported: Set<string>,
) {
  const [theirs, ours] = await askBoth(systems, findings, (api) => samplesOf(api, selector, fromMs, toMs));
  const own = await ownScrapes(systems, fromMs, toMs);
  const known = new Map(theirs.series.map(({ labels, samples }) => [keyOf(labels), samples]));
  const stored = new Map<string, Map<Millis, Value>>();
  for (const { labels, samples } of ours.series) {
    const key = keyAmong(known, labels, systems);
    stored.set(key, new Map([...(stored.get(key) ?? []), ...samples]));
  }
  const lookupIn = (all: typeof stored) => (key: string) => all.get(key)?.values().next().value;
  const wanted = theirs.series.filter(({ labels }) => !isAlertSeries(labels) && !systems.itself.has(targetOf(labels)));
  for (const { labels, samples } of wanted) {
    const subject = keyOf(labels);
    const text = seriesDifference(findings, samples, stored.get(subject) ?? new Map(), own(labels));
    if (text === '') continue;
    const reason = otherForm(labels, lookupIn(known), lookupIn(stored));
    const difference = reason === null || reason === 'extra' ? { subject, text } : reason;
    if (!reported.has(difference.subject)) findings.differences.push(difference);
    reported.add(difference.subject);
  }
}

export async function compareOldSamples(systems: Systems, range: Range): Promise<Findings> {
  const findings = noFindings();
  if (range.toMs <= range.fromMs) return findings;
  await compareScrapes(systems, findings, range);
  const ranges = Math.min(comparedRanges, Math.ceil((range.toMs - range.fromMs) / LOOKBACK_MS));
  // The start of a range does not belong to it.
  const boundOf = (at: number) => range.fromMs - 1 + Math.ceil((at * (range.toMs - range.fromMs)) / ranges);
  const reported = new Set<string>();
  let shortened = 0;
  for (let turn = 0; turn < ranges; turn++) {
    const whole = { fromMs: boundOf(turn), toMs: boundOf(turn + 1) };
    const { selectors, ...part } = await partOf(systems, whole, turn);
    if (part.toMs !== whole.toMs) shortened++;
    for (const selector of selectors) await compareSamples(systems, findings, selector, part, reported);
  }
  if (shortened > 0)
    findings.notes.push(
      `Of the old data, the scrapes of each job were counted throughout, and samples were compared in ${countText(ranges, 'short range')}.`,
    );
  if (findings.differences.length > 0)
    findings.notes.push(
      'vedette prometheus import copies old samples. For a time in which vedette has scraped a target, it adds only native histograms. If you have imported only a part, give compare the same --since.',
    );
  return findings;
}
