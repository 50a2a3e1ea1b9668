// Finds definitions by their labels in PromQL. A definition is a series without its host. Hosts with the same exporter share theirs, so a
// matcher is tested once for all of them.
//
//   label ─▶ value ─▶ definitions ─▶ a series for each host
//
// Invariant: a list is only appended to, or replaced. So a query may pause while it goes through one.
import { cached } from '../cached.ts';
import type { SeriesDefinition } from '../frame.ts';
import { hash32 } from '../hash.ts';
import { identityOf, labelsOf } from '../prometheus/selector.ts';
import type { Labels } from '../promql/samples.ts';
import { isBoundLabel } from '../promql/bound-labels.ts';
import type { Matcher } from '../promql/syntax.ts';
import { definitionBytes } from '../series-codec.ts';

export interface Indexed<Series> {
  readonly definition: SeriesDefinition;
  /** As PromQL names them, without `instance`. */
  readonly labels: Labels;
  /** The size of the definition in a message. */
  readonly bytes: number;
  /** `identityHash` of the definition. */
  readonly hash: number;
  series: Series[];
}

/** The same on all brokers. It has 30 bits, which V8 keeps as a small integer. */
export const identityHash = (definition: SeriesDefinition): number => hash32(identityOf(definition)) >>> 2;

/** One of `count` groups of a host's series (actors/reader/series-groups.ts). */
export interface SeriesGroup {
  readonly index: number;
  readonly count: number;
}

export const isInGroup = (hash: number, { index, count }: SeriesGroup): boolean => hash % count === index;

export class SeriesIndex<Series> {
  readonly #byIdentity = new Map<string, Indexed<Series>>();
  readonly #postings = new Map<string, Map<string, Indexed<Series>[]>>();
  readonly #byMetric = new Map<string, Indexed<Series>[]>();

  /** The number of definitions. */
  get size(): number {
    return this.#byIdentity.size;
  }

  find(definition: SeriesDefinition): Indexed<Series> | undefined {
    return this.#byIdentity.get(identityOf(definition));
  }

  /** Adds a definition that `find` does not know. */
  add(definition: SeriesDefinition): Indexed<Series> {
    const indexed: Indexed<Series> = {
      definition,
      labels: labelsOf(definition),
      bytes: definitionBytes(definition),
      hash: identityHash(definition),
      series: [],
    };
    this.#byIdentity.set(identityOf(definition), indexed);
    cached(this.#byMetric, definition.metric, () => []).push(indexed);
    for (const [label, value] of Object.entries(indexed.labels)) {
      const values = cached(this.#postings, label, () => new Map());
      const list = values.get(value);
      // An empty array would reserve room for 17 items at the first push, and many values have one definition.
      if (list === undefined) values.set(value, [indexed]);
      else list.push(indexed);
    }
    return indexed;
  }

  /** Removes series from these definitions, and then the definitions that have none left. */
  remove(from: ReadonlySet<Indexed<Series>>, isRemoved: (series: Series) => boolean): void {
    const stale = new Map<string, Set<string>>();
    const staleMetrics = new Set<string>();
    for (const indexed of from) {
      indexed.series = indexed.series.filter((series) => !isRemoved(series));
      if (indexed.series.length > 0) continue;
      this.#byIdentity.delete(identityOf(indexed.definition));
      staleMetrics.add(indexed.definition.metric);
      for (const [label, value] of Object.entries(indexed.labels)) cached(stale, label, () => new Set()).add(value);
    }
    for (const metric of staleMetrics) {
      const left = this.#byMetric.get(metric)?.filter(({ series }) => series.length > 0) ?? [];
      if (left.length > 0) this.#byMetric.set(metric, left);
      else this.#byMetric.delete(metric);
    }
    for (const [label, staleValues] of stale) {
      const values = this.#postings.get(label);
      for (const value of staleValues) {
        const left = values?.get(value)?.filter(({ series }) => series.length > 0) ?? [];
        if (left.length > 0) values?.set(value, left);
        else values?.delete(value);
      }
      if (values?.size === 0) this.#postings.delete(label);
    }
  }

  /**
   * The definitions that may match: the shortest list that a matcher with `=` gives, or all. The caller tests each, because a regular
   * expression may take long enough to need pauses.
   */
  candidates(matchers: readonly Matcher[]): Iterable<Indexed<Series>> {
    let shortest: readonly Indexed<Series>[] | null = null;
    for (const { label, op, value } of matchers) {
      if (op !== '=' || value === '' || label === 'instance' || isBoundLabel(label)) continue;
      const list = this.#postings.get(label)?.get(value) ?? [];
      if (shortest === null || list.length < shortest.length) shortest = list;
    }
    return shortest ?? this.#byIdentity.values();
  }

  /** The definitions of each metric, by its name in rows. That may differ from its name in PromQL. */
  get metrics(): ReadonlyMap<string, readonly Indexed<Series>[]> {
    return this.#byMetric;
  }

  /** For each label and each of its values, the definitions that have it. */
  get postings(): ReadonlyMap<string, ReadonlyMap<string, readonly Indexed<Series>[]>> {
    return this.#postings;
  }
}
