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

/** The name of the machine in its own names. An address on loopback would make another local name. */
function machineName({ host, address = '' }: Writer): string {
  if (host !== undefined) return instanceName(host);
  const name = address.includes(':') ? `[${address}]` : address;
  return isLocalName(name) ? `from-${name}` : name;
}

export const ownIdOf = (writer: Writer, name: HostId): HostId =>
  hostIdFrom(ownNameOf(machineName(writer), instanceName(name)));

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

export interface Contest {
  readonly holder: Writer;
  readonly newcomer: Writer;
  /** True if the newcomer has samples under its own name. */
  readonly hasOwn: boolean;
  /** The time of the newest sample under the name: now, and when the newcomer first asked. */
  readonly newestMs: Millis;
  readonly newestAtFirstMs: Millis;
  readonly now: Millis;
}

/** Decides about a name that had another writer, and is not kept. At first, a second machine looks like one that replaces the holder. */
export function settle(contest: Contest): 'takes it' | 'stays apart' | 'waits' {
  const { holder, newcomer, hasOwn, newestMs, newestAtFirstMs, now } = contest;
  // An agent goes on with the series of the Prometheus on its machine.
  if (holder.host === undefined && holder.address !== undefined && holder.address === newcomer.address)
    return 'takes it';
  if (hasOwn) return 'stays apart';
  const isFree = holder.host === undefined && holder.address === undefined;
  if (isFree || now - newestMs >= limits.names.silentMs) return 'takes it';
  return newestMs > newestAtFirstMs ? 'stays apart' : 'waits';
}

/** For lists: the name under which an agent's samples for a local name are stored. */
export function storedIdOf(names: HostNames, name: HostId, host: HostId): HostId {
  const isTaken = names.of(name).writer !== undefined && !isWriterOf(names, name, { host });
  return isTaken ? ownIdOf({ host }, name) : name;
}
