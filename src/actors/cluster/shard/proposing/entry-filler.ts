// Puts into an entry what is new in a proposal. Rows, samples and changes of hosts are left out if they are stored already, or are in a
// pending entry. In the second case, the proposal waits for that entry instead.
import type { HostId, LogIndex } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { apart, finerSizeText } from '../../../../core/base/text/rounding.ts';
import type {
  HostRecord,
  HostRows,
  SampleRecord,
  Schema,
  SeriesDefinition,
} from '../../../../core/data/model/frame.ts';
import { labelBytes, seriesBytes } from '../../../../core/data/model/series-codec.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import type { Sent } from '../../../../core/data/protocols/otlp-sender.ts';
import { deltaMetricOf, totalMetricOf } from '../../../../core/data/series/otlp-counters.ts';
import { type Clock, timeRange } from '../../../../streams/time/clock.ts';
import { kindAfter } from '../hosts/host-kind.ts';
import { createHostRecords, type HostRecords, type HostUpdate } from '../hosts/host-records.ts';
import { createInflightRows, filterRows } from '../row-filter.ts';
import { addRefused, type RefusedSamples, schemasOf } from '../row-proposal.ts';
import type { SchemaTable } from '../schema-table.ts';
import { sampleRecordBytes } from '../rows-codec.ts';
import { Senders } from '../senders/senders.ts';
import { ShortRuns } from '../senders/short-runs.ts';
import { DeltaTotals, type DeltaTotalsPorts } from '../series/delta-totals.ts';
import { SampleFilter } from '../series/sample-filter.ts';
import { EntryDraft } from '../shard-entry.ts';
import type { WritableWindow } from '../window/hot-window.ts';
import type { PendingEntry } from './pending-entries.ts';
import type { HostNames } from '../../../../core/features/names/host-names.ts';
import type { LeaderProposal, QueuedProposal } from './proposal-queue.ts';

export interface EntryFillerPorts extends DeltaTotalsPorts {
  readonly window: WritableWindow;
  readonly schemas: SchemaTable;
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  readonly clock: Clock;
  readonly appliedIndex: () => LogIndex;
  /** True if the next entry must have `deletesByIndex`. */
  readonly beginsToDeleteByIndex: () => boolean;
  readonly names?: HostNames | undefined;
}

/** What has become of one proposal. */
interface Added {
  /** All entries that the proposal depends on. */
  readonly waitsFor: Set<PendingEntry>;
  refused: RefusedSamples | null;
  /** The records of OTLP that the entry had no room for, because they have grown by their senders' labels. */
  rest?: readonly SampleRecord[];
}

/** The room in an entry that its estimated size may take. */
const ENTRY_BYTES = limits.raft.entryBytesMax - 16 * 1024;
/** The record of a host, without its labels. */
const HOST_BYTES = 64;

export class EntryFiller {
  /** These are described at `ShardCounters` in shard.ts. */
  readonly counters = { duplicates: 0, conflicts: 0, refusedSamples: 0, repeatedDeltas: 0 };
  readonly totals: DeltaTotals;
  readonly #ports: EntryFillerPorts;
  /** True if an entry can use the schema without its series. */
  readonly #isLogged: (schema: Pick<Schema, 'hash'>) => boolean;
  /** These three remember what the pending entries have. */
  readonly #rows = createInflightRows<PendingEntry>();
  readonly #samples: SampleFilter<PendingEntry>;
  readonly #hosts: HostRecords<PendingEntry>;
  #senders: Senders;
  readonly #shortRuns: ShortRuns;

  constructor(ports: EntryFillerPorts) {
    this.#ports = ports;
    this.totals = new DeltaTotals(ports);
    this.#isLogged = (schema) => ports.schemas.isKnown(schema, ports.appliedIndex());
    this.#samples = new SampleFilter({ ...ports, isLogged: this.#isLogged });
    this.#hosts = createHostRecords(ports.hosts, () => timeRange(ports.clock).latestMs);
    this.#senders = this.#newSenders();
    this.#shortRuns = new ShortRuns(ports);
  }

  newDraft(): EntryDraft {
    return new EntryDraft(this.#isLogged, this.#ports.beginsToDeleteByIndex());
  }

  /** True if the proposal may join the draft, and the entry then stays within the limit of Raft. */
  fits({ proposal, bytes }: QueuedProposal, draft: EntryDraft): boolean {
    if (!draft.takes(proposal.isImport === true)) return false;
    return draft.empty || draft.bytes + bytes + headBytes(proposal, this.#isLogged) <= ENTRY_BYTES;
  }

  addHost(update: HostUpdate, entry: PendingEntry, draft: EntryDraft): void {
    const change = this.#hosts.change(update, this.#ports.clock.now(), entry);
    if (change !== null) draft.setHost(change);
  }

  addProposal(proposal: LeaderProposal, entry: PendingEntry, draft: EntryDraft): Readonly<Added> {
    const added: Added = { waitsFor: new Set(), refused: null };
    for (const update of proposal.hosts) this.#dependOnHost(update, entry, draft, added);
    for (const rows of proposal.rows) this.#addRows(rows, entry, draft, added);
    const { samples = [] } = proposal;
    for (const [at, record] of samples.entries()) {
      if (seriesBytes(record.schema.series) > limits.series.definitionBytesMax)
        added.refused = addRefused(added.refused, tooLarge(record));
      else if (proposal.isImport === true) this.#addImported(record, entry, draft, added);
      else if (record.sent === undefined) this.#addSamples(record, entry, draft, added);
      else if (!this.#addSent(record, record.sent, entry, draft, added)) {
        added.rest = samples.slice(at);
        break;
      }
    }
    this.counters.refusedSamples += added.refused?.samples ?? 0;
    return added;
  }

  /** The delta with the labels that keep its resource apart from others. */
  placeDelta(delta: Delta): Delta {
    return this.#senders.placeDelta(delta);
  }

  /**
   * @param deltas of the same series, in order of time. @param waitsFor gets the entries that they depend on.
   * @returns an item for each of the first deltas, which is null unless it is refused. The others are left for a later entry.
   */
  addDeltas(
    deltas: readonly Delta[],
    entry: PendingEntry,
    draft: EntryDraft,
    waitsFor: Set<PendingEntry>,
  ): (RefusedSamples | null)[] {
    const { record, outcomes } = this.totals.add(deltas);
    const { series, histogram } = deltas[0] as Delta;
    if (record !== undefined) {
      this.#addRecord(record, entry, draft, { waitsFor, refused: null });
      this.#endRuns(record, entry, draft);
      for (const metric of this.#ports.hasFormat('release-0.8') ? series.map(deltaMetricOf) : [])
        if (!this.#ports.series().otlpCounters.has(metric)) draft.addOtlpCounter(metric);
    }
    return outcomes.map((outcome) => {
      if (outcome === 'repeat') this.counters.repeatedDeltas++;
      if (typeof outcome === 'string') return null;
      if (outcome.isLate !== true) this.counters.refusedSamples++;
      return { ...outcome, histograms: Number(histogram !== undefined) };
    });
  }

  /** Forgets what the entry has, because its outcome is known. */
  forget(entry: PendingEntry): void {
    this.#rows.remove(entry);
    this.#samples.remove(entry);
    this.#hosts.remove(entry);
    if (entry.outcome?.outcome !== 'done') this.#senders = this.#newSenders();
  }

  forgetAll(): void {
    this.#rows.clear();
    this.#samples.clear();
    this.#hosts.clear();
    this.totals.leadershipChanged();
    this.#senders = this.#newSenders();
  }

  #newSenders(): Senders {
    return new Senders({ ...this.#ports, historyOf: (series) => this.#samples.historyOf(series) });
  }

  #dependOnHost(update: HostUpdate, entry: PendingEntry, draft: EntryDraft, added: Added): void {
    this.addHost(update, entry, draft);
    const entryWithHost = this.#hosts.pendingEntry(update.host);
    if (entryWithHost !== undefined) added.waitsFor.add(entryWithHost);
  }

  #addRows(proposed: HostRows, entry: PendingEntry, draft: EntryDraft, added: Added): void {
    const { rows, duplicates, conflicts, waitsFor } = filterRows(proposed, this.#ports.window, this.#rows);
    this.counters.duplicates += duplicates;
    this.counters.conflicts += conflicts;
    for (const other of waitsFor) added.waitsFor.add(other);
    if (rows === null) return;
    // The record of a new host is added with its first rows.
    const wasTarget = this.#ports.hosts.get(rows.host)?.kind === 'target';
    this.#dependOnHost({ host: rows.host, ...(wasTarget && { kind: 'host' }) }, entry, draft, added);
    draft.addRows(rows, this.#isLogged(rows.schema));
    this.#rows.add(entry, rows);
    added.waitsFor.add(entry);
  }

  #addSamples(proposed: SampleRecord, entry: PendingEntry, draft: EntryDraft, added: Added): void {
    const { record, refused, conflicts, waitsFor } = this.#samples.take(proposed, entry);
    added.refused = addRefused(added.refused, refused);
    this.counters.conflicts += conflicts;
    for (const other of waitsFor) added.waitsFor.add(other);
    if (record !== null) this.#addRecord(record, entry, draft, added);
    else if (refused === null) this.counters.duplicates++;
  }

  /** @returns false if the entry has no room for all of it. */
  #addSent(record: SampleRecord, sent: Sent, entry: PendingEntry, draft: EntryDraft, added: Added): boolean {
    const isWhole = this.#senders.place(record, sent, (placed, isUsual) => {
      const counters = isUsual ? [] : this.#newCounters(placed);
      if (seriesBytes(placed.schema.series) > limits.series.definitionBytesMax)
        added.refused = addRefused(added.refused, tooLarge(placed));
      else if (!draft.empty && !this.#hasRoom(placed, draft, 4 * counters.length)) return false;
      else this.#addSamples(placed, entry, draft, added);
      for (const metric of counters) draft.addOtlpCounter(metric);
      if (!isUsual) this.#endRuns(placed, entry, draft);
      return true;
    });
    const message = this.#senders.takeWarning();
    if (message !== '') added.refused ??= { samples: 0, message };
    return isWhole;
  }

  /** The counters of a cumulative record that the shard has not listed yet. */
  #newCounters({ host, schema, columns }: SampleRecord): number[] {
    const { otlpCounters } = this.#ports.series();
    const all = new Set(
      Array.from(columns, (column) => totalMetricOf(host, schema.series[column] as SeriesDefinition)),
    );
    return [...all].filter((metric): metric is number => metric !== null && !otlpCounters.has(metric));
  }

  #hasRoom(record: SampleRecord, draft: EntryDraft, moreBytes = 0): boolean {
    const schemaBytes = this.#isLogged(record.schema) ? 0 : seriesBytes(record.schema.series);
    const bytes = schemaBytes + sampleRecordBytes(record) + HOST_BYTES + record.host.length + moreBytes;
    return draft.bytes + bytes <= ENTRY_BYTES;
  }

  /** Nobody waits for these markers. Those that do not fit are left out, and their series end later by themselves. */
  #endRuns(record: SampleRecord, entry: PendingEntry, draft: EntryDraft): void {
    for (const markers of this.#shortRuns.note(record))
      if (this.#hasRoom(markers, draft))
        this.#addSamples(markers, entry, draft, { waitsFor: new Set(), refused: null });
  }

  #addRecord(record: SampleRecord, entry: PendingEntry, draft: EntryDraft, added: Added): void {
    const { host, schema } = record;
    const kind = kindAfter(this.#ports.hosts.get(host), schema, this.#ports.series().hostOf(host), this.#ports.names);
    this.#dependOnHost({ host, ...kind }, entry, draft, added);
    draft.addSamples(record, this.#isLogged(schema));
    added.waitsFor.add(entry);
  }

  /** Imported samples are not filtered, because the files drop those that they have already. */
  #addImported(record: SampleRecord, entry: PendingEntry, draft: EntryDraft, added: Added): void {
    // Live samples tell later whether a new source is a machine.
    const isNew = !this.#ports.hosts.has(record.host);
    this.#dependOnHost({ host: record.host, ...(isNew && { kind: 'target' }) }, entry, draft, added);
    draft.addImported(record, this.#isLogged(record.schema));
    added.waitsFor.add(entry);
  }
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

/** A schema of this size has a single series, because ingest/batch-split.ts divides large ones. */
function tooLarge({ host, schema, values }: SampleRecord): RefusedSamples {
  const [size, limit] = apart(seriesBytes(schema.series), limits.series.definitionBytesMax, finerSizeText);
  const message = `a series of ${JSON.stringify(schema.series[0]?.metric)} at ${JSON.stringify(host)} was refused: its labels take ${size}, and the limit is ${limit}. Send shorter ones`;
  return { samples: values.length, message };
}
