// Removes a broker's old backups from a bucket, and then the pieces that no backup of any broker needs.
import { WriteRefused } from '../../../../actors/transports/s3/bucket.ts';
import { describeError, hasCode, VedetteError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  type Archive,
  listKey,
  type ListName,
  listsIn,
  pieceKey,
  piecesIn,
  readList,
  transferEach,
} from './archive.ts';
import { isAnotherSaving, type LockPorts, withLock } from './locks.ts';

type PrunePorts = Archive & LockPorts;

const { requestsAtOnce } = limits.upkeep.bucket;

/** As in a directory, a backup with problems pushes no good one out, and stays only until the next one. */
async function ownLists({ bucket, owner }: PrunePorts, keep: number) {
  const clusters: readonly string[] = [owner.cluster, ...owner.formerly];
  const own = (await listsIn(bucket)).filter((list) => list.broker === owner.broker && clusters.includes(list.cluster));
  const kept = own.filter(({ isComplete }) => isComplete).slice(0, keep);
  const older = own.slice(1);
  return { kept, older, surplus: older.filter((list) => !kept.includes(list)) };
}

/** @param older this broker's lists, without the newest. */
async function unusedPieces(ports: PrunePorts, older: readonly ListName[]): Promise<string[]> {
  const { bucket } = ports;
  const unused = new Set<string>();
  for await (const { name } of piecesIn(bucket)) unused.add(name);
  for (const list of await listsIn(bucket))
    try {
      for (const { pieces = [] } of (await readList(ports, list)).files) for (const name of pieces) unused.delete(name);
    } catch (error) {
      // Another broker has just removed the list, and prunes next. Any list that was not read may need any piece.
      if (hasCode(error, 'NOT_FOUND')) return [];
      // No restore can use a damaged list. Its own broker removes it, which has a newer one.
      const isOwn = older.some((one) => listKey(one) === listKey(list));
      if (!(isOwn && hasCode(error, 'DATA_LOSS'))) throw error;
      await bucket.remove(listKey(list));
    }
  return [...unused];
}

/**
 * For a store that is too full for the lock. Another broker can begin as soon as there is room, and would not wait. So this looks for its
 * lock and its list before each round of requests. Only a backup that takes its lock and reads a piece back within one round could lose it.
 */
async function removeWithoutLock(ports: PrunePorts, older: readonly ListName[]): Promise<void> {
  const { bucket } = ports;
  const known = new Set((await listsIn(bucket)).map(listKey));
  const unused = await unusedPieces(ports, older);
  for (let at = 0; at < unused.length; at += requestsAtOnce) {
    if (await isAnotherSaving(ports)) return;
    if ((await listsIn(bucket)).some((list) => !known.has(listKey(list)))) return;
    await transferEach(unused.slice(at, at + requestsAtOnce), (name) => bucket.remove(pieceKey(name)));
  }
}

export async function pruneBucket(ports: PrunePorts, keep: number): Promise<void> {
  const { bucket } = ports;
  const { older, surplus } = await ownLists(ports, keep);
  for (const list of surplus) await bucket.remove(listKey(list));
  try {
    await withLock(ports, 'pruning', async (lock) => {
      if ((await lock.look()).rival !== undefined) return;
      await transferEach(await unusedPieces(ports, older), async (name) => {
        lock.check();
        await bucket.remove(pieceKey(name));
      });
    });
  } catch (error) {
    if (!(error instanceof WriteRefused)) throw error;
    await removeWithoutLock(ports, older);
  }
}

/** Resolves to true if it has removed a backup. */
async function makeRoom(ports: PrunePorts, keep: number, refusal: WriteRefused): Promise<boolean> {
  const { kept, surplus } = await ownLists(ports, keep);
  // A store that only falters keeps the pieces that have arrived, for the next attempt.
  if (surplus.length === 0 && refusal.code === 'UNAVAILABLE') return false;
  // There is no new backup, so the kept ones must be readable.
  for (const list of kept) await readList(ports, list);
  await pruneBucket(ports, keep);
  return surplus.length > 0;
}

/** Stores have no common code for being full. So after any refused write, this removes the backups beyond `keep`, and saves once more. */
export async function saveMakingRoom<Result>(
  ports: PrunePorts,
  keep: number,
  save: () => Promise<Result>,
): Promise<Result> {
  for (let attempt = 1; ; attempt++)
    try {
      return await save();
    } catch (error) {
      if (!(error instanceof WriteRefused)) throw error;
      const refused = (more: string) => new VedetteError(error.code, `${error.message}. ${more}`);
      const hasMadeRoom = await makeRoom(ports, keep, error).catch((failure: unknown) => {
        throw refused(`Pruning has failed, too: ${describeError(failure)}`);
      });
      if (hasMadeRoom && attempt === 1) continue;
      const { kept } = await ownLists(ports, keep);
      throw kept.length > 1 ? refused(`If the store is full, a --keep below ${kept.length} makes room`) : error;
    }
}
