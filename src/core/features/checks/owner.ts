// The host that a check belongs to, and the checks that it depends on. Alerts use both (alerts/inhibitions/ties.ts); agents see neither.
import { isLoopback } from '../../base/net/loopback.ts';
import { listOf, textOf } from '../../base/fields.ts';
import { checkName } from '../../base/check-name.ts';
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { instanceName, isInstance } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import type { Check } from './check.ts';
import { type Endpoint, parseTarget } from './target.ts';

export interface Relations {
  /** '' for none. Without this field, the URL decides. */
  readonly host?: string;
  readonly dependsOn?: readonly string[];
}

export const RELATION_FIELDS = ['host', 'dependsOn'];

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseRelations(json: Readonly<Record<string, unknown>>): Relations {
  const host = (json['host'] ?? null) === null ? undefined : textOf(json, 'host').trim();
  if (host !== undefined && (!isInstance(host) || /[*?]/.test(host)))
    throw invalidArgument('host', `host is ${JSON.stringify(host)}; it must be the name of one host, or "" for none`);
  const dependsOn = [...new Set(listOf(json, 'dependsOn').map((name) => checkName(name, 'dependsOn')))];
  const { dependsOnMax } = limits.checks;
  if (dependsOn.length > dependsOnMax)
    throw invalidArgument('dependsOn', `dependsOn has ${dependsOn.length} checks; at most ${dependsOnMax} are allowed`);
  return { ...(host !== undefined && { host }), ...(dependsOn.length > 0 && { dependsOn }) };
}

export const relationsOf = ({ host, dependsOn }: Relations): Relations => ({
  ...(host !== undefined && { host }),
  ...(dependsOn !== undefined && { dependsOn }),
});

export interface NamedHost {
  readonly hostId: string;
  readonly kind: 'host' | 'target';
  readonly labels: Readonly<Record<string, string>>;
  readonly addresses?: readonly string[];
}

/** Returns the id of the host with this name or address; '' if there is none, or several. */
export type FindHost = (name: string) => string;

const plain = (name: string): string => name.toLowerCase().replaceAll(/^\[|[\].]$/g, '');
const isLinkLocal = (name: string): boolean => /^(?:169\.254\.|fe80:)/.test(name);

/** `db` finds `db.example.com:9100`. But `api.example.com` does not find `api`, because it may be anybody's. */
function otherNamesOf({ hostId, kind, labels, addresses = [] }: NamedHost): string[] {
  const names = kind === 'host' ? [instanceName(hostId).replace(/:\d+$/, ''), labels['host.name'] ?? ''] : [];
  const short = names.flatMap((name) => /^([a-z][\w-]*)\./i.exec(name)?.[1] ?? []);
  return [...names, ...short, ...addresses]
    .map(plain)
    .filter((name) => name !== '' && !isLoopback(name) && !isLinkLocal(name));
}

export function hostFinder(hosts: Iterable<NamedHost>): FindHost {
  const exact = new Map<string, string>();
  const others = new Map<string, string>();
  for (const host of hosts) {
    const name = instanceName(host.hostId);
    for (const spelling of [host.hostId, name]) exact.set(spelling, host.hostId);
    if (!exact.has(plain(name))) exact.set(plain(name), host.hostId);
    for (const other of new Set(otherNamesOf(host))) others.set(other, others.has(other) ? '' : host.hostId);
  }
  return (name) => exact.get(name) ?? exact.get(plain(name)) ?? others.get(plain(name)) ?? '';
}

const NOWHERE: Endpoint = { host: '', port: 0 };
const endpoints = new WeakMap<Check, Endpoint>();

/** The server that a check asks. The port of a ping is 0. */
export const endpointOf = (check: Check): Endpoint =>
  cached(endpoints, check, () => {
    if (check.kind === 'job') return NOWHERE;
    const target = parseTarget(check.url);
    return target.protocol === 'dns' ? (target.server ?? NOWHERE) : { port: 0, ...target };
  });

/** The id of the check's host; '' if it has none. A silence also covers a `host` that has never reported. */
export function ownerOf(check: Check, findHost: FindHost): string {
  if (check.host !== undefined) return check.host && (findHost(check.host) || check.host);
  const { host, port } = endpointOf(check);
  return host && (findHost(host) || findHost(`${host}:${port}`));
}
