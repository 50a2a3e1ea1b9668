// Tracks which writes are on disk. Holds back messages until the writes before them are durable, and reports the last durable entry.
//
// Invariants
//   1. A message is sent once all writes requested before it are durable. Messages leave in the order in which they were given. If the
//      disk takes no writes for long, the oldest messages are dropped.
//   2. An entry is reported as durable only if it was not truncated after its write was requested. Otherwise a later write of the
//      same index may still be in progress.
import type { LogIndex, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';

export interface DurableEntry {
  readonly index: LogIndex;
  readonly term: Term;
}

export interface Durability {
  /** Registers a write. @param last the last entry of the log after it; null if it changes no entries. @returns the number of the write. */
  addWrite(last: DurableEntry | null): number;
  /** The next write replaces or removes the entries after this index. So earlier writes of them are no longer reported as durable. */
  forgetAfter(after: LogIndex): void;
  /**
   * This write and all earlier ones are durable: sends the messages that waited for them. Returns the last durable entry if it is new.
   */
  synced(write: number): DurableEntry | null;
  /** Sends the message when all writes so far are durable; at once if they are. */
  sendAfterSync(envelope: RaftEnvelope): void;
}

export function createDurability(out: (envelope: RaftEnvelope) => void): Durability {
  let lastWrite = 0;
  let lastDurable = 0;
  const ends = new Map<number, DurableEntry>();
  let waiting: { readonly write: number; readonly envelope: RaftEnvelope }[] = [];

  function release(): void {
    const first = waiting.findIndex(({ write }) => write > lastDurable);
    const released = first === -1 ? waiting : waiting.slice(0, first);
    waiting = first === -1 ? [] : waiting.slice(first);
    for (const { envelope } of released) out(envelope);
  }

  return {
    addWrite(last) {
      lastWrite++;
      if (last !== null) ends.set(lastWrite, last);
      return lastWrite;
    },
    forgetAfter(after) {
      for (const [write, { index }] of ends) if (index > after) ends.delete(write);
    },
    synced(write) {
      lastDurable = write;
      release();
      const end = ends.get(write) ?? null;
      ends.delete(write);
      return end;
    },
    sendAfterSync(envelope) {
      if (lastDurable === lastWrite) return out(envelope);
      if (waiting.length >= limits.raft.unsyncedMessagesMax) waiting.shift();
      waiting.push({ write: lastWrite, envelope });
    },
  };
}
