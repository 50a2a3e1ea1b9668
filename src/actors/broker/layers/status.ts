// The status layer of a broker. It finds out how the brokers are doing, shows that to operators, and carries out their changes.
//
//   load, lost disks, links, storage ─▶ view of the cluster ─▶ admin service ─▶ changes of the control group
import { merge } from 'rxjs';
import { createClusterView } from '../../cluster/control/cluster-view.ts';
import { createAdminService } from '../../cluster/control/create-admin-service.ts';
import { createLostDisks, type LostDisks } from '../../cluster/control/lost-disks.ts';
import { createBrokerLinks } from '../../cluster/peers/broker-links.ts';
import { historyReport } from '../history-reports.ts';
import { createOverloadWatch, type OverloadWatch } from '../overload-watch.ts';
import { createStatusLog } from '../status-log.ts';
import type { BaseLayer } from './base.ts';
import type { ClusterLayer } from './cluster.ts';
import type { StorageLayer } from './storage.ts';
import type { Upcalls } from './upcalls.ts';

interface Below {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
  readonly storage: StorageLayer;
}

export type StatusLayer = ReturnType<typeof startStatus>;

export function startStatus(below: Below, above: Upcalls) {
  const { broker, stops } = below.base;
  const { id, clock, random, say, warn } = broker;
  const { features, peers, raft, control, layouts, leads, directory, leaderOf, rpc, clusterEvents } = below.cluster;

  const overload = stops.add(watchOverload(below, above));
  const statusLog = stops.add(createStatusLog({ self: id, events: clusterEvents, clock, say, warn }));
  const lostDisks = stops.add(watchLostDisks(below));
  const links = stops.add(createBrokerLinks({ self: id, peers, ask: rpc.ask, clock }));
  const view = createClusterView({
    self: id,
    control,
    features,
    directory,
    layouts,
    claimOf: (shard) => leads.claimOf(shard),
    storage: below.storage.redis.status,
    isDiskFull: raft.isDiskFull,
    events: clusterEvents.all,
    history: broker.history ?? null,
    certificateExpiresMs: broker.certificateExpiresMs ?? (() => null),
    lostDisks,
    links: links.status,
    overloaded: () => overload.trouble().overloaded,
    doubtedClocks: () => overload.trouble().doubtedClocks,
    otherFields: () => ({ ...overload.historyStatus(), ...(above.alerts().upkeep.isHeld() && { isHeld: true }) }),
  });
  const admin = createAdminService({
    control,
    leaderOf,
    shardOf: (host) => directory.shardOf(host),
    view,
    isDiskFull: raft.isDiskFull,
    ask: rpc.ask,
    clock,
    roundTripMs: raft.roundTripMs,
    random: random.fork('admin'),
  });
  stops.add(admin);

  return { overload, statusLog, lostDisks, view, admin };
}

function watchOverload({ base, cluster, storage }: Below, above: Upcalls): OverloadWatch {
  const { id, clock, inspector, warn } = base.broker;
  return createOverloadWatch({
    self: id,
    peers: cluster.peers,
    queue: cluster.rowQueue,
    sessions: () => storage.ingest.trouble,
    slowingForMs: storage.pacing.slowingForMs,
    isAnnouncing: () => above.alerts().alerts.isAnnouncingOverload(),
    ownClock: () => ({ doubtsClock: clock.hasWarned(), countedMs: clock.countedMs() }),
    history: () => historyReport(storage.history),
    refusals: () => storage.refusals.recent(),
    storageProblem: () => storage.redis.status().reason,
    heartbeatMs: () => cluster.control.config['agents.heartbeatMs'],
    clock,
    inspector,
    warn,
  });
}

function watchLostDisks({ base, cluster }: Below): LostDisks {
  const { id, clock, warn } = base.broker;
  const { peers, raft, control, shards, leads } = cluster;
  return createLostDisks({
    self: id,
    groups: raft.groups,
    claimOf: (shard) => leads.claimOf(shard),
    changes: merge(control.raft.statusChanges, shards.changes),
    peers,
    isFounded: () =>
      base.clusterId.value !== null || peers.views.some((view) => view.cluster !== null && view.cluster !== ''),
    clock,
    warn,
  });
}
