// Reads what /proc tells any user about the limits of one process, and whether it makes progress.
import { statSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import type { ProcessStat } from '../../../../core/host/programs/process-files.ts';
import { namesIn, readText, readWord } from '../host/files.ts';

/** A process with lower limits has locked itself in on purpose, as parts of OpenSSH do. */
const FILES_MIN = 8;
export const TASKS_MIN = 4;
const FILES_EVERY_MS = 15_000;
const LIMITS_EVERY_MS = 30_000;
const IDLE_LIMITS_EVERY_MS = 2 * 60_000;
const CGROUPS_EVERY_MS = 5 * 60_000;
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

interface Process {
  readonly stat: ProcessStat;
  /** Its threads and its children. */
  readonly weight: number;
}

export class ProcessLimits {
  readonly #root: string;
  readonly #place: string;
  #filesMax = Number.POSITIVE_INFINITY;
  #cgroupsDueAt = Number.NEGATIVE_INFINITY;
  /** The process when its limits were last read. */
  #atLimits: { readonly at: Millis; readonly stat?: ProcessStat; readonly count?: number } = {
    at: Number.NEGATIVE_INFINITY,
  };
  #readAt: Millis = 0;
  #lastStat: ProcessStat | null = null;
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

  /** An idle process that wakes up is read sooner. */
  isDue(now: Millis, stat: ProcessStat): boolean {
    return (
      now >= Math.min(this.dueAt, stat === this.#lastStat ? Number.POSITIVE_INFINITY : this.#readAt + FILES_EVERY_MS)
    );
  }

  /** @param isCounted the result of `countsFiles`. @param readCgroups gives /proc/PID/cgroup. */
  read(now: Millis, { stat, weight }: Process, isCounted: boolean, readCgroups: () => string): void {
    const count = isCounted ? (statOf(`${this.#place}/fd`)?.size ?? 0) : 0;
    // The table of processes keeps the same object while nothing changes.
    const isIdle = stat === this.#atLimits.stat && count === this.#atLimits.count;
    const isDue = now - this.#atLimits.at >= (isIdle ? IDLE_LIMITS_EVERY_MS : LIMITS_EVERY_MS);
    // Most processes have a few files, and start nothing. No limit is a danger to them.
    const isSmall = isCounted && count < FILES_MIN && weight === 1;
    const mustRead = !isSmall && (isDue || this.files > NEAR || count > NEAR * this.#filesMax);
    if (mustRead) {
      this.#readLimits();
      this.#atLimits = { at: now, stat, count };
    }
    if (now >= this.#cgroupsDueAt) {
      // A process often changes its user or its cgroup soon after its start.
      this.#cgroupsDueAt = now + (this.#cgroupsDueAt > Number.NEGATIVE_INFINITY ? CGROUPS_EVERY_MS : 1);
      this.#readCgroups(readCgroups());
    }
    if (isCounted) this.files = count / this.#filesMax;
    else if (mustRead) this.files = this.#listFiles() / this.#filesMax;
    this.dueAt = now + (this.files > NEAR ? 0 : stat === this.#lastStat ? 2 * FILES_EVERY_MS : FILES_EVERY_MS);
    this.#lastStat = stat;
    this.#readAt = now;
  }

  #readLimits(): void {
    const text = readText(`${this.#place}/limits`);
    const soft = (pattern: RegExp, least: number) => {
      const value = Number(pattern.exec(text)?.[1]);
      return value >= least ? value : Number.POSITIVE_INFINITY;
    };
    this.#filesMax = soft(/^Max open files +(\d+)/m, FILES_MIN);
    this.tasksMax = soft(/^Max processes +(\d+)/m, TASKS_MIN);
  }

  #readCgroups(text: string): void {
    this.uid = statOf(this.#place)?.uid ?? -1;
    this.pidsCgroup = cgroupOf(this.#root, text, 'pids');
    this.memoryCgroup = cgroupOf(this.#root, text, 'memory');
    this.#freezer = cgroupOf(this.#root, text, 'freezer');
  }

  /** Only root and the process's own user may list its files. FDSize never shrinks, so it tells only that a count is worth its time. */
  #listFiles(): number {
    const user = process.getuid?.();
    if (user !== 0 && user !== this.uid) return 0;
    const slots = Number(/^FDSize:\s+(\d+)/m.exec(readText(`${this.#place}/status`))?.[1]);
    return slots >= NEAR * this.#filesMax ? namesIn(`${this.#place}/fd`).length : 0;
  }

  /** Tells why it has not run since the last call. Null if it has, if it only sleeps, or if it was paused on purpose. */
  standstill({ state, hasTerminal }: ProcessStat): 'stopped' | 'blocked' | null {
    const before = this.#switches;
    this.#switches = '';
    // Ctrl-Z stops a job of a terminal.
    if (state !== 'D' && (state !== 'T' || hasTerminal)) return null;
    const status = readText(`${this.#place}/status`);
    if (!status.includes(`State:\t${state}`)) return null;
    this.#switches = status.match(/ctxt_switches:\s+\d+/g)?.join() ?? '';
    if (before === '' || before !== this.#switches) return null;
    // With cgroups of version 1, the processes of a paused container are in state D.
    if (readWord(`${this.#freezer}/freezer.state`).startsWith('FR')) return null;
    return state === 'T' ? 'stopped' : 'blocked';
  }
}
