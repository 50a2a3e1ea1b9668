// Decides which machine's samples are stored under a local name (base/net/local-name.ts). The others' are stored under their own names.
//
// Invariants
//   1. A name has one writer at a time. The first machine that reports it becomes that writer.
//   2. A host keeps a name such as `localhost:9100` until it is deleted, however long it is silent.
//   3. Other names pass on when their writer has fallen silent: a job may move, and a Prometheus may get another address.
//   4. A machine that has samples under its own name keeps that one, so that its series go on.
import type { HostId, Millis } from '../../base/ids.ts';
import { hostIdFrom, instanceName } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { isLocalName, ownNameOf } from '../../base/net/local-name.ts';
import type { HostNames, Writer } from './host-names.ts';

/** The name of the machine in its own names. A host called `localhost`, or an address on loopback, would make another local name. */
function machineName({ host, address = '' }: Writer): string {
  const ip = address.includes(':') ? `[${address}]` : address;
  const name = host === undefined ? ip : instanceName(host);
  return isLocalName(name) ? `from-${name}` : name;
}

export const ownIdOf = (writer: Writer, name: HostId): HostId =>
  hostIdFrom(ownNameOf(machineName(writer), instanceName(name)));

/** A token for a host's own targets, `web-1:*`, also serves that host's local names. */
export const isLocalAllowed = (isAllowed: (id: string) => boolean, host: HostId, name: string): boolean =>
  isLocalName(name) && isAllowed(hostIdFrom(ownNameOf(instanceName(host), name)));

/** A sender without a host is taken for the machine at its address. */
export function isWriterOf(names: HostNames, name: HostId, { host, address }: Writer): boolean {
  const holder = names.of(name).writer;
  if (holder === undefined) return false;
  if (host === undefined) return holder.address === address;
  return holder.host !== undefined && (holder.host === host || names.current(holder.host) === host);
}

/** True if no other machine can get the name, so that nothing has to be looked up. */
export const isKept = (names: HostNames, name: HostId): boolean =>
  names.of(name).writer?.host !== undefined && isLocalName(instanceName(name));

/** An agent goes on with the series of the Prometheus on its machine. */
export const continues = (holder: Writer, newcomer: Writer): boolean =>
  holder.host === undefined && holder.address !== undefined && holder.address === newcomer.address;

/** The names that pass on (invariant 3), and that no listed host or target uses: neither as they are, nor in an own name (invariant 4). */
export function unusedNames(names: HostNames, listed: readonly string[]): HostId[] {
  // The own name for `localhost` is that of a host.
  const used = new Set(['']);
  for (const name of listed.map(instanceName)) {
    used.add(name);
    for (const { index } of name.matchAll(/:/g)) used.add(name.slice(index));
  }
  const isUsed = (name: string) => used.has(name) || used.has(ownNameOf('', name));
  return names
    .all()
    .flatMap(([id, { writer }]) => (writer === undefined || isKept(names, id) || isUsed(instanceName(id)) ? [] : id));
}

export interface Contest {
  readonly holder: Writer;
  readonly newcomer: Writer;
  /** The time of the newest sample under the name: now, and when the newcomer first asked. */
  readonly newestMs: Millis;
  readonly newestAtFirstMs: Millis;
  readonly now: Millis;
}

/** Decides about a name that is not kept, for a newcomer without samples under its own name. At first, a second machine looks like one that replaces the holder. */
export function settle(contest: Contest): 'takes it' | 'stays apart' | 'waits' {
  const { holder, newcomer, newestMs, newestAtFirstMs, now } = contest;
  const isFree = holder.host === undefined && holder.address === undefined;
  if (isFree || continues(holder, newcomer) || now - newestMs >= limits.names.silentMs) return 'takes it';
  return newestMs > newestAtFirstMs ? 'stays apart' : 'waits';
}

/** For lists: the name under which an agent's samples for a local name are stored. */
export function storedIdOf(names: HostNames, name: HostId, host: HostId): HostId {
  const isTaken = names.of(name).writer !== undefined && !isWriterOf(names, name, { host });
  return isTaken ? ownIdOf({ host }, name) : name;
}
