// The connection to one other broker. The statechart (machines/peer-link.ts) decides when to dial, and when the broker counts as down.
//
//   broker with the lower id ── hello ──▶      Each side checks the other's hello: protocol, cluster, founding settings, identity.
//                            ◀── hello ──      If something does not match, it refuses with a reason and ends the stream.
//               either side ── hello ──▶      Sent again when a broker's own data has changed. It is checked again.
//
//   Only the broker with the lower id dials. The other one knocks: it exchanges hellos, closes the stream, and is then dialled.
//   If both dialled, each would close the other's stream. Without the knock, the last broker would never learn that it is refused.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type PeerLinkEffect, type PeerLinkEvent, peerLinkMachine } from '../../../machines/peer-link.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import type { PeerHello, PeerMessage } from '../../../streams/envelope.ts';
import { statePaths } from '../../../streams/charts/transition.ts';
import { type Running, runMachine, type Untimed } from '../../../streams/charts/run-machine.ts';
import { outdatedRefusal, type RefusalReason, refusalFor } from './handshake.ts';
import type { PeersPorts, PeerView } from './peers.ts';
import { openPeerStream, type PeerStream, type PeerStreamPorts } from './peer-stream.ts';

type LinkEvent = Untimed<PeerLinkEvent>;
type PeerData = Pick<PeerHello, 'incarnation' | 'runId' | 'httpAddress' | 'zone' | 'features'> & {
  readonly cluster: PeerView['cluster'];
};

export interface PeerLinkPorts
  extends Pick<PeersPorts, 'self' | 'clock' | 'random' | 'transport' | 'inspector' | 'warn'> {
  readonly id: BrokerId;
  readonly grpcAddress: string;
  readonly members: () => ReadonlyMap<BrokerId, string>;
  /** The hello of this broker, as of now. */
  readonly hello: () => PeerHello;
  /** Called when this broker has accepted a hello of the peer. */
  readonly welcomed: (hello: PeerHello) => void;
  /** Called when either side refuses the other's hello. Callers that peer-listener.ts refuses never reach the link. */
  readonly refused: (refusalReason: RefusalReason) => void;
  readonly received: (message: PeerMessage) => void;
  readonly opened: () => void;
  readonly closed: () => void;
  /** Called when the state of the link or the data of the peer has changed. */
  readonly changed: () => void;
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

const { suspectAfterMs, downAfterMs, steadyAfterMs, helloTimeoutMs } = limits.peers;
const REDIAL = { baseMs: limits.peers.redialBaseMs, maxMs: limits.peers.redialMaxMs };

function viewOf({ id, grpcAddress }: PeerLinkPorts, peer: PeerData, state: string, refuses: boolean): PeerView {
  const { httpAddress, incarnation, zone, cluster, features } = peer;
  return { id, grpcAddress, httpAddress, incarnation, zone, cluster, state, refuses, ...(features && { features }) };
}

export function createPeerLink(ports: PeerLinkPorts): PeerLink {
  const { self, id, grpcAddress, clock, random, transport, warn, changed } = ports;
  let currentStream: PeerStream | null = null;
  let knockStream: PeerStream | null = null;
  let retry: Timer | null = null;
  let peerData: PeerData = { incarnation: '', runId: '', httpAddress: '', zone: '', cluster: null };
  let view: PeerView | null = null;
  let heardAt: Millis = 0;
  /** The reason why the last attempt failed. */
  let failure = '';
  let lastState = '';
  /** True if the log already says that the peer must be upgraded. */
  let wasOutdated = false;
  /** Null during the first step of the statechart. */
  let machine: Running<{ readonly value: unknown }, PeerLinkEvent> | null = null;

  machine = runMachine<typeof peerLinkMachine, PeerLinkEffect>(peerLinkMachine, {
    id: `${self}/peer/${id}`,
    kind: 'peer',
    input: { dials: self < id, suspectAfterMs, downAfterMs, steadyAfterMs },
    clock,
    inspector: ports.inspector,
    onEffect: carryOut,
    onStep: ({ value }) => {
      if (statePaths(value) === lastState) return;
      if (value === 'down') warn(`cannot reach ${id} at ${grpcAddress}: ${failure || 'no answer'}`);
      lastState = statePaths(value);
      changed();
    },
  });

  function sendEvent(event: LinkEvent): void {
    machine?.send({ ...event, at: clock.monotonic() });
  }

  function carryOut(effect: PeerLinkEffect): void {
    switch (effect.type) {
      case 'dial':
        return dial();
      case 'knock':
        return knock();
      case 'scheduleRetry':
        return scheduleRetry(effect.params.failures);
      case 'announceOpened':
        return ports.opened();
      case 'announceClosed':
        return ports.closed();
    }
  }

  function scheduleRetry(failures: number): void {
    retry?.cancel();
    const delay = failures === 0 ? 0 : backoffDelay(failures, REDIAL, random);
    retry = clock.after(delay, () => sendEvent({ type: 'retry.due' }));
  }

  const openStream = (received: PeerStreamPorts['received'], ended: PeerStreamPorts['ended']): PeerStream =>
    openPeerStream({ wire: transport.dial(grpcAddress), clock, helloTimeoutMs, received, ended });

  function dial(): void {
    if (currentStream !== null) return;
    const stream = openStream(
      (message) => (stream.isHandshakeDone ? receive(stream, message) : greet(message)),
      (reason) => lose(stream, reason),
    );
    const greet = (message: PeerMessage) => {
      const hello = helloOf(stream, message);
      if (hello === null) return lose(stream);
      // The peer must hear of a feature before it gets data in its formats, and `repeatHello` skips a stream that is not open yet.
      const mine = ports.hello();
      if (mine.features?.enabled.length !== sent.features?.enabled.length) stream.send(mine);
      establish(stream, hello);
    };
    currentStream = stream;
    const sent = ports.hello();
    stream.send(sent);
  }

  /** Asks the peer to dial, and learns the reason if it refuses. */
  function knock(): void {
    if (knockStream !== null) return;
    const endKnock = (reason = '') => {
      failure = reason;
      knockStream?.end();
      knockStream = null;
      sendEvent({ type: 'failed' });
    };
    const stream = openStream((message) => {
      const hello = helloOf(stream, message);
      if (hello !== null) noteHello(hello);
      endKnock();
    }, endKnock);
    knockStream = stream;
    stream.send(ports.hello());
  }

  /** The peer's answer to this broker's hello; null if either side refuses. */
  function helloOf(stream: PeerStream, answer: PeerMessage): PeerHello | null {
    if (answer.kind === 'refusal') ports.refused(answer);
    if (answer.kind !== 'hello') return null;
    return isRefused(stream, answer, null) ? null : answer;
  }

  function isRefused(stream: PeerStream, hello: PeerHello, connected: PeerData | null): boolean {
    const refusalReason = refusalFor(hello, { mine: ports.hello(), members: ports.members(), dialled: id, connected });
    if (refusalReason === null) return false;
    stream.send({ kind: 'refusal', ...refusalReason });
    // Refusals can stop this broker, but an outdated peer casts no doubt on it.
    if (outdatedRefusal(hello, ports.hello()) === null) ports.refused(refusalReason);
    else warnOfOutdated(refusalReason);
    return true;
  }

  function warnOfOutdated({ reason }: RefusalReason): void {
    if (!wasOutdated) warn(reason);
    wasOutdated = true;
  }

  function noteHello(hello: PeerHello): void {
    wasOutdated = false;
    peerData = hello;
    view = null;
    ports.welcomed(hello);
  }

  function establish(stream: PeerStream, hello: PeerHello): void {
    stream.finishHandshake();
    noteHello(hello);
    heardAt = clock.monotonic();
    sendEvent({ type: 'established' });
    changed();
  }

  function lose(stream: PeerStream, reason = ''): void {
    failure = reason;
    stream.end();
    currentStream = null;
    sendEvent({ type: stream.isHandshakeDone ? 'lost' : 'failed' });
  }

  function receive(stream: PeerStream, message: PeerMessage): void {
    heardAt = clock.monotonic();
    if (message.kind === 'hello') {
      // The peer's own data has changed. For example, it has learned the cluster's id.
      if (isRefused(stream, message, peerData)) return lose(stream);
      noteHello(message);
      return changed();
    }
    if (message.kind !== 'refusal') return ports.received(message);
    ports.refused(message);
    warn(`${id} ended the link: ${message.reason}`);
    lose(stream);
  }

  const isOpen = (): boolean => currentStream?.isHandshakeDone === true;

  return {
    id,
    grpcAddress,
    isOpen,
    send(message) {
      if (isOpen()) currentStream?.send(message);
    },
    repeatHello() {
      if (currentStream === null || !isOpen()) return;
      const refusalReason = outdatedRefusal({ ...peerData, broker: id }, ports.hello());
      if (refusalReason === null) return currentStream.send(ports.hello());
      currentStream.send({ kind: 'refusal', ...refusalReason });
      warnOfOutdated(refusalReason);
      lose(currentStream);
    },
    welcome(stream, hello) {
      if (self < id) {
        noteHello(hello);
        stream.send(ports.hello());
        stream.end();
        sendEvent({ type: 'knocked' });
        return false;
      }
      if (currentStream !== null) lose(currentStream);
      currentStream = stream;
      stream.send(ports.hello());
      establish(stream, hello);
      return true;
    },
    receive,
    lose,
    connected: () => (isOpen() && clock.monotonic() - heardAt < suspectAfterMs ? peerData : null),
    tick: () =>
      sendEvent({ type: 'tick', silentMs: isOpen() ? clock.monotonic() - heardAt : Number.POSITIVE_INFINITY }),
    view(refuses = false) {
      const state = machine === null ? 'connecting' : String(machine.snapshot.value);
      if (view?.state !== state || view.refuses !== refuses) view = viewOf(ports, peerData, state, refuses);
      return view;
    },
    end() {
      machine?.stop();
      retry?.cancel();
      knockStream?.end();
      currentStream?.end();
      currentStream = null;
    },
  };
}
