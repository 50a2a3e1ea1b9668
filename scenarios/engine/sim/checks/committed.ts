// The committed entries of one group. Every member's log must agree with them (Ongaro 2014, figure 3.2: leader completeness, log matching),
// they must be durable on a quorum, and must stay on one when members truncate their logs.
import type { LogWrite } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { BrokerId, LogIndex, Term } from '../../../../src/core/base/ids.ts';
import { type Configuration, foundedBy, inForce, membersOf } from '../../../../src/machines/raft/membership.ts';
import type { CheckedGroup } from './checked-member.ts';
import type { History } from './history.ts';
import { foldEntry, type ShadowEntry } from './log-shadow.ts';
import { isKeptBy, isQuorum } from './quorums.ts';
import type { Trace } from '../trace.ts';
import { rule } from './violation.ts';

export interface Committed {
  /** The newest configuration that is committed. */
  readonly members: () => Configuration;
  /** The newest committed configuration, and those that may still be committed. */
  configurations(): readonly Configuration[];
  /** Compares a member's log with the history up to `through`. @param name the rule to report. */
  verify(member: number, through: LogIndex, name: string): void;
  /** The member's commit index is now `commit`. */
  learn(member: number, commit: LogIndex, term: Term): void;
  /** The member truncates its log. It may remove an entry that others have committed, as long as a quorum keeps it. */
  cutting(member: number, after: LogIndex): void;
  /** The member compacts its log. It may remove only committed entries. */
  compacting(member: number, to: NonNullable<LogWrite['compactTo']>): void;
  /** The state of the simulated state machine, a hash, after all entries up to `index`; undefined if they are not all committed. */
  foldAt(index: LogIndex): number | undefined;
}

export interface CommittedPorts {
  readonly group: CheckedGroup;
  /** The number of the group, for the trace. */
  readonly number: number;
  readonly founders: readonly BrokerId[];
  readonly history: History;
  readonly trace: Trace;
}

export function createCommitted({ group, number, founders, history, trace }: CommittedPorts): Committed {
  const { names, at, who } = group;
  let committedMembers: Configuration = inForce(foundedBy(founders)).configuration;
  /** The state after each committed entry. */
  const folds = [0];

  function verify(member: number, through: LogIndex, name: string): void {
    const state = at(member);
    const { entries } = state.shadow.written;
    for (let index = state.verified + 1; index <= through; index++) {
      const entry = entries[index - 1];
      const committed = history.entry(index);
      rule(
        name,
        entry !== undefined,
        () => `${who(member)} does not have entry ${index}, which is committed; its log ends at ${entries.length}`,
      );
      rule(
        name,
        entry.term === committed?.term && entry.print === committed.print,
        () =>
          `${who(member)} has another entry ${index} (term ${entry.term}) than the committed one (term ${committed?.term})`,
      );
    }
    state.verified = Math.max(state.verified, through);
  }

  function learn(member: number, commit: LogIndex, term: Term): void {
    if (commit > history.length) extend(member, commit, term);
    else verify(member, commit, 'log matching of committed entries');
  }

  function extend(member: number, commit: LogIndex, term: Term): void {
    const { entries } = at(member).shadow.written;
    verify(member, history.length, 'leader completeness');
    // See `leadsWithoutDisk` in src/machines/raft/election.ts.
    const isAlone = membersOf(committedMembers).every((id) => id === names[member]);
    rule(
      'only entries of the current term are committed directly',
      entries[commit - 1]?.term === term || isAlone,
      () => `${who(member)} commits ${commit}, an entry of term ${entries[commit - 1]?.term}, in term ${term}`,
    );
    const configuration = tailOf(entries).at(-1) ?? committedMembers;
    for (let index = history.length + 1; index <= commit; index++) {
      const entry = entries[index - 1];
      rule(
        'commit within the log',
        entry !== undefined,
        () => `${who(member)} commits ${index}, but its log ends at ${entries.length}`,
      );
      const holders = durableOn(index, entry);
      rule(
        'commit on a durable quorum',
        isQuorum(configuration, (voter) => holders.includes(voter)),
        () =>
          `${who(member)} commits ${index}, which is durable on ${list(holders)}; voters are ${votersText(configuration)}`,
      );
      history.push(entry, term);
      committedMembers = entry.configuration ?? committedMembers;
    }
    at(member).verified = commit;
    trace.note('commit', member, number, commit, term);
  }

  /**
   * The members on which this entry survives any crash. If a member has lost its disk, the entries that it had count until a leader has
   * confirmed that it has all entries again, because its earlier acknowledgements may still count, too.
   */
  function durableOn(index: LogIndex, entry: ShadowEntry | undefined, except?: number): BrokerId[] {
    return names.filter((_, member) => {
      const { shadow, lost } = at(member);
      return member !== except && sameEntry((lost ?? shadow.durable.entries)[index - 1], entry);
    });
  }

  /** The configurations in a log that are not committed yet. */
  function tailOf(entries: readonly ShadowEntry[]): Configuration[] {
    const tail: Configuration[] = [];
    for (let index = history.length + 1; index <= entries.length; index++) {
      const configuration = entries[index - 1]?.configuration;
      if (configuration !== undefined && configuration !== null) tail.push(configuration);
    }
    return tail;
  }

  function cutting(member: number, after: LogIndex): void {
    const state = at(member);
    // A member no longer holds what it truncates. If its log was damaged, the entries from before the damage still count.
    const except = state.lost === null ? member : undefined;
    const kept = Math.min(state.verified, history.length);
    rule(
      'known commits are never truncated',
      after >= kept,
      () => `${who(member)} truncates its log after ${after}, but knows that ${kept} is committed`,
    );
    for (let index = after + 1; index <= history.length; index++) {
      const left = durableOn(index, history.entry(index), except);
      rule(
        'committed entries stay on a quorum',
        isKeptBy(committedMembers, (voter) => left.includes(voter)),
        () => `${who(member)} truncates entry ${index}, which is committed; it is still durable only on ${list(left)}`,
      );
    }
    state.verified = Math.min(state.verified, after);
  }

  function compacting(member: number, { index, term }: NonNullable<LogWrite['compactTo']>): void {
    rule(
      'only committed entries are compacted',
      index <= history.length && history.entry(index)?.term === term,
      () =>
        `${who(member)} compacts its log up to ${index} (term ${term}), but only ${history.length} entries are committed`,
    );
    const { entries } = at(member).shadow.written;
    if (entries[index - 1]?.term !== term) cutting(member, index);
  }

  function foldAt(index: LogIndex): number | undefined {
    for (let next = folds.length; next <= Math.min(index, history.length); next++) {
      const entry = history.entry(next);
      if (entry !== undefined) folds.push(foldEntry(folds[next - 1] ?? 0, entry.term, entry.print));
    }
    return folds[index];
  }

  return {
    members: () => committedMembers,
    configurations() {
      // A crash may undo writes that are not durable, including truncations.
      const tails = names.flatMap((_, member) => {
        const { written, durable } = at(member).shadow;
        return [written, durable];
      });
      return [committedMembers, ...tails.flatMap(({ entries }) => tailOf(entries))];
    },
    verify,
    learn,
    cutting,
    compacting,
    foldAt,
  };
}

const list = (members: readonly BrokerId[]): string => (members.length === 0 ? 'nobody' : members.join(' '));

const votersText = ({ voters, outgoing }: Configuration): string =>
  outgoing.length === 0 ? list(voters) : `${list(voters)}, and before the change ${list(outgoing)}`;

export function sameEntry(a: ShadowEntry | undefined, b: ShadowEntry | undefined): boolean {
  return a !== undefined && b !== undefined && a.term === b.term && a.print === b.print;
}
