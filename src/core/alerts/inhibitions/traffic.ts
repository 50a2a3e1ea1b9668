// Who has lately been a client of whom, and which sites have visitors. It is the evidence that ties a symptom to a server that has failed.
//
//   site shop ─▶ nginx on lb ─▶ shop.service on web-1 ─▶ PostgreSQL on db-1
import { cached } from '../../base/cached.ts';
import { isLoopback } from '../../base/net/loopback.ts';
import { hostIdFrom } from '../../base/instances.ts';
import type { Labels } from '../../data/model/labels.ts';
import { limits } from '../../base/limits.ts';
import { serviceNamed } from '../../host/services/catalog.ts';
import { type Fleet, serverAt } from '../../host/waits/follow.ts';

/** By host: the labels of the series in the answer to `TRAFFIC_QUERY`. */
export interface Traffic {
  readonly connections: ReadonlyMap<string, readonly Labels[]>;
  readonly sites: ReadonlyMap<string, readonly Labels[]>;
}

export const TRAFFIC_QUERY = `group by (instance, systemd_unit, container_name, network_peer_address, network_peer_port, network_peer_container)
  (system_network_peer_connections{systemd_unit!~"vedette-.*"})
  or group by (instance, site, systemd_unit_name, container_name) (increase(site_requests_total[2m]) > 0)`;

export function trafficOf(series: readonly { readonly labels: Labels }[]): Traffic {
  const connections = new Map<string, Labels[]>();
  const sites = new Map<string, Labels[]>();
  for (const { labels } of series)
    cached('site' in labels ? sites : connections, hostIdFrom(labels['instance'] ?? ''), () => []).push(labels);
  return { connections, sites };
}

export interface Client {
  readonly host: string;
  /** Its unit or container; '' if that is not known. */
  readonly program: string;
  /** True for a proxy or a site. It may reach any program of its host unseen: by a Unix socket, or by short connections. */
  readonly isFront: boolean;
  /** True for a program that may use no server at all. The agent's own probes are short connections to those of its host. */
  readonly mayBeAlone?: true;
  /** True for a program that hangs. If it waits for a server, that connection is open, and so has an owner. */
  readonly isStuck?: boolean;
}

interface Peer extends Client {
  /** As the `needs` of an alert name it. */
  readonly need: string;
  readonly isBackend: boolean;
}

function peerOf(fleet: Fleet, from: string, labels: Labels): Peer {
  const { network_peer_address: address = '', network_peer_port: port, network_peer_container: container } = labels;
  if (container)
    return { host: from, program: container, isFront: false, isBackend: false, need: `${from} container ${container}` };
  const host = isLoopback(address) ? from : fleet.findHost(address);
  const { program, service } = serverAt(fleet, host, address, Number(port), null);
  const isFront = serviceNamed(service?.name)?.kind === 'proxy';
  const isBackend = service !== undefined && !isFront;
  return { host, program: program.name, isFront, isBackend, need: `${host} port ${port}` };
}

/**
 * The servers that a client reaches, also through others. The kernel keeps no owner of a short connection, which may have been a check.
 * So such a one counts only if it leads to a known backend, such as a database.
 */
export function serversOf(first: Client, fleet: Fleet, traffic: Traffic | undefined): string[] {
  const needs = new Set<string>();
  const clients = [first];
  for (const { host, program, isFront, mayBeAlone } of clients)
    for (const labels of traffic?.connections.get(host) ?? []) {
      const peer = peerOf(fleet, host, labels);
      const owner = labels['container_name'] ?? labels['systemd_unit'];
      const mayBeOwn = isFront || (owner === undefined && !(mayBeAlone && peer.host === host));
      const isUsed = owner === program || (peer.isBackend && mayBeOwn && !first.isStuck);
      if (!isUsed || peer.host === '' || needs.has(peer.need)) continue;
      if (needs.size === limits.alerts.inhibitions.needsMax) return [...needs];
      needs.add(peer.need);
      if (!peer.isBackend) clients.push(peer);
    }
  return [...needs];
}
