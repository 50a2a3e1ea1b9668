// /prometheus/api/v1/status/tsdb: the metrics, labels and values with the most active series in the whole cluster.
//
// Shards with a replica on this broker are counted here. For each other one, a broker with a replica sends its most frequent values.
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { jsonBytes } from '../../../core/base/text/text-output.ts';
import { each, sorted, type Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { CallContext } from '../../base/api/monitor-service.ts';
import { isTransient, type ReachShard } from '../queries/reach-shard.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import { SeriesCounts } from '../../cluster/shard/series/series-counts.ts';
import { errorJson } from './prometheus-api.ts';

export const TSDB_PATH = 'status/tsdb';

type Pair = readonly [label: string, value: string, series: number];
type Label = readonly [label: string, values: number, bytes: number];

/** The counts of one shard, between brokers. */
interface ShardCounts {
  readonly series: number;
  /** Empty if the shard has no samples. */
  readonly times: readonly Millis[];
  readonly labels: readonly Label[];
  readonly pairs: readonly Pair[];
  /** True if the rarest pairs are left out. */
  readonly isCut: boolean;
}

export interface TsdbStatusPorts {
  readonly directory: Pick<Directory, 'shardCount'>;
  readonly reach: Pick<ReachShard, 'atAnyReplica'>;
  readonly clock: Clock;
}

export type TsdbStatus = (
  request: vedette.v1.PrometheusRequest,
  context: CallContext,
) => Promise<vedette.v1.IPrometheusResponse>;

const { statusQueue, statusLimitMax, statusBytesMax } = limits.series;
/** The units of work for one pair. */
const PAIR_UNITS = 20;

export function createTsdbStatus({ directory, reach, clock }: TsdbStatusPorts): TsdbStatus {
  // With one queue for both, two brokers could wait for each other.
  const [ofClients, ofBrokers] = [createQueryQueue(statusQueue), createQueryQueue(statusQueue)];

  /** Adds a local replica to `counts`, or returns the counts of another one. */
  const count = (shard: ShardId, counts: SeriesCounts, { forwarded, signal }: CallContext) =>
    reach.atAnyReplica<ShardCounts | null>(shard, forwarded, {
      timeoutFactor: limits.promql.timeoutFactor,
      readReplica: (replica) => runWork(counts.addShard(replica), clock, signal).then(() => null),
      async askBroker(client, options) {
        const request = { path: TSDB_PATH, parameters: `shard=${shard}` };
        const { body } = await client.prometheus(request, { ...options, signal });
        return JSON.parse(new TextDecoder().decode(body)) as ShardCounts;
      },
    });

  async function ofShard(shard: ShardId, context: CallContext): Promise<Uint8Array> {
    const counts = new SeriesCounts();
    await count(shard, counts, context);
    return runWork(encodeShard(counts), clock, context.signal);
  }

  async function ofCluster(limit: number, context: CallContext): Promise<Uint8Array> {
    const counts = new SeriesCounts();
    const cut: Label[] = [];
    const warnings = new Set<string>();
    for (let shard = 0; shard < directory.shardCount; shard++) {
      const remote = await count(shard, counts, context).catch((error: unknown) => {
        if (!isTransient(error)) throw error;
        warnings.add(`the series of shard ${shard} are missing: ${describeError(error)}`);
        return null;
      });
      if (remote === null) continue;
      counts.series += remote.series;
      for (const time of remote.times) counts.addTimes(time, time);
      await runWork(
        each(remote.pairs, PAIR_UNITS, (pair) => counts.addPair(...pair)),
        clock,
        context.signal,
      );
      if (!remote.isCut) continue;
      for (const label of remote.labels) cut.push(label);
      warnings.add('some shards sent only their most frequent values, so the figures of labels are lower bounds');
    }
    return runWork(encodeStatus(counts, cut, limit, [...warnings]), clock, context.signal);
  }

  return async ({ parameters }, context) => {
    const given = new URLSearchParams(parameters);
    const { forwarded, signal } = context;
    if (forwarded)
      return { status: 200, body: await ofBrokers(() => ofShard(Number(given.get('shard')), context), signal) };
    const text = given.get('limit') ?? '10';
    const limit = /^\d+$/.test(text) ? Number(text) : 0;
    if (limit >= 1 && limit <= statusLimitMax)
      return { status: 200, body: await ofClients(() => ofCluster(limit, context), signal) };
    const message = `limit must be a whole number from 1 to ${statusLimitMax}, not ${JSON.stringify(text.slice(0, 100))}`;
    const { status, body } = errorJson(invalidArgument('limit', message));
    return { status, body: new TextEncoder().encode(JSON.stringify(body)) };
  };
}

/** The pairs, most frequent first, and the figures of each label. */
function* summarize(counts: SeriesCounts): Work<{ readonly pairs: Pair[]; readonly labels: Label[] }> {
  const pairs: Pair[] = [];
  const labels: Label[] = [];
  for (const [label, values] of counts.pairs) {
    let bytes = 0;
    yield* each(values, PAIR_UNITS, ([value, series]) => {
      pairs.push([label, value, series]);
      bytes += series * (label.length + value.length);
    });
    labels.push([label, values.size, bytes]);
  }
  return { pairs: yield* sorted(pairs, 3, (a, b) => b[2] - a[2]), labels };
}

const timesOf = ({ oldestMs, newestMs }: SeriesCounts): Millis[] => (oldestMs <= newestMs ? [oldestMs, newestMs] : []);

function* encodeShard(counts: SeriesCounts): Work<Uint8Array> {
  const all = yield* summarize(counts);
  const fitting = <Item>(items: readonly Item[], length: (item: Item) => number): Item[] => {
    let bytes = 0;
    const end = items.findIndex((item) => (bytes += length(item) + 16) > statusBytesMax);
    return items.slice(0, end < 0 ? items.length : end);
  };
  const pairs = fitting(all.pairs, ([label, value]) => label.length + value.length);
  const labels = fitting(yield* sorted(all.labels, 3, (a, b) => b[1] - a[1]), ([label]) => label.length);
  const isCut = pairs.length < all.pairs.length;
  return yield* jsonBytes({
    series: counts.series,
    times: timesOf(counts),
    labels,
    pairs,
    isCut,
  } satisfies ShardCounts);
}

/** @param cut the labels of shards that have left out pairs. */
function* encodeStatus(
  counts: SeriesCounts,
  cut: readonly Label[],
  limit: number,
  warnings: readonly string[],
): Work<Uint8Array> {
  const { pairs, labels } = yield* summarize(counts);
  function* top(figure: 1 | 2): Work<{ name: string; value: number }[]> {
    const highest = new Map<string, number>();
    yield* each([...labels, ...cut], PAIR_UNITS, (label) =>
      highest.set(label[0], Math.max(highest.get(label[0]) ?? 0, label[figure])),
    );
    const ranked = yield* sorted([...highest], 3, (a, b) => b[1] - a[1]);
    return ranked.slice(0, limit).map(([name, value]) => ({ name, value }));
  }
  const [minTime = 0, maxTime = 0] = timesOf(counts);
  const metrics = pairs.filter(([label]) => label === '__name__');
  const data = {
    headStats: { numSeries: counts.series, numLabelPairs: pairs.length, chunkCount: counts.series, minTime, maxTime },
    seriesCountByMetricName: metrics.slice(0, limit).map(([, name, value]) => ({ name, value })),
    labelValueCountByLabelName: yield* top(1),
    memoryInBytesByLabelName: yield* top(2),
    seriesCountByLabelValuePair: pairs
      .slice(0, limit)
      .map(([label, text, value]) => ({ name: `${label}=${text}`, value })),
  };
  return yield* jsonBytes({ status: 'success', data, ...(warnings.length === 0 ? {} : { warnings }) });
}
