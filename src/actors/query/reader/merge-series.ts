// Merges the series that two stores (core/data/series/store.ts) have of one host. A series may be in both: its older samples came as rows,
// or have left memory.
import { each, type Work } from '../../../core/base/work.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { identityOf } from '../../../core/data/prometheus/selector.ts';

interface Defined {
  readonly definition: SeriesDefinition;
}

/** The series of the older store may come in batches, so the caller goes through them. */
export interface Merge<Newer> {
  /** The same series in the newer store; null if that lacks it. */
  take(older: Defined): Newer | null;
  /** The series of the newer store that were not taken. */
  rest(): Iterable<Newer>;
}

export function* mergeWith<Newer extends Defined>(newer: readonly Newer[]): Work<Merge<Newer>> {
  const left = new Map<string, Newer>();
  yield* each(newer, 20, (series) => left.set(identityOf(series.definition), series));
  return {
    take({ definition }) {
      const found = left.size === 0 ? undefined : left.get(identityOf(definition));
      if (found !== undefined) left.delete(identityOf(definition));
      return found ?? null;
    },
    rest: () => left.values(),
  };
}
