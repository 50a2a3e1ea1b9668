// A fake Raft group. The test sets its status, and decides the outcome of proposals.
import { BehaviorSubject } from 'rxjs';
import type { RaftGroup, RaftStatus, StateMachine } from '../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, GroupId, LogIndex } from '../../src/core/base/ids.ts';
import type { Outcome } from '../../src/core/data/cluster/outcome.ts';
import { foundedBy, inForce } from '../../src/machines/raft/membership.ts';

export interface FakeRaft extends RaftGroup {
  become(change: Partial<RaftStatus>): void;
  readonly proposed: { readonly payload: Uint8Array; readonly done: (outcome: Outcome<LogIndex>) => void }[];
  /** Commits and applies the oldest pending proposal. */
  commit(): void;
  /** Applies an entry of another leader. */
  apply(payload: Uint8Array): void;
}

export function createFakeRaft(id: GroupId, members: readonly BrokerId[], machine: StateMachine): FakeRaft {
  const changes = new BehaviorSubject<RaftStatus>({
    role: 'follower',
    term: 1,
    leader: null,
    serving: false,
    commit: 0,
    applied: 0,
    firstIndex: 1,
    lastIndex: 0,
    configuration: inForce(foundedBy(members)),
  });
  const proposed: { payload: Uint8Array; done: (outcome: Outcome<LogIndex>) => void }[] = [];
  let index: LogIndex = 0;
  const apply = (payload: Uint8Array) => {
    index++;
    machine.apply([{ index, term: changes.value.term, kind: 'data', payload }]);
  };
  return {
    id,
    members,
    get status() {
      return changes.value;
    },
    statusChanges: changes,
    become: (change) => changes.next({ ...changes.value, ...change }),
    proposed,
    commit() {
      const next = proposed.shift();
      if (next === undefined) throw new Error('nothing is proposed');
      apply(next.payload);
      next.done({ outcome: 'done', value: index });
    },
    apply,
    propose: (payload, _timeout, done) => void proposed.push({ payload, done }),
    read() {},
    beat() {},
    keepsUp: () => false,
    claimTo: () => null,
    follows: () => false,
    linkSilent() {},
    peerClosed() {},
    peerOpened() {},
    snapshot() {},
    changeMembership() {},
    transfer() {},
    trust() {},
    distrust() {},
    compact() {},
    stop() {
      for (const { done } of proposed.splice(0)) done({ outcome: 'unknown', message: 'stopped' });
    },
  };
}
