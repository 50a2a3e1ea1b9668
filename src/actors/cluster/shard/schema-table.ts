// The schemas (schemas.ts) that a shard's log refers to by hash.
//
//   an entry includes the series of a schema ─▶ later entries use only its hash ─▶ … unused for long ─▶ the next entry includes them again
//
// A schema leaves the table only after its entries have left the log, which may take hours. So one that is no longer used is packed into
// bytes, and the objects of its series can leave the heap. Of one that is a change of another in the table, only the change is kept.
//
// Invariant: a replica that applies an entry knows its schemas. The leader leaves out the series only if one of the last `recentEntries`
// applied entries used the schema, and replicas remember schemas for at least twice as many entries.
import { assert } from '../../../core/base/assert.ts';
import type { Schema, SchemaChange, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { applyRuns } from '../../../core/data/model/schema-change.ts';
import { definitionsIn, schemaToProto } from './schema-codec.ts';
import { type SchemaCache, schemaOf, SeriesList } from './schemas.ts';

/** A schema and the last entry that used it. */
export interface UsedSchema {
  readonly schema: Schema;
  readonly lastUsedIndex: LogIndex;
  /** Set if it is a change of one before it in the list. That is much quicker to read than `schema`. */
  readonly changed?: { readonly hash: string; readonly change: SchemaChange };
}

export interface SchemaTable {
  find(hash: string): Schema | undefined;
  /** Looks only in the broker's cache, which may have a schema before the log does. */
  readonly findCached: SchemaCache['find'];
  /** Notes that the entry at `index` uses this schema. */
  noteUse(schema: Schema, index: LogIndex): void;
  /** True if an entry that is proposed now can use the schema without its series. */
  isKnown(schema: Pick<Schema, 'hash'>, appliedIndex: LogIndex): boolean;
  /** Forgets unused schemas. @param firstReadable the oldest entry that can still be read. */
  forgetUnused(appliedIndex: LogIndex, firstReadable: LogIndex): void;
  /** Packs schemas that have been unused for as long as it takes a series to end. @param now a monotonic time. @returns true if some are left. */
  packIdle(now: Millis): boolean;
  packedBytes(): number;
  all(): readonly UsedSchema[];
  replace(schemas: readonly UsedSchema[]): void;
}

interface Kept {
  readonly hash: string;
  /** The bytes are a SchemaSeries. Null if it has to be made from `from`. */
  schema: Schema | Uint8Array | null;
  /** The base comes earlier in the table. */
  from: { readonly base: Kept; readonly change: SchemaChange } | null;
  /** True if it is or was the base or the change of another. It is never packed into bytes, because they share their series. */
  isLinked: boolean;
  lastUsedIndex: LogIndex;
  /** The time of the first `packIdle` after its last use; null until then. */
  idleSince: Millis | null;
}

const { recentEntries } = limits.schemas;
const { idleMs, sweepSeriesMax } = limits.series;

const pack = (schema: Schema): Uint8Array =>
  // A copy, because the encoder's result may keep a larger buffer alive.
  new Uint8Array(vedette.v1.SchemaSeries.encode(schemaToProto(schema)).finish());
const unpack = (bytes: Uint8Array): SeriesDefinition[] => definitionsIn(vedette.v1.SchemaSeries.decode(bytes));

function schemaIn(kept: Kept): Schema {
  const changes: SchemaChange[] = [];
  let first = kept;
  for (; first.schema === null && first.from !== null; first = first.from.base) changes.push(first.from.change);
  assert(first.schema !== null, 'a schema has its series or a base');
  const whole = first.schema instanceof Uint8Array ? schemaOf(unpack(first.schema)) : first.schema;
  return changes.reduceRight(
    ({ series }, change) => new SeriesList(kept.hash, applyRuns(series, change.added, change.runs), change),
    whole,
  );
}

/** @param cache keeps schemas that were unpacked for readers of the log. */
export function createSchemaTable(
  cache: Pick<SchemaCache, 'find' | 'intern'> = { find: () => undefined, intern: schemaOf },
): SchemaTable {
  const byHash = new Map<string, Kept>();

  function add(schema: Schema, lastUsedIndex: LogIndex): void {
    const { hash, change } = schema;
    const base = change && byHash.get(change.baseHash);
    const from = change && base && !(base.schema instanceof Uint8Array) ? { base, change } : null;
    if (from !== null) from.base.isLinked = true;
    byHash.set(hash, { hash, schema, from, isLinked: from !== null, lastUsedIndex, idleSince: null });
  }

  return {
    findCached: cache.find,
    find(hash) {
      const kept = byHash.get(hash);
      if (kept === undefined) return undefined;
      if (kept.schema instanceof Uint8Array) return cache.find(hash) ?? cache.intern(unpack(kept.schema));
      if (kept.schema !== null) return kept.schema;
      // Readers of the log go on to the next change, which is then one step from here.
      kept.idleSince = null;
      return (kept.schema = schemaIn(kept));
    },
    noteUse(schema, index) {
      const before = byHash.get(schema.hash);
      if (before === undefined) add(schema, index);
      else if (before.lastUsedIndex < index) {
        before.lastUsedIndex = index;
        before.idleSince = null;
        if (before.schema === null || before.schema instanceof Uint8Array) before.schema = schema;
      }
    },
    isKnown: ({ hash }, appliedIndex) =>
      (byHash.get(hash)?.lastUsedIndex ?? Number.NEGATIVE_INFINITY) > appliedIndex - recentEntries,
    forgetUnused(appliedIndex, firstReadable) {
      const before = Math.min(appliedIndex - 2 * recentEntries, firstReadable);
      for (const kept of byHash.values()) {
        if (kept.lastUsedIndex < before) byHash.delete(kept.hash);
        else if (kept.from !== null && kept.from.base.lastUsedIndex < before) {
          kept.schema ??= schemaIn(kept);
          kept.from = null;
        }
      }
    },
    packIdle(now) {
      let packed = 0;
      for (const kept of byHash.values()) {
        if (kept.schema === null || kept.schema instanceof Uint8Array) continue;
        // A schema in use stays in the cache, so that new ones share its definitions.
        if (now - (kept.idleSince ??= now) < idleMs) cache.find(kept.hash);
        else if (kept.from !== null) kept.schema = null;
        else if (!kept.isLinked) {
          if (packed >= sweepSeriesMax) return true;
          packed += kept.schema.series.length;
          kept.schema = pack(kept.schema);
        }
      }
      return false;
    },
    packedBytes() {
      let bytes = 0;
      for (const { schema } of byHash.values()) if (schema instanceof Uint8Array) bytes += schema.length;
      return bytes;
    },
    all: () =>
      Array.from(byHash.values(), (kept) => ({
        // Unpacked when a snapshot gets to it, and not kept.
        get schema() {
          return schemaIn(kept);
        },
        lastUsedIndex: kept.lastUsedIndex,
        ...(kept.from !== null && { changed: { hash: kept.hash, change: kept.from.change } }),
      })),
    replace(schemas) {
      byHash.clear();
      for (const { schema, lastUsedIndex } of schemas) add(schema, lastUsedIndex);
    },
  };
}
