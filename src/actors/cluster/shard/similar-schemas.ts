// Finds a base for a schema that a snapshot would otherwise hold whole. Hosts have mostly the same series, and a change is many times
// quicker to write and to restore.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import type { Schema, SchemaChange } from '../../../core/data/model/frame.ts';
import { changeBetween } from '../../../core/data/model/schema-change.ts';

const BASES_MAX = 32;

export class SimilarSchemas {
  /** Schemas with as many series are often those of one host, or of hosts with one role. */
  readonly #byLength = new BoundedMap<number, Schema>(BASES_MAX);
  #last: Schema | undefined;

  /** Returns the schema as a change of one that was added before, if they share at least half of its series. */
  add(schema: Schema): SchemaChange | undefined {
    const { series } = schema;
    const base = this.#byLength.get(series.length) ?? this.#last;
    this.#byLength.set(series.length, schema);
    this.#last = schema;
    if (base === undefined) return undefined;
    // Schemas share the objects of equal series, which are quicker to compare than their texts.
    const { added, runs } = changeBetween(base.series, series, (definition) => definition);
    return 2 * added.length <= series.length ? { baseHash: base.hash, added, runs } : undefined;
  }
}
