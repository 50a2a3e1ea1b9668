// The simulated disk (sim/storage/sim-disk.ts), mounted for good: for a world, and for tests of one part. Only syncs take time, and there are
// no locks, so files can be opened again without closing them.
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createSimDisk, type SimDisk } from '../sim/storage/sim-disk.ts';

interface DiskClock {
  after(ms: Millis, act: () => void): unknown;
}

export interface MemoryDisk extends Disk, Pick<SimDisk, 'faults' | 'flush' | 'image' | 'restore'> {
  /** A loss of power that keeps the first `keptBytes` of the unsynced writes. */
  crash(keptBytes?: number): void;
  /** A loss of power that keeps random sectors and names. */
  crashAtRandom(): void;
  /** Syncs all files, and then changes a byte in one. */
  damage: SimDisk['damage'];
  size(path: string): number;
  copy(): MemoryDisk;
  /** The space that `free` reports. Writes do not change it. */
  freeBytes: number;
}

/** @param syncMs how long a sync takes. */
export function createMemoryDisk(
  clock: DiskClock,
  syncMs: Millis = 0,
  freeBytes = 2 ** 40,
  random: Random = createRandom('disk'),
): MemoryDisk {
  /** Operations do not end after a crash. */
  let crashes = 0;
  function after(ms: Millis, act: () => void): void {
    const before = crashes;
    clock.after(ms, () => before === crashes && act());
  }
  function crash(keptBytes?: number): void {
    crashes++;
    sim.crash(keptBytes);
  }
  const sim = createSimDisk(random, { wait: (_, done, kind) => after(kind === 'sync' ? syncMs : 0, done) });
  const deferring: Pick<Clock, 'defer'> = { defer: (run) => after(0, run) };
  const { faults, flush, image, restore } = sim;
  const disk: MemoryDisk = {
    ...sim.mount(deferring as Clock),
    faults,
    flush,
    image,
    restore,
    freeBytes,
    free: () => disk.freeBytes,
    lock: () => ({ release() {} }),
    crash: (keptBytes = 0) => crash(keptBytes),
    crashAtRandom: () => crash(),
    damage(path, position, change) {
      flush();
      sim.damage(path, position, change);
    },
    size: (path) => (sim.paths().includes(path) ? disk.open(path, 'read').size() : 0),
    copy() {
      const twin = createMemoryDisk(clock, syncMs, disk.freeBytes, random);
      twin.restore(image());
      return twin;
    },
  };
  return disk;
}
