// Finds definitions by their labels in PromQL. A definition is a series without its host. Hosts with the same exporter share theirs, so a
// matcher is tested once for all of them.
//
//   label ─▶ value ─▶ definitions ─▶ a series for each host
//
// Invariant: a list is only appended to, or replaced. So a query may pause while it goes through one.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { hash32 } from '../../base/hash.ts';
import { identityOf } from '../prometheus/selector.ts';
import { labelsInPromql, nameInPromql } from '../prometheus/series.ts';
import type { Labels } from '../promql/samples.ts';
import { isBoundLabel } from '../promql/bound-labels.ts';
import { isGlob } from '../model/names.ts';
import { SLICE, type Work } from '../../base/work.ts';
import { definitionBytes } from '../model/series-codec.ts';
import { isShared, sharedText } from '../../base/text/shared-text.ts';
import { DefinitionMap } from './definition-map.ts';
import type { SeriesPredicate } from './predicate.ts';

/** Estimates of the heap for a definition with its places in the index and the cache of schemas, and for each of its labels. */
const DEFINITION_BYTES = 340;
const LABEL_BYTES = 20;
/** Likewise for the list of a value, and for a string without its characters. */
const LIST_BYTES = 100;
const TEXT_BYTES = 24;

/** A `Series` must not be an array. */
export class Indexed<Series> {
  readonly definition: SeriesDefinition;
  /** The label `__name__`. */
  readonly name: string;
  /** The other labels as PromQL names them, without `instance`. Usually this is the object that the definition has. */
  readonly labels: Labels;
  /** The size of the definition in a message. */
  readonly bytes: number;
  /** The memory that it added to the index. */
  heapBytes = 0;
  /** Most definitions of a large target have one series, and a list for that would take half as much memory as the series. */
  #series: Series | Series[] = [];
  #hash = -1;

  constructor(definition: SeriesDefinition) {
    this.definition = definition;
    this.name = sharedText(nameInPromql(definition));
    this.labels = labelsInPromql(definition);
    this.bytes = definitionBytes(definition);
  }

  get series(): readonly Series[] {
    return Array.isArray(this.#series) ? this.#series : [this.#series];
  }

  add(series: Series): void {
    if (!Array.isArray(this.#series)) this.#series = [this.#series, series];
    else if (this.#series.length === 0) this.#series = series;
    else this.#series.push(series);
  }

  remove(isRemoved: (series: Series) => boolean): void {
    this.#series = this.series.filter((series) => !isRemoved(series));
  }

  /** `identityHash` of the definition. */
  get hash(): number {
    if (this.#hash < 0) this.#hash = identityHash(this.definition);
    return this.#hash;
  }
}

/** The same on all brokers. It has 30 bits, which V8 keeps as a small integer. */
export const identityHash = (definition: SeriesDefinition): number => hash32(identityOf(definition)) >>> 2;

/** One of `count` groups of a host's series (actors/query/reader/series-groups.ts). */
export interface SeriesGroup {
  readonly index: number;
  readonly count: number;
}

export const isInGroup = (hash: number, { index, count }: SeriesGroup): boolean => hash % count === index;

/** The memory of a definition, without the values that it shares with others. */
function ownBytes({ definition, labels }: Indexed<unknown>): number {
  const labelBytes = labels === definition.labels ? LABEL_BYTES : 3 * LABEL_BYTES;
  let bytes = DEFINITION_BYTES;
  for (const value of Object.values(labels)) bytes += labelBytes + (isShared(value) ? 0 : TEXT_BYTES + value.length);
  return bytes;
}

const valueBytes = (value: string): number => LIST_BYTES + (isShared(value) ? TEXT_BYTES + value.length : 0);

const pairsOf = ({ name, labels }: Indexed<unknown>): (readonly [string, string])[] => [
  ['__name__', name],
  ...Object.entries(labels),
];

const hasSeries = ({ series }: Indexed<unknown>): boolean => series.length > 0;

interface Candidates<Series> {
  readonly lists: Iterable<Iterable<Indexed<Series>>>;
  /** True if each list has the definitions of one metric. */
  readonly areMetrics: boolean;
}

export class SeriesIndex<Series> {
  /** Another unit or kind makes another series only if it changes the name. */
  readonly #byIdentity = new DefinitionMap<Indexed<Series>>(({ definition }) => definition, nameInPromql);
  #all: Indexed<Series>[] = [];
  readonly #postings = new Map<string, Map<string, Indexed<Series>[]>>();
  readonly #byMetric = new Map<string, Indexed<Series>[]>();
  /** The approximate memory of the index and its definitions. */
  bytes = 0;

  /** The number of definitions. */
  get size(): number {
    return this.#all.length;
  }

  find(definition: SeriesDefinition): Indexed<Series> | undefined {
    return this.#byIdentity.get(definition);
  }

  /** Adds a definition that `find` does not know. */
  add(definition: SeriesDefinition): Indexed<Series> {
    const indexed = new Indexed<Series>(definition);
    indexed.heapBytes = ownBytes(indexed);
    this.#byIdentity.add(indexed);
    this.#all.push(indexed);
    cached(this.#byMetric, definition.metric, () => []).push(indexed);
    for (const [label, value] of pairsOf(indexed)) {
      const values = cached(this.#postings, label, () => new Map());
      const list = values.get(value);
      // An empty array would reserve room for 17 items at the first push, and many values have one definition.
      if (list === undefined) {
        values.set(value, [indexed]);
        indexed.heapBytes += valueBytes(value);
      } else list.push(indexed);
    }
    this.bytes += indexed.heapBytes;
    return indexed;
  }

  /** Removes series from these definitions, and then the definitions that have none left. */
  remove(from: ReadonlySet<Indexed<Series>>, isRemoved: (series: Series) => boolean): void {
    const stale = new Map<string, Set<string>>();
    const staleMetrics = new Set<string>();
    for (const indexed of from) {
      indexed.remove(isRemoved);
      if (hasSeries(indexed) || !this.#byIdentity.delete(indexed)) continue;
      this.bytes -= ownBytes(indexed);
      staleMetrics.add(indexed.definition.metric);
      for (const [label, value] of pairsOf(indexed)) cached(stale, label, () => new Set()).add(value);
    }
    if (staleMetrics.size > 0) this.#all = this.#all.filter(hasSeries);
    for (const metric of staleMetrics) {
      const left = this.#byMetric.get(metric)?.filter(hasSeries) ?? [];
      if (left.length > 0) this.#byMetric.set(metric, left);
      else this.#byMetric.delete(metric);
    }
    for (const [label, staleValues] of stale) {
      const values = this.#postings.get(label);
      for (const value of staleValues) {
        const left = values?.get(value)?.filter(hasSeries) ?? [];
        if (left.length > 0) values?.set(value, left);
        else if (values?.delete(value) === true) this.bytes -= valueBytes(value);
      }
      if (values?.size === 0) this.#postings.delete(label);
    }
  }

  /**
   * Visits the definitions that a predicate wants. It tests only those of the wanted metrics, or those that have a wanted label if they are fewer.
   * @param visit returns its units of work, or the work itself.
   * @param among the definitions of one host, if only these are needed. They are tested instead if they are fewer.
   */
  *visit(
    wanted: SeriesPredicate,
    visit: (indexed: Indexed<Series>) => number | Work<void>,
    among?: ReadonlyMap<Indexed<Series>, unknown>,
  ): Work<void> {
    const { lists, areMetrics } = this.#candidates(wanted, among);
    let units = 0;
    for (const list of lists) {
      // A list of names loses its interest in a metric as soon as it has the name. So the metric is tested again after each visit.
      let testsMetric = areMetrics;
      for (const indexed of list) {
        if ((units += wanted.units) >= SLICE) {
          yield units;
          units = 0;
        }
        const ofMetric = !testsMetric || wanted.hasMetric({ metric: indexed.definition.metric, name: indexed.name });
        if (!(typeof ofMetric === 'boolean' ? ofMetric : yield* ofMetric)) break;
        testsMetric = false;
        const answer = wanted.hasSeries(indexed.definition, indexed);
        if (!(typeof answer === 'boolean' ? answer : yield* answer)) continue;
        const work = visit(indexed);
        if (typeof work === 'number') units += work;
        else yield* work;
        testsMetric = areMetrics;
      }
    }
    yield units;
  }

  #candidates(
    { matchers, metrics }: SeriesPredicate,
    among?: ReadonlyMap<Indexed<Series>, unknown>,
  ): Candidates<Series> {
    const isNamed = metrics !== null && metrics.length > 0 && !metrics.some(isGlob);
    const named = isNamed ? Array.from(new Set(metrics), (metric) => this.#byMetric.get(metric) ?? []) : null;
    const all = metrics === null ? this.#postings.get('__name__') : this.#byMetric;
    let best: Candidates<Series> = { lists: named ?? all?.values() ?? [], areMetrics: true };
    let count = named?.reduce((sum, { length }) => sum + length, 0) ?? this.size;
    for (const { label, op, value } of matchers) {
      if (op !== '=' || value === '' || label === 'instance' || isBoundLabel(label)) continue;
      const list = this.#postings.get(label)?.get(value) ?? [];
      if (list.length > count) continue;
      best = { lists: [list], areMetrics: label === '__name__' };
      count = list.length;
    }
    return among !== undefined && among.size < count ? { lists: [among.keys()], areMetrics: false } : best;
  }

  get all(): readonly Indexed<Series>[] {
    return this.#all;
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
