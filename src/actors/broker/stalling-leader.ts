// A broker that keeps stalling hands its groups over to brokers that are fit. No election would replace it, because it is heard between
// its stalls, and sends pulses during them. If no other broker is fit, it keeps them: a change of leaders would only add work.
//
// Invariant: attempts that keep failing are followed by a rest. During an attempt, the group takes no proposals, and the leader of the
// control group sends no messages.
import { cached } from '../../core/base/cached.ts';
import { type BrokerId, groupNumber, type Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { type ChorePorts, repeatChore } from '../cluster/peers/chores.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import type { RaftGroups } from '../cluster/peers/raft-groups.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';

export interface StallingLeaderPorts extends ChorePorts {
  readonly self: BrokerId;
  readonly raft: Pick<RaftGroups, 'groups' | 'fitness'>;
  readonly control: Pick<ControlGroup, 'work'>;
  readonly warn: (message: string) => void;
}

const { attemptsMax, restMs } = limits.slowness;

export function handOverWhenStalling({ self, raft, control, peers, clock, warn }: StallingLeaderPorts): {
  stop(): void;
} {
  const transferring = new Set<RaftGroup>();
  const failures = new Map<RaftGroup, { count: number; restsUntil: Millis }>();

  function handOver(group: RaftGroup): void {
    const failed = cached(failures, group, () => ({ count: 0, restsUntil: 0 }));
    if (clock.monotonic() < failed.restsUntil) return;
    const { voters } = group.status.configuration.configuration;
    const fit = voters.filter((voter) => raft.fitness.isFit(voter) && group.keepsUp(voter));
    // A broker whose disk hangs looks fit, so each attempt goes to the next one.
    const to = fit[(groupNumber(group.id) + failed.count) % fit.length];
    if (to === undefined) return;
    warn(`${self} hands ${group.id} over to ${to}, because ${self} keeps stalling`);
    transferring.add(group);
    function ended(error: Error | null): void {
      transferring.delete(group);
      if (error !== null && ++failed.count % attemptsMax === 0) failed.restsUntil = clock.monotonic() + restMs;
    }
    const begin = () => group.transfer(to, ended);
    if (group.id === 'control') control.work.finish(begin);
    else begin();
  }

  const timer = repeatChore({ peers, clock }, limits.moving.everyMs, () => {
    if (!raft.fitness.isStalling()) return failures.clear();
    for (const group of raft.groups.values()) if (group.status.serving && !transferring.has(group)) handOver(group);
  });
  return { stop: () => timer.cancel() };
}
