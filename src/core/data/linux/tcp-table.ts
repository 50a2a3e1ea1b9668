// Parses /proc/net/tcp and tcp6. Addresses stay in the kernel's hexadecimal form.

export interface TcpSocket {
  readonly address: string;
  readonly port: number;
  /** The address and the port of the other side. */
  readonly peer: string;
  readonly state: 'listening' | 'connecting' | 'open' | 'time-wait' | 'closing';
  /** For a listener, the connections that wait for `accept`. */
  readonly queue: number;
  readonly retransmits: number;
  readonly uid: number;
  /** 0 while no program has it. */
  readonly inode: number;
}

const LINE = /^ *\d+: (\w+):(\w{4}) (\S+) (\w\w) \w+:(\w+) \S+ (\S+) +(\d+) +\d+ (\d+) /gm;
/** A connection that the peer has closed stays in the queue, too. */
const STATES: Readonly<Record<string, TcpSocket['state']>> = {
  '0A': 'listening',
  '01': 'open',
  '02': 'connecting',
  '08': 'open',
  '06': 'time-wait',
};

export function* parseTcpTable(text: string): Iterable<TcpSocket> {
  for (const [, address = '', port = '', peer = '', state = '', queue = '', tries = '', uid, inode] of text.matchAll(
    LINE,
  ))
    yield {
      address,
      port: Number.parseInt(port, 16),
      peer,
      state: STATES[state] ?? 'closing',
      queue: Number.parseInt(queue, 16),
      retransmits: Number.parseInt(tries, 16),
      uid: Number(uid),
      inode: Number(inode),
    };
}

const LOOPBACK = /^(?:(?:0{16}FFFF0000)?\w{6}7F|0{24}01000000):/;

/**
 * The most local ports that connections to one peer hold. Each pair of addresses has the whole range to itself.
 * @param reuse net.ipv4.tcp_tw_reuse: a port in TIME_WAIT counts as free never (0), always (1), or on loopback (2).
 */
export function mostPortsInUse(sockets: Iterable<TcpSocket>, low: number, high: number, reuse: number): number {
  const counts = new Map<string, number>();
  let most = 0;
  for (const { address, port, peer, state } of sockets) {
    if (port < low || port > high || state === 'listening') continue;
    if (state === 'time-wait' && (reuse === 1 || (reuse === 2 && LOOPBACK.test(peer)))) continue;
    const count = (counts.get(address + peer) ?? 0) + 1;
    counts.set(address + peer, count);
    most = Math.max(most, count);
  }
  return most;
}
