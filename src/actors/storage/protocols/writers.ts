// Finds the machine that has sent a request, and moves its samples for a local name, such as `localhost:9100`, to where they belong
// (core/features/names/writers.ts). Parsers and their caches know only the name that was sent.
import type { HostId } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../../core/base/instances.ts';
import { isLocalFor } from '../../../core/base/net/local-name.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Writer } from '../../../core/features/names/host-names.ts';
import { isLocalAllowed } from '../../../core/features/names/writers.ts';
import { hostOfToken } from '../../../core/features/sign-on/host-token.ts';
import type { CallContext } from '../../base/api/monitor-service.ts';
import { hostAllowed, hostCheck } from '../../cluster/access/tokens.ts';

/**
 * Returns the name under which the writer's samples for each local name are stored.
 * @param isAgent false for another program, even if it has the token of a host.
 * @throws VedetteError UNAVAILABLE
 */
export type PlaceSamples = (
  local: readonly HostId[],
  writer: Writer,
  isAgent: boolean,
) => Promise<ReadonlyMap<HostId, HostId>>;

export interface WriterPorts {
  /** Without it, all names stay as they were sent. */
  readonly place?: PlaceSamples | undefined;
  /** The host of the agent that has a session on this connection. Agents of 0.7.0 do not name it in their requests. */
  readonly hostAt?: (connection: string) => HostId | undefined;
}

export interface Origin {
  /** @throws VedetteError PERMISSION_DENIED */
  readonly checkHost: (host: HostId) => void;
  /** Null if the names of all these items stay. */
  readonly place: (...lists: (readonly { readonly host: HostId }[])[]) => ReturnType<PlaceSamples> | null;
}

const ADDRESS = /^[\da-f.:]{2,45}$/i;

/** `::ffff:10.0.0.7:51234` → `10.0.0.7` */
export const addressIn = (connection = ''): string => connection.replace(/^::ffff:|:\d+$|[[\]]/g, '');

/** @param tokens the hosts that the caller may report for, and those of the sender for whom it forwards the request. */
export function originOf(
  { place, hostAt }: WriterPorts,
  { hostId, localNames, senderAddress }: vedette.v1.IWriteRequest,
  { connection = '' }: Pick<CallContext, 'connection'>,
  tokens: readonly (readonly string[])[],
): Origin {
  const allowed = tokens.map(hostAllowed);
  const isAllowed = (name: string) => allowed.every((allows) => allows(name));
  const stated = hostId && isAllowed(hostId) ? hostIdFrom(instanceName(hostId)) : undefined;
  const agent = stated ?? hostAt?.(connection);
  const host = tokens.map(hostOfToken).findLast(Boolean) ?? agent;
  const from = senderAddress || (host === undefined ? '' : addressIn(connection));
  const writer = { host, address: ADDRESS.test(from) ? from : undefined };
  const declared = new Set(localNames);
  const machine = host === undefined ? '' : instanceName(host);
  const isLocal = (name: string): boolean => isLocalFor(machine, name, declared.has(name));
  return {
    checkHost(name) {
      if (isAllowed(name) || (host && isLocalAllowed(isAllowed, host, instanceName(name)))) return;
      for (const hosts of tokens) hostCheck(hosts)(name);
    },
    place(...lists) {
      if (place === undefined || (host ?? writer.address) === undefined) return null;
      const names = new Set<HostId>();
      for (const list of lists) for (const item of list) names.add(item.host);
      const local = [...names].filter((name) => isLocal(instanceName(name)));
      return local.length === 0 ? null : place(local, writer, agent !== undefined);
    },
  };
}

/** Returns the items under the names that `place` has given. */
export function moved<Item extends { readonly host: HostId }>(
  items: readonly Item[],
  ids: ReadonlyMap<HostId, HostId> | null,
): readonly Item[] {
  if (ids === null) return items;
  return items.map((item) => {
    const host = ids.get(item.host) ?? item.host;
    return host === item.host ? item : { ...item, host };
  });
}
