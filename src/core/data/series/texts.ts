// A list of distinct texts about series, such as the names of their metrics. It tells a store what it still lacks, so that the store can
// skip most of its series.
import type { HostId } from '../../base/ids.ts';
import type { Work } from '../../base/work.ts';
import { encodeSeries } from '../compute/series-group.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { labelsOf, labelTexts, lacksText } from '../prometheus/selector.ts';
import { instanceOf } from '../prometheus/series.ts';
import type { InPromql, MetricNames, SeriesPredicate } from './predicate.ts';
import type { Indexed, SeriesIndex } from './series-index.ts';

/** The values of a label in PromQL, or for null the names of labels. Or else the keys of an aggregate that has this one name in `by`. */
export type Listed = string | null | { readonly by: 'metric' | 'series' };

export class Texts {
  readonly listed: Listed;
  readonly found = new Set<string>();

  constructor(listed: Listed) {
    this.listed = listed;
  }

  lacksHost(host: HostId): boolean {
    const { listed } = this;
    return (listed === null || listed === 'instance') && lacksText(this.found, instanceOf(host), listed);
  }

  /** False if no series of this metric can add a text, except by its host. */
  lacksMetric({ metric, name }: MetricNames): boolean {
    const { listed } = this;
    if (listed === '__name__') return !this.found.has(name);
    if (listed === null || typeof listed === 'string') return listed !== 'instance';
    return listed.by === 'series' || !this.found.has(metric);
  }

  lacksSeries(definition: SeriesDefinition, inPromql: InPromql = promqlOf(definition)): boolean {
    const { listed, found } = this;
    if (listed === '__name__') return !found.has(inPromql.name);
    if (listed === null) return !found.has('__name__') || lacksText(found, inPromql.labels, null);
    if (typeof listed === 'string') return lacksText(found, inPromql.labels, listed);
    return !found.has(keyOf(listed.by, definition));
  }

  addHost(host: HostId): void {
    const { listed } = this;
    if (listed === null || listed === 'instance')
      for (const text of labelTexts(instanceOf(host), listed)) this.found.add(text);
  }

  addSeries(definition: SeriesDefinition, { name, labels }: InPromql = promqlOf(definition)): void {
    const { listed, found } = this;
    if (listed !== null && typeof listed !== 'string') found.add(keyOf(listed.by, definition));
    else for (const text of labelTexts({ __name__: name, ...labels }, listed)) found.add(text);
  }
}

const keyOf = (by: 'metric' | 'series', definition: SeriesDefinition): string =>
  by === 'metric' ? definition.metric : encodeSeries(definition);

function promqlOf(definition: SeriesDefinition): InPromql {
  const labels = labelsOf(definition);
  return { name: labels['__name__'] ?? '', labels };
}

/** What a store in memory knows beyond its index. Only the wanted hosts count, and only their series in the wanted range. */
export interface Occurrences<Series> {
  readonly index: SeriesIndex<Series>;
  /** The hosts that the list lacks, and that may have such series. */
  readonly unlisted: Set<HostId>;
  /** Calls `visit` with the hosts that have a series of this definition, until it returns true. */
  readonly someHost: (indexed: Indexed<Series>, visit: (host: HostId) => boolean) => Work<void>;
}

/** Tests only the definitions that could add something to the list. */
export function listIndexed<Series>(
  { index, unlisted, someHost }: Occurrences<Series>,
  wanted: SeriesPredicate,
  texts: Texts,
): Work<void> {
  const narrowed: SeriesPredicate = {
    ...wanted,
    hasMetric: (metric) => (unlisted.size > 0 || texts.lacksMetric(metric)) && wanted.hasMetric(metric),
    hasSeries: (definition, inPromql) =>
      (unlisted.size > 0 || texts.lacksSeries(definition, inPromql)) && wanted.hasSeries(definition, inPromql),
  };
  return index.visit(narrowed, (indexed) => {
    let isAdded = false;
    return someHost(indexed, (host) => {
      if (!isAdded) texts.addSeries(indexed.definition, indexed);
      isAdded = true;
      if (!unlisted.delete(host)) return unlisted.size === 0;
      texts.addHost(host);
      // Every host adds only the name `instance`, so one host is enough.
      if (texts.listed === null) unlisted.clear();
      return unlisted.size === 0;
    });
  });
}
