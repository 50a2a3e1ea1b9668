// The readings that every host has, real or synthetic, and the series computed from them.
import {
  CPU_MODES,
  type CpuMode,
  type CpuTimes,
  cpuUtilization,
  type DirectionCounters,
  type DiskCounters,
  type KernelStat,
  type TimedDisk,
} from '../../core/data/linux/linux-proc.ts';
import { limits } from '../../core/base/limits.ts';
import type { Memory } from '../../core/data/linux/memory.ts';
import { sortedLabels } from '../../core/data/model/names.ts';
import { CONTAINER_NAME } from '../../core/data/model/program.ts';
import type { ContainerUsage } from './watch/host/containers.ts';
import type { Disks, Interfaces } from './watch/host/devices.ts';
import type { Filesystem, FilesystemUsage } from './watch/host/filesystem-usage.ts';
import type { Temperature } from './watch/host/temperatures.ts';
import type { ProgramReadings } from './watch/programs/programs.ts';
import { labelSets, NO_LABELS as NONE, type SampleBuilder } from './sample-builder.ts';

export type CpuReadings = Pick<KernelStat, 'cpu' | 'cores'>;

export interface HostReadings {
  /** Null if /proc/stat could not be read. */
  readonly stat: KernelStat | null;
  /** The load averages over 1, 5 and 15 minutes. */
  readonly load: readonly [number, number, number];
  readonly processes: number;
  readonly memory: Memory;
  readonly filesystems: readonly FilesystemUsage[];
  readonly disks: Disks<DiskCounters>;
  readonly uptimeSeconds: number;
  /** Only synthetic hosts have it here. An agent also names the units (host/health.ts). */
  readonly failedUnits?: number;
  readonly interfaces: Interfaces;
  readonly temperatures: readonly Temperature[];
  readonly containers: readonly ContainerUsage[];
  /** True if the agent also scrapes them from cAdvisor (watch/node-metrics/find-cadvisor.ts). */
  readonly hasCadvisor?: boolean | undefined;
}

const mode = labelSets('cpu.mode');
const core = labelSets('cpu.logical_number');
const hardware = labelSets('hw.id');
const container = labelSets('container.name');
const memoryState = labelSets('system.memory.state');
const pagingState = labelSets('system.paging.state');
const processStatus = labelSets('process.state');
const disk = labelSets('system.device');
const diskDirection = labelSets('disk.io.direction', 'system.device');
const hostDiskDirection = labelSets('disk.io.direction');
const hostNetworkDirection = labelSets('network.io.direction');
const networkDirection = labelSets('network.interface.name', 'network.io.direction');
const filesystem = labelSets('system.device', 'system.filesystem.mountpoint', 'system.filesystem.type');
const filesystemState = labelSets(
  'system.device',
  'system.filesystem.mountpoint',
  'system.filesystem.state',
  'system.filesystem.type',
);

type Added = Omit<HostReadings, 'memory'> & { readonly memory: Memory | null };

/** @param before the CPU times of the last sample; null for the first one. */
export function addReadings(builder: SampleBuilder, readings: Added, before: CpuReadings | null): void {
  if (readings.stat !== null) {
    addCpu(builder, readings.stat, before, CPU_MODES);
    addLoad(builder, readings.load);
    addProcesses(builder, readings.processes, readings.stat);
  }
  if (readings.memory !== null) addMemory(builder, readings.memory);
  for (const usage of readings.filesystems) addFilesystem(builder, usage);
  for (const counters of readings.disks.each) addDisk(builder, counters);
  for (const [direction, bytes] of Object.entries(readings.disks.total ?? {}))
    builder.add('system.disk.host.io', hostDiskDirection(direction), bytes);
  for (const [direction, bytes] of Object.entries(readings.interfaces.total ?? {}))
    builder.add('system.network.host.io', hostNetworkDirection(direction), bytes);
  builder.add('system.uptime', NONE, readings.uptimeSeconds);
  if (readings.failedUnits !== undefined) builder.add('systemd.unit.failed', NONE, readings.failedUnits);
  for (const { sensor, celsius } of readings.temperatures) builder.add('hw.temperature', hardware(sensor), celsius);
  addCores(builder, readings.stat, before);
  for (const { name, cpus, memoryBytes, shares } of readings.containers) {
    builder.add('container.cpu.usage', container(name), cpus);
    builder.add(
      readings.hasCadvisor ? 'container.memory.in_use' : 'container.memory.usage',
      container(name),
      memoryBytes,
    );
    if (shares === undefined) continue;
    if (shares.memory >= 0) builder.add('container.memory.utilization', container(name), shares.memory);
    if (shares.pids >= 0) builder.add('container.pids.utilization', container(name), shares.pids);
  }
  for (const { name, receive, transmit } of readings.interfaces.each) {
    addNetwork(builder, name, 'receive', receive);
    addNetwork(builder, name, 'transmit', transmit);
  }
}

const utilization = (before: CpuTimes | undefined, after: CpuTimes): number =>
  before === undefined ? Number.NaN : cpuUtilization(before, after);

export function addCores(builder: SampleBuilder, after: CpuReadings | null, before: CpuReadings | null): void {
  let count = 0;
  for (const [number, times] of after?.cores ?? []) {
    if (++count > limits.agent.coresMax) break;
    builder.add('system.cpu.core.utilization', core(String(number)), utilization(before?.cores.get(number), times));
  }
}

export function addCpu(
  builder: SampleBuilder,
  stat: CpuReadings,
  before: CpuReadings | null,
  modes: readonly CpuMode[],
): void {
  builder.add('system.cpu.utilization', NONE, utilization(before?.cpu, stat.cpu));
  for (const name of modes) builder.add('system.cpu.time', mode(name), stat.cpu[name]);
  builder.add('system.cpu.logical.count', NONE, stat.cores.size);
}

export function addLoad(builder: SampleBuilder, [one = NaN, five = NaN, fifteen = NaN]: readonly number[]): void {
  builder.add('system.cpu.load_average.1m', NONE, one);
  builder.add('system.cpu.load_average.5m', NONE, five);
  builder.add('system.cpu.load_average.15m', NONE, fifteen);
}

function addProcesses(builder: SampleBuilder, processes: number, stat: KernelStat): void {
  const sleeping = Math.max(0, processes - stat.processesRunning - stat.processesBlocked);
  builder.add('system.process.count', processStatus('running'), stat.processesRunning);
  builder.add('system.process.count', processStatus('blocked'), stat.processesBlocked);
  builder.add('system.process.count', processStatus('sleeping'), sleeping);
  builder.add('system.process.created', NONE, stat.processesCreated);
}

/**
 * The utilization counts what the kernel could not give to a new process. The state `used` differs slightly: it is
 * what is neither free, nor in buffers or caches.
 */
function addMemory(builder: SampleBuilder, memory: Memory): void {
  const { total, available, swapUsed, swapFree } = memory;
  builder.add('system.memory.utilization', NONE, (total - available) / total);
  for (const state of ['used', 'buffers', 'cached', 'free'] as const)
    builder.add('system.memory.usage', memoryState(state), memory[state]);
  builder.add('system.memory.limit', NONE, total);
  builder.add('system.memory.linux.available', NONE, available);
  builder.add('system.paging.usage', pagingState('used'), swapUsed);
  builder.add('system.paging.usage', pagingState('free'), swapFree);
  builder.add('system.paging.utilization', NONE, swapUsed === 0 ? 0 : swapUsed / (swapUsed + swapFree));
}

/** For a system that does not tell caches apart. Adds nothing that is unknown. */
export function addUsedMemory(builder: SampleBuilder, total: number, available: number): void {
  if (total > 0) builder.add('system.memory.limit', NONE, total);
  if (!(available <= total)) return;
  builder.add('system.memory.utilization', NONE, (total - available) / total);
  builder.add('system.memory.usage', memoryState('used'), total - available);
  builder.add('system.memory.usage', memoryState('free'), available);
}

export function addFilesystem(
  builder: SampleBuilder,
  { mount, usedBytes, freeBytes, reservedBytes }: FilesystemUsage,
): void {
  const { device, mountpoint, type } = mount;
  const state = (name: string) => filesystemState(device, mountpoint, name, type);
  builder.add('system.filesystem.usage', state('used'), usedBytes);
  builder.add('system.filesystem.usage', state('free'), freeBytes, true);
  builder.add('system.filesystem.usage', state('reserved'), reservedBytes);
  const usable = usedBytes + freeBytes;
  builder.add('system.filesystem.utilization', filesystem(device, mountpoint, type), usedBytes / usable, true);
  builder.add('system.filesystem.limit', filesystem(device, mountpoint, type), usable + reservedBytes);
}

/** A row holds all series of this many file systems, even if their names are long. */
const FEW_FILESYSTEMS = 100;
const NEARLY_FULL = 0.8;

/** A full row keeps the first series of each metric, so those that are nearly full come first. A finer order would change too often. */
export function nearlyFullFirst(filesystems: readonly Filesystem[]): readonly Filesystem[] {
  if (filesystems.length <= FEW_FILESYSTEMS) return filesystems;
  const isNearlyFull = (space: Filesystem['inodes']) =>
    space !== null && space.used > NEARLY_FULL * (space.used + space.free);
  const rankOf = ({ isReadOnly, usedBytes, freeBytes, inodes }: Filesystem) =>
    isReadOnly ? 0 : Number(isNearlyFull(inodes)) + 2 * Number(isNearlyFull({ used: usedBytes, free: freeBytes }));
  return filesystems.toSorted((a, b) => rankOf(b) - rankOf(a));
}

export function addFilesystemState(
  builder: SampleBuilder,
  { mount, inodes, isReadOnly, isForcedReadOnly, isDamaged, isUnreadable }: Filesystem,
): void {
  const { device, mountpoint, type } = mount;
  const labels = filesystem(device, mountpoint, type);
  builder.add('system.filesystem.readonly', labels, Number(isReadOnly), isReadOnly);
  if (isForcedReadOnly !== null)
    builder.add('system.filesystem.forced_readonly', labels, Number(isForcedReadOnly), isForcedReadOnly);
  if (isDamaged !== undefined) builder.add('system.filesystem.damaged', labels, Number(isDamaged), isDamaged);
  builder.add('system.filesystem.unreadable', labels, Number(isUnreadable), isUnreadable);
  if (inodes === null) return;
  for (const state of ['used', 'free'] as const)
    builder.add('system.filesystem.inodes.usage', filesystemState(device, mountpoint, state, type), inodes[state]);
  builder.add('system.filesystem.inodes.utilization', labels, inodes.used / (inodes.used + inodes.free), true);
}

export function addDiskTimes(
  builder: SampleBuilder,
  { device, readSeconds, writeSeconds, queuedSeconds }: TimedDisk,
): void {
  builder.add('system.disk.operation_time', diskDirection('read', device), readSeconds);
  builder.add('system.disk.operation_time', diskDirection('write', device), writeSeconds);
  builder.add('system.disk.weighted_io_time', disk(device), queuedSeconds);
}

function addDisk(builder: SampleBuilder, counters: DiskCounters): void {
  const { device } = counters;
  builder.add('system.disk.io', diskDirection('read', device), counters.readBytes);
  builder.add('system.disk.io', diskDirection('write', device), counters.writtenBytes);
  builder.add('system.disk.operations', diskDirection('read', device), counters.readOperations);
  builder.add('system.disk.operations', diskDirection('write', device), counters.writeOperations);
  builder.add('system.disk.io_time', disk(device), counters.busySeconds);
}

function addNetwork(builder: SampleBuilder, name: string, direction: string, counters: DirectionCounters): void {
  const labels = networkDirection(name, direction);
  builder.add('system.network.io', labels, counters.bytes);
  builder.add('system.network.packet.count', labels, counters.packets);
  builder.add('system.network.packet.dropped', labels, counters.dropped);
  builder.add('system.network.errors', labels, counters.errors);
}

export function addPrograms(builder: SampleBuilder, { programs, io }: ProgramReadings): void {
  for (const { labels, cores, bytes } of programs) {
    builder.add('process.cpu.usage', labels, cores);
    builder.add('process.memory.usage', labels, bytes);
  }
  for (const usage of io) {
    const metric = Object.hasOwn(usage.place, CONTAINER_NAME) ? 'container.disk.io' : 'systemd.unit.disk.io';
    for (const direction of ['read', 'write'] as const)
      builder.add(metric, sortedLabels({ ...usage.place, 'disk.io.direction': direction }), usage[direction]);
  }
}
