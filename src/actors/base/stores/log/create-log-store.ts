// The log store: all Raft groups of a broker share one sequence of files, called segments, so one sync makes the writes of all groups
// durable. The group index (log/group-index.ts) knows where each entry of a group is. The tail cache has the newest entries in memory.
//
//   write ─▶ batch writer ─▶ segment files                                     (log/batch-writer.ts)
//     └─▶ group index, while the disk is busy or when it is needed; tail cache
//   read  ─▶ tail cache, or entry reader ─▶ segment files                      (log/entry-reader.ts)
//   open  ─▶ segment files ─▶ recovery ─▶ group index, tail cache              (log/recovery.ts, core/data/raft-log/log-opening.ts)
//   clean ─▶ old segments are removed                                          (log/cleaner.ts)
//
// Invariants
//   1. `synced` is called in the order of the writes, and only when the write and all writes before it are on stable storage.
//   2. After a failed write or sync, no `synced` is called any more. `failed` is called once, and the process must end. A full disk is
//      not a failure: the store is `full`, keeps the writes it has accepted, and continues when there is space.
//   3. A written entry can be read at once. An entry read from disk is checked against its checksum.
//   4. A group that may have lost entries through damage is uncertain, across restarts, until a write says that it is intact.
//   5. Payloads are not copied on their way to the disk, except small ones. Callers must not change them after `write`.
import { assert } from '../../../../core/base/assert.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { groupFromNumber, type GroupId, groupNumber, type LogIndex } from '../../../../core/base/ids.ts';
import { type LogLimits, limits } from '../../../../core/base/limits.ts';
import { type Crc32c, ALL_OTHER_GROUPS } from '../../../../core/data/raft-log/log-format.ts';
import type { EntryHeader, LogRecord } from '../../../../core/data/raft-log/log-records.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Random } from '../../../../streams/random.ts';
import type { Disk, DiskLock } from '../disk/disk.ts';
import type { BrokerLog, LogEntry, LogStore, LogWrite } from './log-store.ts';
import { type UnindexedWrite, createPendingWrites } from './pending-writes.ts';
import { createBatchWriter, WRITE_BYTES } from './batch-writer.ts';
import { createCleaner } from './cleaner.ts';
import { createDiskSpace } from './disk-space.ts';
import { createEntryReader } from './entry-reader.ts';
import { GroupIndex, recoveredOf, stateOf } from './group-index.ts';
import { openFiles } from './opening.ts';
import { createGroupIndexes, type GroupIndexes, indexOf } from './replay.ts';
import { openRuns } from './runs.ts';
import { createSegmentLater, discardSegment } from './segment-files.ts';
import { createTailCache } from './tail-cache.ts';
import { createWriteOrder } from './write-order.ts';

export interface LogStorePorts {
  readonly disk: Disk;
  /** Created if it is missing. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly crc32c: Crc32c;
  readonly warn: (message: string) => void;
  /** A write or a sync failed. Nothing is acknowledged any more, and the process must end. */
  readonly failed: (error: VedetteError) => void;
  /** True if the cluster has no other broker (log/recovery.ts). */
  readonly isAlone?: boolean;
  readonly options?: Partial<LogLimits>;
}

type ReadDone = Parameters<LogStore['read']>[4];

/**
 * Locks the directory, opens the log and reads all of it.
 * @throws VedetteError FAILED_PRECONDITION (locked, foreign or newer files) or DATA_LOSS (files of several logs are mixed).
 */
export function openLog(ports: LogStorePorts): BrokerLog {
  const { disk, directory } = ports;
  const lock = disk.lock(`${directory}/lock`);
  try {
    return openLocked(ports, lock);
  } catch (error) {
    lock.release();
    throw error;
  }
}

function openLocked(ports: LogStorePorts, lock: DiskLock): BrokerLog {
  const { disk, directory, clock, random, crc32c, warn, isAlone = false } = ports;
  const options = { ...limits.log, ...ports.options };
  const cache = createTailCache(options.cacheBytes, options.cacheMs, clock);
  const groups = createGroupIndexes();
  const newId = () => Uint8Array.from({ length: 16 }, () => random.integer(0, 255));
  const recovery = { groups, cache, crc32c, warn, isAlone };
  const { segments, storeId, start, endMark, found } = openFiles(disk, directory, newId, recovery);
  const recoveredGroups = new Map([...groups].map(([number, index]) => [number, recoveredOf(index)]));
  const runs = openRuns({ disk, directory, random, groups, found, last: start.last.number });
  const order = createWriteOrder();
  const pendingWrites = createPendingWrites(crc32c);

  const reader = createEntryReader(segments, crc32c);
  const writer = createBatchWriter(
    {
      clock,
      crc32c,
      limits: options,
      updateIndex: pendingWrites.updateIndex,
      chainOf: (group) => indexOf(groups, group).chain,
      moveChain(group, chain) {
        indexOf(groups, group).chain = chain;
      },
      createSegment(number, done) {
        createSegmentLater(disk, directory, number, storeId, (error, segment) => {
          if (segment !== null) segments.set(number, segment);
          done(error, segment);
        });
      },
      durable(batch) {
        endMark.write(batch);
        runs.synced(batch);
      },
      began(segment) {
        segment.canBeginLog = segment.number > 1;
        cleaner.check();
      },
      room: (hasSpace) => diskSpace.report(hasSpace),
      failed: (error, doing, path) =>
        ports.failed(
          new VedetteError('INTERNAL', `${doing} ${path} failed: ${describeError(error)}`, { cause: error }),
        ),
    },
    start,
  );
  const diskSpace = createDiskSpace({
    clock,
    directory,
    free: () => disk.free(directory),
    obstacle: () => lock.obstacle?.() ?? null,
    bytes: () => writer.bytes(),
    warn,
    limits: options,
  });
  const cleaner = createCleaner({
    segments,
    groups,
    bytes: () => writer.bytes(),
    read: readFrom,
    copy,
    whenDurable: order.whenDurable,
    discard(segment, done) {
      writer.released(segment.file.size());
      reader.whenIdle(segment.number, () => segment.file.close());
      discardSegment(disk, segment, done);
    },
    warn,
    limits: options,
  });

  /** The index of a group, with all its writes applied. */
  function currentIndex(number: number): GroupIndex {
    pendingWrites.updateIndex();
    return indexOf(groups, number);
  }

  /** Writes entries of an old segment again, so that the cleaner can remove that segment. */
  function copy(group: number, entries: readonly LogEntry[], done: () => void): void {
    const index = currentIndex(group);
    const headers = entries.map((entry) => ({ ...index.place(entry.index), term: entry.term }));
    order.added();
    writer.add({
      group,
      state: stateOf(index),
      records: [{ type: 'copied', group, first: entries[0]?.index ?? 0, entries: headers }],
      entries,
      payloadBytes: entries.reduce((bytes, { payload }) => bytes + payload.length, 0),
      synced() {},
      placed(segment, offset) {
        let at = offset;
        entries.forEach(({ index: entryIndex, term, payload }, e) => {
          const header = headers[e];
          if (header !== undefined) index.move(entryIndex, term, { ...header, segment, offset: at });
          at += payload.length;
        });
        done();
        order.settled();
      },
    });
  }

  /** Notes where a write is on disk. Shared by all writes; a closure for each would cost memory. */
  function placeWrite(this: UnindexedWrite, segment: number, offset: number): void {
    this.index.written(this.entries, this.serial, segment, offset);
    cache.add(this.index, this.entries);
    if (this.shrinks) cleaner.check();
    order.settled();
  }

  function readFrom(index: GroupIndex, from: LogIndex, through: LogIndex, maxBytes: number, done: ReadDone): void {
    const entries = cachedFrom(index, from, through, maxBytes);
    if (entries.length > 0) done(null, entries);
    else reader.read(index, from, through, maxBytes, done);
  }

  return {
    recovered: (group) =>
      recoveredGroups.get(groupNumber(group)) ??
      recoveredOf(new GroupIndex(recoveredGroups.get(ALL_OTHER_GROUPS)?.intact), true),
    groups: withEntries(groups),
    runs,
    write(write, synced) {
      const { group, hard, intact, compactTo, truncateAfter, forget, entries = [] } = write;
      const number = groupNumber(group);
      const index = indexOf(groups, number);
      const shrinks = compactTo !== undefined || truncateAfter !== undefined || forget === true;
      if (shrinks || hard !== undefined || intact !== undefined) pendingWrites.updateIndex();
      if (hard !== undefined) index.hard = hard;
      if (intact !== undefined) index.intact = intact;
      if (compactTo !== undefined) index.compactThrough(compactTo.index, compactTo.term);
      if (truncateAfter !== undefined) index.truncateAfter(truncateAfter);
      if (forget === true) index.forget();
      if (forget === true || intact === false) recoveredGroups.set(number, recoveredOf(index));
      const headers = pendingWrites.headersOf(index, entries);
      let payloadBytes = 0;
      for (const { bytes } of headers) payloadBytes += bytes;
      cleaner.wrote(payloadBytes + WRITE_BYTES);
      order.added();
      const pending: UnindexedWrite = {
        group: number,
        state: null,
        records: recordsOf(number, write, headers),
        entries,
        payloadBytes,
        synced,
        placed: placeWrite,
        index,
        headers,
        serial: 0,
        shrinks,
      };
      pendingWrites.add(pending);
      writer.add(pending);
    },
    read(group, from, through, maxBytes, done) {
      const index = currentIndex(groupNumber(group));
      const { firstIndex, lastIndex } = index.view;
      assert(
        from >= firstIndex && from <= through && through <= lastIndex,
        () => `${group}: ${from} … ${through} is not in the log (${firstIndex} … ${lastIndex})`,
      );
      readFrom(index, from, through, maxBytes, done);
    },
    get pendingBytes() {
      return writer.pendingBytes();
    },
    get busySince() {
      return writer.busySince();
    },
    get full() {
      return diskSpace.full;
    },
    close(done) {
      let parts = 2;
      const partClosed = (): void => {
        parts--;
        if (parts > 0) return;
        reader.whenIdle('any', () => {
          for (const { file } of segments.values()) file.close();
          endMark.close();
          lock.release();
          done();
        });
      };
      cleaner.close(partClosed);
      writer.close(partClosed);
    },
  };
}

const withEntries = (groups: GroupIndexes): GroupId[] =>
  [...groups]
    .filter(([, { view }]) => view.lastIndex > 0)
    .map(([number]) => number)
    .sort((a, b) => a - b)
    .map(groupFromNumber);

function recordsOf(group: number, write: LogWrite, headers: readonly EntryHeader[]): LogRecord[] {
  const { hard, intact, compactTo, truncateAfter, forget, entries } = write;
  const first = entries?.[0];
  const added: LogRecord[] =
    first === undefined ? [] : [{ type: 'entries', group, first: first.index, entries: headers }];
  const records: LogRecord[] = [];
  if (hard !== undefined) records.push({ type: 'hard', group, term: hard.term, votedFor: hard.votedFor });
  if (intact !== undefined) records.push({ type: 'intact', group, intact });
  if (compactTo !== undefined) records.push({ type: 'compact', group, through: compactTo.index, term: compactTo.term });
  if (truncateAfter !== undefined) records.push({ type: 'truncate', group, after: truncateAfter });
  if (forget === true) records.push({ type: 'forget', group });
  // Most writes have only entries.
  return records.length === 0 ? added : records.concat(added);
}

/** Cached entries from `from` on, about `maxBytes` of them. Empty if `from` is no longer cached. */
function cachedFrom({ cached }: GroupIndex, from: number, through: number, maxBytes: number): LogEntry[] {
  const entries: LogEntry[] = [];
  let bytes = 0;
  for (let at = from; at <= through; at++) {
    const entry = cached.get(at);
    if (entry === undefined) break;
    if (entries.length > 0 && bytes + entry.payload.length > maxBytes) break;
    entries.push(entry);
    bytes += entry.payload.length;
  }
  return entries;
}
