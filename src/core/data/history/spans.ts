// Reads a series partly from its samples, and partly from its rollups.
//
//   minutes      ├───┼───┼───┼───┼───┼───┼───┤
//   sampled        s           s   s                 these minutes are read from samples
//   rollups        ·   r   r   ·   ·   r             the others from rollups,
//   lasting                                 l        and from the samples that have none
//
// Invariant: a sample in a lasting block has no rollup, and every other one has. So no sample counts twice.
import { type Chunk, ROLLUPS, SAMPLES } from '../blocks/format.ts';
import type { Rollups } from '../blocks/rollup-chunk.ts';
import type { Millis } from '../../base/ids.ts';
import { NO_SAMPLES, type TimesAndValues } from '../series/sorted-samples.ts';
import { type Minutes, touches } from './detail.ts';
import { firstAtLeast, joined } from './series-runs.ts';

/** What a shard has of a range. */
export interface KeptRange {
  /** Earlier samples have expired, unless they are in lasting blocks. A whole minute. */
  readonly samplesFromMs: Millis;
  /** False if some rollups cannot be read. */
  readonly hasAllRollups: boolean;
}

/** The rows `from` to before `to`. */
export interface Span {
  readonly rollups: Rollups;
  readonly from: number;
  readonly to: number;
}

/** A span has at most this many rows, so that the caller can pause. */
const SPAN_ROWS = 4096;

export const isRollups = ({ kind }: Chunk): boolean => kind === ROLLUPS;
export const isLasting = ({ kind, block }: Chunk): boolean => kind === SAMPLES && block.isLasting;
export const isRolledUp = ({ kind, block }: Chunk): boolean => kind === SAMPLES && !block.isLasting;
export const isIn = (minutes: Minutes, { timeline }: Chunk): boolean =>
  touches(minutes, timeline.firstMs, timeline.lastMs);

/** The times at which deleted samples end. A rollup with some of them is left out, so its minute must be read from samples. */
export const deletionCuts = (chunks: readonly Chunk[]): (readonly [Millis, Millis])[] =>
  chunks.flatMap(({ keptFromMs }) => (keptFromMs === undefined ? [] : [[keptFromMs, keptFromMs] as const]));

/** The last time in the range whose samples are only in these chunks' rollups; null if there is none. */
export function expiredThrough(chunks: readonly Chunk[], startMs: Millis, samplesFromMs: Millis): Millis | null {
  let latest: Millis | null = null;
  if (startMs >= samplesFromMs) return null;
  for (const { timeline } of chunks.filter(isRollups))
    if (timeline.firstMs < samplesFromMs && timeline.lastMs >= startMs)
      latest = Math.max(latest ?? 0, Math.min(timeline.lastMs, samplesFromMs - 1));
  return latest;
}

/** The positions at which the times enter and leave the minutes, in turn. */
const positionsOf = (times: Float64Array, minutes: ArrayLike<Millis>): number[] =>
  Array.from(minutes, (bound) => firstAtLeast(times, bound));

/** The samples in these ranges. The result may share the arrays. */
export function samplesIn({ times, values }: TimesAndValues, minutes: ArrayLike<Millis>): TimesAndValues {
  if (times.length === 0) return NO_SAMPLES;
  const positions = positionsOf(times, minutes);
  const starts = positions.flatMap((from, at) => (at % 2 === 0 && from < (positions[at + 1] ?? 0) ? at : []));
  function pick(column: Float64Array): Float64Array {
    const pieces = starts.map((at) => column.subarray(positions[at], positions[at + 1]));
    return pieces.length === 1 ? (pieces[0] ?? column) : joined(pieces);
  }
  return { times: pick(times), values: pick(values) };
}

/** The rest of the time from `fromMs` to before `beforeMs`, in the same form. */
export function without(minutes: Minutes, fromMs: Millis, beforeMs: Millis): Millis[] {
  return [fromMs, ...minutes, beforeMs].map((bound) => Math.max(fromMs, Math.min(beforeMs, bound)));
}

/** Makes each sample a rollup of its own. */
export function asRollups({ times, values }: TimesAndValues): Rollups {
  const zeros = new Float64Array(times.length);
  return {
    firstTimes: times,
    lastTimes: times,
    counts: new Float64Array(times.length).fill(1),
    firsts: values,
    lasts: values,
    mins: values,
    maxs: values,
    sums: values,
    increases: zeros,
    squares: zeros,
  };
}

/** The rows of `rollups` that begin in these ranges, and all `others`, in the order of their first times. */
export function* spansOf(rollups: Rollups, ranges: readonly Millis[], others: Rollups): Iterable<Span> {
  let other = 0;
  function* othersBefore(time: Millis): Iterable<Span> {
    for (const end = firstAtLeast(others.firstTimes, time); other < end; ) {
      const from = other;
      other = Math.min(end, from + SPAN_ROWS);
      yield { rollups: others, from, to: other };
    }
  }
  const { firstTimes } = rollups;
  const positions = positionsOf(firstTimes, ranges);
  for (let at = 0; at < positions.length; at += 2)
    for (let from = positions[at] ?? 0, end = positions[at + 1] ?? 0; from < end; ) {
      yield* othersBefore(firstTimes[from] ?? 0);
      const nextOther = firstAtLeast(firstTimes, others.firstTimes[other] ?? Number.POSITIVE_INFINITY);
      const to = Math.min(end, from + SPAN_ROWS, Math.max(from + 1, nextOther));
      yield { rollups, from, to };
      from = to;
    }
  yield* othersBefore(Number.POSITIVE_INFINITY);
}
