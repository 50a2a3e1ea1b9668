// The newest entries of all groups, in memory, up to a size and an age. Entries leave in the order in which they were written, whatever their
// group. Entries that are not on disk yet are kept in addition; the limit for proposals bounds them.
import { assert, present } from '../../../../core/base/assert.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { LogEntry } from './log-store.ts';
import type { GroupIndex } from './group-index.ts';

export interface TailCache {
  /** Counts entries that have reached the disk, and evicts those that are too many or too old. */
  add(group: GroupIndex, entries: readonly LogEntry[]): void;
}

/** The memory that an entry uses, apart from its payload. */
const ENTRY_BYTES = 128;

export function createTailCache(bytesMax: number, ageMaxMs: Millis, clock: Clock): TailCache {
  // The entries in order of writing, and the group and time of each; those before `head` have left. Truncated entries stay, and count, until their
  // turn comes. Arrays instead of an object for each entry, because the garbage collector copies long-lived objects twice while
  // everything waits.
  let entries: (LogEntry | undefined)[] = [];
  let groups: (GroupIndex | undefined)[] = [];
  let times: Millis[] = [];
  let head = 0;
  let bytes = 0;

  function evict(now: Millis): void {
    while (head < entries.length && (bytes > bytesMax || now - (times[head] ?? now) > ageMaxMs)) {
      const entry = present(entries[head], 'head must point to an entry');
      groups[head]?.cached.drop(entry);
      bytes -= entry.payload.length + ENTRY_BYTES;
      entries[head] = undefined;
      groups[head] = undefined;
      head++;
    }
    assert(bytes >= 0, 'the cached bytes cannot be negative');
    if (head > 1024 && head > entries.length / 2) {
      entries = entries.slice(head);
      groups = groups.slice(head);
      times = times.slice(head);
      head = 0;
    }
  }

  return {
    add(group, added) {
      const now = clock.monotonic();
      for (const entry of added) {
        entries.push(entry);
        groups.push(group);
        times.push(now);
        bytes += entry.payload.length + ENTRY_BYTES;
      }
      evict(now);
    },
  };
}
