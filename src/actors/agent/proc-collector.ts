// Collects the metrics of this host from /proc and /sys on Linux. The readers are in host/. Counters are read for every sample, and most
// other things every five seconds.
import { existsSync } from 'node:fs';
import { VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { type KernelStat, parseLoadavg, parseStat, parseUptime } from '../../core/data/linux/linux-proc.ts';
import { SteadyCounters, WRAP } from '../../core/data/linux/steady-counters.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { isolatedReads, type IsolatedReads } from '../base/stores/disk/isolated-reads.ts';
import { type TlsClient, watchCertificates } from './watch/certificates/watch-certificates.ts';
import type { Collector } from './collector.ts';
import { watchNetworks } from './watch/connections/networks.ts';
import { type ConnectionPorts, watchConnections } from './watch/connections/watch-connections.ts';
import {
  addDiskTimes,
  addFilesystemState,
  addPrograms,
  addReadings,
  type CpuReadings,
  nearlyFullFirst,
  type HostReadings,
} from './host-readings.ts';
import { findContainerNames, type ListContainers } from './watch/host/container-names.ts';
import { watchContainers } from './watch/host/containers.ts';
import type { CounterFile } from './watch/host/counter-file.ts';
import { watchDisks, watchInterfaces } from './watch/host/devices.ts';
import { namesIn, readText, readWord } from './watch/host/files.ts';
import { watchFilesystems } from './watch/host/filesystem-usage.ts';
import { type HealthPorts, watchHealth } from './watch/host/health.ts';
import { hasOwnNetwork } from './watch/host/host-root.ts';
import { watchKernelActivity } from './watch/host/kernel-activity.ts';
import { watchKernelLimits } from './watch/host/kernel-limits.ts';
import { readEvery } from './watch/host/less-often.ts';
import { watchMemory } from './watch/host/memory.ts';
import { watchTemperatures } from './watch/host/temperatures.ts';
import type { HasExporter } from './watch/node-metrics/prefer-exporter.ts';
import { createProblemLog } from '../../streams/problem-log.ts';
import { watchPrograms } from './watch/programs/programs.ts';
import { createSampleBuilder, NO_LABELS } from './sample-builder.ts';
import type { FindCrashes } from './watch/units/crashes.ts';
import { type Systemctl, watchUnits } from './watch/units/watch-units.ts';
import type { Watcher } from './watch/watcher.ts';

export interface ProcCollectorPorts extends HealthPorts {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly listContainers?: ListContainers;
  readonly warn: (message: string) => void;
  /** Without it, counters start again at the kernel's values with each agent. */
  readonly counterFile?: CounterFile;
  readonly reads?: IsolatedReads;
  /** False leaves out the programs, their limits, and the disk I/O of units and containers. */
  readonly hasPrograms?: boolean;
  /** True while a node_exporter reports that part instead. */
  readonly hasExporter?: HasExporter | undefined;
  readonly hasCadvisor?: () => boolean;
  /** The directory with /proc and /sys. Usually ''; different in a container that mounts those of the host. */
  readonly root?: string;
  /** True if all of the host's / is mounted at `root`. */
  readonly isHostRoot?: boolean;
  /** Kubernetes adds one of them to the names of static pods. */
  readonly hostNames?: readonly string[];
  readonly systemctl?: Systemctl;
  readonly unitsFile?: CounterFile;
  readonly findCrashes?: FindCrashes | undefined;
  /** Given with --connections. */
  readonly listSockets?: ConnectionPorts['listSockets'] | undefined;
  readonly listenersFile?: CounterFile;
  readonly noteBackend?: ConnectionPorts['noteBackend'];
  /** Given with --certificates. */
  readonly certificatesFile?: CounterFile | undefined;
  readonly tlsClient?: TlsClient;
  /** The things that run on this host. */
  readonly watchers?: readonly Watcher[];
}

const SAVE_EVERY_MS = 60_000;

const withoutExported = (readings: HostReadings, hasExporter: HasExporter) => ({
  ...readings,
  ...(hasExporter('cpu and memory') && { stat: null, memory: null }),
  ...(hasExporter('disk space') && { filesystems: [] }),
});

export function watchUptime(): Watcher {
  let startedAt: number | undefined;
  return {
    addTo: (builder, now) => builder.add('vedette.agent.uptime', NO_LABELS, (now - (startedAt ??= now)) / 1000),
  };
}

/** @throws VedetteError FAILED_PRECONDITION if there is no /proc/stat. */
function checkRoot(root: string, isHostRoot: boolean, warn: ProcCollectorPorts['warn']): void {
  const stat = `${root}/proc/stat`;
  if (!existsSync(stat)) {
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `there is no ${stat}. The agent needs the /proc file system of Linux; in a container, mount the host's /proc`,
    );
  }
  if (isHostRoot && hasOwnNetwork(root))
    warn(
      "the network figures are those of the agent's container. Give it the host's network: hostNetwork, or --network=host",
    );
}

export function createProcCollector(ports: ProcCollectorPorts): Collector {
  const { clock, listContainers = async () => [], warn, counterFile, reads = isolatedReads(), root = '' } = ports;
  const { isHostRoot = false, hostNames = [], watchers = [], listSockets } = ports;
  const path = (name: string) => `${root}/proc/${name}`;
  checkRoot(root, isHostRoot, warn);
  const boot = readWord(path('sys/kernel/random/boot_id'));
  const counters = new SteadyCounters(counterFile?.load(boot));
  const saveCounters = readEvery(SAVE_EVERY_MS, () => counterFile?.save(boot, counters.text, true));
  const builder = createSampleBuilder(limits.frames.seriesPerHostMax, createProblemLog('sampling', ports));
  const readMemory = watchMemory(root, isHostRoot ? '1' : 'self');
  const readFilesystems = watchFilesystems(
    root,
    isHostRoot,
    reads.sizes,
    createProblemLog('measuring file systems', ports),
  );
  const readDisks = watchDisks(root, counters);
  const readInterfaces = watchInterfaces(root, counters);
  const readTemperatures = watchTemperatures(root, reads.numbers);
  const names = findContainerNames({ root, listContainers, hostNames, report: createProblemLog('naming pods', ports) });
  const containers = watchContainers(root, names, warn);
  const programs = ports.hasPrograms === false ? null : watchPrograms({ root, names, counters, warn });
  const addKernelActivity = watchKernelActivity(root, counters, builder);
  const addHealth = watchHealth(root, ports, builder);
  const units = ports.systemctl && watchUnits(root, ports.systemctl, ports.findCrashes, ports.unitsFile);
  const connections =
    listSockets &&
    watchConnections({
      listSockets,
      root,
      names,
      file: ports.listenersFile,
      noteBackend: ports.noteBackend,
      report: createProblemLog('listing connections', ports),
    });
  let sampledAt = 0;
  const { certificatesFile, tlsClient } = ports;
  const certificates =
    certificatesFile && tlsClient && watchCertificates(root, certificatesFile, () => sampledAt, tlsClient);
  const running = () => programs?.limits.running() ?? [];
  const networks = watchNetworks(root, running, [connections ?? [], certificates ?? []].flat(), warn);
  const all = [units, watchKernelLimits(root), programs?.limits, watchUptime(), ...watchers, networks];
  let cpuBefore: CpuReadings | null = null;

  function readStat(): KernelStat | null {
    const stat = parseStat(readText(path('stat')));
    if (stat === null) return null;
    return { ...stat, cpu: counters.cpu(stat), ...counters.of('stat', stat, { processesCreated: WRAP }) };
  }

  return {
    collect(timestamp) {
      sampledAt = timestamp;
      const stat = readStat();
      const now = clock.monotonic();
      const { memory, arc } = readMemory(now);
      const pids = listProcesses(path(''));
      const disks = readDisks(now);
      // The sooner after the host's CPU time the processes are read, the better the two agree.
      const busiest = programs?.read(now, { pids: pids ?? [], stat, memory, diskBytes: disks.total });
      const readings = {
        stat,
        load: parseLoadavg(readText(path('loadavg'))),
        processes: pids?.length ?? Number.NaN,
        memory,
        filesystems: nearlyFullFirst(readFilesystems(now)),
        disks,
        uptimeSeconds: parseUptime(readText(path('uptime'))),
        interfaces: readInterfaces(now),
        temperatures: readTemperatures(now),
        containers: containers.usage(now),
        hasCadvisor: ports.hasCadvisor?.(),
      };
      addReadings(builder, ports.hasExporter ? withoutExported(readings, ports.hasExporter) : readings, cpuBefore);
      cpuBefore = stat ?? cpuBefore;
      if (arc !== null) builder.add('system.memory.zfs.arc', NO_LABELS, arc.size);
      for (const each of readings.filesystems)
        addFilesystemState(builder, ports.hasExporter?.('disk space') ? { ...each, inodes: null } : each);
      for (const disk of readings.disks.each) addDiskTimes(builder, disk);
      addKernelActivity(now);
      addHealth(now, readings.interfaces.each);
      for (const watcher of all) watcher?.addTo(builder, now);
      builder.addOmitted();
      // They come last, so that a change of their list moves no other series.
      if (busiest !== undefined) addPrograms(builder, busiest);
      counters.endSample();
      saveCounters(now);
      return builder.finish(timestamp);
    },
    unwatched: () => certificates?.unwatched() ?? [],
    stop() {
      // An agent without a runtime directory may be the next one.
      counterFile?.save(boot, counters.text);
      for (const watcher of watchers) watcher.stop?.();
    },
  };
}

/** The directories in /proc whose names are numbers. Null if it cannot be listed. */
function listProcesses(procPath: string): number[] | null {
  const names = namesIn(procPath);
  const pids: number[] = [];
  for (const name of names) {
    const first = name.charCodeAt(0);
    if (first >= 0x30 && first <= 0x39) pids.push(Number(name));
  }
  return names.length === 0 ? null : pids;
}
