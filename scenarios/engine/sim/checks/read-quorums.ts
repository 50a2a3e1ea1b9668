// The quorum behind each read (Ongaro's dissertation, §6.4). An answer must include everything that was acknowledged before the read was
// asked. A leader can promise that only if a quorum has answered its heartbeats since then: otherwise another leader may have been
// elected, and may have committed more.
//
//   client asks ─▶ a quorum answers heartbeats of the leader ─▶ the leader names an index ─▶ client is answered
import type { RaftStatus } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, Term } from '../../../../src/core/base/ids.ts';
import type { RaftMessage } from '../../../../src/machines/raft/messages.ts';
import type { CheckedGroup } from './checked-member.ts';
import type { AskedRead } from './client-history.ts';
import { reachedByQuorum } from './quorums.ts';
import { rule } from './violation.ts';

export interface ReadQuorums {
  /** The member has restarted. */
  started(member: number): void;
  sent(member: number, message: RaftMessage): void;
  /** A leader has vouched for the member: after a loss on its disk, it counts again (src/machines/raft/repair.ts). */
  vouchedFor(member: number): void;
  answered(member: number, read: AskedRead): void;
  /** After each turn (one callback) of a member. @throws Violation when it answered a read that no quorum has confirmed. */
  turned(member: number, status: RaftStatus): void;
}

interface MemberState {
  /** The last term that it led, and when each follower last answered one of its heartbeats. */
  term: Term;
  heard: Map<BrokerId, number>;
  /** The same for followers that may have lost entries or votes. These answers count once a leader has vouched for the follower. */
  uncertain: Map<BrokerId, number>;
  /** A quorum has confirmed the leader at this logical time or later, so reads that began by then may be answered. */
  confirmedAt: number;
  /** In the current turn: the members that it told the index of a read, and the reads that it answered. */
  told: number[];
  answered: AskedRead[];
}

/** @param moment returns the logical time: a counter that orders the requests and responses of clients. */
export function createReadQuorums({ names, who }: CheckedGroup, moment: () => number): ReadQuorums {
  const members = names.map(
    (): MemberState => ({ term: 0, heard: new Map(), uncertain: new Map(), confirmedAt: 0, told: [], answered: [] }),
  );
  const at = (member: number): MemberState => members[member] as MemberState;

  function leads(leader: MemberState, term: Term): void {
    if (term <= leader.term) return;
    leader.term = term;
    leader.heard.clear();
    leader.uncertain.clear();
  }

  return {
    started(member) {
      Object.assign(at(member), { told: [], answered: [] });
    },
    sent(member, message) {
      if (message.type === 'readIndexReply' && message.index !== null) at(member).told.push(names.indexOf(message.to));
      if (message.type !== 'heartbeatReply') return;
      const leader = at(names.indexOf(message.to));
      leads(leader, message.term);
      if (message.term !== leader.term) return;
      const replies = message.uncertain === undefined ? leader.heard : leader.uncertain;
      replies.set(message.from, moment());
    },
    vouchedFor(member) {
      const name = names[member] as BrokerId;
      for (const { heard, uncertain } of members) {
        const repliedAt = uncertain.get(name);
        // The member may have answered again while the record of its repair was being written.
        if (repliedAt !== undefined) heard.set(name, Math.max(repliedAt, heard.get(name) ?? 0));
        uncertain.delete(name);
      }
    },
    answered(member, read) {
      at(member).answered.push(read);
    },
    turned(member, { role, term, configuration }) {
      const state = at(member);
      if (role === 'leader') leads(state, term);
      if (term === state.term) {
        const confirmedAt = reachedByQuorum(configuration.configuration, (voter) =>
          voter === names[member] ? moment() : (state.heard.get(voter) ?? 0),
        );
        state.confirmedAt = Math.max(state.confirmedAt, confirmedAt);
      }
      for (const other of state.told) at(other).confirmedAt = Math.max(at(other).confirmedAt, state.confirmedAt);
      for (const { call } of state.answered)
        rule(
          'a quorum confirms each read',
          state.confirmedAt >= call,
          () => `${who(member)} answers a read, but no quorum has answered its leader's heartbeats since it was asked`,
        );
      if (state.told.length > 0) state.told = [];
      if (state.answered.length > 0) state.answered = [];
    },
  };
}
