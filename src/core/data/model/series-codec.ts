// Converts series definitions to and from protobuf, and packed values (`HostRows.packed` in frame.ts) to and from numbers.
import { assert } from '../../base/assert.ts';
import type { SeriesDefinition } from './frame.ts';
import { sortedLabels } from './names.ts';
import { vedette } from '../proto/proto.ts';
import { sharedText } from '../../base/text/shared-text.ts';

/** Sorted labels, whose values are shared with other series. */
export function sharedLabels(labels: SeriesDefinition['labels']): SeriesDefinition['labels'] {
  const sorted = sortedLabels(labels);
  for (const [name, value] of Object.entries(sorted)) sorted[name] = sharedText(value);
  return sorted;
}

export function seriesFromProto({ metric, labels, unit, kind }: vedette.v1.ISeries): SeriesDefinition {
  return {
    metric: sharedText(metric ?? ''),
    labels: sharedLabels(labels ?? {}),
    unit: sharedText(unit ?? ''),
    kind: kind === vedette.v1.MetricKind.COUNTER ? 'counter' : 'gauge',
  };
}

export function seriesToProto({ metric, labels, unit, kind }: SeriesDefinition): vedette.v1.ISeries {
  return {
    metric,
    labels: { ...labels },
    unit,
    kind: kind === 'counter' ? vedette.v1.MetricKind.COUNTER : vedette.v1.MetricKind.GAUGE,
  };
}

const sizes = new WeakMap<readonly SeriesDefinition[], number>();
const SERIES_BYTES = 12;
const LABEL_BYTES = 8;

/** The approximate size of these definitions on the wire and in the log; never too low. */
export function seriesBytes(series: readonly SeriesDefinition[]): number {
  let bytes = sizes.get(series);
  if (bytes === undefined) {
    bytes = 0;
    for (const definition of series) bytes += definitionBytes(definition);
    sizes.set(series, bytes);
  }
  return bytes;
}

export const definitionBytes = ({ metric, labels, unit }: SeriesDefinition): number =>
  SERIES_BYTES + textBytes(metric) + textBytes(unit) + labelBytes(labels);

/** The approximate size of labels; never too low. */
export function labelBytes(labels: Readonly<Record<string, string>>): number {
  let bytes = 0;
  for (const name in labels) bytes += LABEL_BYTES + textBytes(name) + textBytes(labels[name] ?? '');
  return bytes;
}

const encoder = new TextEncoder();
const PRINTABLE_ASCII = /^[ -~]*$/;
const textBytes = (text: string): number => (PRINTABLE_ASCII.test(text) ? text.length : encoder.encode(text).length);

/** Returns packed values as numbers, and copies them only if they are not aligned. (Node.js supports only little-endian processors.) */
export function unpack(packed: Uint8Array): Float64Array {
  assert(packed.byteLength % 8 === 0, 'packed values must have eight bytes each');
  if (packed.byteOffset % 8 === 0) return new Float64Array(packed.buffer, packed.byteOffset, packed.byteLength / 8);
  // Not slice(): on a Buffer it does not copy, and the underlying buffer may be Node.js's shared pool.
  return new Float64Array(new Uint8Array(packed).buffer);
}

const borrowed = new Uint8Array(64 * 1024);

/** Like `unpack`, but the result is valid only until the next call. The values in an entry of the log are seldom aligned. */
export function unpackBriefly(packed: Uint8Array): Float64Array {
  if (packed.byteOffset % 8 === 0 || packed.length > borrowed.length) return unpack(packed);
  borrowed.set(packed);
  return unpack(borrowed.subarray(0, packed.length));
}

/** Returns only the rows with the indexes in `kept`. @param rows the number of rows in `packed`. */
export function selectRows(packed: Uint8Array, rows: number, kept: readonly number[]): Uint8Array {
  const values = unpack(packed);
  const selected = new Float64Array((values.length / rows) * kept.length);
  let at = 0;
  for (let column = 0; column < values.length; column += rows)
    for (const row of kept) selected[at++] = values[column + row] ?? Number.NaN;
  return pack(selected);
}

export function pack(values: Float64Array): Uint8Array {
  return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
}
