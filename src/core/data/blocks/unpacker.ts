// Turns the chunks of one series after another into arrays.
import { firstAtLeast } from '../history/series-runs.ts';
import type { Millis } from '../../base/ids.ts';
import { NO_SAMPLES, overlaid, type TimesAndValues } from '../series/sorted-samples.ts';
import type { Work } from '../../base/work.ts';
import { Malformed } from './bytes.ts';
import { type BlockFile, type Chunk, countOf, damaged, type Piece, type PieceReader } from './format.ts';
import type { Timeline } from './format.ts';
import { ROLLUP_COLUMNS, type RollupField, type Rollups, unpackRollups } from './rollup-chunk.ts';

/** Chunks and their timelines that were read from files, and checked. */
export interface LoadedChunks {
  /** False if the chunk or its timeline is damaged. */
  has(chunk: Chunk): boolean;
  open(block: BlockFile, piece: Piece): PieceReader;
}

/** The times of the last series. The next one is usually of the same host, and has the same. */
interface HeldTimes {
  readonly chunks: readonly Chunk[];
  readonly endMs: Millis;
  readonly times: Float64Array;
  /** The same, followed by the later times of the last series. */
  joined: Float64Array;
}

const NONE = new Float64Array(0);
/** The work for a chunk beside its values. */
const CHUNK_UNITS = 50;

export const byFirstTime = (a: Chunk, b: Chunk): number => a.timeline.firstMs - b.timeline.firstMs;

export const areInOrder = (chunks: readonly Chunk[]): boolean =>
  chunks.every(({ timeline }, at) => at === 0 || timeline.firstMs > (chunks[at - 1] as Chunk).timeline.lastMs);

const isCut = ({ keptFromMs }: Chunk): boolean => keptFromMs !== undefined;

/** Removes the deleted rows of a chunk that was read into these columns at `from`. Returns the end of its other rows. */
function dropDeleted(chunk: Chunk, times: Float64Array, columns: readonly Float64Array[], from: number): number {
  const to = from + chunk.timeline.count;
  if (chunk.keptFromMs === undefined) return to;
  const deleted = firstAtLeast(times.subarray(from, to), chunk.keptFromMs);
  for (const column of columns) column.copyWithin(from, from + deleted, to);
  return to - deleted;
}

function haveEqualTimes(one: Chunk, other: Chunk | undefined): boolean {
  const a = one.timeline;
  const b = other?.timeline;
  if (one.block !== other?.block || b === undefined) return false;
  return (
    a.offset === b.offset &&
    a.length === b.length &&
    a.count === b.count &&
    a.firstMs === b.firstMs &&
    a.lastMs === b.lastMs
  );
}

function endsWith(all: Float64Array, from: number, end: Float64Array): boolean {
  if (all.length !== from + end.length) return false;
  for (let at = 0; at < end.length; at++) if (all[from + at] !== end[at]) return false;
  return true;
}

const asDamage = (block: BlockFile, error: unknown): unknown =>
  error instanceof Malformed ? damaged(block, `is damaged: ${error.message}`) : error;

function readValues(loaded: LoadedChunks, chunk: Chunk, into: Float64Array, from: number, to: number): void {
  try {
    loaded.open(chunk.block, chunk).column(into, from, to);
  } catch (error) {
    throw asDamage(chunk.block, error);
  }
}

/** The code that merges samples would never end if a time were NaN. @throws Malformed */
function checkTimes(times: Float64Array, from: number, { count, firstMs, lastMs }: Timeline): void {
  let at = from + 1;
  while (at < from + count && (times[at] ?? 0) >= (times[at - 1] ?? 0)) at++;
  if (at < from + count || times[from] !== firstMs || (times[at - 1] ?? 0) > lastMs)
    throw new Malformed('the times of a chunk are out of order');
}

/** @throws Malformed */
function checkRollups({ firstTimes, lastTimes }: Rollups, from: number, timeline: Timeline): void {
  checkTimes(firstTimes, from, timeline);
  for (let at = from; at < Math.min(lastTimes.length, from + timeline.count); at++) {
    const lastMs = lastTimes[at] ?? 0;
    if (!(lastMs >= (firstTimes[at] ?? 0) && lastMs <= timeline.lastMs))
      throw new Malformed('the times of a rollup are out of order');
  }
}

function readTimes(loaded: LoadedChunks, { block, timeline }: Chunk, into: Float64Array, from: number): void {
  const { count, firstMs, lastMs } = timeline;
  if (timeline.length === 0) {
    const step = count === 1 ? 0 : (lastMs - firstMs) / (count - 1);
    for (let at = 0; at < count; at++) into[from + at] = firstMs + at * step;
    return;
  }
  try {
    loaded.open(block, timeline).column(into, from, from + count);
    checkTimes(into, from, timeline);
  } catch (error) {
    throw asDamage(block, error);
  }
}

/** All methods throw VedetteError DATA_LOSS if a chunk is malformed. */
export class Unpacker {
  #room = NONE;
  #used = 0;
  #held: HeldTimes | null = null;

  /** Lets the next results overwrite the values and rollups of the earlier ones. The times of samples never change. */
  reuse(): void {
    this.#used = 0;
  }

  /**
   * The samples of the chunks up to `endMs`, with all of `later`. Of two with the same time, the one that comes later here counts.
   * @param chunks are quickest in order of time.
   */
  *samples(
    loaded: LoadedChunks,
    chunks: readonly Chunk[],
    endMs: Millis = Number.POSITIVE_INFINITY,
    later: TimesAndValues = NO_SAMPLES,
  ): Work<TimesAndValues> {
    if (chunks.length === 0) return later;
    const values = this.#take(countOf(chunks) + later.times.length);
    if (!areInOrder(chunks) || chunks.some(isCut)) return overlaid(yield* merged(loaded, chunks, endMs, values), later);
    const held = this.#heldFor(chunks, endMs) ?? (yield* this.#hold(loaded, chunks, endMs, later.times));
    const count = held.times.length;
    let from = 0;
    for (const chunk of chunks) {
      const to = Math.min(count, from + chunk.timeline.count);
      if (to > from) readValues(loaded, chunk, values, from, to);
      yield CHUNK_UNITS + (to - from) / 2;
      from = to;
    }
    const isAfter = count > 0 && (later.times[0] ?? Number.NEGATIVE_INFINITY) > (held.times[count - 1] ?? 0);
    if (!isAfter) return overlaid({ times: held.times, values: values.subarray(0, count) }, later);
    if (!endsWith(held.joined, count, later.times)) {
      held.joined = new Float64Array(count + later.times.length);
      held.joined.set(held.times);
      held.joined.set(later.times, count);
    }
    values.set(later.values, count);
    return { times: held.joined, values: values.subarray(0, held.joined.length) };
  }

  /** The result always has `firstTimes`. */
  *rollups(loaded: LoadedChunks, chunks: readonly Chunk[], fields: readonly RollupField[]): Work<Rollups> {
    const count = countOf(chunks);
    const all = {} as Record<RollupField, Float64Array>;
    for (const field of ROLLUP_COLUMNS)
      all[field] = field === 'firstTimes' || fields.includes(field) ? this.#take(count) : NONE;
    let from = 0;
    for (const chunk of chunks.toSorted(byFirstTime)) {
      const { block, timeline } = chunk;
      let to = from + timeline.count;
      try {
        unpackRollups(loaded.open(block, timeline), loaded.open(block, chunk), all, from, to);
        checkRollups(all, from, timeline);
      } catch (error) {
        throw asDamage(block, error);
      }
      if (isCut(chunk)) to = dropDeleted(chunk, all.firstTimes, Object.values(all), from);
      if (from > 0 && to > from && timeline.firstMs < (all.firstTimes[from - 1] ?? 0)) yield sortEnd(all, from, to);
      yield 4 * CHUNK_UNITS + (timeline.count * (fields.length + 1)) / 2;
      from = to;
    }
    if (from < count) for (const field of ROLLUP_COLUMNS) all[field] = all[field].subarray(0, from);
    return all;
  }

  #take(count: number): Float64Array {
    if (this.#used + count > this.#room.length) {
      this.#room = new Float64Array(this.#room.length + count + 1024);
      this.#used = 0;
    }
    this.#used += count;
    return this.#room.subarray(this.#used - count, this.#used);
  }

  #heldFor(chunks: readonly Chunk[], endMs: Millis): HeldTimes | null {
    const held = this.#held;
    if (held?.endMs !== endMs || held.chunks.length !== chunks.length) return null;
    return chunks.every((chunk, at) => haveEqualTimes(chunk, held.chunks[at])) ? held : null;
  }

  *#hold(loaded: LoadedChunks, chunks: readonly Chunk[], endMs: Millis, later: Float64Array): Work<HeldTimes> {
    // New memory costs more than filling it, so the later times share it.
    const all = new Float64Array(countOf(chunks) + later.length);
    let from = 0;
    for (const chunk of chunks) {
      readTimes(loaded, chunk, all, from);
      from += chunk.timeline.count;
      yield CHUNK_UNITS + chunk.timeline.count / 2;
    }
    const count = firstAtLeast(all.subarray(0, from), Math.floor(endMs) + 1);
    all.set(later, count);
    this.#held = { chunks, endMs, times: all.subarray(0, count), joined: all.subarray(0, count + later.length) };
    return this.#held;
  }
}

/** For chunks that overlap in time, or have deleted samples. Late samples are few, so only the end of the earlier ones is merged with each chunk. */
function* merged(
  loaded: LoadedChunks,
  chunks: readonly Chunk[],
  endMs: Millis,
  values: Float64Array,
): Work<TimesAndValues> {
  const times = new Float64Array(values.length);
  const part = (from: number, to: number) => ({ times: times.subarray(from, to), values: values.subarray(from, to) });
  let count = 0;
  for (const chunk of chunks) {
    readTimes(loaded, chunk, times, count);
    readValues(loaded, chunk, values, count, count + chunk.timeline.count);
    const to = dropDeleted(chunk, times, [times, values], count);
    const from = firstAtLeast(times.subarray(0, count), chunk.timeline.firstMs);
    const both = overlaid(part(from, count), part(count, to));
    times.set(both.times, from);
    values.set(both.values, from);
    count = from + both.times.length;
    yield CHUNK_UNITS + 2 * both.times.length;
  }
  return part(0, firstAtLeast(times.subarray(0, count), Math.floor(endMs) + 1));
}

/** Merges the sorted rows from `middle` to before `to` with the sorted ones before them. Returns the units of work. */
function sortEnd(rollups: Rollups, middle: number, to: number): number {
  const { firstTimes } = rollups;
  const from = firstAtLeast(firstTimes.subarray(0, middle), firstTimes[middle] ?? 0);
  let one = from;
  let other = middle;
  const order = new Uint32Array(to - from).map(() =>
    other === to || (one < middle && (firstTimes[one] ?? 0) <= (firstTimes[other] ?? 0)) ? one++ : other++,
  );
  for (const column of Object.values(rollups).filter(({ length }) => length > 0)) {
    const before = column.slice(from, to);
    for (let at = 0; at < order.length; at++) column[from + at] = before[(order[at] ?? 0) - from] ?? 0;
  }
  return 10 * order.length;
}
