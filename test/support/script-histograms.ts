// Native histograms in the scripts of promql-script.ts, such as `{{schema:1 count:3 sum:5 offset:2 buckets:[1 2]}}`.
import { cached } from '../../src/core/base/cached.ts';
import { addHistograms, withoutEmptyBuckets } from '../../src/core/data/histograms/arithmetic.ts';
import {
  type Buckets,
  CUSTOM_SCHEMA,
  type NativeHistogram,
  NO_BUCKETS,
  type ResetHint,
} from '../../src/core/data/histograms/native-histogram.ts';
import { boundIn } from '../../src/core/data/promql/bound-labels.ts';
import { promqlNumber } from '../../src/core/data/promql/literals.ts';
import { labelKey, type Labels } from '../../src/core/data/promql/samples.ts';
import type { StoredSample } from './promql-store.ts';

const HINTS: Readonly<Record<string, ResetHint>> = { gauge: 'gauge', reset: 'reset', not_reset: 'no-reset' };

const bucketsFrom = (first: number, counts: readonly number[]): Buckets =>
  withoutEmptyBuckets({ indexes: counts.map((_, at) => first + at), counts });

function parseHistogram(text: string): NativeHistogram {
  const fields = new Map(
    [...text.matchAll(/(\w+):\s*(?:\[([^\]]*)\]|([^\s}]+))/g)].map(([, key, list, one]) => [key, list ?? one ?? '']),
  );
  const list = (key: string) => (fields.get(key)?.match(/[^\s,]+/g) ?? []).map(promqlNumber);
  const number = (key: string) => list(key)[0] ?? 0;
  return {
    schema: number('schema'),
    count: number('count'),
    sum: number('sum'),
    zeroThreshold: number('z_bucket_w'),
    zeroCount: number('z_bucket'),
    positive: bucketsFrom(number('offset'), list('buckets')),
    negative: bucketsFrom(number('n_offset'), list('n_buckets')),
    bounds: list('custom_values'),
    resetHint: HINTS[fields.get('counter_reset_hint') ?? ''] ?? 'unknown',
  };
}

/** `A+Bx2` is A, A + B and A + 2B; `Ax2` is A three times. */
export function expandHistograms(text: string): NativeHistogram[] {
  const [, first = '', sign, step, count = '0'] = /^(\{\{.*?\}\})(?:([-+])(\{\{.*?\}\}))?(?:x(\d+))?$/.exec(text) ?? [];
  let histogram = parseHistogram(first);
  const all = [histogram];
  while (all.length <= Number(count)) {
    if (step !== undefined)
      histogram = addHistograms(histogram, parseHistogram(step), sign === '-' ? -1 : 1) ?? histogram;
    all.push(histogram);
  }
  return all;
}

/** An expected histogram need not be a gauge unless it says so. Other hints do not count, because no query shows them. */
export function isCloseHistogram(
  expected: NativeHistogram,
  found: NativeHistogram,
  isClose: (a: number, b: number) => boolean,
): boolean {
  const layoutOf = ({ schema, zeroThreshold, bounds, positive, negative }: NativeHistogram) =>
    JSON.stringify([schema, zeroThreshold, bounds, positive.indexes, negative.indexes]);
  const numbersOf = ({ count, sum, zeroCount, positive, negative }: NativeHistogram) =>
    [count, sum, zeroCount].concat(positive.counts, negative.counts);
  const numbers = numbersOf(found);
  return (
    layoutOf(expected) === layoutOf(found) &&
    numbersOf(expected).every((number, at) => isClose(number, numbers[at] ?? 0)) &&
    (expected.resetHint !== 'gauge' || found.resetHint === 'gauge')
  );
}

export interface LoadedSeries {
  readonly labels: Labels;
  readonly samples: readonly StoredSample[];
}

/** For `load_with_nhcb`: the classic histograms among some series, as native ones with custom buckets. */
export function asCustomHistograms(all: readonly LoadedSeries[]): LoadedSeries[] {
  /** For each time, the values by their bound, or by `_sum` and `_count`. */
  const found = new Map<string, { labels: Labels; byTime: Map<number, Map<number | string, number>> }>();
  for (const { labels: own, samples } of all) {
    const { le = '', __name__: full = '', ...others } = own;
    const [, name, suffix = ''] = /^(.*)(_bucket|_sum|_count)$/.exec(full) ?? [];
    const key = suffix === '_bucket' ? boundIn(le) : suffix;
    if (name === undefined || Number.isNaN(key)) continue;
    const labels = { __name__: name, ...others };
    const { byTime } = cached(found, labelKey(labels), () => ({ labels, byTime: new Map() }));
    for (const { time, value } of samples)
      if (typeof value === 'number') cached(byTime, time, () => new Map()).set(key, value);
  }
  return Array.from(found.values(), ({ labels, byTime }) => ({
    labels,
    samples: Array.from(byTime, ([time, values]) => ({ time, value: customHistogramOf(values) })),
  }));
}

function customHistogramOf(values: ReadonlyMap<number | string, number>): NativeHistogram {
  const bounds = [...values.keys()]
    .filter((key): key is number => typeof key === 'number' && key < Infinity)
    .sort((a, b) => a - b);
  const below = bounds.map((bound) => values.get(bound) ?? 0);
  const count = values.get('_count') ?? values.get(Infinity) ?? below.at(-1) ?? 0;
  const counts = [...below, values.get(Infinity) ?? count].map((upTo, at) => upTo - (below[at - 1] ?? 0));
  return {
    schema: CUSTOM_SCHEMA,
    count,
    sum: values.get('_sum') ?? 0,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: bucketsFrom(0, counts),
    negative: NO_BUCKETS,
    bounds,
    resetHint: 'unknown',
  };
}
