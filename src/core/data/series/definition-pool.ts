// Keeps each definition of a series once, however many hosts or schemas have it, and only as long as one has. The intake of a broker
// and its cache of schemas share a pool, and the stores get their definitions from the schemas. Metrics of one thing, such
// as a pod, have equal labels, so their definitions share that object.
import type { SeriesDefinition } from '../model/frame.ts';
import { sameLabels } from '../model/names.ts';
import { definitionBytes, sharedLabels } from '../model/series-codec.ts';
import { sharedText } from '../../base/text/shared-text.ts';
import { DefinitionMap, labelsHash, rememberedHash } from './definition-map.ts';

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
  /** By `labelsHash`: one definition whose labels a new one can share. */
  readonly #byLabels = new Map<number, PooledDefinition>();
  /** The definitions that each user holds, and the sum of their `definitionBytes`. */
  readonly held = { intake: { count: 0, bytes: 0 }, schemas: { count: 0, bytes: 0 } };

  hold(user: User, definition: SeriesDefinition, hash = rememberedHash(definition)): PooledDefinition {
    const pooled = this.#all.get(definition, hash) ?? this.#add(user, definition, hash);
    if (pooled[user]++ === 0) this.#count(user, pooled, 1);
    return pooled;
  }

  release(user: User, pooled: PooledDefinition): void {
    if (--pooled[user] > 0) return;
    this.#count(user, pooled, -1);
    if (pooled.intake + pooled.schemas > 0) return;
    this.#all.delete(pooled, pooled.hash);
    const key = labelsHash(pooled.definition, pooled.hash);
    if (this.#byLabels.get(key) === pooled) this.#byLabels.delete(key);
  }

  #add(user: User, given: SeriesDefinition, hash: number): PooledDefinition {
    const { metric, unit, kind } = given;
    const key = labelsHash(given, hash);
    const other = this.#byLabels.get(key)?.definition.labels;
    const isEqual = other !== undefined && sameLabels(other, given.labels);
    // The hash of a schema depends on the order of the labels, and replicas read them sorted. Those of a schema are sorted and shared already.
    const labels = isEqual ? other : user === 'intake' ? sharedLabels(given.labels) : given.labels;
    const definition = labels === given.labels ? given : { metric: sharedText(metric), labels, unit, kind };
    const pooled = { definition, hash, bytes: definitionBytes(definition), intake: 0, schemas: 0 };
    this.#all.add(pooled, hash);
    if (!isEqual) this.#byLabels.set(key, pooled);
    return pooled;
  }

  #count(user: User, { bytes }: PooledDefinition, sign: 1 | -1): void {
    this.held[user].count += sign;
    this.held[user].bytes += sign * bytes;
  }
}
