// A schema is the list of series of a host's rows, identified by a hash of its content. Hosts with the same series share one schema, and
// schemas with some equal series share their definitions.
import { createHash } from 'node:crypto';
import type { Schema, SeriesDefinition } from '../../core/frame.ts';
import { limits } from '../../core/limits.ts';
import { seriesKey } from '../../core/names.ts';
import { definitionBytes } from '../../core/series-codec.ts';

export function schemaOf(series: readonly SeriesDefinition[]): Schema {
  return { hash: hashOf(series), series, keys: series.map(seriesKey) };
}

function hashOf(series: readonly SeriesDefinition[]): string {
  const text = JSON.stringify(series.map(({ metric, labels, unit, kind }) => [metric, labels, unit, kind]));
  return createHash('sha256').update(text).digest().toString('latin1', 0, 8);
}

/** The schemas that a broker has used recently. The least recently used one is forgotten first. */
export interface SchemaCache {
  /** The schema with these series. Returns the same object each time while it is remembered. */
  readonly intern: (series: readonly SeriesDefinition[]) => Schema;
  readonly find: (hash: string) => Schema | undefined;
}

/** A definition with the number of columns in the cache that use it. */
interface Shared {
  readonly key: string;
  readonly definition: SeriesDefinition;
  readonly bytes: number;
  uses: number;
}

/** A definition takes about five times its `seriesBytes` in the heap, and a column 24 bytes. This is a column in the same measure. */
const COLUMN_BYTES = 5;

export function createSchemaCache(bytesMax = limits.schemas.cacheBytesMax): SchemaCache {
  const byHash = new Map<string, { readonly schema: Schema; readonly columns: readonly Shared[] }>();
  const byKey = new Map<string, Shared>();
  let bytes = 0;

  function find(hash: string): Schema | undefined {
    const known = byHash.get(hash);
    if (known === undefined) return undefined;
    byHash.delete(hash);
    byHash.set(hash, known);
    return known.schema;
  }

  function share(definition: SeriesDefinition): Shared {
    const key = seriesKey(definition);
    let shared = byKey.get(key);
    if (shared === undefined || !isSame(shared.definition, definition)) {
      shared = { key, definition, bytes: definitionBytes(definition), uses: 0 };
      byKey.set(key, shared);
      bytes += shared.bytes;
    }
    shared.uses++;
    bytes += COLUMN_BYTES;
    return shared;
  }

  function release(shared: Shared): void {
    bytes -= COLUMN_BYTES;
    if (--shared.uses > 0) return;
    bytes -= shared.bytes;
    if (byKey.get(shared.key) === shared) byKey.delete(shared.key);
  }

  return {
    find,
    intern(series) {
      const hash = hashOf(series);
      const known = find(hash);
      if (known !== undefined) return known;
      const columns = series.map(share);
      const schema = { hash, series: columns.map(({ definition }) => definition), keys: columns.map(({ key }) => key) };
      byHash.set(hash, { schema, columns });
      for (const [oldHash, oldest] of byHash) {
        if (bytes <= bytesMax || oldest.schema === schema) break;
        byHash.delete(oldHash);
        oldest.columns.forEach(release);
      }
      return schema;
    },
  };
}

/** Equal keys do not prove this, because a name may look like labels. */
function isSame(a: SeriesDefinition, b: SeriesDefinition): boolean {
  if (a.metric !== b.metric || a.unit !== b.unit || a.kind !== b.kind) return false;
  const names = Object.keys(a.labels);
  return names.length === Object.keys(b.labels).length && names.every((name) => a.labels[name] === b.labels[name]);
}
