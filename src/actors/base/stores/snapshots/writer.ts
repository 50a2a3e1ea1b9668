// Writes one snapshot, chunk by chunk, to a temporary file, and renames the file when it is complete.
//
//   add ─▶ written ─▶ add ─▶ … (with a sync every SYNC_BYTES, so that the last sync is short) ─▶ finish ─▶ end record ─▶ sync ─▶ rename
import { assert } from '../../../../core/base/assert.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { encodeEnd, encodeFrame, encodePreamble, END_BYTES } from '../../../../core/data/cluster/snapshot-format.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';
import type { Saved, SnapshotMeta, StoredSnapshot } from './snapshots.ts';
import { encodeHeader } from './header.ts';

export interface SnapshotWriter {
  readonly meta: SnapshotMeta;
  /** The number of chunks added so far. */
  chunks(): number;
  /** Adds a chunk; one at a time. `done(false)` means that writing has failed and that no more chunks are accepted. */
  add(chunk: Uint8Array, crc: number, done: (written: boolean) => void): void;
  /** Completes the snapshot. `done(null)` means that it could not be completed. */
  finish(done: Saved): void;
  /** Removes the unfinished snapshot. After this no `done` is called. */
  abandon(): void;
}

export interface SnapshotWriterPorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly path: string;
  /** A unique name for the file until it is complete. */
  readonly temporaryPath: string;
  readonly meta: SnapshotMeta;
  readonly crc32c: Crc32c;
  /** Must not throw. */
  readonly remove: (path: string) => void;
  /** Called when the snapshot is durable. */
  readonly finished: (stored: StoredSnapshot) => void;
  /** Called when the file has got its final name, although the writer was abandoned during the rename. */
  readonly renamedTooLate: () => void;
  /** Called when the writer has finished, failed, or was abandoned. */
  readonly ended: () => void;
  readonly failed: (error: Error, doing: 'writing' | 'syncing' | 'renaming') => void;
}

/** Bytes between two syncs. */
const SYNC_BYTES = 4 * 1024 * 1024;

/** If the file cannot be created, for example on a full disk, the first write reports that error. */
function createFile({ disk, clock, temporaryPath }: SnapshotWriterPorts): Pick<DiskFile, 'write' | 'sync' | 'close'> {
  try {
    return disk.open(temporaryPath, 'create');
  } catch (error) {
    const fail = (done: (error: Error) => void): void => clock.defer(() => done(error as Error));
    return { write: (_chunks, _position, done) => fail(done), sync: fail, close() {} };
  }
}

export function createSnapshotWriter(ports: SnapshotWriterPorts): SnapshotWriter {
  const { disk, path, temporaryPath, meta, crc32c } = ports;
  const file = createFile(ports);
  const preamble = encodePreamble(encodeHeader(meta), crc32c);
  const offsets: number[] = [];
  let end = preamble.length;
  let synced = 0;
  let hasBegun = false;
  let framesCrc = 0;
  let isBusy = false;
  let ended = false;
  let abandoned = false;

  function remove(): void {
    file.close();
    if (disk.exists(temporaryPath)) ports.remove(temporaryPath);
  }

  /** The callback of a disk operation: continues with `next`, unless the operation failed or the writer was abandoned. */
  const afterDisk =
    (doing: 'writing' | 'syncing', refused: () => void, next: () => void) =>
    (error: Error | null): void => {
      isBusy = false;
      if (abandoned) return remove();
      if (error === null) return next();
      ended = true;
      remove();
      ports.ended();
      ports.failed(error, doing);
      refused();
    };

  function write(pieces: readonly Uint8Array[], refused: () => void, next: () => void): void {
    isBusy = true;
    const isFirst = !hasBegun;
    hasBegun = true;
    file.write(isFirst ? [preamble, ...pieces] : pieces, isFirst ? 0 : end, afterDisk('writing', refused, next));
  }

  function sync(refused: () => void, next: () => void): void {
    isBusy = true;
    file.sync(afterDisk('syncing', refused, next));
  }

  return {
    meta,
    chunks: () => offsets.length,
    add(chunk, crc, done) {
      // The caller may not know yet that somebody else has abandoned the writer.
      if (abandoned) return;
      assert(!isBusy && !ended, 'chunks must be added one at a time, and not after the end');
      const frame = encodeFrame({ bytes: chunk.length, crc });
      offsets.push(end);
      framesCrc = crc32c(frame, framesCrc);
      const refused = () => done(false);
      write([frame, chunk], refused, () => {
        end += frame.length + chunk.length;
        if (end - synced < SYNC_BYTES) return done(true);
        sync(refused, () => {
          synced = end;
          done(true);
        });
      });
    },
    finish(done) {
      if (abandoned) return;
      assert(!isBusy && !ended, 'a snapshot can be finished only once, when no write is in progress');
      const refused = () => done(null);
      write([encodeEnd(offsets.length, framesCrc, crc32c)], refused, () =>
        sync(refused, () => {
          isBusy = true;
          disk.publish(temporaryPath, path, (error) => {
            isBusy = false;
            file.close();
            ended = true;
            ports.ended();
            if (abandoned) return disk.exists(temporaryPath) ? ports.remove(temporaryPath) : ports.renamedTooLate();
            if (error !== null) {
              ports.failed(error, 'renaming');
              return done(null);
            }
            const stored = { meta, path, bytes: end + END_BYTES, offsets };
            ports.finished(stored);
            done(stored);
          });
        }),
      );
    },
    abandon() {
      if (ended) return;
      ended = true;
      abandoned = true;
      if (!isBusy) remove();
      ports.ended();
    },
  };
}
