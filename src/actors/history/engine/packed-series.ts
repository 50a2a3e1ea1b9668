// Series of a file with their samples, which are packed (core/history/packed-samples.ts).
import { cached } from '../../../core/cached.ts';
import { CHUNK_SAMPLES, type Chunks } from '../../../core/history/packed-samples.ts';
import type { RunDefinition } from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { labelsOf } from '../../../core/prometheus/selector.ts';
import { ColumnCursor, columnBytesMax } from '../../../core/series/column-codec.ts';
import { type Catalog, SERIES_BYTES } from './catalog.ts';

export interface PackedSeries extends Catalog {
  readonly bytes: Uint8Array;
  readonly cursor: ColumnCursor;
  /** The positions of the series of each name in PromQL. */
  readonly byName: ReadonlyMap<string, readonly number[]>;
  /** The position of the first chunk of each series, and the end of the last one. */
  readonly starts: readonly number[];
  readonly samples: number;
}

const CHUNK_BYTES_MAX = 3 * 8 + 2 * columnBytesMax(CHUNK_SAMPLES);
/** An estimate of the heap for an entry of `byName`. */
const NAME_BYTES = 100;

export const bytesIn = ({ bytes, starts, byName }: PackedSeries): number =>
  bytes.length + (SERIES_BYTES + 16) * starts.length + NAME_BYTES * byName.size;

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
  const packed = new Uint8Array(bytes.subarray(0, cursor.at));
  const byName = new Map<string, number[]>();
  runs.forEach(({ definition }, at) =>
    cached(byName, labelsOf(definition.series)['__name__'] ?? '', () => []).push(at),
  );
  return {
    hosts: runs.map(({ host }) => host),
    definitions: runs.map(({ definition }) => definition),
    extents: runs.flatMap(({ times }) => [times.length, times[0] ?? 0, times.at(-1) ?? 0]),
    bytes: packed,
    cursor: new ColumnCursor(packed),
    byName,
    starts,
    samples,
  };
}

/** The chunks of a series that may have samples from `startMs` to `endMs`, both inclusive. */
export function chunksIn(
  { bytes, cursor, starts }: PackedSeries,
  series: number,
  startMs: Millis,
  endMs: Millis,
): Chunks {
  let from = starts[series] ?? 0;
  let samples = 0;
  for (cursor.at = from; cursor.at < (starts[series + 1] ?? 0); ) {
    const lastMs = cursor.readInteger();
    const count = cursor.readInteger();
    const length = cursor.readInteger();
    cursor.at += length;
    if (lastMs < startMs) from = cursor.at;
    else samples += count;
    if (lastMs >= endMs) break;
  }
  return { bytes, from, to: cursor.at, samples };
}
