// Encodes the samples of one host in one second as JSON. docs/redis.md describes the format for other programs:
//
//   {"t":[1700000000000],"m":{"system.cpu.utilization":[0.25],"system.memory.usage{system.memory.state=used}":[1234]}}
//
// Times are ascending, and series are sorted by name. Missing samples are null, and series without any samples are left out. So the same
// samples always give the same bytes.
import { cached } from '../../../core/base/cached.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { finish } from '../../../core/base/work.ts';
import { NUMBER_BYTES, writeNumber } from './json-numbers.ts';
import { mergeRow, type RowPart, type Samples, VALUE_BYTES } from './merge-row.ts';
import { seriesName } from './series-names.ts';

export interface StoredSamples {
  readonly t: readonly Millis[];
  readonly m: Readonly<Record<string, readonly (number | null)[]>>;
}

/** Null if the text is not in this format. */
export function parseRow(text: string): StoredSamples | null {
  try {
    const row = JSON.parse(text) as StoredSamples | null;
    const isRow = Array.isArray(row?.t) && typeof row.m === 'object' && Object.values(row.m).every(Array.isArray);
    return isRow ? row : null;
  } catch {
    return null;
  }
}

export interface RowEncoder {
  /** Allows the encoder to overwrite all earlier results. */
  reset(): void;
  /** Encodes samples of the same second, like `mergeRow`, but without pauses. The result is valid until `reset`. */
  encode(pieces: readonly RowPart[], stored: string | null): Uint8Array;
}

const FIRST_BYTES = 1 << 18;

export function createRowEncoder(): RowEncoder {
  let out = Buffer.allocUnsafeSlow(FIRST_BYTES);
  let at = 0;

  function reserve(bytes: number): void {
    if (out.length - at >= bytes) return;
    // Earlier results stay valid, because they refer to the old buffer.
    out = Buffer.allocUnsafeSlow(Math.max(2 * out.length, 2 * bytes));
    at = 0;
  }

  /** The fast path for nearly all rows. */
  function encodeOne({ schema, timestamps, values, from, to }: Samples): Uint8Array {
    const { order, heads, headBytes } = textOf(schema);
    const rows = to - from;
    reserve(headBytes + (order.length + 1) * (rows * (NUMBER_BYTES + 1) + 1) + 16);
    const start = at;
    at += out.write('{"t":[', at, 'latin1');
    for (let row = from; row < to; row++) {
      if (row > from) out[at++] = COMMA;
      at = writeNumber(out, at, timestamps[row] ?? 0);
    }
    at += out.write('],"m":{', at, 'latin1');
    let isFirst = true;
    for (let n = 0; n < order.length; n++) {
      const first = (order[n] ?? 0) * timestamps.length;
      if (!hasSample(values, first + from, first + to)) continue;
      const head = heads[n] ?? NOTHING;
      if (!isFirst) out[at++] = COMMA;
      isFirst = false;
      out.set(head, at);
      at += head.length;
      for (let row = from; row < to; row++) {
        if (row > from) out[at++] = COMMA;
        const value = values[first + row] ?? Number.NaN;
        at = Number.isFinite(value) ? writeNumber(out, at, value) : at + out.write('null', at, 'latin1');
      }
      out[at++] = BRACKET;
    }
    at += out.write('}}', at, 'latin1');
    return out.subarray(start, at);
  }

  return {
    reset() {
      at = 0;
    },
    encode(pieces, stored) {
      const only = plainRows(pieces, stored);
      return only === null ? finish(mergeRow(pieces, stored)) : encodeOne(only);
    },
  };
}

/** The only part, if it is rows that need no merging, and cannot be too large. Otherwise null. */
export function plainRows(parts: readonly RowPart[], stored: string | null): Samples | null {
  const [only] = parts;
  if (only === undefined || parts.length > 1 || stored !== null || 'record' in only) return null;
  const size = textOf(only.schema).headBytes + VALUE_BYTES * only.schema.series.length * (only.to - only.from);
  return size <= limits.redis.rowBytesMax ? only : null;
}

const [COMMA, BRACKET] = [44, 93];
const NOTHING = Buffer.alloc(0);

function hasSample(values: Float64Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (Number.isFinite(values[at])) return true;
  return false;
}

interface SchemaText {
  /** The indexes of the series, sorted by name. */
  readonly order: Uint32Array;
  /** The text before the values of each series, in that order. */
  readonly heads: readonly Uint8Array[];
  readonly headBytes: number;
}

const texts = new WeakMap<Schema, SchemaText>();

function textOf(schema: Schema): SchemaText {
  return cached(texts, schema, () => {
    const names = schema.series.map((series, place) => ({ name: seriesName(series), place }));
    names.sort((a, b) => (a.name < b.name ? -1 : 1));
    const heads = names.map(({ name }) => Buffer.from(`${JSON.stringify(name)}:[`));
    const headBytes = heads.reduce((sum, { length }) => sum + length, 0);
    return { order: Uint32Array.from(names, ({ place }) => place), heads, headBytes };
  });
}
