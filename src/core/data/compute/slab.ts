// Layout of the shared memory that holds a broker's recent rows. Worker threads read it in place. native/slab.h has the same layout.
//
//   slab:     | chunk 0 | chunk 1 | chunk 2 |  …  free  …  | header 2 | header 1 | header 0 | filling |
//   chunk:    | 32 times | 32 values of series 0 | 32 values of series 1 | …                      float64 each
//   header:   | first time | last time | interval | host | schema | where the chunk begins | rows |    3 × float64, 4 × int32
//
// A chunk has up to 32 rows of one host. `host` and `schema` are numbers that stand for that host and its list of series. `interval` is the
// time between rows if it is constant, else 0. With it, native functions need not read the times.
// `filling` is a float64 that changes when a slab is reused, so that a thread knows when its summaries of the chunks are void (native/summaries.h).
// A chunk may be packed instead (packed-chunk.ts). Then `rows` has a flag.
// Only the main thread writes. It stores the row count last, atomically; readers never look beyond that count.

export const CHUNK_ROWS = 32;

/** Size of a header, in float64. */
const HEADER_LENGTH = 5;
/** Host number of a chunk that was dropped. */
const DROPPED = -1;
const PACKED_FLAG = 256;

/** Counts for all slabs together, because a new slab may get the address of an old one. */
let fillings = 0;

/** Size of a chunk, in float64. */
export const chunkLength = (series: number): number => CHUNK_ROWS * (1 + series);

export class Slab {
  readonly memory: SharedArrayBuffer;
  readonly numbers: Float64Array;
  private readonly words: Int32Array;

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
    this.numbers = new Float64Array(memory);
    this.words = new Int32Array(memory);
  }

  /** Index in `numbers` where the headers start if there are `count` of them. */
  headersFrom(count: number): number {
    return this.numbers.length - 1 - count * HEADER_LENGTH;
  }

  /** @param at index in `numbers` where the chunk begins. */
  begin(header: number, host: number, schema: number, at: number): void {
    if (header === 0) this.numbers[this.numbers.length - 1] = ++fillings;
    const word = this.headersFrom(header + 1) * 2;
    this.words[word + 6] = host;
    this.words[word + 7] = schema;
    this.words[word + 8] = at;
    this.words[word + 9] = 0;
  }

  /** Makes the first `rows` rows visible to readers. */
  publish(header: number, first: number, last: number, interval: number, rows: number, isPacked: boolean): void {
    const from = this.headersFrom(header + 1);
    this.numbers[from] = first;
    this.numbers[from + 1] = last;
    this.numbers[from + 2] = interval;
    Atomics.store(this.words, from * 2 + 9, isPacked ? rows | PACKED_FLAG : rows);
  }

  abandon(header: number): void {
    this.words[this.headersFrom(header + 1) * 2 + 6] = DROPPED;
  }

  rows(header: number): number {
    return Atomics.load(this.words, this.headersFrom(header + 1) * 2 + 9) & ~PACKED_FLAG;
  }
  isPacked(header: number): boolean {
    return (Atomics.load(this.words, this.headersFrom(header + 1) * 2 + 9) & PACKED_FLAG) !== 0;
  }
  /** The time of the last row. Call it after `rows`: the time may then belong to a newer row, but never to an older one. */
  last(header: number): number {
    return this.numbers[this.headersFrom(header + 1) + 1] ?? 0;
  }
  first(header: number): number {
    return this.numbers[this.headersFrom(header + 1)] ?? 0;
  }
  host(header: number): number {
    return this.words[this.headersFrom(header + 1) * 2 + 6] ?? DROPPED;
  }
  schema(header: number): number {
    return this.words[this.headersFrom(header + 1) * 2 + 7] ?? 0;
  }
  offset(header: number): number {
    return this.words[this.headersFrom(header + 1) * 2 + 8] ?? 0;
  }
}
