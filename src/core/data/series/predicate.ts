// Which series a query wants, apart from their hosts. A selector of PromQL is such a predicate (core/data/prometheus/selector.ts), and so are
// the selectors of the other queries. So every store has one way to find series.
import type { Work } from '../../base/work.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { matchNames, matchSeries, parseSelector } from '../model/names.ts';
import type { Labels } from '../promql/samples.ts';
import type { Matcher } from '../promql/syntax.ts';

/** A metric in both spellings, such as `system.cpu.time` and `system_cpu_time_seconds_total`. */
export interface MetricNames {
  readonly metric: string;
  readonly name: string;
}

/** A series as PromQL names it. An index has this at hand, and making it for each definition would take time and memory. */
export interface InPromql {
  readonly name: string;
  readonly labels: Labels;
}

/** The tests return work if they cannot answer at once, as for a regular expression. */
export interface SeriesPredicate {
  /** Equal for predicates that want the same series. */
  readonly key: string;
  /** Every wanted series matches these. */
  readonly matchers: readonly Matcher[];
  /** Every wanted series has a metric with one of these names or globs; empty for all. Null if it goes by the names in PromQL. */
  readonly metrics: readonly string[] | null;
  /** The work of one test (core/base/work.ts). */
  readonly units: number;
  /** False if no series of this metric is wanted. */
  readonly hasMetric: (metric: MetricNames) => boolean | Work<boolean>;
  readonly hasSeries: (definition: SeriesDefinition, inPromql?: InPromql) => boolean | Work<boolean>;
}

/** @param selectors as in core/data/model/names.ts. Empty selects all. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function predicateOf(selectors: readonly string[], field?: string): SeriesPredicate {
  const metrics = selectors.map((selector) => parseSelector(selector, field).name);
  const isNamed = matchNames(metrics);
  return {
    key: JSON.stringify(selectors),
    matchers: [],
    metrics,
    units: 10 + 5 * selectors.join().length,
    hasMetric: ({ metric }) => isNamed(metric),
    hasSeries: matchSeries(selectors, field),
  };
}
