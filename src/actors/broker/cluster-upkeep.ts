// The tasks that keep the cluster in order: its founding, its members, the reachable brokers, and the placement of the shards.
import type { BehaviorSubject } from 'rxjs';
import type { ClusterId } from '../../core/base/ids.ts';
import type { Stops } from '../../streams/stops.ts';
import { followClusterId } from '../cluster/control/cluster-id.ts';
import { type ClusterWatchPorts, createClusterWatch } from '../cluster/control/cluster-watch.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import { watchFounding } from '../cluster/control/founding.ts';
import { checkFounding } from '../cluster/control/founding-settings.ts';
import { createMemberKeeper } from '../cluster/control/member-keeper.ts';
import { followMembership } from '../cluster/control/membership.ts';
import type { BrokerHistory } from '../storage/history/broker-history.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import type { RaftGroups } from '../cluster/peers/raft-groups.ts';
import type { Layouts } from '../cluster/shard/placement/layout.ts';
import type { ShardReplicas } from '../cluster/shard/placement/shard-replicas.ts';
import type { ShardLeaders } from '../cluster/shard/placement/shard-leaders.ts';
import { createShardMover } from '../cluster/shard/placement/shard-mover.ts';
import type { BrokerPorts } from './broker.ts';
import { handOverWhenStalling } from './stalling-leader.ts';
import type { Directory } from '../cluster/shard/directory.ts';

export interface ClusterUpkeepPorts extends Pick<ClusterWatchPorts, 'storageProblems'> {
  readonly broker: BrokerPorts;
  readonly stops: Stops;
  readonly control: ControlGroup;
  readonly peers: Peers;
  readonly raft: RaftGroups;
  readonly shards: ShardReplicas;
  readonly leads: ShardLeaders;
  readonly layouts: Layouts;
  readonly directory: Directory;
  readonly history: BrokerHistory | null;
  readonly cluster: BehaviorSubject<ClusterId | null>;
  /** Called when this broker was removed from the cluster and has left it. */
  readonly left: () => void;
  readonly fail: (error: unknown) => void;
  /** True if this broker or another one is behind. */
  readonly isLagging: () => boolean;
}

export interface ClusterUpkeep {
  /** Call this when the other brokers say that this one was removed. */
  removed(reason: string): void;
}

export function startClusterUpkeep({ broker, control, peers, leads, ...ports }: ClusterUpkeepPorts): ClusterUpkeep {
  const { id, grpcAddress, httpAddress, zone, clock, identity, say, warn } = broker;
  const { raft, shards, layouts, directory, history, cluster, left, fail, stops } = ports;
  const { founding } = identity.identity;
  const common = { self: id, control, peers, clock };

  const keeper = createMemberKeeper({
    ...common,
    holdsReplicas: (member) => leads.mayHold(member, founding.shards),
  });
  stops.add(keeper);
  stops.add(createClusterWatch({ ...common, directory, storageProblems: ports.storageProblems }));
  const foundingWatch = watchFounding({
    self: id,
    founders: checkFounding(founding),
    peers,
    clock,
    say,
    warn,
    cluster: () => identity.identity.cluster,
    trust: () => raft.groups.forEach((group) => group.trust()),
  });
  stops.add(foundingWatch);
  const membership = stops.add(followMembership({ self: id, control, identity, peers, left, say, fail }));
  stops.add(followClusterId({ control, identity, cluster, peers, fail }));
  control.noteHello({ id, incarnation: identity.identity.incarnation, grpcAddress, httpAddress, zone });
  const mover = createShardMover({
    self: id,
    shards: shards.serving,
    layouts,
    peers,
    clock,
    say,
    knowsMembers: () => {
      const { leader, applied, commit } = control.raft.status;
      return control.state.cluster !== null && leader !== null && applied >= commit;
    },
    isLayoutShared: () => leads.isLayoutShared(),
    loads: () => leads.loads(),
    isLagging: ports.isLagging,
    isFit: (peer) => raft.fitness.isFit(peer) || raft.fitness.isSlow(),
    hasHistory: (shard, replica) => history?.hasHistory(shard, replica) ?? true,
  });
  stops.add(mover);
  stops.add(handOverWhenStalling({ ...common, raft, warn }));

  return { removed: (reason) => membership.removed(reason) };
}
