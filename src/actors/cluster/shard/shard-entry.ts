// The entries in the log of a shard: | format (1 byte) | rows as in rows-codec.ts, with a ShardEntry as the head |
import { assert } from '../../../core/base/assert.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { AppliedEntry, HostChange, HostRows, SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import { hostFromProto, hostToProto } from '../../../core/data/model/host-codec.ts';
import type { HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import { decodeHead, decodeRecords, encodeRecords, recordBytes, sampleRecordBytes } from './rows-codec.ts';
import { changeBytes, changeToProto, namedSchemaToProto, schemaFromProto, usableChange } from './schema-codec.ts';
import type { SchemaTable } from './schema-table.ts';

/** Formats 2 and 3 only lack kinds of records, so the same code reads them. */
const OLDEST_FORMAT = 2;
const FORMAT = 4;
/** The samples of such an entry are imported. */
const FORMAT_OF_IMPORT = 5;

/** An entry that the leader is building. */
export class EntryDraft {
  readonly #rows: HostRows[] = [];
  readonly #samples: SampleRecord[] = [];
  readonly #schemas = new Map<string, vedette.v1.ISchemaSeries>();
  readonly #hosts = new Map<HostId, vedette.v1.IHostChange>();
  readonly #isLogged: (schema: Pick<Schema, 'hash'>) => boolean;
  readonly #deletesByIndex: boolean;
  readonly #otlpCounters = new Set<number>();
  #bytes = 0;
  #isImport = false;

  /**
   * @param isLogged true if every replica knows this schema, so that it can be the base of a change.
   * @param deletesByIndex see `AppliedEntry`.
   */
  constructor(isLogged: (schema: Pick<Schema, 'hash'>) => boolean = () => false, deletesByIndex = false) {
    this.#isLogged = isLogged;
    this.#deletesByIndex = deletesByIndex;
  }

  /** The approximate size in the log. */
  get bytes(): number {
    return this.#bytes;
  }

  get empty(): boolean {
    return this.#rows.length + this.#samples.length + this.#hosts.size === 0;
  }

  /** @param isKnown true if the series of its schema can be left out. */
  addRows(rows: HostRows, isKnown: boolean): void {
    if (!isKnown) this.#addSchema(rows.schema);
    this.#rows.push(rows);
    this.#bytes += recordBytes(rows);
  }

  /** Like `addRows`. */
  addSamples(record: SampleRecord, isKnown: boolean): void {
    if (!isKnown) this.#addSchema(record.schema);
    this.#samples.push(record);
    this.#bytes += sampleRecordBytes(record);
  }

  /** Like `addSamples`. Only for an entry that `takes` them. */
  addImported(record: SampleRecord, isKnown: boolean): void {
    this.#isImport = true;
    this.addSamples(record, isKnown);
  }

  /** Imported and live samples never share an entry. */
  takes(isImport: boolean): boolean {
    return isImport === this.#isImport || this.#rows.length + this.#samples.length === 0;
  }

  #addSchema(schema: Schema): void {
    if (this.#schemas.has(schema.hash)) return;
    const change = usableChange(schema, (hash) => this.#schemas.has(hash) || this.#isLogged({ hash }));
    this.#schemas.set(
      schema.hash,
      change === undefined ? namedSchemaToProto(schema) : changeToProto(schema.hash, change),
    );
    this.#bytes += change === undefined ? seriesBytes(schema.series) : changeBytes(change);
  }

  addOtlpCounter(metric: number): void {
    if (!this.#otlpCounters.has(metric)) this.#bytes += 4;
    this.#otlpCounters.add(metric);
  }

  /** Replaces an earlier record of the same host in this entry. */
  setHost(change: HostChange): void {
    const record = hostToProto(change);
    this.#hosts.set(change.host, record);
    this.#bytes += vedette.v1.HostChange.encode(record).finish().length;
  }

  finish(stampMs: Millis): Uint8Array {
    const head = vedette.v1.ShardEntry.encode({
      stampMs,
      schemas: [...this.#schemas.values()],
      otlpCounters: [...this.#otlpCounters],
      hosts: [...this.#hosts.values()],
      longParts: true,
      ...(this.#deletesByIndex && { deletesByIndex: true }),
    }).finish();
    const entry = encodeRecords(head, { rows: this.#rows, samples: this.#samples }, 1);
    entry[0] = this.#isImport ? FORMAT_OF_IMPORT : FORMAT;
    return entry;
  }
}

/** The time at which the leader proposed an entry. */
export const stampOfEntry = (payload: Uint8Array): number =>
  vedette.v1.ShardEntry.decode(decodeHead(payload, 1).head).stampMs;

/**
 * Decodes an entry and notes its schemas in the table.
 * @throws Error if the entry is damaged, or has another format.
 */
export function decodeEntry(
  index: LogIndex,
  payload: Uint8Array,
  schemas: SchemaTable,
  intern: InternSchema,
): AppliedEntry {
  const format = payload[0] ?? 0;
  assert(
    format >= OLDEST_FORMAT && format <= FORMAT_OF_IMPORT,
    () => `entry ${index} has format ${payload[0]}; this version supports ${OLDEST_FORMAT} to ${FORMAT_OF_IMPORT}`,
  );
  const { head, rowsOffset } = decodeHead(payload, 1);
  const {
    stampMs,
    schemas: included,
    hosts,
    longParts,
    deletesByIndex,
    otlpCounters,
  } = vedette.v1.ShardEntry.decode(head);
  // A base counts as used, so that it stays in the table as long as this entry can be read.
  const useBase = (hash: string) => {
    const base = schemas.find(hash);
    if (base !== undefined) schemas.noteUse(base, index);
    return base;
  };
  for (const schema of included) schemas.noteUse(schemaFromProto(schema, useBase, intern, schemas.findCached), index);
  const { rows, samples } = decodeRecords(payload, rowsOffset, (hash) => schemas.find(hash));
  let last: Schema | null = null;
  for (const { schema } of rows) {
    if (schema !== last) schemas.noteUse(schema, index);
    last = schema;
  }
  for (const { schema } of samples) schemas.noteUse(schema, index);
  const entry = {
    index,
    stampMs,
    rows,
    samples,
    hosts: hosts.map(hostFromProto),
    hasLongParts: longParts,
    deletesByIndex,
    ...(otlpCounters.length > 0 && { otlpCounters }),
  };
  return format === FORMAT_OF_IMPORT ? { ...entry, samples: [], imported: samples } : entry;
}
