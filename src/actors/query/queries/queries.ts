// Queries for the rows of a host, and the lists of hosts and brokers. A replica on this broker answers, or another broker.
import { createPace } from '../../../streams/run-work.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { isEventual } from './check-request.ts';
import { createListHosts, type ListHostsPorts } from './list-hosts.ts';
import { parseRowsQuery, readPage } from './host-rows.ts';
import { batchGetMetrics, streamMetrics } from './many-metrics.ts';
import type { ShardQuery } from './reach-shard.ts';
import { unavailable } from '../../../core/base/errors.ts';
import { timeoutFactorFor } from '../../../core/data/history/timeout-factor.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';

export type Queries = Pick<
  MonitorService,
  'getMetrics' | 'streamMetrics' | 'batchGetMetrics' | 'listHosts' | 'listBrokers'
>;

export function createQueries(ports: ListHostsPorts): Queries {
  const { directory, clock, reach, reader } = ports;
  const hosts = createListHosts(ports);

  const getMetrics: Queries['getMetrics'] = async (request, { forwarded, signal }) => {
    const query = parseRowsQuery(request, clock.now());
    const reading: ShardQuery<vedette.v1.IMetricsResponse> = {
      async readReplica(replica) {
        const page = await readPage(reader, replica, query, createPace(clock, signal));
        // The rows leave memory with their shard.
        if (directory.shards.get(replica.id) !== replica) throw unavailable(`shard ${replica.id} has moved`);
        return page;
      },
      askBroker: (client, options) => client.getMetrics(request, options),
      timeoutFactor: timeoutFactorFor(query.range?.startMs ?? null, clock.now()),
    };
    const shard = directory.shardOf(query.host);
    return isEventual(request.consistency)
      ? reach.atAnyReplica(shard, forwarded, reading)
      : reach.atLeader(shard, forwarded, reading);
  };

  return {
    getMetrics,
    streamMetrics: (request, sink, context) => void streamMetrics(getMetrics, request, sink, context),
    batchGetMetrics: (request, context) => batchGetMetrics(getMetrics, request, context),
    listHosts: (request, { forwarded }) => hosts.list(request, forwarded),
    async listBrokers() {
      const brokers = directory.brokers.map(({ id, grpcAddress, httpAddress, state, zone }) => ({
        brokerId: id,
        grpcAddress,
        httpAddress,
        state,
        labels: zone === '' ? {} : { zone },
      }));
      return {
        clusterId: directory.clusterId ?? '',
        brokers,
        ringVersion: directory.ringVersion,
        slackMs: directory.slackMs(),
      };
    },
  };
}
