// Tells the checker of a group what has happened to the disks of its members.
import type { CheckedGroup, CheckedMember } from './checked-member.ts';
import { rule } from './violation.ts';

export interface Losses {
  /** The disk of a member was replaced by an empty one. It may have acknowledged anything before. */
  wiped(member: number): void;
  /** The log of a member was damaged. */
  corrupted(member: number): void;
  /** The snapshots of a member were damaged. Any later start may find that none of them can be read. */
  corruptedSnapshots(member: number): void;
  /** The disk of a member was copied. @returns a function to call when it is replaced by that copy. */
  copied(member: number): () => void;
  /** A member has concluded that its disk is an old copy. */
  distrusted(member: number): void;
}

function replaced(state: CheckedMember): void {
  state.lost ??= [...state.shadow.durable.entries];
  state.suspect = false;
  state.hasDamagedSnapshots = false;
  state.mayLackMarks = true;
}

export function recordLosses({ at, who }: CheckedGroup): Losses {
  return {
    wiped(member) {
      replaced(at(member));
      at(member).shadow.damaged({ term: 0, votedFor: null }, 1, []);
    },
    corrupted(member) {
      at(member).suspect = true;
      at(member).mayLackMarks = true;
    },
    corruptedSnapshots(member) {
      at(member).hasDamagedSnapshots = true;
    },
    copied(member) {
      const restore = at(member).shadow.copy();
      return () => {
        replaced(at(member));
        restore();
      };
    },
    distrusted(member) {
      const state = at(member);
      rule(
        'a crash makes no old copy',
        state.mayLackMarks,
        () => `${who(member)} takes its disk for an old copy, but it has lost nothing`,
      );
      state.lost ??= [...state.shadow.durable.entries];
    },
  };
}
