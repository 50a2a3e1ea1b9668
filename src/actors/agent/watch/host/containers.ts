// Reads the CPU and memory usage of each container from its cgroup, and how near it is to its limits.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  type ContainerCgroup,
  parseContainerCgroup,
  parseStatValue,
} from '../../../../core/data/linux/linux-containers.ts';
import { type ContainerNames, SHORT_ID } from './container-names.ts';
import { directoriesIn, readNumber, readText } from './files.ts';

export interface ContainerUsage {
  /** Unique on this host. */
  readonly name: string;
  /** The average number of busy CPUs since the last call; NaN at the first call, and after a restart of the container. */
  readonly cpus: number;
  /** The used memory, without file caches that the kernel can drop. */
  readonly memoryBytes: number;
  /** The used shares of its limits; NaN without such a limit. */
  readonly shares?: Readonly<Record<'memory' | 'pids', number>>;
}

export interface ContainerWatch {
  /** @param now the time of a monotonic clock. */
  usage(now: Millis): readonly ContainerUsage[];
}

/** The paths of the cgroup files, which differ between cgroup v1 and v2. */
export interface Hierarchy {
  /** The directory with all cgroups and their CPU times. */
  readonly cpuRoot: string;
  readonly memoryRoot: string;
  readonly cpuFile: string;
  readonly cpuSeconds: (text: string) => number;
  readonly memoryFile: string;
  readonly memoryLimitFile: string;
  readonly pidsRoot: string;
  /** The prefix of the fields in memory.stat that include the cgroups below. */
  readonly total: string;
}

interface Watched {
  readonly path: string;
  readonly cgroup: ContainerCgroup;
  /** A container that ends before this time is never reported. Many run only for seconds, and brokers would store new series for each. */
  readonly reportedFrom: Millis;
  /** The CPU time at the last call of `usage`. */
  last: { readonly seconds: number; readonly at: Millis } | null;
  /** Null if it is due. It is read once for each search, because the kernel computes all figures of memory.stat for each read. */
  slow: SlowFigures | null;
  /** The forks that its limit had refused at that time. */
  refusedForks: number;
}

interface SlowFigures extends Required<Pick<ContainerUsage, 'shares'>> {
  /** File caches that can be dropped. */
  readonly cacheBytes: number;
}

const SEARCH_EVERY_MS = 10_000;
const DEPTH_MAX = 8;
/** Version 1 of cgroups writes a huge number for no limit. */
export const NO_LIMIT = 2 ** 60;
const { containersMax, cgroupsMax } = limits.agent;

/** @param root the directory with /sys. */
export function watchContainers(root: string, names: ContainerNames, warn: (message: string) => void): ContainerWatch {
  const hierarchy = findHierarchy(`${root}/sys/fs/cgroup`);
  // A system without cgroups has no containers.
  if (hierarchy === null) return { usage: () => [] };
  const { cpuRoot, cpuFile, cpuSeconds, memoryRoot, memoryFile } = hierarchy;
  const readSlow = (container: Watched, usedBytes: number) => readSlowFigures(hierarchy, container, usedBytes);
  let watched = new Map<string, Watched>();
  let searchedAt = Number.NEGATIVE_INFINITY;
  let hasWarned = false;

  function search(now: Millis): void {
    const reportedFrom = searchedAt === Number.NEGATIVE_INFINITY ? now : now + SEARCH_EVERY_MS;
    searchedAt = now;
    const previous = watched;
    watched = new Map(
      findContainers(cpuRoot).map(({ path, cgroup }) => [
        path,
        { path, cgroup, reportedFrom, last: null, refusedForks: Number.NaN, ...previous.get(path), slow: null },
      ]),
    );
  }

  /** Returns null for a container that is not reported: its name is not known yet, or it only holds the network of a pod. */
  function nameOf({ cgroup: { id, name, inPod } }: Watched, now: Millis): string | null {
    if (id === '') return name;
    const found = names.of(id, now);
    if (found === undefined || (found === null && inPod)) return null;
    return found?.name ?? id.slice(0, SHORT_ID);
  }

  function measure(container: Watched, now: Millis): Omit<ContainerUsage, 'name'> {
    const { last, path } = container;
    const usedBytes = readNumber(`${memoryRoot}${path}/${memoryFile}`);
    const { cacheBytes, shares } = (container.slow ??= readSlow(container, usedBytes));
    const seconds = cpuSeconds(readText(`${cpuRoot}${path}/${cpuFile}`));
    container.last = { seconds, at: now };
    // When a container is restarted, its CPU time starts again from 0.
    const cpus =
      last === null || seconds < last.seconds ? Number.NaN : (seconds - last.seconds) / ((now - last.at) / 1_000);
    return { cpus, memoryBytes: Math.max(0, usedBytes - cacheBytes), shares };
  }

  return {
    usage(now) {
      if (now - searchedAt >= SEARCH_EVERY_MS) search(now);
      const named = [...watched.values()].flatMap((container) => {
        const name = nameOf(container, now);
        return name === null ? [] : { container, name };
      });
      if (named.length > containersMax && !hasWarned)
        warn(`this host has ${named.length} containers; only ${containersMax} of them are reported`);
      hasWarned ||= named.length > containersMax;
      const taken = new Set<string>();
      return named.slice(0, containersMax).flatMap(({ container, name }) => {
        const usage = measure(container, now);
        if (now < container.reportedFrom) return [];
        const unique = taken.has(name) ? `${name} ${container.cgroup.id.slice(0, SHORT_ID)}` : name;
        taken.add(unique);
        return [{ name: unique, ...usage }];
      });
    },
  };
}

function readSlowFigures(hierarchy: Hierarchy, container: Watched, usedBytes: number): SlowFigures {
  const { memoryRoot, memoryLimitFile, pidsRoot, total } = hierarchy;
  const { path, cgroup, refusedForks } = container;
  const stat = readText(`${memoryRoot}${path}/memory.stat`);
  const bytesOf = (field: string) => parseStatValue(stat, total + field) || 0;
  const cacheBytes = bytesOf('inactive_file');
  // The names of pods change with each deployment, and Kubernetes has its own alerts about their limits.
  if (cgroup.inPod) return { cacheBytes, shares: { memory: Number.NaN, pids: Number.NaN } };
  // The kernel also drops the files that are in use, and its own caches, before it kills a process.
  const neededBytes = Math.max(0, usedBytes - cacheBytes - bytesOf('active_file') - bytesOf('slab_reclaimable'));
  const limit = readNumber(`${memoryRoot}${path}/${memoryLimitFile}`);
  const pidsMax = readNumber(`${pidsRoot}${path}/pids.max`);
  let pids = Number.NaN;
  if (pidsMax > 0) {
    // A program that is refused may give up some of its processes, so their number alone misses it.
    container.refusedForks = parseStatValue(readText(`${pidsRoot}${path}/pids.events`), 'max');
    pids = container.refusedForks > refusedForks ? 1 : readNumber(`${pidsRoot}${path}/pids.current`) / pidsMax;
  }
  return { cacheBytes, shares: { memory: limit < NO_LIMIT ? neededBytes / limit : Number.NaN, pids } };
}

export function findHierarchy(mount: string): Hierarchy | null {
  if (existsSync(`${mount}/cgroup.controllers`))
    return {
      cpuRoot: mount,
      memoryRoot: mount,
      cpuFile: 'cpu.stat',
      cpuSeconds: (text) => parseStatValue(text, 'usage_usec') / 1e6,
      memoryFile: 'memory.current',
      memoryLimitFile: 'memory.max',
      pidsRoot: mount,
      total: '',
    };
  if (!existsSync(`${mount}/cpuacct`)) return null;
  return {
    cpuRoot: `${mount}/cpuacct`,
    memoryRoot: `${mount}/memory`,
    cpuFile: 'cpuacct.usage',
    cpuSeconds: (text) => Number.parseInt(text, 10) / 1e9,
    memoryFile: 'memory.usage_in_bytes',
    memoryLimitFile: 'memory.limit_in_bytes',
    pidsRoot: `${mount}/pids`,
    total: 'total_',
  };
}

/** All containers, sorted by path. Skips cgroups inside of containers. */
export function findContainers(cpuRoot: string): { readonly path: string; readonly cgroup: ContainerCgroup }[] {
  const found: { path: string; cgroup: ContainerCgroup }[] = [];
  let visited = 0;
  const visit = (path: string, depth: number) => {
    if (depth > DEPTH_MAX || ++visited > cgroupsMax) return;
    for (const name of directoriesIn(`${cpuRoot}${path}`)) {
      const child = `${path}/${name}`;
      const cgroup = parseContainerCgroup(child);
      if (cgroup === null) visit(child, depth + 1);
      else found.push({ path: child, cgroup });
    }
  };
  visit('', 0);
  return found;
}
