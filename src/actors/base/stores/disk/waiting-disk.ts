// Lets a process start although it cannot write its lock file, because the disk has no inodes left or is read-only. The process may read,
// and tries to take the lock until that works.
//
//   lock ── taken ──────────────────────────────▶ everything goes to the disk
//     └── cannot be written ─▶ waiting ── taken ──▶ postponed changes are made, and then everything goes to the disk
//                                 └── another process has it, or has changed the files ─▶ failed
//
// Invariants
//   1. Nothing on the disk changes without the lock. So two processes may both wait for a directory, but only one ever writes to it.
//   2. While it waits, a write fails as it does on a full disk. Removing, renaming and truncating only tidy up, and are postponed, in order.
//   3. The wait ends well only if the files beside the lock are still those that this process has read.
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { type Disk, type DiskFile, type DiskLock, isUnwritable } from './disk.ts';

export interface WaitingDisk extends Disk {
  isWaiting(): boolean;
}

export interface WaitingDiskPorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  /** Another process uses the directory. This one must end. */
  readonly failed: (error: VedetteError) => void;
  /** True if this error of the lock is a reason to wait. Default: `isUnwritable`. */
  readonly waitsFor?: (error: unknown) => boolean;
}

/** The wait for one lock. */
interface Wait {
  /** The reason why the lock cannot be taken; null if there is no wait. */
  obstacle(): string | null;
  /** Makes the change now, or after the wait. Changes with the same key are made once. */
  whenLocked(key: string, change: () => void): void;
  lock(path: string): DiskLock;
}

/** The disk is for one lock. */
export function createWaitingDisk(ports: WaitingDiskPorts): WaitingDisk {
  const { disk, clock } = ports;
  const wait = createWait(ports);
  const { whenLocked } = wait;
  const isWaiting = () => wait.obstacle() !== null;
  const refusal = () => Object.assign(new Error(wait.obstacle() ?? ''), { code: 'ENOSPC' });
  const refuse = (done: (error: Error) => void) => clock.defer(done.bind(null, refusal()));

  /** A file that is open for reading, until it is first changed. */
  function openLater(path: string): DiskFile {
    const reading = disk.open(path, 'read');
    let writing: DiskFile | null = null;
    let isClosed = false;
    const writable = (): DiskFile => {
      if (isWaiting()) throw refusal();
      return (writing ??= disk.open(path, 'readWrite'));
    };
    function withWritable(failed: (error: Error) => void, act: (file: DiskFile) => void): void {
      try {
        writable();
      } catch (error) {
        return clock.defer(() => failed(error as Error));
      }
      act(writable());
    }
    return {
      ...reading,
      write: (chunks, at, done) => withWritable(done, (file) => file.write(chunks, at, done)),
      writeDurably: (chunks, at, done) =>
        withWritable(
          (error) => done(error, 'write'),
          (file) => file.writeDurably(chunks, at, done),
        ),
      sync: (done) => withWritable(done, (file) => file.sync(done)),
      writeSync: (bytes, at) => writable().writeSync(bytes, at),
      syncSync: () => whenLocked(`sync ${path}`, () => isClosed || writable().syncSync()),
      truncateSync: (length) => whenLocked(`truncate ${path}`, () => isClosed || writable().truncateSync(length)),
      close() {
        isClosed = true;
        for (const file of [reading, writing]) file?.close();
      },
    };
  }

  return {
    ...disk,
    isWaiting,
    lock: wait.lock,
    makeDirectory(path) {
      // Even if it exists: the caller is about to write there, and may have another process do that.
      if (isWaiting()) throw refusal();
      disk.makeDirectory(path);
    },
    open(path, mode) {
      if (!isWaiting() || mode === 'read') return disk.open(path, mode);
      if (mode === 'create') throw refusal();
      return openLater(path);
    },
    create: (path, contents, done) =>
      isWaiting() ? refuse((error) => done(error, null)) : disk.create(path, contents, done),
    publish: (from, to, done) => (isWaiting() ? refuse(done) : disk.publish(from, to, done)),
    rename: (from, to) => whenLocked(`rename ${from}`, () => disk.rename(from, to)),
    remove: (path) => whenLocked(`remove ${path}`, () => disk.remove(path)),
    discard: (path, done) => whenLocked(`discard ${path}`, () => disk.discard(path, done)),
    syncDirectory: (path) => whenLocked(`sync ${path}`, () => disk.syncDirectory(path)),
  };
}

function createWait({ disk, clock, warn, failed, waitsFor = isUnwritable }: WaitingDiskPorts): Wait {
  const postponed = new Map<string, () => void>();
  let obstacle: string | null = null;

  function makePostponed(): void {
    for (const change of postponed.values()) {
      try {
        change();
      } catch (error) {
        warn(describeError(error));
      }
    }
    postponed.clear();
  }

  function lock(path: string): DiskLock {
    const directory = path.slice(0, path.lastIndexOf('/'));
    let retry: Timer | null = null;

    /** Returns null if the wait goes on. */
    function tryLock(): DiskLock | null {
      try {
        return disk.lock(path);
      } catch (error) {
        if (!waitsFor(error)) throw error;
        obstacle = describeError(error);
        retry = clock.after(limits.log.freeCheckMs, tryAgain);
        return null;
      }
    }

    function tryAgain(): void {
      try {
        held = tryLock();
        if (held === null) return;
        if (outlineOf(disk, directory) !== outline)
          throw new Error(`another process has used ${directory} while this one waited for it. Start this one again`);
      } catch (error) {
        return failed(new VedetteError('FAILED_PRECONDITION', describeError(error), { field: 'data', cause: error }));
      }
      obstacle = null;
      makePostponed();
      warn(`${directory} can be written again`);
    }

    let held = tryLock();
    if (held !== null) return held;
    const outline = outlineOf(disk, directory);
    warn(`${obstacle}. Nothing is written to ${directory} until that changes`);
    return {
      obstacle: () => obstacle,
      release() {
        retry?.cancel();
        held?.release();
      },
    };
  }

  return {
    lock,
    obstacle: () => obstacle,
    whenLocked(key, change) {
      if (obstacle === null) change();
      else if (!postponed.has(key)) postponed.set(key, change);
    },
  };
}

/** The names, sizes and first bytes of the files. Logs and queues only grow, or record their position in a small file. */
function outlineOf(disk: Disk, directory: string): string {
  const describe = (name: string): string => {
    const file = disk.open(`${directory}/${name}`, 'read');
    try {
      return `${file.size()} ${file.readSync(0, 8).join()}`;
    } finally {
      file.close();
    }
  };
  const names = orElse([], () => disk.list(directory)).filter((name) => !name.startsWith('lock'));
  // Directories cannot be read, and are left out: they have locks of their own.
  return names.map((name) => orElse('', () => `${name} ${describe(name)}\n`)).join('');
}

function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}
