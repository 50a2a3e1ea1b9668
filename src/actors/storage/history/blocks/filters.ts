// Turns the selectors of queries into filters for blocks, and applies them to the samples that are in no block yet.
import type { StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { SelectedHost, Selection } from '../../../../core/data/history/found-series.ts';
import type { HostEntry } from '../../../../core/data/history/host-entries.ts';
import { recentRuns } from '../../../../core/data/history/recent-runs.ts';
import type { RunDefinition } from '../../../../core/data/history/series-runs.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { matchNames, matchSeries, parseSelector } from '../../../../core/data/model/names.ts';
import { labelsOf } from '../../../../core/data/prometheus/selector.ts';
import { isBoundLabel } from '../../../../core/data/promql/bound-labels.ts';
import { resolved } from '../../../../core/data/promql/matchers.ts';
import { between, overlaid } from '../../../../core/data/series/sorted-samples.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { SeriesFilter, SeriesTable } from './block-read.ts';

type Tests = Pick<SeriesFilter, 'metric' | 'series' | 'needles'>;

/** A query remembers this many answers. Beyond that, few definitions come twice. */
const REMEMBERED_MAX = 50_000;

function remembering<Key>(test: (key: Key) => Work<boolean>): (key: Key) => boolean | Work<boolean> {
  const answers = new Map<Key, boolean>();
  function* learn(key: Key): Work<boolean> {
    const answer = yield* test(key);
    if (answers.size < REMEMBERED_MAX) answers.set(key, answer);
    return answer;
  }
  return (key) => answers.get(key) ?? learn(key);
}

export function filterOf(tests: Tests, hosts: readonly SelectedHost[], startMs: Millis, endMs: Millis): SeriesFilter {
  const sinces = new Map(hosts.map(({ host, sinceMs }) => [host, sinceMs]));
  return { ...tests, sinceOf: (host) => sinces.get(host), startMs, endMs };
}

/** A query asks each shard with the same selector. */
const testsOfSelectors = new WeakMap<Selection['selector'], Tests>();

export const promqlTests = (selector: Selection['selector']): Tests => cached(testsOfSelectors, selector, compile);

function compile(selector: Selection['selector']): Tests {
  const equal = selector.matchers.filter(({ op }) => op === '=');
  const name = equal.find(({ label }) => label === '__name__')?.value;
  const ofMetric = remembering((metric: StoredMetric) => selector.metric(metric.name));
  return {
    metric: (metric) => (name === undefined || metric.name === name) && ofMetric(metric),
    series: remembering(({ series }: RunDefinition) => selector.series(labelsOf(series))),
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
export function metricTests(metrics: readonly string[], field?: string): Tests {
  const isWanted = matchSeries(metrics, field);
  const isNamed = matchNames(metrics.map((selector) => parseSelector(selector, field).name));
  const units = 10 + 5 * metrics.join().length;
  return {
    metric: remembering(function* ({ metric }: StoredMetric) {
      yield units;
      return isNamed(metric);
    }),
    series: remembering(function* ({ series }: RunDefinition) {
      yield units;
      return isWanted(series);
    }),
  };
}

/** Adds the wanted samples of these entries to the series of the table. @param entries in the order of the log. */
export function* addRecent(table: SeriesTable, entries: readonly HostEntry[], filter: SeriesFilter): Work<void> {
  for (const run of yield* recentRuns(entries)) {
    const sinceMs = filter.sinceOf(run.host);
    if (sinceMs === undefined) continue;
    const samples = between(run, Math.max(sinceMs, filter.startMs), filter.endMs);
    if (samples.times.length === 0 || !(yield* resolved(filter.series(run.definition)))) continue;
    const series = table.add(run.host, run.definition, sinceMs);
    series.definition = run.definition;
    series.recent = overlaid(series.recent, samples);
    yield 100;
  }
}
