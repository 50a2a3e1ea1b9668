// Checks the invariants of one group after every turn of every member (Ongaro 2014, figure 3.2, and TigerBeetle's checkers). There is one
// history of committed entries, and every member must follow it. A turn is one callback of a process, such as a timer or a message.
//
// Checking is incremental: only the part of a log that was not compared before is compared with the history. A turn that changed nothing
// costs only a few comparisons of numbers.
import type { LogEntry, LogWrite, RecoveredGroup } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { RaftStatus } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, GroupId, LogIndex, Term } from '../../../../src/core/base/ids.ts';
import type { RaftMessage } from '../../../../src/machines/raft/messages.ts';
import type { Configuration } from '../../../../src/machines/raft/membership.ts';
import { type CheckedMember, createCheckedMember } from './checked-member.ts';
import type { AskedRead } from './client-history.ts';
import { createCommitted } from './committed.ts';
import { createHistory, type History } from './history.ts';
import { createLogMatching } from './log-matching.ts';
import { fingerprint } from './log-shadow.ts';
import { type Losses, recordLosses } from './losses.ts';
import { createReadQuorums } from './read-quorums.ts';
import { createRoleRules } from './role-rules.ts';
import type { Trace } from '../trace.ts';
import { rule, Violation } from './violation.ts';

export interface GroupChecker extends Losses {
  /** A member starts or restarts with this log. */
  started(member: number, recovered: RecoveredGroup): void;
  /** A member's log is intact: it has durably recorded that a leader confirmed this, or it found no damage when it started. */
  vouchedFor(member: number): void;
  /** True if the member may have lost acknowledged entries, whether it knows that or not. */
  mayBeUncertain(member: number): boolean;
  /** True from when the member's disk is replaced, or it notices that it may have lost entries, until `vouchedFor`. */
  isUncertain(member: number): boolean;
  /** The newest committed configuration, and those that may still be committed. */
  configurations(): readonly Configuration[];
  /** The newest committed configuration. */
  members(): Configuration;
  wrote(member: number, write: LogWrite): void;
  synced(member: number): void;
  sent(member: number, message: RaftMessage): void;
  applied(member: number, entries: readonly LogEntry[], status: RaftStatus): void;
  /**
   * A member has loaded a snapshot that covers `index`, and will apply the entry after `position` next. `fold` is the state in the
   * snapshot: a hash of all entries up to `index`.
   */
  restored(member: number, index: LogIndex, fold: number, position: LogIndex): void;
  /** Called after each turn of a member. */
  turned(member: number, status: RaftStatus): void;
  readonly history: History;
  /** A member has answered a read. */
  answered(member: number, read: AskedRead): void;
  pendingWrites(member: number): number;
  appliedBy(member: number): LogIndex;
}

export interface CheckerOptions {
  readonly group: GroupId;
  /** The number of the group, for the trace. */
  readonly number: number;
  readonly names: readonly BrokerId[];
  /** The members that the group was founded with. */
  readonly founders: readonly BrokerId[];
  readonly trace: Trace;
  /**
   * Also check that a member only sends what is durable. Without this check, a member that breaks the rule is found only when a crash makes
   * it matter.
   */
  readonly checksDurability: boolean;
}

export function createGroupChecker({
  group,
  number,
  names,
  founders,
  trace,
  checksDurability,
}: CheckerOptions): GroupChecker {
  const history = createHistory(group);
  const members = names.map(() => createCheckedMember(history.entry));
  const at = (member: number): CheckedMember => {
    const found = members[member];
    if (found === undefined) throw new RangeError(`no member ${member}`);
    return found;
  };
  const who = (member: number) => `${names[member]} in ${group}`;
  const checked = { id: group, names, at, who };
  const committed = createCommitted({ group: checked, number, founders, history, trace });
  const roleRules = createRoleRules({ group: checked, committed, history, checksDurability });
  const matching = createLogMatching();
  const quorums = createReadQuorums(checked, history.moment);

  return {
    started(member, { intact, hard, firstIndex, lastIndex, runs }) {
      const state = at(member);
      const terms: Term[] = [];
      runs.forEach(({ first, term }, run) => {
        for (let index = first; index < (runs[run + 1]?.first ?? lastIndex + 1); index++) terms.push(term);
      });
      const pending = state.shadow.pending();
      const { durable } = state.shadow;
      if (state.suspect && !intact) state.lost ??= [...durable.entries];
      // If the member has checked its log and found it intact, nothing is uncertain.
      const damaged = state.suspect && !intact;
      state.suspect = false;
      rule(
        'only a damaged log is uncertain',
        intact || state.lost !== null,
        () => `${who(member)} finds its log uncertain, but it was not damaged`,
      );
      const { shadow } = state;
      const survived = damaged ? shadow.damaged(hard, firstIndex, terms) : shadow.recovered(hard, firstIndex, terms);
      rule(
        'synced writes survive',
        survived !== null,
        () =>
          `${who(member)} restarts with term ${hard.term}, vote ${hard.votedFor}, ${lastIndex} entries; it had durable term ${durable.hard.term}, vote ${durable.hard.votedFor}, ${durable.entries.length} entries, and ${pending} writes pending`,
      );
      trace.note('start', member, number, ++state.life, survived);
      quorums.started(member);
      Object.assign(state, { verified: 0, term: 0, role: 'follower', serving: false, commit: 0, told: 0, applied: 0 });
      state.checked = null;
    },

    wrote(member, write) {
      const state = at(member);
      const { written } = state.shadow;
      const { truncateAfter } = write;
      if (write.forget === true) {
        rule(
          'only a damaged log is forgotten',
          state.hasDamagedSnapshots || state.lost !== null,
          () => `${who(member)} forgets its log, but it was not damaged`,
        );
        state.lost ??= [...state.shadow.durable.entries];
      }
      if (write.compactTo !== undefined) committed.compacting(member, write.compactTo);
      if (truncateAfter !== undefined) committed.cutting(member, truncateAfter);
      rule(
        'written terms never decrease',
        write.hard === undefined || write.hard.term >= written.hard.term,
        () => `${who(member)} writes term ${write.hard?.term} after ${written.hard.term}`,
      );
      const added = state.shadow.write(write);
      const first = written.entries.length - added.length + 1;
      added.forEach((entry, n) => {
        matching.note(() => who(member), first + n, entry, written.entries[first + n - 2]?.term ?? 0);
        rule(
          'terms never decrease along a log',
          entry.term >= (written.entries[first + n - 2]?.term ?? 0),
          () => `${who(member)} writes entry ${first + n} of term ${entry.term} behind a newer term`,
        );
      });
      trace.note(
        'write',
        member,
        number,
        written.hard.term,
        truncateAfter,
        added.length === 0 ? -1 : first,
        written.entries.length,
      );
    },

    ...recordLosses(checked),

    vouchedFor(member) {
      if (at(member).lost !== null) roleRules.repaired(member);
      at(member).lost = null;
      quorums.vouchedFor(member);
    },

    mayBeUncertain: (member) => at(member).suspect || at(member).hasDamagedSnapshots || at(member).lost !== null,

    isUncertain: (member) => at(member).lost !== null,

    configurations: committed.configurations,

    members: committed.members,

    synced(member) {
      at(member).shadow.synced();
      trace.note('synced', member, number, at(member).shadow.durable.entries.length);
    },

    sent(member, message) {
      roleRules.sent(member, message);
      quorums.sent(member, message);
    },

    applied(member, entries, status) {
      const state = at(member);
      const last = entries.at(-1);
      if (last === undefined) throw new Violation('apply', `${who(member)} applies an empty list`);
      if (last.index > history.length) committed.learn(member, status.commit, status.term);
      for (const entry of entries) {
        rule(
          'entries are applied in order, each once',
          entry.index === state.applied + 1,
          () => `${who(member)} applies ${entry.index} after ${state.applied}`,
        );
        const there = history.entry(entry.index);
        const same = there !== undefined && there.term === entry.term && there.print === fingerprint(entry);
        rule(
          'state machine safety',
          same,
          () =>
            `${who(member)} applies another entry ${entry.index} (term ${entry.term}) than the committed one (term ${there?.term})`,
        );
        state.applied = entry.index;
      }
      trace.note('apply', member, number, entries[0]?.index, last.index);
    },

    restored(member, index, fold, position) {
      const state = at(member);
      rule(
        'a snapshot matches the committed entries',
        committed.foldAt(index) === fold && position <= index,
        () => `${who(member)} takes over a state that reaches ${index}, and is not what entries up to there make`,
      );
      rule(
        'the applied index never decreases',
        position >= state.applied,
        () => `${who(member)} goes back to ${position} from ${state.applied}`,
      );
      state.applied = position;
      trace.note('restore', member, number, index, position);
    },

    turned(member, status) {
      const state = at(member);
      quorums.turned(member, status);
      const { changes } = state.shadow;
      // Skip the checks if neither the status nor the log has changed since the last ones.
      if (status === state.checked && changes === state.checkedChanges) return;
      state.checked = status;
      state.checkedChanges = changes;
      const { term, role, commit, applied, lastIndex, serving } = status;
      rule('terms never decrease', term >= state.term, () => `${who(member)}: term ${term} after ${state.term}`);
      rule(
        'the commit index never decreases',
        commit >= state.commit,
        () => `${who(member)}: commit ${commit} after ${state.commit}`,
      );
      rule(
        'the applied index never decreases',
        applied >= state.told,
        () => `${who(member)}: applied ${applied} after ${state.told}`,
      );
      rule(
        'applied ≤ committed ≤ last',
        applied <= commit && commit <= lastIndex,
        () => `${who(member)}: applied ${applied}, committed ${commit}, last ${lastIndex}`,
      );
      if (checksDurability) {
        const { written } = state.shadow;
        rule(
          'the log matches the chart',
          written.entries.length === lastIndex && written.hard.term === term,
          () =>
            `${who(member)}: the chart is at term ${term} with ${lastIndex} entries, written are term ${written.hard.term} and ${written.entries.length} entries`,
        );
      }
      if (role === 'leader' && (state.role !== 'leader' || state.term !== term)) roleRules.led(member, term);
      if (commit > state.commit) committed.learn(member, commit, term);
      if (role !== state.role || term !== state.term || serving !== state.serving) {
        trace.note('role', member, number, ROLES.indexOf(role), term, serving ? 1 : 0);
      }
      state.term = term;
      state.role = role;
      state.serving = serving;
      state.commit = commit;
      state.told = applied;
    },

    answered(member, read) {
      const { applied } = at(member);
      rule(
        'reads see all acknowledged writes',
        applied >= read.floor,
        () =>
          `${who(member)} answers a read at ${applied}; when the read began, ${read.floor} was acknowledged or read`,
      );
      history.answered(read, applied);
      quorums.answered(member, read);
    },

    history,
    pendingWrites: (member) => at(member).shadow.pending(),
    appliedBy: (member) => at(member).applied,
  };
}

const ROLES: readonly RaftStatus['role'][] = [
  'follower',
  'preCandidate',
  'candidate',
  'leader',
  'learner',
  'removed',
  'storageUncertain',
];
