// Runs on the leader of a shard: combines the new rows of waiting proposals into log entries. Under low load there is one entry at a time,
// under high load one every few milliseconds. Proposals that may wait are kept until the next tick (tick.ts).
//
//   propose ─▶ queue ─▶ drop known rows ─▶ entry ─▶ Raft ─▶ outcome ─▶ all callers with rows in the entry
//
// Invariants
//   1. A row is not proposed again while an entry with it may still be applied. If an entry takes too long, its callers get `unknown`, but
//      its rows are remembered until the outcome is certain, or the term has ended.
//   2. An entry is never larger than the limit of Raft. When it is full, the remaining proposals go into the next one.
//   3. A new leader keeps proposals until it serves, for `batchMs` at most. A caller that is refused would not learn when to try again.
import { assert } from '../../../core/base/assert.ts';
import type { HostRecord, SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import type { BrokerId, HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type NotDone, notDone, type Outcome } from '../../../core/data/cluster/outcome.ts';
import { apart, finerSizeText } from '../../../core/base/text/rounding.ts';
import { labelBytes, seriesBytes } from '../../../core/data/model/series-codec.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { nextStamp } from '../../../core/base/trusted-time.ts';
import { type Clock, type Timer, timeRange } from '../../../streams/time/clock.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import { kindAfter } from './hosts/host-kind.ts';
import { createHostRecords, type HostUpdate } from './hosts/host-records.ts';
import type { WritableWindow } from './window/hot-window.ts';
import { createInflightRows, filterRows } from './row-filter.ts';
import { addRefused, type ProposalOutcome, type RefusedSamples, type RowProposal, schemasOf } from './row-proposal.ts';
import { recordsBytes } from './rows-codec.ts';
import type { SchemaTable } from './schema-table.ts';
import { SampleFilter, type SampleFilterPorts } from './series/sample-filter.ts';
import { EntryDraft } from './shard-entry.ts';
import type { Tick } from './tick.ts';

/** Like a RowProposal, but the leader may add other changes of a host. */
export interface LeaderProposal extends Pick<RowProposal, 'rows' | 'samples' | 'mayWait' | 'isImport'> {
  readonly hosts: readonly HostUpdate[];
}

export interface Proposer {
  propose(proposal: LeaderProposal, done: (outcome: ProposalOutcome) => void): void;
  /** Proposes a change of a host's record. This may fail; the caller checks periodically whether it was replicated. */
  announce(update: HostUpdate): void;
  /** Leadership began or ended. Pending entries belong to the previous leadership. */
  leadershipChanged(): void;
  /** These three are described at `ShardCounters` in shard.ts. */
  readonly duplicates: number;
  readonly conflicts: number;
  readonly refusedSamples: number;
  stop(): void;
}

export interface ProposerPorts extends Omit<SampleFilterPorts, 'isLogged'> {
  readonly raft: RaftGroup;
  readonly window: WritableWindow;
  /** True while the files are behind the log. An import then has to wait, or it would fill the log, and live rows would be refused. */
  readonly isFilingBehind: () => boolean;
  readonly schemas: SchemaTable;
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  readonly clock: Clock;
  readonly tick: Tick;
  /** The timestamp of the newest applied entry. Timestamps decrease only after a clock was wrong (`nextStamp`). */
  readonly lastStamp: () => Millis;
  readonly appliedIndex: () => LogIndex;
}

interface Waiting {
  readonly proposal: LeaderProposal;
  readonly bytes: number;
  readonly done: (outcome: ProposalOutcome) => void;
}

/** A proposed entry, and the callers that wait for it. */
interface PendingEntry {
  outcome: Outcome<unknown> | null;
  /** True after a timeout: all callers get `unknown`. */
  overdue: boolean;
  waiters: ((outcome: Outcome<unknown>) => void)[];
}

interface Added {
  /** All entries that the proposal depends on. */
  readonly waitsFor: ReadonlySet<PendingEntry>;
  readonly refused: RefusedSamples | null;
}

const { gatherMs, batchMs, batchBytes, waitingBytesMax, proposalTimeoutMs, settleTimeoutMs } = limits.shard;
/** The room in an entry that its estimated size may take. */
const ENTRY_BYTES = limits.raft.entryBytesMax - 16 * 1024;
/** The record of a host, without its labels. */
const HOST_BYTES = 64;
const OVERDUE: Outcome<unknown> = { outcome: 'unknown', message: 'timed out before the rows were committed' };

/** A caller that is told of a timeout sends its rows again, which would add to the work of a broker that is behind. */
const timeoutOf = (raft: RaftGroup): Millis =>
  proposalTimeoutMs + (raft.isBehind?.() === true ? limits.pacing.repeatAfterMs : 0);

export function createProposer(ports: ProposerPorts): Proposer {
  const { raft, window, schemas, clock, tick } = ports;
  const inflight = createInflightRows<PendingEntry>();
  const isLogged = (schema: Pick<Schema, 'hash'>) => schemas.isKnown(schema, ports.appliedIndex());
  const sampleFilter = new SampleFilter<PendingEntry>({ ...ports, isLogged });
  const records = createHostRecords<PendingEntry>(ports.hosts, () => timeRange(clock).latestMs);
  const pendingEntries = new Set<PendingEntry>();
  const announcements = new Map<HostId, HostUpdate>();
  let waiting: Waiting[] = [];
  let waitingBytes = 0;
  let timer: Timer | null = null;
  /** True if `flush` is scheduled. */
  let isDue = false;
  /** False while all that is waiting may wait for the tick. */
  let isUrgent = false;
  let stamp: Millis = 0;
  let duplicates = 0;
  let conflicts = 0;
  let refusedSamples = 0;
  let stopped = false;

  /** @param isGathered true if the rows waited while another entry was in progress. Then they need no more time to gather. */
  function schedule(isGathered = false): void {
    if (stopped || isDue) return;
    if (!isUrgent && waitingBytes < batchBytes) return tick.wait(flush);
    if (!raft.status.serving || (pendingEntries.size > 0 && waitingBytes < batchBytes)) {
      timer ??= clock.after(batchMs, () => {
        timer = null;
        flush();
      });
      return;
    }
    timer?.cancel();
    timer = null;
    isDue = true;
    const begin = () => {
      isDue = false;
      flush();
    };
    if (isGathered || waitingBytes >= batchBytes) clock.defer(begin);
    else clock.after(gatherMs, begin);
  }

  function flush(): void {
    if (stopped || (waiting.length === 0 && announcements.size === 0)) return;
    if (!raft.status.serving) {
      refuseAll();
      return;
    }
    const draft = new EntryDraft(isLogged);
    const entry: PendingEntry = { outcome: null, overdue: false, waiters: [] };
    for (const [host, update] of announcements) {
      if (draft.bytes >= batchBytes) break;
      announcements.delete(host);
      putHost(update, entry, draft);
    }
    let taken = 0;
    for (const { proposal, bytes, done } of waiting) {
      if ((taken > 0 && draft.bytes >= batchBytes) || !draft.takes(proposal.isImport === true)) break;
      if (!draft.empty && draft.bytes + bytes + headBytes(proposal, isLogged) > ENTRY_BYTES) break;
      taken++;
      waitingBytes -= bytes;
      const { waitsFor, refused } = addProposal(proposal, entry, draft);
      settleWith(waitsFor, (outcome) =>
        done(outcome.outcome === 'done' ? { outcome: 'done', value: refused } : outcome),
      );
    }
    waiting = waiting.slice(taken);
    if (draft.empty) finish(entry, { outcome: 'done', value: null });
    else launch(entry, draft);
    isUrgent = waiting.length + announcements.size > 0;
    if (isUrgent) schedule();
  }

  /** Adds the new rows to the entry. */
  function addProposal(proposal: LeaderProposal, entry: PendingEntry, draft: EntryDraft): Added {
    const waitsFor = new Set<PendingEntry>();
    const dependOnHost = (update: HostUpdate) => {
      putHost(update, entry, draft);
      const pendingEntry = records.pendingEntry(update.host);
      if (pendingEntry !== undefined) waitsFor.add(pendingEntry);
    };
    for (const hint of proposal.hosts) dependOnHost(hint);
    for (const proposed of proposal.rows) {
      const filtered = filterRows(proposed, window, inflight);
      duplicates += filtered.duplicates;
      conflicts += filtered.conflicts;
      for (const other of filtered.waitsFor) waitsFor.add(other);
      const { rows } = filtered;
      if (rows === null) continue;
      // The record of a new host is added with its first rows.
      dependOnHost({ host: rows.host, ...(ports.hosts.get(rows.host)?.kind === 'target' && { kind: 'host' }) });
      draft.addRows(rows, isLogged(rows.schema));
      inflight.add(entry, rows);
      waitsFor.add(entry);
    }
    let refused: RefusedSamples | null = null;
    for (const proposed of proposal.samples ?? []) {
      if (seriesBytes(proposed.schema.series) > limits.series.definitionBytesMax) {
        refused = addRefused(refused, tooLarge(proposed));
        continue;
      }
      if (proposal.isImport === true) {
        // The files drop the samples that they have already. Live samples tell later whether the source is a machine.
        dependOnHost({ host: proposed.host, ...(!ports.hosts.has(proposed.host) && { kind: 'target' }) });
        draft.addImported(proposed, isLogged(proposed.schema));
        waitsFor.add(entry);
        continue;
      }
      const { record, ...filtered } = sampleFilter.take(proposed, entry);
      refused = addRefused(refused, filtered.refused);
      conflicts += filtered.conflicts;
      for (const other of filtered.waitsFor) waitsFor.add(other);
      if (record === null) {
        if (filtered.refused === null) duplicates++;
        continue;
      }
      const kind = kindAfter(ports.hosts.get(record.host), record.schema, ports.series().hostOf(record.host));
      dependOnHost({ host: record.host, ...kind });
      draft.addSamples(record, isLogged(record.schema));
      waitsFor.add(entry);
    }
    refusedSamples += refused?.samples ?? 0;
    return { waitsFor, refused };
  }

  function putHost(update: HostUpdate, entry: PendingEntry, draft: EntryDraft): void {
    const change = records.change(update, clock.now(), entry);
    if (change !== null) draft.setHost(change);
  }

  function launch(entry: PendingEntry, draft: EntryDraft): void {
    const now = clock.now();
    stamp = Math.max(nextStamp(stamp, now), nextStamp(ports.lastStamp(), now));
    pendingEntries.add(entry);
    const timeout = clock.after(timeoutOf(raft), () => {
      entry.overdue = true;
      tellWaiters(entry, OVERDUE);
    });
    raft.propose(draft.finish(stamp), settleTimeoutMs, (outcome) => {
      timeout.cancel();
      finish(entry, outcome);
      if (waiting.length + announcements.size > 0) schedule(true);
    });
  }

  function finish(entry: PendingEntry, outcome: Outcome<unknown>): void {
    assert(entry.outcome === null, 'an entry has only one outcome');
    entry.outcome = outcome;
    pendingEntries.delete(entry);
    inflight.remove(entry);
    sampleFilter.remove(entry);
    records.remove(entry);
    tellWaiters(entry, outcome);
  }

  function tellWaiters(entry: PendingEntry, outcome: Outcome<unknown>): void {
    const { waiters } = entry;
    entry.waiters = [];
    for (const tell of waiters) tell(outcome);
  }

  /** The outcome of a proposal combines those of all entries with its rows. */
  function settleWith(waitsFor: ReadonlySet<PendingEntry>, done: (outcome: Outcome<unknown>) => void): void {
    let entriesLeft = waitsFor.size;
    let worst: Outcome<unknown> = { outcome: 'done', value: null };
    const tell = (outcome: Outcome<unknown>) => {
      if (outcome.outcome !== 'done') worst = outcome;
      if (--entriesLeft <= 0) done(combinedOutcome(worst, waitsFor.size));
    };
    if (entriesLeft === 0) {
      clock.defer(() => done(worst));
      return;
    }
    for (const entry of waitsFor) {
      if (entry.overdue) clock.defer(() => tell(OVERDUE));
      else entry.waiters.push(tell);
    }
  }

  function refuseAll(): void {
    const refused = waiting;
    waiting = [];
    waitingBytes = 0;
    announcements.clear();
    isUrgent = false;
    for (const { done } of refused) done(notLeading(raft.status.leader));
  }

  return {
    propose(proposal, done) {
      const { role, leader } = raft.status;
      const refusal = stopped || role !== 'leader' ? notLeading(leader) : refusalOf(proposal, ports);
      if (refusal !== null) {
        clock.defer(() => done(refusal));
        return;
      }
      const { rows, samples = [] } = proposal;
      const bytes = recordsBytes({ rows, samples });
      if (waitingBytes + bytes > waitingBytesMax) {
        const message = `more than ${sizeText(waitingBytesMax)} of rows are waiting for ${raft.id}`;
        clock.defer(() => done(notDone('RESOURCE_EXHAUSTED', message, leader)));
        return;
      }
      waiting.push({ proposal, bytes, done });
      waitingBytes += bytes;
      if (proposal.mayWait !== true) isUrgent = true;
      schedule();
    },
    announce(update) {
      announcements.set(update.host, { ...announcements.get(update.host), ...update });
      isUrgent ||= !tick.isOn();
      schedule();
    },
    leadershipChanged() {
      inflight.clear();
      sampleFilter.clear();
      records.clear();
      pendingEntries.clear();
      if (!raft.status.serving) refuseAll();
      else if (waiting.length > 0) schedule(true);
    },
    get duplicates() {
      return duplicates;
    },
    get conflicts() {
      return conflicts;
    },
    get refusedSamples() {
      return refusedSamples;
    },
    stop() {
      stopped = true;
      tick.cancel(flush);
      timer?.cancel();
      refuseAll();
    },
  };
}

/** The most that the schemas and hosts of a proposal with samples add to an entry. With rows alone it always fits (`checkLimits`). */
function headBytes({ rows, samples = [], hosts }: LeaderProposal, isLogged: (schema: Schema) => boolean): number {
  if (samples.length === 0) return 0;
  let bytes = 0;
  for (const schema of schemasOf({ rows, samples })) if (!isLogged(schema)) bytes += seriesBytes(schema.series);
  for (const { host } of [...rows, ...samples]) bytes += HOST_BYTES + host.length;
  for (const { host, labels = {} } of hosts) bytes += HOST_BYTES + host.length + labelBytes(labels);
  return bytes;
}

/** Returns the reason why the leader cannot take a proposal now; null if it can. */
function refusalOf({ isImport }: LeaderProposal, ports: ProposerPorts): NotDone | null {
  const { id, status } = ports.raft;
  if (isImport === true && ports.isFilingBehind())
    return notDone('RESOURCE_EXHAUSTED', `the history files of ${id} are behind its log`, status.leader);
  return null;
}

/** A schema of this size has a single series, because ingest/batch-split.ts divides large ones. */
function tooLarge({ host, schema, values }: SampleRecord): RefusedSamples {
  const [size, limit] = apart(seriesBytes(schema.series), limits.series.definitionBytesMax, finerSizeText);
  const message = `a series of ${JSON.stringify(schema.series[0]?.metric)} at ${JSON.stringify(host)} was refused: its labels take ${size}, and the limit is ${limit}. Send shorter ones`;
  return { samples: values.length, message };
}

function notLeading(leader: BrokerId | null): NotDone {
  return notDone(
    'UNAVAILABLE',
    leader === null ? 'the shard has no leader at the moment' : `the leader of the shard is ${leader}`,
    leader,
  );
}

/** If one of several entries failed, the others may have been applied, so the outcome is `unknown`. A retry is harmless. */
function combinedOutcome(worst: Outcome<unknown>, entries: number): Outcome<unknown> {
  return worst.outcome === 'notDone' && entries > 1 ? { outcome: 'unknown', message: worst.message } : worst;
}
