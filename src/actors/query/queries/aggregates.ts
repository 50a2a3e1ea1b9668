// Implements Aggregate and TopK of MonitorService, and Reduce, which brokers call on each other for partial results.
import { decodePart, decodeRequest, encodePart, encodeRequest } from '../../../core/data/compute/codec.ts';
import { merge, type PartialResult, type ReduceResult } from '../../../core/data/compute/partial.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { fullestDisks, isFullestDisk } from '../../../core/data/host-figures/fullest-disk.ts';
import { withOldAgents, withoutDoubles } from '../../../core/data/host-figures/requests.ts';
import { countedOnce } from '../../../core/features/names/count-once.ts';
import type { HostNames } from '../../../core/features/names/host-names.ts';
import type { ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { createPace, runWork, withDeadline } from '../../../streams/run-work.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { isEventual } from './check-request.ts';
import { type Reader, readerFor } from '../reader/reader.ts';
import type { ReachShard } from './reach-shard.ts';
import { aggregateResponse, type Gaps, parseAggregate, parseTopK, topKResponse } from './aggregate-messages.ts';
import { createGathering } from './gather.ts';
import { createSharedResults, type SharedFigures } from './shared-results.ts';

export interface Aggregates extends Pick<MonitorService, 'aggregate' | 'topK' | 'reduce'> {
  readonly shared: SharedFigures;
}

export interface AggregatesPorts {
  readonly directory: Directory;
  readonly clock: Clock;
  readonly reach: ReachShard;
  readonly reader: Reader;
  readonly names?: HostNames;
}

export function createAggregates(ports: AggregatesPorts): Aggregates {
  const { clock } = ports;
  const gathering = createGathering<ReduceRequest, PartialResult>(ports, {
    empty: { groups: [], groupsWithValue: 0, missingThroughMs: null },
    timeoutFactor: 1,
    hostsOf: ({ hosts }) => hosts,
    startOf: ({ startMs }) => startMs,
    read: (shards, request, signal) =>
      readerFor(ports.reader, request).reduce(shards, request, createPace(clock, signal)),
    ask: async (client, partRequest, options) =>
      runWork(
        decodePart(partRequest.request, await client.reduce(encodeRequest(partRequest), options)),
        clock,
        options.signal,
      ),
  });
  const aggregates = createSharedResults<vedette.v1.IAggregateResponse>(clock, ({ series }) =>
    (series ?? []).reduce((sum, { values }) => sum + (values?.length ?? 0), 0),
  );
  const tops = createSharedResults<vedette.v1.ITopKResponse>(clock, ({ rows }) => rows?.length ?? 0);

  const enqueueLarge = createQueryQueue(limits.compute.large);
  const { deadlineMs: timeoutMs } = limits.compute;
  const timedOut = () =>
    new VedetteError(
      'DEADLINE_EXCEEDED',
      `the query took longer than ${durationText(timeoutMs)}: use fewer groups or a longer step`,
    );
  /** Returns a run (shared-results.ts) that ends at the deadline. */
  const limited =
    <T>(run: (signal: AbortSignal) => Promise<T>) =>
    (signal?: AbortSignal): Promise<T> =>
      withDeadline(clock, { timeoutMs, timedOut, signal }, run);

  async function compute(
    request: ReduceRequest,
    eventual: boolean,
    signal: AbortSignal,
  ): Promise<[ReduceResult, Gaps]> {
    const [missing, unconfirmed] = [new Set<ShardId>(), new Set<ShardId>()];
    const run = <T>(work: Work<T>): Promise<T> => runWork(work, clock, signal);
    async function read(asked: ReduceRequest): Promise<readonly PartialResult[]> {
      const exact = withoutDoubles(asked);
      const wider = withOldAgents(exact);
      const once = countedOnce(wider?.request ?? exact, ports.names?.twins() ?? []);
      const gathered = await gathering.gather(once?.request ?? wider?.request ?? exact, eventual, signal);
      for (const shard of gathered.missing) missing.add(shard);
      for (const shard of gathered.unconfirmed) unconfirmed.add(shard);
      const partials = once === null ? gathered.partials : await run(once.join(gathered.partials));
      if (wider === null) return partials;
      const selected: PartialResult[] = [];
      for (const partial of partials) selected.push(await run(wider.select(partial)));
      return selected;
    }
    const partials = isFullestDisk(request) ? [await fullestDisks(request, { read, run })] : await read(request);
    const result = await run(merge(request, partials));
    if (missing.size === 0 && request.onlyNames !== true) ports.reader.publish(request, result);
    return [result, { missing: [...missing], unconfirmed: [...unconfirmed] }];
  }

  return {
    async aggregate(request, { signal: callerSignal }) {
      const eventual = isEventual(request.consistency);
      const run = limited(async (signal) => {
        const parsed = parseAggregate(request, clock.now());
        const answer = async () =>
          runWork(aggregateResponse(parsed, ...(await compute(parsed, eventual, signal))), clock, signal);
        return mayBeLarge(parsed) ? enqueueLarge(answer, signal) : answer();
      });
      return aggregates.get(keyOf(request), eventual, run, callerSignal);
    },
    async topK(request, { signal: callerSignal }) {
      const eventual = isEventual(request.consistency);
      const run = limited(async (signal) =>
        topKResponse(...(await compute(parseTopK(request, clock.now()), eventual, signal))),
      );
      return tops.get(keyOf(request), eventual, run, callerSignal);
    },
    reduce: async (request, { signal }) =>
      runWork(encodePart(await gathering.readLocal(decodeRequest(request), signal)), clock, signal),
    get shared() {
      const [ofAggregates, ofTops] = [aggregates.figures, tops.figures];
      return { hits: ofAggregates.hits + ofTops.hits, misses: ofAggregates.misses + ofTops.misses };
    },
  };
}

const mayBeLarge = ({ by, stepMs }: ReduceRequest): boolean =>
  by.includes('series') || (by.length > 0 && stepMs !== null);

const keyOf = (request: vedette.v1.AggregateRequest | vedette.v1.TopKRequest): string => JSON.stringify(request);
