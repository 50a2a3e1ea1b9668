// The file `end` beside the segments has the number of the last durable batch. A log that has lost its end looks like a shorter log, or like
// an interrupted write. Only a record outside of the segments tells them apart.
//
//   | batch number u32 | crc u32 |
//
// Invariants
//   1. The mark is written after the sync of its batch, so it is never ahead of a log that has lost nothing. Otherwise a loss of power in all
//      brokers would leave no voters.
//   2. It is written before the batch is acknowledged, but not synced, because that would double the cost of a commit. So it is exact while
//      the host keeps running, and may be behind after a loss of power.
//   3. A mark that is missing or damaged proves nothing, and a mark that cannot be written only stays behind.
import { crc32c } from '../../../../core/base/crc32c.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';

export interface EndMark {
  /** The mark when the log was opened; null if there was none. */
  readonly found: number | null;
  write(batch: number): void;
  close(): void;
}

const MARK_BYTES = 8;

function readEndMark(disk: Disk, directory: string): number | null {
  let file: DiskFile | null = null;
  try {
    file = disk.open(`${directory}/end`, 'read');
    const bytes = file.readSync(0, MARK_BYTES);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return view.getUint32(4, true) === crc32c(bytes.subarray(0, 4)) ? view.getUint32(0, true) : null;
  } catch {
    return null;
  } finally {
    file?.close();
  }
}

export function openEndMark(disk: Disk, directory: string): EndMark {
  const path = `${directory}/end`;
  const bytes = new Uint8Array(MARK_BYTES);
  const view = new DataView(bytes.buffer);
  let file: DiskFile | null = null;
  return {
    found: readEndMark(disk, directory),
    write(batch) {
      view.setUint32(0, batch, true);
      view.setUint32(4, crc32c(bytes, 0, 0, 4), true);
      try {
        file ??= disk.open(path, disk.exists(path) ? 'readWrite' : 'create');
        file.writeSync(bytes, 0);
      } catch {
        // Invariant 3. The writes to the segments report what is wrong with the disk.
      }
    },
    close: () => file?.close(),
  };
}
