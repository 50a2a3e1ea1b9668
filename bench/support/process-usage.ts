// The processor time and memory of servers together with their child processes.
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;

export interface Usage {
  /** The sum over all servers and their children, including children that have ended. */
  readonly cpuSeconds: number;
  /** The children's part of it. */
  readonly childSeconds: number;
  /** The resident memory of the largest server. */
  readonly serverBytes: number;
  /** The resident memory of the largest server together with its children. */
  readonly familyBytes: number;
  /** The most resident memory that a server, and a running child, has ever had. */
  readonly serverPeakBytes: number;
  readonly childPeakBytes: number;
}

export function usageOf(servers: readonly Pick<ChildProcess, 'pid'>[]): Usage {
  const own = servers.map(({ pid }) => statOf(`${pid}`));
  const families = servers.map(({ pid }) => childrenOf(`${pid}`).map(statOf));
  const children = families.flat();
  const cpuSeconds = [...own, ...children].reduce((sum, { seconds, endedSeconds }) => sum + seconds + endedSeconds, 0);
  return {
    cpuSeconds,
    childSeconds: cpuSeconds - own.reduce((sum, { seconds }) => sum + seconds, 0),
    serverBytes: Math.max(0, ...own.map(({ bytes }) => bytes)),
    familyBytes: Math.max(
      0,
      ...own.map((one, at) => (families[at] ?? []).reduce((sum, { bytes }) => sum + bytes, one.bytes)),
    ),
    serverPeakBytes: Math.max(0, ...own.map(({ peakBytes }) => peakBytes)),
    childPeakBytes: Math.max(0, ...children.map(({ peakBytes }) => peakBytes)),
  };
}

/**
 * Returns a function that gives the processor milliseconds of servers and their children since now. The scheduler counts nanoseconds, but
 * forgets a thread that ends. Ticks count that, too, but each of the two counters of a process may be a tick off.
 */
export function startCpuWatch(servers: readonly ChildProcess[]): () => number {
  const processes = () => servers.flatMap(({ pid }) => [`${pid}`, ...childrenOf(`${pid}`)]);
  const scheduledMs = () =>
    processes()
      .flatMap((pid) => threadsOf(pid).map((thread) => read(`/proc/${pid}/task/${thread}/schedstat`)))
      .reduce((sum, text) => sum + Number(text.split(' ')[0]) / 1e6, 0);
  const ticksMs = () => 1000 * usageOf(servers).cpuSeconds;
  const ticksBefore = ticksMs();
  const scheduledBefore = scheduledMs();
  return () => {
    const scheduled = scheduledMs() - scheduledBefore;
    return Math.max(scheduled, ticksMs() - ticksBefore - (2000 / TICKS_PER_SECOND) * processes().length);
  };
}

export interface Footprint {
  readonly cpuSeconds: number;
  /** How often a thread has gone to sleep. */
  readonly wakeUps: number;
  /** The proportional set size: a page that several processes share counts once among them. */
  readonly pssBytes: number;
}

/** The footprint of a process and all its descendants. */
export function footprintOf(pid: number | string | undefined): Footprint {
  const numberIn = (path: string, name: string) =>
    Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(read(path))?.[1] ?? 0);
  const threads = threadsOf(pid).map((thread) => `/proc/${pid}/task/${thread}/status`);
  const { seconds, endedSeconds } = statOf(`${pid}`);
  return sumOf([
    {
      cpuSeconds: seconds + endedSeconds,
      wakeUps: threads.reduce((sum, path) => sum + numberIn(path, 'voluntary_ctxt_switches'), 0),
      pssBytes: 1024 * numberIn(`/proc/${pid}/smaps_rollup`, 'Pss'),
    },
    ...childrenOf(`${pid}`).map(footprintOf),
  ]);
}

export const sumOf = (parts: readonly Footprint[]): Footprint => ({
  cpuSeconds: parts.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
  wakeUps: parts.reduce((sum, { wakeUps }) => sum + wakeUps, 0),
  pssBytes: parts.reduce((sum, { pssBytes }) => sum + pssBytes, 0),
});

/** The processor time of the children of this process that have ended. */
export const endedChildSeconds = (): number => statOf('self').endedSeconds;

const childrenOf = (pid: string): string[] =>
  threadsOf(pid).flatMap((thread) => read(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? []);

function statOf(pid: string) {
  const stat = read(`/proc/${pid}/stat`);
  const fields = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
  const secondsAt = (at: number) => ((fields[at] ?? 0) + (fields[at + 1] ?? 0)) / TICKS_PER_SECOND;
  const status = read(`/proc/${pid}/status`);
  const bytesOf = (name: string) => 1024 * Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(status)?.[1] ?? 0);
  return { seconds: secondsAt(11), endedSeconds: secondsAt(13), bytes: bytesOf('VmRSS'), peakBytes: bytesOf('VmHWM') };
}

function threadsOf(pid: number | string | undefined): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}

/** A process or thread may end at any moment. */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
