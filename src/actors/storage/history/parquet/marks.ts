// Marks are the samples that only PromQL sees: NaN, stale markers, and values that replace one in an earlier file. They are not rows, but are
// in the metadata of a file of samples. So no SQL counts them, and they go wherever the file goes.
//
// The value of KEY is a JSON list of `[metric, packed]`, in the order of the log. `packed` is Base64 of zlib of a JSON
// list of `[labels, unit, kind, host, steps, values]`. Each step is the time since the sample before, in milliseconds;
// the first counts from 1970. Values are text, such as "NaN". A stale marker is "-1.7976931348e+308". A file may have
// marks and no rows.
//
// Invariant: of the samples of a series with one time, a mark wins over a row, and a later mark over an earlier one.
import { basename } from 'node:path';
import { deflateSync, inflateSync } from 'node:zlib';
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../../core/base/cached.ts';
import { definitionOf } from '../../../../core/data/history/definitions.ts';
import type { SeriesRun } from '../../../../core/data/history/series-runs.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { ask, pathAsGlob, quoted } from './database.ts';

const KEY = 'vedette.marks.1';

/** The marks of one metric, packed. A query unpacks only those of its metrics. */
export type PackedMarks = readonly [metric: string, packed: string];

type Mark = readonly [labels: string, unit: string, kind: string, host: HostId, steps: number[], values: string[]];

export function packMarks(runs: readonly SeriesRun[]): PackedMarks[] {
  const byMetric = new Map<string, Mark[]>();
  for (const { series, labels, host, times, values } of runs) {
    const steps = Array.from(times, (time, at) => time - (times[at - 1] ?? 0));
    const mark: Mark = [labels, series.unit, series.kind, host, steps, Array.from(values, String)];
    cached(byMetric, series.metric, () => []).push(mark);
  }
  return Array.from(byMetric, ([metric, marks]) => [metric, deflateSync(JSON.stringify(marks)).toString('base64')]);
}

export function unpackMarks([metric, packed]: PackedMarks): SeriesRun[] {
  const marks = JSON.parse(inflateSync(Buffer.from(packed, 'base64')).toString()) as readonly Mark[];
  return marks.map(([labels, unit, kind, host, steps, values]) => {
    let time = 0;
    return {
      ...definitionOf(metric, labels, unit, kind),
      host,
      times: new Float64Array(steps.map((step) => (time += step))),
      values: new Float64Array(values.map(Number)),
    };
  });
}

/** A file without marks has no such metadata. */
export const marksMetadata = (marks: readonly PackedMarks[]): Record<string, string> =>
  marks.length === 0 ? {} : { [KEY]: JSON.stringify(marks) };

/** The marks of files of samples, in the order of the log. */
export async function marksIn(connection: DuckDBConnection, paths: readonly string[]): Promise<PackedMarks[]> {
  // Entries of different shards cannot be compared, but a host is in one shard.
  return (await valuesByName(connection, paths, KEY))
    .sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    .flatMap(([, text]) => JSON.parse(text) as PackedMarks[]);
}

async function valuesByName(connection: DuckDBConnection, paths: readonly string[], key: string) {
  if (paths.length === 0) return [];
  const files = `[${paths.map(pathAsGlob).map(quoted).join(', ')}]`;
  const rows = await ask(
    connection,
    `select file_name, decode(value) from parquet_kv_metadata(${files}) where key = ${quoted(key)}::blob`,
  );
  const texts = rows.texts(1);
  return rows.texts(0).map((path, at): [name: string, text: string] => [basename(path), texts[at] ?? '']);
}
