// The schemas (schemas.ts) that a shard's log refers to by hash.
//
//   an entry includes the series of a schema ─▶ later entries use only its hash ─▶ … unused for long ─▶ the next entry includes them again
//
// A schema leaves the table only after its entries have left the log, which may take hours. So one that is no longer used is packed into
// bytes, and the objects of its series can leave the heap.
//
// Invariant: a replica that applies an entry knows its schemas. The leader leaves out the series only if one of the last `recentEntries`
// applied entries used the schema, and replicas remember schemas for at least twice as many entries.
import type { Schema, SeriesDefinition } from '../../core/frame.ts';
import type { LogIndex, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { vedette } from '../../core/proto.ts';
import { seriesFromProto, seriesToProto } from '../../core/series-codec.ts';
import { type SchemaCache, schemaOf } from './schemas.ts';

/** A schema and the last entry that used it. */
export interface UsedSchema {
  readonly schema: Schema;
  readonly lastUsedIndex: LogIndex;
}

export interface SchemaTable {
  find(hash: string): Schema | undefined;
  /** Notes that the entry at `index` uses this schema. */
  noteUse(schema: Schema, index: LogIndex): void;
  /** True if an entry that is proposed now can use the schema without its series. */
  isKnown(schema: Schema, appliedIndex: LogIndex): boolean;
  /** Forgets unused schemas. @param firstReadable the oldest entry that can still be read. */
  forgetUnused(appliedIndex: LogIndex, firstReadable: LogIndex): void;
  /** Packs schemas that have been unused for as long as it takes a series to end. @param now a monotonic time. @returns true if some are left. */
  packIdle(now: Millis): boolean;
  all(): readonly UsedSchema[];
  replace(schemas: readonly UsedSchema[]): void;
}

interface Kept {
  /** The bytes are a SchemaSeries. */
  schema: Schema | Uint8Array;
  lastUsedIndex: LogIndex;
  /** The time of the first `packIdle` after its last use; null until then. */
  idleSince: Millis | null;
}

const { recentEntries } = limits.schemas;
const { idleMs, sweepSeriesMax } = limits.series;

const pack = ({ series }: Schema): Uint8Array =>
  // A copy, because the encoder's result may keep a larger buffer alive.
  new Uint8Array(vedette.v1.SchemaSeries.encode({ series: series.map(seriesToProto) }).finish());
const unpack = (bytes: Uint8Array): SeriesDefinition[] =>
  vedette.v1.SchemaSeries.decode(bytes).series.map(seriesFromProto);

/** @param cache keeps schemas that were unpacked for readers of the log. */
export function createSchemaTable(cache: SchemaCache = { find: () => undefined, intern: schemaOf }): SchemaTable {
  const byHash = new Map<string, Kept>();
  return {
    find(hash) {
      const schema = byHash.get(hash)?.schema;
      return schema instanceof Uint8Array ? (cache.find(hash) ?? cache.intern(unpack(schema))) : schema;
    },
    noteUse(schema, index) {
      const before = byHash.get(schema.hash);
      if (before === undefined) byHash.set(schema.hash, { schema, lastUsedIndex: index, idleSince: null });
      else if (before.lastUsedIndex < index) {
        before.lastUsedIndex = index;
        before.idleSince = null;
        if (before.schema instanceof Uint8Array) before.schema = schema;
      }
    },
    isKnown: ({ hash }, appliedIndex) =>
      (byHash.get(hash)?.lastUsedIndex ?? Number.NEGATIVE_INFINITY) > appliedIndex - recentEntries,
    forgetUnused(appliedIndex, firstReadable) {
      const before = Math.min(appliedIndex - 2 * recentEntries, firstReadable);
      for (const [hash, { lastUsedIndex }] of byHash) if (lastUsedIndex < before) byHash.delete(hash);
    },
    packIdle(now) {
      let packed = 0;
      for (const kept of byHash.values()) {
        if (kept.schema instanceof Uint8Array || now - (kept.idleSince ??= now) < idleMs) continue;
        if (packed >= sweepSeriesMax) return true;
        packed += kept.schema.series.length;
        kept.schema = pack(kept.schema);
      }
      return false;
    },
    all: () =>
      Array.from(byHash.values(), ({ schema, lastUsedIndex }) => ({
        // Unpacked when a snapshot gets to it, and not kept.
        get schema() {
          return schema instanceof Uint8Array ? schemaOf(unpack(schema)) : schema;
        },
        lastUsedIndex,
      })),
    replace(schemas) {
      byHash.clear();
      for (const { schema, lastUsedIndex } of schemas)
        byHash.set(schema.hash, { schema, lastUsedIndex, idleSince: null });
    },
  };
}
