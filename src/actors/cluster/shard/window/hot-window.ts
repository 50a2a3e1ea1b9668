// The hot window: the newest rows of a shard in memory, stored by column in chunks.
//
//   host ─▶ chunks, in the order in which they were started: | schema | ascending times | values, series by series |     (chunk.ts)
//
// Invariants
//   1. Times increase strictly within a chunk. A row is added after the newest row of its schema, or starts a new chunk.
//   2. If there are two values for the same series and time, the one that was applied later wins, on all replicas. So a row is not added to a
//      chunk if a later chunk has a row with the same time and one of its series.
//   3. All shards of a broker share one memory budget. At its limit the oldest chunks are packed or evicted, whichever shard they belong
//      to. Reads of evicted times report that rows are missing.
import type { HostRows, Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { pack, unpackBriefly } from '../../../../core/data/model/series-codec.ts';
import type { TimeRange } from '../../../../core/data/series/store.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isImpossible } from '../../../../core/base/trusted-time.ts';
import type { HotWindow, WindowColumn, WindowRead } from '../shard.ts';
import type { Chunk, ChunkOwner } from './chunk.ts';
import { readFrames } from './read-frames.ts';
import type { SchemaIndex } from './schema-index.ts';
import { listFromWindow, selectFromWindow } from './select-series.ts';
import type { WindowBudget } from './window-budget.ts';

/** Rows can be added only to this many of a host's newest chunks. */
const OPEN_CHUNKS = 8;

class HostWindow implements ChunkOwner {
  readonly number: number;
  readonly chunks: Chunk[] = [];
  newest: Millis = Number.NEGATIVE_INFINITY;
  /** Rows up to this time were evicted, or left out of the snapshot that the window was restored from. */
  floor: Millis | null = null;
  /** Unlike `newest`, it never goes back. */
  highest: Millis = Number.NEGATIVE_INFINITY;
  /** For each chunk, what `highest` was when it was started. */
  private readonly highestBefore: Millis[] = [];
  private readonly contents: Contents;

  constructor(number: number, contents: Contents) {
    this.number = number;
    this.contents = contents;
  }

  get index(): SchemaIndex {
    return this.contents.index;
  }

  push(chunk: Chunk): void {
    this.chunks.push(chunk);
    this.highestBefore.push(this.highest);
  }

  /** An hour has 200 chunks, and most queries need a few. Those that were closed before the host had a row of the range are not looked at. */
  chunksIn(range: TimeRange): Chunk[] {
    const { chunks, highestBefore } = this;
    let last = chunks.length - 1;
    while (last > 0 && (highestBefore[last] as number) >= range.startMs) last--;
    return chunks.slice(Math.max(0, last + 1 - OPEN_CHUNKS)).filter((chunk) => chunk.overlaps(range));
  }

  resized(bytes: number): void {
    this.contents.bytes += bytes;
  }

  oldestEvicted(): void {
    const oldest = this.chunks.shift();
    if (oldest === undefined) return;
    this.highestBefore.shift();
    this.contents.bytes -= oldest.bytes;
    this.floor = Math.max(this.floor ?? Number.NEGATIVE_INFINITY, oldest.lastTime());
  }
}

interface Contents {
  readonly hosts: Map<HostId, HostWindow>;
  readonly index: SchemaIndex;
  bytes: number;
}
const emptyContents = (budget: WindowBudget): Contents => ({ hosts: new Map(), index: budget.createIndex(), bytes: 0 });

/** The rows of one host at the time of a snapshot. */
export interface CapturedHost {
  readonly host: HostId;
  readonly newest: Millis;
  readonly floor: Millis | null;
  /** The rows of each chunk, in the order in which the chunks were started. Call each function once: it copies the rows. */
  readonly blocks: readonly (() => HostRows)[];
}

export interface WritableWindow extends HotWindow {
  add(rows: HostRows): void;
  /** The values of the host at exactly this time, by series; NaN if there is none. Null if there is no row. */
  valuesAt(host: HostId, time: Millis): ((key: string, likely?: number) => number) | null;
  /** Removes all rows of a host. */
  forget(host: HostId): void;
  /** Keeps rows that a wrong clock has put far ahead of `latestMs` from counting as the newest ones, or hiding all others once evicted. */
  forgetFuture(latestMs: Millis): void;
  /**
   * The current contents, unaffected by later changes. The oldest blocks are left out if all their rows are before `fromMs`, or before
   * `packedFromMs` if they are packed.
   */
  capture(fromMs?: Millis, packedFromMs?: Millis): readonly CapturedHost[];
  /** Starts to restore a captured host. Its rows follow. */
  begin(host: HostId, newest: Millis, floor: Millis | null): void;
  /** Replaces the contents with those of another window, which is empty afterwards. */
  takeOver(other: WritableWindow): void;
  /** Removes and returns all contents. */
  removeAll(): Contents;
}

/**
 * The column of a series, or -1.
 * @param likely where to look first. A row that is sent again has the same schema, and a search for each of its series would be quadratic.
 */
export const columnOf = ({ keys }: Schema, key: string, likely: number): number =>
  keys[likely] === key ? likely : keys.indexOf(key);

export function createHotWindow(budget: WindowBudget): WritableWindow {
  let contents = emptyContents(budget);

  function hostOf(host: HostId): HostWindow {
    let window = contents.hosts.get(host);
    if (window === undefined) {
      window = new HostWindow(budget.allocateNumber(), contents);
      contents.hosts.set(host, window);
    }
    return window;
  }

  function begin(window: HostWindow, schema: Schema, time: Millis): Chunk {
    const chunk = budget.begin(window, schema, time);
    window.push(chunk);
    contents.bytes += chunk.bytes;
    return chunk;
  }

  return {
    get bytes() {
      return contents.bytes;
    },
    ...forQueries(() => contents),
    add({ host, schema, timestamps, packed }) {
      const window = hostOf(host);
      const values = unpackBriefly(packed);
      for (let row = 0; row < timestamps.length; ) {
        const time = timestamps[row] ?? Number.NaN;
        const chunk = openChunk(window, schema, time) ?? begin(window, schema, time);
        // Rows can be appended together only to the newest chunk. For others, each row must be checked.
        const room = chunk === window.chunks.at(-1) ? chunk.room : 1;
        const end = Math.min(timestamps.length, row + room);
        chunk.append(timestamps, values, row, end);
        window.highest = Math.max(window.highest, chunk.lastTime());
        row = end;
      }
      window.newest = Math.max(window.newest, timestamps.at(-1) ?? Number.NEGATIVE_INFINITY);
    },
    valuesAt(host, time) {
      const window = contents.hosts.get(host);
      if (window === undefined || time > window.newest) return null;
      const found = window.chunksIn({ startMs: time, endMs: time }).flatMap((chunk) => {
        const row = rowAt(chunk, time);
        return row < 0 ? [] : [{ chunk, row }];
      });
      if (found.length === 0) return null;
      found.reverse();
      return (key, likely = 0) => {
        for (const { chunk, row } of found) {
          const column = columnOf(chunk.schema, key, likely);
          const value = column < 0 ? Number.NaN : chunk.value(column, row);
          if (!Number.isNaN(value)) return value;
        }
        return Number.NaN;
      };
    },
    forget(host) {
      const window = contents.hosts.get(host);
      if (window === undefined) return;
      contents.hosts.delete(host);
      for (const { bytes } of window.chunks) contents.bytes -= bytes;
      budget.drop([window]);
    },
    forgetFuture(latestMs) {
      for (const window of contents.hosts.values()) {
        if (window.floor !== null && isImpossible(window.floor, latestMs)) window.floor = latestMs;
        if (!isImpossible(window.newest, latestMs)) continue;
        window.newest = window.chunks.reduce((newest, chunk) => {
          const rows = lowerBound(chunk, latestMs + limits.clock.aheadMaxMs);
          return rows === 0 ? newest : Math.max(newest, chunk.time(rows - 1));
        }, window.floor ?? Number.NEGATIVE_INFINITY);
      }
    },
    capture: (fromMs = Number.NEGATIVE_INFINITY, packedFromMs = fromMs) =>
      [...contents.hosts].map(([host, { chunks, newest, floor }]) => {
        const first = chunks.findIndex((chunk) => chunk.lastTime() >= (chunk.isPacked ? packedFromMs : fromMs));
        const kept = first < 0 ? [] : chunks.slice(first);
        const leftOut = chunks.slice(0, chunks.length - kept.length).map((chunk) => chunk.lastTime());
        return {
          host,
          newest,
          floor: leftOut.length === 0 ? floor : Math.max(floor ?? Number.NEGATIVE_INFINITY, ...leftOut),
          blocks: kept.map((chunk) => {
            const { rows } = chunk;
            chunk.captures++;
            return () => {
              chunk.captures--;
              return rowsOf(host, chunk, rows);
            };
          }),
        };
      }),
    begin(host, newest, floor) {
      Object.assign(hostOf(host), { newest, floor });
    },
    takeOver(other) {
      const before = contents;
      contents = other.removeAll();
      before.bytes = 0;
      before.index.close();
      budget.drop(before.hosts.values());
    },
    removeAll() {
      const all = contents;
      contents = emptyContents(budget);
      return all;
    },
  };
}

function forQueries(current: () => Contents): Omit<HotWindow, 'bytes'> {
  const chunksIn = (host: HostId, range: TimeRange) => current().hosts.get(host)?.chunksIn(range) ?? [];
  return {
    select: (query) => selectFromWindow(current, query),
    list: (query, texts) => listFromWindow(current(), query, texts),
    hostIds: () => current().hosts.keys(),
    has: (host) => current().hosts.has(host),
    newest(host) {
      const newest = current().hosts.get(host)?.newest;
      return newest === Number.NEGATIVE_INFINITY ? undefined : newest;
    },
    floorOf: (host) => current().hosts.get(host)?.floor ?? null,
    eachFloor: (visit) => current().hosts.forEach(({ floor }, host) => floor === null || visit(host, floor)),
    read(host, startMs, endMs, wanted, maxRows) {
      const window = current().hosts.get(host);
      if (window === undefined)
        return { timestamps: new Float64Array(0), columns: [], more: false, missingThroughMs: null };
      return readRows(window, startMs, endMs, wanted, maxRows);
    },
    frames: (host, range) => readFrames(host, chunksIn(host, range), range),
    schemas: (host, startMs, endMs) => new Set(chunksIn(host, { startMs, endMs }).map(({ schema }) => schema)),
    eachNumber: (visit) => current().hosts.forEach(({ number }, host) => visit(host, number)),
    schemaNumbers: (host, range) => chunksIn(host, range).map(({ schemaNumber }) => schemaNumber),
    places: (wanted, visit) => current().index.visit(wanted, visit),
  };
}

/** The first `rows` rows of a chunk. */
function rowsOf(host: HostId, chunk: Chunk, rows: number): HostRows {
  const { schema } = chunk;
  const columns = new Float64Array(rows * schema.series.length);
  for (let s = 0; s < schema.series.length; s++) chunk.copyValues(s, rows, columns, s * rows);
  return { host, schema, timestamps: Array.from({ length: rows }, (_, row) => chunk.time(row)), packed: pack(columns) };
}

/** The chunk that a row of this schema and time can be added to. Hosts that alternate between schemas fill one chunk for each. */
function openChunk({ chunks }: HostWindow, schema: Schema, time: Millis): Chunk | null {
  for (let at = chunks.length - 1; at >= Math.max(0, chunks.length - OPEN_CHUNKS); at--) {
    const chunk = chunks[at];
    if (chunk === undefined) return null;
    if (chunk.schema.hash === schema.hash) return chunk.room > 0 && time > chunk.lastTime() ? chunk : null;
    if (rowAt(chunk, time) >= 0 && shareSeries(chunk.schema, schema)) return null;
  }
  return null;
}

const sharedSeries = new WeakMap<Schema, WeakMap<Schema, boolean>>();
function shareSeries(a: Schema, b: Schema): boolean {
  const cache = sharedSeries.get(a) ?? new WeakMap<Schema, boolean>();
  sharedSeries.set(a, cache);
  let share = cache.get(b);
  if (share === undefined) {
    const other = new Set(b.keys);
    share = a.keys.some((key) => other.has(key));
    cache.set(b, share);
  }
  return share;
}

/** The index of the first row at or after `time`. */
function lowerBound(chunk: Chunk, time: Millis): number {
  let low = 0;
  let high = chunk.rows;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (chunk.time(middle) < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

function rowAt(chunk: Chunk, time: Millis): number {
  if (time > chunk.lastTime() || time < chunk.time(0)) return -1;
  const row = lowerBound(chunk, time);
  return row < chunk.rows && chunk.time(row) === time ? row : -1;
}

function readRows(
  window: HostWindow,
  startMs: Millis,
  endMs: Millis,
  wanted: (series: SeriesDefinition) => boolean,
  maxRows: number,
): WindowRead {
  const times = new Set<Millis>();
  const touched: { readonly chunk: Chunk; readonly from: number; readonly to: number }[] = [];
  for (const chunk of window.chunksIn({ startMs, endMs })) {
    const from = lowerBound(chunk, startMs);
    let to = from;
    for (; to < chunk.rows && chunk.time(to) <= endMs; to++) times.add(chunk.time(to));
    if (to > from) touched.push({ chunk, from, to });
  }
  const all = Float64Array.from(times).sort();
  const timestamps = all.length > maxRows ? all.slice(0, maxRows) : all;
  const lastKept = timestamps.at(-1) ?? Number.NEGATIVE_INFINITY;
  const columns = new Map<string, WindowColumn>();
  const place = new Map<Millis, number>(Array.from(timestamps, (time, at) => [time, at]));
  for (const { chunk, from, to } of touched) {
    chunk.schema.series.forEach((series, s) => {
      if (!wanted(series)) return;
      const key = chunk.schema.keys[s] ?? '';
      let column = columns.get(key);
      if (column === undefined) {
        column = { series, values: new Float64Array(timestamps.length).fill(Number.NaN) };
        columns.set(key, column);
      }
      for (let r = from; r < to && chunk.time(r) <= lastKept; r++) {
        const value = chunk.value(s, r);
        const at = place.get(chunk.time(r));
        if (at !== undefined && !Number.isNaN(value)) column.values[at] = value;
      }
    });
  }
  const missing = window.floor !== null && startMs <= window.floor ? Math.min(window.floor, endMs) : null;
  return {
    timestamps,
    columns: [...columns.values()],
    more: all.length > timestamps.length,
    missingThroughMs: missing,
  };
}
