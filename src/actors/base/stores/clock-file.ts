// The file `clock.json` in a broker's data directory. It has the time that the broker has counted (core/base/trusted-time.ts).
//
// It is overwritten in place, which also works on a full disk. If a write fails, the older count only makes retention wait.
import type { Millis } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import type { TrustedTime } from '../../../core/base/trusted-time.ts';
import type { Disk } from './disk/disk.ts';

export interface SavedTime extends TrustedTime {
  /** The wall clock when it was saved, which tells the next process for how long the broker was down. */
  readonly clockMs?: Millis;
}

export interface ClockFile {
  /** Null if the file is missing or damaged. */
  read(): SavedTime | null;
  /** Ignores errors. The log store reports a disk that fails. */
  write(time: SavedTime): void;
}

/** Contents are padded to this length, so that nothing is left of the previous ones. */
const FILE_BYTES = 128;

export function openClockFile(disk: Disk, directory: string): ClockFile {
  const path = `${directory}/clock.json`;
  let isWriting = false;
  return {
    read() {
      try {
        const file = disk.open(path, 'read');
        const bytes = file.readSync(0, FILE_BYTES);
        file.close();
        const saved: unknown = JSON.parse(new TextDecoder().decode(bytes));
        if (!isObject(saved)) return null;
        const { countedMs, leadMs, waitedMs, clockMs } = saved;
        const isValid = typeof countedMs === 'number' && typeof leadMs === 'number' && typeof waitedMs === 'number';
        return isValid ? { countedMs, leadMs, waitedMs, ...(typeof clockMs === 'number' && { clockMs }) } : null;
      } catch {
        return null;
      }
    },
    write(time) {
      if (isWriting) return;
      const text = JSON.stringify(time, (_, value: unknown) => (typeof value === 'number' ? Math.round(value) : value));
      try {
        const file = disk.open(path, disk.exists(path) ? 'readWrite' : 'create');
        isWriting = true;
        file.writeDurably([new TextEncoder().encode(`${text.padEnd(FILE_BYTES - 1)}\n`)], 0, () => {
          isWriting = false;
          file.close();
        });
      } catch {
        isWriting = false;
      }
    },
  };
}
