// Derives the public status of a member from its statechart, and keeps it up to date.
import type { BehaviorSubject } from 'rxjs';
import type { SnapshotFrom } from 'xstate';
import { assert } from '../../../core/base/assert.ts';
import type { BrokerId, LogIndex } from '../../../core/base/ids.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import { inForce, membersOf } from '../../../machines/raft/membership.ts';
import type { raftMachine } from '../../../machines/raft/raft-machine.ts';
import { consume } from '../../../streams/channel.ts';
import type { Running } from '../../../streams/charts/run-machine.ts';
import type { Applier } from './applier.ts';
import type { RaftRole, RaftStatus } from './raft-group.ts';

type Snapshot = SnapshotFrom<typeof raftMachine>;

/** Only the state `leader` has substates, so it is the only value that is not a string. */
export const isServing = ({ value }: Snapshot): boolean => typeof value !== 'string' && value.leader !== 'settling';

function roleOf({ value }: Snapshot): RaftRole {
  if (typeof value !== 'string') return 'leader';
  assert(value !== 'opening', 'a member has a role at the end of a step');
  return value;
}

export function statusOf(snapshot: Snapshot, applied: LogIndex): RaftStatus {
  const { term, leader, commit, log, configurations } = snapshot.context;
  const { firstIndex, lastIndex } = log;
  // No spread here: an object literal that starts with a spread takes V8 10 µs, and this runs in every turn of the event loop.
  return {
    role: roleOf(snapshot),
    serving: isServing(snapshot),
    term,
    leader,
    commit,
    applied,
    firstIndex,
    lastIndex,
    configuration: inForce(configurations),
  };
}

/** The fields of a member that change. They are plain fields, because V8 turns an object literal with accessors into a slow dictionary. */
export interface StatusFields {
  status: RaftStatus;
  members: readonly BrokerId[];
  readonly statusChanges: BehaviorSubject<RaftStatus>;
}

interface StatusKeeper {
  /** Call this when the replicated state has advanced. `status` stays the same object if nothing has changed. */
  update(): void;
  /** Call this at the end of a step. It emits the status if the role, the term, the leader, `serving` or the configuration has changed. */
  publish(): void;
}

/** @param published is called with the leader after each status that was emitted. */
export function keepStatus(
  member: StatusFields,
  chart: Running<Snapshot, RaftEvent>,
  applier: Applier,
  published: (leader: BrokerId | null) => void,
): StatusKeeper {
  /** The snapshot of the chart that `member.status` was made from. */
  let source = chart.snapshot;
  // A transition comes before its effects. So a caller that an effect refuses already sees the new status, such as the new leader.
  consume(chart.transitions, update);

  function update(): void {
    if (chart.snapshot === source && member.status.applied === applier.applied) return;
    source = chart.snapshot;
    member.status = statusOf(source, applier.applied);
  }

  function publish(): void {
    const { status, statusChanges } = member;
    const { leader, configuration } = status;
    const last = statusChanges.value;
    if (
      last.term === status.term &&
      last.leader === leader &&
      last.role === status.role &&
      last.serving === status.serving &&
      last.configuration === configuration
    )
      return;
    if (last.configuration !== configuration) member.members = membersOf(configuration.configuration);
    statusChanges.next(status);
    published(leader);
  }

  return { update, publish };
}
