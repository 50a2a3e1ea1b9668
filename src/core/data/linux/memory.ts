// Computes how a host's memory is used. All numbers are bytes, and NaN if they are unknown.

export interface Memory {
  readonly total: number;
  /** The memory that programs can get without swapping. */
  readonly available: number;
  /** These four add up to the total. */
  readonly used: number;
  readonly buffers: number;
  readonly cached: number;
  readonly free: number;
  readonly swapUsed: number;
  readonly swapFree: number;
}

/** The cache of ZFS, and the size below which it does not shrink. */
export interface Arc {
  readonly size: number;
  readonly min: number;
}

/** The cgroup of the container in which the agent runs. */
export interface MemoryCgroup {
  readonly limit: number;
  readonly usage: number;
  /** Files that can be dropped from memory. */
  readonly cache: number;
}

const within = (max: number, value: number): number => Math.min(max, Math.max(0, value));

type Caches = Readonly<Record<'total' | 'available' | 'free' | 'buffers' | 'files' | 'slabs', number>>;

/**
 * lxcfs shows a container the `SReclaimable` of its host. Then it leaves no room for used memory, or the numbers have the form of lxcfs: no
 * buffers, and `MemAvailable` is exactly the free memory and the files.
 * @returns the caches that `MemAvailable` has room for; null if the slabs are the host's own.
 */
export function cachedInGuest({ total, available, free, buffers, files, slabs }: Caches): number | null {
  const isGuest =
    slabs > 0 && (free + buffers + files + slabs >= total || (buffers === 0 && available === free + files));
  return isGuest ? within(total - free - buffers, Number.isNaN(available) ? files : available - free - buffers) : null;
}

/** The kernel counts the ARC as used. One that is larger than the used memory belongs to the host of this container. */
export const shrinkableOf = ({ size, min }: Arc, taken: number): number =>
  size > taken ? 0 : Math.max(0, size - min) || 0;

/** lxcfs mixes numbers of the container with those of its host, so each part is limited to what the others leave. */
export function memoryOf(meminfo: ReadonlyMap<string, number>, arc: Arc | null = null): Memory {
  const bytes = (name: string, otherwise = Number.NaN) => meminfo.get(name) ?? otherwise;
  const total = bytes('MemTotal');
  const free = within(total, bytes('MemFree'));
  const buffers = within(total - free, bytes('Buffers', 0));
  const [files, slabs] = [bytes('Cached', 0), bytes('SReclaimable', 0)];
  const inGuest = cachedInGuest({ total, available: bytes('MemAvailable'), free, buffers, files, slabs });
  const caches = inGuest ?? files + slabs;
  const shrinkable = arc === null || inGuest !== null ? 0 : shrinkableOf(arc, total - free);
  const cached = within(total - free - buffers, caches + shrinkable);
  const swapFree = within(bytes('SwapTotal'), bytes('SwapFree'));
  return {
    total,
    available: within(total, bytes('MemAvailable', free + buffers + caches) + shrinkable),
    used: total - free - buffers - cached,
    buffers,
    cached,
    free,
    swapUsed: bytes('SwapTotal') - swapFree,
    swapFree,
  };
}

/** The memory of a container with a limit, whose /proc/meminfo is that of its host. */
export function memoryWithin({ limit, usage, cache }: MemoryCgroup, host: Memory): Memory {
  const free = within(limit, limit - usage);
  const cached = within(limit - free, cache);
  return { ...host, total: limit, available: free + cached, used: limit - free - cached, buffers: 0, cached, free };
}

/** /proc/spl/kstat/zfs/arcstats. Null without ZFS. */
export function parseArcstats(text: string): Arc | null {
  const [size, min] = [/^size +\d+ +(\d+)/m, /^c_min +\d+ +(\d+)/m].map((pattern) => pattern.exec(text)?.[1]);
  return size === undefined ? null : { size: Number(size), min: Number(min ?? 0) };
}
