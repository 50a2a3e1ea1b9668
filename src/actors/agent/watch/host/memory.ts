// Reads the memory of the host, or of the container in which the agent runs.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import { parseStatValue } from '../../../../core/data/linux/linux-containers.ts';
import { parseMeminfo } from '../../../../core/data/linux/linux-proc.ts';
import { type Arc, type Memory, memoryOf, memoryWithin, parseArcstats } from '../../../../core/data/linux/memory.ts';
import { readNumber, readText } from './files.ts';
import { readEvery } from './less-often.ts';

const CGROUP_FILES = [
  { limit: 'memory.max', usage: 'memory.current', stat: 'memory.stat', cache: 'inactive_file' },
  {
    limit: 'memory/memory.limit_in_bytes',
    usage: 'memory/memory.usage_in_bytes',
    stat: 'memory/memory.stat',
    cache: 'total_inactive_file',
  },
] as const;

const LOOK_EVERY_MS = 10_000;

/** @param viewer the process whose mounts count. */
export function watchMemory(
  root: string,
  viewer: 'self' | '1',
): (now: Millis) => { readonly memory: Memory; readonly arc: Arc | null } {
  const cgroup = `${root}/sys/fs/cgroup`;
  const arcstats = `${root}/proc/spl/kstat/zfs/arcstats`;
  // A container sees its own cgroup at the top. The top of a host has no limit, so one on the agent's service does not count.
  const files = CGROUP_FILES.find(({ limit }) => existsSync(`${cgroup}/${limit}`));
  const hasLxcfs = ['mountinfo', 'mounts'].some((name) =>
    / \/proc\/meminfo .*lxcfs/.test(readText(`${root}/proc/${viewer}/${name}`)),
  );
  const look = readEvery(LOOK_EVERY_MS, () => ({
    limit: files === undefined ? Number.NaN : readNumber(`${cgroup}/${files.limit}`),
    hasArc: !hasLxcfs && existsSync(arcstats),
  }));
  return (now) => {
    const { limit, hasArc } = look(now);
    const arc = hasArc ? parseArcstats(readText(arcstats)) : null;
    const memory = memoryOf(parseMeminfo(readText(`${root}/proc/meminfo`)), arc);
    if (files === undefined || hasLxcfs || !(limit < memory.total)) return { memory, arc };
    const usage = readNumber(`${cgroup}/${files.usage}`);
    const cache = parseStatValue(readText(`${cgroup}/${files.stat}`), files.cache) || 0;
    return { memory: memoryWithin({ limit, usage, cache }, memory), arc: null };
  };
}
