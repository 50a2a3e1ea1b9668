// Reads a remote write as a broker does, and returns its series in a form that is easy to compare.
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import { cached } from '../../src/core/base/cached.ts';
import type { SampleRecord, SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { seriesKey } from '../../src/core/data/model/names.ts';
import { readRemoteWrite } from '../../src/core/data/protocols/remote-write.ts';
import type { ReportedSeries } from '../../src/core/data/protocols/reported-series.ts';
import { SampleBatch } from '../../src/core/data/protocols/sample-batch.ts';
import { SeriesBlocks } from '../../src/core/data/protocols/series-blocks.ts';
import { timeAt } from '../../src/core/data/series/sample-record.ts';
import { finish } from '../../src/core/base/work.ts';

export const ANY_TIME = { now: 0, pastMaxMs: Number.MAX_SAFE_INTEGER, futureMaxMs: Number.MAX_SAFE_INTEGER };

/** The series of a request, and the number of samples that were rejected, with the first reason. */
export interface Report {
  readonly series: readonly ReportedSeries[];
  readonly rejected: number;
  readonly reason: string;
}

/** @param message the decompressed body. */
export function reportFromRemoteWrite(
  message: Uint8Array,
  { version = 1, blocks = new SeriesBlocks(1) }: { readonly version?: 1 | 2; readonly blocks?: SeriesBlocks } = {},
): Report & { readonly records: readonly SampleRecord[] } {
  const batch = new SampleBatch({ blocks, times: ANY_TIME, checkHost() {} });
  finish(readRemoteWrite(message, version, batch));
  const records = finish(batch.records(schemaOf));
  return { series: seriesOfRecords(records), records, rejected: batch.refusals.count, reason: batch.refusals.reason };
}

function seriesOfRecords(records: readonly SampleRecord[]): ReportedSeries[] {
  const all = new Map<string, { host: HostId; definition: SeriesDefinition; times: number[]; values: number[] }>();
  for (const record of records)
    record.values.forEach((value, at) => {
      const { host, schema, columns } = record;
      const definition = schema.series[columns[at] ?? 0] as SeriesDefinition;
      const series = cached(all, `${host} ${seriesKey(definition)}`, () => ({
        host,
        definition,
        times: [],
        values: [],
      }));
      series.times.push(timeAt(record, at));
      series.values.push(value);
    });
  return [...all.values()];
}
