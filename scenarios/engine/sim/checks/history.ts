// The history of a group: the committed entries in order, and what clients were told. The member that commits an entry first defines the
// history, and all others are compared with it.
import type { GroupId, LogIndex, Term } from '../../../../src/core/base/ids.ts';
import type { Outcome } from '../../../../src/core/data/cluster/outcome.ts';
import { type AskedRead, createClientHistory } from './client-history.ts';
import type { ShadowEntry } from './log-shadow.ts';
import { rule } from './violation.ts';

export interface History {
  /** The number of committed entries. */
  readonly length: LogIndex;
  /** The number of proposals that were acknowledged to their clients. */
  readonly acknowledged: number;
  entry(index: LogIndex): ShadowEntry | undefined;
  /** Adds the next entry, committed by the leader of `term`. */
  push(entry: ShadowEntry, term: Term): void;
  /** The last index that was committed in this term or an earlier one. */
  committedBy(term: Term): LogIndex;
  proposed(proposal: number): void;
  /** The client has been told the outcome of its proposal. */
  settled(proposal: number, outcome: Outcome<LogIndex>): void;
  /** A read begins. It must see everything acknowledged or read so far. */
  asked(): AskedRead;
  /** The logical time of the last request or response of a client. */
  moment(): number;
  /** The read was answered, and saw everything up to `index`. */
  answered(read: AskedRead, index: LogIndex): void;
  /** Call it at the end of a run. @throws Violation if what the clients saw is not linearizable. */
  checkClients(): void;
}

export function createHistory(group: GroupId): History {
  const entries: ShadowEntry[] = [];
  const committedIn: Term[] = [];
  /** The index of each committed proposal. */
  const places = new Map<number, LogIndex>();
  const clients = createClientHistory(group);
  const open = new Set<number>();
  const refused = new Set<number>();
  let readFloor: LogIndex = 0;

  function place(proposal: number, index: LogIndex): void {
    const before = places.get(proposal);
    rule(
      'a proposal is applied once',
      before === undefined,
      () => `${group}: proposal ${proposal} is committed at ${index}, and was already committed at ${before}`,
    );
    rule(
      'notDone is final',
      !refused.has(proposal),
      () => `${group}: proposal ${proposal} is committed at ${index}, but its client was told that it never would be`,
    );
    places.set(proposal, index);
    clients.committed(proposal, index);
  }

  // No accessors: V8 makes an object literal with a getter slow.
  const history: History & { length: LogIndex; acknowledged: number } = {
    length: 0,
    acknowledged: 0,
    entry: (index) => entries[index - 1],
    push(entry, term) {
      entries.push(entry);
      history.length = entries.length;
      committedIn.push(term);
      if (entry.proposal !== null) place(entry.proposal, entries.length);
    },
    committedBy(term) {
      let through = entries.length;
      while (through > 0 && (committedIn[through - 1] ?? 0) > term) through--;
      return through;
    },
    proposed(proposal) {
      open.add(proposal);
      clients.proposed(proposal);
    },
    settled(proposal, outcome) {
      rule(
        'one outcome',
        open.delete(proposal),
        () => `${group}: proposal ${proposal} has a second outcome, ${outcome.outcome}`,
      );
      const at = places.get(proposal);
      clients.settled(proposal, outcome.outcome);
      if (outcome.outcome === 'done') {
        rule(
          'done is true',
          at === outcome.value,
          () =>
            `${group}: proposal ${proposal} was acknowledged as entry ${outcome.value}, but the history has it at ${at}`,
        );
        history.acknowledged++;
        readFloor = Math.max(readFloor, outcome.value);
      }
      if (outcome.outcome === 'notDone') {
        rule(
          'notDone is true',
          at === undefined,
          () => `${group}: proposal ${proposal} was refused (${outcome.message}), but is committed at ${at}`,
        );
        refused.add(proposal);
      }
    },
    moment: clients.moment,
    asked: () => clients.asked(readFloor),
    answered(read, index) {
      readFloor = Math.max(readFloor, index);
      clients.answered(read, index);
    },
    checkClients: clients.check,
  };
  return history;
}
