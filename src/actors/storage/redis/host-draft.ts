// Collects the changes of one host for one batch that shard-writer.ts writes to Redis.
import { cached } from '../../../core/base/cached.ts';
import type { HostRecord, HostRows, SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import { agentsToProto } from '../../../core/data/model/host-codec.ts';
import type { HostId, LogIndex } from '../../../core/base/ids.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import { isMeasured, timeAt } from '../../../core/data/series/sample-record.ts';
import { unpack } from '../../../core/data/model/series-codec.ts';
import type { Work } from '../../../core/base/work.ts';
import type { SeriesHost } from '../../cluster/shard/series/series-store.ts';
import { isTooLarge, mergeRow, type RowPart } from './merge-row.ts';
import type { HostWrite, ExistingKey } from './row-store.ts';
import { plainRows, type RowEncoder } from './row-json.ts';
import { type MergedDescriptions, mergeDescriptions } from './series-names.ts';
import { type WrittenHost, writtenUpTo } from './written-host.ts';

/** Longer descriptions are not kept in memory, but read from the store when the host has a new schema. Those of an agent are shorter. */
const KEPT_LENGTH = 16_384;

/** Most hosts begin with one schema that others have, too. They share its descriptions. */
const firstDescriptions = new WeakMap<Schema, MergedDescriptions>();

export interface WriteContext {
  /** The last log entry in the batch. */
  readonly after: LogIndex;
  readonly record: HostRecord | undefined;
  /** In seconds since 1970. */
  readonly lastSeen: number;
  readonly encoder: RowEncoder;
}

/** What is written to the store at once: a draft for each host that has changed. */
export interface Batch {
  readonly drafts: readonly HostDraft[];
  /** The last log entry in the batch. */
  readonly after: LogIndex;
}

export class HostDraft {
  readonly host: HostId;
  /** The index of the host's last deletion when the draft began; 0 if there was none. */
  readonly deletedAt: LogIndex;
  /** True if the store still has the host's data from before that deletion. */
  readonly #isAnew: boolean;
  readonly #known: WrittenHost;
  readonly #seconds = new Map<number, RowPart[]>();
  readonly #schemas = new Set<Schema>();
  /** The results of `merge`. */
  readonly #merged = new Map<number, Uint8Array>();
  #described: (MergedDescriptions & { readonly isNew: boolean }) | null = null;
  #rowCount = 0;
  #newest: number;
  #record: HostRecord | null;

  constructor(host: HostId, known: WrittenHost, deletedAt: LogIndex = 0) {
    this.host = host;
    this.deletedAt = deletedAt;
    this.#isAnew = deletedAt > 0 && known.index !== null && known.index < deletedAt;
    this.#known = this.#isAnew ? { ...writtenUpTo(null, known.done), index: known.index } : known;
    this.#newest = this.#known.newest;
    this.#record = this.#known.record;
  }

  get rowCount(): number {
    return this.#rowCount;
  }

  /** True if a row or the descriptions are beyond the limit. Valid after `merge`. */
  get isTooLarge(): boolean {
    return this.#described?.isCut === true || [...this.#merged.values()].some(isTooLarge);
  }

  /** @param oldest rows up to this second have expired. */
  add({ schema, timestamps, packed }: HostRows, oldest: number): void {
    const values = unpack(packed);
    const rows = timestamps.length;
    for (let from = 0, to = 0; from < rows; from = to) {
      const second = secondOf(timestamps[from]);
      for (to = from + 1; to < rows && secondOf(timestamps[to]) === second; ) to++;
      if (second <= oldest) continue;
      this.#rowCount += to - from;
      this.#addPart(second, { schema, timestamps, values, from, to });
    }
    if (!this.#known.schemas.has(schema)) this.#schemas.add(schema);
  }

  /** Like `add`. All samples of a second count as one row. */
  addSamples(record: SampleRecord, oldest: number): void {
    const { schema, values } = record;
    for (let from = 0, to = 0; from < values.length; from = to) {
      const second = secondOf(timeAt(record, from));
      for (to = from + 1; to < values.length && secondOf(timeAt(record, to)) === second; ) to++;
      if (second <= oldest || !values.subarray(from, to).some(isMeasured)) continue;
      if (!this.#seconds.has(second)) this.#rowCount++;
      this.#addPart(second, { record, from, to });
      if (!this.#known.schemas.has(schema)) this.#schemas.add(schema);
    }
  }

  /** The existing data to read first, because the new samples and series may have to be merged with it. */
  keysToRead(): ExistingKey[] {
    const { host } = this;
    const requests: ExistingKey[] = [];
    for (const second of this.#seconds.keys()) if (second <= this.#known.newest) requests.push({ host, what: second });
    if (this.#known.series === null && this.#schemas.size > 0) requests.push({ host, what: 'series' });
    return requests;
  }

  /**
   * Does the part of `write` that may take long. Call it first.
   * @param existing the data that was read for the requests of `keysToRead()`.
   */
  *merge(existing: readonly (string | null)[], inStore: SeriesHost | undefined): Work<void> {
    const stored = new Map(this.keysToRead().map(({ what }, at) => [what, existing[at] ?? null]));
    for (const [second, parts] of this.#seconds) {
      const row = stored.get(second) ?? null;
      if (plainRows(parts, row) === null) this.#merged.set(second, yield* mergeRow(parts, row));
    }
    // If there are no new schemas, the series in the store stay the same.
    const [first, ...others] = this.#schemas;
    if (first === undefined) return;
    const before = this.#known.series ?? stored.get('series') ?? '';
    const isFirst = before === '' && others.length === 0 && inStore === undefined;
    let described = isFirst ? firstDescriptions.get(first) : undefined;
    if (described === undefined) {
      const added = [first, ...others].flatMap(({ series }) => series);
      described = yield* mergeDescriptions(before, added, inStore?.series ?? new Map());
      if (isFirst) firstDescriptions.set(first, described);
    }
    this.#described = { ...described, isNew: described.text !== before };
  }

  write({ after, record, lastSeen, encoder }: WriteContext): HostWrite {
    const rows = Array.from(this.#seconds, ([second, parts]) => ({
      second,
      data: this.#merged.get(second) ?? encoder.encode(parts, null),
    }));
    const fields: string[] = [];
    if (this.#newest > this.#known.newest) fields.push('newest', `${this.#newest}`);
    if (record !== undefined && record !== this.#known.record) {
      this.#record = record;
      fields.push(...fieldsOf(record));
    }
    if (this.#described?.isNew === true) fields.push('series', this.#described.text);
    return { host: this.host, before: this.#known.index, after, lastSeen, isAnew: this.#isAnew, rows, fields };
  }

  /** The state of the host after the write. It takes the place of the earlier one. */
  written(after: LogIndex): WrittenHost {
    const schemas = this.#described?.isPruned === true ? new WeakSet<Schema>() : this.#known.schemas;
    for (const schema of this.#schemas) schemas.add(schema);
    const series = this.#described?.text ?? this.#known.series;
    return {
      ...this.#known,
      index: after,
      done: after,
      newest: this.#newest,
      record: this.#record,
      series: series !== null && series.length <= KEPT_LENGTH ? series : null,
      schemas,
    };
  }

  #addPart(second: number, part: RowPart): void {
    cached(this.#seconds, second, () => []).push(part);
    if (second > this.#newest) this.#newest = second;
  }
}

const secondOf = (time: number | undefined): number => Math.floor((time ?? 0) / 1000);

function fieldsOf(record: HostRecord): string[] {
  const { state, labels, firstSeenMs, stateSinceMs, clockSkewMs, duplicates = [] } = record;
  return [
    ...['state', state, 'labels', JSON.stringify(sortedLabels(labels))],
    ...(record.kind === undefined ? [] : ['kind', record.kind]),
    ...(stateSinceMs === undefined ? [] : ['state_since', `${Math.floor(stateSinceMs / 1000)}`]),
    ...['duplicates', JSON.stringify(agentsToProto(duplicates)), 'rejection', record.rejection ?? ''],
    ...['first_seen', `${Math.floor(firstSeenMs / 1000)}`, 'clock_skew_ms', `${Math.round(clockSkewMs)}`],
  ];
}
