// The file layer under the stores. The stores do all their I/O through this interface, so the simulator can lose unsynced data, tear
// writes, fill up, fail and hang. Synchronous methods are mostly for opening and recovery. The others use callbacks, because the
// continuation of a promise would run outside the simulator's schedule.
import { constants } from 'node:os';
import { dirname } from 'node:path';

export interface DiskFile {
  /** Writes `chunks` one after another at `position`. They must not change until `done` is called. */
  write(chunks: readonly Uint8Array[], position: number, done: (error: Error | null) => void): void;
  /**
   * Writes, then syncs: one wait instead of two where the system supports it. `step` says which of the two failed, because the caller
   * handles the failures differently.
   */
  writeDurably(chunks: readonly Uint8Array[], position: number, done: WrittenDurably): void;
  /** fdatasync: when `done` is called without an error, everything written before is on stable storage. */
  sync(done: (error: Error | null) => void): void;
  /** Reads up to `length` bytes at `position`; fewer at the end of the file. */
  read(position: number, length: number, done: (error: Error | null, bytes: Uint8Array) => void): void;
  /** Returns the bytes if the system has all of them in memory, and otherwise null. It never waits for the disk. */
  readCached?(position: number, length: number): Uint8Array | null;
  /** @param room memory that the result may use, if it is large enough. */
  readSync(position: number, length: number, room?: Uint8Array): Uint8Array;
  writeSync(bytes: Uint8Array, position: number): void;
  syncSync(): void;
  size(): number;
  truncateSync(length: number): void;
  /** All operations must have ended: the system may give the descriptor to another file at once. */
  close(): void;
}

export type WrittenDurably = (error: Error | null, step: 'write' | 'sync') => void;

/** `writeDurably` for a file that has no combined operation. */
export function writeThenSync(
  file: Pick<DiskFile, 'write' | 'sync'>,
  chunks: readonly Uint8Array[],
  position: number,
  done: WrittenDurably,
): void {
  file.write(chunks, position, (error) => {
    if (error !== null) done(error, 'write');
    else file.sync((syncError) => done(syncError, 'sync'));
  });
}

export interface DiskLock {
  release(): void;
  /** The reason why the lock is not held yet (waiting-disk.ts); null once it is. */
  obstacle?(): string | null;
}

export interface Disk {
  /** Creates missing parents, too. Durable when it returns. */
  makeDirectory(path: string): void;
  /** Sorted file names; empty if there is no such directory. */
  list(path: string): string[];
  exists(path: string): boolean;
  /** @throws VedetteError FAILED_PRECONDITION if the file is missing (`read`, `readWrite`) or exists already (`create`). */
  open(path: string, mode: 'read' | 'readWrite' | 'create'): DiskFile;
  /** Creates a file with these contents. The file and its name are durable when `done` is called; after an error there is no file. */
  create(path: string, contents: Uint8Array, done: (error: Error | null, file: DiskFile | null) => void): void;
  rename(from: string, to: string): void;
  /** Renames, and replaces an existing `to`. Durable when `done` is called without an error. */
  publish(from: string, to: string, done: (error: Error | null) => void): void;
  remove(path: string): void;
  /** Removes without blocking. Durable when `done` is called without an error. */
  discard(path: string, done: (error: Error | null) => void): void;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): void;
  /** An exclusive lock, released when the process ends. Creates its directory. @throws VedetteError FAILED_PRECONDITION that names the holder. */
  lock(path: string): DiskLock;
  /** Bytes that this process may still write to the file system of `path`. */
  free(path: string): number;
}

export interface Replacing {
  /** False spares the disk the syncs. Readers still see whole contents, but a crash of the host may leave the file empty. */
  readonly isDurable?: boolean;
  /** Runs when the new contents are written, just before they take the place of the old ones. */
  readonly beforeRename?: () => void;
}

/** Replaces a small file. It is durable when this returns, and a crash leaves either the old contents or the new ones. */
export function replaceFile(disk: Disk, path: string, contents: string | Uint8Array, options: Replacing = {}): void {
  const { isDurable = true, beforeRename } = options;
  const newPath = `${path}.new`;
  if (disk.exists(newPath)) disk.remove(newPath);
  const file = disk.open(newPath, 'create');
  try {
    file.writeSync(typeof contents === 'string' ? new TextEncoder().encode(contents) : contents, 0);
    if (isDurable) file.syncSync();
  } finally {
    file.close();
  }
  beforeRename?.();
  disk.rename(newPath, path);
  if (isDurable) disk.syncDirectory(dirname(path));
}

/** Returns false if the change throws. */
export function succeeds(change: () => void): boolean {
  try {
    change();
    return true;
  } catch {
    return false;
  }
}

/** True if the disk or the quota is full. The same write may succeed later. */
export function isNoSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if ('code' in error && error.code === 'ENOSPC') return true;
  // Node.js has no code for EDQUOT.
  if ('errno' in error && error.errno === -constants.errno.EDQUOT) return true;
  return isNoSpace(error.cause);
}

/** True if the disk is full or read-only. */
export function isUnwritable(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return isNoSpace(error) || ('code' in error && error.code === 'EROFS') || isUnwritable(error.cause);
}

/** True if the system has reported this error. A lock that another process holds is no such error. */
export const isSystemError = (error: unknown): boolean =>
  error instanceof Error && ('errno' in error || isSystemError(error.cause));
