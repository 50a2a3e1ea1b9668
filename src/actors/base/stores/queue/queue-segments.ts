// The segments of a queue, oldest first, and how far their records are acknowledged. A segment is a run of consecutive records, in one
// file or in memory. The numbered invariants are those of queue.ts.
import { describeError } from '../../../../core/base/errors.ts';
import type { DiskFile } from '../disk/disk.ts';
import { createMemoryFile } from '../disk/memory-file.ts';
import { HEADER_BYTES, type Position, type QueueFiles, setAside } from './queue-files.ts';
import { QueueLosses } from './queue-losses.ts';
import type { SegmentSyncs, StoredFile } from './queue-syncs.ts';
import type { QueuedRecord, QueuePorts } from './queue.ts';

export interface Segment {
  /** The sequence of its first record. */
  first: number;
  /** The sequence of its first record on disk, which is the name of the file. It is below `first` once the file is used again. */
  readonly name: number;
  /** True if this process has created the file, and the saved position lies before it. */
  isReusable: boolean;
  /** Null if the segment is in memory. */
  readonly stored: StoredFile | null;
  readonly bytes: Pick<DiskFile, 'readSync' | 'writeSync'>;
  readonly places: Position[];
  /** The number of bytes that its records take. */
  end: number;
  /** Nothing is added to the file any more, and it is set aside instead of removed. */
  isDamaged: boolean;
}

export function segmentOf(first: number, stored: Segment['stored']): Segment {
  const bytes = stored?.file ?? createMemoryFile();
  return { first, name: first, isReusable: false, stored, bytes, places: [], end: 0, isDamaged: false };
}

/** The sequence after that of the segment's last record. */
const sequenceAfter = ({ first, places }: Segment): number => first + places.length;

export class QueueSegments {
  readonly losses: QueueLosses;
  readonly #ports: QueuePorts;
  readonly #files: QueueFiles;
  readonly #syncs: SegmentSyncs;
  readonly #segments: Segment[];
  /** The sequence of the last acknowledged record. */
  #acked: number;
  /** The position in the file `acked`. It counts as the disk does (invariant 7). */
  #saved: number;
  #next: number;

  constructor(ports: QueuePorts, files: QueueFiles, syncs: SegmentSyncs) {
    this.#ports = ports;
    this.#files = files;
    this.#syncs = syncs;
    this.#segments = files.segments.map(({ path, file, ...rest }) => ({
      ...segmentOf(rest.first, { path, file }),
      ...rest,
    }));
    this.#acked = files.acked.found;
    this.#saved = files.acked.found;
    this.#next = Math.max(this.#acked + 1, ...this.#segments.map(sequenceAfter));
    this.losses = new QueueLosses(files.damage, ports.warn);
  }

  /** Oldest first. The list follows later changes. */
  all(): readonly Segment[] {
    return this.#segments;
  }

  firstSequence(): number {
    return Math.min(this.#next, Math.max(this.#acked + 1, this.#segments[0]?.first ?? this.#next));
  }

  nextSequence(): number {
    return this.#next;
  }

  totalBytes(): number {
    return this.#segments.reduce((total, { end }) => total + end, 0);
  }

  bytesInMemory(): number {
    return this.#segments.reduce((total, { stored, end }) => total + (stored === null ? end : 0), 0);
  }

  /** The last segment, if the next record may be added to it. */
  appendable(): Segment | undefined {
    const last = this.#segments.at(-1);
    return last !== undefined && !last.isDamaged && sequenceAfter(last) === this.#next ? last : undefined;
  }

  /** Adds a record to the last segment, or to a new one, which becomes the last. If the write throws, the list stays as it was. */
  write(segment: Segment, bytes: Uint8Array, place: Omit<Position, 'offset'>): void {
    segment.bytes.writeSync(bytes, segment.end);
    const last = this.#segments.at(-1);
    if (segment !== last) {
      // An empty file before others would keep the limits from being enforced.
      if (last?.places.length === 0) {
        this.#segments.pop();
        this.#remove(last);
      }
      this.#segments.push(segment);
    }
    segment.places.push({ ...place, offset: segment.end + HEADER_BYTES });
    segment.end += bytes.length;
    this.#next++;
  }

  /** Removes the file of a new segment whose first write has failed. A segment that is in the list stays. */
  discardIfNew(segment: Segment): void {
    if (segment !== this.#segments.at(-1)) this.#remove(segment);
  }

  readFrom(sequence: number, maxBytes: number): QueuedRecord[] {
    const records: QueuedRecord[] = [];
    let bytes = 0;
    // The loop needs a copy, because a failed read drops its segment.
    for (const segment of this.#segments.slice()) {
      if (sequenceAfter(segment) <= sequence) continue;
      for (let at = Math.max(0, sequence - segment.first); at < segment.places.length; at++) {
        const place = segment.places[at];
        if (place === undefined || segment.first + at <= this.#acked) continue;
        if (records.length > 0 && bytes + place.length > maxBytes) return records;
        const record = this.#read(segment, place);
        if (record === null) break;
        records.push({ sequence: segment.first + at, record, rows: place.rows });
        bytes += place.length;
      }
    }
    return records;
  }

  ackThrough(sequence: number): void {
    if (sequence <= this.#acked) return;
    this.#acked = Math.min(sequence, this.#next - 1);
    this.removeAcked();
    if (this.#segments[0]?.isReusable !== true) this.savePosition();
  }

  /** Removes the segments whose records are all acknowledged. The last one is emptied instead, if it can be used again. */
  removeAcked(): void {
    const segments = this.#segments;
    for (let oldest = segments[0]; oldest && sequenceAfter(oldest) - 1 <= this.#acked; oldest = segments[0]) {
      if (segments.length === 1 && !this.#files.isFrozen && this.#empty(oldest)) return;
      segments.shift();
      this.#remove(oldest);
    }
  }

  /** If the file named 1 now begins with record 101, and 103 is acknowledged, the saved position is 3 (invariant 7). */
  savePosition(): void {
    const [oldest] = this.#segments;
    if (oldest !== undefined && this.#acked >= oldest.first) oldest.isReusable = false;
    const position = this.#acked - (oldest === undefined ? 0 : oldest.first - oldest.name);
    if (position <= this.#saved || this.#files.isFrozen) return;
    this.#saved = position;
    this.#files.acked.save(position);
  }

  /** Drops the segment at this index because of a limit, or because it cannot be read. Its unacknowledged rows count as lost. */
  drop(at: number, reason: string): void {
    const [segment] = this.#segments.splice(at, 1);
    if (segment === undefined) return;
    const acked = this.#acked;
    const lostRows = segment.places.reduce((rows, place, n) => rows + (segment.first + n > acked ? place.rows : 0), 0);
    this.losses.add(lostRows, reason);
    this.#remove(segment);
  }

  markDamaged(sequence: number): void {
    const segment = this.#segments.findLast(({ first }) => first <= sequence);
    if (segment !== undefined) segment.isDamaged = true;
  }

  /** Forgets all segments, and freezes their files. */
  leaveFiles(): void {
    this.#files.isFrozen = true;
    for (const { stored } of this.#segments.splice(0)) this.#syncs.close(stored);
  }

  close(): void {
    this.savePosition();
    for (const { stored } of this.#segments) this.#syncs.close(stored);
    this.#files.acked.close();
  }

  /** Returns null, and drops the segment, if its file has been damaged since it was written. */
  #read(segment: Segment, { offset, length }: Position): Uint8Array | null {
    const { crc32c } = this.#ports;
    try {
      const bytes = segment.bytes.readSync(offset - HEADER_BYTES, HEADER_BYTES + length);
      const crc = bytes.length < 4 ? null : new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
      if (crc32c(bytes.subarray(4)) !== crc) throw new Error('another process has changed it, or the disk has');
      return bytes.subarray(HEADER_BYTES);
    } catch (error) {
      segment.isDamaged = true;
      this.drop(this.#segments.indexOf(segment), `${segment.stored?.path} cannot be read: ${describeError(error)}`);
      return null;
    }
  }

  /** Lets a segment begin again with the next sequence. Returns false if it cannot be used again (invariant 7). */
  #empty(segment: Segment): boolean {
    if (!segment.isReusable || segment.isDamaged || segment.stored === null) return false;
    try {
      segment.stored.file.truncateSync(0);
    } catch {
      return false;
    }
    this.#syncs.cancel(segment.stored);
    segment.first = this.#next;
    segment.end = segment.places.length = 0;
    return true;
  }

  /** Closes the file of a segment that is not in the list, and removes it or sets it aside. */
  #remove(segment: Segment): void {
    const { disk, warn } = this.#ports;
    this.#syncs.close(segment.stored);
    if (segment.stored === null || this.#files.isFrozen) return;
    if (segment.isDamaged) return setAside(this.#ports, segment.stored.path);
    try {
      disk.remove(segment.stored.path);
    } catch (error) {
      warn(describeError(error));
    }
  }
}
