// Writes the new records of a queue (queue.ts) to its last segment, and begins a new one when that is full. While the disk refuses
// writes, the records go to segments in memory.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { type Position, withHeader } from './queue-files.ts';
import { type QueueSegments, type Segment, segmentOf } from './queue-segments.ts';
import type { SegmentSyncs } from './queue-syncs.ts';
import type { QueuePorts } from './queue.ts';

interface QueueWriter {
  /** @param mayUseDisk false keeps the record in memory. */
  write(record: Uint8Array, rows: number, newestMs: Millis, mayUseDisk: boolean): void;
}

const SEGMENT_BYTES = 4 * 1024 * 1024;
const MEMORY_SEGMENT_BYTES = 1024 * 1024;
/** The time to wait after a failed write before the disk is tried again. */
const DISK_RETRY: Millis = 1_000;

export function createQueueWriter(ports: QueuePorts, segments: QueueSegments, syncs: SegmentSyncs): QueueWriter {
  const { disk, directory, clock, crc32c, warn } = ports;
  /** The time at which the disk last refused a write; null if the last write succeeded. */
  let refusedAt: Millis | null = null;

  function segmentOnDisk(): Segment {
    const last = segments.appendable();
    if (last !== undefined && last.stored !== null && last.end < SEGMENT_BYTES) return last;
    const first = segments.nextSequence();
    const path = `${directory}/${String(first).padStart(16, '0')}.q`;
    // A failed attempt may have left this file behind.
    if (disk.exists(path)) disk.remove(path);
    const segment = segmentOf(first, { path, file: disk.open(path, 'create') });
    disk.syncDirectory(directory);
    return { ...segment, isReusable: true };
  }

  function segmentInMemory(): Segment {
    const last = segments.appendable();
    if (last !== undefined && last.stored === null && last.end < MEMORY_SEGMENT_BYTES) return last;
    return segmentOf(segments.nextSequence(), null);
  }

  /** Returns false if the disk does not accept the record. */
  function writeToDisk(bytes: Uint8Array, place: Omit<Position, 'offset'>): boolean {
    if (refusedAt !== null && clock.monotonic() - refusedAt < DISK_RETRY) return false;
    let segment: Segment | null = null;
    try {
      segment = segmentOnDisk();
      segments.write(segment, bytes, place);
    } catch (error) {
      if (segment !== null) segments.discardIfNew(segment);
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

  return {
    write(record, rows, newestMs, mayUseDisk) {
      const bytes = withHeader(record, rows, newestMs, crc32c);
      const place = { length: record.length, rows, newestMs };
      if (!mayUseDisk || !writeToDisk(bytes, place)) segments.write(segmentInMemory(), bytes, place);
    },
  };
}
