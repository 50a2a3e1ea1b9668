// Reads the chunks of a snapshot and checks their checksums. An open file can be read even if it is renamed or removed meanwhile.
import { assert } from '../../../../core/base/assert.ts';
import { VedetteError } from '../../../../core/base/errors.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { decodeFrame, END_BYTES, FRAME_BYTES } from '../../../../core/data/cluster/snapshot-format.ts';
import type { Disk } from '../disk/disk.ts';
import type { StoredSnapshot } from './snapshots.ts';

export interface Chunk {
  readonly payload: Uint8Array;
  readonly crc: number;
}

export interface SnapshotReader {
  /** Reads a chunk by its number, from 0. The error is DATA_LOSS if the chunk is damaged. */
  read(number: number, done: (error: VedetteError | null, chunk: Chunk | null) => void): void;
  /** Like `read`, but blocks; for use during the start. @throws VedetteError DATA_LOSS. */
  readSync(number: number): Chunk;
  /** After this no callback is called. */
  close(): void;
}

/** @throws VedetteError FAILED_PRECONDITION if the file does not exist any more. */
export function createSnapshotReader(disk: Disk, snapshot: StoredSnapshot, crc32c: Crc32c): SnapshotReader {
  const { path, offsets, bytes } = snapshot;
  const file = disk.open(path, 'read');
  let reading = 0;
  let closed = false;

  function extentOf(number: number): { readonly from: number; readonly length: number } {
    const from = offsets[number];
    assert(from !== undefined, () => `${path} has ${offsets.length} chunks: there is no chunk ${number}`);
    return { from, length: (offsets[number + 1] ?? bytes - END_BYTES) - from };
  }

  function check(number: number, found: Uint8Array): Chunk | VedetteError {
    const frame = decodeFrame(found);
    const payload = found.subarray(FRAME_BYTES);
    if (frame?.bytes === payload.length && crc32c(payload) === frame.crc) return { payload, crc: frame.crc };
    return new VedetteError('DATA_LOSS', `${path}: chunk ${number} has a wrong checksum`);
  }

  return {
    read(number, done) {
      const { from, length } = extentOf(number);
      reading++;
      file.read(from, length, (error, found) => {
        reading--;
        if (closed) {
          if (reading === 0) file.close();
          return;
        }
        const chunk = error === null ? check(number, found) : dataLoss(path, number, error);
        if (chunk instanceof VedetteError) done(chunk, null);
        else done(null, chunk);
      });
    },
    readSync(number) {
      const { from, length } = extentOf(number);
      const chunk = check(number, file.readSync(from, length));
      if (chunk instanceof VedetteError) throw chunk;
      return chunk;
    },
    close() {
      if (closed) return;
      closed = true;
      if (reading === 0) file.close();
    },
  };
}

function dataLoss(path: string, number: number, cause: Error): VedetteError {
  return new VedetteError('DATA_LOSS', `${path}: chunk ${number} cannot be read: ${cause.message}`, { cause });
}
