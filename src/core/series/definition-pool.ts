// Keeps each definition of a series once, however many hosts or schemas have it, and only as long as one has. The intake of a broker
// and its cache of schemas share a pool, and the stores get their definitions from the schemas.
import type { SeriesDefinition } from '../frame.ts';
import { definitionBytes } from '../series-codec.ts';
import { DefinitionMap, rememberedHash } from './definition-map.ts';

/** Each has a limit of its own, so the pool counts for each. */
type User = 'intake' | 'schemas';

/** For each user, it has the number of its series or columns with this definition. */
export interface PooledDefinition extends Record<User, number> {
  /** It may be replaced by an equal one. */
  definition: SeriesDefinition;
  /** Its `definitionHash`. */
  readonly hash: number;
  /** Its `definitionBytes`. */
  readonly bytes: number;
}

/**
 * The most heap that definitions take with their places in the cache of schemas: if they share no texts.
 * @param bytes the sum of their `definitionBytes`.
 */
export const definitionHeapMax = (bytes: number, count = 1): number => 300 * count + 2 * bytes;

export class DefinitionPool {
  readonly #all = new DefinitionMap<PooledDefinition>(
    ({ definition }) => definition,
    ({ unit, kind }) => `${kind} ${unit}`,
  );
  /** The definitions that each user holds, and the sum of their `definitionBytes`. */
  readonly held = { intake: { count: 0, bytes: 0 }, schemas: { count: 0, bytes: 0 } };

  /** @param kept returns the definition that the pool keeps, if it has no equal one. */
  hold(
    user: User,
    definition: SeriesDefinition,
    hash = rememberedHash(definition),
    kept = (given: SeriesDefinition) => given,
  ): PooledDefinition {
    let pooled = this.#all.get(definition, hash);
    if (pooled === undefined) {
      pooled = { definition: kept(definition), hash, bytes: definitionBytes(definition), intake: 0, schemas: 0 };
      this.#all.add(pooled, hash);
    }
    if (pooled[user]++ === 0) this.#count(user, pooled, 1);
    return pooled;
  }

  release(user: User, pooled: PooledDefinition): void {
    if (--pooled[user] > 0) return;
    this.#count(user, pooled, -1);
    if (pooled.intake + pooled.schemas === 0) this.#all.delete(pooled, pooled.hash);
  }

  #count(user: User, { bytes }: PooledDefinition, sign: 1 | -1): void {
    this.held[user].count += sign;
    this.held[user].bytes += sign * bytes;
  }
}
