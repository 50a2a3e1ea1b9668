// The log of one group in memory: its hard state (term and vote), its terms, the location of each entry on disk, and the newest entries.
import { assert, present } from '../../../../core/base/assert.ts';
import type { LogIndex, Term } from '../../../../core/base/ids.ts';
import type { Knowledge } from '../../../../core/data/raft-log/log-opening.ts';
import type { EntryKindNumber } from '../../../../core/data/raft-log/log-records.ts';
import type { HardState } from '../../../../machines/raft/effects.ts';
import {
  compactThrough,
  cutAfter,
  emptyLog,
  extend,
  type LogView,
  termAt,
} from '../../../../machines/raft/log-view.ts';
import type { ConfigurationEntry, EntryKind, LogEntry, RecoveredGroup } from './log-store.ts';
import { type CachedEntries, createCachedEntries } from './cached-entries.ts';
import { type EntryPlace, EntryPlaces, type SegmentUsage } from './entry-places.ts';

/** The state of a group without its entries. */
export interface GroupState {
  readonly hard: HardState;
  readonly intact: boolean;
  readonly view: LogView;
}

export const KIND_NUMBERS: Readonly<Record<EntryKind, EntryKindNumber>> = { noop: 0, data: 1, configuration: 2 };
export const KINDS: readonly [EntryKind, EntryKind, EntryKind] = ['noop', 'data', 'configuration'];

export const stateOf = ({ hard, intact, view }: GroupIndex): GroupState => ({ hard, intact, view });

/** This is a class for speed: there is one for each group, and every write uses it several times. */
export class GroupIndex {
  hard: HardState = { term: 0, votedFor: null };
  /** False if the group may have lost entries or votes that it acknowledged. */
  intact: boolean;
  /** A running checksum over the records of the group (core/data/raft-log/log-format.ts). */
  chain = 0;
  /**
   * `known` if all records of the group were found so far, `uncertain` if some may be missing, `lost` if some are. Used only while the log
   * is opened.
   */
  knowledge: Knowledge = 'known';
  /** The number of entries that the store has accepted, but not yet added to this index (pending-writes.ts). */
  pending = 0;
  /** The entries in memory. */
  readonly cached: CachedEntries = createCachedEntries();
  #view: LogView = emptyLog;
  #places = new EntryPlaces();
  #configurations: ConfigurationEntry[] = [];

  constructor(intact = true) {
    this.intact = intact;
  }

  get view(): LogView {
    return this.#view;
  }

  /** The entries and bytes that this group has in each segment. */
  get usage(): ReadonlyMap<number, Readonly<SegmentUsage>> {
    return this.#places.usage;
  }

  /** The configuration entries in the log, in order. */
  get configurations(): readonly ConfigurationEntry[] {
    return this.#configurations;
  }

  /** Adds an entry that is not on disk yet. @returns its serial: a number that tells it from a later entry at the same index. */
  append(entry: LogEntry, crc: number): number {
    this.#add(entry);
    this.cached.push(entry);
    return this.#places.push(entry.payload.length, crc, KIND_NUMBERS[entry.kind]);
  }

  /** Adds an entry that was read from disk, but does not cache it. @param place null if its payload is missing. */
  restore(entry: LogEntry, place: EntryPlace | null): void {
    const next = this.#view.lastIndex + 1;
    assert(entry.index === next, () => `the next entry must have index ${next}, not ${entry.index}`);
    if (place === null) this.#view = extend(this.#view, entry.term, 1);
    else this.#add(entry);
    this.#places.pushPlaced(place);
  }

  /** Sets the new location of an entry that cleaner.ts copied out of an old segment. Ignored if the entry is no longer in the log. */
  move(index: LogIndex, term: Term, place: EntryPlace): void {
    if (this.#isInLog(index, term)) this.#places.move(this.#at(index), place);
  }

  /** Like `move`, for a copy found while the log is opened. The original may be gone, so a configuration may be known only from the copy. */
  restoreCopy({ index, term, kind, payload }: LogEntry, place: EntryPlace): void {
    if (!this.#isInLog(index, term)) return;
    this.#places.move(this.#at(index), place);
    if (kind !== 'configuration' || this.#configurations.some((known) => known.index === index)) return;
    this.#configurations = [...this.#configurations, { index, payload }].sort((a, b) => a.index - b.index);
  }

  /** Sets the state that is recorded at the beginning of a segment. Entries of that state that were not read so far count as missing. */
  applyState(state: GroupState): void {
    this.hard = state.hard;
    this.intact = state.intact;
    const before = this.#view;
    if (isSame(before, state.view)) return;
    const view = state.view;
    const places = new EntryPlaces();
    const stays = (index: LogIndex): boolean =>
      index >= before.firstIndex && termAt(before, index) === termAt(view, index);
    for (let index = view.firstIndex; index <= view.lastIndex; index++) {
      const at = this.#at(index);
      places.pushPlaced(stays(index) && !this.#places.isMissing(at) ? this.#places.get(at) : null);
    }
    this.#view = view;
    this.#places = places;
    this.cached.keep((index) => this.#has(index) && stays(index));
    this.#configurations = this.#configurations.filter(({ index }) => this.#has(index) && stays(index));
  }

  /** The index of the first missing entry, or null. */
  firstMissing(): LogIndex | null {
    const { count } = this.#places;
    for (let at = 0; at < count; at++) if (this.#places.isMissing(at)) return this.#view.firstIndex + at;
    return null;
  }

  truncateAfter(after: LogIndex): void {
    this.cached.cutAfter(after);
    this.#view = cutAfter(this.#view, after);
    this.#places.truncate(this.#view.lastIndex - this.#view.firstIndex + 1);
    this.#keepConfigurations();
  }

  /** See LogWrite.compactTo. */
  compactThrough(through: LogIndex, term: Term): void {
    const { firstIndex, lastIndex } = this.#view;
    this.#view = compactThrough(this.#view, through, term);
    const last = this.#view.lastIndex === lastIndex ? Math.min(this.#view.firstIndex - 1, lastIndex) : lastIndex;
    this.cached.dropThrough(last);
    this.#places.dropFirst(last - firstIndex + 1);
    this.#keepConfigurations();
  }

  /** See LogWrite.forget. */
  forget(): void {
    this.intact = false;
    this.#view = emptyLog;
    this.#places.truncate(0);
    this.cached.cutAfter(0);
    this.#configurations = [];
  }

  /**
   * Sets the location of entries that were written one after another from `offset` on. Ignores entries that were truncated meanwhile.
   * @param serial the serial of the first entry.
   */
  written(entries: readonly LogEntry[], serial: number, segment: number, offset: number): void {
    let at = offset;
    let next = serial;
    for (const { index, payload } of entries) {
      this.#places.written(this.#at(index), next, segment, at);
      next = (next + 1) >>> 0;
      at += payload.length;
    }
  }

  /** True if the entry is durable and can be read from disk. */
  isOnDisk(index: LogIndex): boolean {
    return this.#places.isOnDisk(this.#at(index));
  }

  place(index: LogIndex): EntryPlace {
    return this.#places.get(this.#at(index));
  }

  term(index: LogIndex): Term {
    return present(termAt(this.#view, index), () => `entry ${index} must be in the log`);
  }

  /** True if the log contains this entry, and its payload is in `segment`. */
  isInSegment(index: LogIndex, term: Term, segment: number): boolean {
    return this.#isInLog(index, term) && this.#places.segment(this.#at(index)) === segment;
  }

  /** The index of the first entry, from `from` on, whose payload is in `segment`; or null. */
  firstIn(segment: number, from: LogIndex): LogIndex | null {
    const { firstIndex, lastIndex } = this.#view;
    for (let index = Math.max(from, firstIndex); index <= lastIndex; index++)
      if (this.#places.segment(index - firstIndex) === segment) return index;
    return null;
  }

  /** The position of an entry in `#places`. */
  #at(index: LogIndex): number {
    return index - this.#view.firstIndex;
  }

  #has(index: LogIndex): boolean {
    return index >= this.#view.firstIndex && index <= this.#view.lastIndex;
  }

  #isInLog(index: LogIndex, term: Term): boolean {
    return this.#has(index) && termAt(this.#view, index) === term;
  }

  #add(entry: LogEntry): void {
    this.#view = extend(this.#view, entry.term, 1);
    if (entry.kind === 'configuration') this.#configurations.push({ index: entry.index, payload: entry.payload });
  }

  #keepConfigurations(): void {
    this.#configurations = this.#configurations.filter(({ index }) => this.#has(index));
  }
}

function isSame(a: LogView, b: LogView): boolean {
  return (
    a.firstIndex === b.firstIndex &&
    a.lastIndex === b.lastIndex &&
    a.previousTerm === b.previousTerm &&
    a.runs.length === b.runs.length &&
    a.runs.every(({ first, term }, at) => first === b.runs[at]?.first && term === b.runs[at]?.term)
  );
}

export function recoveredOf({ hard, intact, view, configurations }: GroupIndex, isNew = false): RecoveredGroup {
  return { isNew, hard, intact, ...view, configurations: [...configurations] };
}
