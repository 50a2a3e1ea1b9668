// The past of one shard for a subscriber that is behind, as after `backfill_ms` or an old cursor. The log has all hosts and series in each
// entry, so reading it would cost the same for one host as for the fleet.
//
//   a range of entries ─▶ table of contents ─┬─ the times of a host's rows ─▶ reader ─▶ the wanted columns
//                                            └─ the entries with wanted records, or with rows that memory cannot give ─▶ log
//
// Invariants
//   1. A step has exactly the selected samples of a range of entries. So its cursor is the same as if the log had been read, and any broker
//      can continue there.
//   2. Memory gives a host's rows only if it has as many between their times as the entries have. With fewer, some have left; with more,
//      other entries have rows of these times, too.
//   3. The samples of a host keep the order of the log. A step puts all rows from memory first, so a host that has both wanted rows and wanted
//      records in the step is read from the log.
import type { HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { UnreadRows } from '../../../core/data/model/series-filter.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { EntryRange, StateChanges } from '../../cluster/shard/log-contents.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { Reader } from '../reader/reader.ts';
import type { Piece } from './feed.ts';
import { bytesOf, type SelectedRows, type Selection } from './selection.ts';

export interface PastPorts {
  readonly selection: Selection;
  readonly reader: Pick<Reader, 'frames'>;
  readonly clock: Clock;
}

export interface PastRows extends SelectedRows {
  /** The last entry that these rows cover. */
  readonly through: LogIndex;
  readonly states: readonly StateChanges[];
}

interface Step extends EntryRange {
  readonly pieces: Piece[];
  bytes: number;
  /** The rows that were looked at, even if they have no wanted series. */
  rows: number;
  /** The hosts whose rows are in `pieces`. */
  readonly fromMemory: Set<HostId>;
  readonly toRead: Set<LogIndex>;
}

const { responseBytes } = limits.subscriptions;
/** The entries of the first step. Later steps have as many as fill about one response. */
const FIRST_SPAN = 64;
const FILL = 0.75;
const GROWTH_MAX = 8;
/** The entries that a step reads from the log, all at once. Syncs of the log wait behind these reads. */
const READS_MAX = 16;
/** A step takes a few milliseconds for this many. */
const ROWS_MAX = 16_384;

const lengthOf = ({ after, through }: EntryRange): number => through - after;
/** Then it is quicker to read the log in one piece. */
const isMostlyLog = (step: Step): boolean => 2 * step.toRead.size > lengthOf(step);
/** 1 if the step has reached one of its limits. */
const fillOf = ({ bytes, rows, toRead }: Step): number =>
  Math.max(bytes / responseBytes, rows / ROWS_MAX, toRead.size / READS_MAX);
const isTooLarge = (step: Step): boolean => lengthOf(step) > 1 && fillOf(step) > 1;

export class Past {
  /** True while a step is in progress. */
  isReading = false;
  readonly #shard: Shard;
  readonly #ports: PastPorts;
  #span = FIRST_SPAN;
  #isClosed = false;

  constructor(shard: Shard, ports: PastPorts) {
    this.#shard = shard;
    this.#ports = ports;
  }

  /**
   * Reads the beginning of a range that the table of contents lists.
   * @param done gets null, perhaps at once, if the caller should read the log itself.
   */
  read({ after, through }: EntryRange, done: (rows: PastRows | null) => void): void {
    const step = this.#plan({ after, through: Math.min(through, after + this.#span) });
    if (isMostlyLog(step)) {
      this.#span = FIRST_SPAN;
      return done(null);
    }
    if (isTooLarge(step)) {
      this.#span = Math.ceil(lengthOf(step) / 2);
      return this.read({ after, through }, done);
    }
    const states = this.#shard.contents.states.slice(step).values;
    this.#readEntries([...step.toRead], (entries) => {
      if (entries === null) return done(null);
      for (const entry of entries) this.#addEntry(step, entry);
      this.#span = Math.ceil(lengthOf(step) * Math.min(GROWTH_MAX, FILL / fillOf(step)));
      done(isTooLarge(step) ? null : { pieces: step.pieces, bytes: step.bytes, through: step.through, states });
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Stops early if the step is too large. */
  #plan({ after, through }: EntryRange): Step {
    const { selection } = this.#ports;
    const { contents, hosts } = this.#shard;
    const step: Step = { after, through, pieces: [], bytes: 0, rows: 0, fromMemory: new Set(), toRead: new Set() };
    const withRecords = new Set<HostId>();
    for (const [host, records] of contents.records) {
      if (!selection.wantsHost(host)) continue;
      const { ofRecord } = selection.filterOf(host, hosts);
      const { indexes, values: hashes } = records.slice(step);
      indexes.forEach((index, at) => {
        if (step.toRead.has(index) && withRecords.has(host)) return;
        const schema = this.#shard.findSchema(hashes[at] ?? '');
        if (schema !== undefined && !ofRecord.wants(schema)) return;
        step.toRead.add(index);
        withRecords.add(host);
      });
    }
    for (const [host, rows] of contents.rows) {
      if (isTooLarge(step) || isMostlyLog(step)) break;
      if (!selection.wantsHost(host)) continue;
      const { indexes, values: times } = rows.slice(step);
      if (times.length === 0) continue;
      step.rows += times.length;
      const frames = (hosts.get(host)?.forgottenIndex ?? 0) > after ? null : this.#framesAt(host, times);
      const isWanted = (frame: UnreadRows) => selection.filterOf(host, hosts).ofRows(frame) !== null;
      const needsLog = frames === null || (withRecords.has(host) && frames.some(isWanted));
      if (needsLog) for (const index of indexes) step.toRead.add(index);
      else this.#addFrames(step, host, frames);
    }
    return step;
  }

  /** Null unless memory has exactly these rows. */
  #framesAt(host: HostId, times: readonly Millis[]): readonly UnreadRows[] | null {
    const startMs = times.reduce((oldest, time) => Math.min(oldest, time));
    const endMs = times.reduce((newest, time) => Math.max(newest, time));
    const frames = this.#ports.reader.frames(this.#shard, host, { startMs, endMs });
    return frames?.reduce((sum, { timestamps }) => sum + timestamps.length, 0) === times.length ? frames : null;
  }

  #addFrames(step: Step, host: HostId, frames: readonly UnreadRows[]): void {
    const filter = this.#ports.selection.filterOf(host, this.#shard.hosts);
    step.fromMemory.add(host);
    for (const frame of frames) {
      const piece = filter.ofRows(frame);
      if (piece === null) continue;
      step.pieces.push(piece);
      step.bytes += bytesOf(piece);
      if (isTooLarge(step)) return;
    }
  }

  #addEntry(step: Step, entry: AppliedEntry): void {
    const rest = { ...entry, rows: entry.rows.filter(({ host }) => !step.fromMemory.has(host)) };
    const { pieces, bytes } = this.#ports.selection.pick(this.#shard.hideDeleted(rest), this.#shard.hosts);
    for (const piece of pieces) step.pieces.push(piece);
    step.bytes += bytes;
  }

  /** @param done gets them in the order of the log, or null if one could not be read. */
  #readEntries(indexes: readonly LogIndex[], done: (entries: readonly AppliedEntry[] | null) => void): void {
    const entries: AppliedEntry[] = [];
    let left = indexes.length + 1;
    const countDown = () => {
      if (--left > 0 || this.#isClosed) return;
      this.isReading = false;
      done(entries.length === indexes.length ? entries.sort((a, b) => a.index - b.index) : null);
    };
    this.isReading = true;
    // Even a step without reads takes a turn of the event loop, so that a long past does not block it.
    this.#ports.clock.defer(countDown);
    for (const index of indexes)
      this.#shard.readEntries(index, 1, (_error, [entry]) => {
        if (entry?.index === index) entries.push(entry);
        countDown();
      });
  }
}
