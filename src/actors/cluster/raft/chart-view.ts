// What the parts of a Raft member may read of its chart. They ask each time, so none of them keeps a copy of the role or the leader.
import type { SnapshotFrom } from 'xstate';
import type { BrokerId } from '../../../core/base/ids.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import type { LinkState } from '../../../machines/raft/events.ts';
import type { raftMachine } from '../../../machines/raft/raft-machine.ts';
import type { RaftGroupPorts } from './raft-group.ts';
import { isServing } from './status.ts';

export interface ChartView {
  readonly context: () => RaftContext;
  leads(): boolean;
  /** True if this member leads, and has applied the empty entry that begins its term. */
  serves(): boolean;
  /** The leader; null if it is this member, or unknown. */
  otherLeader(): BrokerId | null;
  /** The state of the link to the leader's broker; undefined if no other member leads. */
  leaderLink(): LinkState | undefined;
  /** True from the moment at which the member begins to stop. */
  isStopped(): boolean;
}

interface Source {
  readonly snapshot: () => SnapshotFrom<typeof raftMachine>;
  readonly isStopped: () => boolean;
}

export function createChartView(
  { self, link }: Pick<RaftGroupPorts, 'self' | 'link'>,
  { snapshot, isStopped }: Source,
): ChartView {
  const context = (): RaftContext => snapshot().context;
  return {
    context,
    leads: () => context().leadership !== null,
    serves: () => isServing(snapshot()),
    otherLeader() {
      const { leader } = context();
      return leader === self ? null : leader;
    },
    leaderLink() {
      const { leader, term, heardAt } = context();
      return leader === null || leader === self ? undefined : link?.(leader, term, heardAt);
    },
    isStopped,
  };
}
