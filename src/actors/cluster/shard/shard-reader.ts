// Reads the entries of a shard in order, from any position: first from the log, then from the newest entries in memory (window/tail.ts).
//
//   log ──readMore──▶ | chunk | ──┐
//   applied ────────▶ | tail  | ──┴──▶ peek ──▶ take: the position moves
//
//   for (let next = reader.peek(); next !== null; next = reader.peek()) { use(next); reader.take(); }
//   if (reader.isBehind) reader.readMore();                              // `ready` is called when the log was read
//
// Invariants
//   1. Every entry after the position is returned once, in order, or is part of a gap that is returned first.
//   2. Entries without rows or host records are skipped, except for changes of the replicas if the reader asks for them.
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Shard } from './shard.ts';
import type { Tail } from './window/tail.ts';

/** A time range whose entries have left the log. */
export interface Gap {
  readonly fromMs: Millis;
  readonly toMs: Millis;
  readonly reason: string;
}

export type Reading =
  | { readonly kind: 'entry'; readonly entry: AppliedEntry }
  | { readonly kind: 'gap'; readonly gap: Gap };

/** Where a reader starts: after an entry that was read before, at a time, or with the next committed entry. */
export type ReadFrom = { readonly after: LogIndex; readonly coveredMs: Millis } | { readonly sinceMs: Millis } | 'now';

export interface ReaderPorts {
  readonly tail: Tail;
  readonly from: ReadFrom;
  /** Also returns the entries that change the replicas of the shard, and those with imported samples. */
  readonly showsMoves?: boolean;
  /** Also returns the samples of hosts that were deleted later. */
  readonly showsDeleted?: boolean;
  readonly clock: Clock;
  /** Called when entries were read from the log. */
  readonly ready: () => void;
  /** Called if the log could not be read. `readMore` tries again. */
  readonly failed: (error: Error) => void;
}

export class ShardReader {
  readonly shard: Shard;
  readonly #ports: ReaderPorts;
  #position: LogIndex = 0;
  #coveredMs: Millis = 0;
  #reading = false;
  /** Entries that were read from the log. Those from `#at` on are not taken yet. */
  #chunk: readonly AppliedEntry[] = [];
  #at = 0;
  #next: { readonly reading: Reading; readonly index: LogIndex; readonly stampMs: Millis } | null = null;
  /** Entries with earlier timestamps are skipped, up to the first one that is not. */
  #skipBefore: Millis = 0;
  #hasBegun = true;
  /** The start of a possible gap. If it is not `certain`, the timestamp of the next entry decides whether there is one. */
  #gap: { readonly fromMs: Millis; readonly certain: boolean } | null = null;
  /** The log has no entries with rows or hosts from the position up to this one. */
  #nothingThrough: LogIndex = 0;
  #closed = false;

  constructor(ports: ReaderPorts) {
    this.#ports = ports;
    this.shard = ports.tail.shard;
    ports.tail.readers.add(this);
    const { from } = ports;
    if (from === 'now') this.#beginNow();
    else if ('sinceMs' in from) this.#beginAt(from.sinceMs);
    else this.#moveTo(from.after, from.coveredMs);
  }

  /** The last entry that was taken or skipped. */
  get position(): LogIndex {
    return this.#position;
  }

  /** False while a reader that starts now may still skip old entries. Then not everything after its position will be returned. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** All entries with earlier timestamps were taken. */
  get coveredMs(): Millis {
    return this.#coveredMs;
  }

  /** True if the next entry must be read from the log. */
  get isBehind(): boolean {
    const next = Math.max(this.#position, this.#nothingThrough) + 1;
    return this.#at >= this.#chunk.length && next < this.#ports.tail.first && next <= this.shard.appliedIndex;
  }

  /** True while the log is being read. */
  get isReading(): boolean {
    return this.#reading;
  }

  /** The next entry or gap; null if there is none at the moment. */
  peek(): Reading | null {
    while (this.#next === null) {
      const next = this.#entryAfter(this.#position);
      if (next === null) {
        this.#settle();
        break;
      }
      const entry = this.#ports.showsDeleted === true ? next : this.shard.hideDeleted(next);
      const gap = this.#gapBefore(entry);
      if (gap !== null) this.#next = { reading: { kind: 'gap', gap }, index: entry.index - 1, stampMs: gap.toMs };
      else if (this.#isShown(entry))
        this.#next = { reading: { kind: 'entry', entry }, index: entry.index, stampMs: entry.stampMs };
      else this.#moveTo(entry.index, entry.stampMs);
    }
    return this.#next?.reading ?? null;
  }

  /** Moves the position past the result of `peek`. */
  take(): void {
    if (this.#next === null) return;
    this.#moveTo(this.#next.index, this.#next.stampMs);
    this.#next = null;
  }

  /** Starts to read from the log, unless that is in progress. */
  readMore(): void {
    if (this.#reading || this.#closed || !this.isBehind) return;
    const { shard } = this;
    let from = this.#position + 1;
    if (from < shard.firstReadable) {
      this.#gap = { fromMs: this.#coveredMs, certain: true };
      from = shard.firstReadable;
    }
    const through = shard.appliedIndex;
    if (from > through) {
      this.#nothingThrough = through;
      return this.#ports.ready();
    }
    this.#reading = true;
    this.#ports.tail.read(from, (error, entries) => {
      this.#reading = false;
      if (this.#closed) return;
      if (error !== null) return this.#ports.failed(error);
      this.#chunk = entries;
      this.#at = 0;
      if (entries.length === 0) this.#nothingThrough = through;
      this.#ports.ready();
    });
  }

  /**
   * True if the shard's table of contents lists the next entries. The caller may then get them elsewhere, and pass them with `jumpTo`.
   * Entries from before the start are skipped.
   */
  prepareJump(): boolean {
    const { contents, firstReadable, appliedIndex } = this.shard;
    if (this.#reading || this.#gap !== null || this.#position + 1 < Math.max(contents.first, firstReadable))
      return false;
    for (let index = this.#position + 1; index <= appliedIndex && this.#skipBefore > 0; index++) {
      const stampMs = contents.stampOf(index);
      if (stampMs < this.#skipBefore) this.#moveTo(index, stampMs);
      else this.#stopSkipping();
    }
    return true;
  }

  jumpTo(index: LogIndex): void {
    this.#moveTo(index, this.shard.contents.stampOf(index));
  }

  close(): void {
    this.#closed = true;
    this.#ports.tail.readers.delete(this);
    this.#chunk = [];
  }

  #moveTo(index: LogIndex, stampMs: Millis): void {
    this.#position = index;
    this.#coveredMs = Math.max(this.#coveredMs, stampMs);
  }

  #beginAt(sinceMs: Millis): void {
    const { shard } = this;
    const from = Math.max(shard.indexAt(sinceMs), shard.firstReadable);
    // The timestamp of the first remaining entry will show whether earlier ones are missing.
    if (shard.firstReadable > 1 && from === shard.firstReadable) this.#gap = { fromMs: sinceMs, certain: false };
    this.#skipBefore = sinceMs;
    this.#moveTo(from - 1, sinceMs);
  }

  #beginNow(): void {
    const { commit, leader } = this.shard.raft.status;
    const { appliedIndex } = this.shard;
    const recently = this.#ports.clock.now() - limits.subscriptions.skewMs;
    // After a restart, a replica applies entries that were committed long ago. Only their timestamps tell them from new ones.
    if (leader === null || appliedIndex < commit) [this.#skipBefore, this.#hasBegun] = [recently, false];
    this.#moveTo(Math.max(appliedIndex, commit), recently);
  }

  /** Null if the next entry must be read first, or does not exist yet. */
  #entryAfter(position: LogIndex): AppliedEntry | null {
    for (; this.#at < this.#chunk.length; this.#at++) {
      const entry = this.#chunk[this.#at];
      if (entry !== undefined && entry.index > position) return entry;
    }
    if (this.#chunk.length > 0) this.#chunk = [];
    this.#at = 0;
    return this.isBehind ? null : this.#ports.tail.after(position);
  }

  #isShown({ stampMs, rows, samples, hosts, isMove, imported }: AppliedEntry): boolean {
    if (stampMs < this.#skipBefore) return false;
    if (stampMs > 0) this.#stopSkipping();
    const isForHistory = isMove === true || imported !== undefined;
    return rows.length + samples.length + hosts.length > 0 || (isForHistory && this.#ports.showsMoves === true);
  }

  #stopSkipping(): void {
    [this.#skipBefore, this.#hasBegun] = [0, true];
  }

  /** Called when nothing is left to take. Reports a pending gap, or moves past the remaining entries, which have no rows or hosts. */
  #settle(): void {
    if (this.isBehind) return;
    const { appliedIndex, firstReadable } = this.shard;
    if (this.#gap !== null) {
      const { fromMs, certain } = this.#gap;
      if (certain || firstReadable > appliedIndex) {
        const gap = this.#gapUntil(fromMs, this.#ports.clock.now());
        this.#next = { reading: { kind: 'gap', gap }, index: Math.max(this.#position, appliedIndex), stampMs: 0 };
      }
      this.#gap = null;
      return;
    }
    if (appliedIndex >= this.#position) this.#moveTo(appliedIndex, this.#coveredNow());
    if (this.#hasBegun) return;
    const { leader, commit, lastIndex } = this.shard.raft.status;
    if (leader !== null && appliedIndex >= Math.max(commit, lastIndex)) this.#stopSkipping();
  }

  /** While this replica hears its leader, new entries can be older than now only by the clock difference between brokers. */
  #coveredNow(): Millis {
    const { leader, commit } = this.shard.raft.status;
    const current = leader !== null && this.shard.appliedIndex >= commit;
    return current ? this.#ports.clock.now() - limits.subscriptions.skewMs : 0;
  }

  #gapBefore(entry: AppliedEntry): Gap | null {
    if (this.#gap === null) return null;
    const { fromMs, certain } = this.#gap;
    this.#gap = null;
    // No-ops have no timestamp, so the next entry's is used. If there is none, the gap ends now.
    const stamped = [entry, ...this.#chunk.slice(this.#at)].find(({ stampMs }) => stampMs > 0);
    const toMs = stamped?.stampMs ?? this.#ports.clock.now();
    return certain || toMs > fromMs ? this.#gapUntil(fromMs, toMs) : null;
  }

  #gapUntil(fromMs: Millis, toMs: Millis): Gap {
    const { id, firstReadable } = this.shard;
    const reason = `the log of shard ${id} starts at entry ${firstReadable}; older entries were removed`;
    return { fromMs: Math.min(fromMs, toMs), toMs, reason };
  }
}
