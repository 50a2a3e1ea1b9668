// The agent's queue on disk. It has the records (encoded rows) that no broker has acknowledged yet, oldest first. Its age and size are limited.
//
//   append ─▶ queue-limits.ts drops what is too old or too much
//          └▶ queue-writer.ts chooses disk or memory ─▶ queue-segments.ts ◀─ readFrom, ackThrough
//
// queue-files.ts has the formats, and queue-tails.ts keeps the newest records off the disk.
//
// Invariants
//   1. A record on disk survives a crash of the process at once (it is in the page cache), and a loss of power after five seconds.
//      A record is removed only when it was acknowledged, or at a limit; then its rows are counted as dropped.
//   2. Each record has a sequence: a running number from 1. After a restart, the numbers continue from what is on disk.
//   3. A record is valid only if its checksum, which covers the header, too, is right. Records are never empty, so zeros that a loss of
//      power left behind are not taken for records.
//   4. While the disk accepts no writes, rows are kept in memory, in the same order and with a limit of their own. A host must keep
//      reporting when its disk is full.
//   5. The acknowledged position is saved without a sync. After a crash some records are sent again, and the brokers ignore them.
//   6. A jump in the times of the records does not make earlier ones too old (core/base/trusted-time.ts).
//   7. While the brokers keep up, no record reaches the disk itself: a file whose records are all acknowledged is emptied, and used again.
//      It keeps its name, so its records have lower sequences on disk than in memory. The saved position counts as the disk does. Once that
//      lies in a file, the file is not used again, because its new records would count as acknowledged.
import { assert } from '../../../../core/base/assert.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Disk } from '../disk/disk.ts';
import { openQueueFiles } from './queue-files.ts';
import { createQueueLimits } from './queue-limits.ts';
import type { QueueLosses } from './queue-losses.ts';
import { QueueSegments } from './queue-segments.ts';
import { createSegmentSyncs } from './queue-syncs.ts';
import { createQueueWriter } from './queue-writer.ts';

export interface QueuedRecord {
  readonly sequence: number;
  readonly record: Uint8Array;
  readonly rows: number;
}

export interface SampleQueue {
  /**
   * Adds a record. It is kept in memory if the disk does not accept it.
   * @param newestMs the time of its newest row, for the age limit.
   * @param durable false if the schema of its rows is not on disk (agent/schema-table.ts). The record is then kept in memory, too.
   */
  append(record: Uint8Array, rows: number, newestMs: Millis, durable?: boolean): void;
  /** Returns records from `sequence` on, oldest first: about `maxBytes`, but at least one if there is any. */
  readFrom(sequence: number, maxBytes: number): readonly QueuedRecord[];
  ackThrough(sequence: number): void;
  /** Calls `listener` whenever records are synced, so that it can sync what they refer to. */
  whenSyncing?(listener: () => void): void;
  /** This record cannot be used. Its file is set aside when it leaves the queue. */
  markDamaged(sequence: number): void;
  /** Leaves the records on disk for a later start, and freezes the queue. Call it before the queue is used. */
  leaveFiles(): void;
  /** True if the queue changes no file, and keeps new records in memory (queue-files.ts). */
  readonly isFrozen: boolean;
  /** The sequence of the oldest record; equal to `nextSequence` if the queue is empty. */
  readonly firstSequence: number;
  readonly nextSequence: number;
  /** Rows removed by a limit since the process started. */
  readonly droppedRows: number;
  readonly losses?: Pick<QueueLosses, 'last'>;
  /** The size of the queue, on disk and in memory. */
  readonly bytes: number;
  close(): void;
}

export interface QueuePorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly clock: Clock;
  readonly crc32c: Crc32c;
  readonly warn: (message: string) => void;
  readonly limits: {
    readonly queueAgeMaxMs: Millis;
    readonly queueBytesMax: number;
    readonly queueMemoryBytesMax: number;
  };
}

/**
 * Give it a waiting disk (waiting-disk.ts), so that it also opens if its lock cannot be written.
 * @throws VedetteError if the directory is in use by another process.
 */
export function openQueue(ports: QueuePorts): SampleQueue {
  const lock = ports.disk.lock(`${ports.directory}/lock`);
  const files = openQueueFiles(ports, lock);
  const syncs = createSegmentSyncs(ports.clock, ports.warn);
  const segments = new QueueSegments(ports, files, syncs);
  syncs.listen(() => segments.savePosition());
  const writer = createQueueWriter(ports, segments, syncs);
  // The limits count the time from all records on disk, so the acknowledged ones are removed afterwards.
  const limits = createQueueLimits(ports, segments);
  segments.removeAcked();

  return {
    append(record, rows, newestMs, durable = true) {
      assert(record.length > 0, 'a record must not be empty');
      limits.enforce(newestMs);
      writer.write(record, rows, newestMs, durable && !files.isFrozen);
    },
    readFrom: (sequence, maxBytes) => segments.readFrom(sequence, maxBytes),
    ackThrough: (sequence) => segments.ackThrough(sequence),
    whenSyncing: syncs.listen,
    markDamaged: (sequence) => segments.markDamaged(sequence),
    leaveFiles: () => segments.leaveFiles(),
    get isFrozen() {
      return files.isFrozen;
    },
    get firstSequence() {
      return segments.firstSequence();
    },
    get nextSequence() {
      return segments.nextSequence();
    },
    losses: segments.losses,
    get droppedRows() {
      return segments.losses.rows;
    },
    get bytes() {
      return segments.totalBytes();
    },
    close() {
      segments.close();
      lock.release();
    },
  };
}
