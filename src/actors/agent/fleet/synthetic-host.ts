// Simulates the kernel readings of a host. The readings depend only on the host and the time.
import { CPU_MODES, type CpuTimes, type DiskCounters } from '../../../core/data/linux/linux-proc.ts';
import { memoryOf } from '../../../core/data/linux/memory.ts';
import type { CpuReadings, HostReadings } from '../host-readings.ts';
import type { FilesystemUsage } from '../watch/host/filesystem-usage.ts';
import { createFlow, type Flow, type FlowShape } from './flow.ts';
import type { Behaviour, Role, SyntheticHost } from './roster.ts';

export interface HostModel {
  /** True if the host is running at this time, in seconds since 1970. */
  isUp(seconds: number): boolean;
  readings(seconds: number): HostReadings;
  cpu(seconds: number): CpuReadings;
  /** The cores that bursts of work have used in the second before this time. */
  burstCores(seconds: number): number;
}

const GIB = 2 ** 30;
const PAGE = 4_096;
/** Kernels count memory and disk space in pages and blocks. */
const inPages = (bytes: number): number => Math.round(bytes / PAGE) * PAGE;
const DAY = 86_400;
/** The share of a core's work that follows that of the whole host. */
const COMMON_WORK = 0.6;
/** A `failing` host fails once every `every` seconds, and is down for `downFor` seconds. Other hosts restart every few weeks. */
const FAILING = { every: 5 * 60, downFor: 50 };

export function createHostModel({ role, behaviour, peakAt, random }: SyntheticHost): HostModel {
  const workShape = workOf(role, behaviour, peakAt, random.fork('share of the work').next());
  /** The seconds for which an average core has been busy. Load, memory and temperature depend on it. */
  const work = createFlow(random.fork('work'), workShape);
  const bursts = createFlow(random.fork('work'), { ...workShape, mean: 0 });
  const coreWork = Array.from({ length: role.cores }, (_, core) => {
    const own = createFlow(random.fork(`core ${core}`), workShape);
    return (seconds: number) => COMMON_WORK * work(seconds) + (1 - COMMON_WORK) * own(seconds);
  });
  const traffic = (name: string, megabytes: number): Flow => {
    const mean = 1e6 * megabytes;
    return createFlow(random.fork(name), { mean, daily: 0.45, wander: 0.3, jitter: 0.25, burst: mean, peakAt });
  };
  const diskRead = traffic('disk read', role.disk.read);
  const diskWrite = traffic('disk write', role.disk.write);
  const networkIn = traffic('network in', role.network.receive);
  const networkOut = traffic('network out', role.network.transmit);
  const { every, downFor } = behaviour === 'failing' ? FAILING : { every: random.integer(20, 90) * DAY, downFor: 70 };
  const phase = random.integer(0, every);
  const rootFill = random.next();
  const dataFill = random.next();
  const sinceStart = (seconds: number) => (seconds + phase) % every;
  const uptime = (seconds: number) => sinceStart(seconds) - downFor;

  /** The CPU times of one core. @param busy the seconds that it was busy during `up` seconds. */
  function timesOf(busy: number, up: number): CpuTimes {
    const waiting = 0.03 * busy;
    return {
      user: 0.7 * busy,
      nice: 0,
      system: 0.21 * busy,
      idle: up - busy - waiting,
      iowait: waiting,
      interrupt: 0.01 * busy,
      softirq: 0.06 * busy,
      steal: 0.02 * busy,
    };
  }

  function cpu(seconds: number): CpuReadings {
    const up = uptime(seconds);
    const cores = new Map(coreWork.map((core, at) => [at, timesOf(core(seconds) - core(seconds - up), up)]));
    const total = { ...timesOf(0, 0) };
    for (const times of cores.values()) for (const mode of CPU_MODES) total[mode] += times[mode];
    return { cpu: total, cores };
  }

  /** The mean number of busy cores over the given time. */
  const load = (seconds: number, over: number): number => {
    const time = Math.min(over, uptime(seconds));
    return time <= 0 ? 0 : (role.cores * 1.1 * (work(seconds) - work(seconds - time))) / time;
  };

  function memory(seconds: number): ReadonlyMap<string, number> {
    const total = role.memoryGiB * GIB;
    // One process leaks memory, and is restarted every night.
    const leaked = 0.08 * ((seconds % DAY) / DAY);
    const used = total * Math.min(0.96, role.resident + leaked + (0.25 * load(seconds, 600)) / role.cores);
    const free = Math.max(0.02 * total, 0.3 * (total - used));
    const cached = total - used - free;
    const swap = 2 * GIB;
    return new Map([
      ['MemTotal', total],
      ['MemFree', inPages(free)],
      ['MemAvailable', inPages(total - used)],
      ['Buffers', inPages(0.05 * cached)],
      ['Cached', inPages(0.85 * cached)],
      ['SReclaimable', inPages(0.1 * cached)],
      ['SwapTotal', swap],
      ['SwapFree', inPages(swap * (1 - 0.3 * Math.max(0, used / total - 0.6)))],
    ]);
  }

  /** The disk fills up slowly, and is cleaned every `days` days. @param fill between 0 and 1: its offset in that cycle. */
  function filesystem(device: string, mountpoint: string, gib: number, fill: number, days: number, now: number) {
    const size = gib * GIB;
    const used = inPages(size * (0.35 + 0.4 * ((now / (days * DAY) + fill) % 1)));
    const reserved = inPages(0.05 * size);
    const mount = { device: `/dev/${device}`, mountpoint, type: 'ext4' };
    return { mount, usedBytes: used, freeBytes: size - used - reserved, reservedBytes: reserved };
  }

  function filesystems(seconds: number): FilesystemUsage[] {
    const root = filesystem('vda1', '/', 40, rootFill, 9, seconds);
    const { dataDisk } = role;
    if (dataDisk === undefined) return [root];
    return [root, filesystem('vdb', dataDisk.mountpoint, dataDisk.gib, dataFill, 60, seconds)];
  }

  function disks(seconds: number, since: number): HostReadings['disks'] {
    const disk = (device: string, share: number): DiskCounters => {
      const readBytes = inPages(share * (diskRead(seconds) - diskRead(since)));
      const writtenBytes = inPages(share * (diskWrite(seconds) - diskWrite(since)));
      return {
        device,
        readBytes,
        writtenBytes,
        readOperations: readBytes / 24_000,
        writeOperations: writtenBytes / 40_000,
        busySeconds: (readBytes + writtenBytes) / 150e6,
      };
    };
    const each = role.dataDisk === undefined ? [disk('vda', 1)] : [disk('vda', 0.04), disk('vdb', 0.96)];
    const sum = (name: 'readBytes' | 'writtenBytes') => each.reduce((bytes, counters) => bytes + counters[name], 0);
    return { each, total: { read: sum('readBytes'), write: sum('writtenBytes') } };
  }

  function network(seconds: number, since: number): HostReadings['interfaces'] {
    const direction = (flow: Flow) => {
      const bytes = flow(seconds) - flow(since);
      return { bytes, packets: bytes / 900, errors: 0, dropped: Math.floor(bytes / 4e12) };
    };
    const [receive, transmit] = [direction(networkIn), direction(networkOut)];
    return { each: [{ name: 'eth0', receive, transmit }], total: { receive: receive.bytes, transmit: transmit.bytes } };
  }

  return {
    isUp: (seconds) => sinceStart(seconds) >= downFor,
    cpu,
    burstCores: (seconds) => COMMON_WORK * role.cores * (bursts(seconds) - bursts(seconds - 1)),
    readings(seconds) {
      const up = uptime(seconds);
      const since = seconds - up;
      const busyNow = load(seconds, 1);
      return {
        stat: {
          ...cpu(seconds),
          processesCreated: 200 + 4 * (work(seconds) - work(since)),
          processesRunning: Math.round(busyNow),
          processesBlocked: Math.round(0.1 * busyNow),
        },
        load: [load(seconds, 60), load(seconds, 300), load(seconds, 900)],
        processes: 110 + Math.round(12 * load(seconds, 300)),
        memory: memoryOf(memory(seconds)),
        filesystems: filesystems(seconds),
        disks: disks(seconds, since),
        uptimeSeconds: up,
        failedUnits: 0,
        interfaces: network(seconds, since),
        temperatures: [{ sensor: 'coretemp/Package id 0', celsius: 38 + (34 * load(seconds, 20)) / role.cores }],
        containers: Object.entries(role.containers ?? {}).map(([name, share]) => ({
          name,
          cpus: up === 0 ? Number.NaN : share * busyNow,
          memoryBytes: inPages(share * role.resident * role.memoryGiB * GIB * (0.8 + load(seconds, 600) / role.cores)),
        })),
      };
    },
  };
}

/** @param share between 0 and 1: hosts of the same role are not equally busy. */
function workOf({ busy, burst }: Role, behaviour: Behaviour, peakAt: number, share: number): FlowShape {
  if (behaviour === 'hot') return { mean: 0.88, daily: 0.03, wander: 0.03, jitter: 0.02, burst: 0, peakAt };
  // Limit the mean, so that twice the mean plus a burst never exceeds one core.
  const mean = Math.min((1 - burst) / 2, busy * (0.5 + 1.1 * share));
  return { mean, daily: 0.35, wander: 0.55, jitter: 0.1, burst, peakAt };
}
