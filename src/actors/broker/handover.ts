// Before a broker stops, it transfers the leadership of its groups to other brokers, so that they need no election.
//
//   each group that this broker leads ─▶ transfer to a connected voter that is up to date ─▶ done, or timed out
//
// Invariants
//   1. This takes at most limits.supervisor.handOverMs, so that it ends before the supervisor kills the process. If a group has no new
//      leader by then, the others elect one when the connection closes.
//   2. The new leader is the first connected, up-to-date voter among the shard's preferred replicas. Each shard prefers them in another
//      order, so the shards are spread over the remaining brokers. Failing that, the group's number picks any connected, up-to-date voter.
import { type BrokerId, type GroupId, groupNumber } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';

export interface HandOverPorts {
  readonly groups: Iterable<RaftGroup>;
  /** The preferred replicas of a group, in order; empty for the control group. */
  readonly wanted: (group: GroupId) => readonly BrokerId[];
  /** True if the broker is connected. A dead broker seems to be up to date as long as nothing is written. */
  readonly isLinked: (broker: BrokerId) => boolean;
  readonly clock: Clock;
}

/** @param done called once, never synchronously, when all transfers have ended. */
export function handOver(ports: HandOverPorts, done: () => void): void {
  const { groups, clock } = ports;
  /** Starts at 1, so that it cannot reach 0 before all transfers have been started. */
  let transfersLeft = 1;
  const timeout = clock.after(limits.supervisor.handOverMs, () => {
    transfersLeft = 0;
    done();
  });
  const settle = (): void => {
    // The timeout has already called `done`.
    if (transfersLeft === 0) return;
    transfersLeft--;
    if (transfersLeft > 0) return;
    timeout.cancel();
    done();
  };
  for (const group of groups) {
    const successor = group.status.role === 'leader' ? successorOf(group, ports) : undefined;
    if (successor === undefined) continue;
    transfersLeft++;
    group.transfer(successor, settle);
  }
  clock.defer(settle);
}

/** The broker to transfer a group to; undefined if there is none. */
function successorOf(group: RaftGroup, { wanted, isLinked }: HandOverPorts): BrokerId | undefined {
  const { voters } = group.status.configuration.configuration;
  const candidates = voters.filter((voter) => group.keepsUp(voter) && isLinked(voter));
  return (
    wanted(group.id).find((broker) => candidates.includes(broker)) ??
    candidates[groupNumber(group.id) % candidates.length]
  );
}
