// A schema is the list of series of a host's rows, identified by a hash of its content. Hosts with the same series share one schema, and
// schemas with some equal series share their definitions.
import { remembered } from '../../../core/base/cached.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { Schema, SchemaChange, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { limits } from '../../../core/base/limits.ts';
import { seriesKey } from '../../../core/data/model/names.ts';
import { DefinitionPool, type PooledDefinition } from '../../../core/data/series/definition-pool.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import { sharedText } from '../../../core/base/text/shared-text.ts';
import { hashOf } from '../../base/stores/schema-hash.ts';

const keyOf = remembered((definition: SeriesDefinition) => sharedText(seriesKey(definition)));

/** A schema that makes its keys when they are first needed. Records of samples seldom need them, and they take more memory than the series. */
export class SeriesList implements Schema {
  readonly hash: string;
  readonly series: readonly SeriesDefinition[];
  declare readonly change?: SchemaChange;
  #keys: readonly string[] | undefined;

  constructor(hash: string, series: readonly SeriesDefinition[], change?: SchemaChange) {
    this.hash = hash;
    this.series = series;
    if (change !== undefined) this.change = change;
  }

  get keys(): readonly string[] {
    return (this.#keys ??= this.series.map(keyOf));
  }
}

export const schemaOf = (series: readonly SeriesDefinition[]): Schema => new SeriesList(hashOf(series), series);

/** The schemas that a broker has used recently. The least recently used one is forgotten first. */
export interface SchemaCache {
  /** The schema with these series. Returns the same object each time while it is remembered. */
  readonly intern: InternSchema;
  readonly find: (hash: string) => Schema | undefined;
  /** Forgets the schemas that were not asked for since the last call. Otherwise those of ended series would stay until the cache is full. */
  readonly forgetIdle: () => void;
  readonly definitions: DefinitionPool;
}

/** A definition takes about five times its `seriesBytes` in the heap, and a column 24 bytes. This is a column in the same measure. */
const COLUMN_BYTES = 5;

/** A change stays in the heap as long as the log has its schema, and takes five times its bytes there. So only a small one is kept. */
const isSmall = ({ added, runs }: SchemaChange, columns: readonly PooledDefinition[]): boolean =>
  5 * (seriesBytes(added) + 2 * runs.length) <= columns.reduce((sum, { bytes }) => sum + bytes, 0);

/**
 * Like `intern`, but a change does not pass through the cache, which keeps only the last two of a host anyway. It shares its series with its
 * base. A snapshot has thousands of changes, and the cache would be most of the work of restoring it.
 */
export const internOnlyWhole =
  (intern: InternSchema): InternSchema =>
  (series, made) => {
    if (!made?.hash) return intern(series, made);
    // As `isSmall`, without measuring each series.
    return new SeriesList(made.hash, series, 5 * made.change.added.length <= series.length ? made.change : undefined);
  };

export function createSchemaCache(bytesMax: number = limits.schemas.cacheBytesMax): SchemaCache {
  const byHash = new Map<
    string,
    { readonly schema: Schema; readonly columns: readonly PooledDefinition[]; isUsed: boolean }
  >();
  const pool = new DefinitionPool();
  let columnCount = 0;

  function find(hash: string): Schema | undefined {
    const known = byHash.get(hash);
    if (known === undefined) return undefined;
    byHash.delete(hash);
    byHash.set(hash, known);
    known.isUsed = true;
    return known.schema;
  }

  function forget(hash: string): void {
    const columns = byHash.get(hash)?.columns ?? [];
    for (const pooled of columns) pool.release('schemas', pooled);
    columnCount -= columns.length;
    byHash.delete(hash);
  }

  return {
    find,
    definitions: pool,
    forgetIdle() {
      for (const [hash, known] of byHash)
        if (known.isUsed) known.isUsed = false;
        else forget(hash);
    },
    intern(series, made) {
      const hash = made?.hash || hashOf(series);
      const known = find(hash);
      if (known !== undefined) return known;
      const columns = series.map((definition) => pool.hold('schemas', definition));
      columnCount += columns.length;
      const change = made !== undefined && isSmall(made.change, columns) ? made.change : undefined;
      const shared = columns.map(({ definition }) => definition);
      const schema = new SeriesList(hash, shared, change);
      // A host seldom returns to the series that it had two changes ago. Without this, they would fill the cache.
      const outdated = change && byHash.get(change.baseHash)?.schema.change?.baseHash;
      if (outdated !== undefined) forget(outdated);
      byHash.set(hash, { schema, columns, isUsed: true });
      for (const oldHash of byHash.keys()) {
        if (pool.held.schemas.bytes + COLUMN_BYTES * columnCount <= bytesMax || oldHash === hash) break;
        forget(oldHash);
      }
      return schema;
    },
  };
}
