// Connects brokers over gRPC, with one link for each pair (peer-lanes.ts).
//
// grpc-js buffers messages that the stream cannot send yet. Above a limit, Raft messages and rows are dropped, so that a peer that does not
// read cannot use up the memory. The senders retry both.
import { lookup } from 'node:dns';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import { type Observable, Subject } from 'rxjs';
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { entryBytes, type PeerMessage, rowBytes } from '../../../streams/envelope.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { AcceptedPeer, PeerTransport } from '../../cluster/peers/peers.ts';
import { type Credentials, noCredentials } from '../credentials.ts';
import { addToBacklog, takeBundle, type Waiting } from './frame-backlog.ts';
import { wireOverStream } from './grpc-wire.ts';
import { decodePeerMessage, encodePeerMessage } from './peer-codec.ts';
import { acceptLanes, dialLanes, type Lanes, type PeerServerStream } from './peer-lanes.ts';

type FullFrame = vedette.v1.PeerFrame;
export type PulseStream = ServerDuplexStream<vedette.v1.IPulse, vedette.v1.IPulse>;

const { waitingFramesMax, waitingBytesMax } = limits.peers;

/** Frames that grpc-js is given at a time, if the peer reads no bundles. Further messages wait in a backlog, where they are joined. */
const WRITING_MAX = 3;
const LOOKUP_AGAIN_MS = 10_000;

export interface GrpcPeers extends PeerTransport {
  /** Called by the server when a peer opened a stream. */
  accept(stream: PeerServerStream): void;
  readonly pulses: Observable<BrokerId>;
  acceptPulses(stream: PulseStream): void;
  /** The server cannot stop while these streams are open. */
  endPulses(): void;
  /** True if this broker has dialled another one at this IP address. */
  isBroker(ip: string): boolean;
  /** The number of messages dropped because a peer did not read. */
  readonly dropped: number;
}

function receivePulses(): Pick<GrpcPeers, 'pulses' | 'acceptPulses' | 'endPulses'> {
  const pulses = new Subject<BrokerId>();
  const streams = new Set<PulseStream>();
  return {
    pulses,
    acceptPulses(stream) {
      streams.add(stream);
      stream.on('data', ({ brokerId }: vedette.v1.IPulse) => pulses.next(brokerId as BrokerId));
      stream.on('end', () => stream.end());
      for (const event of ['close', 'error']) stream.on(event, () => streams.delete(stream));
    },
    endPulses: () => streams.forEach((stream) => stream.end()),
  };
}

export function createGrpcPeers(self: BrokerId, credentials: Credentials = noCredentials): GrpcPeers {
  const accepted = new Subject<AcceptedPeer>();
  /** The IP addresses of each address that was dialled. */
  const ips = new Map<string, readonly string[]>();
  const lookedUpLately = new Set<string>();
  const lanesOf = acceptLanes();
  let dropped = 0;

  function noteDialled(address: string): void {
    if (lookedUpLately.has(address)) return;
    lookedUpLately.add(address);
    lookup(splitAddress(address).host, { all: true }, (error, found) => {
      if (error === null)
        ips.set(
          address,
          found.map((each) => each.address),
        );
      setTimeout(() => lookedUpLately.delete(address), LOOKUP_AGAIN_MS).unref();
    });
  }

  function wireOver(lanes: Lanes): Wire<PeerMessage> {
    let peer: BrokerId | '' = '';
    /** The bytes in the backlog, and those that grpc-js is buffering. */
    let waitingBytes = 0;
    let writing = 0;
    const backlog: Waiting[] = [];

    function writeNext(): void {
      if (writing >= (lanes.mayBundle ? 1 : WRITING_MAX) || backlog.length === 0 || !lanes.out.writable) return;
      const taken = lanes.mayBundle ? takeBundle(backlog) : backlog.splice(0, 1);
      const bundle = taken.map(({ message }) => encodePeerMessage(message));
      writing++;
      lanes.out.write((bundle.length === 1 && bundle[0]) || { bundle }, () => {
        writing--;
        for (const { bytes } of taken) waitingBytes -= bytes;
        writeNext();
      });
    }

    return wireOverStream<PeerMessage, FullFrame>(lanes, {
      closed: () => lanes.release(),
      flush() {
        for (const { message } of backlog.splice(0)) lanes.out.write(encodePeerMessage(message));
      },
      decode(frame) {
        const message = decodePeerMessage(frame, peer, self);
        if (message?.kind === 'hello') peer = message.broker;
        return message;
      },
      isShared: ({ kind }) => peer !== '' && kind !== 'hello',
      send(message) {
        const payload = payloadBytes(message);
        const isFull =
          backlog.length > waitingFramesMax || (waitingBytes > 0 && waitingBytes + payload > waitingBytesMax);
        const sent = isFull ? withoutPayload(message) : message;
        if (sent !== message) dropped++;
        if (sent === null) return;
        const bytes = sent === message ? payload : 0;
        waitingBytes += bytes;
        addToBacklog(backlog, sent, bytes);
        writeNext();
      },
    });
  }

  return {
    ...receivePulses(),
    accepted,
    get dropped() {
      return dropped;
    },
    accept(stream) {
      const lanes = lanesOf(stream);
      if (lanes !== null) accepted.next({ remoteAddress: stream.getPeer(), wire: wireOver(lanes) });
    },
    isBroker: (ip) => [...ips.values()].some((known) => known.includes(ip.replace(/^::ffff:/, ''))),
    dial(address) {
      noteDialled(address);
      return wireOver(dialLanes(address, credentials));
    },
  };
}

function payloadBytes(message: PeerMessage): number {
  if (message.kind === 'raft') return message.envelopes.reduce((sum, envelope) => sum + entryBytes(envelope), 0);
  return message.kind === 'rpc' ? message.messages.reduce((sum, rpc) => sum + rowBytes(rpc), 0) : 0;
}

/** The part of a message that is sent even if the peer does not read; null if there is none. */
function withoutPayload(message: PeerMessage): PeerMessage | null {
  if (message.kind === 'raft') return null;
  if (message.kind !== 'rpc') return message;
  const messages = message.messages.filter((rpc) => rowBytes(rpc) === 0);
  if (messages.length === message.messages.length) return message;
  return messages.length === 0 ? null : { kind: 'rpc', messages };
}
