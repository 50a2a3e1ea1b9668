// The totals that the deltas of one sum or histogram have in memory. It hides that a histogram is stored as many series.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { addHistograms, emptyHistogram } from '../../../../core/data/histograms/arithmetic.ts';
import { isCustom } from '../../../../core/data/histograms/layout.ts';
import {
  bucketCount,
  type NativeHistogram,
  withBucketsAtMost,
} from '../../../../core/data/histograms/native-histogram.ts';
import {
  COUNT_PART,
  definitionOfPart,
  PartJoiner,
  splitHistogram,
  SUM_PART,
} from '../../../../core/data/histograms/parts.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { definitionBytes } from '../../../../core/data/model/series-codec.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import { partsMaxOf } from '../../../../core/data/protocols/series-blocks.ts';
import { COUNT_START, STALE } from '../../../../core/data/series/sample-record.ts';
import { type ReadSamples, RecentSamples, timeBefore } from './recent-samples.ts';
import type { SeriesStore, StoredSeries } from './series-store.ts';

/** A series that deltas change. */
export interface Column {
  readonly definition: SeriesDefinition;
  readonly recent: RecentSamples;
}

export type NewSample = readonly [column: Column, timeMs: Millis, value: number];

/** Totals that are added and written as one: the numbers of a series, or native histograms. */
export interface Line<Total> {
  /** It has a sample for each total. */
  readonly recent: RecentSamples;
  /** Null if there is none, or if a part of it has left memory. */
  totalIn(position: number): Total | null;
  growthOf(delta: Delta): Total;
  add(a: Total, b: Total, sign: 1 | -1): Total;
  /** The total with which a count begins. */
  zero(like: Total): Total;
  write(samples: NewSample[], timeMs: Millis, total: Total): void;
}

export interface StoredTotals {
  /** It has a sample for each delta: the sum itself, or the count of a histogram. */
  readonly main: Column;
  /** The series whose growth shows whether a time has a delta, in the order of `signsOf`. */
  readonly signs: readonly RecentSamples[];
  /** About the number of samples in one total. */
  readonly width: number;
  lines(): readonly Line<unknown>[];
}

/** The shape, the count, the sum and the bucket around zero. */
const OTHER_PARTS = 4;

export const signsOf = ({ values, histogram }: Delta): readonly number[] =>
  histogram === undefined ? values : [histogram.count, histogram.sum];

/** The totals of the delta's series, from the last one before this time on. */
export function storedTotals(store: SeriesStore, read: ReadSamples, delta: Delta, timeMs: Millis): StoredTotals {
  const { host, series, histogram } = delta;
  const columnOf = (definition: SeriesDefinition, stored: StoredSeries | undefined): Column => ({
    definition,
    recent: new RecentSamples(read, stored, timeBefore(read, stored, timeMs)),
  });
  if (histogram === undefined) {
    const columns = series.map((definition) => columnOf(definition, store.find(host, definition)));
    const main = columns.find(({ definition }) => definition.metric.endsWith('_count')) ?? (columns[0] as Column);
    const signs = columns.map(({ recent }) => recent);
    return { main, signs, width: columns.length, lines: () => columns.map(lineOfNumbers) };
  }
  const whole = series[0] as SeriesDefinition;
  const parts = store.partsOf(host, whole);
  const partOf = (name: string) =>
    columnOf(parts.get(name)?.indexed.definition ?? definitionOfPart(whole, name), parts.get(name));
  const main = partOf(COUNT_PART);
  return {
    main,
    signs: [main.recent, partOf(SUM_PART).recent],
    width: Math.max(parts.size, OTHER_PARTS + bucketCount(histogram)),
    lines: () => [lineOfHistograms(whole, parts, read, main.recent)],
  };
}

function lineOfNumbers(column: Column, place: number): Line<number> {
  const { definition, recent } = column;
  return {
    recent,
    totalIn: (position) => (position < 0 ? null : recent.valueIn(position)),
    growthOf: ({ values }) => values[place] ?? 0,
    add: (a, b, sign) => a + sign * b,
    zero: () => (definition.kind === 'counter' ? COUNT_START : 0),
    write(samples, timeMs, total) {
      if (!Object.is(recent.valueAt(timeMs), total)) samples.push([column, timeMs, total]);
    },
  };
}

/** @param parts all that the histograms of the series have in memory, by their names. */
function lineOfHistograms(
  whole: SeriesDefinition,
  parts: ReadonlyMap<string, StoredSeries>,
  read: ReadSamples,
  counts: RecentSamples,
): Line<NativeHistogram> {
  const fromMs = counts.timeOf(0);
  const columns = new Map<string, Column>();
  for (const [name, part] of parts)
    columns.set(name, { definition: part.indexed.definition, recent: new RecentSamples(read, part, fromMs) });
  const stored = [...columns];
  const joiner = new PartJoiner([...columns.keys()]);
  const bucketsMax = Math.min(limits.deltas.bucketsMax, partsMaxOf(definitionBytes(whole)) - OTHER_PARTS);
  const newColumn = (name: string): Column => ({
    definition: definitionOfPart(whole, name),
    recent: new RecentSamples(read, undefined, fromMs),
  });
  return {
    recent: counts,
    totalIn(position) {
      const total = joiner.join((at) => stored[at]?.[1].recent.valueAt(counts.timeOf(position)));
      return total === null || isCustom(total) ? null : total;
    },
    growthOf: ({ histogram }) => histogram as NativeHistogram,
    // An SDK gives a delta with few values the finest scale. Their total would soon have thousands of buckets, and each is a series.
    add: (a, b, sign) => withBucketsAtMost(addHistograms(a, b, sign) as NativeHistogram, bucketsMax),
    zero: (like) => ({ ...emptyHistogram(like), count: COUNT_START }),
    write(samples, timeMs, total) {
      const { names, values } = splitHistogram(total);
      names.forEach((name, at) => samples.push([cached(columns, name, newColumn), timeMs, values[at] ?? 0]));
      if (counts.valueAt(timeMs) === undefined) return;
      // The parts of the histogram that it replaces would mix with its own, so they end.
      const kept = new Set(names);
      for (const [name, column] of stored)
        if (!kept.has(name) && column.recent.valueAt(timeMs) !== undefined) samples.push([column, timeMs, STALE]);
    },
  };
}
