// Joins the messages that wait for a stream to another broker. grpc-js sends only about two frames in each turn of the event loop. A busy
// broker has long turns, and makes more than that, so its messages would wait longer and longer.
//
// Invariants
//   1. Messages of one kind keep their order. A message may pass those of other kinds.
//   2. Of the broker's heartbeats, only the newest waits. It says all that the earlier ones did.
import { limits } from '../../../core/base/limits.ts';
import type { PeerMessage } from '../../../streams/envelope.ts';

export interface Waiting {
  message: PeerMessage;
  bytes: number;
}

function joined(earlier: PeerMessage, later: PeerMessage): PeerMessage | null {
  if (earlier.kind === 'raft' && later.kind === 'raft')
    return { kind: 'raft', envelopes: earlier.envelopes.concat(later.envelopes) };
  if (earlier.kind === 'rpc' && later.kind === 'rpc')
    return { kind: 'rpc', messages: earlier.messages.concat(later.messages) };
  return later.kind === 'brokerHeartbeat' ? later : null;
}

/** Without this limit, messages without payload would fill one frame for ever if the peer did not read. */
const PARTS_MAX = 1_000;
const partsOf = (message: PeerMessage): number =>
  message.kind === 'raft' ? message.envelopes.length : message.kind === 'rpc' ? message.messages.length : 1;

/** @param bytes the size of the message's payload. */
export function addToBacklog(backlog: Waiting[], message: PeerMessage, bytes: number): void {
  const last = backlog.findLast((each) => each.message.kind === message.kind);
  const fits = last !== undefined && last.bytes + bytes <= limits.peers.frameBytes && partsOf(last.message) < PARTS_MAX;
  const both = fits ? joined(last.message, message) : null;
  if (last === undefined || both === null) backlog.push({ message, bytes });
  else Object.assign(last, { message: both, bytes: last.bytes + bytes });
}

/** Removes and returns the frames for one gRPC message. */
export function takeBundle(backlog: Waiting[]): Waiting[] {
  const { bundleBytes, bundleFramesMax } = limits.peers;
  let count = 0;
  for (let bytes = 0; count < Math.min(backlog.length, bundleFramesMax) && bytes < bundleBytes; count++)
    bytes += backlog[count]?.bytes ?? 0;
  return backlog.splice(0, count);
}
