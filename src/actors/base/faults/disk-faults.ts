// Injects faults into a disk, for scenarios. The same code runs over simulated and over real disks.
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { type Disk, type DiskFile, writeThenSync, type WrittenDurably } from '../stores/disk/disk.ts';
import type { ActiveFault } from './link-faults.ts';

export type DiskFault =
  /** Every asynchronous operation takes this much longer. */
  | { readonly kind: 'slow'; readonly delayMs: Millis }
  /** No asynchronous operation ends until the fault is lifted. */
  | { readonly kind: 'hang' }
  /** There is no space left. */
  | { readonly kind: 'full' }
  | { readonly kind: 'fsync-error' }
  /** Only half of the next asynchronous write reaches the disk, and the process dies. */
  | { readonly kind: 'torn-write' };

export interface DiskFaults {
  /** Adds the faults to a disk. Call it again when the process restarts. @param die ends the process at once. */
  wrap(disk: Disk, clock: Clock, die: () => void): Disk;
  inject(fault: DiskFault): ActiveFault;
}

interface Active {
  readonly fault: DiskFault;
  touched: number;
}

const delayOf = ({ fault }: Active): Millis => (fault.kind === 'slow' ? fault.delayMs : 0);

const systemError = (code: string, message: string): Error => Object.assign(new Error(`${code}: ${message}`), { code });

export function createDiskFaults(): DiskFaults {
  const active = new Set<Active>();
  /** Finished operations whose callbacks wait until the disk no longer hangs. */
  let blocked: (() => void)[] = [];

  /** Counts an operation for all faults of this kind. @returns one of them; of slow disks, the slowest. */
  function find(kind: DiskFault['kind']): Active | undefined {
    if (active.size === 0) return undefined;
    const found = [...active].filter(({ fault }) => fault.kind === kind);
    for (const each of found) each.touched++;
    return found.sort((a, b) => delayOf(b) - delayOf(a))[0];
  }

  function wrap(disk: Disk, clock: Clock, die: () => void): Disk {
    /** Ends an operation: now, later, or when the disk no longer hangs. */
    function end(done: () => void): void {
      if (active.size === 0) return done();
      if (find('hang') !== undefined) {
        blocked.push(() => clock.defer(() => end(done)));
        return;
      }
      const slow = find('slow');
      if (slow?.fault.kind === 'slow') clock.after(slow.fault.delayMs, done);
      else done();
    }
    const fail = (error: Error, done: (error: Error) => void) => clock.defer(() => end(() => done(error)));
    const noSpace = () => (find('full') === undefined ? null : systemError('ENOSPC', 'no space left on the disk'));

    function open(file: DiskFile): DiskFile {
      const faulty: DiskFile = {
        write(chunks, position, done) {
          if (find('torn-write') !== undefined) {
            const whole = Buffer.concat(chunks);
            file.writeSync(whole.subarray(0, Math.ceil(whole.length / 2)), position);
            file.syncSync();
            die();
            return;
          }
          const error = noSpace();
          if (error !== null) fail(error, done);
          else file.write(chunks, position, (result) => end(() => done(result)));
        },
        writeDurably(chunks, position, done: WrittenDurably) {
          if (active.size === 0) file.writeDurably(chunks, position, done);
          else writeThenSync(faulty, chunks, position, done);
        },
        sync(done) {
          if (find('fsync-error') !== undefined) fail(systemError('EIO', 'the sync failed'), done);
          else file.sync((error) => end(() => done(error)));
        },
        read: (position, length, done) => file.read(position, length, (error, bytes) => end(() => done(error, bytes))),
        readSync: (position, length) => file.readSync(position, length),
        writeSync(bytes, position) {
          const error = noSpace();
          if (error !== null) throw error;
          file.writeSync(bytes, position);
        },
        syncSync() {
          if (find('fsync-error') !== undefined) throw systemError('EIO', 'the sync failed');
          file.syncSync();
        },
        size: () => file.size(),
        truncateSync: (length) => file.truncateSync(length),
        close: () => file.close(),
      };
      return faulty;
    }

    return {
      makeDirectory: (path) => disk.makeDirectory(path),
      list: (path) => disk.list(path),
      exists: (path) => disk.exists(path),
      open: (path, mode) => open(disk.open(path, mode)),
      create(path, contents, done) {
        const error = noSpace();
        if (error !== null) fail(error, (failure) => done(failure, null));
        else disk.create(path, contents, (failure, file) => end(() => done(failure, file && open(file))));
      },
      rename: (from, to) => disk.rename(from, to),
      publish: (from, to, done) => disk.publish(from, to, (error) => end(() => done(error))),
      remove: (path) => disk.remove(path),
      discard: (path, done) => disk.discard(path, (error) => end(() => done(error))),
      syncDirectory: (path) => disk.syncDirectory(path),
      lock: (path) => disk.lock(path),
      free: (path) => (find('full') === undefined ? disk.free(path) : 0),
    };
  }

  return {
    wrap,
    inject(fault) {
      const injected: Active = { fault, touched: 0 };
      active.add(injected);
      return {
        get touched() {
          return injected.touched;
        },
        lift() {
          active.delete(injected);
          if (fault.kind !== 'hang') return;
          const waiting = blocked;
          blocked = [];
          for (const release of waiting) release();
        },
      };
    },
  };
}
