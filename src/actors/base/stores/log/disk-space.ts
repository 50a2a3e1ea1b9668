// Decides whether there is space for more proposals: by the size limit of the log, the free space on the disk, and failed writes. The
// free space is checked rarely. Every change is logged.
import type { Millis } from '../../../../core/base/ids.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';

export interface DiskSpace {
  readonly full: boolean;
  /** Reports whether the last write found space on the disk. */
  report(hasSpace: boolean): void;
}

export interface DiskSpacePorts {
  readonly clock: Clock;
  readonly directory: string;
  /** The number of bytes that this process may still write. */
  readonly free: () => number;
  /** The reason why nothing at all can be written; null if there is none. */
  readonly obstacle: () => string | null;
  /** The size of the log. */
  readonly bytes: () => number;
  readonly warn: (message: string) => void;
  readonly limits: { readonly bytesMax: number; readonly reserveBytes: number; readonly freeCheckMs: Millis };
}

export function createDiskSpace(ports: DiskSpacePorts): DiskSpace {
  const { clock, directory, free, obstacle, bytes, warn, limits } = ports;
  let checkedAt = Number.NEGATIVE_INFINITY;
  let diskFull = false;
  /** The reason why there is no space; null if there is. */
  let reason: string | null = null;

  function findReason(): string | null {
    if (obstacle() !== null) return obstacle();
    if (diskFull) return `the disk of ${directory} is full`;
    if (bytes() >= limits.bytesMax)
      return `the log in ${directory} has reached its limit of ${sizeText(limits.bytesMax)}`;
    try {
      if (free() < limits.reserveBytes)
        return `less than ${sizeText(limits.reserveBytes)} of disk space is left for ${directory}`;
    } catch {
      // The free space is unknown. If the disk is full, the next write will show it.
    }
    return null;
  }

  function check(): void {
    checkedAt = clock.monotonic();
    const current = findReason();
    if (current !== null && reason === null) warn(`${current}: writes are refused until there is space`);
    if (current === null && reason !== null) warn(`there is disk space for ${directory} again: writes are accepted`);
    reason = current;
  }

  return {
    get full() {
      if (clock.monotonic() - checkedAt >= limits.freeCheckMs) check();
      return reason !== null;
    },
    report(hasSpace) {
      if (diskFull === !hasSpace) return;
      diskFull = !hasSpace;
      check();
    },
  };
}
