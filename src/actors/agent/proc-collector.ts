// Collects the metrics of this host from /proc and /sys on Linux. A sample reads seven files, and two for each container.
import { existsSync, readdirSync } from 'node:fs';
import { cached } from '../../core/cached.ts';
import {
  parseDiskstats,
  parseLoadavg,
  parseMeminfo,
  parseMounts,
  parseNetDev,
  parseStat,
  parseUptime,
} from '../../core/linux-proc.ts';
import { VedetteError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Collector } from './collector.ts';
import type { ListContainers } from './container-names.ts';
import { watchFilesystems } from './filesystem-usage.ts';
import { watchContainers } from './containers.ts';
import { addReadings, type CpuReadings } from './host-readings.ts';
import { readInBackground } from './in-background.ts';
import { readText } from './read-text.ts';
import { createSampleBuilder } from './sample-builder.ts';
import { watchTemperatures } from './temperatures.ts';

export interface ProcCollectorPorts {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly listContainers: ListContainers;
  /** The number of failed units of systemd; null if there is no systemd. */
  readonly countFailedUnits: () => Promise<number | null>;
  readonly warn: (message: string) => void;
  /** The directory with /proc and /sys. Usually ''; different in a container that mounts those of the host. */
  readonly root?: string;
}

const FAILED_UNITS_EVERY_MS = 30_000;

/** @throws VedetteError FAILED_PRECONDITION if there is no /proc/stat. */
export function createProcCollector({
  clock,
  listContainers,
  countFailedUnits,
  warn,
  root = '',
}: ProcCollectorPorts): Collector {
  const path = (name: string) => `${root}/proc/${name}`;
  if (!existsSync(path('stat'))) {
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `there is no ${path('stat')}. The agent needs the /proc file system of Linux; in a container, mount the host's /proc`,
    );
  }
  const read = (name: string) => readText(path(name));
  const { seriesPerHostMax } = limits.frames;
  const builder = createSampleBuilder(seriesPerHostMax, (more) =>
    warn(
      `this host has ${more} more series than fit into a row; some network interfaces or file systems are not reported`,
    ),
  );
  const filesystems = watchFilesystems();
  const wholeDisks = new Map<string, boolean>();
  const temperatures = watchTemperatures(root);
  const containers = watchContainers(root, listContainers, warn);
  const failedUnits = readInBackground(countFailedUnits, null, FAILED_UNITS_EVERY_MS);
  let cpuBefore: CpuReadings | null = null;

  function isWholeDisk(device: string): boolean {
    return cached(
      wholeDisks,
      device,
      () => !/^(loop|ram|zram|fd)\d/.test(device) && existsSync(`${root}/sys/block/${device}`),
    );
  }

  return {
    collect(timestamp) {
      const stat = parseStat(read('stat'));
      const now = clock.monotonic();
      const readings = {
        stat,
        load: parseLoadavg(read('loadavg')),
        processes: countProcesses(path('')),
        memory: parseMeminfo(read('meminfo')),
        filesystems: filesystems.usage(parseMounts(read('self/mounts')), now),
        disks: parseDiskstats(read('diskstats'), isWholeDisk),
        uptimeSeconds: parseUptime(read('uptime')),
        failedUnits: failedUnits(now),
        interfaces: parseNetDev(read('net/dev')),
        temperatures: temperatures(now),
        containers: containers.usage(now),
      };
      addReadings(builder, readings, cpuBefore);
      cpuBefore = stat ?? cpuBefore;
      return builder.finish(timestamp);
    },
  };
}

/** The number of processes: directories in /proc whose names are numbers. */
function countProcesses(procPath: string): number {
  let count = 0;
  try {
    for (const name of readdirSync(procPath)) {
      const first = name.charCodeAt(0);
      if (first >= 0x30 && first <= 0x39) count++;
    }
  } catch {
    return Number.NaN;
  }
  return count;
}
