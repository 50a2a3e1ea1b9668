// The connection to one other broker. The statechart (machines/peer-link.ts) decides when to dial, and when the broker counts as down.
//
//   broker with the lower id ── hello ──▶      Each side checks the other's hello: protocol, cluster, founding settings, identity.
//                            ◀── hello ──      If something does not match, it refuses with a reason and ends the stream.
//               either side ── hello ──▶      Sent again when a broker's own data has changed. It is checked again.
//
//   Only the broker with the lower id dials. The other one knocks: it exchanges hellos, closes the stream, and is then dialled.
//   If both dialled, each would close the other's stream. Without the knock, the last broker would never learn that it is refused.
//
// peer-connection.ts has the streams, and peer-hellos.ts checks the hellos.
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type PeerLinkEffect, type PeerLinkEvent, peerLinkMachine } from '../../../machines/peer-link.ts';
import { Channel } from '../../../streams/channel.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import type { PeerHello, PeerMessage } from '../../../streams/envelope.ts';
import { type EffectTable, fromTable } from '../../../streams/charts/effect-table.ts';
import { runMachine, type Untimed } from '../../../streams/charts/run-machine.ts';
import { createKnocker, createPeerConnection, type PeerConnectionPorts, type StreamEvents } from './peer-connection.ts';
import { createPeerHellos, type PeerData, type PeerHellosPorts } from './peer-hellos.ts';
import type { PeersPorts, PeerView } from './peers.ts';
import type { PeerStream } from './peer-stream.ts';

export interface PeerLinkPorts
  extends Pick<PeersPorts, 'self' | 'random' | 'inspector'>,
    PeerConnectionPorts,
    PeerHellosPorts {
  /** Called when this broker has accepted a hello of the peer. */
  readonly welcomed: (hello: PeerHello) => void;
  readonly opened: () => void;
  readonly closed: () => void;
}

export interface PeerLink {
  readonly id: BrokerId;
  readonly grpcAddress: string;
  isOpen(): boolean;
  send(message: PeerMessage): void;
  /** Sends the current hello, or ends the stream if the peer cannot read the formats that it names. */
  repeatHello(): void;
  /** Takes a stream that the peer has opened. If this broker is the one that must dial, it ends the stream and returns false. */
  welcome(stream: PeerStream, hello: PeerHello): boolean;
  receive(stream: PeerStream, message: PeerMessage): void;
  lose(stream: PeerStream, reason?: string): void;
  /** The peer's last hello, if the link is open and the peer was heard recently. */
  connected(): PeerData | null;
  /** Called periodically, to notice silence. */
  tick(): void;
  /** Returns the same object until something changes, because the views are read for many messages. */
  view(refuses?: boolean): PeerView;
  end(): void;
}

const { suspectAfterMs, downAfterMs, steadyAfterMs } = limits.peers;
const REDIAL = { baseMs: limits.peers.redialBaseMs, maxMs: limits.peers.redialMaxMs };

function viewOf({ id, grpcAddress }: PeerLinkPorts, peer: PeerData, state: string, refuses: boolean): PeerView {
  const { httpAddress, incarnation, zone, cluster, features } = peer;
  return { id, grpcAddress, httpAddress, incarnation, zone, cluster, state, refuses, ...(features && { features }) };
}

export function createPeerLink(ports: PeerLinkPorts): PeerLink {
  const { self, id, grpcAddress, clock } = ports;
  const dials = self < id;
  let retry: Timer | null = null;
  let view: PeerView | null = null;
  /** The reason why the last attempt failed. */
  let failure = '';
  /** The last state for which `changed` was called. */
  let reportedState = '';
  const hellos = createPeerHellos(ports, (hello) => {
    view = null;
    ports.welcomed(hello);
  });

  // The inbox, and what feeds it.
  const inbox = new Channel<PeerLinkEvent>();
  const tell = (event: Untimed<PeerLinkEvent>) => inbox.next({ ...event, at: clock.monotonic() });
  const streamEvents: StreamEvents = {
    established: () => tell({ type: 'established' }),
    ended(type, reason) {
      failure = reason;
      tell({ type });
    },
  };
  const connection = createPeerConnection(ports, hellos, streamEvents);
  const knocker = createKnocker(ports, hellos, streamEvents);

  // The chart.
  const chart = runMachine<typeof peerLinkMachine, PeerLinkEffect>(peerLinkMachine, {
    id: `${self}/peer/${id}`,
    kind: 'peer',
    inbox,
    input: { dials, suspectAfterMs, downAfterMs, steadyAfterMs },
    clock,
    inspector: ports.inspector,
    onEffect: fromTable(effects()),
    onStep({ value }) {
      if (value === reportedState) return;
      if (value === 'down') ports.warn(`cannot reach ${id} at ${grpcAddress}: ${failure || 'no answer'}`);
      reportedState = value;
      ports.changed();
    },
  });

  // The effects.
  function effects(): EffectTable<PeerLinkEffect, PeerLinkEvent> {
    return {
      dial: () => connection.dial(),
      knock: () => knocker.knock(),
      scheduleRetry: ({ failures }) => scheduleRetry(failures),
      announceOpened: () => ports.opened(),
      announceClosed: () => ports.closed(),
    };
  }

  function scheduleRetry(failures: number): void {
    retry?.cancel();
    const delay = failures === 0 ? 0 : backoffDelay(failures, REDIAL, ports.random);
    retry = clock.after(delay, () => tell({ type: 'retry.due' }));
  }

  /** Answers the peer's knock with a hello, and lets the chart dial. */
  function answerKnock(stream: PeerStream, hello: PeerHello): void {
    hellos.accept(hello);
    stream.send(ports.hello());
    stream.end();
    tell({ type: 'knocked' });
  }

  return {
    id,
    grpcAddress,
    isOpen: connection.isOpen,
    send: connection.send,
    repeatHello: connection.repeatHello,
    welcome(stream, hello) {
      if (dials) answerKnock(stream, hello);
      else connection.adopt(stream, hello);
      return !dials;
    },
    receive: connection.receive,
    lose: connection.lose,
    connected: () => (connection.silentMs() < suspectAfterMs ? hellos.last() : null),
    tick: () => tell({ type: 'tick', silentMs: connection.silentMs() }),
    view(refuses = false) {
      const state = chart.snapshot.value;
      if (view?.state !== state || view.refuses !== refuses) view = viewOf(ports, hellos.last(), state, refuses);
      return view;
    },
    end() {
      chart.stop();
      retry?.cancel();
      knocker.end();
      connection.end();
    },
  };
}
