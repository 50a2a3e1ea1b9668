// Reads the CPU and memory usage of each container from its cgroup.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { type ContainerCgroup, parseContainerCgroup, parseStatValue } from '../../../core/linux-containers.ts';
import { type ContainerNames, SHORT_ID } from './container-names.ts';
import { directoriesIn, readText } from './files.ts';

export interface ContainerUsage {
  /** Unique on this host. */
  readonly name: string;
  /** The average number of busy CPUs since the last call; NaN at the first call, and after a restart of the container. */
  readonly cpus: number;
  /** The used memory, without file caches that the kernel can drop. */
  readonly memoryBytes: number;
}

export interface ContainerWatch {
  /** @param now the time of a monotonic clock. */
  usage(now: Millis): readonly ContainerUsage[];
}

/** The paths of the cgroup files, which differ between cgroup v1 and v2. */
interface Hierarchy {
  /** The directory with all cgroups and their CPU times. */
  readonly cpuRoot: string;
  readonly memoryRoot: string;
  readonly cpuFile: string;
  readonly cpuSeconds: (text: string) => number;
  readonly memoryFile: string;
  /** The field in memory.stat for file caches that can be dropped. */
  readonly cache: string;
}

interface Watched {
  readonly path: string;
  readonly cgroup: ContainerCgroup;
  /** A container that ends before this time is never reported. Many run only for seconds, and brokers would store new series for each. */
  readonly reportedFrom: Millis;
  /** The CPU time at the last call of `usage`. */
  last: { readonly seconds: number; readonly at: Millis } | null;
  /** Null if it is due. memory.stat is read once for each search, because the kernel computes all of its figures for each read. */
  cacheBytes: number | null;
}

const SEARCH_EVERY_MS = 10_000;
const DEPTH_MAX = 8;
const { containersMax, cgroupsMax } = limits.agent;

/** @param root the directory with /sys. */
export function watchContainers(root: string, names: ContainerNames, warn: (message: string) => void): ContainerWatch {
  const hierarchy = findHierarchy(`${root}/sys/fs/cgroup`);
  // A system without cgroups has no containers.
  if (hierarchy === null) return { usage: () => [] };
  const { cpuRoot, cpuFile, cpuSeconds, memoryRoot, memoryFile, cache } = hierarchy;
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
        { path, cgroup, reportedFrom, last: null, ...previous.get(path), cacheBytes: null },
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
    const cacheBytes = (container.cacheBytes ??=
      parseStatValue(readText(`${memoryRoot}${path}/memory.stat`), cache) || 0);
    const seconds = cpuSeconds(readText(`${cpuRoot}${path}/${cpuFile}`));
    container.last = { seconds, at: now };
    // When a container is restarted, its CPU time starts again from 0.
    const cpus =
      last === null || seconds < last.seconds ? Number.NaN : (seconds - last.seconds) / ((now - last.at) / 1_000);
    return {
      cpus,
      memoryBytes: Math.max(0, Number.parseInt(readText(`${memoryRoot}${path}/${memoryFile}`), 10) - cacheBytes),
    };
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

function findHierarchy(mount: string): Hierarchy | null {
  if (existsSync(`${mount}/cgroup.controllers`))
    return {
      cpuRoot: mount,
      memoryRoot: mount,
      cpuFile: 'cpu.stat',
      cpuSeconds: (text) => parseStatValue(text, 'usage_usec') / 1e6,
      memoryFile: 'memory.current',
      cache: 'inactive_file',
    };
  if (!existsSync(`${mount}/cpuacct`)) return null;
  return {
    cpuRoot: `${mount}/cpuacct`,
    memoryRoot: `${mount}/memory`,
    cpuFile: 'cpuacct.usage',
    cpuSeconds: (text) => Number.parseInt(text, 10) / 1e9,
    memoryFile: 'memory.usage_in_bytes',
    cache: 'total_inactive_file',
  };
}

/** All containers, sorted by path. Skips cgroups inside of containers. */
function findContainers(cpuRoot: string): { readonly path: string; readonly cgroup: ContainerCgroup }[] {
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
