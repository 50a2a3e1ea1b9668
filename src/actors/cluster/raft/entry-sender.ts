// Adds entries from the log to append messages. Recent entries are in memory; older ones are read from disk first.
//
// Invariants
//   1. Append messages to one peer leave in the order in which they were requested.
//   2. A message is sent only while this member still leads the same term.
//   3. The statechart is told of messages that were shortened to the byte limit, or are larger than their share of the limit for
//      unacknowledged bytes. Until it has handled a shortened one, later messages to this peer are dropped: they would leave a gap,
//      and be rejected.
import type { BrokerId, GroupId, LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Append } from '../../../machines/raft/messages.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';

export interface EntrySender {
  send(message: Append): void;
  /** Call this when the statechart has handled the last `onSent` for this peer. */
  resume(peer: BrokerId): void;
  stop(): void;
}

export interface EntrySenderPorts {
  readonly group: GroupId;
  readonly log: LogStore;
  readonly out: (envelope: RaftEnvelope) => void;
  readonly isCurrent: (message: Append) => boolean;
  /** Called when a shortened or large message was sent (invariant 3). It ends at `lastIndex`, with `bytes` of payload. */
  readonly onSent: (message: Append, lastIndex: LogIndex, bytes: number) => void;
  readonly onError: (error: Error) => void;
}

/** Smaller messages need not be reported: the limit on the number of messages bounds their total size. */
const LARGE_BYTES = limits.raft.inflightBytesMax / limits.raft.inflightMax;

interface PeerQueue {
  waiting: Append[];
  reading: boolean;
  /** True if a message was shortened, and the statechart has not handled that yet. */
  shortened: boolean;
}

export function createEntrySender(ports: EntrySenderPorts): EntrySender {
  const { group, log, out, isCurrent, onSent, onError } = ports;
  const queues = new Map<BrokerId, PeerQueue>();
  let stopped = false;

  function queueTo(peer: BrokerId): PeerQueue {
    let queue = queues.get(peer);
    if (queue === undefined) {
      queue = { waiting: [], reading: false, shortened: false };
      queues.set(peer, queue);
    }
    return queue;
  }

  function pump(queue: PeerQueue): void {
    while (!queue.reading) {
      const message = queue.waiting.shift();
      if (message === undefined) return;
      // Skip messages that are out of date, such as those of an earlier term.
      if (!isCurrent(message)) continue;
      read(queue, message);
    }
  }

  function read(queue: PeerQueue, message: Append): void {
    queue.reading = true;
    let hasReturned = false;
    log.read(group, message.prevIndex + 1, message.lastIndex, limits.raft.appendBytesMax, (error, entries) => {
      const isAsync = hasReturned;
      queue.reading = false;
      if (stopped) return;
      if (error !== null) {
        onError(error);
        return;
      }
      if (isCurrent(message)) sendWith(queue, message, entries);
      if (isAsync) pump(queue);
    });
    hasReturned = true;
  }

  function sendWith(queue: PeerQueue, message: Append, entries: readonly LogEntry[]): void {
    const lastIndex = message.prevIndex + entries.length;
    let bytes = 0;
    for (const { payload } of entries) bytes += payload.length;
    const isShortened = lastIndex < message.lastIndex;
    const runs = isShortened ? message.runs.filter(({ first }) => first <= lastIndex) : message.runs;
    const { from, to, term, prevIndex, prevTerm, commit } = message;
    const sized = { type: 'append', from, to, term, prevIndex, prevTerm, lastIndex, runs, commit, bytes } as const;
    out({ group, message: sized, entries });
    if (isShortened) {
      queue.shortened = true;
      queue.waiting = [];
    }
    if (isShortened || bytes > LARGE_BYTES) onSent(message, lastIndex, bytes);
  }

  return {
    send(message) {
      const queue = queueTo(message.to);
      if (queue.shortened) return;
      queue.waiting.push(message);
      pump(queue);
    },
    resume(peer) {
      queueTo(peer).shortened = false;
    },
    stop() {
      stopped = true;
      queues.clear();
    },
  };
}
