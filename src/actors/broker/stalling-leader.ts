// A broker that keeps stalling hands its groups over to brokers that are fit. No election would replace it, because it is heard between
// its stalls, and sends pulses during them. If no other broker is fit, it keeps them: a change of leaders would only add work.
import { type BrokerId, groupNumber } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import { repeat } from '../../streams/repeat.ts';
import type { ControlGroup } from '../control/control-group.ts';
import type { RaftGroups } from '../peers/raft-groups.ts';
import type { RaftGroup } from '../raft/raft-group.ts';

export interface StallingLeaderPorts {
  readonly self: BrokerId;
  readonly raft: Pick<RaftGroups, 'groups' | 'fitness'>;
  readonly control: Pick<ControlGroup, 'work'>;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export function handOverWhenStalling({ self, raft, control, clock, warn }: StallingLeaderPorts): { stop(): void } {
  const transferring = new Set<RaftGroup>();

  function handOver(group: RaftGroup): void {
    const { voters } = group.status.configuration.configuration;
    const fit = voters.filter((voter) => raft.fitness.isFit(voter) && group.keepsUp(voter));
    const to = fit[groupNumber(group.id) % fit.length];
    if (to === undefined) return;
    warn(`${self} hands ${group.id} over to ${to}, because ${self} keeps stalling`);
    transferring.add(group);
    const begin = () => group.transfer(to, () => transferring.delete(group));
    if (group.id === 'control') control.work.finish(begin);
    else begin();
  }

  const timer = repeat(clock, limits.moving.everyMs, () => {
    if (!raft.fitness.isStalling()) return;
    for (const group of raft.groups.values()) if (group.status.serving && !transferring.has(group)) handOver(group);
  });
  return { stop: () => timer.cancel() };
}
