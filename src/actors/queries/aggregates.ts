// Implements Aggregate and TopK of MonitorService, and Reduce, which brokers call on each other for partial results.
import { decodePart, decodeRequest, encodePart, encodeRequest } from '../../core/compute/codec.ts';
import { merge, type PartialResult, type ReduceResult } from '../../core/compute/partial.ts';
import type { ReduceRequest } from '../../core/compute/request.ts';
import { vedette } from '../../core/proto.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Directory } from '../shard/directory.ts';
import type { MonitorService } from '../api/monitor-service.ts';
import { isEventual } from './check-request.ts';
import type { Reader } from '../reader/reader.ts';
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
}

export function createAggregates(ports: AggregatesPorts): Aggregates {
  const { clock } = ports;
  const gathering = createGathering<ReduceRequest, PartialResult>(ports, {
    empty: { groups: [], groupsWithValue: 0, missingThroughMs: null },
    timeoutFactor: 1,
    hostsOf: ({ hosts }) => hosts,
    startOf: ({ startMs }) => startMs,
    read: (shards, request) => ports.reader.reduce(shards, request),
    ask: async (client, partRequest, options) =>
      decodePart(partRequest.request, await client.reduce(encodeRequest(partRequest), options)),
  });
  const aggregates = createSharedResults<vedette.v1.IAggregateResponse>(clock, ({ series }) =>
    (series ?? []).reduce((sum, { values }) => sum + (values?.length ?? 0), 0),
  );
  const tops = createSharedResults<vedette.v1.ITopKResponse>(clock, ({ rows }) => rows?.length ?? 0);

  async function compute(request: ReduceRequest, eventual: boolean): Promise<[ReduceResult, Gaps]> {
    const { partials, missing, unconfirmed } = await gathering.gather(request, eventual);
    const result = merge(request, partials);
    if (missing.length === 0) ports.reader.publish(request, result);
    return [result, { missing, unconfirmed }];
  }

  return {
    async aggregate(request) {
      const eventual = isEventual(request.consistency);
      return aggregates.get(keyOf(request), eventual, async () => {
        const parsed = parseAggregate(request, clock.now());
        return aggregateResponse(parsed, ...(await compute(parsed, eventual)));
      });
    },
    async topK(request) {
      const eventual = isEventual(request.consistency);
      return tops.get(keyOf(request), eventual, async () => {
        const parsed = parseTopK(request, clock.now());
        return topKResponse(...(await compute(parsed, eventual)));
      });
    },
    reduce: async (request) => encodePart(await gathering.readLocal(decodeRequest(request))),
    get shared() {
      const [ofAggregates, ofTops] = [aggregates.figures, tops.figures];
      return { hits: ofAggregates.hits + ofTops.hits, misses: ofAggregates.misses + ofTops.misses };
    },
  };
}

const keyOf = (request: vedette.v1.AggregateRequest | vedette.v1.TopKRequest): string => JSON.stringify(request);
