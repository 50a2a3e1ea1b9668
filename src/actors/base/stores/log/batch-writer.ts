// Group commit: writes that arrive while a sync runs go out together in the next batch.
//
//   add ─▶ waiting ─▶ one batch ─▶ write and sync ─▶ synced, in order ─▶ next batch, of everything waiting by then ─▶ placed
//                        │           └─ disk full ─▶ the same write again after freeCheckMs; room() reports it
//                        └─ segment full ─▶ create the next segment first
//
// Invariants
//   1. Only one batch is being written at a time, and the callers of its writes are notified before the next batch is formed. So an
//      interrupted write is always the last one. The remaining bookkeeping for a batch is done while the disk works on the next one.
//   2. After a failed write or sync, nothing is written or acknowledged any more: the contents of the disk are unknown then, and a retry
//      might report success although data is lost. A write to a full disk is different: the same bytes are written to the same place again.
//   3. A batch is one write of a limited number of chunks, so that it is a single system call. An interrupted one then lacks whole sectors.
//   4. Except in segment 1, the first batch of a segment begins with the state of every group before this batch: see core/data/raft-log/log-format.ts.
//   5. Zeros are written ahead of small batches, because a sync takes half the time if the file does not grow. For large batches the
//      gain is small, and writing everything twice would cost more.
import { assert, present } from '../../../../core/base/assert.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { type Crc32c, encodeBatch, SEGMENT_HEADER_BYTES } from '../../../../core/data/raft-log/log-format.ts';
import type { LastBatch } from '../../../../core/data/raft-log/log-opening.ts';
import type { LogRecord, StateRecord } from '../../../../core/data/raft-log/log-records.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { isNoSpace } from '../disk/disk.ts';
import type { LogEntry } from './log-store.ts';
import { chunksOf, fitBatch, zeroBytes } from './batch-chunks.ts';
import type { GroupState } from './group-index.ts';
import type { SegmentFile } from './segment-files.ts';

/** The state of each group after all batches so far. */
export type GroupStates = Map<number, GroupState>;

export interface PendingWrite {
  readonly group: number;
  /** The state of the group after this write; null until the write is added to the group's index (pending-writes.ts). */
  state: GroupState | null;
  readonly records: readonly LogRecord[];
  readonly entries: readonly LogEntry[];
  readonly payloadBytes: number;
  /** Called when the write is durable. */
  readonly synced: () => void;
  /** Called after `synced`, and before the next batch is durable. @param offset the position of the write's first payload in the segment. */
  placed(segment: number, offset: number): void;
}

export interface BatchWriter {
  add(write: PendingWrite): void;
  /** The size of all segments, without preallocated zeros. */
  bytes(): number;
  /** The size of all writes that are not durable yet. */
  pendingBytes(): number;
  /** The time at which the write in progress began; null if there is none, or if the disk is full. */
  busySince(): Millis | null;
  /** A segment of this size was removed. */
  released(bytes: number): void;
  /** Writes what is waiting, then stops and calls `done`. If the disk is full or failed, it stops at once. */
  close(done: () => void): void;
}

export interface BatchWriterPorts {
  readonly clock: Clock;
  readonly crc32c: Crc32c;
  readonly limits: {
    readonly segmentBytes: number;
    readonly batchBytesMax: number;
    readonly preallocateBytes: number;
    readonly freeCheckMs: number;
  };
  /** Sets `state` of all writes added so far. */
  readonly updateIndex: () => void;
  /** The running checksum over a group's records (core/data/raft-log/log-format.ts). `moveChain` sets it. */
  readonly chainOf: (group: number) => number;
  readonly moveChain: (group: number, chain: number) => void;
  readonly createSegment: (number: number, done: (error: Error | null, segment: SegmentFile | null) => void) => void;
  /** Called with the number of each batch when it is durable, before its writers are told. */
  readonly durable: (batch: number) => void;
  /** Called when the first batch of a segment is durable. */
  readonly began: (segment: SegmentFile) => void;
  /** Called after each batch, and when the disk is full. */
  readonly room: (hasSpace: boolean) => void;
  /** A write or sync failed. Called at most once. */
  readonly failed: (error: Error, doing: string, path: string) => void;
}

interface Batch {
  readonly chunks: readonly Uint8Array[];
  readonly bytes: number;
  readonly headBytes: number;
  readonly payloadBytes: number;
  readonly writes: readonly PendingWrite[];
}

/** The approximate size of a write without its payloads, so that writes without payload count, too. */
export const WRITE_BYTES = 64;
/** A batch is small if this many of its size fit into the preallocated zeros. */
const SMALL_SHARE = 16;

export function stateRecords(states: GroupStates): StateRecord[] {
  return [...states].map(([group, { intact, hard, view }]) => ({ type: 'state', group, intact, hard, ...view }));
}

export interface BatchWriterStart {
  /** The last segment. */
  readonly segment: SegmentFile;
  /** The offset of the next batch in it. */
  readonly end: number;
  /** The size of all segments. */
  readonly bytes: number;
  /** The number and checksum of the last batch. */
  readonly last: NonNullable<LastBatch>;
  readonly states: GroupStates;
  /** True if the next batch must begin a new segment. */
  readonly needsSegment: boolean;
}

export function createBatchWriter(ports: BatchWriterPorts, start: BatchWriterStart): BatchWriter {
  const { clock, limits } = ports;
  const { states } = start;
  let { segment, end, bytes, last, needsSegment } = start;
  let busySince: Millis | null = null;
  /** The length of the file. After `end` there are zeros. */
  let allocated = segment.file.size();
  let waiting: PendingWrite[] = [];
  let pendingBytes = 0;
  /** The batch that was handed to the disk, until `states` is up to date with it. */
  let written: Batch | null = null;
  /** Calls `placed` for the writes of the last durable batch. */
  let unplaced: (() => void) | null = null;
  let state: 'idle' | 'scheduled' | 'busy' | 'diskFull' | 'failed' | 'closed' = 'idle';
  let retry: Timer | null = null;
  let closing: (() => void) | null = null;

  function fail(error: Error, doing: string): void {
    state = 'failed';
    busySince = null;
    waiting = [];
    ports.failed(error, doing, segment.path);
    if (closing !== null) finish();
  }

  /** Tries again later if the disk is full; fails otherwise. */
  function retryOrFail(error: Error, doing: string, retryAction: () => void): void {
    if (!isNoSpace(error)) return fail(error, doing);
    ports.room(false);
    state = 'diskFull';
    busySince = null;
    if (closing !== null) return finish();
    retry = clock.after(limits.freeCheckMs, () => {
      begin();
      retryAction();
    });
  }

  function begin(): void {
    state = 'busy';
    busySince = clock.monotonic();
  }

  /** Writes at the end of this turn of the event loop, so that everything added in it goes into one batch. */
  function schedule(): void {
    if (state !== 'idle') return;
    state = 'scheduled';
    clock.defer(() => {
      if (state !== 'scheduled') return;
      if (waiting.length > 0) return flush();
      state = 'idle';
      catchUp();
      if (closing !== null) finish();
    });
  }

  /** Background work: does the bookkeeping that no caller waits for. Runs while the disk is busy, or when it is idle. */
  function catchUp(): void {
    ports.updateIndex();
    for (const { group, state: after } of written?.writes ?? [])
      states.set(group, present(after, 'updateIndex sets the state'));
    written = null;
    const place = unplaced;
    unplaced = null;
    place?.();
  }

  function flush(): void {
    begin();
    if (end < limits.segmentBytes && !needsSegment) return writeBatch(takeBatch());
    // The disk may be full for a long time, and the bookkeeping may free some space.
    catchUp();
    ports.createSegment(segment.number + 1, (error, next) => {
      if (error !== null || next === null)
        return retryOrFail(error ?? new Error('no segment'), 'creating a segment after', flush);
      [segment, end, needsSegment] = [next, SEGMENT_HEADER_BYTES, false];
      allocated = end;
      bytes += end;
      ports.room(true);
      writeBatch(takeBatch());
    });
  }

  /** Takes as many waiting writes as fit into a batch; at least one. */
  function takeBatch(): Batch {
    const { count, payloadBytes } = fitBatch(waiting, limits.batchBytesMax);
    const writes = waiting;
    waiting = writes.splice(count);
    const number = (last.number + 1) >>> 0;
    const records: LogRecord[] = end === SEGMENT_HEADER_BYTES && segment.number > 1 ? stateRecords(states) : [];
    for (const write of writes) for (const record of write.records) records.push(record);
    const { head, crc, groups, chains } = encodeBatch(
      records,
      { number, previousCrc: last.crc, payloadBytes },
      ports.chainOf,
      ports.crc32c,
    );
    last = { number, crc };
    for (let g = 0; g < groups.length; g++) ports.moveChain(groups[g] ?? 0, chains[g] ?? 0);
    const chunks = chunksOf(head, writes);
    return { chunks, bytes: head.length + payloadBytes, headBytes: head.length, payloadBytes, writes };
  }

  function writeBatch(batch: Batch, zeros = zerosAfter(batch.bytes)): void {
    const chunks = zeros === 0 ? batch.chunks : [...batch.chunks, zeroBytes(zeros)];
    segment.file.writeDurably(chunks, end, (error, step) => {
      if (error === null) {
        allocated = Math.max(allocated, end + batch.bytes + zeros);
        settle(batch);
      } else if (step === 'sync') fail(error, 'syncing');
      // The zeros are optional: without them the batch may fit.
      else if (zeros > 0 && isNoSpace(error)) writeBatch(batch, 0);
      else retryOrFail(error, 'writing to', () => writeBatch(batch, 0));
    });
    written = batch;
    catchUp();
  }

  /** The number of zeros to write after a batch of this size. */
  function zerosAfter(batchBytes: number): number {
    const through = end + batchBytes;
    if (through <= allocated || batchBytes * SMALL_SHARE > limits.preallocateBytes) return 0;
    return Math.max(0, Math.min(limits.preallocateBytes, limits.segmentBytes - through));
  }

  function settle(batch: Batch): void {
    catchUp();
    const { number } = segment;
    const begin = end + batch.headBytes;
    const isFirst = end === SEGMENT_HEADER_BYTES;
    end += batch.bytes;
    bytes += batch.bytes;
    pendingBytes -= batch.payloadBytes + batch.writes.length * WRITE_BYTES;
    busySince = null;
    ports.room(true);
    ports.durable(last.number);
    if (isFirst) ports.began(segment);
    for (const { synced } of batch.writes) synced();
    unplaced = () => {
      let offset = begin;
      for (const write of batch.writes) {
        write.placed(number, offset);
        offset += write.payloadBytes;
      }
    };
    state = 'idle';
    // A caller may write again in response to `synced`, but not synchronously: schedule() waits for the end of this turn.
    if (waiting.length > 0) flush();
    else schedule();
  }

  function finish(): void {
    retry?.cancel();
    waiting = [];
    if (state !== 'failed') state = 'closed';
    const done = closing;
    closing = null;
    if (done !== null) clock.defer(done);
  }

  return {
    add(write) {
      assert(closing === null && state !== 'closed', 'the log is closing: it accepts no writes');
      if (state === 'failed') return;
      pendingBytes += write.payloadBytes + WRITE_BYTES;
      waiting.push(write);
      schedule();
    },
    bytes: () => bytes,
    pendingBytes: () => pendingBytes,
    busySince: () => busySince,
    released(removedBytes) {
      bytes -= removedBytes;
    },
    close(done) {
      closing = done;
      if (state === 'idle' || state === 'diskFull' || state === 'failed' || state === 'closed') finish();
    },
  };
}
