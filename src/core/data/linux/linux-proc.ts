// Parses text files of the kernel. Their formats are described in proc(5), and in Documentation/filesystems/proc.rst and
// Documentation/admin-guide/iostats.rst of Linux. Missing or malformed lines have no value, because a container may hide some.

/** USER_HZ, the unit of CPU times in /proc/stat. It is 1/100 s on all supported architectures. */
const TICKS_PER_SECOND = 100;
/** The sectors in /proc/diskstats have 512 bytes, independent of the device. */
const SECTOR_BYTES = 512;

export const CPU_MODES = ['user', 'nice', 'system', 'idle', 'iowait', 'interrupt', 'softirq', 'steal'] as const;
export type CpuMode = (typeof CPU_MODES)[number];
/** Seconds since boot that all CPUs together spent in each mode. */
export type CpuTimes = Readonly<Record<CpuMode, number>>;

export interface KernelStat {
  readonly cpu: CpuTimes;
  /** By CPU number. CPUs that are offline are missing. */
  readonly cores: ReadonlyMap<number, CpuTimes>;
  readonly processesCreated: number;
  readonly processesRunning: number;
  readonly processesBlocked: number;
}

export interface WholeStat extends KernelStat {
  readonly contextSwitches: number;
  readonly interrupts: number;
  /** The time of the boot, since 1970. */
  readonly bootSeconds: number;
}

function* lines(text: string): Generator<string> {
  let start = 0;
  while (start < text.length) {
    const end = text.indexOf('\n', start);
    const stop = end < 0 ? text.length : end;
    if (stop > start) yield text.slice(start, stop);
    start = stop + 1;
  }
}

const columns = (line: string): string[] => line.trim().split(/\s+/);
/** NaN for a missing or empty field. Number('') would be 0. */
const numberAt = (fields: readonly string[], at: number): number => Number(fields[at] || Number.NaN);

/**
 * /proc/stat. `guest` and `guest_nice` are left out: the kernel has counted them in `user` and `nice` already.
 * Returns null if the line for all CPUs together is missing.
 */
export function parseStat(text: string): WholeStat | null {
  let cpu: CpuTimes | null = null;
  const cores = new Map<number, CpuTimes>();
  const counts = new Map<string, number>();
  for (const line of lines(text)) {
    if (line.startsWith('cpu ')) cpu = parseCpuLine(line);
    else if (line.startsWith('cpu')) cores.set(Number.parseInt(line.slice(3), 10), parseCpuLine(line));
    else {
      // The line `intr` may have thousands of numbers. The first is their sum.
      const fields = line.split(/ +/, 2);
      counts.set(fields[0] ?? '', numberAt(fields, 1));
    }
  }
  if (cpu === null) return null;
  const count = (name: string) => counts.get(name) ?? Number.NaN;
  return {
    cpu,
    cores,
    processesCreated: count('processes'),
    processesRunning: count('procs_running'),
    processesBlocked: count('procs_blocked'),
    contextSwitches: count('ctxt'),
    interrupts: count('intr'),
    bootSeconds: count('btime'),
  };
}

function parseCpuLine(line: string): CpuTimes {
  const fields = columns(line);
  const seconds = (at: number) => numberAt(fields, at) / TICKS_PER_SECOND;
  return {
    user: seconds(1),
    nice: seconds(2),
    system: seconds(3),
    idle: seconds(4),
    iowait: seconds(5),
    interrupt: seconds(6),
    softirq: seconds(7),
    steal: seconds(8),
  };
}

/**
 * The part of CPU time between two samples that was neither idle nor waiting for I/O, from 0 to 1. NaN if no time has passed. The counters
 * for idle and iowait may go back by a tick, so the result is limited to this range.
 */
export function cpuUtilization(before: CpuTimes, after: CpuTimes): number {
  let total = 0;
  for (const mode of CPU_MODES) total += after[mode] - before[mode];
  if (!(total > 0)) return Number.NaN;
  const idle = after.idle - before.idle + (after.iowait - before.iowait);
  return Math.min(1, Math.max(0, 1 - idle / total));
}

/** /proc/meminfo: bytes by name, e.g. `MemTotal`. */
export function parseMeminfo(text: string): ReadonlyMap<string, number> {
  const bytes = new Map<string, number>();
  for (const line of lines(text)) {
    const colon = line.indexOf(':');
    if (colon < 0) continue;
    const kibibytes = Number.parseInt(line.slice(colon + 1), 10);
    if (Number.isFinite(kibibytes)) bytes.set(line.slice(0, colon), kibibytes * 1024);
  }
  return bytes;
}

/** /proc/loadavg: the averages over 1, 5 and 15 minutes. */
export function parseLoadavg(text: string): readonly [number, number, number] {
  const fields = columns(text);
  return [numberAt(fields, 0), numberAt(fields, 1), numberAt(fields, 2)];
}

/** /proc/uptime: seconds since boot. */
export function parseUptime(text: string): number {
  return numberAt(columns(text), 0);
}

/** The columns of a line after the device's name, as the kernel wrote them. */
interface AllColumns {
  readonly fields: readonly string[];
}

export interface DiskCounters {
  readonly device: string;
  readonly readOperations: number;
  readonly writeOperations: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  /** Seconds with at least one request in progress. */
  readonly busySeconds: number;
}

export interface TimedDisk extends DiskCounters {
  /** The seconds that requests took, each counted by itself: reads, writes, and all of them. */
  readonly readSeconds: number;
  readonly writeSeconds: number;
  readonly queuedSeconds: number;
}

export interface ListedDisk extends TimedDisk, AllColumns {
  readonly major: string;
  readonly minor: string;
}

/** /proc/diskstats, with partitions. */
export function parseDiskstats(text: string): ListedDisk[] {
  const disks: ListedDisk[] = [];
  for (const line of lines(text)) {
    const fields = columns(line);
    const [major = '', minor = '', device] = fields;
    if (device === undefined || fields.length < 14) continue;
    disks.push({
      device,
      major,
      minor,
      fields: fields.slice(3),
      readOperations: numberAt(fields, 3),
      readBytes: numberAt(fields, 5) * SECTOR_BYTES,
      readSeconds: numberAt(fields, 6) / 1000,
      writeOperations: numberAt(fields, 7),
      writtenBytes: numberAt(fields, 9) * SECTOR_BYTES,
      writeSeconds: numberAt(fields, 10) / 1000,
      busySeconds: numberAt(fields, 12) / 1000,
      queuedSeconds: numberAt(fields, 13) / 1000,
    });
  }
  return disks;
}

export interface InterfaceCounters {
  readonly name: string;
  readonly receive: DirectionCounters;
  readonly transmit: DirectionCounters;
}
export interface DirectionCounters {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
}

/** /proc/net/dev. */
export function parseNetDev(text: string): (InterfaceCounters & AllColumns)[] {
  const interfaces: (InterfaceCounters & AllColumns)[] = [];
  for (const line of lines(text)) {
    const colon = line.indexOf(':');
    if (colon < 0) continue;
    const fields = columns(line.slice(colon + 1));
    if (fields.length < 12) continue;
    const direction = (first: number): DirectionCounters => ({
      bytes: numberAt(fields, first),
      packets: numberAt(fields, first + 1),
      errors: numberAt(fields, first + 2),
      dropped: numberAt(fields, first + 3),
    });
    interfaces.push({ name: line.slice(0, colon).trim(), receive: direction(0), transmit: direction(8), fields });
  }
  return interfaces;
}

/** A file of /proc/pressure: the seconds since boot in which some tasks waited, and in which all did. */
export function parsePressure(text: string): Readonly<Record<'some' | 'full', number>> {
  const seconds = (pattern: RegExp) => Number(pattern.exec(text)?.[1]) / 1e6;
  return { some: seconds(/^some .*total=(\d+)/m), full: seconds(/^full .*total=(\d+)/m) };
}

/** /proc/net/snmp: the open connections of TCP, and its segments since boot, over IPv4 and IPv6. */
export function parseTcp(
  text: string,
): Readonly<Record<'established' | 'received' | 'sent' | 'retransmitted', number>> {
  const [names = [], values = []] = text.match(/^Tcp:.*/gm)?.map(columns) ?? [];
  const value = (name: string) => numberAt(values, names.indexOf(name));
  return {
    established: value('CurrEstab'),
    received: value('InSegs'),
    sent: value('OutSegs'),
    retransmitted: value('RetransSegs'),
  };
}
