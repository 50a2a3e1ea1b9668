// Stores the id of the cluster when the founders have agreed on one. It is on disk before this broker stores more: after a restart, the broker
// must know which cluster its data belongs to.
//
// Invariant: ids that are older than the stored member list are ignored. When the log is replayed after a recovery (recovery.ts), it also
// contains the id from before.
import type { BehaviorSubject, Subscription } from 'rxjs';
import type { ClusterId } from '../../../core/base/ids.ts';
import { consume } from '../../../streams/channel.ts';
import type { IdentityStore } from '../../base/stores/identity.ts';
import type { ControlGroup } from './control-group.ts';
import type { Peers } from '../peers/peers.ts';

export interface ClusterIdPorts {
  readonly control: Pick<ControlGroup, 'cluster' | 'state'>;
  readonly identity: IdentityStore;
  /** The id that this broker uses; null if there is no cluster yet. */
  readonly cluster: BehaviorSubject<ClusterId | null>;
  readonly peers: Pick<Peers, 'repeatHello'>;
  /** Called if the id could not be written, or the directory belongs to another cluster. */
  readonly fail: (error: unknown) => void;
}

export function followClusterId({ control, identity, cluster, peers, fail }: ClusterIdPorts): Subscription {
  return consume(control.cluster, (agreed) => {
    if (agreed === null || control.state.membersIndex < identity.identity.memberList.index) return;
    try {
      const isNew = identity.identity.cluster === '';
      identity.setCluster(agreed);
      cluster.next(agreed);
      // The others may still think that this broker knows of no cluster.
      if (isNew) peers.repeatHello();
    } catch (error) {
      fail(error);
    }
  });
}
