// Runs on the leader of the control group: forgets the writers of local names that are no longer used, such as those of ended containers.
// It also forgets old deletions. Otherwise both would fill the room for names.
//
// A name gets its writer before its samples are stored, so it must be unused in two rounds in a row.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { unusedNames } from '../../../core/features/names/writers.ts';
import type { NameStore } from './name-store.ts';

const { forgetEveryMs, forgetsAtOnce } = limits.names;
const { beginsWithinMs, togetherMs } = limits.jobs;

export function createNameForgetter(store: NameStore): () => Promise<void> {
  const { names, clock } = store;
  /** The versions of the names that the last round found unused. */
  let unused = new Map<HostId, number>();
  let dueAt = 0;

  return async function forgetNames(): Promise<void> {
    if (clock.monotonic() < dueAt || names.all().length === 0) return;
    dueAt = clock.monotonic() + forgetEveryMs;
    const isOld = (deletedMs: Millis) => Math.abs(clock.now() - deletedMs) > beginsWithinMs + togetherMs;
    const deleted = names.all().filter(([, { deletedMs }]) => deletedMs !== undefined && isOld(deletedMs));
    for (const [name] of deleted.slice(0, forgetsAtOnce)) await store.write(name, { deletedMs: undefined });
    const listed = (await store.allHosts()).map(({ hostId }) => hostId);
    const before = unused;
    unused = new Map(unusedNames(names, listed).map((name) => [name, names.versionOf(name)]));
    const twice = [...unused].filter(([name, version]) => before.get(name) === version);
    for (const [name, version] of twice.slice(0, forgetsAtOnce))
      await store.write(name, { writer: undefined }, version);
  };
}
