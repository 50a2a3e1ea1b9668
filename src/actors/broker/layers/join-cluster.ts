// Lets a broker whose layers are finished take part in the cluster. It founds or joins the cluster, follows the placement of the shards,
// shares the agents with the other brokers, and handles their messages.
import { merge, type Observable, ReplaySubject } from 'rxjs';
import { consume } from '../../../streams/channel.ts';
import { createSessionSpread } from '../../storage/ingest/session-spread.ts';
import { type ClusterUpkeep, startClusterUpkeep } from '../cluster-upkeep.ts';
import { openPeerInbox } from '../peer-inbox.ts';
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

interface Membership extends ClusterUpkeep {
  /** Emits when the broker was removed from the cluster and has left it. */
  readonly left: Observable<void>;
}

export function joinCluster({ base, cluster, storage, status }: Below): Membership {
  const { broker, stops, lifecycle } = base;
  const { peers, messages, raft, control, shards, leads, layouts, directory, rpc } = cluster;
  const { ingest, history } = storage;
  const { overload, lostDisks } = status;
  const left = new ReplaySubject<void>(1);

  const { removed } = startClusterUpkeep({
    broker,
    stops,
    control,
    peers,
    raft,
    shards,
    leads,
    layouts,
    directory,
    history,
    cluster: base.clusterId,
    fail: lifecycle.fail,
    left: () => left.next(),
    storageProblems: () => overload.storageProblems(),
    isLagging: () => overload.trouble().isLagging,
  });
  stops.add(consume(merge(control.changes, leads.changes), () => shards.update()));
  const isOpen = () => lifecycle.state() === 'serving';
  const spread = stops.add(createSessionSpread({ peers, ingest, isOpen, clock: broker.clock }));
  stops.add(openPeerInbox({ peers, messages, raft, control, ingest, leads, lostDisks, spread, rpc }));

  return { removed, left };
}
