// A simulated disk. Readers see every write at once, but only a synced write is sure to survive a crash. Of the others, any sectors may
// survive, in any combination. The disk can also fill up, hang, fail and lose bits.
import { present } from '../../../../src/core/base/assert.ts';
import { VedetteError } from '../../../../src/core/base/errors.ts';
import { type Disk, type DiskFile, writeThenSync } from '../../../../src/actors/base/stores/disk/disk.ts';
import type { Clock } from '../../../../src/streams/time/clock.ts';
import type { Random } from '../../../../src/streams/random.ts';
import { takeBytes } from '../arena.ts';
import { Died } from '../awaits.ts';
import type { Latency } from './latency.ts';
import type { DiskAwait } from '../schedule.ts';
import { durableCopy, firstBytes, newFile, persist, put, randomSectors, type SimFile } from './sim-file.ts';

export interface SimDisk {
  /** The disk as a process sees it, from one start to its end. */
  mount(clock: Clock): Disk;
  /**
   * Power loss: the process and the page cache are gone, and its open files do nothing any more.
   * @param keptBytes leaves nothing to chance: all names survive, and the first so many bytes of the unsynced writes.
   */
  crash(keptBytes?: number): void;
  /** The process has ended, but the page cache survives. Revoke its clock first, or callbacks of unfinished operations will run. */
  endProcess(): void;
  /** Faults that can be changed at any time. */
  readonly faults: SimDiskFaults;
  /** Makes everything durable that was written. */
  flush(): void;
  /** Replaces the contents of a file, or removes it if `change` returns null. The process must have ended. */
  rewrite(path: string, change: (bytes: Uint8Array) => Uint8Array | null): void;
  /** The paths of all files, sorted. */
  paths(): string[];
  /** Removes everything. The process must have ended. */
  wipe(): void;
  /**
   * Flips a random bit in a file below this directory.
   * @param within returns the parts of a file that may be damaged; default: all of it. @returns false if there is nothing to damage.
   */
  corrupt(directory: string, within?: (bytes: Uint8Array) => readonly Extent[]): boolean;
  /** Changes a byte on the disk. */
  damage(path: string, position: number, change: (byte: number) => number): void;
  /** Returns another disk with the same contents, all of it synced. */
  copy(): SimDisk;
  /** The files as readers see them now. */
  image(): DiskImage;
  /** Replaces all files. The process must have ended. */
  restore(image: DiskImage): void;
}

export type DiskImage = ReadonlyMap<string, SimFile>;

const copyOf = (files: DiskImage) => new Map([...files].map(([path, { seen }]) => [path, durableCopy(seen)]));

/** A range of bytes in a file; `to` is exclusive. */
export interface Extent {
  readonly from: number;
  readonly to: number;
}

export interface SimDiskFaults {
  /** Syncs fail, and any part of the writes may be on the disk. */
  failSyncs: boolean;
  failWrites: boolean;
  /** The free space. A write that needs more fails after this many bytes. */
  freeBytes: number;
  /** Called when a sync fails, when a write does not fit, and when `free` reports less space than an empty disk has. */
  touched: (by: 'full' | 'fsync-error') => void;
  /** If set, called once at the next asynchronous write, and must crash the process. Unsynced writes then survive only in part. */
  tearing: (() => void) | null;
  /** No asynchronous operation ends while this is true. */
  hang: boolean;
  /** Called before an operation, and after an asynchronous one. Returns true if the process is dead, so that nothing more must happen. */
  reached: (kind: DiskAwait) => boolean;
}

const FREE_BYTES = 1e12;

function joined(chunks: readonly Uint8Array[]): Uint8Array {
  const bytes = takeBytes(chunks.reduce((total, { length }) => total + length, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}

/** An error like those of the system. */
function systemError(code: string, message: string): Error {
  return Object.assign(new Error(`${code}: ${message}`), { code });
}

const missing = (path: string) => new VedetteError('FAILED_PRECONDITION', `${path}: no such file`, { field: 'data' });
const directoryOf = (path: string) => path.slice(0, path.lastIndexOf('/'));

/** A directory exists while it has files. */
function namesIn(directory: string, paths: Iterable<string>): string[] {
  const within = [...paths].filter((path) => path.startsWith(`${directory}/`));
  return [...new Set(within.map((path) => path.slice(directory.length + 1).replace(/\/.*/, '')))].sort();
}

/** The disk can be used for one run only, because the next one reuses its memory (arena.ts). */
export function createSimDisk(random: Random, latency: Pick<Latency, 'wait'>): SimDisk {
  /** The files by path. `durableNames` has the paths that are sure to survive a crash. */
  let names = new Map<string, SimFile>();
  let durableNames = new Map<string, SimFile>();
  const locks = new Set<string>();
  let hanging = false;
  let torn = false;
  /** Counts the losses of power. */
  let life = 0;
  let blocked: { readonly clock: Clock; readonly done: () => void }[] = [];
  const faults: SimDiskFaults = {
    failSyncs: false,
    failWrites: false,
    freeBytes: FREE_BYTES,
    touched() {},
    tearing: null,
    reached: () => false,
    get hang() {
      return hanging;
    },
    set hang(value) {
      hanging = value;
      if (value) return;
      for (const { clock, done } of blocked) clock.defer(done);
      blocked = [];
    },
  };

  /** Ends an operation, unless the disk hangs. */
  function answer(clock: Clock, kind: DiskAwait, done: () => void): void {
    if (faults.reached(kind)) return;
    if (hanging) blocked.push({ clock, done });
    else done();
  }

  /** Begins a synchronous operation. */
  function enter(kind: DiskAwait): void {
    if (faults.reached(kind)) throw new Died(kind);
  }

  /** Writes as much as fits, as one change: after a crash, a sector has all of its new bytes or none. @returns the error, if any. */
  function take(file: SimFile, bytes: Uint8Array, position: number): Error | null {
    if (faults.failWrites) return systemError('EIO', 'the write failed');
    const grows = Math.max(0, position + bytes.length - Math.max(position, file.seen.length));
    const fits = bytes.length - Math.max(0, grows - faults.freeBytes);
    faults.freeBytes -= Math.min(grows, faults.freeBytes);
    if (fits > 0) put(file, { type: 'write', position, bytes: bytes.subarray(0, fits) });
    if (fits === bytes.length) return null;
    faults.touched('full');
    return systemError('ENOSPC', 'no space left on the disk');
  }

  function failedSync(): Error {
    faults.touched('fsync-error');
    return systemError('EIO', 'the sync failed');
  }

  function handle(file: SimFile, clock: Clock): DiskFile {
    const born = life;
    const isDead = (kind: DiskAwait) => born !== life || faults.reached(kind);
    return {
      write(chunks, position, done) {
        if (isDead('write')) return;
        // Readers see the write at once, as with a page cache. A crash may still lose parts of it.
        const error = take(file, joined(chunks), position);
        torn = faults.tearing !== null;
        faults.tearing?.();
        faults.tearing = null;
        clock.defer(() => answer(clock, 'write', () => done(error)));
      },
      writeDurably(chunks, position, done) {
        writeThenSync(this, chunks, position, done);
      },
      sync(done) {
        if (isDead('sync')) return;
        const through = file.changed;
        const finish = () => {
          // The process may crash in `answer`. The sync has finished by then, so its data must survive.
          if (!hanging && !faults.failSyncs) persist(file, through);
          answer(clock, 'sync', () => {
            if (faults.failSyncs) return done(failedSync());
            persist(file, through);
            done(null);
          });
        };
        latency.wait(clock, finish, 'sync');
      },
      read(position, length, done) {
        if (isDead('read')) return;
        latency.wait(clock, () => answer(clock, 'read', () => done(null, file.seen.read(position, length))));
      },
      readSync(position, length, room) {
        enter('read');
        return inRoom(file.seen.read(position, length), room);
      },
      writeSync(bytes, position) {
        enter('write');
        const error = take(file, bytes.slice(), position);
        if (error !== null) throw error;
      },
      syncSync() {
        enter('sync');
        if (faults.failSyncs) throw failedSync();
        persist(file, file.changed);
      },
      size: () => file.seen.length,
      truncateSync(length) {
        enter('write');
        put(file, { type: 'truncate', length });
      },
      close() {},
    };
  }

  function add(path: string): SimFile {
    if (names.has(path)) throw new VedetteError('FAILED_PRECONDITION', `${path} exists already`, { field: 'data' });
    const file = newFile();
    names.set(path, file);
    return file;
  }

  function syncDirectory(path: string): void {
    enter('directory');
    for (const map of [durableNames, names]) {
      for (const name of map.keys()) {
        if (directoryOf(name) !== path) continue;
        const file = names.get(name);
        if (file === undefined) durableNames.delete(name);
        else durableNames.set(name, file);
      }
    }
  }

  /** Renames or removes a file asynchronously. Durable when `done` is called without an error. */
  function changeName(
    clock: Clock,
    kind: DiskAwait,
    path: string,
    change: () => Error | null,
    done: (error: Error | null) => void,
  ) {
    if (faults.reached(kind)) return;
    latency.wait(clock, () =>
      answer(clock, kind, () => {
        const error = change();
        if (error === null) syncDirectory(directoryOf(path));
        done(error);
      }),
    );
  }

  function renamed(from: string, to: string): Error | null {
    const file = names.get(from);
    if (file === undefined) return missing(from);
    names.delete(from);
    names.set(to, file);
    return null;
  }

  function mount(clock: Clock): Disk {
    return {
      makeDirectory() {},
      list: (path) => namesIn(path, names.keys()),
      exists: (path) => names.has(path) || [...names.keys()].some((name) => name.startsWith(`${path}/`)),
      open(path, mode) {
        enter('open');
        if (mode === 'create') return handle(add(path), clock);
        const file = names.get(path);
        if (file === undefined) throw missing(path);
        return handle(file, clock);
      },
      create(path, contents, done) {
        if (faults.reached('open')) return;
        const file = add(path);
        const made = handle(file, clock);
        const finish = (error: Error | null) => {
          if (error === null) syncDirectory(directoryOf(path));
          else names.delete(path);
          done(error, error === null ? made : null);
        };
        made.write([contents], 0, (error) => (error === null ? made.sync(finish) : finish(error)));
      },
      rename(from, to) {
        enter('rename');
        const error = renamed(from, to);
        if (error !== null) throw error;
      },
      publish: (from, to, done) => changeName(clock, 'rename', to, () => renamed(from, to), done),
      remove(path) {
        enter('unlink');
        if (!names.delete(path)) throw missing(path);
      },
      discard: (path, done) =>
        changeName(clock, 'unlink', path, () => (names.delete(path) ? null : missing(path)), done),
      syncDirectory,
      lock(path) {
        if (locks.has(path)) throw new VedetteError('FAILED_PRECONDITION', `${path} is held`, { field: 'data' });
        locks.add(path);
        return { release: () => locks.delete(path) };
      },
      free() {
        if (faults.freeBytes < FREE_BYTES) faults.touched('full');
        return faults.freeBytes;
      },
    };
  }

  const durableBytes = (path: string): Uint8Array =>
    names.get(path)?.durable.read(0, sizeOf(path)) ?? new Uint8Array(0);

  const sizeOf = (path: string): number => names.get(path)?.durable.length ?? 0;

  function damage(path: string, position: number, change: (byte: number) => number): void {
    const file = present(names.get(path), `${path} must exist`);
    const byte = Uint8Array.of(change(file.seen.read(position, 1)[0] ?? 0));
    file.seen.write(byte, position);
    file.durable.write(byte, position);
  }

  function flip(path: string, position: number): void {
    const bit = 1 << random.integer(0, 7);
    damage(path, position, (byte) => byte ^ bit);
  }

  const image = (): DiskImage => copyOf(names);

  function endProcess(): void {
    locks.clear();
    blocked = [];
  }

  return {
    mount,
    faults,
    endProcess,
    crash(keptBytes) {
      endProcess();
      life++;
      // Unsynced creations, renames and removals may or may not survive.
      for (const name of new Set([...names.keys(), ...durableNames.keys()])) {
        const now = names.get(name);
        if (now === durableNames.get(name) || (keptBytes === undefined && random.next() < 0.5)) continue;
        if (now === undefined) durableNames.delete(name);
        else durableNames.set(name, now);
      }
      const keep = keptBytes === undefined ? randomSectors(random, torn) : firstBytes(keptBytes);
      for (const file of durableNames.values()) for (const change of file.changes.splice(0)) keep(file, change);
      torn = false;
      faults.tearing = null;
      names = new Map([...durableNames].map(([path, { durable }]) => [path, durableCopy(durable)]));
      durableNames = new Map(names);
    },
    flush() {
      for (const file of names.values()) persist(file, file.changed);
      durableNames = new Map(names);
    },
    rewrite(path, change) {
      const { seen } = present(names.get(path), `${path} must exist`);
      const bytes = change(seen.read(0, seen.length));
      for (const map of [names, durableNames]) map.delete(path);
      if (bytes === null) return;
      const file = add(path);
      for (const contents of [file.seen, file.durable]) contents.write(bytes, 0);
      durableNames.set(path, file);
    },
    paths: () => [...names.keys()].sort(),
    wipe() {
      endProcess();
      names = new Map();
      durableNames = new Map();
    },
    corrupt(directory, within) {
      const paths = [...names.keys()].filter((path) => path.startsWith(directory) && sizeOf(path) > 0);
      if (within !== undefined) {
        const all = paths.flatMap((path) => within(durableBytes(path)).map((extent) => ({ path, ...extent })));
        const extent = all[random.integer(0, Math.max(0, all.length - 1))];
        if (extent === undefined) return false;
        flip(extent.path, random.integer(extent.from, extent.to - 1));
        return true;
      }
      const path = paths[random.integer(0, Math.max(0, paths.length - 1))];
      if (path === undefined) return false;
      const bit = 1 << random.integer(0, 7);
      damage(path, random.integer(0, sizeOf(path) - 1), (byte) => byte ^ bit);
      return true;
    },
    damage,
    copy() {
      const twin = createSimDisk(random, latency);
      twin.restore(image());
      return twin;
    },
    image,
    restore(files) {
      endProcess();
      life++;
      names = copyOf(files);
      durableNames = new Map(names);
    },
  };
}

/** Overwrites the room as a real disk does, so that a caller who still needs it is noticed. */
function inRoom(bytes: Uint8Array, room?: Uint8Array): Uint8Array {
  if (room === undefined || room.length < bytes.length) return bytes;
  room.set(bytes);
  return room.subarray(0, bytes.length);
}
