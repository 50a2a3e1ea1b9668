// Accepts streams from other brokers. The first message must be a hello, which is accepted, or refused with a reason.
//
// Invariants
//   1. The number of streams without a hello is limited. More are refused at once.
//   2. The reason for refusing a caller is logged once, not at each attempt.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import type { PeerHello, PeerMessage } from '../../../streams/envelope.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { RefusalReason } from './handshake.ts';
import type { PeerStream } from './peer-stream.ts';
import type { AcceptedPeer } from './peers.ts';

export interface PeerListenerPorts<Link> {
  readonly pendingStreamsMax: number;
  readonly open: (wire: Wire<PeerMessage>, heard: (message: PeerMessage) => void, ended: () => void) => PeerStream;
  readonly refusalFor: (hello: PeerHello) => RefusalReason | null;
  /** Called for accepted hellos. Returns null if the peer only asked this broker to call it back; the stream is then closed. */
  readonly welcome: (stream: PeerStream, hello: PeerHello) => Link | null;
  readonly receive: (link: Link, stream: PeerStream, message: PeerMessage) => void;
  readonly lost: (link: Link, stream: PeerStream) => void;
  readonly warn: (message: string) => void;
}

export interface PeerListener {
  accept(peer: AcceptedPeer): void;
  stop(): void;
}

const NO_HELLO: RefusalReason = { code: 'INVALID_ARGUMENT', reason: 'the first message must be a hello' };

export function createPeerListener<Link>(ports: PeerListenerPorts<Link>): PeerListener {
  const { pendingStreamsMax, open, warn } = ports;
  /** Streams that have not sent a hello yet. */
  const pendingStreams = new Set<PeerStream>();
  /** The last logged reason for each caller. */
  const loggedReasons = new BoundedMap<string, string>(pendingStreamsMax);

  function admit(stream: PeerStream, message: PeerMessage, remoteAddress: string): Link | null {
    pendingStreams.delete(stream);
    if (message.kind !== 'hello') return refuse(stream, remoteAddress, NO_HELLO);
    const refusalReason = ports.refusalFor(message);
    if (refusalReason !== null) return refuse(stream, remoteAddress, refusalReason);
    loggedReasons.delete(callerOf(remoteAddress));
    return ports.welcome(stream, message);
  }

  function refuse(stream: PeerStream, remoteAddress: string, { code, reason }: RefusalReason): null {
    const caller = callerOf(remoteAddress);
    if (loggedReasons.get(caller) !== reason) warn(`refused a peer at ${remoteAddress}: ${reason}`);
    loggedReasons.set(caller, reason);
    stream.send({ kind: 'refusal', code, reason });
    stream.end();
    return null;
  }

  return {
    accept({ wire, remoteAddress }) {
      let link: Link | null = null;
      const stream = open(
        wire,
        (message) => {
          if (link === null) link = admit(stream, message, remoteAddress);
          else ports.receive(link, stream, message);
        },
        () => {
          pendingStreams.delete(stream);
          if (link !== null) ports.lost(link, stream);
        },
      );
      if (pendingStreams.size < pendingStreamsMax) pendingStreams.add(stream);
      else
        refuse(stream, remoteAddress, {
          code: 'RESOURCE_EXHAUSTED',
          reason: `${pendingStreamsMax} other streams are still waiting for a hello`,
        });
    },
    stop() {
      for (const stream of pendingStreams) stream.end();
    },
  };
}

/** Returns the address without the port, which differs for each connection. */
const callerOf = (remoteAddress: string): string => remoteAddress.replace(/:\d+$/, '');
