// Assembles a broker in layers, from the bottom up. It does no I/O itself: the same code runs in production and in the simulator.
//
//              ┌──────────────────────────────────────────────────────┐
//              │ alerts    rules, messages, checks, tokens            │ ──▶ receivers
//              │ status    overload, the cluster's view, admin calls  │ ◀─▶ operators
//              │ query     Top-K, aggregates, PromQL, subscriptions   │ ──▶ dashboards and programs
//   agents ──▶ │ storage   sessions of agents, files                  │ ──▶ Redis
//              │ cluster   peers, Raft, control group, shards         │ ◀─▶ other brokers
//              │ base      clock, the broker's chart (lifecycle.ts)   │
//              └──────────────────────────────────────────────────────┘
//
// Invariants
//   1. A layer gets only finished layers below it. It reaches those above it only through streams, and through `Upcalls` (layers/upcalls.ts).
//      One figure is handed down instead: the storage layer tells `seriesMemory` where to read the size of its intake.
//   2. Each part that has something to stop is added to `stops` where it is created. The parts stop in the reverse order, so from the top down.
import { checkLimits } from '../../core/base/check-limits.ts';
import { groupNumber } from '../../core/base/ids.ts';
import { assemble, type Stops } from '../../streams/stops.ts';
import { isLinked } from '../cluster/peers/relay.ts';
import { figuresOf } from './broker-figures.ts';
import type { Broker, BrokerPorts } from './broker.ts';
import { handOver, type HandOverPorts } from './handover.ts';
import { type AlertsLayer, startAlerts } from './layers/alerts.ts';
import { type BaseLayer, startBase } from './layers/base.ts';
import { type ClusterLayer, startCluster } from './layers/cluster.ts';
import { startHealthChecks } from './layers/health-checks.ts';
import { joinCluster } from './layers/join-cluster.ts';
import { type QueryLayer, startQuery } from './layers/query.ts';
import { startStatus, type StatusLayer } from './layers/status.ts';
import { startStorage, type StorageLayer } from './layers/storage.ts';
import { createUpcalls } from './layers/upcalls.ts';
import { measureQueries } from './measured-service.ts';

interface Layers {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
  readonly storage: StorageLayer;
  readonly query: QueryLayer;
  readonly status: StatusLayer;
  readonly alerts: AlertsLayer;
}

/** @throws VedetteError INVALID_ARGUMENT for invalid settings. */
export function createBroker(ports: BrokerPorts): Broker {
  checkLimits();
  return assemble((stops) => assembleBroker(ports, stops));
}

function assembleBroker(ports: BrokerPorts, stops: Stops): Broker {
  const above = createUpcalls();

  const base = startBase(ports, stops);
  const cluster = startCluster({ base }, above);
  const storage = above.storage.set(startStorage({ base, cluster }, above));
  const query = above.query.set(startQuery({ base, cluster, storage }, above));
  const status = above.status.set(startStatus({ base, cluster, storage }, above));
  const alerts = above.alerts.set(startAlerts({ base, cluster, storage, query, status }));
  const layers = { base, cluster, storage, query, status, alerts };

  // With all layers in place, the broker takes part in the cluster, and finds out when it is ready.
  const { left } = above.membership.set(joinCluster(layers));
  const { health, readiness } = startHealthChecks(layers);
  base.lifecycle.begin({
    halt: stops.stop,
    handOver: (done) => handOverGroups(layers, done),
    closeLog: (done) => ports.log.close(done),
  });

  return brokerOf(layers, { left, health, readiness });
}

function handOverGroups({ base, cluster }: Layers, done: () => void): void {
  const { peers, raft, control, layouts } = cluster;
  const transfers: Omit<HandOverPorts, 'groups'> = {
    wanted: (group) => layouts.current.replicas[groupNumber(group) - 1] ?? [],
    isLinked: (peer) => isLinked(peers.views, peer),
    clock: base.broker.clock,
  };
  control.work.finish(() => handOver({ ...transfers, groups: raft.groups.values() }, done));
}

/** Picks from the layers what the process, its routes and the simulator use. */
function brokerOf(layers: Layers, running: Pick<Broker, 'left' | 'health' | 'readiness'>): Broker {
  const { base, cluster, storage, query, status, alerts } = layers;
  const { broker, lifecycle } = base;
  const { service, queries } = measureQueries(query.service, broker.clock);
  return {
    agents: () => storage.ingest.agents(),
    stepsOf: storage.steps.stepsOf,
    service,
    refused: storage.refusals.totals,
    durations: { writes: storage.ingest.durations, queries: queries.durations },
    view: status.view,
    admin: status.admin,
    ...alerts.members,
    ...running,
    storage: storage.redis.figures,
    remoteWrite: () => alerts.remoteWrite?.figures() ?? null,
    figures: () =>
      figuresOf({
        ...cluster,
        ...storage,
        ...query,
        compute: broker.compute,
        log: broker.log,
        state: cluster.control.state,
        queries,
      }),
    get groups() {
      return [...cluster.raft.groups.values()];
    },
    shards: cluster.shards.serving,
    ready: lifecycle.ready,
    failed: lifecycle.failed,
    fail: lifecycle.fail,
    stop: lifecycle.stop,
  };
}
