// Recovery after a permanent loss of the majority: makes one broker the only voter of a group. This file decides what to write,
// from what the broker still has. control/recovery.ts writes it while the broker is stopped.
//
//   log      1 ……… 90 │ 91  configuration {self}   92 …  entries that recovery adds
//   term     … 3 … 4  │ 5   voted for self
//
// Invariants
//   1. The existing log is kept, except as in 2 and 4. When the broker starts, it elects itself, and committing the new entry commits all
//      entries before it. So acknowledged data that is on this broker is kept. Unacknowledged entries may be committed, too, as after any
//      election.
//   2. A snapshot holds only committed entries. If the log does not hold the snapshot's last entry, the log is out of date or
//      wrong, and is replaced: it continues after the snapshot.
//   3. The new term is higher than all terms that this broker knows. The others may know higher ones, so none of the old group may
//      ever connect again.
//   4. If data may be missing that this broker acknowledged or never received, a person has to accept that (`risk`). If the
//      start of a log is missing, the rest is useless: a shard continues from an older snapshot, or empty. The control group
//      cannot be recovered then.
import type { BrokerId, GroupId, LogIndex, Term } from '../../../core/base/ids.ts';
import { lastTerm, termAt } from '../../../machines/raft/log-view.ts';
import { type Configuration, inForce, isVoterIn, membersOf } from '../../../machines/raft/membership.ts';
import type { LogEntry, LogWrite, RecoveredGroup } from '../../base/stores/log/log-store.ts';
import type { SnapshotMeta } from '../../base/stores/snapshots/snapshots.ts';
import { encodeConfiguration } from './configuration-codec.ts';
import { configurationsFrom } from './configurations.ts';

export interface StoredGroup {
  readonly self: BrokerId;
  readonly group: GroupId;
  /** The first voters of the group. May be empty. */
  readonly founders: readonly BrokerId[];
  readonly recovered: RecoveredGroup;
  /** The newest intact snapshot; null if there is none. */
  readonly snapshot: Pick<SnapshotMeta, 'index' | 'term' | 'configuration'> | null;
}

export type Risk =
  /** This broker has no data of the group, so the group starts empty. */
  | 'nothing'
  /** The start of the log is missing. The log is discarded, and the group continues from an older snapshot, or empty. */
  | 'broken'
  /** Entries that this broker acknowledged may be missing. */
  | 'uncertain'
  /** The broker was a learner, so the voters may have committed entries without it. */
  | 'learner'
  /** The broker was not a member in the last configuration that it knows. Its data ends where it left the group. */
  | 'outsider';

export interface SoleVoter {
  readonly group: GroupId;
  /** The last entry that is kept, in the log or in a snapshot. */
  readonly index: LogIndex;
  readonly term: Term;
  /** The last entry that is known to be committed, because a snapshot holds it. */
  readonly certainIndex: LogIndex;
  /** The last known members. */
  readonly before: Configuration;
  readonly risk: Risk | null;
  /** True if this broker is the only member already, so nothing has to be written. */
  readonly isAlone: boolean;
  /** True if the existing log must be discarded, in a write of its own, before `write`. */
  readonly mustDiscardLog: boolean;
  /** @param added entries to add for the group to apply. @param voters for a restore, which gives each of them this same log. */
  write(
    added: readonly Uint8Array[],
    voters?: readonly BrokerId[],
  ): LogWrite & { readonly entries: readonly LogEntry[] };
}

/** Returns a message if the group cannot be recovered. */
export function soleVoter(stored: StoredGroup): SoleVoter | string {
  const { self, group, founders, recovered, snapshot } = stored;
  const isCutOff = recovered.firstIndex > 1 && (snapshot === null || snapshot.index < recovered.firstIndex - 1);
  if (isCutOff && group === 'control')
    return `its log starts at entry ${recovered.firstIndex}, and no intact snapshot covers the entries before it`;
  if (isCutOff) return fromSnapshotOnly(stored);
  const logContinues = snapshot === null || termAt(recovered, snapshot.index) === snapshot.term;
  const end = logContinues ? { index: recovered.lastIndex, term: lastTerm(recovered) } : snapshot;
  const configurations = logContinues ? recovered.configurations : [];
  const before = inForce(configurationsFrom(founders, snapshot?.configuration ?? null, configurations)).configuration;
  const risk = riskOf(self, before, recovered.intact, end.index);
  const term = Math.max(recovered.hard.term, lastTerm(recovered), end.term) + 1;
  return {
    group,
    ...end,
    certainIndex: snapshot?.index ?? 0,
    before,
    risk,
    mustDiscardLog: false,
    isAlone: risk === null && membersOf(before).every((id) => id === self) && before.outgoing.length === 0,
    write: (added, voters = [self]) => ({
      group,
      hard: { term, votedFor: self },
      ...(recovered.intact ? {} : { intact: true }),
      ...(logContinues ? {} : { compactTo: { index: end.index, term: end.term } }),
      entries: [
        { index: end.index + 1, term, kind: 'configuration', payload: encodeConfiguration(only(voters)) },
        ...added.map((payload, at) => ({ index: end.index + 2 + at, term, kind: 'data' as const, payload })),
      ],
    }),
  };
}

/**
 * Discards the log, and starts from an older snapshot if there is one. If recovery is interrupted between discarding the log and `write`,
 * the group is left with only that snapshot.
 */
function fromSnapshotOnly({ self, group, founders, recovered, snapshot }: StoredGroup): SoleVoter {
  const { index, term: snapshotTerm } = snapshot ?? { index: 0, term: 0 };
  const { configuration } = inForce(configurationsFrom(founders, snapshot?.configuration ?? null, []));
  const term = Math.max(recovered.hard.term, lastTerm(recovered), snapshotTerm) + 1;
  return {
    group,
    index,
    term: snapshotTerm,
    certainIndex: index,
    before: configuration,
    risk: 'broken',
    isAlone: false,
    mustDiscardLog: true,
    write: (_, voters = [self]) => ({
      group,
      hard: { term, votedFor: self },
      intact: true,
      ...(snapshot === null ? {} : { compactTo: { index, term: snapshotTerm } }),
      entries: [{ index: index + 1, term, kind: 'configuration', payload: encodeConfiguration(only(voters)) }],
    }),
  };
}

const only = (voters: readonly BrokerId[]): Configuration => ({ voters, outgoing: [], learners: [], joining: [] });

function riskOf(self: BrokerId, before: Configuration, intact: boolean, last: LogIndex): Risk | null {
  if (last === 0) return 'nothing';
  if (!intact) return 'uncertain';
  if (isVoterIn(before, self)) return null;
  return before.learners.includes(self) ? 'learner' : 'outsider';
}
