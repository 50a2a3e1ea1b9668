// Finds the ext4 file systems that have had an error. Linux 6.12 to 6.14 refuses writes after one, but the mount still says `rw`.
//
// The disk keeps its count of errors until e2fsck clears it, for years if need be. So only an error since the boot counts.
import { basename } from 'node:path';
import type { Millis } from '../../../../core/base/ids.ts';
import type { ListedMount } from '../../../../core/data/linux/mounts.ts';
import { namesIn, readNumber, readText, readWord } from './files.ts';
import { readEvery, SLOW_MS } from './less-often.ts';

/** `damaged`: it is mounted with `errors=continue`, so writes go on. */
export type Ext4State = 'old errors' | 'damaged' | 'read-only';

/** The uptime is read a moment after the error, but the clock may have been set back since. */
const CLOCK_SLACK_SECONDS = 60;

/** The result is null for a file system without errors, and for other types. */
export function watchExt4Errors(
  root: string,
): (now: Millis, mount: Pick<ListedMount, 'filesystem' | 'device'>) => Ext4State | null {
  const directory = `${root}/sys/fs/ext4`;
  /** The least count that each mounted disk has had. A rise shows an error even if the clock is wrong. */
  let leastCounts = new Map<string, number>();

  function isSinceBoot(seconds: number): boolean {
    const boot = Number(/^btime (\d+)/m.exec(readText(`${root}/proc/stat`))?.[1]);
    return seconds >= boot && seconds <= boot + readNumber(`${root}/proc/uptime`) + CLOCK_SLACK_SECONDS;
  }

  const read = readEvery(SLOW_MS, () => {
    const before = leastCounts;
    leastCounts = new Map();
    /** By the kernel's name of the disk, and by its number. A mount may call it `/dev/root` or `/dev/mapper/data`. */
    const states = new Map<string, Ext4State>();
    for (const name of namesIn(directory)) {
      const count = readNumber(`${directory}/${name}/errors_count`);
      if (Number.isNaN(count)) continue;
      const least = Math.min(count, before.get(name) ?? count);
      leastCounts.set(name, least);
      if (count === 0) continue;
      const isNew = count > least || isSinceBoot(readNumber(`${directory}/${name}/last_error_time`));
      const goesOn = /^errors=continue$/m.test(readText(`${root}/proc/fs/ext4/${name}/options`));
      const state = isNew ? (goesOn ? 'damaged' : 'read-only') : 'old errors';
      states.set(name, state).set(readWord(`${root}/sys/class/block/${name}/dev`) || name, state);
    }
    return states;
  });

  return (now, { filesystem, device }) => {
    const states = read(now);
    if (states.size === 0 || !device.startsWith('/dev/')) return null;
    return states.get(filesystem) ?? states.get(basename(device)) ?? null;
  };
}
