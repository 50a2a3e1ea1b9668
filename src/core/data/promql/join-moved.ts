// Joins the two parts of a series that belonged to no host before the format release-0.8, and is stored by its label `host` since then
// (prometheus/host-label.ts). The parts are in different shards, so no broker can compute a window that has samples of both.
//
//   with no host   ├──────────────┤
//   with its host                  ├──────────────▶
//   steps          ├─ from one ─┼─ from the samples of both ─┼─ from the other ─▶
//
// Only a selection that has read such an earlier part comes here. It gives up the aggregation at the brokers, and their kept steps.
import { cached } from '../../base/cached.ts';
import { each, sorted, type Work } from '../../base/work.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { asSent, forMarked, UNMARKED } from '../prometheus/host-label.ts';
import type { Evaluation, SelectedSeries } from './evaluate.ts';
import type { Note } from './native/notes.ts';
import { labelKey, type Labels, timeOf } from './samples.ts';
import { isInstant, noValues, type Selected, type Selection, selectSteps } from './select.ts';

type ByLabels = ReadonlyMap<string, SelectedSeries>;

interface Joined extends Pick<Selected, 'values' | 'has'> {
  readonly labels: Labels;
  histograms?: (NativeHistogram | undefined)[];
  notes?: readonly Note[];
}

/** @param found what the brokers have answered. */
export function* joinMoved(
  selection: Selection,
  found: readonly SelectedSeries[],
): Evaluation<readonly SelectedSeries[]> {
  if (selection.fn === 'series' || selection.fn === 'samples') return [...(yield* joinSamples(found)).values()];
  const plain = { ...selection, grouping: undefined, mayReuse: false };
  // One sample gives no rate, but counts for that of both parts.
  const presence = isInstant(plain.fn) ? plain : { ...plain, fn: 'present_over_time', parameters: [] };
  const withHost = yield* readMarked(presence);
  if (withHost.size === 0) return found;
  const withNone = yield* readUnmarked(presence);
  const overlaps = yield* overlapsOf(withHost, withNone);
  const parts = presence === plain ? [withNone, withHost] : [yield* readUnmarked(plain), yield* readMarked(plain)];

  const joined = new Map<string, Joined>();
  const begin = (labels: Labels): Joined => {
    const { values, has } = noValues(plain.steps);
    return { labels, values, has };
  };
  const joinedOf = (key: string, labels: Labels) => cached(joined, key, () => begin(labels));
  const units = 100 + 5 * plain.steps.count;
  for (const part of parts)
    yield* each(part, units, ([key, series]) => copySteps(series, 0, joinedOf(key, series.labels), series.has));
  if (overlaps.steps.size === 0) return [...joined.values()];

  const { first, last } = overlaps;
  const steps = { ...plain.steps, startMs: timeOf(plain.steps, first), count: last - first + 1 };
  const samples = yield* joinSamples(
    yield {
      ...plain,
      fn: 'samples',
      parameters: [],
      rangeMs: plain.rangeMs + (plain.atMs === null ? (last - first) * steps.stepMs : 0),
      steps: { ...steps, startMs: timeOf(plain.steps, last), count: 1 },
    },
  );
  for (const [key, wanted] of overlaps.steps) {
    const series = samples.get(key);
    if (series?.times === undefined) continue;
    const computed = yield* selectSteps({ ...series, times: series.times }, { ...plain, steps });
    copySteps(computed ?? noValues(steps), first, joinedOf(key, series.labels), wanted);
  }
  return [...joined.values()].filter(({ has, notes }) => has.includes(1) || notes !== undefined);
}

function* byLabels(all: readonly SelectedSeries[], shown: (labels: Labels) => Labels): Work<ByLabels> {
  const found = new Map<string, SelectedSeries>();
  yield* each(all, 100, (series) => {
    const labels = shown(series.labels);
    found.set(labelKey(labels), { ...series, labels });
  });
  return found;
}

function* readMarked(selection: Selection): Evaluation<ByLabels> {
  return yield* byLabels(yield { ...selection, matchers: forMarked(selection.matchers) }, asSent);
}

function* readUnmarked(selection: Selection): Evaluation<ByLabels> {
  return yield* byLabels(yield { ...selection, matchers: [UNMARKED, ...selection.matchers] }, (labels) => labels);
}

/** For each series, the steps at which both parts have a value; and the first and the last of all these steps. */
function* overlapsOf(a: ByLabels, b: ByLabels): Work<{ steps: Map<string, Uint8Array>; first: number; last: number }> {
  const overlaps = { steps: new Map<string, Uint8Array>(), first: Number.POSITIVE_INFINITY, last: -1 };
  for (const [key, { has }] of a) {
    const both = b.get(key)?.has.map((one, step) => one & (has[step] ?? 0));
    yield 20 + 5 * has.length;
    if (both?.includes(1) !== true) continue;
    overlaps.steps.set(key, both);
    overlaps.first = Math.min(overlaps.first, both.indexOf(1));
    overlaps.last = Math.max(overlaps.last, both.lastIndexOf(1));
  }
  return overlaps;
}

/** @param first the step of `to` at which `from` begins. @param wanted 1 for each step of `to` that is replaced. */
function copySteps(from: Selected, first: number, to: Joined, wanted: Uint8Array): void {
  if (from.histograms !== undefined) to.histograms ??= Array.from(to.has, () => undefined);
  if (from.notes?.length) to.notes = [...new Set([...(to.notes ?? []), ...from.notes])];
  from.has.forEach((has, at) => {
    if (wanted[first + at] !== 1) return;
    to.has[first + at] = has;
    to.values[first + at] = from.values[at] ?? 0;
    if (to.histograms !== undefined) to.histograms[first + at] = from.histograms?.[at];
  });
}

/** Joins series that have all their samples, or none. A request that was sent again may have left a sample in both parts. */
function* joinSamples(all: readonly SelectedSeries[]): Work<ByLabels> {
  const found = new Map<string, SelectedSeries>();
  for (const series of all) {
    const key = labelKey(series.labels);
    const other = found.get(key);
    found.set(key, other === undefined ? series : yield* merged(other, series));
    yield 100;
  }
  return found;
}

function* merged(a: SelectedSeries, b: SelectedSeries): Work<SelectedSeries> {
  const samplesOf = (series: SelectedSeries) => Array.from(series.times ?? [], (time, at) => ({ time, at, series }));
  const all = yield* sorted(samplesOf(a).concat(samplesOf(b)), 2, (one, other) => one.time - other.time);
  const samples = all.filter(({ time }, at) => time !== all[at + 1]?.time);
  const hasHistograms = a.histograms !== undefined || b.histograms !== undefined;
  return {
    labels: a.labels,
    times: Float64Array.from(samples, ({ time }) => time),
    values: Float64Array.from(samples, ({ series, at }) => series.values[at] ?? Number.NaN),
    has: new Uint8Array(samples.length).fill(1),
    histograms: hasHistograms ? samples.map(({ series, at }) => series.histograms?.[at]) : undefined,
  };
}
