// Measures how much memory this process can still allocate: the free memory of the host, or less if the cgroup of the process has a limit.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseStatValue } from '../../../core/data/linux/linux-containers.ts';
import { parseMeminfo } from '../../../core/data/linux/linux-proc.ts';

interface Names {
  readonly limit: string;
  readonly usage: string;
  /** In memory.stat: files in the page cache that can be dropped. */
  readonly cache: string;
}

const V1: Names = { limit: 'memory.limit_in_bytes', usage: 'memory.usage_in_bytes', cache: 'total_inactive_file' };
const V2: Names = { limit: 'memory.max', usage: 'memory.current', cache: 'inactive_file' };

/** Without a limit, version 1 has a number near 2^63, and version 2 has `max`. */
const NO_LIMIT = 2 ** 62;

const read = (file: string): string => {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
};

/** The directories of this process's cgroup and of its parents, and the names of their files. */
function cgroupsOf(root: string): { readonly names: Names; readonly directories: readonly string[] } {
  const lines = read(`${root}/proc/self/cgroup`).split('\n');
  const v1 = lines.find((line) => line.split(':')[1]?.split(',').includes('memory'));
  const ownPath = (v1 ?? lines.find((line) => line.startsWith('0::')) ?? '').split(':').slice(2).join(':');
  const mount = v1 === undefined ? `${root}/sys/fs/cgroup` : `${root}/sys/fs/cgroup/memory`;
  const parts = ownPath.split('/').filter((part) => part !== '' && part !== '..');
  const directories = [...parts.keys(), parts.length].map((depth) => join(mount, ...parts.slice(0, depth)));
  return { names: v1 === undefined ? V2 : V1, directories: directories.filter(existsSync) };
}

/** @param root the root of the file system, for tests. @returns a function that reads the number of free bytes; Infinity if unknown. */
export function createFreeMemory(root = ''): () => number {
  const { names, directories } = cgroupsOf(root);
  return () => {
    const host = parseMeminfo(read(`${root}/proc/meminfo`)).get('MemAvailable');
    const freeInCgroups = directories.map((directory) => {
      const limit = Number.parseInt(read(join(directory, names.limit)), 10);
      if (!(limit < NO_LIMIT)) return Number.POSITIVE_INFINITY;
      const cache = parseStatValue(read(join(directory, 'memory.stat')), names.cache) || 0;
      return limit - Number.parseInt(read(join(directory, names.usage)), 10) + cache;
    });
    return Math.min(host ?? Number.POSITIVE_INFINITY, ...freeInCgroups);
  };
}
