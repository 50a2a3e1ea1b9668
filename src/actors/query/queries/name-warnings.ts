// Warns about names in a query that nobody reports. Such a query is valid, but its empty answer looks like missing data.
import { cached } from '../../../core/base/cached.ts';
import { nearest } from '../../../core/base/text/did-you-mean.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { foreignHint, foreignLabelWarnings } from '../../../core/base/text/foreign-patterns.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { DISK_USE, FULLEST_DISK } from '../../../core/data/host-figures/fullest-disk.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { hasName, misplacedLabels } from '../../../core/data/model/misplaced-labels.ts';
import { promqlLabel, stemOf } from '../../../core/data/prometheus/names.ts';
import { compileGlob, matchSeries, parseSelector } from '../../../core/data/model/names.ts';
import { nearestMetric } from '../../../core/data/model/nearest-metric.ts';
import { inStoredSpelling } from '../../../core/data/model/other-spelling.ts';
import { namesOfHost } from '../../../core/data/model/own-hosts.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { each } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { toTimestamp } from './timestamps.ts';
import { createFetchHosts } from './fetch-hosts.ts';
import type { QueryPool } from '../../base/api/query-client.ts';

export interface QueriedNames {
  /** Selectors without a result. */
  readonly metrics: readonly string[];
  /** The hosts of the query. They are checked only if `metrics` or `by` is not empty. */
  readonly hosts: readonly string[];
  /** Labels to group or select by that no result has. */
  readonly by: readonly string[];
  /** True if the query can also select by the labels of hosts. */
  readonly hasLabels?: boolean;
}

/** A series is known if it was reported in the last ten minutes. */
const RECENT_MS = 600_000;
const NAMES_SHOWN = 5;
/** Each warning searches all known names. */
const WARNINGS_MAX = 10;

const SIMILAR_MAX = 50;

const isPattern = (name: string): boolean => /[*?]/.test(name);

/** Returns no warnings if all names are known, or if the brokers do not answer. */
export async function nameWarnings(
  pool: QueryPool,
  clock: Clock,
  names: QueriedNames,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const { metrics, hosts, by } = names;
  if (metrics.length + by.length === 0) return [];
  try {
    const ofUnknown = await hostWarnings(pool, hosts);
    if (ofUnknown.length > 0) return ofUnknown;
    const recent = (metric: string, group: 'metric' | 'series') =>
      recentSeries(pool, clock, { hosts, metric, group }, signal);
    const { series, labelNames } = await recent('*', by.length === 0 ? 'metric' : 'series');
    if (series.size === 0) return [];
    const selectors = metrics.slice(0, WARNINGS_MAX).map((name) => (name === FULLEST_DISK ? DISK_USE : name));
    // A host may have 200,000 series, so only those of the metrics in question are listed.
    const wanted = selectors
      .map((selector) => parseSelector(selector).name)
      .filter((name) => by.length === 0 && series.has(name));
    const known =
      wanted.length === 0 ? series : new Map([...series, ...(await recent(wanted.join(), 'series')).series]);
    const mayNameLabels = by.length > 0 || (wanted.length > 0 && selectors.some((one) => one.includes('{')));
    const knownHosts = mayNameLabels ? (await createFetchHosts(pool)(['*', ...hosts])).hosts : [];
    const ofHosts = new Set(knownHosts.flatMap((host) => Object.keys(labelsOfHost(host))));
    const labels = [...ofHosts, ...labelNames];
    return [
      ...selectors.flatMap((selector) => metricWarning(selector, known, hosts, names.hasLabels ? ofHosts : [])),
      ...by
        .slice(0, WARNINGS_MAX)
        .filter((label) => !labels.map(promqlLabel).includes(promqlLabel(label)))
        .map((label) => `no host or series has the label ${JSON.stringify(label)}${hint(label, labels, 'labels')}`),
    ];
  } catch {
    return [];
  }
}

/** All hosts are listed only to suggest a name, because that grows with the fleet. */
async function hostWarnings(pool: QueryPool, hosts: readonly string[]): Promise<string[]> {
  const named = hosts.filter((host) => !isPattern(host) || foreignHint(host) !== '');
  const idsOf = async (patterns: string[]) =>
    (await createFetchHosts(pool)(patterns)).hosts.flatMap(({ hostId }) => namesOfHost(hostId));
  const unknownAmong = (ids: readonly string[]) => named.filter((host) => !ids.some(compileGlob(host)));
  if (named.length === 0 || unknownAmong(await idsOf(named)).length === 0) return [];
  const ids = await idsOf(['*', ...hosts]);
  return unknownAmong(ids)
    .slice(0, WARNINGS_MAX)
    .map((host) => `there is no host ${JSON.stringify(host)}${hint(host, ids, 'hosts')}`);
}

/**
 * For selectors without a result: returns them in the spelling in which their metrics and labels are stored. Returns null if that is how
 * they are written, or if the brokers do not answer.
 */
export async function respelled(
  pool: QueryPool,
  clock: Clock,
  { metrics, hosts }: Pick<QueriedNames, 'metrics' | 'hosts'>,
  signal?: AbortSignal,
): Promise<string[] | null> {
  try {
    const recent = async (metric: string, group: 'metric' | 'series') =>
      (await recentSeries(pool, clock, { hosts, metric, group }, signal)).series;
    const stems = metrics.slice(0, WARNINGS_MAX).map((selector) => stemOf(parseSelector(selector).name));
    const isSimilar = (stem: string) => stems.some((other) => other.startsWith(stem) || stem.startsWith(other));
    const similar = [...(await recent('*', 'metric')).keys()].filter((name) => isSimilar(stemOf(name)));
    if (similar.length === 0) return null;
    const stored = [...(await recent(similar.slice(0, SIMILAR_MAX).join(), 'series')).values()].flat();
    const found = metrics.map((selector, at) => (at < WARNINGS_MAX ? inStoredSpelling(selector, stored) : selector));
    return found.some((selector, at) => selector !== metrics[at]) ? found : null;
  } catch (error) {
    if (error instanceof VedetteError) return null;
    throw error;
  }
}

/** Returns the series by metric, and the names of all their labels. */
async function recentSeries(
  pool: QueryPool,
  clock: Clock,
  {
    hosts,
    metric: selectors,
    group: by,
  }: { readonly hosts: readonly string[]; readonly metric: string; readonly group: 'metric' | 'series' },
  signal?: AbortSignal,
) {
  const request = {
    metric: selectors,
    hostIds: [...hosts],
    groupBy: [by],
    // A count would hide the unit, which is part of a metric's name in PromQL.
    function: 'max',
    onlyNames: true,
    startTime: toTimestamp(Math.floor((clock.now() - RECENT_MS) / 1000) * 1000),
    consistency: vedette.v1.Consistency.EVENTUAL,
  };
  const answer = await pool.call(
    (client, deadlineMs, cancelled) => client.aggregate(request, { deadlineMs, signal: cancelled }),
    1,
    { signal, hedges: false },
  );
  const series = new Map<string, SeriesDefinition[]>();
  const labelNames = new Set<string>();
  const sorting = each(answer.series, 200, ({ group, unit, kind }) => {
    const { metric = '', ...labels } = group ?? {};
    cached(series, metric, () => []).push({
      metric,
      labels,
      unit: unit ?? '',
      kind: kind === vedette.v1.MetricKind.COUNTER ? 'counter' : 'gauge',
    });
    for (const name of Object.keys(labels)) labelNames.add(name);
  });
  await runWork(sorting, clock, signal);
  return { series, labelNames };
}

function metricWarning(
  selector: string,
  series: ReadonlyMap<string, readonly SeriesDefinition[]>,
  hosts: readonly string[],
  ofHosts: Iterable<string>,
): string[] {
  const [name = '', braces = ''] = selector.split('{');
  if (isPattern(name)) return [];
  const same = series.get(name) ?? [];
  if (same.length === 0) {
    const metrics = [...series.keys()];
    const who =
      hosts.length === 0 ? 'no host reports' : `${hosts.join(', ')} ${hosts.length === 1 ? 'does' : 'do'} not report`;
    return [`${who} ${JSON.stringify(name)}${hint(name, metrics, 'metrics')}`];
  }
  const isWanted = matchSeries([selector]);
  if (same.some(isWanted)) return [];
  const foreign = foreignLabelWarnings(name, parseSelector(selector).labels);
  if (foreign.length > 0) return foreign;
  const labels = same.flatMap((entry) => Object.keys(entry.labels));
  const selectorLabels = [...braces.matchAll(/(?:^|,)\s*([^=,]+?)\s*=/g)].map(([, label = '']) => label);
  const unknown = selectorLabels.filter((label) => !labels.includes(label));
  const misplaced = misplacedLabels(selector, (label) => unknown.includes(label) && hasName(ofHosts, label));
  if (misplaced !== null) return [`${misplaced.problem}; select ${misplaced.metric} with the labels ${misplaced.text}`];
  if (labels.length === 0) return [`${name} has no labels`];
  if (unknown.length > 0)
    return unknown.map((label) => `${name} has no label ${JSON.stringify(label)}; it has ${listed(labels)}`);
  return selectorLabels.map(
    (label) => `${label} of ${name} is one of ${listed(same.map((entry) => entry.labels[label] ?? ''))}`,
  );
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)].sort();
  return `${all.slice(0, NAMES_SHOWN).join(', ')}${all.length > NAMES_SHOWN ? ' …' : ''}`;
}

function hint(name: string, candidates: readonly string[], what: string): string {
  if (foreignHint(name) !== '') return `: ${foreignHint(name)}`;
  const all = [...new Set(candidates)];
  const near =
    what === 'metrics' ? nearestMetric(name, all) : (nearest(name, all) ?? all.find((other) => other.includes(name)));
  if (near !== undefined) return `; did you mean ${near}?`;
  return all.length === 0 ? '' : `; the ${what} are ${listed(all)}`;
}
