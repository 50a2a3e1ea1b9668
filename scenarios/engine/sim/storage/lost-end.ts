// Takes the end off a log, in the ways that leave a valid beginning.
import type { Random } from '../../../../src/streams/random.ts';
import type { SimDisk } from './sim-disk.ts';

/** `cut`: the last segment is shorter. `zeros`: its last bytes read as zeros. `gone`: it is missing. */
const losses = ['cut', 'zeros', 'gone'] as const;

/** The process must have ended. */
export function loseEnd(disk: SimDisk, directory: string, random: Random): void {
  const loss = losses[random.integer(0, losses.length - 1)];
  const path = disk.paths().findLast((name) => name.startsWith(`${directory}/`) && name.endsWith('.log'));
  if (path === undefined) return;
  disk.rewrite(path, (bytes) => {
    if (loss === 'gone') return null;
    const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
    const kept = Math.max(0, used - random.integer(1, random.next() < 0.5 ? 200 : 4_000));
    return loss === 'cut' ? bytes.subarray(0, kept) : bytes.fill(0, kept);
  });
}
