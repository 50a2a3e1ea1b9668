// Looks at the network of the host, and at those of its containers. /proc/PID/net is open to all users.
//
// For each table of TCP sockets, the kernel walks those of all networks. So containers take turns, and cheap counters tell which cannot wait.
import { cached } from '../../../../core/base/cached.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { CONTAINER_NAME } from '../../../../core/data/model/program.ts';
import { type Listener, parseListeners } from '../../../../core/host/services/listeners.ts';
import type { Refusals } from '../../../../core/host/waits/gone.ts';
import {
  isPath,
  type NetworkTables,
  parseTcpSockets,
  parseUnixSockets,
} from '../../../../core/host/waits/network-tables.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';
import { readStart } from '../host/tcp-table.ts';
import { readEvery } from '../host/less-often.ts';
import type { Running } from '../programs/watch-limits.ts';
import { networkOf } from '../services/scan-host.ts';
import type { Watcher } from '../watcher.ts';

export interface Network extends NetworkTables {
  readonly key: string;
  /** Both are '' for the host. */
  readonly container: string;
  readonly address: string;
  readonly processes: readonly Running[];
  readonly listeners: readonly Listener[];
  /** The time of the table of TCP. The counts are those of the last slot. */
  readonly readAt: Millis;
  readonly refusals: Refusals;
  readonly counters: readonly number[];
  /** The recent highs of its failures and its sockets. */
  readonly peaks: readonly number[];
  /** True if the counters have changed much since the tables were read. */
  readonly isStale: boolean;
}

export interface NetworkWatcher extends Watcher {
  look(networks: readonly Network[], now: Millis): Promise<void>;
  /** True if the listeners of the host have just changed. */
  hasNews?(now: Millis): boolean;
}

const { slotMs, turnMs, networksMax, urgentTablesMax, tableBytesMax, unixBytesMax } = limits.connections;
/** The columns of `Tcp:` in net/snmp. */
const COLUMN = { attemptFails: 6, estabResets: 7, outRsts: 13 };
const UNREAD = { ...parseTcpSockets(''), listeners: [], address: '', readAt: Number.MIN_SAFE_INTEGER };

const isUrgent = ({ isStale, listening, peers }: Network): boolean =>
  isStale || [...listening.values()].some(({ queue }) => queue > 1) || peers.some(({ waiting }) => waiting.delivery);

/** Returns a function that reads the next slot. */
function followNetworks(root: string): (running: readonly Running[], now: Millis, hasNews: boolean) => Network[] {
  const inodes = new WeakMap<Running, number>();
  let networks: Network[] = [];
  let lastAt = 0;
  let turnAt = 0;
  const read = (
    { container, processes }: Pick<Network, 'container' | 'processes'>,
    file: string,
    bytesMax: number = tableBytesMax,
  ) => readStart(`${root}/proc/${container && processes[0]?.pid}/net/${file}`, bytesMax);

  function counted(inode: number, container: string, processes: Running[], slots: number): Network {
    const key = container && `${container} ${inode}`;
    const before = networks.find((one) => one.key === key);
    const line = /^Tcp: (\d.*)/m.exec(read({ container, processes }, 'snmp'))?.[1] ?? '';
    const counters = line.split(' ').map(Number);
    const rise = (at: number) =>
      Math.round(Math.max(0, Number(counters[at]) - Number(before?.counters[at])) / slots) || 0;
    const failures = rise(COLUMN.attemptFails);
    const resets = rise(COLUMN.outRsts);
    // A reset also ends an open connection, and a connect also fails at another host.
    const refusals = { local: Math.min(failures, resets), any: Math.max(0, resets - rise(COLUMN.estabResets)) };
    const sockets =
      container && read({ container, processes }, 'sockstat') + read({ container, processes }, 'sockstat6');
    const signs = [failures + refusals.any, ...(sockets.match(/(?<=TCP6?: inuse )\d+/g) ?? []).map(Number)];
    const peaks = signs.map((sign, at) => Math.max(sign, 0.97 * (before?.peaks[at] ?? 0)));
    const hasRisen = signs.some((sign, at) => sign > 1.25 * (before?.peaks[at] ?? 0));
    const isStale = before === undefined || before.isStale || hasRisen || (before.refusals.any > 1 && resets === 0);
    return { ...(before ?? UNREAD), key, container, processes, counters, refusals, peaks, isStale };
  }

  function withTcp(network: Network, readAt: Millis): Network {
    const hasIpv6 = !read(network, 'sockstat6').startsWith('TCP6: inuse 0');
    const tcp = read(network, 'tcp') + (hasIpv6 ? `\n${read(network, 'tcp6')}` : '');
    if (tcp.trim() === '') return network;
    const routes = network.container && read(network, 'fib_trie');
    const address = /-- (?!127\.)(\S+)\n +\/32 host LOCAL/.exec(routes)?.[1] ?? '';
    const { listening, peers } = parseTcpSockets(tcp);
    const paths = [...network.listening].filter(([port]) => isPath(port));
    const listeners = parseListeners(tcp);
    return {
      ...network,
      listening: new Map([...listening, ...paths]),
      peers,
      listeners,
      address,
      readAt,
      isStale: false,
    };
  }

  function withUnix(network: Network): Network {
    const unix = read(network, 'unix', unixBytesMax);
    // Listeners stand anywhere in this table, so one that a part lacks has not gone.
    const kept = [...network.listening].filter(([port]) => !isPath(port) || unix.length >= unixBytesMax);
    return { ...network, listening: new Map([...kept, ...parseUnixSockets(unix)]) };
  }

  return (running, now, hasNews) => {
    const own = networkOf(root, 'self');
    const members = new Map<number, Running[]>([[own, []]]);
    for (const one of running) {
      const inode = CONTAINER_NAME in one.labels ? cached(inodes, one, () => networkOf(root, `${one.pid}`)) : own;
      if (inode === own || inode !== 0) cached(members, inode, () => []).push(one);
    }
    const all = [...members].slice(0, networksMax).map(([inode, processes]) => {
      const container = inode === own ? '' : (processes[0]?.labels[CONTAINER_NAME] ?? '');
      return counted(inode, container, processes, (now - lastAt) / slotMs);
    });
    const waiting = all.slice(1).sort((a, b) => a.readAt - b.readAt);
    if (now - turnAt >= turnMs) turnAt = now;
    const due = [...waiting.slice(0, Number(turnAt === now)), ...waiting.filter(isUrgent).slice(0, urgentTablesMax)];
    networks = all.map((one) => {
      if (one.container === '') return withUnix(hasNews || now - one.readAt >= turnMs ? withTcp(one, now) : one);
      return due.includes(one) ? withUnix(withTcp(one, now)) : one;
    });
    lastAt = now;
    return networks;
  };
}

export function watchNetworks(
  root: string,
  running: () => readonly Running[],
  watchers: readonly NetworkWatcher[],
  warn: (message: string) => void,
): Watcher {
  const readSlot = followNetworks(root);
  let networks: Network[] = [];
  const complain = (error: unknown) => warn(`listeners cannot be watched: ${describeError(error)}`);
  const looks = watchers.map((watcher) => unlessBusy((now: Millis) => watcher.look(networks, now).catch(complain)));
  const look = readEvery(slotMs, (now) => {
    const hasNews = watchers.some((watcher) => watcher.hasNews?.(now));
    networks = readSlot(running(), now, hasNews);
    for (const begin of looks) begin(now);
  });
  return {
    addTo(builder, now) {
      if (watchers.length > 0) look(now);
      for (const watcher of watchers) watcher.addTo(builder, now);
    },
  };
}
