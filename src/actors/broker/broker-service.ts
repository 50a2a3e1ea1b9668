// The public API of a broker, with the parts that take, store, query and stream rows. Calls are refused while the broker cannot serve them.
import { unavailable, type VedetteError } from '../../core/errors.ts';
import type { BrokerId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import type { Stops } from '../../streams/stops.ts';
import type { CallContext, MonitorService } from '../api/monitor-service.ts';
import { createAggregates } from '../queries/aggregates.ts';
import { createReader } from '../reader/create-reader.ts';
import type { ClusterConfig } from '../control/cluster-config.ts';
import type { ClusterEvents } from '../control/cluster-events.ts';
import { createExplain } from '../explain/explain.ts';
import { type BrokerHistoryPorts, createBrokerHistory } from '../history/broker-history.ts';
import type { Gatherer } from '../ingest/gatherer.ts';
import { createIngest } from '../ingest/ingest.ts';
import { createPacing, type PacingPorts } from '../ingest/pacing.ts';
import type { RowQueue } from '../ingest/row-queue.ts';
import { createPrometheusApi } from '../promql/prometheus-api.ts';
import type { RuleSources } from '../promql/prometheus-rules.ts';
import { createPromql, type PromqlPorts } from '../promql/promql.ts';
import { createTsdbStatus, TSDB_PATH } from '../promql/tsdb-status.ts';
import { type BrokerIntakePorts, createBrokerIntake } from '../protocols/broker-intake.ts';
import { createImportIntake } from '../protocols/import-intake.ts';
import { createQueries } from '../queries/queries.ts';
import { createReachShard } from '../queries/reach-shard.ts';
import { createBrokerStorage } from '../redis/broker-storage.ts';
import type { SchemaCache } from '../shard/schemas.ts';
import { createShardReaders } from '../shard/shard-readers.ts';
import type { WindowBudget } from '../shard/window/window-budget.ts';
import { createSubscriptions } from '../subscriptions/subscriptions.ts';
import { type Targets, TARGETS_PATH } from '../targets/targets.ts';
import type { BrokerPorts } from './broker.ts';
import type { Directory } from '../shard/directory.ts';
import type { MemoryGuard } from './memory-guard.ts';

export interface BrokerServicePorts {
  readonly broker: BrokerPorts;
  readonly stops: Stops;
  readonly directory: Directory;
  readonly config: () => ClusterConfig;
  /** True once all brokers can read imported samples. */
  readonly takesImports: () => boolean;
  readonly isPlanned: BrokerHistoryPorts['isPlanned'];
  readonly clusterEvents: ClusterEvents;
  readonly schemas: SchemaCache;
  readonly queue: RowQueue;
  /** The longest time that a request may have waited for this broker's processor. */
  readonly recentWaitMs: () => Millis;
  readonly isStrained: PacingPorts['isStrained'];
  readonly budget: WindowBudget;
  readonly guard: MemoryGuard;
  readonly rules: () => RuleSources;
  /** The parts that hear from agents on behalf of the control group. */
  readonly rosters: () => {
    readonly checks: Pick<MonitorService, 'syncChecks' | 'readVotes'>;
    readonly targets: Targets;
    readonly sendLogLines: MonitorService['sendLogLines'];
  };
  readonly alerts: PromqlPorts['alerts'];
  /** The leader of the control group, as far as this broker knows. */
  readonly controlLeader: () => BrokerId | null;
  /** The error for calls at the moment; null if they are accepted. */
  readonly refusal: () => VedetteError | null;
}

export type BrokerService = ReturnType<typeof createBrokerService>;

function createIntakes(ports: Omit<BrokerServicePorts, 'clusterEvents'>, router: Gatherer) {
  const { broker, directory, stops, queue, config, takesImports } = ports;
  const common: BrokerIntakePorts = {
    ...{ router, queue, config, clock: broker.clock, heapBytes: broker.heapBytes },
    address: broker.grpcAddress,
    shardOf: (host) => directory.shardOf(host),
    intern: ports.schemas.intern,
    random: broker.random.fork('protocols'),
  };
  return {
    samples: stops.add(createBrokerIntake(common)),
    imports: stops.add(createImportIntake({ ...common, takesImports, history: broker.history })),
  };
}

export function createBrokerService({ broker, directory, config, clusterEvents, ...ports }: BrokerServicePorts) {
  const { id, clock, random, inspector, warn } = broker;
  const { schemas, queue, budget, guard, refusal, stops } = ports;
  const common = { directory, clock, inspector, warn };
  const readers = createShardReaders(directory, clock);
  const reach = createReachShard(directory, clock);

  const { recentWaitMs, isStrained } = ports;
  const pacing = stops.add(createPacing({ ...common, self: id, isStrained, random: random.fork('pacing') }));
  const ingest = stops.add(
    createIngest({ ...common, schemas, queue, pacing, random: random.fork('ingest'), config, recentWaitMs }),
  );
  const { samples, imports } = createIntakes({ ...ports, broker, directory, config }, ingest);
  const history =
    broker.history === undefined
      ? null
      : createBrokerHistory({
          ...common,
          readers,
          store: broker.history,
          isPlanned: ports.isPlanned,
          random: random.fork('history'),
        });
  stops.add(history);
  const storage = stops.add(createBrokerStorage({ ...broker, redis: broker.redis ?? null, directory, readers }));
  const reader = createReader({
    budget,
    pool: broker.compute,
    files: history,
    admit: guard.admit,
    redis: storage.reads,
    published: broker.redis?.aggregates ?? null,
  });
  const aggregates = createAggregates({ directory, clock, reach, reader });
  const queries = createQueries({ directory, clock, reach, reader });
  const explain = createExplain({ directory, clock, reach, reader });
  const memoryBytes = () => guard.rowBytes(config()['memory.windowBytes'] || broker.memoryBytes);
  const promql = createPromql({ directory, clock, reach, reader, warn, alerts: ports.alerts, memoryBytes });
  stops.add(promql.stepCache);
  const prometheus = createPrometheusApi(promql, clock, ports.rules);
  const tsdbStatus = createTsdbStatus({ directory, clock, reach });
  const subscriptions = createSubscriptions({
    directory,
    readers,
    schemas,
    clusterEvents,
    clock,
    inspector,
    config,
    random: random.fork('subscriptions'),
  });
  stops.add(subscriptions);

  /** Only the leader of the control group evaluates rules, so it alone knows their health. */
  async function askPrometheus(
    request: vedette.v1.PrometheusRequest,
    { forwarded, signal }: CallContext,
  ): Promise<vedette.v1.IPrometheusResponse> {
    const leader = request.path === 'rules' && !forwarded ? ports.controlLeader() : null;
    const client = leader === null ? null : directory.client(leader);
    if (client === null) return prometheus(request, signal);
    const options = { forwarded: true, deadlineMs: limits.queries.attemptMs + directory.slackMs(), signal };
    return client.prometheus(request, options).catch(() => prometheus(request, signal));
  }

  const answererOf = (path: string) =>
    path === TSDB_PATH ? tsdbStatus : path === TARGETS_PATH ? ports.rosters().targets.list : askPrometheus;

  async function unlessRefused<T>(ask: () => Promise<T>): Promise<T> {
    const error = refusal();
    if (error !== null) throw error;
    return ask();
  }

  const service: MonitorService = {
    reportMetrics(call, context) {
      const error = refusal();
      if (error === null) ingest.open(call, context);
      else call.responses.close(error);
    },
    write: (request, context) => unlessRefused(() => (context.isImport ? imports : samples).write(request, context)),
    getMetrics: (request, context) => unlessRefused(() => queries.getMetrics(request, context)),
    streamMetrics(request, sink, context) {
      const error = refusal();
      if (error === null) queries.streamMetrics(request, sink, context);
      else sink.close(error);
    },
    batchGetMetrics: (request, context) => unlessRefused(() => queries.batchGetMetrics(request, context)),
    aggregate: (request, signal) => unlessRefused(() => aggregates.aggregate(request, signal)),
    topK: (request, signal) => unlessRefused(() => aggregates.topK(request, signal)),
    explain: (request, signal) => unlessRefused(() => explain.explain(request, signal)),
    prometheus: (request, context) => unlessRefused(() => answererOf(request.path)(request, context)),
    reduce: (request, signal) => unlessRefused(() => aggregates.reduce(request, signal)),
    select: (request, signal) => unlessRefused(() => promql.answer(request, signal)),
    compare: (request, signal) => unlessRefused(() => explain.compare(request, signal)),
    readHistory: (request) =>
      unlessRefused(async () => {
        if (history === null) throw unavailable(`${id} keeps no history`);
        return history.answer(request);
      }),
    syncChecks: (request, context) => unlessRefused(() => ports.rosters().checks.syncChecks(request, context)),
    readVotes: (request) => unlessRefused(() => ports.rosters().checks.readVotes(request)),
    syncTargets: (request, context) => unlessRefused(() => ports.rosters().targets.syncTargets(request, context)),
    sendLogLines: (request, context) => unlessRefused(() => ports.rosters().sendLogLines(request, context)),
    listHosts: (request, context) => unlessRefused(() => queries.listHosts(request, context)),
    listBrokers: (context) => unlessRefused(() => queries.listBrokers(context)),
    subscribe(request, sink, context) {
      const error = refusal();
      if (error === null) subscriptions.subscribe(request, sink, context);
      else sink.close(error);
    },
  };

  return {
    service,
    readers,
    ingest,
    pacing,
    samples,
    history,
    storage,
    reader,
    aggregates,
    explain,
    promql,
    subscriptions,
  };
}
