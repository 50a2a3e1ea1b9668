// One member of a group, as the checkers see it.
import type { RaftStatus } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, GroupId, LogIndex, Term } from '../../../../src/core/base/ids.ts';
import { createLogShadow, type LogShadow, type ShadowEntry } from './log-shadow.ts';

export interface CheckedMember {
  readonly shadow: LogShadow;
  /** Its log was damaged, and it has not noticed yet. */
  suspect: boolean;
  /** Its snapshots were damaged, so it may lose compacted entries. Lasts until its disk is replaced. */
  hasDamagedSnapshots: boolean;
  /**
   * Its entries from before the damage. Set when its disk is replaced or it learns that it may have lost some. Cleared when a leader
   * vouches for it: confirms that it has all entries again.
   */
  lost: readonly ShadowEntry[] | null;
  /** Its disk was damaged or replaced at some time, so others may remember a mark that its log lacks. */
  mayLackMarks: boolean;
  /** The number of times that it has started. */
  life: number;
  /** Its log was compared with the committed entries up to this index. */
  verified: LogIndex;
  term: Term;
  role: RaftStatus['role'];
  serving: boolean;
  commit: LogIndex;
  /** The applied index: `told` as the status reports it, `applied` as the state machine has seen it. */
  told: LogIndex;
  applied: LogIndex;
  /** The status, and the number of log writes, that were checked last. */
  checked: RaftStatus | null;
  checkedChanges: number;
}

/** @param entry returns the committed entry at an index. */
export function createCheckedMember(entry: Parameters<typeof createLogShadow>[0]): CheckedMember {
  return {
    shadow: createLogShadow(entry),
    suspect: false,
    hasDamagedSnapshots: false,
    lost: null,
    mayLackMarks: false,
    life: 0,
    verified: 0,
    term: 0,
    role: 'follower',
    serving: false,
    commit: 0,
    told: 0,
    applied: 0,
    checked: null,
    checkedChanges: 0,
  };
}

/** The members of one group. */
export interface CheckedGroup {
  readonly id: GroupId;
  readonly names: readonly BrokerId[];
  /** @throws RangeError if there is no such member. */
  at(member: number): CheckedMember;
  /** The name of a member, for messages. */
  who(member: number): string;
}
