// Turns the selectors of queries into filters for blocks, and applies them to the samples that are in no block yet.
import type { StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { SelectedHost } from '../../../../core/data/history/found-series.ts';
import type { HostEntry } from '../../../../core/data/history/host-entries.ts';
import { recentRuns } from '../../../../core/data/history/recent-runs.ts';
import type { RunDefinition } from '../../../../core/data/history/series-runs.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { predicateOf, type SeriesPredicate } from '../../../../core/data/series/predicate.ts';
import { isBoundLabel } from '../../../../core/data/promql/bound-labels.ts';
import { resolved } from '../../../../core/data/promql/matchers.ts';
import { between, overlaid } from '../../../../core/data/series/sorted-samples.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { SeriesFilter, SeriesTable } from './block-read.ts';

type Tests = Pick<SeriesFilter, 'metric' | 'series' | 'needles'>;

/** A query remembers this many answers. Beyond that, few definitions come twice. */
const REMEMBERED_MAX = 50_000;

function remembering<Key>(
  units: number,
  test: (key: Key) => boolean | Work<boolean>,
): (key: Key) => boolean | Work<boolean> {
  const answers = new Map<Key, boolean>();
  function* learn(key: Key): Work<boolean> {
    const answer = yield* resolved(test(key));
    yield units;
    if (answers.size < REMEMBERED_MAX) answers.set(key, answer);
    return answer;
  }
  return (key) => answers.get(key) ?? learn(key);
}

export function filterOf(tests: Tests, hosts: readonly SelectedHost[], startMs: Millis, endMs: Millis): SeriesFilter {
  const wanted = new Set(hosts.map(({ host }) => host));
  return { ...tests, sinceOf: (host) => (wanted.has(host) ? startMs : undefined), startMs, endMs };
}

/** A query asks each shard with the same selector. */
const testsOfSelectors = new WeakMap<SeriesPredicate, Tests>();

export const promqlTests = (selector: SeriesPredicate): Tests => cached(testsOfSelectors, selector, compile);

function compile(selector: SeriesPredicate): Tests {
  const equal = selector.matchers.filter(({ op }) => op === '=');
  const name = equal.find(({ label }) => label === '__name__')?.value;
  const ofMetric = remembering<StoredMetric>(selector.units, selector.hasMetric);
  return {
    metric: (metric) => (name === undefined || metric.name === name) && ofMetric(metric),
    series: remembering(selector.units, ({ series }: RunDefinition) => selector.hasSeries(series)),
    // PromQL may have another name for a label, but it has the same value, unless it joins several with `;`.
    needles: equal
      .filter(
        ({ label, value }) =>
          /^[^;]+$/.test(value) && label !== '__name__' && label !== 'instance' && !isBoundLabel(label),
      )
      .slice(0, 8)
      .map(({ value }) => `:${JSON.stringify(value)}`),
  };
}

/** @param metrics series selectors (core/data/model/names.ts). @param field for errors. */
export const metricTests = (metrics: readonly string[], field?: string): Tests => compile(predicateOf(metrics, field));

/** Adds the wanted samples of these entries to the series of the table. @param entries in the order of the log. */
export function* addRecent(table: SeriesTable, entries: readonly HostEntry[], filter: SeriesFilter): Work<void> {
  for (const run of yield* recentRuns(entries)) {
    if (filter.sinceOf(run.host) === undefined) continue;
    const samples = between(run, filter.startMs, filter.endMs);
    if (samples.times.length === 0 || !(yield* resolved(filter.series(run.definition)))) continue;
    const series = table.add(run.host, run.definition);
    series.definition = run.definition;
    series.recent = overlaid(series.recent, samples);
    yield 100;
  }
}
