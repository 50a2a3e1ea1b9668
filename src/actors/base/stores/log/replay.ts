// Applies a batch that was read from disk to the indexes of its groups.
//
// Invariants
//   1. If records of a group are missing, later records that build on them are ignored: new entries and truncations. Records that do not
//      depend on earlier ones still count, such as term and vote, compaction by a snapshot, and state records (core/data/raft-log/log-records.ts).
//   2. An entry is identified by its index and term, wherever it is stored. State records, and the copies that cleaner.ts makes, refer to
//      entries by these.
import { assert, present } from '../../../../core/base/assert.ts';
import { ALL_OTHER_GROUPS } from '../../../../core/data/raft-log/log-format.ts';
import { decideChain } from '../../../../core/data/raft-log/log-opening.ts';
import type { EntriesRecord, LogRecord } from '../../../../core/data/raft-log/log-records.ts';
import type { ReadBatch } from '../../../../core/data/raft-log/log-tail.ts';
import type { HardState } from '../../../../machines/raft/effects.ts';
import type { LogEntry } from './log-store.ts';
import type { EntryPlace } from './entry-places.ts';
import { GroupIndex, type GroupState, KINDS } from './group-index.ts';
import type { TailCache } from './tail-cache.ts';

export type GroupIndexes = Map<number, GroupIndex>;

export function createGroupIndexes(): GroupIndexes {
  return new Map([[ALL_OTHER_GROUPS, new GroupIndex()]]);
}

/** The index of a group. A new group is intact if ALL_OTHER_GROUPS, which stands for all groups without records, is intact. */
export function indexOf(groups: GroupIndexes, group: number): GroupIndex {
  let index = groups.get(group);
  if (index === undefined) {
    index = new GroupIndex(present(groups.get(ALL_OTHER_GROUPS), 'createGroupIndexes adds it').intact);
    groups.set(group, index);
  }
  return index;
}

/** True if the batch has the state of every group. */
export const hasAllStates = ({ groups }: ReadBatch): boolean => groups.some(({ group }) => group === ALL_OTHER_GROUPS);

/** Keeps no reference to the bytes of the batch. @param cache null if its entries are too old to be cached. */
export function replay(batch: ReadBatch, segment: number, groups: GroupIndexes, cache: TailCache | null): void {
  if (hasAllStates(batch)) forgetOthers(batch, groups);
  for (const { group, before, after } of batch.groups) {
    const index = indexOf(groups, group);
    index.knowledge = decideChain(index.knowledge, index.chain === before ? 'continues' : 'breaks');
    index.chain = after;
  }
  const payloads = payloadsOf(batch, segment);
  for (const record of batch.records) {
    const index = indexOf(groups, record.group);
    if (record.type === 'entries' || record.type === 'copied') applyEntries(record, index, payloads, cache);
    else applyOther(record, index);
  }
}

/** Removes the groups that have no state record in a batch with all states. As far as the writer knew, they were never written. */
function forgetOthers(batch: ReadBatch, groups: GroupIndexes): void {
  const recorded = new Set(batch.records.flatMap(({ type, group }) => (type === 'state' ? [group] : [])));
  for (const group of groups.keys()) if (!recorded.has(group)) groups.delete(group);
}

function applyOther(record: Exclude<LogRecord, EntriesRecord>, index: GroupIndex): void {
  switch (record.type) {
    case 'hard':
      index.hard = hardOf(record);
      break;
    case 'intact':
      index.intact = record.intact;
      break;
    case 'compact':
      index.compactThrough(record.through, record.term);
      break;
    case 'truncate':
      if (index.knowledge === 'known') index.truncateAfter(record.after);
      break;
    case 'forget':
      // Missing records do not matter any more.
      index.knowledge = decideChain(index.knowledge, 'restated');
      index.forget();
      break;
    default:
      index.knowledge = decideChain(index.knowledge, 'restated');
      index.applyState(stateIn(record));
  }
}

const hardOf = ({ term, votedFor }: { term: number; votedFor: string | null }): HardState => ({
  term,
  votedFor: votedFor as HardState['votedFor'],
});

function stateIn(record: Extract<LogRecord, { type: 'state' }>): GroupState {
  const { intact, hard, firstIndex, previousTerm, lastIndex, runs } = record;
  return { intact, hard: hardOf(hard), view: { firstIndex, previousTerm, lastIndex, runs } };
}

const NO_BYTES = new Uint8Array(0);

interface Payloads {
  /** The payload of the next entry; null if it is lost. */
  next(bytes: number): { readonly payload: Uint8Array; readonly offset: number } | null;
  readonly segment: number;
}

function payloadsOf({ header, payloads, lost, end }: ReadBatch, segment: number): Payloads {
  const begin = end - header.payloadBytes;
  let at = 0;
  let count = 0;
  return {
    segment,
    next(bytes) {
      const offset = at;
      at += bytes;
      assert(at <= header.payloadBytes, 'the entries must not exceed the payload bytes of the batch');
      return lost.has(count++) ? null : { payload: payloads.subarray(offset, at), offset: begin + offset };
    },
  };
}

function applyEntries(record: EntriesRecord, group: GroupIndex, payloads: Payloads, cache: TailCache | null): void {
  record.entries.forEach(({ term, kind, bytes, crc }, e) => {
    const found = payloads.next(bytes);
    const index = record.first + e;
    const place: EntryPlace | null =
      found === null ? null : { segment: payloads.segment, offset: found.offset, bytes, crc, kind };
    const isKept = found !== null && (cache !== null || KINDS[kind] === 'configuration');
    const entry: LogEntry = { index, term, kind: KINDS[kind], payload: isKept ? found.payload.slice() : NO_BYTES };
    if (record.type === 'copied') {
      if (place !== null) group.restoreCopy(entry, place);
      return;
    }
    if (group.knowledge !== 'known') return;
    group.restore(entry, place);
    if (place === null || cache === null) return;
    group.cached.push(entry);
    cache.add(group, [entry]);
  });
}
