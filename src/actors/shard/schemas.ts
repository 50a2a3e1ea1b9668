// A schema is the list of series of a host's rows, identified by a hash of its content. Hosts with the same series share one schema, and
// schemas with some equal series share their definitions.
import type { InternSchema } from '../../core/frame-check.ts';
import type { Schema, SchemaChange, SeriesDefinition } from '../../core/frame.ts';
import { limits } from '../../core/limits.ts';
import { seriesKey } from '../../core/names.ts';
import { sharedKey } from '../../core/series/definition-memory.ts';
import { definitionBytes, seriesBytes } from '../../core/series-codec.ts';
import { hashOf } from './schema-hash.ts';

export function schemaOf(series: readonly SeriesDefinition[]): Schema {
  return { hash: hashOf(series), series, keys: series.map(seriesKey) };
}

/** The schemas that a broker has used recently. The least recently used one is forgotten first. */
export interface SchemaCache {
  /** The schema with these series. Returns the same object each time while it is remembered. */
  readonly intern: InternSchema;
  readonly find: (hash: string) => Schema | undefined;
  /** Forgets the schemas that were not asked for since the last call. Otherwise those of ended series would stay until the cache is full. */
  readonly forgetIdle: () => void;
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

/** A change stays in the heap as long as the log has its schema, and takes five times its bytes there. So only a small one is kept. */
const isSmall = ({ added, runs }: SchemaChange, columns: readonly Shared[]): boolean =>
  5 * (seriesBytes(added) + 2 * runs.length) <= columns.reduce((sum, { bytes }) => sum + bytes, 0);

/** @param keepsChanges false until all brokers can read schemas as changes. No schema has a `change` then. */
export function createSchemaCache(
  bytesMax: number = limits.schemas.cacheBytesMax,
  keepsChanges: () => boolean = () => true,
): SchemaCache {
  const byHash = new Map<string, { readonly schema: Schema; readonly columns: readonly Shared[]; isUsed: boolean }>();
  const byKey = new Map<string, Shared>();
  let bytes = 0;

  function find(hash: string): Schema | undefined {
    const known = byHash.get(hash);
    if (known === undefined) return undefined;
    byHash.delete(hash);
    byHash.set(hash, known);
    known.isUsed = true;
    return known.schema;
  }

  function share(definition: SeriesDefinition, key = seriesKey(definition)): Shared {
    let shared = byKey.get(key);
    if (shared === undefined || !isSame(shared.definition, definition)) {
      shared = { key: sharedKey(definition, key), definition, bytes: definitionBytes(definition), uses: 0 };
      byKey.set(shared.key, shared);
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

  function forget(hash: string): void {
    byHash.get(hash)?.columns.forEach(release);
    byHash.delete(hash);
  }

  return {
    find,
    forgetIdle() {
      for (const [hash, known] of byHash)
        if (known.isUsed) known.isUsed = false;
        else forget(hash);
    },
    intern(series, made) {
      const hash = made?.hash || hashOf(series);
      const known = find(hash);
      if (known !== undefined) return known;
      const columns = series.map((definition, at) => share(definition, made?.keys[at]));
      const whole = { hash, series: columns.map(({ definition }) => definition), keys: columns.map(({ key }) => key) };
      const change = made !== undefined && keepsChanges() && isSmall(made.change, columns) ? made.change : undefined;
      const schema = change === undefined ? whole : { ...whole, change };
      // A host seldom returns to the series that it had two changes ago. Without this, they would fill the cache.
      const outdated = change && byHash.get(change.baseHash)?.schema.change?.baseHash;
      if (outdated !== undefined) forget(outdated);
      byHash.set(hash, { schema, columns, isUsed: true });
      for (const oldHash of byHash.keys()) {
        if (bytes <= bytesMax || oldHash === hash) break;
        forget(oldHash);
      }
      return schema;
    },
  };
}

/** Equal keys do not prove this, because a name may look like labels. */
function isSame(a: SeriesDefinition, b: SeriesDefinition): boolean {
  if (a === b) return true;
  if (a.metric !== b.metric || a.unit !== b.unit || a.kind !== b.kind) return false;
  const names = Object.keys(a.labels);
  return names.length === Object.keys(b.labels).length && names.every((name) => a.labels[name] === b.labels[name]);
}
