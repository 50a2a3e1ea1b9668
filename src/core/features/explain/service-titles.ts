// Words for the series of services in "What changed?". Other metrics are shown by their names.
import { SERVICE_METRICS } from '../../../../gen/services/metrics.ts';

const { titles, hiddenLabels, jobs } = SERVICE_METRICS;
const BY_METRIC: ReadonlyMap<string, string> = new Map(Object.entries(titles));

const isImplied = ([name, value]: readonly [string, string]): boolean =>
  hiddenLabels.includes(name) || value === '' || (name === 'job' && jobs.includes(value));

/** Such as `PostgreSQL commits`, with the values of the labels that tell it apart. Null for a metric without a title. */
export function serviceTitle(metric: string, labels: readonly (readonly [string, string])[]) {
  const title = BY_METRIC.get(metric);
  // Each of `port` and `server` tells two servers apart.
  const repeated = labels.some(([name]) => name === 'port') ? 'server' : '';
  const details = labels
    .filter((label) => !isImplied(label) && label[0] !== repeated)
    .map(([name, value]) => (name === 'port' ? `port ${value}` : value));
  return title === undefined ? null : { title, details };
}
