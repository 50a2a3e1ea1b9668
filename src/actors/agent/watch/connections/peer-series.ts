// Chooses the peers and the ports that get series.
//
// Invariant: a pair that has waited within `keptMs` keeps its series. Otherwise a long poll would look like a new wait when it came back.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import {
  OTHER_PEERS,
  PEER_ADDRESS,
  PEER_CONNECTIONS,
  PEER_PORT,
  PEER_WAITING,
  PORT_WAITING,
  type Reason,
  REASONS,
  WAIT_REASON,
} from '../../../../core/host/waits/series.ts';
import type { SocketGroup } from '../../../../core/host/waits/socket-list.ts';
import type { SampleBuilder } from '../../sample-builder.ts';

export type Labels = Readonly<Record<string, string>>;

export interface OwnedGroup extends Pick<SocketGroup, 'address' | 'port' | 'open' | 'waiting'> {
  readonly owner: Labels;
}

interface Entry {
  readonly labels: Labels;
  open: number;
  seenAt: Millis;
  /** Only the reasons of the last `keptMs`. */
  readonly waits: Map<Reason, { readonly labels: Labels; count: number; seenAt: Millis }>;
}

export interface PeerSeries {
  update(now: Millis, groups: readonly OwnedGroup[]): void;
  addTo(builder: Pick<SampleBuilder, 'add'>): void;
}

const { peersMax, portsMax, keptMs } = limits.connections;

export const isWaiting = ({ waiting }: Pick<OwnedGroup, 'waiting'>): boolean => Object.keys(waiting).length > 0;
const newEntry = (labels: Labels): Entry => ({ labels: sortedLabels(labels), open: 0, seenAt: 0, waits: new Map() });

function count(entry: Entry, { open, waiting }: OwnedGroup, now: Millis): void {
  entry.open += open;
  entry.seenAt = now;
  for (const reason of REASONS) {
    if (waiting[reason] === undefined) continue;
    const wait = cached(entry.waits, reason, () => ({
      labels: sortedLabels({ ...entry.labels, [WAIT_REASON]: reason }),
      count: 0,
      seenAt: now,
    }));
    wait.count += waiting[reason];
    wait.seenAt = now;
  }
}

function beginScan(entries: Map<string, Entry>, now: Millis): void {
  for (const [key, entry] of entries) {
    entry.open = 0;
    for (const [reason, wait] of entry.waits) {
      wait.count = 0;
      if (now - wait.seenAt > keptMs) entry.waits.delete(reason);
    }
    if (now - entry.seenAt > keptMs) entries.delete(key);
  }
}

export function createPeerSeries(): PeerSeries {
  const peers = new Map<string, Entry>();
  const ports = new Map<string, Entry>();
  const rest = new Map<string, Entry>();

  function makeRoom(group: OwnedGroup): boolean {
    if (peers.size < peersMax) return true;
    if (!isWaiting(group)) return false;
    const [oldest] = [...peers].filter(([, { waits }]) => waits.size === 0).sort(([, a], [, b]) => a.seenAt - b.seenAt);
    return oldest !== undefined && peers.delete(oldest[0]);
  }

  function entryOf(group: OwnedGroup): Entry | null {
    const { owner, address, port } = group;
    const key = `${address} ${port} ${Object.values(owner).join()}`;
    if (address === '') {
      const hasRoom = isWaiting(group) && (ports.has(key) || ports.size < portsMax);
      return hasRoom ? cached(ports, key, () => newEntry({ ...owner, port: `${port}` })) : null;
    }
    // Connections that are over must leave room for open ones.
    if (!peers.has(key) && group.open === 0 && peers.size >= peersMax / 2) return null;
    if (!peers.has(key) && !makeRoom(group)) return cached(rest, '', () => newEntry({ [PEER_ADDRESS]: OTHER_PEERS }));
    return cached(peers, key, () => newEntry({ ...owner, [PEER_ADDRESS]: address, [PEER_PORT]: `${port}` }));
  }

  return {
    update(now, groups) {
      for (const entries of [peers, ports, rest]) beginScan(entries, now);
      for (const group of groups.toSorted((a, b) => Number(isWaiting(b)) - Number(isWaiting(a)) || b.open - a.open)) {
        const entry = entryOf(group);
        if (entry !== null) count(entry, group, now);
      }
    },
    addTo(builder) {
      for (const { labels, open, waits } of [...peers.values(), ...rest.values()]) {
        builder.add(PEER_CONNECTIONS, labels, open);
        for (const wait of waits.values()) builder.add(PEER_WAITING, wait.labels, wait.count, true);
      }
      for (const { waits } of ports.values())
        for (const wait of waits.values()) builder.add(PORT_WAITING, wait.labels, wait.count, true);
    },
  };
}
