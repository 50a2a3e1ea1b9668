// Checks again and again whether a broker whose layers are finished is ready, and tells its chart (../lifecycle.ts) and its log.
import { merge } from 'rxjs';
import { isLinked } from '../../cluster/peers/relay.ts';
import { createHealth, createReadiness, watchHealth } from '../broker-health.ts';
import type { Broker, BrokerHealth } from '../broker.ts';
import type { BaseLayer } from './base.ts';
import type { ClusterLayer } from './cluster.ts';
import type { StatusLayer } from './status.ts';
import type { StorageLayer } from './storage.ts';

interface Below {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
  readonly storage: StorageLayer;
  readonly status: StatusLayer;
}

const newestStamp = (...logs: { readonly stampMs: number }[]) => Math.max(...logs.map(({ stampMs }) => stampMs));

export function startHealthChecks({ base, cluster, storage, status }: Below): Pick<Broker, 'health' | 'readiness'> {
  const { stops, clusterId, lifecycle } = base;
  const { id, clock, log } = base.broker;
  const { peers, control, shards } = cluster;

  const checkGroups = createHealth({
    state: lifecycle.state,
    cluster: () => clusterId.value,
    control: control.raft,
    isLinked: (broker) => broker === id || isLinked(peers.views, broker),
    shards: shards.voting,
    log,
  });

  function health(): BrokerHealth {
    const reasons = [...checkGroups().reasons, ...status.lostDisks.reasons()];
    return { ready: reasons.length === 0, reasons, storage: storage.redis.status() };
  }

  function check(): boolean {
    const { ready: isReady, reasons } = health();
    lifecycle.noteHealth(isReady);
    // A new broker takes its time from the cluster. A joining one is ready with only a part of the log, which may be old. So it waits
    // for the entry that has added it, which is recent.
    if (isReady && control.state.brokers.has(id))
      clock.beginWith(status.overload.countedMs() || newestStamp(control.state, ...shards.serving.values()));
    // Until the cluster is founded, founding.ts logs which brokers are missing.
    if (clusterId.value !== null && !lifecycle.state().startsWith('stop')) status.statusLog.noteHealth(reasons);
    return isReady;
  }

  stops.add(watchHealth({ peers, clock }, merge(control.raft.statusChanges, shards.changes), check));
  return { health, readiness: createReadiness(health, { control: control.raft, shards: shards.voting }) };
}
