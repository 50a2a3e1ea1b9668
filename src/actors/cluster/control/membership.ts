// Follows changes of the cluster's members: updates the links to them, stores their addresses for the next start, and detects when this
// broker itself was removed.
//
// Invariants
//   1. Member lists that are older than the stored one are ignored. When the log is replayed at the start, it contains old lists.
//   2. The addresses are stored before they are used, unless the disk takes no writes. After a restart, the broker finds the members that
//      it has stored. Newer members find it, because they have the newer list.
//   3. A broker has left when it was leaving and a configuration without it is committed, or when the others say so. It records that and stops.
import { merge } from 'rxjs';
import type { BrokerId } from '../../../core/base/ids.ts';
import { consume } from '../../../streams/channel.ts';
import type { IdentityStore } from '../../base/stores/identity.ts';
import type { ControlGroup } from './control-group.ts';
import type { Peers } from '../peers/peers.ts';

export interface MembershipPorts {
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'raft' | 'state' | 'changes' | 'applied'>;
  readonly identity: IdentityStore;
  readonly peers: Pick<Peers, 'setMembers'>;
  /** Called when this broker is no longer a member. */
  readonly left: () => void;
  readonly say: (message: string) => void;
  /** Ends the broker, because its identity cannot be written. */
  readonly fail: (error: unknown) => void;
}

export interface Membership {
  /** Call this when the others say that this broker was removed. Their member lists are at least as new as its own, so they are right. */
  removed(why: string): void;
  stop(): void;
}

export function followMembership({ self, control, identity, peers, left, say, fail }: MembershipPorts): Membership {
  const { state, raft } = control;

  /** The addresses in the last agreed list. */
  let before = new Map<BrokerId, string>();

  function follow(): void {
    const { memberList } = identity.identity;
    const agreed = new Map([...state.brokers.values()].map(({ id, grpcAddress }) => [id, grpcAddress]));
    if (state.membersIndex > memberList.index && agreed.has(self)) {
      // If a broker restarts with a new address, this broker may know it before the control group has agreed on it.
      const members = [...agreed].map(
        ([id, address]) => [id, before.get(id) === address ? (memberList.members[id] ?? address) : address] as const,
      );
      try {
        identity.setMemberList({ index: state.membersIndex, members: Object.fromEntries(members) });
      } catch (error) {
        return fail(error);
      }
      peers.setMembers(new Map(members));
    }
    before = agreed;
  }

  function leaveIfRemoved(): void {
    const { role, applied, commit, configuration } = raft.status;
    if (role !== 'removed' || commit < configuration.index || applied < identity.identity.memberList.index) return;
    if (state.brokers.get(self)?.leaving === true) leave();
  }

  function leave(): void {
    if (identity.identity.removed) return;
    try {
      identity.setRemoved();
    } catch (error) {
      return fail(error);
    }
    left();
  }

  const following = consume(control.changes, follow);
  const leaving = consume(merge(raft.statusChanges, control.applied), leaveIfRemoved);
  return {
    removed(why) {
      say(why);
      leave();
    },
    stop() {
      following.unsubscribe();
      leaving.unsubscribe();
    },
  };
}
