// A chunk (slab.ts) whose columns are packed. It takes about a seventh of the memory, and never changes. native/packed.h reads it, too.
//
//   | where each column begins, uint32 | times | values of series 0 | values of series 1 | …         (core/data/series/column-codec.ts)
//
// Positions are in bytes from the beginning of the chunk.
import { ColumnCursor, columnBytesMax } from '../series/column-codec.ts';
import { CHUNK_ROWS } from './slab.ts';

const POSITION_BYTES = 4;

/** The largest size of a packed chunk, in float64. */
export const packedLengthMax = (series: number): number =>
  Math.ceil(((1 + series) * (POSITION_BYTES + columnBytesMax(CHUNK_ROWS))) / 8);

/** A column that was unpacked. */
class Unpacked {
  readonly numbers = new Float64Array(CHUNK_ROWS);
  position = -1;
}

/** Writes and reads the packed chunks in a piece of memory. `begin` is the position of a chunk, in float64. */
export class PackedChunks {
  readonly #cursor: ColumnCursor;
  readonly #positions: Uint32Array;
  /** Readers go through a column row by row, beside its times. */
  readonly #times = new Unpacked();
  readonly #values = new Unpacked();

  constructor(memory: ArrayBufferLike) {
    this.#cursor = new ColumnCursor(new Uint8Array(memory));
    this.#positions = new Uint32Array(memory);
  }

  /** Packs the plain chunk at `from` in `numbers`. There must be room for `packedLengthMax`. @returns the size, in float64. */
  write(begin: number, numbers: Float64Array, from: number, series: number, rows: number): number {
    const cursor = this.#cursor;
    this.#times.position = this.#values.position = -1;
    cursor.at = 8 * begin + POSITION_BYTES * (1 + series);
    for (let column = 0, at = from; column <= series; column++, at += CHUNK_ROWS) {
      this.#positions[2 * begin + column] = cursor.at - 8 * begin;
      cursor.write(numbers, at, at + rows);
    }
    return Math.ceil(cursor.at / 8) - begin;
  }

  /** The array is valid only until the next call. */
  times(begin: number, rows: number): Float64Array {
    return this.#read(this.#times, begin, 0, rows);
  }

  /** The array is valid only until the next call. */
  values(begin: number, series: number, rows: number): Float64Array {
    return this.#read(this.#values, begin, 1 + series, rows);
  }

  #read(into: Unpacked, begin: number, column: number, rows: number): Float64Array {
    const position = 8 * begin + (this.#positions[2 * begin + column] ?? 0);
    if (into.position !== position) {
      this.#cursor.at = into.position = position;
      this.#cursor.read(into.numbers, 0, rows);
    }
    return into.numbers;
  }
}
