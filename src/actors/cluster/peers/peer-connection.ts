// The streams of the link to one other broker (peer-link.ts). The connection is the stream that carries all messages, whichever side has
// opened it. A knock is a short stream that only exchanges hellos, and so asks the peer to dial.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { PeerHello, PeerMessage } from '../../../streams/envelope.ts';
import type { RefusalReason } from './handshake.ts';
import type { PeerHellos } from './peer-hellos.ts';
import { openPeerStream, type PeerStream, type PeerStreamPorts } from './peer-stream.ts';
import type { PeersPorts } from './peers.ts';

export interface PeerConnectionPorts extends Pick<PeersPorts, 'clock' | 'transport' | 'warn'> {
  readonly id: BrokerId;
  readonly grpcAddress: string;
  /** The hello of this broker, as of now. */
  readonly hello: () => PeerHello;
  /** Called when the peer refuses this broker's hello. */
  readonly refused: (refusalReason: RefusalReason) => void;
  /** Called with each message of the peer, except for hellos and refusals. */
  readonly received: (message: PeerMessage) => void;
  /** Called when the state of the link or the data of the peer has changed. */
  readonly changed: () => void;
}

/** What the streams tell the chart. machines/peer-link.ts describes the events. */
export interface StreamEvents {
  established(): void;
  /** @param reason is empty if this broker has ended the stream, or does not know why it ended. */
  ended(type: 'lost' | 'failed', reason: string): void;
}

interface PeerConnection {
  /** True if there is a stream, and both sides have accepted the other's hello. */
  isOpen(): boolean;
  /** The time since the last message; infinite if the connection is not open. */
  silentMs(): Millis;
  /** Opens a stream, unless there is one. */
  dial(): void;
  /** Takes a stream that the peer has opened, in place of the present one. Its hello is already checked. */
  adopt(stream: PeerStream, hello: PeerHello): void;
  send(message: PeerMessage): void;
  repeatHello(): void;
  receive(stream: PeerStream, message: PeerMessage): void;
  lose(stream: PeerStream, reason?: string): void;
  /** Ends the stream without an event. */
  end(): void;
}

function openStream(
  { transport, grpcAddress, clock }: PeerConnectionPorts,
  received: PeerStreamPorts['received'],
  ended: PeerStreamPorts['ended'],
): PeerStream {
  const { helloTimeoutMs } = limits.peers;
  return openPeerStream({ wire: transport.dial(grpcAddress), clock, helloTimeoutMs, received, ended });
}

export function createPeerConnection(
  ports: PeerConnectionPorts,
  hellos: PeerHellos,
  events: StreamEvents,
): PeerConnection {
  const { clock } = ports;
  let current: PeerStream | null = null;
  let heardAt: Millis = 0;
  const isOpen = (): boolean => current?.isHandshakeDone === true;

  function dial(): void {
    if (current !== null) return;
    const stream = openStream(
      ports,
      (message) => (stream.isHandshakeDone ? receive(stream, message) : greet(message)),
      (reason) => lose(stream, reason),
    );
    const greet = (message: PeerMessage) => {
      const hello = hellos.checkAnswer(stream, message);
      if (hello === null) return lose(stream);
      // The peer must hear of a feature before it gets data in its formats, and `repeatHello` skips a stream that is not open yet.
      const mine = ports.hello();
      if (mine.features?.enabled.length !== sent.features?.enabled.length) stream.send(mine);
      establish(stream, hello);
    };
    current = stream;
    const sent = ports.hello();
    stream.send(sent);
  }

  function establish(stream: PeerStream, hello: PeerHello): void {
    stream.finishHandshake();
    hellos.accept(hello);
    heardAt = clock.monotonic();
    events.established();
    ports.changed();
  }

  function receive(stream: PeerStream, message: PeerMessage): void {
    heardAt = clock.monotonic();
    if (message.kind === 'hello') {
      // The peer's own data has changed. For example, it has learned the cluster's id.
      if (hellos.refusesRepeated(stream, message)) return lose(stream);
      hellos.accept(message);
      return ports.changed();
    }
    if (message.kind !== 'refusal') return ports.received(message);
    ports.refused(message);
    ports.warn(`${ports.id} ended the link: ${message.reason}`);
    lose(stream);
  }

  function lose(stream: PeerStream, reason = ''): void {
    stream.end();
    current = null;
    events.ended(stream.isHandshakeDone ? 'lost' : 'failed', reason);
  }

  return {
    isOpen,
    silentMs: () => (isOpen() ? clock.monotonic() - heardAt : Number.POSITIVE_INFINITY),
    dial,
    adopt(stream, hello) {
      if (current !== null) lose(current);
      current = stream;
      stream.send(ports.hello());
      establish(stream, hello);
    },
    send(message) {
      if (isOpen()) current?.send(message);
    },
    repeatHello() {
      if (current === null || !isOpen()) return;
      if (hellos.refusesOutdated(current)) lose(current);
      else current.send(ports.hello());
    },
    receive,
    lose,
    end() {
      current?.end();
      current = null;
    },
  };
}

interface Knocker {
  /** Asks the peer to dial, and learns the reason if it refuses. For the chart, each knock ends as `failed`: it opens no connection. */
  knock(): void;
  /** Ends a knock in progress without an event. */
  end(): void;
}

export function createKnocker(ports: PeerConnectionPorts, hellos: PeerHellos, events: StreamEvents): Knocker {
  let current: PeerStream | null = null;

  function finish(reason = ''): void {
    current?.end();
    current = null;
    events.ended('failed', reason);
  }

  return {
    knock() {
      if (current !== null) return;
      const answered = (message: PeerMessage): void => {
        const hello = hellos.checkAnswer(stream, message);
        if (hello !== null) hellos.accept(hello);
        finish();
      };
      const stream = openStream(ports, answered, finish);
      current = stream;
      stream.send(ports.hello());
    },
    end: () => current?.end(),
  };
}
