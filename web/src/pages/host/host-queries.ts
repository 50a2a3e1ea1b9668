// Writes the queries that draw the lines of a host's charts in Explore.
import { isAgents, type Measure } from '../../panels/promql-names.ts';
import { equals, rangeOf, selector, translate, WITH_INSTANCE } from '../../panels/write-query.ts';
import { isDerived } from '../../store/agent-series.ts';
import { usualStep } from '../../store/gaps.ts';
import type { Column } from '../../store/host-rows.ts';
import { hostName } from '../../store/host.ts';
import type { StepFunction } from './past.ts';

/** The values of the series that a selector of vedette's API finds, as the chart shows them. `matchers` are in PromQL. */
export type WriteQuery = (fn: StepFunction | 'sum' | 'count', written: string, ...matchers: string[]) => string;

export interface Drawn {
  readonly hostId: string;
  readonly times: readonly number[];
  readonly columns: readonly Column[];
  /** The step to which the brokers have reduced the rows; 0 if they have not. */
  readonly step: number;
  /** The unit and kind, for a metric that is not an agent's. */
  readonly measure?: Measure | undefined;
}

/** A rate needs two samples, and exporters may be scraped only once a minute. */
const SCRAPED_SECONDS = 120;

export function queryWriter({ hostId, times, columns, step, measure }: Drawn): WriteQuery {
  const spacing = Math.ceil(usualStep(times, step) - 0.1);
  const showsSamples = step <= 1 || spacing > step;
  return (fn, written, ...matchers) => {
    const [metric = ''] = written.split('{');
    const own = columns.filter(({ series }) => series.metric === metric).map(({ series }) => series);
    const hasDerived = own.some(isDerived);
    const all = [equals('instance', hostName(hostId)), ...matchers, hasDerived ? 'vedette_derived_from!=""' : ''];
    if (own.some(({ labels }) => Object.hasOwn(labels, '__instance__'))) all.push(WITH_INSTANCE);
    const isVerbatim = own.some(({ labels }) => Object.hasOwn(labels, '__utf8__'));
    const series = isVerbatim ? selector(metric, ...all) : translate(written, all, measure);
    const isScraped = hasDerived || !(isAgents(metric) || hostId.startsWith('vedette/'));
    if (fn !== 'rate' && fn !== 'increase') return showsSamples ? series : `${fn}_over_time(${series}${rangeOf(step)})`;
    if (showsSamples && fn === 'rate')
      return `irate(${series}[${Math.max(3 * spacing, isScraped ? SCRAPED_SECONDS : 10)}s])`;
    // The range includes the last sample of the step before.
    const range = rangeOf(isScraped ? Math.max(spacing, Math.min(3 * spacing, 300)) : spacing + 1);
    return fn === 'rate' ? `rate(${series}${range})` : `round(increase(${series}${range}))`;
  };
}
