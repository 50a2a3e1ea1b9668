// Refuses an aggregate that would take the series of a histogram or a summary for values of one kind. The p99 of the counters of all
// buckets is a number, but not the p99 of what was observed.
//
// It judges the series that are found, and not the request. So globs, labels and lists of selectors need no rules of their own.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { PART_LABEL, partOf } from '../histograms/parts.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { findLabel, type Labels, matchValues } from '../model/labels.ts';
import { isGlob, parseSelector } from '../model/names.ts';
import type { ReduceFunction } from './functions.ts';
import type { ReduceRequest } from './request.ts';

type Series = Pick<SeriesDefinition, 'metric' | 'labels'>;
type Request = Pick<ReduceRequest, 'fn' | 'metrics' | 'by' | 'labels'>;

const isBound = (text: string | undefined): boolean => text === '+Inf' || !Number.isNaN(Number(text));

/** The label that tells the series of one histogram or summary apart; null for any other series. */
function bucketLabelOf(series: Series): string | null {
  const { metric, labels } = series;
  if (partOf(series) !== undefined) return PART_LABEL;
  if (isBound(labels['le']) && metric.endsWith('_bucket')) return 'le';
  return Number(labels['quantile']) <= 1 ? 'quantile' : null;
}

/** The PromQL that comes closest to a function of the observations. */
function queryFor({ kind, quantile }: ReduceFunction, metric: string, isNative: boolean): string {
  const name = isNative ? metric : metric.slice(0, -'_bucket'.length);
  const fn = kind === 'increase' ? kind : 'rate';
  const total = (part: 'count' | 'sum', over = fn) =>
    isNative ? `histogram_${part}(sum(${over}(${name}[5m])))` : `sum(${over}(${name}_${part}[5m]))`;
  if (kind === 'rate' || kind === 'increase') return total('count');
  if (kind === 'sum') return total('sum', 'increase');
  const buckets = isNative ? `sum(rate(${name}[5m]))` : `sum by (le) (rate(${metric}[5m]))`;
  if (kind === 'quantile') return `histogram_quantile(${quantile}, ${buckets})`;
  if (kind === 'min' || kind === 'max') return `histogram_quantile(${Number(kind === 'max')}, ${buckets})`;
  if (!isNative) return `${total('sum')} / ${total('count')}`;
  return `histogram_${kind === 'stddev' ? kind : 'avg'}(${buckets})`;
}

function refusal({ fn, metrics }: Request, { metric }: Series, label: string): string {
  const glob = metrics.map((selector) => parseSelector(selector).name).find(isGlob);
  const without = glob === undefined ? '' : `. To leave out such series, write ${glob}{le=,quantile=,${PART_LABEL}=}`;
  if (label === 'quantile') {
    const one = `${metric}{quantile=${fn.quantile || 0.5}}`;
    return `${metric} is a summary, and ${fn.name} would mix its quantiles. Select one, such as ${one}, or group by quantile${without}`;
  }
  const query = queryFor(fn, metric, label === PART_LABEL);
  const other = label === 'le' ? 'select one le, or group by le' : `select ${metric}{${PART_LABEL}=count}`;
  return `${metric} is a histogram, and ${fn.name} would mix the counters of its buckets. Use the PromQL query ${query}, or ${other}${without}`;
}

/**
 * Returns a function to call for each series of an aggregate. It throws VedetteError INVALID_ARGUMENT at the second bucket of a metric.
 * Without the labels of a host, it assumes that they match the request.
 */
export function createBucketCheck(request: Request): (series: Series, hostLabels?: Labels) => void {
  const { fn, by, labels } = request;
  // The number of samples means the same for all series.
  // A list of all series mixes none. But its quantiles of a bucket's counter would be taken for those of the observations.
  const isList = by.includes('series');
  if (fn.kind === 'count' || (isList && fn.kind !== 'quantile')) return () => {};
  const filters = Object.entries(labels).map(([name, pattern]) => ({ name, matches: matchValues(pattern) }));
  const firsts = new Map<string, string>();
  return (series, hostLabels) => {
    const label = bucketLabelOf(series);
    if (label === null || by.includes(label)) return;
    // The quantiles of a summary are observed values, so their extremes are, too.
    if (label === 'quantile' && (isList || fn.kind === 'min' || fn.kind === 'max')) return;
    for (const { name, matches } of filters) {
      const value = findLabel(series.labels, name) ?? (hostLabels && (findLabel(hostLabels, name) ?? ''));
      if (value !== undefined && !matches(value)) return;
    }
    const bucket = series.labels[label] ?? '';
    const first = cached(firsts, `${label} ${series.metric}`, () => bucket);
    // One sender writes `1`, and another `1.0`.
    if (first !== bucket && Number(first) !== Number(bucket))
      throw invalidArgument('metric', refusal(request, series, label));
  };
}
