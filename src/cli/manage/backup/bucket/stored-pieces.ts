// Decides which pieces in a bucket a new backup may rely on. All backups share them, so one damaged piece would spoil them all.
//
// A piece is read back before it is used again. A large history would cost too much for that each night. So a piece of it is not read if the last
// good backup had it, the store has not written it since, and it is not its turn.
import { hasCode } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { DAY_MS } from '../../../../core/base/text/units.ts';
import { isHistoryFile } from '../data-files.ts';
import type { SavedFile } from '../manifest.ts';
import { type Archive, listKey, listsIn, type Owner, pieceKey, piecesIn, readList, readObject } from './archive.ts';
import { ADDED_BYTES } from './cipher.ts';

/** Every piece is read within so many days, however large the history is. */
const TURNS_MAX = 30;

interface LastBackup {
  /** Its history files, by path. Within a cluster, a path always has the same rows. */
  readonly files: ReadonlyMap<string, SavedFile>;
  readonly pieces: readonly string[];
  readonly writtenMs: Millis;
}

export interface StoredPieces {
  has(name: string): boolean;
  /** Reads the piece back, once. */
  isWhole(name: string): Promise<boolean>;
  /** Returns the history file as the last good backup has saved it, if that is still good. */
  savedAs(path: string, bytes: number): Promise<SavedFile | undefined>;
  /** Notes a piece that this backup uploads. */
  add(name: string): void;
  /** The bytes that `savedAs` has not read back. */
  unreadBytes(): number;
  damagedCount(): number;
  /** The pieces of the last good backup that the bucket lacks. */
  readonly lostCount: number;
}

async function lastGoodBackup(archive: Archive, { broker, cluster }: Owner): Promise<LastBackup> {
  const lists = await listsIn(archive.bucket);
  const last = lists.find((list) => list.isComplete && list.broker === broker && list.cluster === cluster);
  if (last === undefined) return { files: new Map(), pieces: [], writtenMs: 0 };
  const manifest = await readList(archive, last).catch(() => null);
  let writtenMs = 0;
  for await (const { modifiedMs } of archive.bucket.list(listKey(last))) writtenMs = modifiedMs;
  const files = new Map(manifest?.files.filter(isHistoryFile).map((file) => [file.path, file]));
  return { files, pieces: manifest?.files.flatMap(({ pieces = [] }) => pieces) ?? [], writtenMs };
}

export async function findStoredPieces(archive: Archive, owner: Owner, nowMs: Millis): Promise<StoredPieces> {
  const last = await lastGoodBackup(archive, owner);
  const sizes = new Map<string, number>();
  const changed = new Set<string>();
  for await (const { name, bytes, modifiedMs } of piecesIn(archive.bucket)) {
    sizes.set(name, bytes - ADDED_BYTES);
    // A store may count in whole seconds.
    if (modifiedMs >= last.writtenMs) changed.add(name);
  }
  const historyBytes = [...last.files.values()].reduce((sum, { bytes }) => sum + bytes, 0);
  const turns = Math.min(Math.max(1, Math.ceil(historyBytes / limits.upkeep.bucket.readBackBytes)), TURNS_MAX);
  // Each day since the last backup has a turn. Otherwise a weekly backup might always read the same pieces.
  const today = Math.floor(nowMs / DAY_MS);
  const days = Math.max(1, today - Math.floor(last.writtenMs / DAY_MS));
  const hasTurn = (name: string): boolean =>
    (today + turns - (Number.parseInt(name.slice(0, 8), 16) % turns)) % turns < days;
  const results = new Map<string, Promise<boolean>>();
  let unreadBytes = 0;
  let damagedCount = 0;

  async function readBack(name: string): Promise<boolean> {
    try {
      await readObject(archive, pieceKey(name));
      return true;
    } catch (error) {
      if (!hasCode(error, 'DATA_LOSS', 'NOT_FOUND')) throw error;
      damagedCount++;
      return false;
    }
  }

  function isWhole(name: string): Promise<boolean> {
    const result = results.get(name) ?? readBack(name);
    results.set(name, result);
    return result;
  }

  return {
    has: (name) => sizes.has(name) || results.has(name),
    isWhole,
    async savedAs(path, bytes) {
      const saved = last.files.get(path);
      const pieces = saved?.pieces ?? [];
      const bytesIn = (names: readonly string[]) => names.reduce((sum, name) => sum + (sizes.get(name) ?? 0), 0);
      if (saved === undefined || bytesIn(pieces) !== bytes) return undefined;
      const due = pieces.filter((name) => changed.has(name) || hasTurn(name));
      for (const name of due) if (!(await isWhole(name))) return undefined;
      unreadBytes += bytes - bytesIn(due);
      return saved;
    },
    add: (name) => void results.set(name, Promise.resolve(true)),
    unreadBytes: () => unreadBytes,
    damagedCount: () => damagedCount,
    lostCount: new Set(last.pieces.filter((name) => !sizes.has(name))).size,
  };
}
