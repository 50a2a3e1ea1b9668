// The parameter `largest` of queries, which Prometheus does not have. `topk` chooses anew at each step, so its lines break off. This keeps
// whole series.
import type { QueryValue } from '../../../core/data/promql/evaluate.ts';
import { type Histograms, type Labels, sortedByLabels } from '../../../core/data/promql/samples.ts';
import { mapped, sorted, type Work } from '../../../core/base/work.ts';

interface Values {
  readonly values: Float64Array;
  readonly has?: Uint8Array;
  readonly histograms?: Histograms | undefined;
}

/** The greatest distance from zero; of a native histogram, that of its count. A series that has only NaN comes last. */
function peakOf({ values, has, histograms }: Values): number {
  let peak = -1;
  for (let at = 0; at < values.length; at++) {
    const size = Math.abs(histograms?.[at]?.count ?? values[at] ?? Number.NaN);
    if (has?.[at] !== 0 && size > peak) peak = size;
  }
  return peak;
}

/** Keeps their order. Labels decide between equal peaks, so that a live chart keeps its series. */
function* largestOf<Series extends Values & { readonly labels: Labels }>(
  all: readonly Series[],
  count: number,
): Work<Series[]> {
  const peaks = yield* mapped(
    yield* sortedByLabels(all),
    ({ values }) => 10 + values.length,
    (series) => ({ series, peak: peakOf(series) }),
  );
  const ranked = yield* sorted(peaks, 10, (a, b) => b.peak - a.peak || 0);
  const kept = new Set(ranked.slice(0, count).map(({ series }) => series));
  return all.filter((series) => kept.has(series));
}

export function* keepLargest(
  value: QueryValue,
  count: number,
): Work<{ readonly value: QueryValue; readonly omitted: number }> {
  if (!('series' in value) || value.series.length <= count) return { value, omitted: 0 };
  const omitted = value.series.length - count;
  return value.type === 'vector'
    ? { value: { ...value, series: yield* largestOf(value.series, count) }, omitted }
    : { value: { ...value, series: yield* largestOf(value.series, count) }, omitted };
}
