// The series of cAdvisor that the common dashboards for Docker use, from the cgroups of the containers. Pods are left to the kubelet, which
// serves the same series.
import { statSync } from 'node:fs';
import type { Container } from '../../../../core/host/containers/container.ts';
import { limits } from '../../../../core/base/limits.ts';
import { parseStatValue } from '../../../../core/data/linux/linux-containers.ts';
import { parseDiskstats, parseMeminfo, parseNetDev } from '../../../../core/data/linux/linux-proc.ts';
import { SHORT_ID } from '../host/container-names.ts';
import { findContainers, findHierarchy, type Hierarchy, NO_LIMIT } from '../host/containers.ts';
import { directoriesIn, readNumber, readText } from '../host/files.ts';
import { type Collector, labelText, numberOf, type Page, wordsOf } from './page.ts';
import { bootIdOf } from './system.ts';

/** One container's place on the page. */
interface Entry {
  readonly page: Page;
  readonly labels: string;
  /** Returns its labels with more. */
  readonly with: (more: Readonly<Record<string, string>>) => string;
  /** Reads a file of its cgroup. @param controller counts only with version 1. */
  readonly read: (controller: string, file: string) => string;
}

/** cAdvisor writes 0 for no limit. */
const limitIn = (text: string): number => (text === '' ? Number.NaN : Number(text) < NO_LIMIT ? Number(text) : 0);

function addCpu({ page, labels, read, ...entry }: Entry, isVersion1: boolean): void {
  const stat = read('cpu', 'cpu.stat');
  const ticks = isVersion1 ? read('cpuacct', 'cpuacct.stat') : '';
  const seconds = (name: string) => parseStatValue(stat, `${name}_usec`) / 1e6;
  const usage = isVersion1 ? numberOf(read('cpuacct', 'cpuacct.usage')) / 1e9 : seconds('usage');
  page.counter('container_cpu_usage_seconds_total', usage, entry.with({ cpu: 'total' }));
  for (const mode of ['user', 'system'])
    page.counter(
      `container_cpu_${mode}_seconds_total`,
      isVersion1 ? parseStatValue(ticks, mode) / 100 : seconds(mode),
      labels,
    );
  const [quota, period] = isVersion1
    ? ['quota', 'period'].map((name) => read('cpu', `cpu.cfs_${name}_us`))
    : wordsOf(read('cpu', 'cpu.max'));
  // The weights 1 to 10,000 of version 2 stand for the shares 2 to 262,144.
  const shares = isVersion1
    ? numberOf(read('cpu', 'cpu.shares'))
    : Math.floor(2 + ((numberOf(read('cpu', 'cpu.weight')) - 1) * 262_142) / 9_999);
  page.gauge('container_spec_cpu_shares', shares, labels);
  page.gauge('container_spec_cpu_period', numberOf(period), labels);
  if (!(numberOf(quota) > 0)) return;
  const throttled = isVersion1 ? parseStatValue(stat, 'throttled_time') / 1e9 : seconds('throttled');
  page.gauge('container_spec_cpu_quota', numberOf(quota), labels);
  page.counter('container_cpu_cfs_periods_total', parseStatValue(stat, 'nr_periods'), labels);
  page.counter('container_cpu_cfs_throttled_periods_total', parseStatValue(stat, 'nr_throttled'), labels);
  page.counter('container_cpu_cfs_throttled_seconds_total', throttled, labels);
}

function addMemory({ page, labels, read }: Entry, isVersion1: boolean): void {
  const stat = read('memory', 'memory.stat');
  const field = (first: string, second: string) => parseStatValue(stat, isVersion1 ? `total_${first}` : second);
  const file = (first: string, second: string) => read('memory', `memory.${isVersion1 ? first : second}`);
  const usage = numberOf(file('usage_in_bytes', 'current'));
  const gauges = {
    memory_usage_bytes: usage,
    memory_working_set_bytes: Math.max(0, usage - field('inactive_file', 'inactive_file')),
    memory_max_usage_bytes: numberOf(file('max_usage_in_bytes', 'peak')),
    memory_rss: field('rss', 'anon'),
    memory_cache: field('cache', 'file'),
    memory_mapped_file: field('mapped_file', 'file_mapped'),
    memory_swap: isVersion1 ? field('swap', '') : numberOf(read('memory', 'memory.swap.current')),
    spec_memory_limit_bytes: limitIn(file('limit_in_bytes', 'max')),
    spec_memory_reservation_limit_bytes: limitIn(file('soft_limit_in_bytes', 'low')),
  };
  for (const [name, value] of Object.entries(gauges)) page.gauge(`container_${name}`, value, labels);
  page.counter('container_oom_events_total', parseStatValue(file('oom_control', 'events'), 'oom_kill'), labels);
}

/** The metrics, with their fields in version 2, and their files and lines in version 1. */
const DISK_COUNTS = [
  ['reads_bytes', 'rbytes', 'io_service_bytes', 'Read'],
  ['writes_bytes', 'wbytes', 'io_service_bytes', 'Write'],
  ['reads', 'rios', 'io_serviced', 'Read'],
  ['writes', 'wios', 'io_serviced', 'Write'],
] as const;

/** @param disks their names, by `MAJOR:MINOR`. */
function addDisks({ page, read, ...entry }: Entry, isVersion1: boolean, disks: ReadonlyMap<string, string>): void {
  const stat = isVersion1 ? '' : read('blkio', 'io.stat');
  for (const [name, field, file, line] of DISK_COUNTS) {
    const text = isVersion1 ? read('blkio', `blkio.throttle.${file}`) : stat;
    const counts = new RegExp(`^(\\d+:\\d+) ${isVersion1 ? `${line} ` : `.*?\\b${field}=`}(\\d+)`, 'gm');
    for (const [, number = '', value] of text.matchAll(counts))
      page.counter(`container_fs_${name}_total`, numberOf(value), entry.with({ device: disks.get(number) ?? number }));
  }
}

const TRAFFIC = ['bytes', 'packets', 'errors', 'packets_dropped'];
/** The place of the first count of each direction. */
const DIRECTIONS = Object.entries({ receive: 0, transmit: 8 });

/** Each network namespace has its own files in /proc/PID/net, which every user may read. Null if the process has ended, or is hidden. */
function networkOf(root: string, pid: number): number | null {
  try {
    return statSync(`${root}/proc/${pid}/net/dev`).ino;
  } catch {
    return null;
  }
}

function addNetwork({ page, ...entry }: Entry, root: string, cgroup: string): void {
  // Podman, and a container with systemd, keep their processes one cgroup lower.
  const pid =
    readNumber(`${cgroup}/cgroup.procs`) ||
    directoriesIn(cgroup)
      .map((name) => readNumber(`${cgroup}/${name}/cgroup.procs`))
      .find(Boolean);
  // The traffic of the host's network is not the container's.
  if (pid === undefined || networkOf(root, pid) === networkOf(root, 1)) return;
  for (const { name: device, fields } of parseNetDev(readText(`${root}/proc/${pid}/net/dev`))) {
    if (device === 'lo') continue;
    const labels = entry.with({ interface: device });
    for (const [direction, first] of DIRECTIONS)
      TRAFFIC.forEach((name, at) =>
        page.counter(`container_network_${direction}_${name}_total`, numberOf(fields[first + at]), labels),
      );
  }
}

function addMachine(page: Page, root: string): void {
  const labels = labelText({ boot_id: bootIdOf(root) });
  page.gauge('machine_cpu_cores', readText(`${root}/proc/stat`).match(/^cpu\d/gm)?.length, labels);
  page.gauge('machine_memory_bytes', parseMeminfo(readText(`${root}/proc/meminfo`)).get('MemTotal'), labels);
}

const diskNames = (root: string): Map<string, string> =>
  new Map(
    parseDiskstats(readText(`${root}/proc/diskstats`)).map(({ major, minor, device }) => [
      `${major}:${minor}`,
      `/dev/${device}`,
    ]),
  );

export const cadvisor: Collector = ({ root, now, listContainers }) => {
  const mount = `${root}/sys/fs/cgroup`;
  const hierarchy = findHierarchy(mount);

  function addContainer(page: Page, { cpuRoot }: Hierarchy, path: string, name: string, known: Container | undefined) {
    const project = known?.project ? { container_label_com_docker_compose_project: known.project } : {};
    const labels = labelText({ ...project, id: path, image: known?.image ?? '', name });
    page.gauge('container_last_seen', Math.floor(now() / 1000), labels);
    page.gauge('container_start_time_seconds', Math.floor((known?.startedMs || Number.NaN) / 1000), labels);
    return {
      page,
      labels,
      with: (more) => `${labels.slice(0, -1)},${labelText(more).slice(1)}`,
      read: (controller, file) => readText(`${cpuRoot === mount ? mount : `${mount}/${controller}`}${path}/${file}`),
    } satisfies Entry;
  }

  return async (page, each) => {
    if (hierarchy === null) return;
    const found = findContainers(hierarchy.cpuRoot).filter(({ cgroup }) => !cgroup.inPod);
    if (found.length === 0) return;
    const known = new Map((await listContainers()).map((container) => [container.id, container]));
    const isVersion1 = hierarchy.cpuRoot !== mount;
    const disks = diskNames(root);
    addMachine(page, root);
    for await (const { path, cgroup } of each(found, 'containers', limits.scrape.containersMax)) {
      const container = known.get(cgroup.id);
      const name = container?.name ?? (cgroup.name || cgroup.id.slice(0, SHORT_ID));
      const entry = addContainer(page, hierarchy, path, name, container);
      addCpu(entry, isVersion1);
      addMemory(entry, isVersion1);
      addDisks(entry, isVersion1, disks);
      addNetwork(entry, root, `${hierarchy.cpuRoot}${path}`);
      page.gauge('container_threads', numberOf(entry.read('pids', 'pids.current')), entry.labels);
    }
  };
};
