// The schemas of the rows in the queue. A schema is the list of a row's series, so a queued row needs only numbers: 400 bytes instead of
// 4,000. The list changes with the host's busiest programs, so a day without brokers may need thousands of schemas.
//
// Invariants
//   1. A schema is kept while a row in the queue has it, or the last acknowledged row.
//   2. A row is written to disk only after its schema. An append is synced in the background when the queue is, because most rows are
//      acknowledged before that. So a loss of power may cost the newest rows, as it may in the queue. Until that sync, "on disk" may mean
//      in a tail (queue-tails.ts). If a nearly full disk refuses that tail, the file is rewritten without the unused schemas.
//   3. An id that a row in the queue has is never given to another schema.
//   4. A damaged file is set aside, and so are the files of the queue with rows whose schemas are lost.
//   5. A file that cannot be read, or has a newer format, stays as it is, and so does the queue. The file also stays while the queue is
//      frozen, because rows that could not be read may need its schemas.
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { describeError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { vedette } from '../../core/data/proto/proto.ts';
import { isSameSchema } from '../../core/data/model/schema-change.ts';
import { finish, joinBytes } from '../../core/base/work.ts';
import type { SampleQueue } from '../base/stores/queue/queue.ts';
import { decodeSchema, encodeAppended, encodeFile, encodeSchema } from './schema-changes.ts';
import type { KnownSchema, StoredSchema } from './schema-changes.ts';
import { type SchemaDisk, SchemaTableFile } from './schema-file.ts';

export interface SchemaTable {
  /** From now on, the table forgets the schemas that no row in this queue has. */
  follow(queue: SampleQueue): void;
  /** The id for the next row of the queue. It is a new one if the series differ from those of the row before. */
  idOf(series: readonly SeriesDefinition[]): number;
  /** True if the schema is on disk. Otherwise rows on disk must not use it. */
  isDurable(id: number): boolean;
  /** Fast for the same or the next id, as a reader of the queue needs them. */
  get(id: number): readonly SeriesDefinition[] | undefined;
  /** The schema of the last acknowledged row, which the brokers know. Without one, that of the first row in the queue. */
  oldest(): KnownSchema | null;
  close(): void;
}

interface Entry {
  stored: StoredSchema;
  /** The sequence of its last row in the queue. */
  lastSequence: number;
  /** The next one in the file. */
  next: Entry | null;
  before: Entry | null;
}

const { unusedSchemaBytesMax } = limits.agent;

/** A record that is no row becomes a row with the id 0, which no schema has. */
export function decodeRow(record: Uint8Array): vedette.v1.QueuedRow {
  try {
    return vedette.v1.QueuedRow.decode(record);
  } catch {
    return vedette.v1.QueuedRow.create();
  }
}

export function openSchemaTable(disk: SchemaDisk, directory: string, warn: (message: string) => void): SchemaTable {
  const file = new SchemaTableFile(disk, directory, warn);
  const { path } = file;
  /** In the order of the file. The first one is whole. */
  const entries = new Map<number, Entry>();
  let newest: Entry | null = null;
  let queue: SampleQueue | null = null;
  let nextId = 1;
  let keptBytes = 0;
  /** The schemas of the last row that was written, and of the last one that was read. */
  let written: KnownSchema | null = null;
  let read: KnownSchema | null = null;
  /** Schemas with lower ids are on disk. */
  let savedBelow = 1;
  let saveFailed = false;

  function add(stored: StoredSchema): void {
    const entry: Entry = { stored, lastSequence: 0, before: newest, next: null };
    if (newest !== null) newest.next = entry;
    newest = entry;
    entries.set(stored.id, entry);
    keptBytes += stored.bytes.length;
  }

  function load(): { readonly isUnusable: boolean } {
    const found = file.read();
    for (const schema of found.schemas) if (!entries.has(schema.id)) add(schema);
    nextId = savedBelow = found.nextId;
    return found;
  }

  function get(id: number): readonly SeriesDefinition[] | undefined {
    if (id === written?.id) return written.series;
    if (id === read?.id) return read.series;
    const changes: StoredSchema[] = [];
    for (let entry = entries.get(id) ?? null; entry !== null && entry.stored.id !== read?.id; entry = entry.before) {
      changes.push(entry.stored);
      if (entry.stored.baseId === 0) break;
    }
    if (changes.length === 0) return undefined;
    read = { id, series: changes.reduceRight((base, change) => decodeSchema(change, base), read?.series ?? []) };
    return read.series;
  }

  function forgetUnused(): void {
    const firstSequence = queue?.firstSequence ?? 0;
    const [oldest = null] = entries.values();
    let first = oldest;
    while (first?.next && first.lastSequence < firstSequence - 1) first = first.next;
    if (first === null || first === oldest) return;
    const { id, bytes } = first.stored;
    first.stored = encodeSchema({ id, series: get(id) ?? [] }, null);
    keptBytes += first.stored.bytes.length - bytes.length;
    for (let entry = first.before; entry !== null; entry = entry.before) {
      entries.delete(entry.stored.id);
      keptBytes -= entry.stored.bytes.length;
    }
    first.before = null;
  }

  function rewrite(): void {
    forgetUnused();
    const schemas = Array.from(entries.values(), ({ stored }) => stored);
    file.rewrite(finish(joinBytes(encodeFile(schemas, nextId))));
  }

  function append(position: number): void {
    const parts: Uint8Array[] = [];
    for (let entry = newest; entry !== null && entry.stored.id >= savedBelow; entry = entry.before)
      parts.push(encodeAppended(entry.stored));
    file.append(finish(joinBytes(parts.reverse())), position, saveFailed);
  }

  /** After a failure, the next sample tries again. */
  function trySave(): void {
    if (isUnusable || queue?.isFrozen === true) return;
    try {
      if (file.mustBeRewritten || file.size === null || file.size > 2 * keptBytes + unusedSchemaBytesMax) rewrite();
      else append(file.size);
      savedBelow = nextId;
      if (saveFailed) warn(`${path} can be saved again`);
      saveFailed = false;
    } catch (error) {
      if (!saveFailed) warn(`${path} cannot be saved (${describeError(error)}): rows that need it stay in memory`);
      saveFailed = true;
    }
  }

  function noteRow(id: number, sequence: number): void {
    const entry = entries.get(id);
    if (entry !== undefined) entry.lastSequence = sequence;
  }

  const known = (entry: Entry | null | undefined): KnownSchema | null =>
    entry ? { id: entry.stored.id, series: get(entry.stored.id) ?? [] } : null;

  const { isUnusable } = load();
  return {
    follow(rows) {
      queue = rows;
      if (isUnusable) rows.leaveFiles();
      rows.whenSyncing?.(() => file.startSync());
      if (newest !== null) newest.lastSequence = rows.firstSequence - 1;
      for (let from = rows.firstSequence; from < rows.nextSequence; ) {
        const records = rows.readFrom(from, limits.agent.batchBytesMax);
        for (const { record, sequence } of records) {
          const { schemaId } = decodeRow(record);
          if (!entries.has(schemaId)) rows.markDamaged(sequence);
          noteRow(schemaId, sequence);
          nextId = Math.max(nextId, schemaId + 1);
        }
        from = (records.at(-1)?.sequence ?? rows.nextSequence) + 1;
      }
    },
    idOf(series) {
      const before = written ?? known(newest);
      if (before !== null && (before.series === series || isSameSchema(before.series, series))) {
        written = before.series === series ? before : { id: before.id, series };
      } else {
        const schema = { id: nextId++, series };
        add(encodeSchema(schema, before));
        written = schema;
      }
      noteRow(written.id, queue?.nextSequence ?? 0);
      // Saving comes first, because forgetting may turn the new schema from a small change into a whole one.
      if (savedBelow <= written.id || file.mustBeRewritten) trySave();
      forgetUnused();
      return written.id;
    },
    isDurable: (id) => id < savedBelow,
    oldest() {
      forgetUnused();
      return known(entries.values().next().value);
    },
    get,
    close: () => file.close(),
  };
}
