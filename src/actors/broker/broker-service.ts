// The public API of a broker, with the parts that take, store, query and stream rows. Calls are refused while the broker cannot serve them.
import { unavailable, type VedetteError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Sink } from '../../streams/sink.ts';
import type { Stops } from '../../streams/stops.ts';
import { CALLS, CONTROL_CALLS, LEADER_CALLS } from '../base/api/grpc-methods.ts';
import { createLeader } from '../base/api/leader.ts';
import { type Handlers, handlersOf, type MonitorService } from '../base/api/monitor-service.ts';
import { createLocalPool } from '../base/api/query-client.ts';
import { createAggregates } from '../query/queries/aggregates.ts';
import { createReader } from '../query/reader/create-reader.ts';
import { withLosses } from '../query/reader/with-losses.ts';
import type { ClusterConfig } from '../cluster/control/cluster-config.ts';
import type { ClusterEvents } from '../cluster/control/cluster-events.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import { createExplain } from '../query/explain/explain.ts';
import { createBrokerSteps } from '../query/follow/broker-steps.ts';
import { type BrokerHistoryPorts, createBrokerHistory } from '../storage/history/broker-history.ts';
import type { Gatherer } from '../storage/ingest/gatherer.ts';
import { createIngest, type IngestPorts } from '../storage/ingest/ingest.ts';
import { createPacing, type PacingPorts } from '../storage/ingest/pacing.ts';
import type { RowQueue } from '../storage/ingest/row-queue.ts';
import { createPrometheusApi } from '../query/promql/prometheus-api.ts';
import type { RuleSources } from '../query/promql/prometheus-rules.ts';
import { createPromql, type PromqlPorts } from '../query/promql/promql.ts';
import { createTsdbStatus, TSDB_PATH } from '../query/promql/tsdb-status.ts';
import { type BrokerIntakePorts, createBrokerIntake } from '../storage/protocols/broker-intake.ts';
import { createImportIntake } from '../storage/protocols/import-intake.ts';
import { createQueries } from '../query/queries/queries.ts';
import { createReachShard } from '../query/queries/reach-shard.ts';
import { createBrokerStorage } from '../storage/redis/broker-storage.ts';
import type { SchemaCache } from '../cluster/shard/schemas.ts';
import { createShardReaders } from '../cluster/shard/shard-readers.ts';
import type { WindowBudget } from '../cluster/shard/window/window-budget.ts';
import { createSubscriptions } from '../query/subscriptions/subscriptions.ts';
import { type Targets, TARGETS_PATH } from '../features/targets/targets.ts';
import type { Checks } from '../features/checks/checks.ts';
import type { Upkeep } from '../features/upkeep/upkeep.ts';
import type { BrokerPorts } from './broker.ts';
import type { Directory } from '../cluster/shard/directory.ts';
import type { MemoryGuard } from './memory-guard.ts';

export type ControlHandlers = Handlers<keyof typeof CONTROL_CALLS | keyof typeof LEADER_CALLS>;

export interface BrokerServicePorts {
  readonly broker: BrokerPorts;
  readonly stops: Stops;
  readonly directory: Directory;
  readonly config: () => ClusterConfig;
  readonly isPlanned: BrokerHistoryPorts['isPlanned'];
  readonly clusterEvents: ClusterEvents;
  readonly schemas: SchemaCache;
  readonly queue: RowQueue;
  /** The longest time that a request may have waited for this broker's processor. */
  readonly recentWaitMs: () => Millis;
  readonly isStrained: PacingPorts['isStrained'];
  readonly budget: WindowBudget;
  readonly guard: MemoryGuard;
  readonly control: Pick<ControlGroup, 'raft' | 'state'>;
  /** The parts of control-clients.ts. They are created later. */
  readonly controlClients: () => RuleSources & {
    readonly handlers: ControlHandlers;
    readonly targets: Targets;
    readonly checks: Checks;
    readonly upkeep: Pick<Upkeep, 'losses'>;
  };
  readonly alerts: PromqlPorts['alerts'];
  /** The error for calls at the moment; null if they are accepted. */
  readonly refusal: () => VedetteError | null;
}

export type BrokerService = ReturnType<typeof createBrokerService>;

function createSessions(ports: Omit<BrokerServicePorts, 'clusterEvents'>, steps: Required<IngestPorts>['steps']) {
  const { stops, directory, schemas, queue, config, recentWaitMs, isStrained } = ports;
  const { id, clock, random, inspector, warn } = ports.broker;
  const common = { directory, clock, inspector, warn };
  const pacing = stops.add(createPacing({ ...common, self: id, isStrained, random: random.fork('pacing') }));
  const hasNoChecks = (host: string, agent: string) => ports.controlClients().checks.votes.hearIdle(host, agent);
  const sessions = { schemas, queue, pacing, steps, config, recentWaitMs, hasNoChecks };
  const ingest = stops.add(createIngest({ ...common, ...sessions, random: random.fork('ingest') }));
  return { ingest, pacing };
}

function createIntakes(
  ports: Omit<BrokerServicePorts, 'clusterEvents'>,
  router: Gatherer,
  room: BrokerIntakePorts['room'],
) {
  const { broker, directory, stops, queue, config } = ports;
  const common: BrokerIntakePorts = {
    ...{ router, queue, config, clock: broker.clock, heapBytes: broker.heapBytes },
    room,
    address: broker.grpcAddress,
    shardOf: (host) => directory.shardOf(host),
    intern: ports.schemas.intern,
    random: broker.random.fork('protocols'),
  };
  return {
    samples: stops.add(createBrokerIntake({ ...common, definitions: ports.schemas.definitions })),
    imports: stops.add(createImportIntake({ ...common, history: broker.history })),
  };
}

export function createBrokerService({ broker, directory, config, clusterEvents, ...ports }: BrokerServicePorts) {
  const { id, clock, random, inspector, warn } = broker;
  const { schemas, budget, guard, refusal, stops } = ports;
  const common = { directory, clock, inspector, warn };
  const readers = createShardReaders(directory, clock);
  const reach = createReachShard(directory, clock);

  const steps = stops.add(createBrokerSteps({ ...common, storage: () => storage }));
  const { ingest, pacing } = createSessions({ broker, directory, config, ...ports }, steps);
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
  const { samples, imports } = createIntakes({ ...ports, broker, directory, config }, ingest, history);
  const storage = stops.add(createBrokerStorage({ ...broker, redis: broker.redis ?? null, directory, readers }));
  const losses = () => ports.controlClients().upkeep.losses();
  const sources = { budget, pool: broker.compute, files: history, admit: guard.admit, redis: storage.reads };
  const reader = withLosses(createReader({ ...sources, published: broker.redis?.aggregates ?? null }), losses);
  const aggregates = createAggregates({ directory, clock, reach, reader });
  const queries = createQueries({ directory, clock, reach, reader });
  const explain = createExplain({ directory, clock, reach, reader });
  const memoryBytes = () => guard.rowBytes(config()['memory.windowBytes'] || broker.memoryBytes);
  const promql = createPromql({ directory, clock, reach, reader, warn, alerts: ports.alerts, memoryBytes, losses });
  stops.add(promql.stepCache);
  const prometheus = createPrometheusApi(promql, clock, ports.controlClients);
  const tsdbStatus = createTsdbStatus({ directory, clock, reach });
  const feeds = { readers, reader, schemas, clusterEvents };
  const subscriptions = createSubscriptions({
    ...common,
    ...feeds,
    config,
    queries: () => createLocalPool(service),
    random: random.fork('subscriptions'),
  });
  stops.add(subscriptions);
  const { raft, state } = ports.control;
  const leader = createLeader({
    isLeading: () => raft.status.serving && state.cluster !== null,
    client: () => raft.status.leader && directory.client(raft.status.leader),
    slackMs: () => directory.slackMs(),
  });

  const handlers: Handlers = {
    ...handlersOf({ ...CONTROL_CALLS, ...LEADER_CALLS }, (name, request, context) =>
      ports.controlClients().handlers[name](request, context),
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
        const { list } = ports.controlClients().targets;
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

  const service: MonitorService = {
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

  return {
    service,
    leader,
    steps,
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
