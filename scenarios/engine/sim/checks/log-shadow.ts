// The expected contents of one member's log: what was written, and what of it is durable. The checker keeps its own record, and compares it
// with the store only after a restart.
import type { LogEntry, LogWrite } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { BrokerId, LogIndex, Term } from '../../../../src/core/base/ids.ts';
import { decodeConfiguration } from '../../../../src/actors/cluster/raft/configuration-codec.ts';
import type { Configuration } from '../../../../src/machines/raft/membership.ts';
import { proposalIn } from '../payload.ts';

/** An entry. `print` is the fingerprint of its kind and payload. */
export interface ShadowEntry {
  readonly term: Term;
  readonly print: number;
  /** The number of the proposal in it (payload.ts). */
  readonly proposal: number | null;
  /** The configuration in it. */
  readonly configuration: Configuration | null;
}

export interface ShadowHard {
  readonly term: Term;
  readonly votedFor: BrokerId | null;
}

export interface LogImage {
  hard: ShadowHard;
  /** All entries from index 1 on, including compacted ones. */
  readonly entries: ShadowEntry[];
  /** The index up to which entries were compacted. */
  base: LogIndex;
}

interface Change {
  readonly forget: boolean;
  readonly hard: ShadowHard | undefined;
  readonly compactTo: LogWrite['compactTo'];
  readonly truncateAfter: LogIndex | undefined;
  readonly entries: readonly ShadowEntry[];
}

export interface LogShadow {
  /** The log with all writes. */
  readonly written: LogImage;
  /** Increases whenever `written` changes. */
  readonly changes: number;
  /** The log with all durable writes. */
  readonly durable: LogImage;
  /** The number of writes that are not durable. */
  pending(): number;
  /** @returns the added entries. */
  write(write: LogWrite): readonly ShadowEntry[];
  /** The oldest pending write has become durable. */
  synced(): void;
  /**
   * The process has died, and the store has recovered `hard` and entries from `firstIndex` on with these terms. That must be the durable state
   * plus the first few pending writes. Returns how many pending writes survived, or null if the state is wrong.
   */
  recovered(hard: ShadowHard, firstIndex: LogIndex, terms: readonly Term[]): number | null;
  /**
   * Like `recovered`, for a log that was damaged or lost. It may be the beginning of the log at any earlier time: if the record of a truncation
   * was damaged, truncated entries may be back. Returns 0, or null if it has an entry that was never in the log.
   */
  damaged(hard: ShadowHard, firstIndex: LogIndex, terms: readonly Term[]): number | null;
  /** @returns a function that puts the log back to what it is now. */
  copy(): () => void;
}

const prints = new WeakMap<Uint8Array, number>();

/** A fingerprint covers at most this many bytes, spread evenly over the payload. */
const SAMPLED_BYTES = 512;

/** FNV-1a of the payload, combined with the kind. Cached, because payloads are shared and never change. */
export function fingerprint({ kind, payload }: Pick<LogEntry, 'kind' | 'payload'>): number {
  let hash = prints.get(payload);
  if (hash === undefined) {
    hash = Math.imul(0x811c9dc5 ^ payload.length, 0x01000193);
    const stride = Math.ceil(payload.length / SAMPLED_BYTES);
    for (let at = 0; at < payload.length; at += stride) hash = Math.imul(hash ^ (payload[at] ?? 0), 0x01000193);
    prints.set(payload, hash);
  }
  return kind === 'data' ? hash : hash ^ kind.length;
}

function shadowOf(entry: LogEntry): ShadowEntry {
  return {
    term: entry.term,
    print: fingerprint(entry),
    proposal: entry.kind === 'data' ? proposalIn(entry.payload) : null,
    configuration: entry.kind === 'configuration' ? decodeConfiguration(entry.payload) : null,
  };
}

/** Adds an applied entry to `fold`: the state of the simulated state machine, a hash of all applied entries in their order. */
export const foldEntry = (fold: number, term: Term, print: number): number =>
  Math.imul(Math.imul(fold ^ print, 0x01000193) ^ term, 0x01000193);

type Committed = (index: LogIndex) => ShadowEntry | undefined;

function change(
  image: LogImage,
  { forget, hard, compactTo, truncateAfter, entries }: Change,
  committed: Committed,
): void {
  if (forget) {
    image.entries.length = 0;
    image.base = 0;
  }
  if (hard !== undefined) image.hard = hard;
  if (compactTo !== undefined && compactTo.index > image.base) {
    const { index, term } = compactTo;
    if (image.entries[index - 1]?.term !== term) {
      image.entries.length = 0;
      for (let at = 1; at <= index; at++) {
        const entry = committed(at);
        if (entry !== undefined) image.entries.push(entry);
      }
    }
    image.base = index;
  }
  if (truncateAfter !== undefined) image.entries.length = Math.min(image.entries.length, truncateAfter);
  image.entries.push(...entries);
}

const copyOf = ({ hard, entries, base }: LogImage): LogImage => ({ hard, entries: [...entries], base });

/** @param committed returns committed entries, for snapshots that reach beyond the log. */
export function createLogShadow(committed: Committed): LogShadow {
  const nothing: LogImage = { hard: { term: 0, votedFor: null }, entries: [], base: 0 };
  let pending: Change[] = [];
  /** Entries that were truncated, by index. */
  const cut = new Map<LogIndex, ShadowEntry[]>();

  function noteCut(after: LogIndex): void {
    for (let index = after + 1; index <= shadow.written.entries.length; index++) {
      const entry = shadow.written.entries[index - 1];
      if (entry !== undefined) cut.set(index, [...(cut.get(index) ?? []), entry]);
    }
  }

  /** An entry with this index and term that was in the log at any time. */
  function everAt(index: LogIndex, term: Term | undefined): ShadowEntry | undefined {
    const now = shadow.written.entries[index - 1];
    return now?.term === term ? now : cut.get(index)?.find((entry) => entry.term === term);
  }

  function holds({ hard: mine, entries, base }: LogImage, hard: ShadowHard, first: LogIndex, terms: readonly Term[]) {
    const same = mine.term === hard.term && mine.votedFor === hard.votedFor && base === first - 1;
    return (
      same && entries.length - base === terms.length && terms.every((term, at) => entries[base + at]?.term === term)
    );
  }

  function begin(image: LogImage): void {
    shadow.durable = image;
    shadow.written = copyOf(image);
    shadow.changes++;
    pending = [];
  }

  // No accessors: V8 makes an object literal with a getter slow.
  const shadow: LogShadow & { written: LogImage; durable: LogImage; changes: number } = {
    written: nothing,
    durable: copyOf(nothing),
    changes: 0,
    pending: () => pending.length,
    write({ forget = false, hard, compactTo, truncateAfter, entries = [] }) {
      const added = entries.map(shadowOf);
      const next = { forget, hard, compactTo, truncateAfter, entries: added };
      if (forget) noteCut(0);
      else if (truncateAfter !== undefined) noteCut(truncateAfter);
      change(shadow.written, next, committed);
      shadow.changes++;
      pending.push(next);
      return added;
    },
    synced() {
      const next = pending.shift();
      if (next === undefined) throw new RangeError('there are more syncs than writes');
      change(shadow.durable, next, committed);
    },
    recovered(hard, firstIndex, terms) {
      const image = copyOf(shadow.durable);
      for (let survived = 0; survived <= pending.length; survived++) {
        if (holds(image, hard, firstIndex, terms)) {
          begin(image);
          return survived;
        }
        const next = pending[survived];
        if (next !== undefined) change(image, next, committed);
      }
      return null;
    },
    copy() {
      const written = copyOf(shadow.written);
      const durable = copyOf(shadow.durable);
      const unsynced = [...pending];
      return () => {
        begin(durable);
        shadow.written = written;
        pending = unsynced;
      };
    },
    damaged(hard, firstIndex, terms) {
      const base = firstIndex - 1;
      const entries: ShadowEntry[] = [];
      for (let index = 1; index <= base + terms.length; index++) {
        const entry =
          index > base
            ? everAt(index, terms[index - firstIndex])
            : (shadow.written.entries[index - 1] ?? committed(index));
        if (entry === undefined) return null;
        entries.push(entry);
      }
      begin({ hard, entries, base });
      return 0;
    },
  };
  return shadow;
}
