// Reads entries from disk, and checks their checksums. Adjacent entries are a run, which takes a single read. The groups share the log, so a
// run often has only one entry. Several runs are therefore read at once: a busy broker takes too long to come back for each.
import { present } from '../../../../core/base/assert.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import type { LogIndex } from '../../../../core/base/ids.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import type { LogEntry } from './log-store.ts';
import type { EntryPlace } from './entry-places.ts';
import { type GroupIndex, KINDS } from './group-index.ts';
import type { SegmentFile } from './segment-files.ts';

type ReadDone = (error: Error | null, entries: readonly LogEntry[]) => void;

export interface EntryReader {
  /** Reads at least one entry, and more as long as they are in the same segment and fit into `maxBytes`. */
  read(group: GroupIndex, from: LogIndex, through: LogIndex, maxBytes: number, done: ReadDone): void;
  /** Calls `done` when no read of this segment, or of any, is in progress. */
  whenIdle(segment: number | 'any', done: () => void): void;
}

interface PlacedEntry {
  readonly index: LogIndex;
  readonly term: number;
  readonly place: EntryPlace;
}

/** Syncs of the log wait behind these reads for a thread. */
const RUNS_MAX = 16;
/** No further run begins after this size. A group applies what it has read without a pause. */
const RUNS_BYTES_MAX = 256 * 1024;

/** The entries from `from` on that one call reads. */
function runsOf(group: GroupIndex, from: LogIndex, through: LogIndex, maxBytes: number): PlacedEntry[][] {
  const runs: PlacedEntry[][] = [];
  let bytes = 0;
  for (let index = from; index <= through && group.isOnDisk(index); index++) {
    const place = group.place(index);
    const last = runs.at(-1)?.at(-1)?.place;
    if (last !== undefined && (place.segment !== last.segment || bytes + place.bytes > maxBytes)) break;
    if (last === undefined || place.offset !== last.offset + last.bytes) {
      if (runs.length === RUNS_MAX || bytes >= RUNS_BYTES_MAX) break;
      runs.push([]);
    }
    runs.at(-1)?.push({ index, term: group.term(index), place });
    bytes += place.bytes;
  }
  return runs;
}

export function createEntryReader(segments: ReadonlyMap<number, SegmentFile>, crc32c: Crc32c): EntryReader {
  /** The segment of each read in progress. */
  const reading: number[] = [];
  let waiting: { readonly segment: number | 'any'; readonly done: () => void }[] = [];

  const isBeingRead = (segment: number | 'any') => (segment === 'any' ? reading.length > 0 : reading.includes(segment));

  function ended(segment: number): void {
    reading.splice(reading.indexOf(segment), 1);
    const idle = waiting.filter((waiter) => !isBeingRead(waiter.segment));
    waiting = waiting.filter((waiter) => isBeingRead(waiter.segment));
    for (const { done } of idle) done();
  }

  /** @throws VedetteError DATA_LOSS if a payload is incomplete or has a wrong checksum. */
  function split(path: string, bytes: Uint8Array, wanted: readonly PlacedEntry[]): LogEntry[] {
    const start = wanted[0]?.place.offset ?? 0;
    return wanted.map(({ index, term, place }) => {
      // A copy, so that an entry does not keep the others of its run in memory.
      const payload =
        wanted.length === 1 ? bytes : bytes.slice(place.offset - start, place.offset - start + place.bytes);
      if (payload.length !== place.bytes || crc32c(payload) !== place.crc) {
        throw new VedetteError(
          'DATA_LOSS',
          `${path} is damaged at byte ${place.offset}: entry ${index} has a wrong checksum`,
        );
      }
      return { index, term, kind: KINDS[place.kind] ?? 'data', payload };
    });
  }

  return {
    read(group, from, through, maxBytes, done) {
      const runs = runsOf(group, from, through, maxBytes);
      const { segment } = present(runs[0]?.[0], () => `entry ${from} must be on disk`).place;
      const { path, file } = present(segments.get(segment), () => `segment ${segment} must exist`);
      const results: (readonly LogEntry[] | Error)[] = [];
      let left = runs.length;
      reading.push(segment);
      runs.forEach((run, at) => {
        const length = run.reduce((total, { place }) => total + place.bytes, 0);
        file.read(run[0]?.place.offset ?? 0, length, (error, bytes) => {
          results[at] = entriesOf(path, bytes, run, error);
          if (--left > 0) return;
          answer(results, done);
          ended(segment);
        });
      });
    },
    whenIdle(segment, done) {
      if (isBeingRead(segment)) waiting.push({ segment, done });
      else done();
    },
  };

  function entriesOf(path: string, bytes: Uint8Array, run: readonly PlacedEntry[], error: Error | null) {
    if (error !== null) {
      const message = `${path} cannot be read at byte ${run[0]?.place.offset ?? 0}: ${describeError(error)}`;
      return new VedetteError('DATA_LOSS', message, { cause: error });
    }
    try {
      return split(path, bytes, run);
    } catch (damaged) {
      return damaged instanceof Error ? damaged : new Error(String(damaged));
    }
  }
}

/** Gives the entries before the first run that has failed. The next call then begins with that run, and fails. */
function answer(results: readonly (readonly LogEntry[] | Error)[], done: ReadDone): void {
  const entries: LogEntry[] = [];
  for (const result of results) {
    if (result instanceof Error) return done(entries.length === 0 ? result : null, entries);
    for (const entry of result) entries.push(entry);
  }
  done(null, entries);
}
