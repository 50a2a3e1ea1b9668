// The definitions of series in blocks. Nearly all blocks have the same ones, so each becomes one object for all blocks and queries. Its labels
// in PromQL and its identity are kept with it, and making those takes as long as unpacking a thousand samples.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { RunDefinition } from '../history/series-runs.ts';
import { isObject } from '../../base/is-object.ts';
import { promqlName } from '../prometheus/names.ts';
import { type MetricJson, type Page, parseJson } from './block-index.ts';
import { Malformed } from './bytes.ts';

export interface StoredMetric extends Omit<SeriesDefinition, 'labels'> {
  /** Its name in PromQL. */
  readonly name: string;
  /** Equal for equal metrics. */
  readonly key: string;
}

export class StoredDefinition implements RunDefinition {
  readonly metric: StoredMetric;
  readonly labels: string;
  #series: SeriesDefinition | undefined;

  constructor(metric: StoredMetric, labels: string) {
    this.metric = metric;
    this.labels = labels;
  }

  /** @throws Malformed */
  get series(): SeriesDefinition {
    if (this.#series !== undefined) return this.#series;
    const labels = parseJson(this.labels);
    if (!isObject(labels) || Object.values(labels).some((value) => typeof value !== 'string'))
      throw new Malformed('the labels of a series are malformed');
    const { metric, unit, kind } = this.metric;
    this.#series = { metric, labels: labels as SeriesDefinition['labels'], unit, kind };
    return this.#series;
  }
}

/** Estimates of the heap, without the texts. A definition has its labels in three forms. */
const METRIC_BYTES = 400;
const DEFINITION_BYTES = 700;

/** Pages with more packed labels than this seldom come twice. */
const SHARED_BYTES_MAX = 2048;

type PageDefinitions = (StoredDefinition | undefined)[];

const createKnown = () => ({
  metrics: new Map<string, StoredMetric>(),
  definitions: new Map<string, Map<string, StoredDefinition>>(),
  ofPages: new WeakMap<Page, PageDefinitions>(),
  ofContents: new Map<string, PageDefinitions>(),
  bytes: 0,
});

/** When it is full, it begins anew. So equal definitions are usually the same object, but not always. */
export class StoredDefinitions {
  readonly #bytesMax: () => number;
  #known = createKnown();

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  metric([metric, unit, kind, isVerbatim]: MetricJson): StoredMetric {
    return cached(this.#known.metrics, `${metric.length} ${metric}${kind}${isVerbatim}${unit}`, (key) => {
      this.#known.bytes += METRIC_BYTES + 3 * key.length;
      return { metric, unit, kind, key, name: isVerbatim ? metric : promqlName({ metric, unit, kind }) };
    });
  }

  definition(metric: StoredMetric, labels: string): StoredDefinition {
    const ofMetric = cached(this.#known.definitions, metric.key, () => new Map());
    const known = ofMetric.get(labels);
    if (known !== undefined) return known;
    // A part of a text keeps the whole text in memory, so it is copied.
    const added = new StoredDefinition(metric, JSON.parse(JSON.stringify(labels)) as string);
    ofMetric.set(added.labels, added);
    this.#known.bytes += DEFINITION_BYTES + 4 * labels.length;
    return added;
  }

  /** A place for each definition of a page, which the caller fills. Pages with the same definitions share them. @param metrics those of its block. */
  ofPage(page: Page, metrics: readonly StoredMetric[]): PageDefinitions {
    if (this.#known.bytes > this.#bytesMax()) this.#known = createKnown();
    return cached(this.#known.ofPages, page, () => {
      const create = (): PageDefinitions => new Array(page.metrics.length).fill(undefined);
      if (page.packedLabels.length > SHARED_BYTES_MAX) return create();
      return cached(this.#known.ofContents, contentsOf(page, metrics), (key) => {
        this.#known.bytes += 2 * key.length + 8 * page.metrics.length;
        return create();
      });
    });
  }
}

function contentsOf(page: Page, metrics: readonly StoredMetric[]): string {
  const keys = Array.from(page.metrics, (metric, at) => (metric === page.metrics[at - 1] ? '' : metrics[metric]?.key));
  return JSON.stringify(keys) + String.fromCharCode(...page.packedLabels);
}
