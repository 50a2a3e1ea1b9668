// Tells which user has a port or a socket of this host.
import { statSync } from 'node:fs';
import { isLoopbackHost } from '../../../../core/host/services/listeners.ts';
import { endpointOf } from '../../../../core/host/services/settings.ts';
import { readListeners, userName } from './scan-host.ts';

export function uidOfFile(path: string): number | undefined {
  try {
    return statSync(path).uid;
  } catch {
    return undefined;
  }
}

/** The names of the users that may answer at an address now. There are none if a firewall forwards the port, as for a container. */
export function ownersAt(root: string, address: string): string[] {
  const { host = '', port } = endpointOf(address) ?? {};
  const atPort = address.startsWith('/') ? [] : readListeners(root).filter((listener) => listener.port === port);
  const exact = atPort.filter((listener) => listener.host === host);
  // One that listens on all addresses is listed as loopback. `localhost` may mean IPv4 or IPv6.
  const listeners = exact.length > 0 ? exact : atPort.filter((listener) => isLoopbackHost(listener.host));
  const uids = address.startsWith('/') ? [uidOfFile(root + address) ?? []].flat() : listeners.map(({ uid }) => uid);
  return [...new Set(uids)].map((uid) => userName(root, uid));
}
