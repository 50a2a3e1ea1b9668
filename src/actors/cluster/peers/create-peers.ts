// The connections to all other brokers (peer-link.ts).
//
// Invariants
//   1. There is at most one stream per pair. While messages arrive on it, a newer stream replaces it only if it comes from the same process:
//      two brokers with one id must not both be accepted.
//   2. Raft messages from one turn of the event loop are sent together, in as few frames as possible.
//   3. Two processes with the same data directory (a copy, or a restart before the end of the old process was noticed) have different
//      run ids (a random number for each process). The connected one stays as long as it is heard.
import { Subject } from 'rxjs';
import { describeError } from '../../../core/base/errors.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import {
  entryBytes,
  type PeerHello,
  type PeerMessage,
  type RaftEnvelope,
  rowBytes,
  type RpcMessage,
} from '../../../streams/envelope.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { type ChorePorts, repeatChore } from './chores.ts';
import { MOVING, type RefusalReason, refusalFor, PEER_PROTOCOL } from './handshake.ts';
import { createOutbox } from './outbox.ts';
import type { Peers, PeersPorts } from './peers.ts';
import { createPeerLink, type PeerLink } from './peer-link.ts';
import { createPeerListener } from './peer-listener.ts';
import { openPeerStream, type PeerStream } from './peer-stream.ts';
import { createRefusals } from './refusals.ts';

const { tickMs, helloTimeoutMs, pendingStreamsMax, brokersMax } = limits.peers;

function helloTo(peer: BrokerId, { hello, oldCopies }: PeersPorts): PeerHello {
  const marks = oldCopies?.marksOf(peer) ?? [];
  return { kind: 'hello', protocol: PEER_PROTOCOL, ...hello(), ...(marks.length > 0 && { marks }) };
}

export function createPeers(ports: PeersPorts): Peers {
  const { self, clock, transport, warn } = ports;
  let { members } = ports;
  const messages = new Subject<{ readonly from: BrokerId; readonly message: PeerMessage }>();
  const opened = new Subject<BrokerId>();
  const closed = new Subject<BrokerId>();
  const moved = new Subject<PeerHello>();
  const changes = new Subject<void>();
  const links = new Map<BrokerId, PeerLink>();
  const refusals = createRefusals(self, () => links.size, warn);
  let stopped = false;

  const raft = createOutbox<RaftEnvelope>(clock, entryBytes, (to, envelopes) => send(to, { kind: 'raft', envelopes }));
  const rpc = createOutbox<RpcMessage>(clock, rowBytes, (to, messages) => send(to, { kind: 'rpc', messages }));

  const createLink = (id: BrokerId, grpcAddress: string): PeerLink =>
    createPeerLink({
      ...ports,
      id,
      grpcAddress,
      hello: () => helloTo(id, ports),
      members: () => members,
      welcomed({ features, marks = [] }) {
        refusals.welcomed(id);
        ports.oldCopies?.check(id, marks);
        ports.heardOfFeatures?.(features?.enabled ?? []);
      },
      refused(refusalReason) {
        const verdict = refusals.refused(id, refusalReason, clock.monotonic());
        if (verdict !== null) ports.refused(verdict.error, verdict.isRemoved);
      },
      received: (message) => messages.next({ from: id, message }),
      opened: () => opened.next(id),
      closed: () => closed.next(id),
      changed: () => changes.next(),
    });

  /** Accepts a stream that another broker opened. Returns null if that broker only asked to be dialled (peer-link.ts). */
  function welcome(stream: PeerStream, greeting: PeerHello): PeerLink | null {
    const { broker, grpcAddress } = greeting;
    // The handshake accepts a new member, or a new address, only from a newer member list than the one that this broker has.
    const known = members.get(broker);
    if (known !== grpcAddress && known !== '') setMembers(new Map([...members, [broker, grpcAddress]]));
    const link = links.get(broker);
    return link?.welcome(stream, greeting) === true ? link : null;
  }

  function refusalForCaller(greeting: PeerHello): RefusalReason | null {
    const link = links.get(greeting.broker);
    const mine = helloTo(greeting.broker, ports);
    const refusalReason = refusalFor(greeting, { mine, members, dialled: null, connected: link?.connected() ?? null });
    if (refusalReason?.code === MOVING && link?.view().state === 'down') moved.next(greeting);
    if (refusalReason !== null || link !== undefined || links.size < brokersMax) return refusalReason;
    return { code: 'RESOURCE_EXHAUSTED', reason: `${self} already has links to ${links.size} brokers` };
  }

  function setMembers(newMembers: ReadonlyMap<BrokerId, string>): void {
    members = newMembers;
    for (const link of [...links.values()]) if (newMembers.get(link.id) !== link.grpcAddress) unlink(link);
    for (const [id, address] of newMembers) if (id !== self && !links.has(id)) links.set(id, createLink(id, address));
    changes.next();
  }

  /** Ends the link to a broker that has moved, or is no longer a member. The latter is told so. */
  function unlink(link: PeerLink): void {
    const { id } = link;
    links.delete(id);
    refusals.forget(id);
    const wasOpen = link.isOpen();
    if (!members.has(id))
      link.send({ kind: 'refusal', code: 'NOT_FOUND', reason: `${id} is no longer a member of the cluster` });
    link.end();
    if (wasOpen) closed.next(id);
  }

  function send(to: BrokerId, message: PeerMessage): void {
    if (!stopped) links.get(to)?.send(message);
  }

  const isOpen = (to: BrokerId): boolean => !stopped && links.get(to)?.isOpen() === true;

  const listener = createPeerListener<PeerLink>({
    pendingStreamsMax,
    open: (wire, received, ended) => openPeerStream({ wire, clock, helloTimeoutMs, received, ended }),
    refusalFor: refusalForCaller,
    welcome,
    receive: (link, stream, message) => link.receive(stream, message),
    lost: (link, stream) => link.lose(stream),
    warn,
  });
  setMembers(members);
  const accepting = consume(transport.accepted, (peer) => {
    try {
      listener.accept(peer);
    } catch (error) {
      warn(`could not accept a peer at ${peer.remoteAddress}: ${describeError(error)}`);
    }
  });

  const peers: Peers = {
    get views() {
      const at = clock.monotonic();
      return [...links.values()].map((link) => link.view(refusals.refuses(link.id, at)));
    },
    send,
    sendRaft(to, envelope) {
      if (isOpen(to)) raft.add(to, envelope);
    },
    sendRpc(to, message) {
      if (isOpen(to)) rpc.add(to, message);
    },
    messages,
    opened,
    closed,
    moved,
    changes,
    setMembers,
    repeatHello() {
      if (!stopped) for (const link of links.values()) link.repeatHello();
    },
    get dropped() {
      return raft.dropped + rpc.dropped;
    },
    stop() {
      stopped = true;
      ticking.cancel();
      accepting.unsubscribe();
      listener.stop();
      for (const link of links.values()) link.end();
    },
  };
  const ticking = startTicking({ peers, clock }, links);
  return peers;
}

function startTicking({ peers, clock }: ChorePorts, links: ReadonlyMap<BrokerId, PeerLink>): Timer {
  let tickedAt = clock.monotonic();
  let wasSkipped = false;
  return repeatChore({ peers, clock }, tickMs, () => {
    // After a pause of this process, the messages of the others are still unread. They get one interval before silence counts.
    wasSkipped = !wasSkipped && clock.monotonic() - tickedAt > 2 * tickMs;
    tickedAt = clock.monotonic();
    if (wasSkipped) return;
    for (const link of links.values()) link.tick();
  });
}
