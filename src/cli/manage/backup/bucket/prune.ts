// Removes a broker's old backups from a bucket, and then the pieces that no backup of any broker needs.
import { VedetteError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  type Archive,
  listKey,
  type ListName,
  listsIn,
  pieceKey,
  piecesIn,
  readList,
  timeOf,
  transferEach,
} from './archive.ts';
import { type LockPorts, withLock } from './locks.ts';

/** As in a directory, a backup with problems pushes no good one out, and stays only until the next one. */
export async function pruneBucket(ports: Archive & LockPorts, keep: number): Promise<void> {
  const { bucket, owner } = ports;
  const clusters: readonly string[] = [owner.cluster, ...owner.formerly];
  const own = (await listsIn(bucket)).filter((list) => list.broker === owner.broker && clusters.includes(list.cluster));
  const kept = own.filter(({ isComplete }) => isComplete).slice(0, own[0]?.isComplete ? keep : undefined);
  // The restore may have been a trial, beside a cluster that still needs its backups.
  const isSpared = (list: ListName): boolean =>
    list.cluster !== owner.cluster && timeOf(own[0] ?? list) - timeOf(list) < limits.upkeep.bucket.formerKeptMs;
  for (const list of own.slice(1)) if (!kept.includes(list) && !isSpared(list)) await bucket.remove(listKey(list));

  await withLock(ports, 'pruning', async (lock) => {
    if ((await lock.look()).rival !== undefined) return;
    const unused = new Set<string>();
    for await (const { name } of piecesIn(bucket)) unused.add(name);
    for (const list of await listsIn(bucket))
      try {
        for (const { pieces = [] } of (await readList(ports, list)).files)
          for (const name of pieces) unused.delete(name);
      } catch (error) {
        // Another broker has just removed the list, and prunes next. Any list that was not read may need any piece.
        if (error instanceof VedetteError && error.code === 'NOT_FOUND') return;
        // No restore can use a damaged list. Its own broker removes it, which has just made a good one.
        const isOwn = own.slice(1).some((one) => listKey(one) === listKey(list));
        if (!(isOwn && error instanceof VedetteError && error.code === 'DATA_LOSS')) throw error;
        await bucket.remove(listKey(list));
      }
    await transferEach([...unused], async (name) => {
      lock.check();
      await bucket.remove(pieceKey(name));
    });
  });
}
