// The real disk: implements Disk with node:fs.
import * as fs from 'node:fs';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { getSystemErrorMap } from 'node:util';
import { describeFileError, systemCode, VedetteError } from '../../../../core/base/errors.ts';
import { type NativeWriteDurably, nativeReadCached, nativeWriteDurably } from '../native-functions.ts';
import { type Disk, type DiskFile, writeThenSync } from './disk.ts';
import { diskSizeSync } from './disk-size.ts';
import { takeLock } from './node-lock.ts';
import { platform } from '../platform.ts';

/** The maximum number of buffers in one writev call (IOV_MAX). */
const CHUNKS_MAX = 1024;

/** One thread of Node.js stays free for name look-ups and for loading code. So they do not wait for a data directory that hangs. */
let freeThreads = Math.max(1, (Number(process.env['UV_THREADPOOL_SIZE']) || 4) - 1);
const waiting: (() => void)[] = [];

/** Every call that waits for the disk in the thread pool must go through this. */
function inPool<Result extends unknown[]>(
  call: (done: (...result: Result) => void) => void,
  done: (...result: Result) => void,
): void {
  if (freeThreads === 0) return void waiting.push(() => inPool(call, done));
  call((...result) => {
    freeThreads++;
    waiting.shift()?.();
    done(...result);
  });
  freeThreads--;
}

/**
 * @param native the combined write and sync of the native addon; null to use only node:fs.
 * @param permissions of the files that `open` creates, before the umask.
 */
export function createNodeDisk(native: NativeWriteDurably | null = nativeWriteDurably, permissions = 0o644): Disk {
  const nodeFile = (descriptor: number, path: string): DiskFile => fileOf(descriptor, path, native);
  return {
    makeDirectory(path) {
      withAdvice(path, () => makeWithParents(path));
    },
    list: (path) => (fs.existsSync(path) ? withAdvice(path, () => fs.readdirSync(path).sort()) : []),
    exists: (path) => fs.existsSync(path),
    open(path, mode) {
      const flags = mode === 'read' ? 'r' : mode === 'readWrite' ? 'r+' : 'wx+';
      return nodeFile(
        withAdvice(path, () => fs.openSync(path, flags, permissions)),
        path,
      );
    },
    create: (path, contents, done) => createDurably(path, contents, nodeFile, done),
    rename: (from, to) => withAdvice(from, () => renameSync(from, to)),
    publish(from, to, done) {
      inPool(
        (end) => rename(from, to, end),
        (error: Error | null) => (error === null ? syncDirectoryLater(dirname(to), done) : done(error)),
      );
    },
    discard(path, done) {
      inPool(
        (end) => fs.unlink(path, end),
        (error: Error | null) => (error === null ? syncDirectoryLater(dirname(path), done) : done(error)),
      );
    },
    remove: (path) => withAdvice(path, () => fs.unlinkSync(path)),
    syncDirectory: (path) => withAdvice(path, () => syncDirectory(path)),
    lock(path) {
      withAdvice(dirname(path), () => makeWithParents(dirname(path)));
      return takeLock(path);
    },
    free: (path) => withAdvice(path, () => diskSizeSync(path)).availableBytes,
  };
}

/** Windows refuses a rename while a virus scanner reads one of the files. */
const RENAME_TRIES = 40;
const RENAME_PAUSE_MS = 25;
const isHeld = (error: unknown): boolean => platform.isWindows && ['EPERM', 'EBUSY'].includes(systemCode(error));

function rename(from: string, to: string, done: (error: Error | null) => void, tries = RENAME_TRIES): void {
  fs.rename(from, to, (error) =>
    tries > 1 && isHeld(error) ? setTimeout(rename, RENAME_PAUSE_MS, from, to, done, tries - 1) : done(error),
  );
}

function renameSync(from: string, to: string, tries = RENAME_TRIES): void {
  try {
    fs.renameSync(from, to);
  } catch (error) {
    if (tries === 1 || !isHeld(error)) throw error;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RENAME_PAUSE_MS);
    renameSync(from, to, tries - 1);
  }
}

/** mkdir's own `recursive` option never returns where a parent cannot be created (/proc). */
function makeWithParents(path: string): void {
  const found = fs.statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() === true) return;
  if (found !== undefined)
    throw Object.assign(new Error('it is a file, not a directory'), { errno: -constants.errno.ENOTDIR });
  const parent = dirname(path);
  if (parent !== path) makeWithParents(parent);
  try {
    fs.mkdirSync(path);
  } catch (error) {
    if (systemCode(error) !== 'EEXIST') throw error;
  }
  // The directory's own name must be durable, or everything in it may be lost.
  syncDirectory(parent);
}

/** Windows cannot sync a directory. NTFS has the names in its journal, which the next sync of a file writes. */
function syncDirectory(path: string): void {
  if (platform.isWindows) return;
  const directory = fs.openSync(path, 'r');
  try {
    fs.fsyncSync(directory);
  } finally {
    fs.closeSync(directory);
  }
}

const open = (path: string, flags: string, done: (error: Error | null, descriptor: number) => void): void =>
  inPool((end) => fs.open(path, flags, 0o644, end), done);

function createDurably(
  path: string,
  contents: Uint8Array,
  nodeFile: (descriptor: number, path: string) => DiskFile,
  done: (error: Error | null, file: DiskFile | null) => void,
): void {
  open(path, 'wx+', (openError, descriptor) => {
    if (openError !== null) return done(openError, null);
    const file = nodeFile(descriptor, path);
    const finish = (error: Error | null): void => {
      if (error === null) return done(null, file);
      inPool(
        (end) => fs.close(descriptor, () => fs.unlink(path, end)),
        () => done(error, null),
      );
    };
    file.writeDurably([contents], 0, (writeError) =>
      writeError === null ? syncDirectoryLater(dirname(path), finish) : finish(writeError),
    );
  });
}

function syncDirectoryLater(path: string, done: (error: Error | null) => void): void {
  if (platform.isWindows) return done(null);
  open(path, 'r', (openError, descriptor) => {
    if (openError !== null) return done(openError);
    inPool(
      (end) => fs.fsync(descriptor, (error) => fs.close(descriptor, (other) => end(error ?? other ?? null))),
      done,
    );
  });
}

/** Runs `act`, and turns its error into a VedetteError that names the path. If permission was denied, the message says what to do. */
function withAdvice<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    const isForbidden = error instanceof Error && 'code' in error && ['EACCES', 'EPERM'].includes(String(error.code));
    const advice = isForbidden ? '. Change the owner of the directory, or use another one' : '';
    throw new VedetteError('FAILED_PRECONDITION', `${describeFileError(path, error)}${advice}`, {
      field: 'data',
      cause: error,
    });
  }
}

const wroteNothing = () => new Error('the system wrote no bytes and reported no error');

/** An error like those of node:fs. */
function systemError(errno: number, call: string): Error {
  const [code, message] = getSystemErrorMap().get(-errno) ?? [`errno ${errno}`, 'unknown error'];
  return Object.assign(new Error(`${code}: ${message}, ${call}`), { code, errno: -errno, syscall: call });
}

function fileOf(descriptor: number, path: string, native: NativeWriteDurably | null): DiskFile {
  function writeAll(chunks: readonly Uint8Array[], position: number, done: (error: Error | null) => void): void {
    const batch = chunks.slice(0, CHUNKS_MAX);
    fs.writev(descriptor, batch as Uint8Array[], position, (error, written) => {
      if (error !== null) return done(error);
      const rest = dropWritten(chunks, written);
      if (rest.length === 0) done(null);
      else if (written === 0) done(wroteNothing());
      else writeAll(rest, position + written, done);
    });
  }
  return {
    write: (chunks, position, done) => inPool((end) => writeAll(chunks, position, end), done),
    writeDurably(chunks, position, done) {
      if (native === null) return writeThenSync(this, chunks, position, done);
      inPool(
        (end) => native(descriptor, chunks, position, end),
        (errno: number, stepNumber: number) => {
          const step = stepNumber === 0 ? 'write' : 'sync';
          if (errno === 0) done(null, step);
          else done(errno < 0 ? wroteNothing() : systemError(errno, step === 'write' ? 'write' : 'fdatasync'), step);
        },
      );
    },
    sync: (done) => inPool((end) => fs.fdatasync(descriptor, end), done),
    read(position, length, done) {
      const bytes = new Uint8Array(length);
      const readRest = (filled: number): void => {
        inPool(
          (end) => fs.read(descriptor, bytes, filled, length - filled, position + filled, end),
          (error: Error | null, read: number) => {
            if (error !== null) done(error, bytes);
            else if (read === 0 || filled + read === length) done(null, bytes.subarray(0, filled + read));
            else readRest(filled + read);
          },
        );
      };
      readRest(0);
    },
    readCached(position, length) {
      if (nativeReadCached === null) return null;
      const bytes = new Uint8Array(length);
      return nativeReadCached(descriptor, bytes, position) ? bytes : null;
    },
    readSync(position, length, room) {
      const bytes = room !== undefined && room.length >= length ? room : new Uint8Array(length);
      let filled = 0;
      while (filled < length) {
        const read = fs.readSync(descriptor, bytes, filled, length - filled, position + filled);
        if (read === 0) break;
        filled += read;
      }
      return bytes.subarray(0, filled);
    },
    writeSync(bytes, position) {
      try {
        let written = 0;
        while (written < bytes.length)
          written += fs.writeSync(descriptor, bytes, written, bytes.length - written, position + written);
      } catch (error) {
        // Add the path: errors of open files do not include it.
        throw Object.assign(error as Error, { path });
      }
    },
    syncSync: () => fs.fdatasyncSync(descriptor),
    size: () => fs.fstatSync(descriptor).size,
    truncateSync: (length) => fs.ftruncateSync(descriptor, length),
    close: () => fs.closeSync(descriptor),
  };
}

/** The rest of `chunks` after the first `written` bytes. */
function dropWritten(chunks: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let bytesLeft = written;
  let at = 0;
  for (; at < chunks.length; at++) {
    const length = chunks[at]?.length ?? 0;
    if (bytesLeft < length) break;
    bytesLeft -= length;
  }
  const [first, ...rest] = chunks.slice(at);
  if (first === undefined) return [];
  return bytesLeft === 0 ? [first, ...rest] : [first.subarray(bytesLeft), ...rest];
}
