// A lock file that names its holder, and can be taken over when that process has ended. Node.js has no flock, so it is built from link(),
// which is atomic: it gives a complete file a name only if nobody else has that name.
//
//   link own file to LOCK ── done ──▶ held
//        └─ exists ─▶ its holder is alive ──▶ refused; the error names the holder
//                     its holder is dead  ──▶ take the lock LOCK.takeover-HOLDER; remove LOCK if it still names that holder; start again
//
// If the file cannot be written, the lock is a symbolic link with the same content, which needs no space on the disk.
//
// Invariants
//   1. A lock file is removed only by its holder, or by the process that has the takeover lock for that holder. So nobody removes a lock
//      that another process has taken meanwhile.
//   2. A holder is identified by process id, boot id and start time, so a later process with the same id is not taken for it. Only Linux
//      tells these. On Windows, a holder lives as long as its named pipe. Elsewhere, the holder of a lock from before the boot is dead.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { uptime } from 'node:os';
import { dirname } from 'node:path';
import { describeError, describeFileError, systemCode, VedetteError } from '../../../../core/base/errors.ts';
import { isUnwritable } from './disk.ts';
import { platform } from '../platform.ts';

interface Holder {
  readonly pid: number;
  /** The boot id and the start time of the process, or the name of its pipe; '' if the system provides neither. */
  readonly started: string;
}

/** The locks of this process. Any other lock with this process id was left by an earlier process with the same id. */
const heldLocks = new Set<string>();
const ATTEMPTS = 10;

/** @throws VedetteError FAILED_PRECONDITION if the lock is held (the error names the holder), or its file cannot be written or read. */
export function takeLock(path: string): { release(): void } {
  const self: Holder = { pid: process.pid, started: platform.isWindows ? ownPipe() : startOf(process.pid) };
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (tryLink(path, self)) {
      heldLocks.add(path);
      let released = false;
      return {
        release() {
          if (released) return;
          released = true;
          heldLocks.delete(path);
          removeIfPossible(path);
        },
      };
    }
    const holder = readHolder(path);
    if (holder === null) continue;
    if (isAlive(holder, path)) {
      throw refused(
        `${dirname(path)} is in use by process ${holder.pid}: two processes cannot share a data directory (${path})`,
      );
    }
    removeStale(holder, path);
  }
  throw refused(`cannot lock ${path}: other processes keep taking the lock`);
}

/** Removes the lock file of a dead holder, unless another process has done so already. */
function removeStale(dead: Holder, path: string): void {
  const takeover = takeLock(`${path}.takeover-${dead.pid}-${dead.started.replaceAll(/[^\w]/g, '')}`);
  try {
    const current = readHolder(path);
    if (current !== null && Object.is(current.pid, dead.pid) && current.started === dead.started) fs.unlinkSync(path);
  } finally {
    takeover.release();
  }
}

/** Creates the lock with its content. Returns false if it exists. */
function tryLink(path: string, { pid, started }: Holder): boolean {
  const ownFile = `${path}.of-${pid}`;
  let problem: unknown;
  try {
    fs.writeFileSync(ownFile, `${pid} ${started}\n`);
    fs.linkSync(ownFile, path);
    return true;
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return false;
    problem = error;
  } finally {
    removeIfPossible(ownFile);
  }
  try {
    fs.symlinkSync(`${pid} ${started}`, path);
    return true;
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return false;
    throw refused(describeFileError(path, isUnwritable(error) ? error : problem), problem);
  }
}

const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code;

/** A lock that stays behind, as on a disk that has become read-only, is taken over later. */
function removeIfPossible(path: string): void {
  try {
    fs.unlinkSync(path);
  } catch {
    // It is missing, or it stays.
  }
}

/** Null if the lock is gone. */
function readHolder(path: string): Holder | null {
  try {
    const text = fs.lstatSync(path).isSymbolicLink() ? fs.readlinkSync(path) : fs.readFileSync(path, 'utf8');
    const [pid = '', started = ''] = text.trim().split(' ');
    return { pid: Number.parseInt(pid, 10), started };
  } catch (error) {
    // EINVAL: a file has just replaced the symbolic link.
    if (hasCode(error, 'ENOENT') || hasCode(error, 'EINVAL')) return null;
    throw refused(`${path}: ${describeError(error)}`, error);
  }
}

function isAlive({ pid, started }: Holder, path: string): boolean {
  if (pid === process.pid) return heldLocks.has(path);
  if (!Number.isInteger(pid) || pid <= 0) return false;
  if (platform.isWindows && started.startsWith(PIPE)) return hasPipe(started);
  if (!platform.isLinux && isFromBeforeBoot(path)) return false;
  const actualStart = startOf(pid);
  if (started !== '' && actualStart !== '' && started !== actualStart) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM: the process exists, but belongs to another user.
    return systemCode(error) === 'EPERM';
  }
}

const PIPE = 'vedette-lock-';
let pipeName: string | undefined;

const pipePath = (name: string): string => `\\\\.\\pipe\\${name}`;

/** Windows closes a pipe with its process, also with Fast Startup, which does not reset the uptime. */
function ownPipe(): string {
  if (pipeName !== undefined) return pipeName;
  const name = PIPE + randomUUID();
  const server = createServer((socket) => socket.destroy()).on('error', () => {});
  return (pipeName = server.listen(pipePath(name)).unref().listening ? name : '');
}

/** A pipe that is busy, or belongs to another user, gives other errors. */
function hasPipe(name: string): boolean {
  try {
    fs.closeSync(fs.openSync(pipePath(name), 'r'));
    return true;
  } catch (error) {
    return !hasCode(error, 'ENOENT');
  }
}

/** A clock that is set forward moves the time of the boot, too. A larger step would give a live lock away. */
const CLOCK_STEP_MS = 10 * 60_000;

function isFromBeforeBoot(path: string): boolean {
  const found = fs.lstatSync(path, { throwIfNoEntry: false });
  return found !== undefined && found.mtimeMs < Date.now() - 1000 * uptime() - CLOCK_STEP_MS;
}

/** The boot id and the start time of a process; '' on systems other than Linux. */
function startOf(pid: number): string {
  if (!platform.isLinux) return '';
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The process name, in parentheses, may contain anything. The start time is field 22, the 20th after the name.
    const start = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
    return `${fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()}/${start}`;
  } catch {
    return '';
  }
}

function refused(message: string, cause?: unknown): VedetteError {
  return new VedetteError('FAILED_PRECONDITION', message, { field: 'data', cause });
}
