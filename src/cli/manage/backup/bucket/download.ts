// Chooses the backups in a bucket that a restore uses, and reads their files.
import { writeFile } from 'node:fs/promises';
import { limits } from '../../../../core/base/limits.ts';
import type { Backup } from '../manifest.ts';
import { type Archive, listKey, type ListName, pieceKey, readList, readObject } from './archive.ts';

export async function backupIn(archive: Archive, list: ListName): Promise<Backup> {
  async function* contentsOf(pieces: readonly string[]) {
    for (const name of pieces) yield await readObject(archive, pieceKey(name));
  }
  return {
    ...(await readList(archive, list)),
    place: `${archive.bucket.name}/${listKey(list)}`,
    hasProblems: !list.isComplete,
    copy: ({ pieces = [] }, to) => writeFile(to, contentsOf(pieces), { flag: 'wx', mode: 0o600, flush: true }),
  };
}

/** The newest backup of each broker of the newest cluster, the best first. One with problems ranks as if it were a day older. */
export async function newestBackups(archive: Archive, lists: readonly ListName[]): Promise<Backup[]> {
  const backups: Backup[] = [];
  for (const list of lists)
    if (list.cluster === lists[0]?.cluster && !backups.some(({ broker }) => broker === list.broker))
      backups.push(await backupIn(archive, list));
  const rankOf = ({ savedAt, hasProblems }: Backup) =>
    Date.parse(savedAt) - (hasProblems ? limits.upkeep.backupDueMs : 0);
  return backups.sort((a, b) => rankOf(b) - rankOf(a));
}
