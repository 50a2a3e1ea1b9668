// Splits the matchers of a selector into those for hosts and those for their series.
import { cached } from '../cached.ts';
import type { Schema, SeriesDefinition } from '../frame.ts';
import { seriesKey } from '../names.ts';
import { instanceOf, toPromqlLabels } from './series.ts';
import { compileMatchers } from '../promql/matchers.ts';
import type { Labels } from '../promql/samples.ts';
import type { Matcher } from '../promql/syntax.ts';

export interface SeriesSelector {
  readonly matchers: readonly Matcher[];
  hosts(host: string): boolean;
  series(labels: Labels): boolean;
  /** The matching columns of a schema. */
  columnsOf(schema: Schema): readonly number[];
}

/** The hosts that are named by `instance="…"`. Empty if there is no such matcher: then any host may match. */
export const hostsOf = (matchers: readonly Matcher[]): readonly string[] =>
  matchers.flatMap(({ label, op, value }) => (label === 'instance' && op === '=' && value !== '' ? [value] : []));

export function selectSeries(matchers: readonly Matcher[]): SeriesSelector {
  const matchesHost = compileMatchers(matchers.filter(({ label }) => label === 'instance'));
  const matchesSeries = compileMatchers(matchers.filter(({ label }) => label !== 'instance'));
  const columnsCache = new WeakMap<Schema, readonly number[]>();
  return {
    matchers,
    hosts: (host) => matchesHost(instanceOf(host)),
    series: matchesSeries,
    columnsOf(schema) {
      return cached(columnsCache, schema, () =>
        schema.series.flatMap((series, at) => (matchesSeries(labelsOf(series)) ? [at] : [])),
      );
    },
  };
}

const labelsCache = new WeakMap<SeriesDefinition, Labels>();

/** The labels of a series without its host. */
export function labelsOf(series: SeriesDefinition): Labels {
  return cached(labelsCache, series, () => {
    const { instance: _, ...own } = toPromqlLabels('', series);
    return own;
  });
}

const identities = new WeakMap<SeriesDefinition, string>();

/** A text that is equal for the definitions of one series. Another unit or kind makes another series only if it changes the name. */
export const identityOf = (series: SeriesDefinition): string =>
  cached(identities, series, () => `${labelsOf(series)['__name__']} ${seriesKey(series)}`);

/**
 * Patterns for the names that a metric may have in rows. A name in PromQL begins with the words of that one, and may have more for its unit and
 * kind: `system_cpu_time_seconds_total` may be `system.cpu.time`. Empty for all metrics.
 */
export function metricsOf(matchers: readonly Matcher[]): readonly string[] {
  const name = matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value;
  if (name === undefined) return [];
  // A name in rows has at most 200 characters.
  const words = name.slice(0, 200).split('_');
  return [name, ...words.map((_, at) => words.slice(0, at + 1).join('?'))];
}
