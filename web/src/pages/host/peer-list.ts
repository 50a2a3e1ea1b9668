// Whom the programs of a host talk to, from the series of `agent --connections`.
import { placeName, PROGRAM_NAME } from '../../../../src/core/data/model/program.ts';
import {
  PEER_ADDRESS,
  PEER_CONNECTIONS,
  PEER_PORT,
  USER_NAME,
  WAIT_REASON,
} from '../../../../src/core/host/waits/series.ts';
import type { Host } from '../../store/host.ts';
import type { LastValue } from './past.ts';

type Known = Pick<Host, 'hostId' | 'addresses' | 'services' | 'portUnits'>;

export interface Peer {
  /** In the one entry for all addresses outside the fleet, there may be several. */
  readonly programs: string[];
  /** '' outside the fleet. */
  readonly hostId: string;
  /** The port, and what listens on it. */
  readonly server: string;
  open: number;
  waiting: number;
}

function ownerOf(address: string, self: string, hosts: readonly Known[]): Known | undefined {
  const owners = hosts.filter(({ addresses }) => addresses?.includes(address));
  if (/^(?:127\.|::1$)/.test(address) || owners.some(({ hostId }) => hostId === self))
    return hosts.find(({ hostId }) => hostId === self);
  return owners.length === 1 ? owners[0] : undefined;
}

/** Those that wait come first, and the outside last. */
export function peersOf(values: readonly LastValue[], self: string, hosts: readonly Known[]): Peer[] {
  const peers = new Map<string, Peer>();
  for (const { metric, labels, value } of values) {
    const host = ownerOf(labels[PEER_ADDRESS] ?? '', self, hosts);
    const port = labels[PEER_PORT] ?? '';
    const program = placeName(labels) || (labels[PROGRAM_NAME] ?? (labels[USER_NAME] && `user ${labels[USER_NAME]}`));
    const key = host === undefined ? '' : `${program} ${host.hostId} ${port}`;
    const listener = host?.portUnits?.[port] ?? host?.services?.find((one) => `${one.port}` === port)?.name;
    const server = host === undefined ? '' : [port, listener ?? []].flat().join(' · ');
    const peer = peers.get(key) ?? { programs: [], hostId: host?.hostId ?? '', server, open: 0, waiting: 0 };
    peers.set(key, peer);
    if (program && !peer.programs.includes(program)) peer.programs.push(program);
    if (metric === PEER_CONNECTIONS) peer.open += value || 0;
    // A connection on which nobody has spoken is usually a spare one.
    else if (labels[WAIT_REASON] !== 'greeting') peer.waiting += value || 0;
  }
  const rankOf = ({ hostId, waiting }: Peer) => (hostId === '' ? 2 : Number(waiting === 0));
  const nameOf = ({ programs, hostId, server }: Peer) => `${programs.join()} ${hostId} ${server}`;
  return [...peers.values()].sort((a, b) => rankOf(a) - rankOf(b) || nameOf(a).localeCompare(nameOf(b)));
}
