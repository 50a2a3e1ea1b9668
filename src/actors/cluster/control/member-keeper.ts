// Adds and removes members of the control group until they match the cluster's list of brokers. The leader checks after every change, and
// periodically, and takes one step at a time (machines/control-members.ts decides which).
//
// Invariant: the next step is decided only when the outcome of the last one is known.
import { merge } from 'rxjs';
import { unreachable } from '../../../core/base/assert.ts';
import { encodeControlEntry } from '../../../core/features/control/control-state.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type MembersStep, nextMembersStep } from '../../../machines/control-members.ts';
import { isJoint } from '../../../machines/raft/membership.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RaftStatus } from '../raft/raft-group.ts';
import type { ControlGroup } from './control-group.ts';
import type { Peers } from '../peers/peers.ts';
import { repeatChore } from '../peers/chores.ts';
import { hasLink } from '../peers/relay.ts';

export interface MemberKeeperPorts {
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'raft' | 'state' | 'changes' | 'propose' | 'work'>;
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly clock: Clock;
  /** True if the broker has a replica of any shard, or if that is unknown. */
  readonly holdsReplicas: (broker: BrokerId) => boolean;
}

const { keeperEveryMs, keeperStepMs } = limits.control;

export function createMemberKeeper({ self, control, peers, clock, holdsReplicas }: MemberKeeperPorts): {
  stop(): void;
} {
  const { raft, state } = control;
  let isBusy = false;
  /** Counts failed steps, so that another successor is tried after a failed transfer of leadership. */
  let turn = 0;
  let stopped = false;

  /** `away` means that the link was lost only a moment ago. */
  function link(broker: BrokerId): 'up' | 'away' | 'down' {
    const view = peers.views.find(({ id }) => id === broker);
    if (view !== undefined && hasLink(view)) return 'up';
    return view?.state === 'connecting' ? 'away' : 'down';
  }

  function decide(): MembersStep | null {
    const { configuration, commit } = raft.status;
    const settled = commit >= configuration.index && !isJoint(configuration.configuration);
    return nextMembersStep({
      self,
      configuration: settled ? configuration.configuration : null,
      brokers: new Map(
        [...state.brokers].map(([id, { leaving, incarnation, zone }]) => [
          id,
          { leaving, hasConnected: incarnation !== '', zone },
        ]),
      ),
      link,
      holdsReplicas,
      turn,
    });
  }

  function checkMembers(): void {
    if (isBusy || stopped || !raft.status.serving || state.cluster === null) return;
    const step = decide();
    if (step === null) return;
    isBusy = true;
    carryOut(step, raft.status);
  }

  /** Decides the next step from the new state. */
  function stepDone(): void {
    isBusy = false;
    clock.defer(checkMembers);
  }
  /** The step failed. The next check may choose another one. */
  function stepFailed(): void {
    turn++;
    isBusy = false;
  }

  function carryOut(step: MembersStep, { configuration }: RaftStatus): void {
    switch (step.step) {
      case 'change':
        return raft.changeMembership(configuration.index, step.target, keeperStepMs, ({ outcome }) =>
          outcome === 'done' ? stepDone() : stepFailed(),
        );
      case 'handOver':
        return control.work.finish(() => raft.transfer(step.to, (error) => (error ? stepFailed() : stepDone())));
      case 'forget': {
        const entry = encodeControlEntry({ stampMs: clock.now(), brokerRemoved: { brokerId: step.broker } });
        return control.propose(entry, keeperStepMs, ({ outcome }) => (outcome === 'done' ? stepDone() : stepFailed()));
      }
      default:
        unreachable(step);
    }
  }

  const subscription = consume(merge(raft.statusChanges, control.changes, peers.changes), checkMembers);
  const timer = repeatChore({ peers, clock }, keeperEveryMs, checkMembers);

  return {
    stop() {
      stopped = true;
      timer.cancel();
      subscription.unsubscribe();
    },
  };
}
