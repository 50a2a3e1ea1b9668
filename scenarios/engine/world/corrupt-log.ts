// Damages a broker's log at rest, as a failing disk does.
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import type { Random } from '../../../src/streams/random.ts';

/** Flips a bit in the newest segment that is not empty. The broker must be down. Returns false if there is nothing to damage. */
export function corruptLog(disk: Disk, directory: string, random: Random): boolean {
  const segments = disk.list(`${directory}/log`).filter((name) => name.endsWith('.log'));
  for (const name of segments.toReversed()) {
    const file = disk.open(`${directory}/log/${name}`, 'readWrite');
    try {
      const used = usedBytes(file.readSync(0, file.size()));
      if (used === 0) continue;
      const position = random.integer(Math.floor(used / 4), Math.floor(used / 2));
      const [byte = 0] = file.readSync(position, 1);
      file.writeSync(Uint8Array.of(byte ^ (1 << random.integer(0, 7))), position);
      file.syncSync();
      return true;
    } finally {
      file.close();
    }
  }
  return false;
}

/** The length without the preallocated zeros at the end of a segment. */
function usedBytes(bytes: Uint8Array): number {
  let used = bytes.length;
  while (used > 0 && bytes[used - 1] === 0) used--;
  return used;
}
