// The cumulative samples that one delta of OTLP becomes:
//
//   at its start   the total so far, if the series is new or has paused. So `increase` counts all of the delta
//   at its time    the total with the delta
//   after it       each stored total again, with the delta
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { addHistograms, emptyHistogram } from '../../../../core/data/histograms/arithmetic.ts';
import { type NativeHistogram, withBucketsAtMost } from '../../../../core/data/histograms/native-histogram.ts';
import { COUNT_PART, definitionOfPart, PartJoiner, splitHistogram } from '../../../../core/data/histograms/parts.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { definitionBytes } from '../../../../core/data/model/series-codec.ts';
import { partsMaxOf } from '../../../../core/data/protocols/series-blocks.ts';
import { STALE } from '../../../../core/data/series/sample-record.ts';
import { RecentSamples } from './recent-samples.ts';
import type { StoredSeries } from './series-store.ts';

/** A series that a delta changes. */
export interface Column {
  readonly definition: SeriesDefinition;
  /** Missing if it is new. */
  readonly stored?: StoredSeries;
  readonly recent: RecentSamples;
}

export type NewSample = readonly [column: Column, timeMs: Millis, value: number];

interface Span {
  readonly startMs: Millis;
  readonly timeMs: Millis;
}

const { pauseMs, bucketsMax, raisedSamplesMax } = limits.deltas;
/** The shape, the count, the sum and the bucket around zero. */
const OTHER_PARTS = 4;

const hasPaused = ({ times }: RecentSamples, { startMs }: Span, position: number): boolean =>
  startMs - (times[position - 1] ?? Number.NEGATIVE_INFINITY) > pauseMs;

/** @param values one for each column. @returns null if it would change too many samples. */
export function samplesOfNumbers(
  columns: readonly Column[],
  values: readonly number[],
  span: Span,
): NewSample[] | null {
  const { startMs, timeMs } = span;
  const samples: NewSample[] = [];
  for (const [position, column] of columns.entries()) {
    const { recent } = column;
    const added = values[position] ?? 0;
    const before = recent.valueBefore(timeMs);
    if (hasPaused(recent, span, recent.positionOf(timeMs))) samples.push([column, startMs, before]);
    samples.push([column, timeMs, before + added]);
    for (let at = recent.positionOf(timeMs + 1); added !== 0 && at < recent.times.length; at++)
      samples.push([column, recent.times[at] ?? 0, (recent.values[at] ?? 0) + added]);
    if (samples.length > raisedSamplesMax) return null;
  }
  return samples;
}

/**
 * @param parts all that the histograms of the series have in memory, by their names.
 * @returns null if it would change too many samples, or a total around a late delta is not whole.
 */
export function samplesOfHistogram(
  whole: SeriesDefinition,
  parts: ReadonlyMap<string, Column>,
  added: NativeHistogram,
  span: Span,
): NewSample[] | null {
  const { startMs, timeMs } = span;
  const stored = [...parts.values()];
  const joiner = new PartJoiner([...parts.keys()]);
  const totalAt = (time: Millis) => joiner.join((position) => stored[position]?.recent.valueAt(time));
  const counts = parts.get(COUNT_PART)?.recent ?? new RecentSamples();
  const position = counts.positionOf(timeMs);
  const beforeMs = counts.times[position - 1] ?? Number.NEGATIVE_INFINITY;
  const columns = new Map(parts);
  const samples: NewSample[] = [];

  /** The parts of a histogram that it replaces would mix with its own, so they end. */
  function put(time: Millis, total: NativeHistogram): void {
    const { names, values } = splitHistogram(withFewerBuckets(total, whole));
    names.forEach((name, at) => {
      const column = columns.get(name) ?? { definition: definitionOfPart(whole, name), recent: new RecentSamples() };
      columns.set(name, column);
      samples.push([column, time, values[at] ?? 0]);
    });
    const kept = new Set(names);
    for (const [name, column] of parts)
      if (!kept.has(name) && column.recent.valueAt(time) !== undefined) samples.push([column, time, STALE]);
  }

  const before = totalAt(beforeMs);
  // Without the total before it, a late delta would look like a reset.
  if (before === null && position > 0 && position < counts.times.length) return null;
  const total = before && addHistograms(before, added);
  // The newest histogram comes first. Its parts give the order of the schema, which then stays the same from one delta to the next.
  for (const time of counts.times.slice(counts.positionOf(timeMs + 1)).reverse()) {
    const later = totalAt(time);
    const raised = later && addHistograms(later, added);
    if (raised === null || samples.length > raisedSamplesMax) return null;
    put(time, raised);
  }
  put(timeMs, total ?? added);
  if (hasPaused(counts, span, position)) put(startMs, (total && before) ?? emptyHistogram(added));
  return samples;
}

/** An SDK gives a delta with few values the finest scale. Their total would soon have thousands of buckets, and each is a series. */
const withFewerBuckets = (histogram: NativeHistogram, whole: SeriesDefinition): NativeHistogram =>
  withBucketsAtMost(histogram, Math.min(bucketsMax, partsMaxOf(definitionBytes(whole)) - OTHER_PARTS));
