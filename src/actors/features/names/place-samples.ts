// Gives an intake the name under which a machine's samples for a local name are stored (core/features/names/writers.ts).
//
// Invariant: while that is not decided, the answer is UNAVAILABLE. The samples then wait in the sender's queue, and none is stored wrongly.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { describeError, hasCode, unavailable } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { instanceName } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Writer } from '../../../core/features/names/host-names.ts';
import { continues, isKept, isWriterOf, ownIdOf, settle } from '../../../core/features/names/writers.ts';
import { fromTimestamp } from '../../query/queries/timestamps.ts';
import type { PlaceSamples } from '../../storage/protocols/writers.ts';
import type { NameStore } from './name-store.ts';

const { localMax, stored } = limits.names;
const ATTEMPTS = 3;
const RETRY_MS = 2_000;

/** Recording rules go on writing to a name for a while, so `up` tells best when its writer has stopped. */
async function newestOf(store: NameStore, name: HostId): Promise<Millis> {
  const [up] = await store.ask(`max(timestamp(up{instance=${JSON.stringify(instanceName(name))}, job!=""}))`);
  if (up !== undefined) return 1_000 * up.value;
  const host = await store.host(name);
  return host?.state === 'removed' ? 0 : (fromTimestamp(host?.lastSeen) ?? 0);
}

/** True if the newcomer has samples under its own name. That needs only their shard, and no quorum of the control group. */
async function hasOwn(store: NameStore, name: HostId, newcomer: Writer): Promise<boolean> {
  const holder = store.names.of(name).writer;
  if (holder === undefined || continues(holder, newcomer)) return false;
  return (await store.host(ownIdOf(newcomer, name))) !== null;
}

/** The agent of a former name is back, so the other name is a clone. That one must stop writing this host's local names at once. */
async function undoRenaming(store: NameStore, host: HostId): Promise<void> {
  await store.write(host, { renamed: undefined }).catch((error: unknown) => {
    throw unavailable(`the return of ${instanceName(host)} is not recorded yet: ${describeError(error)}`, RETRY_MS);
  });
}

export function createPlaceSamples(store: NameStore): PlaceSamples {
  const { names, clock } = store;
  /** By name, version and writer. `Infinity` if the writer stays apart; otherwise the name's newest sample when it first asked. */
  const contests = new BoundedMap<string, Millis>(stored.max);
  const keyOf = (name: HostId, { host, address }: Writer) => `${name} ${names.versionOf(name)} ${host ?? address}`;
  /** A broker that has just started may not know its formats yet. */
  let hasCaughtUp = false;

  function known(name: HostId, writer: Writer): HostId | undefined {
    if (!store.hasFormat()) return hasCaughtUp ? name : undefined;
    if (isWriterOf(names, name, writer)) return name;
    return isKept(names, name) || contests.use(keyOf(name, writer)) === Infinity ? ownIdOf(writer, name) : undefined;
  }

  async function mayTake(name: HostId, newcomer: Writer, key: string): Promise<boolean> {
    const held = names.all().filter(([other]) => isWriterOf(names, other, newcomer));
    if (held.length >= localMax) return false;
    const holder = names.of(name).writer;
    if (holder === undefined) return true;
    if (await hasOwn(store, name, newcomer)) return false;
    const newestMs = await newestOf(store, name);
    const newestAtFirstMs = contests.recall(key, () => newestMs);
    const outcome = settle({ holder, newcomer, newestMs, newestAtFirstMs, now: clock.now() });
    if (outcome !== 'waits') return outcome === 'takes it';
    throw unavailable('another machine has reported it recently; the brokers wait to see whether that one continues');
  }

  function keptApart(name: HostId, writer: Writer, key: string): HostId {
    contests.set(key, Infinity);
    return ownIdOf(writer, name);
  }

  async function decide(name: HostId, writer: Writer): Promise<HostId> {
    const firstKey = keyOf(name, writer);
    if (await hasOwn(store, name, writer)) return keptApart(name, writer, firstKey);
    await store.caughtUp();
    hasCaughtUp = true;
    const id = known(name, writer);
    if (id !== undefined) return id;
    const version = names.versionOf(name);
    const key = keyOf(name, writer);
    try {
      if (await mayTake(name, writer, key)) return await store.write(name, { writer }, version).then(() => name);
    } catch (error) {
      // Without room for another document, the machine's own name is still right.
      if (!hasCode(error, 'RESOURCE_EXHAUSTED') || version > 0 || names.all().length < stored.max) throw error;
    }
    return keptApart(name, writer, key);
  }

  async function placed(name: HostId, writer: Writer, attempt = 1): Promise<HostId> {
    try {
      return await decide(name, writer);
    } catch (error) {
      // Another request has changed the document first.
      if (hasCode(error, 'ABORTED') && attempt < ATTEMPTS) return placed(name, writer, attempt + 1);
      throw unavailable(`it is not decided yet whose ${instanceName(name)} this is: ${describeError(error)}`, RETRY_MS);
    }
  }

  return async (local, writer, isAgent) => {
    const { host } = writer;
    if (isAgent && host !== undefined && names.of(host).renamed !== undefined) await undoRenaming(store, host);
    const ids = new Map<HostId, HostId>();
    const failures: unknown[] = [];
    // All names begin their wait at once.
    for (const name of local)
      try {
        ids.set(name, known(name, writer) ?? (await placed(name, writer)));
      } catch (error) {
        failures.push(error);
      }
    if (failures.length > 0) throw failures[0];
    return ids;
  };
}
