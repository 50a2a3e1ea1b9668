// The agent's queue on disk. It has the records (encoded rows) that no broker has acknowledged yet, oldest first. Its age and size are limited.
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
import { describeError } from '../../../../core/base/errors.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import {
  advanceTrusted,
  isAheadOf,
  rangeBetween,
  trustedAt,
  type TrustedTime,
} from '../../../../core/base/trusted-time.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';
import { createMemoryFile } from '../disk/memory-file.ts';
import { HEADER_BYTES, openQueueFiles, type Position, setAside, withHeader } from './queue-files.ts';
import { QueueLosses } from './queue-losses.ts';
import { createSegmentSyncs, type SegmentSyncs, type StoredFile } from './queue-syncs.ts';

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

const SEGMENT_BYTES = 4 * 1024 * 1024;
const MEMORY_SEGMENT_BYTES = 1024 * 1024;
/** The time to wait after a failed write before the disk is tried again. */
const DISK_RETRY: Millis = 1_000;

interface Segment {
  first: number;
  /** The sequence of its first record on disk. */
  readonly name: number;
  /** True if this process has created the file, and the saved position lies before it. */
  isReusable: boolean;
  /** Null if the segment is in memory. */
  readonly stored: StoredFile | null;
  readonly bytes: Pick<DiskFile, 'readSync' | 'writeSync'>;
  readonly places: Position[];
  end: number;
  /** Nothing is added to the file any more, and it is set aside instead of removed. */
  isDamaged: boolean;
}

function segmentOf(first: number, stored: Segment['stored']): Segment {
  const bytes = stored?.file ?? createMemoryFile();
  return { first, name: first, isReusable: false, stored, bytes, places: [], end: 0, isDamaged: false };
}

/** Lets a segment begin again with this sequence. Returns false if it cannot be used again (invariant 7). */
function empty(segment: Segment, first: number, syncs: SegmentSyncs): boolean {
  if (!segment.isReusable || segment.isDamaged || segment.stored === null) return false;
  try {
    segment.stored.file.truncateSync(0);
  } catch {
    return false;
  }
  syncs.cancel(segment.stored);
  segment.first = first;
  segment.end = segment.places.length = 0;
  return true;
}

/** Counts the time that the records show, without their jumps. Null if there are no records. */
function countedFrom(segments: readonly Segment[]): TrustedTime | null {
  let time: TrustedTime | null = null;
  let lastMs = Number.POSITIVE_INFINITY;
  for (const { newestMs } of segments.flatMap(({ places }) => places)) {
    const elapsedMs = isAheadOf(newestMs, lastMs) ? 0 : Math.max(0, newestMs - lastMs);
    time = advanceTrusted(time ?? trustedAt(newestMs), newestMs, elapsedMs);
    lastMs = newestMs;
  }
  return time;
}

/**
 * Give it a waiting disk (waiting-disk.ts), so that it also opens if its lock cannot be written.
 * @throws VedetteError if the directory is in use by another process.
 */
export function openQueue(ports: QueuePorts): SampleQueue {
  const { disk, directory, clock, crc32c, warn } = ports;
  const lock = disk.lock(`${directory}/lock`);
  const files = openQueueFiles(ports, lock);
  const segments = files.segments.map(({ path, file, ...rest }) => ({
    ...segmentOf(rest.first, { path, file }),
    ...rest,
  }));
  let acked = files.acked.found;
  let next = Math.max(acked + 1, ...segments.map((segment) => segment.first + segment.places.length));
  const losses = new QueueLosses(files.damage, warn);
  let saved = acked;
  const syncs = createSegmentSyncs(clock, warn);
  syncs.listen(savePosition);
  /** The time at which the disk last refused a write; null if the last write succeeded. */
  let refusedAt: Millis | null = null;
  let time = countedFrom(segments);
  let countedAt = clock.monotonic();
  dropAcked();

  function remove(segment: Segment): void {
    syncs.close(segment.stored);
    if (segment.stored === null || files.isFrozen) return;
    if (segment.isDamaged) return setAside(ports, segment.stored.path);
    try {
      disk.remove(segment.stored.path);
    } catch (error) {
      warn(describeError(error));
    }
  }

  function dropAcked(): void {
    for (let oldest = segments[0]; oldest && oldest.first + oldest.places.length - 1 <= acked; oldest = segments[0]) {
      if (segments.length === 1 && !files.isFrozen && empty(oldest, next, syncs)) return;
      segments.shift();
      remove(oldest);
    }
  }

  function savePosition(): void {
    const [oldest] = segments;
    if (oldest !== undefined && acked >= oldest.first) oldest.isReusable = false;
    const position = acked - (oldest === undefined ? 0 : oldest.first - oldest.name);
    if (position > saved && !files.isFrozen) files.acked.save((saved = position));
  }

  const firstSequence = () => Math.min(next, Math.max(acked + 1, segments[0]?.first ?? next));
  const totalBytes = () => segments.reduce((total, { end }) => total + end, 0);

  /** Drops a segment because of a limit, or because it cannot be read. */
  function drop(at: number, reason: string): void {
    const [segment] = segments.splice(at, 1);
    if (segment === undefined) return;
    const lostRows = segment.places.reduce((rows, place, n) => rows + (segment.first + n > acked ? place.rows : 0), 0);
    losses.add(lostRows, reason);
    remove(segment);
  }

  /** Drops the oldest segments until the queue is within its limits. The last one stays. */
  function enforceLimits(now: Millis): void {
    const { queueAgeMaxMs, queueBytesMax, queueMemoryBytesMax } = ports.limits;
    for (;;) {
      const places = segments[0]?.places ?? [];
      if (places.length === 0 || segments.length === 1) break;
      // The last record is not the newest one if the clock was set back.
      const tooOld = places.findLast(({ newestMs }) => now - newestMs <= queueAgeMaxMs) === undefined;
      if (!tooOld && totalBytes() <= queueBytesMax) break;
      drop(0, tooOld ? 'they are too old' : 'the queue is full');
    }
    const inMemory = () => segments.reduce((total, { stored, end }) => total + (stored === null ? end : 0), 0);
    while (inMemory() > queueMemoryBytesMax) {
      const oldest = segments.findIndex(({ stored }) => stored === null);
      if (oldest === segments.length - 1) break;
      drop(oldest, 'the disk accepts no writes, and the queue in memory is full');
    }
  }

  /** The last segment, if the next record may be added to it. */
  function openSegment(): Segment | undefined {
    const last = segments.at(-1);
    return last !== undefined && !last.isDamaged && last.first + last.places.length === next ? last : undefined;
  }

  function segmentOnDisk(): Segment {
    const last = openSegment();
    if (last !== undefined && last.stored !== null && last.end < SEGMENT_BYTES) return last;
    const path = `${directory}/${String(next).padStart(16, '0')}.q`;
    // A failed attempt may have left this file behind.
    if (disk.exists(path)) disk.remove(path);
    const segment = segmentOf(next, { path, file: disk.open(path, 'create') });
    disk.syncDirectory(directory);
    return { ...segment, isReusable: true };
  }

  function segmentInMemory(): Segment {
    const last = openSegment();
    if (last !== undefined && last.stored === null && last.end < MEMORY_SEGMENT_BYTES) return last;
    return segmentOf(next, null);
  }

  /** Returns false if the disk does not accept the record. */
  function writeToDisk(bytes: Uint8Array, place: Omit<Position, 'offset'>): boolean {
    if (refusedAt !== null && clock.monotonic() - refusedAt < DISK_RETRY) return false;
    let segment: Segment | null = null;
    try {
      segment = segmentOnDisk();
      write(segment, bytes, place);
    } catch (error) {
      if (segment !== null && segment !== segments.at(-1)) remove(segment);
      if (refusedAt === null)
        warn(`cannot write to the queue on disk, so rows are kept in memory: ${describeError(error)}`);
      refusedAt = clock.monotonic();
      return false;
    }
    if (refusedAt !== null) warn('the queue on disk accepts rows again');
    refusedAt = null;
    syncs.add(segment.stored);
    return true;
  }

  function write(segment: Segment, bytes: Uint8Array, place: Omit<Position, 'offset'>): void {
    segment.bytes.writeSync(bytes, segment.end);
    // An empty file before others would keep the limits from being enforced.
    if (segment !== segments.at(-1) && segments.at(-1)?.places.length === 0) segments.splice(-1).forEach(remove);
    if (segment !== segments.at(-1)) segments.push(segment);
    segment.places.push({ ...place, offset: segment.end + HEADER_BYTES });
    segment.end += bytes.length;
    next++;
  }

  /** Returns null, and drops the segment, if its file has been damaged since it was written. */
  function read(segment: Segment, { offset, length }: Position): Uint8Array | null {
    try {
      const bytes = segment.bytes.readSync(offset - HEADER_BYTES, HEADER_BYTES + length);
      const crc = bytes.length < 4 ? null : new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
      if (crc32c(bytes.subarray(4)) !== crc) throw new Error('another process has changed it, or the disk has');
      return bytes.subarray(HEADER_BYTES);
    } catch (error) {
      segment.isDamaged = true;
      drop(segments.indexOf(segment), `${segment.stored?.path} cannot be read: ${describeError(error)}`);
      return null;
    }
  }

  return {
    append(record, rows, newestMs, durable = true) {
      assert(record.length > 0, 'a record must not be empty');
      const at = clock.monotonic();
      time = advanceTrusted(time ?? trustedAt(newestMs), newestMs, time === null ? 0 : at - countedAt);
      countedAt = at;
      enforceLimits(rangeBetween(time, newestMs).earliestMs);
      const bytes = withHeader(record, rows, newestMs, crc32c);
      const place = { length: record.length, rows, newestMs };
      if (!durable || files.isFrozen || !writeToDisk(bytes, place)) write(segmentInMemory(), bytes, place);
    },
    readFrom(sequence, maxBytes) {
      const records: QueuedRecord[] = [];
      let bytes = 0;
      for (const segment of segments.slice()) {
        if (segment.first + segment.places.length <= sequence) continue;
        for (let at = Math.max(0, sequence - segment.first); at < segment.places.length; at++) {
          const place = segment.places[at];
          if (place === undefined || segment.first + at <= acked) continue;
          if (records.length > 0 && bytes + place.length > maxBytes) return records;
          const record = read(segment, place);
          if (record === null) break;
          records.push({ sequence: segment.first + at, record, rows: place.rows });
          bytes += place.length;
        }
      }
      return records;
    },
    ackThrough(sequence) {
      if (sequence <= acked) return;
      acked = Math.min(sequence, next - 1);
      dropAcked();
      if (segments[0]?.isReusable !== true) savePosition();
    },
    whenSyncing: syncs.listen,
    markDamaged(sequence) {
      const segment = segments.findLast(({ first }) => first <= sequence);
      if (segment !== undefined) segment.isDamaged = true;
    },
    leaveFiles() {
      files.isFrozen = true;
      for (const { stored } of segments.splice(0)) syncs.close(stored);
    },
    get isFrozen() {
      return files.isFrozen;
    },
    get firstSequence() {
      return firstSequence();
    },
    get nextSequence() {
      return next;
    },
    losses,
    get droppedRows() {
      return losses.rows;
    },
    get bytes() {
      return totalBytes();
    },
    close() {
      savePosition();
      for (const { stored } of segments) syncs.close(stored);
      files.acked.close();
      lock.release();
    },
  };
}
