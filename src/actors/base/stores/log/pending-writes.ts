// Writes that are not in the group index yet. The next batch needs only their headers, which are made at once. The rest is added to the
// index while the disk is busy, or as soon as somebody reads it.
//
// Invariant: writes are added to the index in order, and all of them before the index is used or changed in any other way.
import { AssertionError, present } from '../../../../core/base/assert.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import type { EntryHeader } from '../../../../core/data/raft-log/log-records.ts';
import type { LogEntry } from './log-store.ts';
import type { PendingWrite } from './batch-writer.ts';
import { type GroupIndex, KIND_NUMBERS, stateOf } from './group-index.ts';

export interface UnindexedWrite extends PendingWrite {
  readonly index: GroupIndex;
  /** The headers of its entries. */
  readonly headers: readonly EntryHeader[];
  /** The serial of its first entry (see entry-places.ts), once it is in the index. */
  serial: number;
  /** The write removes entries from the log. */
  readonly shrinks: boolean;
}

export interface PendingWrites {
  /** Makes the headers of new entries. @throws AssertionError if the entries do not follow the ones before. */
  headersOf(index: GroupIndex, entries: readonly LogEntry[]): EntryHeader[];
  /** Adds a write. Call `headersOf` for its entries first. */
  add(write: UnindexedWrite): void;
  /** Brings the index up to date, and sets `state` of all writes added so far. */
  updateIndex(): void;
}

export function createPendingWrites(crc32c: Crc32c): PendingWrites {
  let pending: UnindexedWrite[] = [];
  /** The index of the next entry. */
  let nextIndex = 0;

  function headerOf({ index, term, kind, payload }: LogEntry): EntryHeader {
    if (index !== nextIndex) throw new AssertionError(`the next entry must have index ${nextIndex}, not ${index}`);
    nextIndex++;
    return { term, kind: KIND_NUMBERS[kind], bytes: payload.length, crc: crc32c(payload) };
  }

  return {
    headersOf(index, entries) {
      nextIndex = index.view.lastIndex + index.pending + 1;
      const headers = entries.map(headerOf);
      index.pending += entries.length;
      return headers;
    },
    add(write) {
      pending.push(write);
    },
    updateIndex() {
      if (pending.length === 0) return;
      const writes = pending;
      pending = [];
      for (const write of writes) {
        const { index, entries, headers } = write;
        for (let e = 0; e < entries.length; e++) {
          const serial = index.append(present(entries[e], 'the loop ends at the last entry'), headers[e]?.crc ?? 0);
          if (e === 0) write.serial = serial;
        }
        index.pending -= entries.length;
        write.state = stateOf(index);
      }
    },
  };
}
