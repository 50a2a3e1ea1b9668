// Encodes a second whose samples arrived in several parts, or must be merged with stored ones (the format is in row-json.ts). The row of a
// large host has tens of megabytes, so the stored text is not parsed as a whole: it is sorted, and is merged series by series.
import type { SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isMeasured, timeAt } from '../../../core/data/series/sample-record.ts';
import { sorted, type Work } from '../../../core/base/work.ts';
import { JSON_STRING, stringOf, TextBytes } from './json-text.ts';
import { seriesName } from './series-names.ts';

/** The rows of a host from index `from` to `to`, which is exclusive, as received. */
export interface Samples {
  readonly schema: Schema;
  readonly timestamps: readonly Millis[];
  /** One value for each timestamp of the first series, then of the second, and so on; NaN for missing samples. */
  readonly values: Float64Array;
  readonly from: number;
  readonly to: number;
}

/** Rows, or the samples of a record from `from` to before `to`. */
export type RowPart = Samples | { readonly record: SampleRecord; readonly from: number; readonly to: number };

/** Stands for a row beyond `limits.redis.rowBytesMax`. More samples only make a row larger, so it stays. */
export const TOO_LARGE = '{"t":[],"m":{},"tooLarge":true}';
const TOO_LARGE_BYTES = Buffer.from(TOO_LARGE);
export const isTooLarge = (row: Uint8Array): boolean => row === TOO_LARGE_BYTES;

/** Every value counts as much as `null,`. So the size of a row does not depend on which of two values for one time came last. */
export const VALUE_BYTES = 5;

interface Sample {
  readonly name: string;
  readonly time: Millis;
  readonly value: number;
}

/** @param stored the existing row. It is ignored if it is not in the format. If there are two values for one series and time, the last one counts. */
export function* mergeRow(parts: readonly RowPart[], stored: string | null): Work<Uint8Array> {
  if (stored === TOO_LARGE) return TOO_LARGE_BYTES;
  const times = new Set<Millis>();
  const samples: Sample[] = [];
  for (const part of parts) yield* collect(part, times, samples);
  const added = yield* sorted(samples, 10, (a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)));
  const merged = stored === null ? null : yield* join(stored, times, added);
  return merged ?? (yield* join('{"t":[],"m":{}}', times, added)) ?? TOO_LARGE_BYTES;
}

function* collect(part: RowPart, times: Set<Millis>, samples: Sample[]): Work<void> {
  const { from, to } = part;
  if ('record' in part) {
    const { schema, columns, values } = part.record;
    for (let at = from; at < to; at++) {
      const [series, time, value] = [schema.series[columns[at] ?? 0], timeAt(part.record, at), values[at] ?? 0];
      if (series === undefined || !isMeasured(value)) continue;
      times.add(time);
      if (Number.isFinite(value)) samples.push({ name: seriesName(series), time, value });
      if (at % 64 === 0) yield 6_400;
    }
    return;
  }
  const { schema, timestamps, values } = part;
  for (let row = from; row < to; row++) {
    const time = timestamps[row] ?? 0;
    times.add(time);
    for (const [column, series] of schema.series.entries()) {
      const value = values[column * timestamps.length + row] ?? Number.NaN;
      if (Number.isFinite(value)) samples.push({ name: seriesName(series), time, value });
    }
    yield 50 * schema.series.length;
  }
}

const HEAD = /^\{"t":\[([\d,]*)\],"m":\{/;
const SERIES = `(${JSON_STRING}):\\[([-+.,\\deEnul]*)\\],?`;

/** Null if the stored text is not in the format. @param added sorted by name. */
function* join(stored: string, addedTimes: ReadonlySet<Millis>, added: readonly Sample[]): Work<Uint8Array | null> {
  const head = HEAD.exec(stored);
  if (head === null) return null;
  const storedTimes = head[1] ? head[1].split(',').map(Number) : [];
  const times = [...new Set([...storedTimes, ...addedTimes])].sort((a, b) => a - b);
  const placeOf = new Map(times.map((time, place) => [time, place]));
  const series = new RegExp(SERIES, 'y');
  let end = head[0].length;
  const readNext = () => {
    series.lastIndex = end;
    const [text, key, values = ''] = series.exec(stored) ?? [];
    end += text?.length ?? 0;
    return key === undefined ? null : { name: stringOf(key), key, values };
  };

  const out = new TextBytes(`{"t":[${times.join()}],"m":{`);
  let [old, at, size] = [readNext(), 0, 0];
  for (let last: string | null = null; ; ) {
    const next = added[at]?.name;
    const known = old !== null && (next === undefined || old.name <= next) ? old : null;
    const name = known?.name ?? next;
    if (name === undefined) break;
    if (last !== null && name <= last) return null;
    size += name.length + VALUE_BYTES * times.length;
    if (size > limits.redis.rowBytesMax) return TOO_LARGE_BYTES;
    let values = known?.values ?? '';
    if (name === next || times.length > storedTimes.length) {
      const cells = new Array<string | number>(times.length).fill('null');
      const before = known?.values.split(',') ?? [];
      storedTimes.forEach((time, row) => (cells[placeOf.get(time) ?? 0] = before[row] ?? 'null'));
      for (let sample = added[at]; sample?.name === name; sample = added[++at])
        cells[placeOf.get(sample.time) ?? 0] = sample.value;
      values = cells.join();
    }
    out.add(`${last === null ? '' : ','}${known?.key ?? JSON.stringify(name)}:[${values}]`);
    last = name;
    if (known !== null) old = readNext();
    yield 100 + 5 * times.length;
  }
  return stored.slice(end) === '}}' ? yield* out.finish('}}') : null;
}
