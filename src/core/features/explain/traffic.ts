// Finds who is behind the traffic of one disk, or the growth of one file system. The kernel's figures for units and containers are sums over
// all disks, so only the amounts tie them to one.
import type { Change } from './change.ts';
import { trafficOf } from './sentences.ts';

export const SPACE = 'system.filesystem.usage';
const MOUNTPOINT = 'system.filesystem.mountpoint';

const riseOf = ({ before, during }: Change): number => during - before;
const sumOf = (changes: readonly Change[]): number => changes.reduce((sum, one) => sum + riseOf(one), 0);
const trafficIn = (changes: readonly Change[], direction: string, of: 'place' | 'device' | 'host'): Change[] =>
  changes.filter((one) => riseOf(one) > 0 && trafficOf(one)?.direction === direction && trafficOf(one)?.of === of);

/** The units and containers whose further traffic is too much to have gone to the other disks. */
export function usersOfDisk(changes: readonly Change[], isOwn: (change: Change) => boolean): Change[] {
  return ['read', 'write'].flatMap((direction) => {
    const devices = trafficIn(changes, direction, 'device');
    const totals = trafficIn(changes, direction, 'host');
    const own = sumOf(devices.filter(isOwn));
    // The sum of the devices counts stacked ones twice.
    const elsewhere = sumOf(totals.length > 0 ? totals : devices) - own;
    return trafficIn(changes, direction, 'place').filter((one) => own > 0 && riseOf(one) > 2 * elsewhere);
  });
}

/** The units and containers that have written about as much as a file system has grown, if it is on a disk and no other has grown. */
export function writersOf(changes: readonly Change[], mountpoints: readonly string[], seconds: number): Change[] {
  const [grown, ...others] = changes.filter(
    (one) =>
      one.metric === SPACE &&
      one.labels['system.filesystem.state'] === 'used' &&
      riseOf(one) > 0 &&
      (one.labels['system.device']?.startsWith('/dev/') === true || one.labels['system.filesystem.type'] === 'zfs'),
  );
  if (grown === undefined || others.length > 0 || !mountpoints.includes(grown.labels[MOUNTPOINT] ?? '')) return [];
  // The mean of an even growth is half of its total.
  return trafficIn(changes, 'write', 'place').filter((one) => {
    const times = (riseOf(one) * seconds) / riseOf(grown);
    return times >= 0.5 && times <= 4;
  });
}
