// Removes old segments, like the compaction of a log-structured file system. An entry is live while it is in the log of its group.
//
//   oldest segment ─ no group uses it ─▶ wait until all writes are durable ─▶ remove it (rename it if it is damaged)
//        └─ some group uses it, and most of the log is garbage ─▶ read its live entries ─▶ write them again, at the end ─▶ check again
//
// Invariants
//   1. Segments are removed in order, and each removal is durable before the next. So there is never a gap between segments.
//   2. A segment is removed only if a later one begins with the state of every group, and when everything written so far is durable.
//      Otherwise a crash might lose the write that made its entries obsolete.
//   3. Copying changes only the location of entries, and pauses when it has copied as many bytes as the groups have written. However many
//      groups keep old entries, the log takes at most about three times the size of its live entries, plus `spareSegments`.
import { present } from '../../../../core/base/assert.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { groupFromNumber, type LogIndex } from '../../../../core/base/ids.ts';
import type { LogEntry } from './log-store.ts';
import type { GroupIndex } from './group-index.ts';
import type { GroupIndexes } from './replay.ts';
import type { SegmentFile } from './segment-files.ts';

export interface Cleaner {
  /** Removes or copies what it can. Call it when entries may have become obsolete. */
  check(): void;
  /** Allows copying as many bytes as were written. */
  wrote(bytes: number): void;
  /** Stops. Waits for the removal of a file, but not for a read or a copy, and then calls `done`. */
  close(done: () => void): void;
}

export interface CleanerPorts {
  /** By number, in order. */
  readonly segments: Map<number, SegmentFile>;
  readonly groups: GroupIndexes;
  /** The size of all segments. */
  readonly bytes: () => number;
  readonly read: (
    group: GroupIndex,
    from: LogIndex,
    through: LogIndex,
    maxBytes: number,
    done: (error: Error | null, entries: readonly LogEntry[]) => void,
  ) => void;
  /** Writes entries of the log again, which changes their location. */
  readonly copy: (group: number, entries: readonly LogEntry[], done: () => void) => void;
  /** Calls `done` when everything written so far is durable. */
  readonly whenDurable: (done: () => void) => void;
  readonly discard: (segment: SegmentFile, done: (error: Error | null) => void) => void;
  readonly warn: (message: string) => void;
  readonly limits: { readonly segmentBytes: number; readonly spareSegments: number; readonly copyBytes: number };
}

interface SegmentUser {
  readonly group: number;
  readonly index: GroupIndex;
  readonly segment: number;
}

/** The minimum size of an entry in the log, without its payload. */
const ENTRY_BYTES = 17;
/** The size of a copy record, without its entries. */
const COPY_HEAD_BYTES = 128;
/** Reading for a copy stops once it has this many entries. It is below the limit of a batch. */
const COPY_ENTRIES = 500;

export function createCleaner(ports: CleanerPorts): Cleaner {
  const { segments, groups, limits, warn } = ports;
  let isBusy = false;
  let discarding = false;
  /** Some entries cannot be read, so no more copies are made. */
  let cannotCopy = false;
  /** Bytes that may be copied. */
  let credit = 0;
  /** The last copy. The group has no entries before this index in the segment any more, so the next search starts there. */
  let copied = { group: -1, segment: 0, before: 0 };
  let closed = false;
  let closing: (() => void) | null = null;

  function check(): void {
    if (isBusy || closed) return;
    const [oldest, ...later] = segments.values();
    const next = later.find(({ canBeginLog }) => canBeginLog);
    if (oldest === undefined || next === undefined) return;
    const user = firstUser(next.number);
    if (user === null) {
      isBusy = true;
      ports.whenDurable(() => remove(oldest));
    } else if (!cannotCopy && credit > 0 && isWasteful()) {
      isBusy = true;
      const isSame = user.group === copied.group && user.segment === copied.segment;
      readLive(user, isSame ? copied.before : 0);
    }
  }

  /** The first group that uses a segment before `end`. */
  function firstUser(end: number): SegmentUser | null {
    for (const segment of segments.keys()) {
      if (segment >= end) return null;
      for (const [group, index] of groups) if (index.usage.has(segment)) return { group, index, segment };
    }
    return null;
  }

  function isWasteful(): boolean {
    let live = 0;
    for (const { usage } of groups.values())
      for (const { entries, bytes } of usage.values()) live += bytes + entries * ENTRY_BYTES;
    return ports.bytes() > 2 * live + limits.spareSegments * limits.segmentBytes;
  }

  function remove(segment: SegmentFile): void {
    if (closed) return;
    discarding = true;
    segments.delete(segment.number);
    ports.discard(segment, (error) => {
      discarding = false;
      if (error !== null) {
        // The next start removes it. Later segments stay until then, too, because of invariant 1.
        warn(`${segment.path} could not be removed: ${describeError(error)}`);
        closed = true;
      }
      resume();
    });
  }

  /** Reads consecutive entries of the segment, enough for one copy. */
  function readLive(user: SegmentUser, from: LogIndex): void {
    const { group, index, segment } = user;
    const entries: LogEntry[] = [];
    let bytes = 0;
    const readNext = (at: LogIndex | null): void => {
      if (closed) return;
      const isConsecutive = at !== null && (entries.length === 0 || at === (entries.at(-1)?.index ?? 0) + 1);
      if (at === null || !isConsecutive || bytes >= limits.copyBytes || entries.length >= COPY_ENTRIES) {
        return copy(user, entries);
      }
      ports.read(index, at, index.view.lastIndex, limits.copyBytes, (error, found) => {
        if (error !== null) return giveUp(group, error);
        for (const entry of found) {
          entries.push(entry);
          bytes += entry.payload.length;
        }
        readNext(index.firstIn(segment, present(found.at(-1), 'a read returns at least one entry').index + 1));
      });
    };
    readNext(index.firstIn(segment, from));
  }

  /**
   * Copies what is still in the log and in the segment. A copy record has only the index of its first entry, so it ends at the first gap.
   */
  function copy({ group, index, segment }: SegmentUser, entries: readonly LogEntry[]): void {
    const inSegment = entries.filter((entry) => index.isInSegment(entry.index, entry.term, segment));
    const first = inSegment[0]?.index ?? 0;
    const consecutive = inSegment.filter((entry, at) => entry.index === first + at);
    const last = consecutive.at(-1);
    if (last === undefined) return resume();
    copied = { group, segment, before: last.index + 1 };
    credit -= consecutive.reduce((sum, { payload }) => sum + payload.length + ENTRY_BYTES, COPY_HEAD_BYTES);
    ports.copy(group, consecutive, resume);
  }

  function giveUp(group: number, error: Error): void {
    cannotCopy = true;
    warn(
      `old log segments cannot be removed, because ${groupFromNumber(group)} has entries there that cannot be read: ${describeError(error)}`,
    );
    resume();
  }

  function resume(): void {
    isBusy = false;
    check();
    closing?.();
  }

  return {
    check,
    wrote(bytes) {
      credit += bytes;
    },
    close(done) {
      closed = true;
      if (discarding) closing = done;
      else done();
    },
  };
}
