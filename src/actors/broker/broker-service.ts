// The public API of a broker: which part handles each call. Calls are refused while the broker cannot serve them.
import { unavailable, type VedetteError } from '../../core/base/errors.ts';
import type { BrokerId } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Sink } from '../../streams/sink.ts';
import { CALLS, CONTROL_CALLS, LEADER_CALLS } from '../base/api/grpc-methods.ts';
import type { Leader } from '../base/api/leader.ts';
import { type Handlers, handlersOf, type MonitorService } from '../base/api/monitor-service.ts';
import { TARGETS_PATH } from '../features/targets/targets.ts';
import type { Explain } from '../query/explain/explain.ts';
import type { createPrometheusApi } from '../query/promql/prometheus-api.ts';
import type { Promql } from '../query/promql/promql.ts';
import { type createTsdbStatus, TSDB_PATH } from '../query/promql/tsdb-status.ts';
import type { Aggregates } from '../query/queries/aggregates.ts';
import type { Queries } from '../query/queries/queries.ts';
import type { Subscriptions } from '../query/subscriptions/subscriptions.ts';
import type { StorageLayer } from './layers/storage.ts';
import type { Upcalls } from './layers/upcalls.ts';

export interface BrokerServicePorts {
  readonly id: BrokerId;
  /** The error for calls at the moment; null if they are accepted. */
  readonly refusal: () => VedetteError | null;
  readonly storage: Pick<StorageLayer, 'ingest' | 'samples' | 'imports' | 'history' | 'steps'>;
  readonly answers: {
    readonly queries: Queries;
    readonly aggregates: Aggregates;
    readonly explain: Explain;
    readonly promql: Promql;
    readonly prometheus: ReturnType<typeof createPrometheusApi>;
    readonly tsdbStatus: ReturnType<typeof createTsdbStatus>;
  };
  readonly subscriptions: Subscriptions;
  readonly leader: Leader;
  readonly above: Pick<Upcalls, 'alerts'>;
}

export function createBrokerService(ports: BrokerServicePorts): MonitorService {
  const { id, refusal, subscriptions, leader, above } = ports;
  const { ingest, samples, imports, history, steps } = ports.storage;
  const { queries, aggregates, explain, promql, prometheus, tsdbStatus } = ports.answers;

  const handlers: Handlers = {
    ...handlersOf({ ...CONTROL_CALLS, ...LEADER_CALLS }, (name, request, context) =>
      above.alerts().handlers[name](request, context),
    ),
    write: samples.write,
    import: imports.write,
    getMetrics: queries.getMetrics,
    batchGetMetrics: queries.batchGetMetrics,
    listHosts: queries.listHosts,
    listBrokers: queries.listBrokers,
    aggregate: aggregates.aggregate,
    topK: aggregates.topK,
    reduce: aggregates.reduce,
    explain: explain.explain,
    compare: explain.compare,
    select: (request, { signal }) => promql.answer(request, signal),
    prometheus(request, context) {
      if (request.path === TSDB_PATH) return tsdbStatus(request, context);
      if (request.path === TARGETS_PATH) {
        const { list } = above.alerts().targets;
        return leader.route('prometheus', request, { ...context, deadlineMs: limits.promql.deadlineMs }, list);
      }
      const answerHere = () => prometheus(request, context.signal);
      if (request.path !== 'rules') return answerHere();
      // Only the leader evaluates rules, so it alone knows their health. Any broker can list them.
      return leader.route('prometheus', request, context, answerHere).catch(answerHere);
    },
    async readHistory(request) {
      if (history === null) throw unavailable(`${id} keeps no history`);
      return history.answer(request);
    },
  };

  function open(sink: Pick<Sink<never>, 'close'>, start: () => void): void {
    const error = refusal();
    if (error === null) start();
    else sink.close(error);
  }

  return {
    ...handlersOf(CALLS, async (name, request, context) => {
      const error = refusal();
      if (error !== null) throw error;
      return handlers[name](request, context);
    }),
    reportMetrics: (call, context) => open(call.responses, () => ingest.open(call, context)),
    streamMetrics: (request, sink, context) => open(sink, () => queries.streamMetrics(request, sink, context)),
    subscribe: (request, sink, context) =>
      open(sink, () => subscriptions.subscribe(request, steps.aroundSink(request, sink, context), context)),
  };
}
