// The query layer of a broker. It reads samples, wherever they are stored, and answers the calls of the public API.
//
//   memory, files, Redis ─▶ reader ─▶ rows, aggregates, Top-K, PromQL, subscriptions ─▶ public API (../broker-service.ts)
import { namesIn } from '../../../core/features/names/host-names.ts';
import { createLeader } from '../../base/api/leader.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { createLocalPool } from '../../base/api/query-client.ts';
import { createExplain } from '../../query/explain/explain.ts';
import { createPrometheusApi } from '../../query/promql/prometheus-api.ts';
import { createPromql } from '../../query/promql/promql.ts';
import { createTsdbStatus } from '../../query/promql/tsdb-status.ts';
import { createAggregates } from '../../query/queries/aggregates.ts';
import { createQueries } from '../../query/queries/queries.ts';
import { createReachShard } from '../../query/queries/reach-shard.ts';
import { createReader } from '../../query/reader/create-reader.ts';
import { withLosses } from '../../query/reader/with-losses.ts';
import { createSubscriptions } from '../../query/subscriptions/subscriptions.ts';
import { createBrokerService } from '../broker-service.ts';
import { later } from '../later.ts';
import type { BaseLayer } from './base.ts';
import type { ClusterLayer } from './cluster.ts';
import type { StorageLayer } from './storage.ts';
import type { Upcalls } from './upcalls.ts';

interface Below {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
  readonly storage: StorageLayer;
}

export type QueryLayer = ReturnType<typeof startQuery>;

export function startQuery(below: Below, above: Upcalls) {
  const { base, cluster, storage } = below;
  const { id, clock, random, inspector } = base.broker;
  const { directory, control, schemas, clusterEvents } = cluster;
  // The API opens subscriptions, and a subscription that wants warnings gets them by querying the API.
  const laterService = later<MonitorService>('its API');

  const answers = startAnswers(below, above);
  const subscriptions = createSubscriptions({
    directory,
    clock,
    inspector,
    readers: storage.readers,
    reader: answers.reader,
    schemas,
    clusterEvents,
    config: () => control.config,
    queries: () => createLocalPool(laterService()),
    random: random.fork('subscriptions'),
  });
  base.stops.add(subscriptions);

  const { raft, state } = control;
  const leader = createLeader({
    isLeading: () => raft.status.serving && state.cluster !== null,
    client: () => raft.status.leader && directory.client(raft.status.leader),
    slackMs: () => directory.slackMs(),
  });
  const { refusal } = base.lifecycle;
  const service = createBrokerService({ id, refusal, storage, answers, subscriptions, leader, above });
  laterService.set(service);

  const { reader, aggregates, explain, promql } = answers;
  return { service, leader, reader, aggregates, explain, promql, subscriptions };
}

/** The reader, and the parts that answer a call once, unlike subscriptions. */
function startAnswers({ base, cluster, storage }: Below, above: Upcalls) {
  const { broker, stops } = base;
  const { clock, warn } = broker;
  const { directory, control, budget, guard } = cluster;
  const reach = createReachShard(directory, clock);
  const losses = () => above.alerts().upkeep.losses();
  const stores = createReader({
    budget,
    pool: broker.compute,
    files: storage.history,
    admit: guard.admit,
    redis: storage.redis.reads,
    published: storage.redis.aggregates,
  });
  const reader = withLosses(stores, losses);

  const common = { directory, clock, reach, reader, names: namesIn(control.state) };
  const aggregates = createAggregates(common);
  const queries = createQueries(common);
  const explain = createExplain(common);
  const promql = createPromql({
    ...common,
    warn,
    alerts: () => control.state.alerts,
    memoryBytes: () => guard.rowBytes(control.config['memory.windowBytes'] || broker.memoryBytes),
  });
  stops.add(promql.stepCache);
  const prometheus = createPrometheusApi(promql, clock, above.alerts);
  const tsdbStatus = createTsdbStatus({ directory, clock, reach });
  return { reader, aggregates, queries, explain, promql, prometheus, tsdbStatus };
}
