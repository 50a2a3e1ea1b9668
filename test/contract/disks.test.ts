// systems: linux
import { join } from 'node:path';
import { nativeWriteDurably } from '../../src/actors/base/stores/native-functions.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { createLatency } from '../../scenarios/engine/sim/storage/latency.ts';
import { createSimDisk } from '../../scenarios/engine/sim/storage/sim-disk.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { type DiskUnderTest, diskContract } from './disk-contract.ts';

function onSystem(native: typeof nativeWriteDurably): DiskUnderTest {
  const disk = createNodeDisk(native);
  return {
    file: () => disk.open(join(tempDirectory('disk'), 'file'), 'create'),
    full: () => disk.open('/dev/full', 'readWrite'),
    // This device does not support sync.
    unsyncable: () => disk.open('/dev/null', 'readWrite'),
    until,
  };
}

diskContract('node:fs', () => onSystem(null)).run();
if (nativeWriteDurably === null)
  process.stdout.write('# the combined native write and sync is not built, or not supported on this system\n');
else diskContract('native write and sync', () => onSystem(nativeWriteDurably)).run();

function virtualTime(clock = createVirtualClock()) {
  return {
    clock,
    until(what: string, condition: () => boolean) {
      while (!condition()) if (!clock.step()) throw new Error(`waited without success: ${what}`);
    },
  };
}

diskContract('simulated', () => {
  const { clock, until: turn } = virtualTime();
  const random = createRandom(1);
  const options = { store: 'log', segmentBytes: 0, cacheBytes: 0, syncMinMs: 1, syncMeanMs: 0 } as const;
  const sim = createSimDisk(random.fork('crashes'), createLatency(random.fork('latency'), options));
  const disk = sim.mount(clock);
  return {
    file: () => disk.open('/file', 'create'),
    full() {
      sim.faults.freeBytes = 100;
      return disk.open('/full', 'create');
    },
    unsyncable() {
      sim.faults.failSyncs = true;
      return disk.open('/failing', 'create');
    },
    until: turn,
  };
}).run();
