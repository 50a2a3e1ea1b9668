// The log matching property (Ongaro's dissertation, §3.5): if two logs have an entry with the same index and term, they are equal up to
// there. By induction it is enough to check that all such entries have the same contents and the same previous term.
import type { LogIndex, Term } from '../../../../src/core/base/ids.ts';
import type { ShadowEntry } from './log-shadow.ts';
import { rule } from './violation.ts';

export interface LogMatching {
  /** Checks a written entry. @param who the writer, for the message. @param previous the term of the entry before it. */
  note(who: () => string, index: LogIndex, entry: ShadowEntry, previous: Term): void;
}

export function createLogMatching(): LogMatching {
  const byTerm = new Map<Term, Map<LogIndex, { readonly print: number; readonly previous: Term }>>();
  return {
    note(who, index, { term, print }, previous) {
      let ofTerm = byTerm.get(term);
      if (ofTerm === undefined) {
        ofTerm = new Map();
        byTerm.set(term, ofTerm);
      }
      const other = ofTerm.get(index);
      if (other === undefined) ofTerm.set(index, { print, previous });
      else {
        rule(
          'log matching',
          other.print === print && other.previous === previous,
          () => `${who()} writes another entry ${index} of term ${term} than was written before`,
        );
      }
    },
  };
}
