// Reads how near a cgroup is to its limits on tasks and memory: TasksMax, MemoryHigh and MemoryMax of a unit.
import { parseStatValue } from '../../../../core/data/linux/linux-containers.ts';
import { readNumber, readText } from '../host/files.ts';
import { TASKS_MIN } from './process-limits.ts';

/** Version 1 writes "no limit" as a huge number. */
const BYTES_MAX = 2 ** 60;
/** With the default TasksMax, most units are far below this share. */
const NEAR = 0.5;

export interface TaskUse {
  readonly share: number;
  /** The forks that the kernel has refused; NaN if they were not read. */
  readonly refused: number;
}

/** The share is 1 if a fork has been refused since `before`: a program may drop its workers after that, and try again. */
export function readTaskUse(directory: string, before: TaskUse | undefined): TaskUse {
  const max = readNumber(`${directory}/pids.max`);
  if (!(max >= TASKS_MIN)) return { share: 0, refused: Number.NaN };
  const refused = parseStatValue(readText(`${directory}/pids.events`), 'max');
  const share = refused > (before?.refused ?? Number.NaN) ? 1 : readNumber(`${directory}/pids.current`) / max;
  return { share, refused };
}

/** The cache of files does not count. It fills any limit, and the kernel drops it when needed. */
export function readMemoryShare(directory: string, isVersion1: boolean): number {
  const number = (file: string) => readNumber(`${directory}/memory.${file}`);
  const max = Math.min(...(isVersion1 ? ['limit_in_bytes'] : ['max', 'high']).map((file) => number(file) || BYTES_MAX));
  if (max >= BYTES_MAX) return 0;
  const used = number(isVersion1 ? 'usage_in_bytes' : 'current');
  if (!(used >= NEAR * max)) return 0;
  const stat = readText(`${directory}/memory.stat`);
  const bytesOf = (name: string) => parseStatValue(stat, isVersion1 ? `total_${name}` : name) || 0;
  return Math.max(0, used - bytesOf('active_file') - bytesOf('inactive_file') - bytesOf('slab_reclaimable')) / max;
}
