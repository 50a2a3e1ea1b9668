// Follows the processes of a host from scan to scan, and gives the CPU time and the memory of each program. Times are in ticks of 10 ms.
//
// When a process ends, the kernel adds its whole time to the children's time of the process that waits for it. That is the only trace of a
// short-lived child, so it counts for the program of its parent.
//
// Invariants
//   1. No tick counts twice. What a scan has seen of a process is taken out of the children's time of the ancestor that gets it.
//   2. Ticks whose time is unknown count only as far as the host has used them since the last scan. So they make no spike.
import type { Millis } from '../../base/ids.ts';
import { Fork } from './forks.ts';
import {
  type OwnerCgroup,
  parseOwnerCgroup,
  parseProcessStat,
  parseSharedPages,
  type ProcessStat,
  programName,
} from './process-files.ts';

export interface ProcessFiles {
  /** /proc/PID/stat as Latin-1; '' if the process has ended or is hidden. */
  stat(pid: number): string;
  /** Another file of the process; '' if it cannot be read. */
  read(pid: number, name: 'cgroup' | 'statm' | 'cmdline'): string;
  /** The path of its program; '' if it cannot be read. */
  executable(pid: number): string;
  /** The process has ended. */
  forget(pid: number): void;
}

export interface Identity {
  /** The same for all processes with this name and cgroup. */
  readonly key: string;
  readonly name: string;
  readonly cgroup: OwnerCgroup | null;
}

export interface Usage {
  readonly identity: Identity;
  ticks: number;
  privatePages: number;
  /** The most that one process has. Those of a program share their code, and the workers of a database its buffers. */
  sharedPages: number;
}

export interface KnownProcess {
  readonly pid: number;
  /** That of an idle process may be `IDLE_MS` old. Null while the process cannot be read. */
  readonly stat: ProcessStat | null;
  readonly identity: Identity;
}

/** A process, in the kernel's word. */
class Task {
  readonly pid: number;
  text = '';
  /** Null while the process cannot be read. */
  stat: ProcessStat | null = null;
  identity: Identity = { key: '', name: '', cgroup: null };
  parent: Task | undefined = undefined;
  /** Set while it may share private pages with the process that has forked it. */
  origin: { readonly parent: Task; readonly fork: Fork } | null = null;
  sharedPages = 0;
  /** The resident pages at the time of `sharedPages`. */
  measuredPages = 0;
  /** The growth of its times that the scan `readAt` has found. */
  ownTicks = 0;
  childTicks = 0;
  /** True if the scan before `readAt` did not read it. */
  isLate = false;
  /** Numbers of scans. */
  readonly foundAt: number;
  listedAt = 0;
  readAt = 0;
  placedAt = 0;
  busyUntil = 0;
  endedAt = 0;

  constructor(pid: number, scan: number) {
    this.pid = pid;
    this.foundAt = scan;
  }

  get privatePages(): number {
    return Math.max(0, (this.stat?.residentPages ?? 0) - this.sharedPages);
  }

  get faults(): number {
    return this.stat?.faults ?? 0;
  }

  get totalTicks(): number {
    return this.stat === null ? 0 : this.stat.ownTicks + this.stat.childTicks;
  }
}

/** A process that has not changed for this time is read only once in this time. */
const IDLE_MS = 10_000;
/** All processes are read at once if the host has used this many ticks more than usual, beyond those of the busy ones. */
const SWEEP_TICKS = 15;
/** User and system time are each cut to whole ticks. */
const ROUNDING_TICKS = 2;
/** The host's time and that of its processes are counted in different ways, so they differ by these ticks and this share. */
const [NOISE_TICKS, NOISE_SHARE] = [5, 0.03];
/** A parent that ignores SIGCHLD never gets the time of its child, so the search for it ends after this many scans. */
const SETTLE_SCANS = 2;
const ANCESTORS_MAX = 100;
/** A process can be moved to another cgroup. That of a busy one is read again after this many scans, and sooner while it is young. */
const PLACE_SCANS = 60;
/** A hidden process is tried once in this many scans. */
const HIDDEN_SCANS = 300;
/** A process may appear in /proc this much later than a younger one. */
const START_SLACK_TICKS = 100;

export class ProcessTable {
  readonly #files: ProcessFiles;
  readonly #known = new Map<number, Task>();
  #scan = 0;
  /** The processes that this scan has found changed. */
  #changed = new Set<Task>();
  /** Processes whose time has not yet appeared at an ancestor. */
  #ended: Task[] = [];
  /** The last ticks of the processes that have ended. */
  #lastTicks: { readonly identity: Identity; readonly ticks: number }[] = [];
  /** The start of the youngest process: so far, and before this scan. */
  #newestStart = 0;
  #newestStartBefore = Number.POSITIVE_INFINITY;
  /** The usual ticks of the host that no process explains, such as those outside of the agent's container, and the recent excess. */
  #usualGap = 0;
  #excess = 0;

  constructor(files: ProcessFiles) {
    this.#files = files;
  }

  /**
   * Returns the usage since the last scan. The first scan finds no ticks.
   * @param pids those in /proc. @param hostTicks the user and system time of the host since the last scan; NaN if it is unknown.
   */
  scan(pids: readonly number[], hostTicks: number, elapsedMs: Millis): Iterable<Usage> {
    const scan = ++this.#scan;
    const idleScans = Math.max(1, Math.round(IDLE_MS / elapsedMs) || 1);
    this.#changed = new Set();
    this.#lastTicks = [];
    for (const pid of pids) {
      let task = this.#known.get(pid);
      if (task === undefined) this.#known.set(pid, (task = new Task(pid, scan)));
      task.listedAt = scan;
    }
    for (const task of this.#known.values()) {
      const every = task.stat === null ? HIDDEN_SCANS : idleScans;
      if (task.listedAt !== scan) this.#end(task);
      else if (task.foundAt === scan || task.busyUntil >= scan || (task.pid + scan) % every === 0)
        this.#read(task, idleScans);
    }
    for (const task of this.#changed) if (task.foundAt === scan) this.#noteFork(task, idleScans);
    this.#settle(idleScans);
    this.#sweepIfUnexplained(hostTicks, idleScans);
    this.#newestStartBefore = this.#newestStart;
    return this.#usage(hostTicks);
  }

  /** The processes of the last scan. Each is the same object for as long as it lives. */
  processes(): Iterable<KnownProcess> {
    return this.#known.values();
  }

  #end(task: Task): void {
    this.#files.forget(task.pid);
    this.#known.delete(task.pid);
    task.endedAt = this.#scan;
    task.origin = null;
    if (task.totalTicks > 0) this.#ended.push(task);
  }

  #read(task: Task, idleScans: number): void {
    const scan = this.#scan;
    const before = task.stat;
    const text = this.#files.stat(task.pid);
    // Most lines do not change, and parsing one costs more than reading it.
    const stat = text === task.text ? before : parseProcessStat(text);
    if (before !== null && stat?.startTicks !== before.startTicks) return this.#end(task);
    if (task.readAt !== scan) {
      task.isLate = before !== null && task.readAt < scan - 1;
      task.ownTicks = task.childTicks = 0;
      task.readAt = scan;
    }
    if (stat === null || stat === before) return;
    task.text = text;
    task.stat = stat;
    if (!stat.isForked) task.origin = null;
    this.#changed.add(task);
    this.#newestStart = Math.max(this.#newestStart, stat.startTicks);
    // An older process was hidden until now, or the agent has just started.
    if (before !== null || stat.startTicks >= this.#newestStartBefore - START_SLACK_TICKS) {
      task.ownTicks += Math.max(0, stat.ownTicks - (before?.ownTicks ?? 0));
      task.childTicks += Math.max(0, stat.childTicks - (before?.childTicks ?? 0));
      if (task.ownTicks + task.childTicks > 0 || stat.residentPages !== before?.residentPages)
        task.busyUntil = scan + idleScans;
    }
    this.#describe(task, stat, stat.rawName !== before?.rawName);
  }

  #describe(task: Task, stat: ProcessStat, isRenamed: boolean): void {
    const { pid, placedAt, foundAt, measuredPages } = task;
    if (isRenamed || this.#scan - placedAt > Math.min(PLACE_SCANS, placedAt - foundAt)) {
      const commandLine = () => this.#files.read(pid, 'cmdline');
      const name = isRenamed ? programName(stat, () => this.#files.executable(pid), commandLine) : task.identity.name;
      const text = stat.isKernelThread ? '' : this.#files.read(pid, 'cgroup');
      // A process that has just ended keeps its place.
      const cgroup = text === '' ? task.identity.cgroup : parseOwnerCgroup(text);
      task.identity = { key: `${cgroup?.path ?? ''}\0${name}`, name, cgroup };
      task.placedAt = this.#scan;
    }
    if (Math.abs(stat.residentPages - measuredPages) > measuredPages / 100) {
      task.sharedPages = parseSharedPages(this.#files.read(pid, 'statm'));
      task.measuredPages = stat.residentPages;
    }
  }

  #noteFork(task: Task, idleScans: number): void {
    const parent = task.stat?.isForked === true ? this.#known.get(task.stat.parentPid) : undefined;
    if (parent === undefined || task.privatePages === 0) return;
    // An orphan has init or a manager of services for its parent, and shares nothing with it.
    const isSamePlace = parent.pid !== 1 && parent.identity.cgroup?.path === task.identity.cgroup?.path;
    if (!isSamePlace && parent.identity.name !== task.identity.name) return;
    if (parent.readAt !== this.#scan) this.#read(parent, idleScans);
    if (parent.endedAt === 0) task.origin = { parent, fork: new Fork(task, parent) };
  }

  /** Keeps invariant 1. */
  #settle(idleScans: number): void {
    let hasReaped = false;
    for (const task of this.#changed) {
      task.parent = this.#known.get(task.stat?.parentPid ?? 0) ?? task.parent;
      hasReaped ||= task.childTicks > 0;
    }
    // A child may have ended after it was listed or read, and before its parent was read.
    if (hasReaped)
      for (const task of this.#known.values()) {
        const { parent } = task;
        if (parent?.readAt !== this.#scan || parent.childTicks === 0) continue;
        const ticks = task.totalTicks;
        if (ticks > ROUNDING_TICKS && parent.childTicks >= ticks - ROUNDING_TICKS) this.#read(task, idleScans);
      }
    const ended = this.#ended.sort((a, b) => b.totalTicks - a.totalTicks);
    this.#ended = [];
    const reaped: (readonly [Task, Task])[] = [];
    for (const task of ended) {
      const reaper = this.#reaperOf(task, idleScans);
      if (reaper !== undefined) {
        reaper.childTicks = Math.max(0, reaper.childTicks - task.totalTicks);
        reaped.push([task, reaper]);
      } else if (this.#scan - task.endedAt < SETTLE_SCANS) this.#ended.push(task);
    }
    // A process has gone on from its last scan to its end, probably at the same rate. These ticks are not its parent's.
    for (const [{ identity, ownTicks, childTicks }, reaper] of reaped) {
      const ticks = Math.min(reaper.childTicks, ownTicks + childTicks);
      reaper.childTicks -= ticks;
      this.#lastTicks.push({ identity, ticks });
    }
  }

  /** The nearest ancestor whose children's time has grown enough. An orphan goes to init or to a subreaper, which are ancestors, too. */
  #reaperOf(task: Task, idleScans: number): Task | undefined {
    const ticks = task.totalTicks - ROUNDING_TICKS;
    let ancestor = task.parent;
    for (let depth = 0; ancestor !== undefined && depth < ANCESTORS_MAX; depth++, ancestor = ancestor.parent) {
      if (ancestor.endedAt > 0 || ancestor.stat === null) continue;
      if (ancestor.readAt !== this.#scan || ancestor.childTicks < ticks) this.#read(ancestor, idleScans);
      if (ancestor.endedAt === 0 && ancestor.childTicks >= ticks) return ancestor;
    }
    return undefined;
  }

  /** Finds a process that has woken up. */
  #sweepIfUnexplained(hostTicks: number, idleScans: number): void {
    const gap = () => {
      let ticks = hostTicks;
      for (const { ownTicks, childTicks } of this.#changed) ticks -= ownTicks + childTicks;
      for (const last of this.#lastTicks) ticks -= last.ticks;
      return Math.max(0, ticks) || 0;
    };
    const unusual = gap() - this.#usualGap;
    this.#excess = Math.max(0, this.#excess / 2 + unusual);
    this.#usualGap += unusual / 10;
    if (!(this.#excess > SWEEP_TICKS + NOISE_SHARE * hostTicks)) return;
    for (const task of this.#known.values())
      if (task.readAt !== this.#scan && task.stat !== null) this.#read(task, idleScans);
    this.#settle(idleScans);
    this.#excess = 0;
    this.#usualGap = gap();
  }

  #usage(hostTicks: number): Iterable<Usage> {
    const byKey = new Map<string, Usage>();
    function usageOf(identity: Identity): Usage {
      let usage = byKey.get(identity.key);
      if (usage === undefined)
        byKey.set(identity.key, (usage = { identity, ticks: 0, privatePages: 0, sharedPages: 0 }));
      return usage;
    }
    /** The pages that each parent has left to its children, as far as they are counted. */
    const leftBehind = new Map<Task, number>();
    for (const task of this.#known.values()) {
      const { stat, identity, privatePages, origin } = task;
      if (stat === null || stat.residentPages === 0) continue;
      const usage = usageOf(identity);
      usage.privatePages += privatePages;
      usage.sharedPages = Math.max(usage.sharedPages, stat.residentPages - privatePages);
      if (origin === null) continue;
      const { parent, fork } = origin;
      const counted = leftBehind.get(parent) ?? 0;
      const left = Math.max(counted, fork.leftBehind(task, parent.endedAt === 0 ? parent : null));
      leftBehind.set(parent, left);
      usage.privatePages += left - counted - fork.inherited(task);
    }
    // Keeps invariant 2.
    let [timed, untimed] = [0, 0];
    for (const { ticks } of this.#lastTicks) untimed += ticks;
    for (const { ownTicks, childTicks, isLate } of this.#changed) {
      timed += isLate ? 0 : ownTicks;
      untimed += childTicks + (isLate ? ownTicks : 0);
    }
    const room = Math.max(0, hostTicks - timed) + NOISE_TICKS + NOISE_SHARE * hostTicks;
    const share = untimed > room ? room / untimed : 1;
    for (const { identity, ticks } of this.#lastTicks) usageOf(identity).ticks += share * ticks;
    for (const { identity, ownTicks, childTicks, isLate } of this.#changed)
      usageOf(identity).ticks += (isLate ? share : 1) * ownTicks + share * childTicks;
    return byKey.values();
  }
}
