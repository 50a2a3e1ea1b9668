// Finds the log entry for a time. It remembers the timestamps of some entries, called marks. The longer the log, the further apart they are.
import type { LogIndex, Millis } from '../../../../core/base/ids.ts';

export interface StampIndex {
  /** Notes the timestamp of an entry. Timestamps decrease only after a clock was wrong. */
  note(index: LogIndex, stampMs: Millis): void;
  /** An entry at or shortly before the first one with a timestamp of at least `stampMs`. */
  atOrBefore(stampMs: Millis): LogIndex;
  /** Removes marks that are not needed to find entries from `first` on. */
  forgetBefore(first: LogIndex): void;
  readonly marks: readonly Stamp[];
  replace(marks: readonly Stamp[]): void;
}

export interface Stamp {
  readonly index: LogIndex;
  readonly stampMs: Millis;
}

/**
 * @param firstSpacing the number of entries between two marks at the beginning.
 * @param marksMax at this number of marks, every second one is dropped, and the spacing is doubled.
 */
export function createStampIndex(firstSpacing: number, marksMax: number): StampIndex {
  let marks: Stamp[] = [];
  let spacing = firstSpacing;
  let sinceLastMark = 0;
  return {
    note(index, stampMs) {
      if (marks.length > 0 && ++sinceLastMark < spacing) return;
      sinceLastMark = 0;
      marks.push({ index, stampMs });
      if (marks.length < marksMax) return;
      marks = marks.filter((_, at) => at % 2 === 0);
      spacing *= 2;
    },
    forgetBefore(first) {
      const later = marks.findIndex(({ index }) => index > first);
      // Entries between two marks are found from the earlier one.
      marks = marks.slice(Math.max(0, (later < 0 ? marks.length : later) - 1));
    },
    get marks() {
      return marks;
    },
    replace(others) {
      marks = [...others];
      sinceLastMark = 0;
    },
    atOrBefore(stampMs) {
      // The marks may be out of order. Then the first match makes a reader get too many entries rather than too few.
      const found = marks.findIndex((mark) => mark.stampMs >= stampMs);
      return marks[(found < 0 ? marks.length : found) - 1]?.index ?? marks[0]?.index ?? 1;
    },
  };
}
