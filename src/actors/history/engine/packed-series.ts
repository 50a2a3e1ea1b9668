// Series of a file with their samples, which are packed as in a broker's memory and take one or two bytes each.
//
//   a series:  | last time | samples | length in bytes | times | values |  … a chunk for every 256 samples   (core/series/column-codec.ts)
import { firstAtLeast, type RunDefinition } from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { ColumnCursor, columnBytesMax } from '../../../core/series/column-codec.ts';
import { type Catalog, SERIES_BYTES } from './catalog.ts';

export interface PackedSeries extends Catalog {
  readonly cursor: ColumnCursor;
  /** The position of the first chunk of each series, and the end of the last one. */
  readonly starts: readonly number[];
  readonly samples: number;
}

/** One odd value makes its whole chunk longer, and a short range unpacks whole chunks. */
const CHUNK_SAMPLES = 256;
const CHUNK_BYTES_MAX = 3 * 8 + 2 * columnBytesMax(CHUNK_SAMPLES);
const scratch = { times: new Float64Array(CHUNK_SAMPLES), values: new Float64Array(CHUNK_SAMPLES) };

export const bytesIn = ({ starts }: PackedSeries): number => (starts.at(-1) ?? 0) + (SERIES_BYTES + 8) * starts.length;

export interface Run {
  readonly definition: RunDefinition;
  readonly host: HostId;
  readonly times: Float64Array;
  readonly values: Float64Array;
}

export function packSeries(runs: readonly Run[]): PackedSeries {
  const samples = runs.reduce((sum, { times }) => sum + times.length, 0);
  const bytes = Buffer.allocUnsafe(17 * samples + 64 * runs.length + CHUNK_BYTES_MAX);
  const chunk = new Uint8Array(CHUNK_BYTES_MAX);
  const [cursor, inChunk] = [new ColumnCursor(bytes), new ColumnCursor(chunk)];
  const starts = [0];
  for (const { times, values } of runs) {
    for (let from = 0; from < times.length; from += CHUNK_SAMPLES) {
      const to = Math.min(times.length, from + CHUNK_SAMPLES);
      inChunk.at = 0;
      inChunk.write(times, from, to);
      inChunk.write(values, from, to);
      cursor.writeInteger(times[to - 1] ?? 0);
      cursor.writeInteger(to - from);
      cursor.writeInteger(inChunk.at);
      bytes.set(chunk.subarray(0, inChunk.at), cursor.at);
      cursor.at += inChunk.at;
    }
    starts.push(cursor.at);
  }
  return {
    hosts: runs.map(({ host }) => host),
    definitions: runs.map(({ definition }) => definition),
    extents: runs.flatMap(({ times }) => [times.length, times[0] ?? 0, times.at(-1) ?? 0]),
    cursor: new ColumnCursor(new Uint8Array(bytes.subarray(0, cursor.at))),
    starts,
    samples,
  };
}

/** Gives the samples of a series from `startMs` to `endMs`, both inclusive, to `take`. They are valid only during that call. */
export function unpackSeries(
  { cursor, starts }: PackedSeries,
  series: number,
  startMs: Millis,
  endMs: Millis,
  take: (times: Float64Array, values: Float64Array, from: number, to: number) => void,
): void {
  const { times, values } = scratch;
  for (cursor.at = starts[series] ?? 0; cursor.at < (starts[series + 1] ?? 0); ) {
    const [lastMs, count, length] = [cursor.readInteger(), cursor.readInteger(), cursor.readInteger()];
    if (lastMs < startMs) {
      cursor.at += length;
      continue;
    }
    cursor.read(times, 0, count);
    cursor.read(values, 0, count);
    const from = (times[0] ?? 0) >= startMs ? 0 : firstAtLeast(times.subarray(0, count), startMs);
    take(times, values, from, lastMs <= endMs ? count : firstAtLeast(times.subarray(0, count), Math.floor(endMs) + 1));
    if (lastMs >= endMs) return;
  }
}
