// Rows as their differences from the row before (`HostFrame.deltas`; docs/protocol.md has the format). Most values of a host repeat, and the
// others move by a few steps of their last decimal.
//
//   deltas:  | number of series | row | row | …        row:  | a bit for each series: has it changed? | change | change | …
//   change:  | steps × 8 + scale, a varint |   or   | 7 | float64 |
//
// Invariants
//   1. Both ends of a session keep its last such row. Values are compared by position, so a new schema needs no new start.
//   2. Nothing is rounded: a value is written as steps only if the reader's arithmetic gives exactly that value.
import { invalidArgument, type VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { endOfVarint, unzigzag, VARINT_BYTES_MAX, varintAt, writeVarint, zigzag } from '../../base/varint.ts';

/** The steps in 1: for pages of memory, and for the decimals of host-metrics.ts. The writer takes the first that fits. */
const SCALES = [1 / 4096, 1, 10, 100, 1e3, 1e4, 1e6] as const;
const WHOLE = SCALES.length;
/** With its sign and scale, a smaller number of steps fits into a double and into a varint of eight bytes. */
const STEPS_MAX = 2 ** 48;
const CHANGE_BYTES_MAX = 9;

/** The last value in steps. NaN, and one that is too large to count in steps, is 0. */
function stepsIn(value: number, scale: number): number {
  const steps = Math.floor(value * scale);
  return Math.abs(steps) < 2 ** 52 ? steps : 0;
}

function resized(row: Float64Array, series: number): Float64Array {
  if (row.length === series) return row;
  const other = new Float64Array(series);
  other.set(row.subarray(0, series));
  return other;
}

function codeOf(value: number, last: number): number {
  for (let code = 0; code < WHOLE; code++) {
    const scale = SCALES[code] ?? 1;
    const from = stepsIn(last, scale);
    const steps = Math.round(value * scale) - from;
    if (Math.abs(steps) < STEPS_MAX && Object.is((from + steps) / scale, value)) return 8 * zigzag(steps) + code;
  }
  return WHOLE;
}

export class DeltaWriter {
  #last: Float64Array = new Float64Array(0);

  /** @param rows at least one, all of the same length. */
  write(rows: readonly Float64Array[]): Uint8Array {
    const series = rows[0]?.length ?? 0;
    const last = (this.#last = resized(this.#last, series));
    const bitBytes = Math.ceil(series / 8);
    const bytes = new Uint8Array(VARINT_BYTES_MAX + rows.length * (bitBytes + CHANGE_BYTES_MAX * series));
    let at = writeVarint(bytes, 0, series);
    for (const row of rows) {
      const bitsAt = at;
      at += bitBytes;
      for (let column = 0; column < series; column++) {
        const value = row[column] ?? Number.NaN;
        const before = last[column] ?? 0;
        if (Object.is(value, before)) continue;
        bytes[bitsAt + (column >> 3)] = (bytes[bitsAt + (column >> 3)] ?? 0) | (1 << (column & 7));
        const code = codeOf(value, before);
        at = writeVarint(bytes, at, code);
        if (code === WHOLE) {
          new DataView(bytes.buffer).setFloat64(at, value, true);
          at += 8;
        }
        last[column] = value;
      }
    }
    return bytes.subarray(0, at);
  }
}

const malformed = (problem: string): VedetteError => invalidArgument('batch.frames.deltas', `deltas ${problem}`);

/** After an error, it is out of step with the writer, and the session must end. */
export class DeltaReader {
  #last: Float64Array = new Float64Array(0);
  #at = 0;

  /**
   * Returns the values series by series, as in `HostRows.packed`.
   * @param take is told their size in bytes before they are made, and throws if that is too much.
   * @throws VedetteError INVALID_ARGUMENT
   */
  read(bytes: Uint8Array, rows: number, take: (bytes: number) => void): Float64Array {
    this.#at = 0;
    const series = this.#varint(bytes);
    const max = limits.frames.seriesPerHostMax;
    if (series < 1 || series > max) throw malformed(`has ${series} series; it must have 1 to ${max}`);
    take(8 * series * rows);
    const last = (this.#last = resized(this.#last, series));
    const values = new Float64Array(series * rows);
    for (let row = 0; row < rows; row++) {
      this.#readRow(bytes, last);
      for (let column = 0; column < series; column++) values[column * rows + row] = last[column] ?? 0;
    }
    if (this.#at !== bytes.length) throw malformed(`must have ${rows} rows, one for each timestamp`);
    return values;
  }

  #readRow(bytes: Uint8Array, last: Float64Array): void {
    const bitsAt = this.#at;
    this.#at += Math.ceil(last.length / 8);
    if (this.#at > bytes.length) throw malformed('ends before its last row');
    for (let column = 0; column < last.length; column++) {
      if ((((bytes[bitsAt + (column >> 3)] ?? 0) >> (column & 7)) & 1) === 0) continue;
      const code = this.#varint(bytes);
      const scale = SCALES[code % 8];
      if (scale === undefined) last[column] = this.#float(bytes);
      else {
        const steps = unzigzag(Math.floor(code / 8));
        last[column] = (stepsIn(last[column] ?? 0, scale) + steps) / scale;
      }
    }
  }

  #varint(bytes: Uint8Array): number {
    const from = this.#at;
    this.#at = endOfVarint(bytes, from, bytes.length);
    if (this.#at >= 0) return varintAt(bytes, from, this.#at);
    if (bytes.length < from + VARINT_BYTES_MAX) throw malformed('ends within a number');
    throw malformed(`has a varint of more than ${VARINT_BYTES_MAX} bytes`);
  }

  #float(bytes: Uint8Array): number {
    this.#at += 8;
    if (this.#at > bytes.length) throw malformed('ends within a number');
    return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(this.#at - 8, true);
  }
}
