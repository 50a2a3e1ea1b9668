// The requests and responses of the clients of one group, as operations on registers. A proposal writes its own number to one of a few keys.
// A read returns the newest value of a key that was applied at the member that answered. At the end of a run, the history must be
// linearizable. The value of a read is looked up in the committed entries, at the index that the member had applied.
import type { GroupId, LogIndex } from '../../../../src/core/base/ids.ts';
import type { Outcome } from '../../../../src/core/data/cluster/outcome.ts';
import { describeContradiction, findContradiction, type Operation } from './linearizable.ts';
import { rule } from './violation.ts';

const KEYS = 3;
const keyOf = (number: number): number => number % KEYS;

export interface AskedRead {
  readonly key: number;
  /** The logical time of the request. */
  readonly call: number;
  /** The highest index that was acknowledged or read before the request. */
  readonly floor: LogIndex;
}

export interface ClientHistory {
  proposed(proposal: number): void;
  /** The client has been told the outcome of its proposal. */
  settled(proposal: number, outcome: Outcome<LogIndex>['outcome']): void;
  asked(floor: LogIndex): AskedRead;
  /** The logical time of the last request or response. */
  moment(): number;
  /** @param index the applied index of the member that answered. */
  answered(read: AskedRead, index: LogIndex): void;
  /** A proposal was committed at this index. */
  committed(proposal: number, index: LogIndex): void;
  /** @throws Violation if the history is not linearizable. */
  check(): void;
}

export function createClientHistory(group: GroupId): ClientHistory {
  const writes = new Map<number, Operation>();
  const reads: Operation[] = [];
  /** The committed writes of each key, in order. */
  const registers: { readonly index: LogIndex; readonly value: number }[][] = Array.from({ length: KEYS }, () => []);
  let moment = 0;
  let nextRead = 0;

  return {
    proposed(proposal) {
      const unknown = Number.POSITIVE_INFINITY;
      writes.set(proposal, { key: keyOf(proposal), type: 'write', value: proposal, call: ++moment, end: unknown });
    },
    settled(proposal, outcome) {
      const write = writes.get(proposal);
      if (write === undefined || outcome === 'unknown') return;
      if (outcome === 'done') writes.set(proposal, { ...write, end: ++moment });
      else writes.delete(proposal);
    },
    moment: () => moment,
    asked: (floor) => ({ key: keyOf(nextRead++), call: ++moment, floor }),
    answered({ key, call }, index) {
      const value = registers[key]?.findLast((write) => write.index <= index)?.value ?? 0;
      reads.push({ key, type: 'read', value, call, end: ++moment });
    },
    committed(proposal, index) {
      registers[keyOf(proposal)]?.push({ index, value: proposal });
    },
    check() {
      const contradiction = findContradiction([...writes.values(), ...reads]);
      rule('client histories are linearizable', contradiction === null, () =>
        contradiction === null ? '' : `${group}: ${describeContradiction(contradiction)}`,
      );
    },
  };
}
