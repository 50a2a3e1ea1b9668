// Collects the messages for each peer during one turn of the event loop, and sends them together.
//
// Invariants
//   1. Messages leave at the end of the turn, in order: one frame per peer, or several if they exceed limits.peers.frameBytes.
//   2. At most limits.peers.outboxBytesMax wait for one peer, unless its first message is larger. Messages beyond that are dropped, as a
//      network may do. The senders retry.
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface Outbox<Message> {
  add(to: BrokerId, message: Message): void;
  /** The number of messages dropped by invariant 2. */
  readonly dropped: number;
}

interface Waiting<Message> {
  messages: Message[];
  bytes: number;
}

const { frameBytes, outboxBytesMax } = limits.peers;

/** @param bytesOf the payload size of a message. Messages without payload are never dropped. */
export function createOutbox<Message>(
  clock: Clock,
  bytesOf: (message: Message) => number,
  send: (to: BrokerId, messages: readonly Message[]) => void,
): Outbox<Message> {
  const waiting = new Map<BrokerId, Waiting<Message>>();
  let dropped = 0;

  function flush(): void {
    const leaving = [...waiting];
    waiting.clear();
    for (const [to, { messages }] of leaving) for (const frame of frames(messages)) send(to, frame);
  }

  function* frames(messages: readonly Message[]): Generator<readonly Message[]> {
    let frame: Message[] = [];
    let bytes = 0;
    for (const message of messages) {
      if (frame.length > 0 && bytes + bytesOf(message) > frameBytes) {
        yield frame;
        frame = [];
        bytes = 0;
      }
      frame.push(message);
      bytes += bytesOf(message);
    }
    if (frame.length > 0) yield frame;
  }

  return {
    add(to, message) {
      const bytes = bytesOf(message);
      const before = waiting.get(to);
      if (before !== undefined && bytes > 0 && before.bytes + bytes > outboxBytesMax) {
        dropped++;
        return;
      }
      if (waiting.size === 0) clock.defer(flush);
      if (before === undefined) waiting.set(to, { messages: [message], bytes });
      else {
        before.messages.push(message);
        before.bytes += bytes;
      }
    },
    get dropped() {
      return dropped;
    },
  };
}
