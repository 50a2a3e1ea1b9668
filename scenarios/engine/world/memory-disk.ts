// A disk in memory. A crash loses unsynced writes, or keeps as many bytes of them as the test says.
import { type Disk, type DiskFile, writeThenSync } from '../../../src/actors/base/stores/disk/disk.ts';
import type { Millis } from '../../../src/core/base/ids.ts';

interface DiskClock {
  after(ms: Millis, act: () => void): unknown;
}

interface Contents {
  /** Has room to grow: only the first `length` bytes count. */
  bytes: Uint8Array;
  length: number;
}

interface Stored {
  current: Contents;
  /** The contents at the last sync, which survive every crash. */
  readonly synced: Contents;
  /** The writes since then, of which a crash may keep a part. */
  unsynced: { readonly position: number; readonly bytes: Uint8Array }[];
}

export interface MemoryDisk extends Disk {
  /**
   * Simulates a loss of power: keeps only the first `keepBytes` bytes of all unsynced writes. Open files ignore later writes.
   * @param sectorBytes the rest of the last sector of this size is kept, too.
   */
  crash(keepBytes?: number, sectorBytes?: number): void;
  /** Syncs a file, and then changes a byte in it. */
  damage(path: string, position: number, change: (byte: number) => number): void;
  size(path: string): number;
  copy(): MemoryDisk;
  freeBytes: number;
  failSync: boolean;
  /** Asynchronous writes fail because the disk is full. */
  noSpace: boolean;
}

const empty = (): Contents => ({ bytes: new Uint8Array(64), length: 0 });

function apply(contents: Contents, bytes: Uint8Array, position: number): void {
  const end = position + bytes.length;
  if (end > contents.bytes.length) {
    const larger = new Uint8Array(Math.max(end, contents.bytes.length * 2));
    larger.set(contents.bytes.subarray(0, contents.length));
    contents.bytes = larger;
  }
  contents.bytes.set(bytes, position);
  contents.length = Math.max(contents.length, end);
}

/** Applies the unsynced writes to the synced contents. Copying the whole file each time would take most of a simulation. */
function syncFile(file: Stored): void {
  for (const { position, bytes } of file.unsynced) apply(file.synced, bytes, position);
  file.unsynced = [];
}

/** A directory exists while it has files. */
function namesIn(directory: string, paths: Iterable<string>): string[] {
  const within = [...paths].filter((path) => path.startsWith(`${directory}/`));
  return [...new Set(within.map((path) => path.slice(directory.length + 1).replace(/\/.*/, '')))].sort();
}

/** @param syncMs how long a sync takes. */
export function createMemoryDisk(clock: DiskClock, syncMs: Millis = 0, freeBytes = 2 ** 40): MemoryDisk {
  const files = new Map<string, Stored>();
  let life = 0;

  function open(file: Stored): DiskFile {
    const born = life;
    const alive = () => born === life;
    const sync = () => syncFile(file);
    const read = (position: number, length: number) => {
      const { current } = file;
      return current.bytes.slice(position, Math.min(current.length, position + length));
    };
    const write = (bytes: Uint8Array, position: number) => {
      // A dead process writes nothing.
      if (!alive()) return;
      apply(file.current, bytes, position);
      file.unsynced.push({ position, bytes: bytes.slice() });
    };
    return {
      write(chunks, position, done) {
        if (disk.noSpace) {
          const error = Object.assign(new Error('ENOSPC: no space left on the disk'), { code: 'ENOSPC' });
          clock.after(0, () => alive() && done(error));
          return;
        }
        let at = position;
        for (const chunk of chunks) {
          write(chunk, at);
          at += chunk.length;
        }
        clock.after(0, () => alive() && done(null));
      },
      writeDurably(chunks, position, done) {
        writeThenSync(this, chunks, position, done);
      },
      sync(done) {
        clock.after(syncMs, () => {
          if (!alive()) return;
          if (disk.failSync) {
            done(new Error('EIO: the disk failed'));
            return;
          }
          sync();
          done(null);
        });
      },
      read(position, length, done) {
        clock.after(0, () => alive() && done(null, read(position, length)));
      },
      readSync: read,
      writeSync: write,
      syncSync: sync,
      size: () => file.current.length,
      truncateSync(length) {
        sync();
        for (const contents of [file.current, file.synced]) {
          // A later write beyond the end must not bring the removed bytes back.
          contents.bytes.fill(0, length, contents.length);
          contents.length = length;
        }
      },
      close() {},
    };
  }

  const disk: MemoryDisk = {
    freeBytes,
    failSync: false,
    noSpace: false,
    makeDirectory() {},
    list: (path) => namesIn(path, files.keys()),
    exists: (path) => files.has(path) || disk.list(path).length > 0,
    open(path, mode) {
      let file = files.get(path);
      if (mode === 'create') {
        if (file !== undefined) throw new Error(`${path} exists already`);
        file = { current: empty(), synced: empty(), unsynced: [] };
        files.set(path, file);
      }
      if (file === undefined) throw new Error(`${path} does not exist`);
      return open(file);
    },
    create(path, contents, done) {
      const file = disk.open(path, 'create');
      file.write([contents], 0, (writeError) => {
        const finish = (error: Error | null) => {
          if (error !== null) files.delete(path);
          done(error, error === null ? file : null);
        };
        if (writeError === null) file.sync(finish);
        else finish(writeError);
      });
    },
    rename(from, to) {
      const file = files.get(from);
      if (file === undefined) throw new Error(`${from} does not exist`);
      files.delete(from);
      files.set(to, file);
    },
    publish(from, to, done) {
      clock.after(0, () => {
        if (!files.has(from)) return done(new Error(`${from} does not exist`));
        disk.rename(from, to);
        done(null);
      });
    },
    remove: (path) => {
      files.delete(path);
    },
    discard(path, done) {
      clock.after(0, () => {
        disk.remove(path);
        done(null);
      });
    },
    syncDirectory() {},
    lock: () => ({ release() {} }),
    free: () => disk.freeBytes,
    crash(keepBytes = 0, sectorBytes = 1) {
      life++;
      let left = keepBytes;
      for (const file of files.values()) {
        for (const { position, bytes } of file.unsynced) {
          const kept = bytes.subarray(0, left);
          left -= kept.length;
          if (kept.length === 0) continue;
          const end = Math.min(file.current.length, Math.ceil((position + kept.length) / sectorBytes) * sectorBytes);
          apply(file.synced, kept, position);
          // A sector is written as a whole, with all that the process has put into it.
          apply(file.synced, file.current.bytes.subarray(position + kept.length, end), position + kept.length);
        }
        file.unsynced = [];
        file.current = { bytes: file.synced.bytes.slice(), length: file.synced.length };
      }
    },
    damage(path, position, change) {
      const file = files.get(path);
      if (file === undefined) throw new Error(`${path} does not exist`);
      syncFile(file);
      const byte = change(file.current.bytes[position] ?? 0);
      file.current.bytes[position] = byte;
      file.synced.bytes[position] = byte;
    },
    size: (path) => files.get(path)?.current.length ?? 0,
    copy() {
      const twin = createMemoryDisk(clock, syncMs, disk.freeBytes);
      for (const [path, file] of files) {
        const made = twin.open(path, 'create');
        made.writeSync(file.current.bytes.slice(0, file.current.length), 0);
        made.syncSync();
      }
      return twin;
    },
  };
  return disk;
}
