// The rights of a token that serves one host. "Add a host" and `vedette install server` ask for these.
import { filterValues } from '../../base/collections.ts';
import type { HostId } from '../../base/ids.ts';
import { hostIdFrom, instanceName, isEscapedId } from '../../base/instances.ts';
import { isLocalName, isOwnName, ownNameOf } from '../../base/net/local-name.ts';

export interface HostAgent {
  /** The value of its --host-id. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly runsChecks: boolean;
}

export interface AgentRights {
  readonly hosts: string[];
  readonly labels?: Record<string, string>;
  readonly runsChecks?: boolean;
}

/** In a prometheus.yml, a target's `instance` is its address. This also serves local names (base/net/local-name.ts). */
const ANY_PORT = ':*';

/** Labels count only for checks, so a token that runs none has none. */
export function rightsOfHost({ name, labels, runsChecks }: HostAgent): AgentRights {
  // An id has no `*` or `?`, so a name cannot become a glob.
  const id = isEscapedId(name) ? name : hostIdFrom(name);
  const hosts = [id, id + ANY_PORT];
  return runsChecks ? { hosts, labels: filterValues(labels, (value) => value !== ''), runsChecks } : { hosts };
}

/** Leaves out the patterns for a host's targets. With them, one host could make up agents, and have all votes about a check. */
export const withoutTargets = (hosts: readonly string[]): string[] => hosts.filter((host) => !host.endsWith(ANY_PORT));

/** The host of a token whose other patterns are all for its targets, or local. Undefined for any other token. */
export function hostOfToken(hosts: readonly string[]): HostId | undefined {
  const own = hosts.filter((pattern) => !isLocalName(pattern)).map(instanceName);
  const name = own.reduce((shortest, one) => (one.length < shortest.length ? one : shortest), own[0] ?? '');
  const isOne = name !== '' && !/[*?]|:\d+$/.test(name) && own.every((pattern) => isOwnName(name, pattern));
  return isOne ? hostIdFrom(name) : undefined;
}

/** A local pattern in a host's token, such as `localhost:*` of release 0.7.0, is for the targets of that host only. */
export function withOwnNames(hosts: readonly string[]): readonly string[] {
  const host = hosts.some(isLocalName) ? hostOfToken(hosts) : undefined;
  if (host === undefined) return hosts;
  return [
    ...new Set(hosts.map((pattern) => (isLocalName(pattern) ? ownNameOf(instanceName(host), pattern) : pattern))),
  ];
}
