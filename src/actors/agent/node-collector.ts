// Collects what Node.js knows about this host, on systems other than Linux. A figure that the system does not count has no series.
import { realpath, stat } from 'node:fs/promises';
import { cpus, type CpuInfo, loadavg, totalmem, uptime } from 'node:os';
import { dirname } from 'node:path';
import { limits } from '../../core/base/limits.ts';
import type { CpuMode, CpuTimes } from '../../core/data/linux/linux-proc.ts';
import { createProblemLog } from '../../streams/problem-log.ts';
import { diskSize } from '../base/stores/disk/disk-size.ts';
import { platform } from '../base/stores/platform.ts';
import type { Collector } from './collector.ts';
import { addCores, addCpu, addFilesystem, addLoad, addUsedMemory, type CpuReadings } from './host-readings.ts';
import { type ProcCollectorPorts, watchUptime } from './proc-collector.ts';
import { createSampleBuilder, NO_LABELS } from './sample-builder.ts';
import type { FilesystemUsage } from './watch/host/filesystem-usage.ts';
import { readInBackground, SLOW_MS } from './watch/host/less-often.ts';

export interface NodeCollectorPorts extends Pick<ProcCollectorPorts, 'clock' | 'warn'> {
  /** Node.js cannot list volumes, so only the one with this directory is measured. */
  readonly directory: string;
  readonly availableMemory: () => Promise<number>;
}

/** libuv gives 0 for the other modes. On Windows, the time of interrupts is a part of `system`. */
const MODES: readonly CpuMode[] = platform.isWindows ? ['user', 'system', 'idle'] : ['user', 'nice', 'system', 'idle'];
const NOT_COUNTED = { iowait: 0, interrupt: 0, softirq: 0, steal: 0 };

function timesOf(cores: readonly CpuInfo[]): CpuTimes {
  const seconds = (mode: keyof CpuInfo['times']) => cores.reduce((sum, { times }) => sum + times[mode], 0) / 1000;
  return {
    user: seconds('user'),
    nice: seconds('nice'),
    system: seconds('sys'),
    idle: seconds('idle'),
    ...NOT_COUNTED,
  };
}

function readCpu(): CpuReadings | null {
  const all = cpus();
  return all.length === 0 ? null : { cpu: timesOf(all), cores: new Map(all.map((one, at) => [at, timesOf([one])])) };
}

async function topOfVolume(path: string): Promise<string> {
  const parent = dirname(path);
  return parent === path || (await stat(parent)).dev !== (await stat(path)).dev ? path : topOfVolume(parent);
}

async function readVolume(directory: string): Promise<FilesystemUsage> {
  const { totalBytes, freeBytes, availableBytes } = await diskSize(directory);
  // windows_exporter also calls a drive `C:`.
  const mountpoint = (await topOfVolume(await realpath(directory))).replace(/\\$/, '');
  return {
    mount: { device: mountpoint, mountpoint, type: 'unknown' },
    usedBytes: totalBytes - freeBytes,
    freeBytes: availableBytes,
    reservedBytes: freeBytes - availableBytes,
  };
}

export function createNodeCollector(ports: NodeCollectorPorts): Collector {
  const builder = createSampleBuilder(limits.frames.seriesPerHostMax, createProblemLog('sampling', ports));
  const available = readInBackground(SLOW_MS, ports.availableMemory);
  const volume = readInBackground(SLOW_MS, () => readVolume(ports.directory));
  const ownUptime = watchUptime();
  let before: CpuReadings | null = null;
  return {
    collect(timestamp) {
      const now = ports.clock.monotonic();
      const cpu = readCpu();
      if (cpu !== null) addCpu(builder, cpu, before, MODES);
      if (!platform.isWindows) addLoad(builder, loadavg());
      addUsedMemory(builder, totalmem(), available(now) ?? Number.NaN);
      const usage = volume(now);
      if (usage !== null) addFilesystem(builder, usage);
      builder.add('system.uptime', NO_LABELS, uptime());
      addCores(builder, cpu, before);
      ownUptime.addTo(builder, now);
      before = cpu ?? before;
      return builder.finish(timestamp);
    },
  };
}
