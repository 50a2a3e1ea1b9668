// Derives the public status of a member from its statechart.
import type { SnapshotFrom } from 'xstate';
import { assert } from '../../../core/base/assert.ts';
import type { LogIndex } from '../../../core/base/ids.ts';
import { inForce } from '../../../machines/raft/membership.ts';
import type { raftMachine } from '../../../machines/raft/raft-machine.ts';
import type { RaftRole, RaftStatus } from './raft-group.ts';

type Snapshot = SnapshotFrom<typeof raftMachine>;

function roleOf({ value }: Snapshot): { readonly role: RaftRole; readonly serving: boolean } {
  if (typeof value !== 'string') return { role: 'leader', serving: value.leader !== 'settling' };
  assert(value !== 'opening', 'a member has a role at the end of a step');
  return { role: value, serving: false };
}

export function statusOf(snapshot: Snapshot, applied: LogIndex): RaftStatus {
  const { term, leader, commit, log, configurations } = snapshot.context;
  const { firstIndex, lastIndex } = log;
  // No spread here: an object literal that starts with a spread takes V8 10 µs, and this runs in every turn of the event loop.
  const { role, serving } = roleOf(snapshot);
  return {
    role,
    serving,
    term,
    leader,
    commit,
    applied,
    firstIndex,
    lastIndex,
    configuration: inForce(configurations),
  };
}
