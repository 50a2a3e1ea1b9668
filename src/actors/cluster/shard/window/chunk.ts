// The writer's view of a chunk: up to 32 rows of one host and schema in shared memory (layout: core/data/compute/slab.ts).
import { PackedChunks } from '../../../../core/data/compute/packed-chunk.ts';
import { CHUNK_ROWS, chunkLength, Slab } from '../../../../core/data/compute/slab.ts';
import type { Schema } from '../../../../core/data/model/frame.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { TimeRange } from '../../../../core/data/series/store.ts';
import type { SchemaIndex } from './schema-index.ts';

/** A host's window. */
export interface ChunkOwner {
  /** Identifies the host in shared memory. */
  readonly number: number;
  /** That of the host's shard. */
  readonly index: SchemaIndex;
  /** In the order in which they were started. */
  readonly chunks: readonly Chunk[];
  /** The budget has packed a chunk of the owner, which has changed its size by this much. */
  resized(bytes: number): void;
  /** The budget has evicted the owner's oldest chunk. */
  oldestEvicted(): void;
}

export class SlabInUse extends Slab {
  readonly packed = new PackedChunks(this.memory);
  /** The number of headers that were written. */
  headers = 0;
  /** The first header whose chunk has not been evicted. */
  head = 0;
  /** The number of chunks that are in use. */
  chunks = 0;
  /** The position of the next chunk. */
  end = 0;
  /** The times of the oldest and the newest row. */
  from: Millis = Number.POSITIVE_INFINITY;
  to: Millis = Number.NEGATIVE_INFINITY;

  hasRoom(length: number): boolean {
    return this.end + length <= this.headersFrom(this.headers + 1);
  }

  /** Gives the next `length` numbers to a chunk. @returns its header. */
  allocate(length: number, host: number, schema: number): number {
    this.begin(this.headers, host, schema, this.end);
    this.end += length;
    this.chunks++;
    return this.headers++;
  }

  clear(): void {
    this.headers = 0;
    this.head = 0;
    this.end = 0;
    this.from = Number.POSITIVE_INFINITY;
    this.to = Number.NEGATIVE_INFINITY;
  }
}

/** The header of a packed chunk and its object in the heap. They matter, because there can be many small ones. */
const PACKED_OVERHEAD_BYTES = 200;

export class Chunk {
  readonly owner: ChunkOwner;
  readonly schema: Schema;
  /** Identifies the schema in shared memory. */
  readonly schemaNumber: number;
  slab: SlabInUse;
  header: number;
  rows = 0;
  /** Time between rows; 0 if it varies, or if there are fewer than two rows. */
  private interval = 0;
  private first: Millis = Number.NaN;
  private last: Millis = Number.NEGATIVE_INFINITY;
  isFreed = false;
  /** Snapshots in progress that still need these rows. */
  captures = 0;
  /** In a plain chunk, series s of row r is at `begin + (1 + s) × CHUNK_ROWS + r`; the time at `begin + r`. */
  private numbers: Float64Array;
  private begin: number;
  private length: number;
  private packed: PackedChunks | null = null;

  constructor(owner: ChunkOwner, schema: Schema, schemaNumber: number, slab: SlabInUse) {
    this.owner = owner;
    this.schema = schema;
    this.schemaNumber = schemaNumber;
    this.slab = slab;
    this.numbers = slab.numbers;
    this.begin = slab.end;
    this.length = chunkLength(schema.series.length);
    this.header = slab.allocate(this.length, owner.number, schemaNumber);
  }

  get bytes(): number {
    return 8 * this.length + (this.isPacked ? PACKED_OVERHEAD_BYTES : 0);
  }

  get isPacked(): boolean {
    return this.packed !== null;
  }

  /** The number of rows that can still be added. */
  get room(): number {
    return this.isPacked ? 0 : CHUNK_ROWS - this.rows;
  }

  time(row: number): Millis {
    if (this.packed === null) return this.numbers[this.begin + row] ?? Number.NaN;
    if (row === 0 || this.interval > 0) return this.first + row * this.interval;
    return this.packed.times(this.begin, this.rows)[row] ?? Number.NaN;
  }

  lastTime(): Millis {
    return this.last;
  }

  /** True if its first row is not after the range, and its last one not before it. */
  overlaps({ startMs, endMs }: TimeRange): boolean {
    return this.last >= startMs && this.first <= endMs;
  }

  /** A packed chunk is fast only if its values are read series by series. */
  value(series: number, row: number): number {
    if (this.packed !== null) return this.packed.values(this.begin, series, this.rows)[row] ?? Number.NaN;
    return this.numbers[this.begin + (1 + series) * CHUNK_ROWS + row] ?? Number.NaN;
  }

  /** Copies the times of all rows to the position `at`. */
  copyTimes(into: Float64Array, at: number): void {
    const { rows, first, interval } = this;
    if (interval > 0) for (let row = 0; row < rows; row++) into[at + row] = first + row * interval;
    else for (let row = 0; row < rows; row++) into[at + row] = this.time(row);
  }

  /** Copies the first `rows` values of a series to the position `at`. */
  copyValues(series: number, rows: number, into: Float64Array, at: number): void {
    const numbers = this.packed?.values(this.begin, series, this.rows) ?? this.numbers;
    const from = this.isPacked ? 0 : this.begin + (1 + series) * CHUNK_ROWS;
    for (let row = 0; row < rows; row++) into[at + row] = numbers[from + row] as number;
  }

  /** Moves the rows to a slab with room for `packedLengthMax`. The plain rows stay as they are, for the queries that are reading them. */
  packInto(slab: SlabInUse): void {
    this.length = slab.packed.write(slab.end, this.numbers, this.begin, this.schema.series.length, this.rows);
    this.slab = slab;
    this.numbers = slab.numbers;
    this.packed = slab.packed;
    this.begin = slab.end;
    this.header = slab.allocate(this.length, this.owner.number, this.schemaNumber);
    this.publish();
  }

  /** Appends rows `from` to `to` (exclusive) of a block. The values are series-major. */
  append(timestamps: readonly Millis[], values: Float64Array, from: number, to: number): void {
    const { numbers, rows } = this;
    const count = timestamps.length;
    let at = this.begin + rows;
    for (let row = from; row < to; row++) numbers[at + row - from] = timestamps[row] ?? Number.NaN;
    for (let source = from; source < values.length; source += count) {
      at += CHUNK_ROWS;
      for (let row = 0; row < to - from; row++) numbers[at + row] = values[source + row] ?? Number.NaN;
    }
    this.rows = rows + to - from;
    this.interval = this.intervalSince(rows);
    this.first = this.time(0);
    this.last = this.time(this.rows - 1);
    this.publish();
  }

  private publish(): void {
    const { slab, first, last } = this;
    slab.publish(this.header, first, last, this.interval, this.rows, this.isPacked);
    if (first < slab.from) slab.from = first;
    if (last > slab.to) slab.to = last;
  }

  private intervalSince(row: number): number {
    const interval = row < 2 ? this.time(1) - this.time(0) : this.interval;
    for (let at = Math.max(2, row); at < this.rows; at++) if (this.time(at) - this.time(at - 1) !== interval) return 0;
    return this.rows < 2 ? 0 : interval;
  }

  /** Moves the rows out of the slab, for snapshots that still need them. */
  keepCopy(): void {
    this.numbers = this.numbers.slice(this.begin, this.begin + this.length);
    this.packed &&= new PackedChunks(this.numbers.buffer);
    this.begin = 0;
  }
}
