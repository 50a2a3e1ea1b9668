// The figures of a host, from the series of node_exporter, windows_exporter, Telegraf or the receiver `hostmetrics` of the OpenTelemetry Collector.
// Names are those of PromQL, so it does not matter by which protocol a series came.
import { cachedInGuest, shrinkableOf } from '../linux/memory.ts';
import { countedDisks, countedInterfaces } from './devices.ts';
import { cpuFromShares, cpuFromTimes, type Figure, gauges, type Input, type Labels, sums } from './figures.ts';
import { isMarked } from '../prometheus/host-label.ts';
import {
  filesystems,
  type Inputs,
  labelOf,
  load,
  memoryState,
  pagingState,
  swap,
  traffic,
  uptime,
} from './common-figures.ts';
import type { Source } from './derived.ts';

/**
 * Returns the source whose figures may need a metric.
 * @param labels Telegraf's names are common words, so they count only for a series that is stored by its label `host`.
 */
export function sourceOf(metric: string, labels: Labels = {}): Source | null {
  if (isMarked(labels) && TELEGRAF_METRIC.test(metric)) return 'telegraf';
  if (metric.startsWith('node_')) return NODE_METRIC.test(metric) ? 'node_exporter' : null;
  if (metric.startsWith('windows_')) return WINDOWS_METRIC.test(metric) ? 'windows_exporter' : null;
  return COLLECTOR_METRIC.test(metric) ? 'collector' : null;
}

const NODE_METRIC =
  /^node_(?:cpu_seconds_total|load\d+|boot_time_seconds|memory_[A-Z]\w+_bytes|zfs_arc_(?:size|c_min)|filesystem_\w+|disk_(?:read|written)_bytes_total|bonding_slaves|network_(?:(?:receive|transmit)_bytes_total|iface_(?:id|link)|address_assign_type|protocol_type))$/;
const WINDOWS_METRIC =
  /^windows_(?:cpu_time_total|(?:memory|os|cs|pagefile|logical_disk)_\w+_bytes|logical_disk_readonly|\w+_disk_(?:read|write)_bytes_total|net_bytes_\w+_total|system_\w+_time\w*)$/;
const COLLECTOR_METRIC = /^system_(?:cpu|memory|paging|filesystem|disk_io|network_io)_/;
const TELEGRAF_METRIC =
  /^(?:cpu_usage_(?:idle|iowait)|mem_(?:total|available|used|used_percent|free|buffered|cached)|swap_(?:total|free)|disk_(?:total|used|free|used_percent|inodes_(?:total|used))|diskio_(?:read|write)_bytes|net_bytes_(?:recv|sent)|system_(?:load\d+|uptime|n_cpus))$/;

/** False if no series of this metric has a source. */
export const mayHaveSource = (metric: string): boolean => sourceOf(metric) !== null || TELEGRAF_METRIC.test(metric);

/** The labels that tell the series of one metric apart. The others, such as `job`, are the same for all series of a scrape. */
const DIMENSIONS: ReadonlySet<string> = new Set([
  ...['cpu', 'core', 'mode', 'state', 'device', 'device_error', 'direction', 'master', 'file'],
  ...['mountpoint', 'fstype', 'type', 'volume', 'disk', 'nic'],
  ...['cpu_mode', 'cpu_logical_number', 'system_cpu_state', 'system_cpu_logical_number', 'system_memory_state'],
]);

const TELEGRAF_DIMENSIONS: readonly string[] = ['path', 'label', 'interface', 'name', 'serial', 'wwid'];

export const isDimension = (source: Source, label: string): boolean =>
  DIMENSIONS.has(label) || (source === 'telegraf' && TELEGRAF_DIMENSIONS.includes(label));

/** A figure has no inputs if the host lacks its series. If two figures have the same metric, the first one counts. */
export function figuresOf<In extends Input>(source: Source, inputs: Inputs<In>): Figure<In>[] {
  const figures = { node_exporter: node, windows_exporter: windows, collector, telegraf }[source](inputs);
  // Load alone does not make an exporter of hosts.
  const isExporter = figures.some(({ inputs: { length }, outputs }) => length > 0 && !outputs[0]?.[0].includes('load'));
  return isExporter ? figures.filter(({ inputs: { length } }) => length > 0) : [];
}

function node<In extends Input>({ all, newestValue }: Inputs<In>): Figure<In>[] {
  const one = (name: string) => all(`node_${name}`)[0];
  const memory = (name: string) => one(`memory_${name}_bytes`);
  const facts = (name: string) =>
    new Map(all(`node_network_${name}`).map((input) => [labelOf(input, 'device'), newestValue(input)]));
  const [ids, links, addresses, protocols] = ['iface_id', 'iface_link', 'address_assign_type', 'protocol_type'].map(
    facts,
  );
  const bonds = new Set(all('node_bonding_slaves').map((input) => labelOf(input, 'master')));
  const [ETHERNET, INFINIBAND, STOLEN] = [1, 32, 2];
  const isStacked = (name: string) =>
    bonds.has(name) ||
    (ids?.get(name) ?? links?.get(name)) !== (links?.get(name) ?? ids?.get(name)) ||
    addresses?.get(name) === STOLEN ||
    ![ETHERNET, INFINIBAND].includes(protocols?.get(name) ?? ETHERNET);
  const ofMemory = {
    size: memory('MemTotal'),
    available: memory('MemAvailable'),
    free: memory('MemFree'),
    buffers: memory('Buffers'),
    files: memory('Cached'),
    slabs: memory('SReclaimable'),
    arc: one('zfs_arc_size'),
    arcMin: one('zfs_arc_c_min'),
  };
  type Memory = Readonly<Record<keyof typeof ofMemory, number>>;
  const inGuest = (of: Memory) => cachedInGuest({ ...of, total: of.size });
  // ZFS gives its cache back down to `c_min`, but the kernel does not know that.
  const arcOf = (of: Memory) =>
    inGuest(of) === null ? shrinkableOf({ size: of.arc, min: of.arcMin }, of.size - (of.free || 0)) : 0;
  const cacheOf = (of: Memory) => inGuest(of) ?? of.files + (of.slabs || 0) + arcOf(of);
  // Kernels before 3.14 have no MemAvailable.
  const availableOf = (of: Memory) =>
    ofMemory.available === undefined ? of.free + of.buffers + cacheOf(of) : of.available + arcOf(of);
  const usedOf = (of: Memory) => of.size - (of.free + of.buffers + cacheOf(of) || availableOf(of));
  const filesystem = (name: string) => all(`node_filesystem_${name}`);
  return [
    cpuFromTimes(all('node_cpu_seconds_total')),
    load((minutes) => one(`load${minutes}`)),
    uptime(one('boot_time_seconds')),
    gauges(ofMemory, [
      ['system.memory.utilization', (of) => Math.max(0, 1 - availableOf(of) / of.size)],
      ['system.memory.limit', ({ size }) => size],
      ['system.memory.usage', (of) => Math.max(0, usedOf(of)), memoryState('used')],
      ['system.memory.usage', ({ buffers }) => buffers, memoryState('buffers')],
      ['system.memory.usage', cacheOf, memoryState('cached')],
      ['system.memory.usage', ({ free }) => free, memoryState('free')],
    ]),
    swap(all('node_memory_SwapTotal_bytes'), all('node_memory_SwapFree_bytes')),
    ...traffic(
      'network',
      { receive: all('node_network_receive_bytes_total'), transmit: all('node_network_transmit_bytes_total') },
      'device',
      (names) => countedInterfaces(names, isStacked),
    ),
    ...traffic(
      'disk',
      { read: all('node_disk_read_bytes_total'), write: all('node_disk_written_bytes_total') },
      'device',
      countedDisks,
    ),
    ...filesystems(
      newestValue,
      {
        size: filesystem('size_bytes'),
        unused: filesystem('free_bytes'),
        free: filesystem('avail_bytes'),
        files: filesystem('files'),
        filesFree: filesystem('files_free'),
        readonly: filesystem('readonly'),
      },
      (input) => [labelOf(input, 'device'), labelOf(input, 'mountpoint'), labelOf(input, 'fstype')],
      ({ size, unused, free, files, filesFree, readonly }) => ({
        used: size - (Number.isNaN(unused) ? free : unused),
        free,
        size,
        inodes: 1 - filesFree / files,
        readonly,
      }),
    ),
  ];
}

function windows<In extends Input>({ all, newestValue }: Inputs<In>): Figure<In>[] {
  /** Versions of the exporter differ in their names. */
  const first = (...names: string[]) => names.map((name) => all(`windows_${name}`)).find(({ length }) => length) ?? [];
  const [size] = first('memory_physical_total_bytes', 'os_visible_memory_bytes', 'cs_physical_memory_bytes');
  const [free] = first('memory_available_bytes', 'memory_physical_free_bytes', 'os_physical_memory_free_bytes');
  const isPhysical = first('physical_disk_read_bytes_total').length > 0;
  const [disk, diskLabel] = isPhysical ? ['physical_disk', 'disk'] : ['logical_disk', 'volume'];
  return [
    cpuFromTimes(first('cpu_time_total')),
    uptime(first('system_boot_time_timestamp', 'system_boot_time_timestamp_seconds', 'system_system_up_time')[0]),
    gauges({ size, free }, [
      ['system.memory.utilization', (of) => 1 - of.free / of.size],
      ['system.memory.limit', (of) => of.size],
      ['system.memory.usage', (of) => of.size - of.free, memoryState('used')],
      ['system.memory.usage', (of) => of.free, memoryState('free')],
    ]),
    swap(first('pagefile_limit_bytes'), first('pagefile_free_bytes')),
    ...traffic(
      'network',
      { receive: first('net_bytes_received_total'), transmit: first('net_bytes_sent_total') },
      'nic',
      (names) => countedInterfaces(names, () => false),
    ),
    ...traffic(
      'disk',
      { read: first(`${disk}_read_bytes_total`), write: first(`${disk}_write_bytes_total`) },
      diskLabel,
      countedDisks,
    ),
    ...filesystems(
      newestValue,
      {
        size: first('logical_disk_size_bytes'),
        free: first('logical_disk_free_bytes'),
        readonly: first('logical_disk_readonly'),
      },
      (input) => [labelOf(input, 'volume'), labelOf(input, 'volume'), 'volume'],
      (of) => ({ ...of, used: of.size - of.free }),
    ),
  ];
}

function collector<In extends Input>({ all, newestValue }: Inputs<In>): Figure<In>[] {
  const inState = (metric: string, state: string) =>
    [...all(metric, { state }), ...all(metric, { system_memory_state: state })][0];
  const usage = (state: string) => inState('system_memory_usage_bytes', state);
  const ofMemory = {
    used: usage('used'),
    free: usage('free'),
    buffers: usage('buffered') ?? usage('buffers'),
    cached: usage('cached'),
    inactive: usage('inactive'),
    limit: all('system_memory_limit_bytes')[0],
  };
  // The states `slab_…` are parts of the others.
  const sizeOf = (of: Readonly<Record<keyof typeof ofMemory, number>>) =>
    of.limit || of.used + of.free + (of.buffers || 0) + (of.cached || 0) + (of.inactive || 0);
  const directions = (metric: string, ...names: string[]) =>
    Object.fromEntries(names.map((direction) => [direction, all(metric, { direction })]));
  const paging = (state: string) => all('system_paging_usage_bytes', { state });
  const space = (state: string) => all('system_filesystem_usage_bytes', { state });
  const inodes = (state: string) => all('system_filesystem_inodes_usage', { state });
  const hasMode = ({ labels }: In) => ['state', 'cpu_mode', 'system_cpu_state'].some((label) => label in labels);
  return [
    cpuFromShares(all('system_cpu_utilization_ratio').filter(hasMode)),
    cpuFromTimes(all('system_cpu_time_seconds_total')),
    load((minutes) => all(`system_cpu_load_average_${minutes}m`)[0]),
    gauges({ share: inState('system_memory_utilization_ratio', 'used') }, [
      ['system.memory.utilization', ({ share }) => share],
    ]),
    gauges(ofMemory, [
      ['system.memory.utilization', (of) => of.used / sizeOf(of)],
      ['system.memory.limit', sizeOf],
      ['system.memory.usage', ({ used }) => used, memoryState('used')],
      ['system.memory.usage', ({ buffers }) => buffers, memoryState('buffers')],
      ['system.memory.usage', ({ cached: bytes }) => bytes, memoryState('cached')],
      ['system.memory.usage', ({ free }) => free, memoryState('free')],
    ]),
    sums({ used: paging('used'), free: paging('free') }, [
      ['system.paging.usage', ({ used }) => used, pagingState('used')],
      ['system.paging.usage', ({ free }) => free, pagingState('free')],
      ['system.paging.utilization', ({ used, free }) => (used === 0 ? 0 : used / (used + free))],
    ]),
    ...traffic('network', directions('system_network_io_bytes_total', 'receive', 'transmit'), 'device', (names) =>
      countedInterfaces(names, () => false),
    ),
    ...traffic('disk', directions('system_disk_io_bytes_total', 'read', 'write'), 'device', countedDisks),
    ...filesystems(
      newestValue,
      {
        used: space('used'),
        free: space('free'),
        reserved: space('reserved'),
        files: inodes('used'),
        filesFree: inodes('free'),
        share: all('system_filesystem_utilization_ratio').filter(({ labels }) => 'mountpoint' in labels),
      },
      (input) => [labelOf(input, 'device'), labelOf(input, 'mountpoint'), labelOf(input, 'type')],
      ({ used, free, reserved, files, filesFree, share }, some) => ({
        used,
        free,
        size: used + free + (reserved || 0),
        inodes: files / (files + filesFree),
        readonly: Number(labelOf(some, 'mode') === 'ro'),
        ...(Number.isNaN(used + free) ? { share } : {}),
      }),
    ),
  ];
}

function telegraf<In extends Input>({ all, newestValue }: Inputs<In>): Figure<In>[] {
  const one = (metric: string) => all(metric)[0];
  // Its setting `totalcpu` adds the mean of all cores.
  const cpu = (mode: string) => {
    const totals = all(`cpu_usage_${mode}`, { cpu: 'cpu-total' });
    return totals.length > 0 ? totals : all(`cpu_usage_${mode}`);
  };
  const idle = cpu('idle');
  const ofMemory = {
    size: one('mem_total'),
    available: one('mem_available'),
    percent: one('mem_used_percent'),
    used: one('mem_used'),
    buffers: one('mem_buffered'),
    cached: one('mem_cached'),
    free: one('mem_free'),
  };
  return [
    sums({ idle, waiting: cpu('iowait') }, [
      ['system.cpu.utilization', (of) => Math.max(0, 1 - (of.idle + (of.waiting || 0)) / idle.length / 100)],
    ]),
    load((minutes) => one(`system_load${minutes}`)),
    gauges({ seconds: one('system_uptime') }, [['system.uptime', ({ seconds }) => seconds]]),
    gauges({ count: one('system_n_cpus') }, [['system.cpu.logical.count', ({ count }) => count]]),
    gauges(ofMemory, [
      ['system.memory.utilization', (of) => 1 - of.available / of.size || of.percent / 100],
      ['system.memory.limit', ({ size }) => size],
      ['system.memory.usage', (of) => of.used, memoryState('used')],
      ['system.memory.usage', (of) => of.buffers, memoryState('buffers')],
      ['system.memory.usage', (of) => of.cached, memoryState('cached')],
      ['system.memory.usage', (of) => of.free, memoryState('free')],
    ]),
    swap(all('swap_total'), all('swap_free')),
    ...traffic('network', { receive: all('net_bytes_recv'), transmit: all('net_bytes_sent') }, 'interface', (names) =>
      countedInterfaces(names, () => false),
    ),
    ...traffic('disk', { read: all('diskio_read_bytes'), write: all('diskio_write_bytes') }, 'name', countedDisks),
    ...filesystems(
      newestValue,
      {
        size: all('disk_total'),
        used: all('disk_used'),
        free: all('disk_free'),
        percent: all('disk_used_percent'),
        files: all('disk_inodes_total'),
        filesUsed: all('disk_inodes_used'),
      },
      (input) => [labelOf(input, 'device'), labelOf(input, 'path'), labelOf(input, 'fstype')],
      ({ size, used, free, percent, files, filesUsed }, some) => ({
        used,
        free,
        size,
        inodes: filesUsed / files,
        readonly: Number(labelOf(some, 'mode') === 'ro'),
        ...(Number.isNaN(used + free) ? { share: percent / 100 } : {}),
      }),
    ),
  ];
}
