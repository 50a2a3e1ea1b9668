// Sends samples to a simulated cluster as other programs do, and reads them back from the memory of a replica.
import type { World } from '../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { finish } from '../../src/core/base/work.ts';
import { joinSamples, wholeSeriesOf } from '../../src/core/data/histograms/join-series.ts';
import type { NativeHistogram } from '../../src/core/data/histograms/native-histogram.ts';
import { prometheus, type vedette } from '../../src/core/data/proto/proto.ts';
import { STALE } from '../../src/core/data/series/sample-record.ts';
import { answerOf } from './scenes.ts';

/** Calls `Write`. @param hosts those that the caller's token allows. */
export const write = (cluster: World, id: BrokerId, request: vedette.v1.IWriteRequest, hosts: string[] = []) =>
  answerOf(
    cluster,
    'the answer',
    cluster.broker(id).service.write(request, { forwarded: false, remoteAddress: '', hosts }),
  );

/** A body of remote write 1.0. The series belong to the host `h`, unless their labels name another. */
export function remoteWrite(...all: (readonly [labels: Record<string, string>, rest: prometheus.ITimeSeries])[]) {
  const timeseries = all.map(([labels, rest]) => ({
    labels: Object.entries({ instance: 'h', ...labels }).map(([name, value]) => ({ name, value })),
    ...rest,
  }));
  return { body: compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()) };
}

/** The samples of the only series of shard 0 that has this name and these labels, as PromQL puts them together. */
export function storedSamples(
  cluster: World,
  id: BrokerId,
  name: string,
  labels: Record<string, string> = {},
): [timeMs: number, value: number | NativeHistogram][] {
  const store = cluster.broker(id).shards.get(0)?.series;
  const stored = (store?.index.all ?? [])
    .filter((one) => one.name === name && Object.entries(labels).every(([key, text]) => one.labels[key] === text))
    .flatMap(({ series }) => series)
    .map((series) => {
      const { times = [], values = [] } = store?.samples(series, 0, Number.POSITIVE_INFINITY) ?? {};
      return {
        labels: series.indexed.labels,
        times: Float64Array.from(times).filter((_, at) => values[at] !== STALE),
        values: Float64Array.from(values).filter((value) => value !== STALE),
        ends: new Float64Array(0),
      };
    });
  const [whole, ...others] = finish(wholeSeriesOf(stored));
  if (others.length > 0) throw new Error(`${name} has several series`);
  if (whole === undefined) return [];
  const { times, values, histograms } = finish(joinSamples(whole));
  return Array.from(times, (time, at) => [time, histograms?.[at] ?? values[at] ?? Number.NaN]);
}
