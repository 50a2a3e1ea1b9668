// The real log store on a simulated disk.
import { openLog } from '../../../../src/actors/base/stores/log/create-log-store.ts';
import { crc32c } from '../../../../src/core/base/crc32c.ts';
import type { Random } from '../../../../src/streams/random.ts';
import { payloadsOfGroup } from './group-payloads.ts';
import { createLatency } from './latency.ts';
import { loseEnd } from './lost-end.ts';
import type { DiskOptions } from '../options.ts';
import { createSimDisk } from './sim-disk.ts';
import { createDiskTroubles, type SimStore } from './store.ts';

/** Small, so that some batches of a run fit into the preallocated space and others do not. */
const PREALLOCATE_BYTES = 4096;

export function createLogOverDisk(random: Random, options: DiskOptions): SimStore {
  const latency = createLatency(random.fork('latency'), options);
  const disk = createSimDisk(random.fork('crashes'), latency);
  const troubles = createDiskTroubles(disk, latency);
  const { segmentBytes, cacheBytes } = options;
  let losses = 0;
  let lives = 0;
  return {
    open: (clock, failed, warn) =>
      openLog({
        disk: disk.mount(clock),
        directory: '/log',
        clock,
        random: random.fork(`store ${++lives}`),
        crc32c,
        warn,
        failed,
        options: { segmentBytes, cacheBytes, preallocateBytes: PREALLOCATE_BYTES },
      }),
    watch(reached) {
      disk.faults.reached = reached;
    },
    crash() {
      troubles.crashed();
      disk.crash();
    },
    wipe: disk.wipe,
    copy() {
      const image = disk.image();
      return () => disk.restore(image);
    },
    inject: troubles.inject,
    lift: troubles.lift,
    corrupt: (group) =>
      disk.corrupt('/log/0', ...(group === null ? [] : [(segment: Uint8Array) => payloadsOfGroup(segment, group)])),
    loseEnd(kill) {
      // The host keeps running, so the page cache reaches the disk.
      disk.flush();
      kill();
      loseEnd(disk, '/log', random.fork(`lost end ${++losses}`));
      return true;
    },
    tear(die) {
      disk.faults.tearing = die;
    },
    stabilize: troubles.stabilize,
  };
}
