// Reads what /proc tells any user about the limits of one process, and whether it makes progress.
import { statSync } from 'node:fs';
import type { Millis } from '../../../core/ids.ts';
import type { ProcessStat } from '../../../core/programs/process-files.ts';
import { namesIn, readText, readWord } from '../host/files.ts';

/** A process with lower limits has locked itself in on purpose, as parts of OpenSSH do. */
const FILES_MIN = 8;
export const TASKS_MIN = 4;
const FILES_EVERY_MS = 10_000;
const LIMITS_EVERY_MS = 30_000;
const CGROUPS_EVERY_MS = 2 * 60_000;
/** Above this share, the limits are read at each look, because the process may have raised them. */
const NEAR = 0.5;

function statOf(path: string) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** Since Linux 6.2, the size of the directory `fd` is the number of open files, and any user sees it. */
export const countsFiles = (root: string): boolean => (statOf(`${root}/proc/1/fd`)?.size ?? 0) > 0;

/** The directory of a controller's cgroup, in version 1 or 2. @param text /proc/PID/cgroup. */
function cgroupOf(root: string, text: string, controller: string): string {
  const ofVersion1 = new RegExp(`^\\d+:${controller}:(.*)$`, 'm').exec(text)?.[1];
  const path = ofVersion1 === undefined ? /^0::(.*)$/m.exec(text)?.[1] : `/${controller}${ofVersion1}`;
  return path === undefined ? '' : `${root}/sys/fs/cgroup${path}`;
}

export class ProcessLimits {
  readonly #root: string;
  readonly #place: string;
  #filesMax = Number.POSITIVE_INFINITY;
  #cgroupsDueAt = Number.NEGATIVE_INFINITY;
  #limitsAt = Number.NEGATIVE_INFINITY;
  #freezer = '';
  /** Its context switches at the last look, if it did not run then. */
  #switches = '';
  dueAt: Millis = 0;
  /** The used share of its limit on open files. */
  files = 0;
  /** RLIMIT_NPROC. */
  tasksMax = Number.POSITIVE_INFINITY;
  uid = -1;
  /** The directories of its cgroups. */
  pidsCgroup = '';
  memoryCgroup = '';

  constructor(root: string, pid: number) {
    this.#root = root;
    this.#place = `${root}/proc/${pid}`;
  }

  /** @param isCounted the result of `countsFiles`. @param readCgroups gives /proc/PID/cgroup. */
  read(now: Millis, isCounted: boolean, readCgroups: () => string): void {
    const isDue = now - this.#limitsAt >= LIMITS_EVERY_MS;
    if (isDue || this.files > NEAR) this.#readLimits(now);
    if (now >= this.#cgroupsDueAt) {
      // A process is often moved to its cgroup soon after its start.
      this.#cgroupsDueAt = now + (this.#cgroupsDueAt > Number.NEGATIVE_INFINITY ? CGROUPS_EVERY_MS : 1);
      this.#readCgroups(readCgroups());
    }
    if (isCounted) this.files = (statOf(`${this.#place}/fd`)?.size ?? 0) / this.#filesMax;
    else if (isDue || this.files > NEAR) this.files = this.#listFiles() / this.#filesMax;
    this.dueAt = now + (this.files > NEAR ? 0 : FILES_EVERY_MS);
  }

  #readLimits(now: Millis): void {
    const text = readText(`${this.#place}/limits`, 'latin1');
    const soft = (pattern: RegExp, least: number) => {
      const value = Number(pattern.exec(text)?.[1]);
      return value >= least ? value : Number.POSITIVE_INFINITY;
    };
    this.#filesMax = soft(/^Max open files +(\d+)/m, FILES_MIN);
    this.tasksMax = soft(/^Max processes +(\d+)/m, TASKS_MIN);
    this.uid = statOf(this.#place)?.uid ?? -1;
    this.#limitsAt = now;
  }

  #readCgroups(text: string): void {
    this.pidsCgroup = cgroupOf(this.#root, text, 'pids');
    this.memoryCgroup = cgroupOf(this.#root, text, 'memory');
    this.#freezer = cgroupOf(this.#root, text, 'freezer');
  }

  /** Only root and the process's own user may list its files. FDSize never shrinks, so it tells only that a count is worth its time. */
  #listFiles(): number {
    const user = process.getuid?.();
    if (user !== 0 && user !== this.uid) return 0;
    const slots = Number(/^FDSize:\s+(\d+)/m.exec(readText(`${this.#place}/status`, 'latin1'))?.[1]);
    return slots >= NEAR * this.#filesMax ? namesIn(`${this.#place}/fd`).length : 0;
  }

  /** Tells why it has not run since the last call. Null if it has, if it only sleeps, or if it was paused on purpose. */
  standstill({ state, hasTerminal }: ProcessStat): 'stopped' | 'blocked' | null {
    const before = this.#switches;
    this.#switches = '';
    // Ctrl-Z stops a job of a terminal.
    if (state !== 'D' && (state !== 'T' || hasTerminal)) return null;
    const status = readText(`${this.#place}/status`, 'latin1');
    if (!status.includes(`State:\t${state}`)) return null;
    this.#switches = status.match(/ctxt_switches:\s+\d+/g)?.join() ?? '';
    if (before === '' || before !== this.#switches) return null;
    // With cgroups of version 1, the processes of a paused container are in state D.
    if (readWord(`${this.#freezer}/freezer.state`).startsWith('FR')) return null;
    return state === 'T' ? 'stopped' : 'blocked';
  }
}
