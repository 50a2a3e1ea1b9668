// Counts the TCP sockets that native/sockets.cc lists: who is connected to whom, and who waits.
//
// The kernel knows no requests. It knows when a socket last sent and received data, so a client that spoke last is taken to wait.
import { cached } from '../../base/cached.ts';
import { limits } from '../../base/limits.ts';
import type { Reason } from './series.ts';

export interface SocketList {
  /** `FIELDS` numbers for each socket. */
  readonly numbers: Float64Array;
  /** Four words for each address of a peer. IPv4 is mapped into IPv6. */
  readonly addresses: Uint32Array;
}

export const FIELDS = [
  'state',
  'port',
  'peer',
  'peerPort',
  'cgroup',
  'uid',
  'inode',
  'unread',
  'retransmits',
  'sentAgoMs',
  'receivedAgoMs',
  'acknowledgedAgoMs',
  'packetsSent',
  'packetsReceived',
] as const;
export const STATES = { open: 1, connecting: 2, closedByPeer: 8, listening: 10 } as const;

type Socket = Record<(typeof FIELDS)[number], number>;

/** The sockets of one owner that lead to one peer, or that belong to one listening port. */
export interface SocketGroup {
  readonly cgroup: number;
  uid: number;
  /** That of one socket. */
  readonly inode: number;
  /** The peer; '' for a listening port. */
  readonly address: string;
  readonly port: number;
  open: number;
  readonly waiting: Partial<Record<Reason, number>>;
}

const { waitLeastMs } = limits.connections;
/** A stream of logs or metrics gets no answers. It sends many times more packets than it receives. */
const ONE_WAY = { packets: 16, ratio: 8 };
/** TCP delays an acknowledgement by no more than this. A later one answers a keep-alive. */
const DELAYED_ACK_MS = 500;

/** One object is reused, because a host may have very many sockets. */
function eachSocket({ numbers }: SocketList, visit: (socket: Readonly<Socket>) => void): void {
  const socket = Object.fromEntries(FIELDS.map((field) => [field, 0])) as Socket;
  for (let at = 0; at < numbers.length; ) {
    socket.state = numbers[at++] ?? 0;
    socket.port = numbers[at++] ?? 0;
    socket.peer = numbers[at++] ?? 0;
    socket.peerPort = numbers[at++] ?? 0;
    socket.cgroup = numbers[at++] ?? 0;
    socket.uid = numbers[at++] ?? 0;
    socket.inode = numbers[at++] ?? 0;
    socket.unread = numbers[at++] ?? 0;
    socket.retransmits = numbers[at++] ?? 0;
    socket.sentAgoMs = numbers[at++] ?? 0;
    socket.receivedAgoMs = numbers[at++] ?? 0;
    socket.acknowledgedAgoMs = numbers[at++] ?? 0;
    socket.packetsSent = numbers[at++] ?? 0;
    socket.packetsReceived = numbers[at++] ?? 0;
    visit(socket);
  }
}

/** Spelled as Node.js spells the addresses of a host (RFC 5952). */
export function addressText(words: Uint32Array): string {
  const [a, b, c, last = 0] = words;
  if (a === 0 && b === 0 && c === 0xffff) return [24, 16, 8, 0].map((shift) => (last >>> shift) & 255).join('.');
  const full = Array.from(words, (word) => `${(word >>> 16).toString(16)}:${(word & 0xffff).toString(16)}`).join(':');
  const [zeros] = Array.from(full.matchAll(/(?:^|:)0(?::0)+(?::|$)/g)).sort(
    (one, other) => other[0].replaceAll(':', '').length - one[0].replaceAll(':', '').length,
  );
  return zeros === undefined ? full : `${full.slice(0, zeros.index)}::${full.slice(zeros.index + zeros[0].length)}`;
}

/**
 * The times are ticks of the kernel, and a request often follows the last answer within one tick. An answer acknowledges its request, so only an
 * unanswered request gets a later acknowledgement of its own.
 */
function hasLateAck({ receivedAgoMs, acknowledgedAgoMs }: Readonly<Socket>): boolean {
  return receivedAgoMs > acknowledgedAgoMs && receivedAgoMs - acknowledgedAgoMs <= DELAYED_ACK_MS;
}

/** @param waitedBefore true if it waited in the last scan, and has exchanged no data since. */
function waitOfClient(socket: Readonly<Socket>, waitedBefore: boolean): Reason | null {
  const { state, retransmits, sentAgoMs, receivedAgoMs, packetsSent, packetsReceived } = socket;
  // The first SYN is repeated after a second. Data is repeated after about 0.2, 0.6 and 1.4 seconds.
  if (state === STATES.connecting) return retransmits >= 1 ? 'delivery' : null;
  if (retransmits >= 3) return 'delivery';
  if (socket.unread > 0 || sentAgoMs < waitLeastMs) return null;
  if (packetsSent === 0) return packetsReceived === 0 ? 'greeting' : null;
  if (packetsSent >= ONE_WAY.packets && packetsSent > ONE_WAY.ratio * packetsReceived) return null;
  if (sentAgoMs !== receivedAgoMs) return sentAgoMs < receivedAgoMs ? 'answer' : null;
  return packetsReceived === 0 || waitedBefore || hasLateAck(socket) ? 'answer' : null;
}

function waitOfServer(socket: Readonly<Socket>): Reason | null {
  const { sentAgoMs, receivedAgoMs, packetsSent, packetsReceived } = socket;
  if (receivedAgoMs < waitLeastMs) return null;
  // A connection has no inode until it is accepted.
  if (socket.inode === 0) return 'unread';
  if (socket.state !== STATES.open) return null;
  if (socket.unread > 0) return 'unread';
  if (sentAgoMs === receivedAgoMs) return packetsReceived > packetsSent ? 'answer' : null;
  return receivedAgoMs < sentAgoMs ? 'answer' : null;
}

/** By inode, the packets that each waiting client has exchanged. */
export type Unanswered = ReadonlyMap<number, number>;

/** @param before from the last scan. */
export function groupSockets(
  list: SocketList,
  before: Unanswered,
): { groups: SocketGroup[]; ports: SocketGroup[]; unanswered: Unanswered } {
  const unanswered = new Map<number, number>();
  const ports = new Map<number, SocketGroup>();
  const peers = new Map<number, SocketGroup[]>();
  eachSocket(list, ({ state, cgroup, uid, inode, port }) => {
    if (state === STATES.listening) ports.set(port, { cgroup, uid, inode, address: '', port, open: 0, waiting: {} });
  });

  function groupOfClient({ peer, peerPort: port, cgroup, uid, inode }: Readonly<Socket>): SocketGroup {
    const groups = cached(peers, peer * 65_536 + port, () => []);
    for (const group of groups) if (group.cgroup === cgroup && group.uid === uid) return group;
    const address = addressText(list.addresses.subarray(4 * peer, 4 * peer + 4));
    const added = { cgroup, uid, inode, address, port, open: 0, waiting: {} };
    groups.push(added);
    return added;
  }

  eachSocket(list, (socket) => {
    const server = ports.get(socket.port);
    if (socket.state === STATES.listening || (server === undefined && socket.state === STATES.closedByPeer)) return;
    const group = server ?? groupOfClient(socket);
    const packets = socket.packetsSent + socket.packetsReceived;
    const reason = server ? waitOfServer(socket) : waitOfClient(socket, before.get(socket.inode) === packets);
    if (reason === 'answer' && server === undefined) unanswered.set(socket.inode, packets);
    // Root opens the port of a server such as nginx, and a worker of another user accepts its clients.
    if (socket.inode !== 0) group.uid = socket.uid;
    group.open++;
    if (reason !== null) group.waiting[reason] = (group.waiting[reason] ?? 0) + 1;
  });
  const groups = [...ports.values(), ...[...peers.values()].flat()].filter(({ open }) => open > 0);
  return { groups, ports: [...ports.values()], unanswered };
}
