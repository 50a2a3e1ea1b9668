// The entries of one group that are in memory: an array of slots by index. Entries are added at one end, and mostly leave at the other.
import { AssertionError } from '../../../../core/base/assert.ts';
import type { LogIndex } from '../../../../core/base/ids.ts';
import type { LogEntry } from './log-store.ts';

export interface CachedEntries {
  get(index: LogIndex): LogEntry | undefined;
  /** Adds an entry with a higher index than all others. */
  push(entry: LogEntry): void;
  /** Removes this entry. Ignored if another one is in its place. */
  drop(entry: LogEntry): void;
  dropThrough(index: LogIndex): void;
  cutAfter(index: LogIndex): void;
  keep(stays: (index: LogIndex) => boolean): void;
}

export function createCachedEntries(): CachedEntries {
  let slots: (LogEntry | undefined)[] = [];
  /** The log index of the first slot. The slots before `head` are empty. */
  let base: LogIndex = 1;
  let head = 0;

  function trim(): void {
    while (head < slots.length && slots[head] === undefined) head++;
    if (head === slots.length) {
      slots = [];
      head = 0;
    } else if (head > 64 && head > slots.length / 2) {
      slots = slots.slice(head);
      base += head;
      head = 0;
    }
  }

  return {
    get: (index) => (index < base ? undefined : slots[index - base]),
    push(entry) {
      if (slots.length === 0) base = entry.index;
      if (entry.index < base + slots.length)
        throw new AssertionError(`entry ${entry.index} must come after the cached entries`);
      while (base + slots.length < entry.index) slots.push(undefined);
      slots.push(entry);
    },
    drop(entry) {
      const at = entry.index - base;
      if (slots[at] !== entry) return;
      slots[at] = undefined;
      if (at === head) trim();
    },
    dropThrough(index) {
      const end = Math.min(slots.length, index - base + 1);
      for (let at = head; at < end; at++) slots[at] = undefined;
      trim();
    },
    cutAfter(index) {
      slots.length = Math.max(0, Math.min(slots.length, index - base + 1));
      head = Math.min(head, slots.length);
      trim();
    },
    keep(stays) {
      for (let at = head; at < slots.length; at++) if (!stays(base + at)) slots[at] = undefined;
      // The next entry may have the index of one that was removed here.
      while (slots.length > 0 && slots.at(-1) === undefined) slots.pop();
      head = Math.min(head, slots.length);
      trim();
    },
  };
}
