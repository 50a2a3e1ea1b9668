// The client that REST routes use for queries. A broker queries itself; the dashboard queries any broker.
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { vedette } from '../../core/proto.ts';
import type { MonitorClient } from './monitor-client.ts';
import type { MonitorService } from './monitor-service.ts';

export type QueryClient = Pick<
  MonitorClient,
  'getMetrics' | 'listHosts' | 'listBrokers' | 'aggregate' | 'topK' | 'explain' | 'prometheus'
>;

export interface PoolCallOptions {
  /** Aborted when the caller has left. */
  readonly signal?: AbortSignal | undefined;
  /**
   * False if a slow answer is more likely caused by the query than by the broker. Then the next broker is asked only if this one fails,
   * hangs, or is cut off from its cluster.
   */
  readonly hedges?: boolean;
}

export interface QueryPool {
  /** @param timeoutFactor how many times longer than usual the call may take. @throws VedetteError from the broker that was asked. */
  call<T>(
    ask: (client: QueryClient, deadlineMs: Millis, signal?: AbortSignal) => Promise<T>,
    timeoutFactor?: number,
    options?: PoolCallOptions,
  ): Promise<T>;
}

const { v1 } = vedette;

export function createLocalPool(service: MonitorService): QueryPool {
  const context = { forwarded: false, remoteAddress: 'HTTP' };
  const client: QueryClient = {
    getMetrics: async (request) =>
      v1.MetricsResponse.create(await service.getMetrics(v1.MetricsRequest.create(request), context)),
    listHosts: async (request) =>
      v1.ListHostsResponse.create(await service.listHosts(v1.ListHostsRequest.create(request), context)),
    listBrokers: async () => v1.ListBrokersResponse.create(await service.listBrokers(context)),
    aggregate: async (request, options) =>
      v1.AggregateResponse.create(await service.aggregate(v1.AggregateRequest.create(request), options?.signal)),
    topK: async (request, options) =>
      v1.TopKResponse.create(await service.topK(v1.TopKRequest.create(request), options?.signal)),
    explain: async (request, options) =>
      v1.ExplainResponse.create(await service.explain(v1.ExplainRequest.create(request), options?.signal)),
    prometheus: async (request, options) =>
      v1.PrometheusResponse.create(
        await service.prometheus(v1.PrometheusRequest.create(request), { ...context, signal: options?.signal }),
      ),
  };
  return {
    call: (ask, timeoutFactor = 1, options = {}) =>
      ask(client, limits.dashboard.callDeadlineMs * timeoutFactor, options.signal),
  };
}
