// Builds encoded rows from plain numbers.
import { SeriesMemory } from '../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../src/actors/cluster/shard/series/series-store.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import type { HostRows, SampleRecord, Schema, SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { pack, unpack } from '../../src/core/data/model/series-codec.ts';

/** @param values all values of the first series, then of the second, and so on. */
export function hostRows(
  host: string,
  columns: Schema | readonly SeriesDefinition[],
  timestamps: Iterable<number>,
  values: Iterable<number>,
): HostRows {
  return {
    host: host as HostId,
    schema: 'hash' in columns ? columns : schemaOf(columns),
    timestamps: [...timestamps],
    packed: pack(Float64Array.from(values)),
  };
}

export const valuesOf = (rows: Pick<HostRows, 'packed'> | null): number[] =>
  rows === null ? [] : Array.from(unpack(rows.packed));

/** @param samples in order of time. */
export function sampleRecord(
  host: string,
  series: Schema | readonly SeriesDefinition[],
  samples: readonly (readonly [column: number, time: number, value: number])[],
): SampleRecord {
  const times = Float64Array.from(samples, ([, time]) => time);
  return {
    host: host as HostId,
    schema: 'hash' in series ? series : schemaOf(series),
    times: times[0] === times.at(-1) ? times.subarray(0, 1) : times,
    columns: Uint16Array.from(samples, ([column]) => column),
    values: Float64Array.from(samples, ([, , value]) => value),
  };
}

export const emptyStore = (): SeriesStore => new SeriesStore(new SeriesMemory(() => Number.POSITIVE_INFINITY));
