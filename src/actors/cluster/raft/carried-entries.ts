// Keeps the entries of append messages while the statechart handles the event, which has only their indexes and terms.
import { assert, present } from '../../../core/base/assert.ts';
import type { LogIndex } from '../../../core/base/ids.ts';
import type { Append } from '../../../machines/raft/messages.ts';
import type { CarriedEntry } from '../../../streams/envelope.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';

export interface CarriedEntries {
  /** Keeps the entries for as long as the event exists. */
  carry(event: Append, entries: readonly CarriedEntry[]): void;
  /** The entries `first` to `last`, with their terms. */
  take(event: Append, first: LogIndex, last: LogIndex): LogEntry[];
}

export function createCarriedEntries(): CarriedEntries {
  const carried = new WeakMap<Append, readonly CarriedEntry[]>();
  return {
    carry(event, entries) {
      assert(
        entries.length === event.lastIndex - event.prevIndex,
        'an append message holds exactly the entries that it announces',
      );
      carried.set(event, entries);
    },
    take(event, first, last) {
      const all = present(carried.get(event), 'the entries of an append event were kept');
      const entries: LogEntry[] = [];
      let run = 0;
      for (let index = first; index <= last; index++) {
        while ((event.runs[run + 1]?.first ?? Number.POSITIVE_INFINITY) <= index) run++;
        const { kind, payload } = present(all[index - event.prevIndex - 1], () => `entry ${index} is in the message`);
        const { term } = present(event.runs[run], () => `entry ${index} has a term`);
        entries.push({ index, term, kind, payload });
      }
      return entries;
    },
  };
}
