import { NAMED_BY } from '../../../core/alerts/rules/host-rules.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { parseFunction } from '../../../core/data/compute/functions.ts';
import { createBucketCheck } from '../../../core/data/compute/mixed-buckets.ts';
import type { Screen } from '../../../core/data/compute/screen.ts';
import { hasCode } from '../../../core/base/errors.ts';
import { PART_LABEL } from '../../../core/data/histograms/parts.ts';
import { DERIVED_FROM } from '../../../core/data/host-figures/derived.ts';
import { withoutDoubles } from '../../../core/data/host-figures/requests.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries, splitSelectors } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';

export interface Range {
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly stepMs: Millis;
  readonly screen?: Screen | undefined;
}

type Entry = vedette.v1.IAggregateSeries;

interface Samples {
  readonly series: readonly Entry[];
  readonly complete: boolean;
}

/** `host` comes last, so that a label with this name does not replace it. */
const BY_SERIES = ['series', 'host'];

/** A range that ends now. Without `stepMs`, it is one step. */
export function lastRange(clock: Clock, spanMs: Millis, stepMs: Millis = 0): Range {
  const endMs = clock.now();
  return { startMs: Math.max(0, endMs - spanMs), endMs, stepMs };
}

/** Asks for the hosts that break the rule, are near to it, or have its alert. */
export function screenOf(rule: Rule, alerted: ReadonlySet<string>): Screen | undefined {
  const { when, threshold, recover } = rule;
  if (!Number.isFinite(threshold) || rule.aheadMs > 0 || alerted.size > limits.queries.patternsMax) return undefined;
  // earlier-troubles.ts must see a service work, although it has no alert.
  if (rule.service !== '') return undefined;
  const isBelow = when !== 'above';
  return { limit: (isBelow ? Math.max : Math.min)(threshold, recover), isBelow, kept: [...alerted] };
}

/** The rule for just these hosts, unless they are too many to name. */
export const narrowed = (rule: Rule, hosts: readonly string[]): Rule =>
  hosts.length <= limits.queries.patternsMax ? { ...rule, hosts } : rule;

async function aggregate(pool: QueryPool, rule: Rule, range: Range, groupBy: string[], signal?: AbortSignal) {
  const named = groupBy === BY_SERIES && rule.each === 'series' ? NAMED_BY.get(rule.metric) : undefined;
  const request = {
    metric: named === undefined ? rule.metric : `${rule.metric},${named}`,
    function: rule.fn,
    hostIds: [...rule.hosts],
    labelFilters: { ...rule.labels },
    startTime: toTimestamp(range.startMs),
    endTime: toTimestamp(range.endMs),
    stepMs: range.stepMs,
    consistency: vedette.v1.Consistency.EVENTUAL,
    groupBy,
    ...(range.screen && groupBy.join() === 'host' && { screen: range.screen }),
  };
  const answer = await pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs, signal }));
  const { series, complete } = answer;
  return { series: groupBy === BY_SERIES ? judgedSeries(rule, series, named) : series, complete };
}

/** The points of each series that the rule's metric selects. @throws VedetteError */
export const samplesBySeries = (pool: QueryPool, rule: Rule, range: Range): Promise<Samples> =>
  aggregate(pool, rule, range, BY_SERIES);

/** Keeps the series that also count in the value of their host. Whether one is derived makes no difference to its alert. */
function judgedSeries({ metric, labels }: Rule, all: readonly Entry[], named: string | undefined): Entry[] {
  const { metrics } = withoutDoubles({ metrics: splitSelectors(metric), labels, by: [] });
  const counts = matchSeries(metrics);
  const withNames = new Set(all.flatMap(({ group }) => (named && group?.['metric'] === named ? [group['host']] : [])));
  return all.flatMap((entry) => {
    const { [DERIVED_FROM]: source, ...group } = entry.group ?? {};
    const series = { metric: group['metric'] ?? '', labels: entry.group ?? {}, unit: '', kind: 'gauge' } as const;
    const isKept = withNames.has(group['host']) ? series.metric === named : counts(series);
    return isKept ? [source === undefined ? entry : { ...entry, group }] : [];
  });
}

/** True if the rule judges each series by itself. A disk may fill up fast while another one is fuller, so each has its own trend. */
export const isReadBySeries = (rule: Rule): boolean => !rule.together && (rule.each === 'series' || rule.aheadMs > 0);

/** One threshold cannot fit the count, the sum and the buckets of a native histogram. @throws VedetteError */
function checkParts({ fn, metric }: Rule, series: readonly Entry[]): void {
  const parts = series.flatMap(({ group }) => (group?.[PART_LABEL] === undefined ? [] : [group]));
  if (parts.length === 0) return;
  const check = createBucketCheck({ fn: parseFunction(fn), metrics: splitSelectors(metric), by: [], labels: {} });
  for (const labels of parts) check({ metric: labels['metric'] ?? '', labels });
}

/** Reads the samples that a rule compares with its threshold: by series, by host, or for all hosts together. @throws VedetteError */
export async function ruleSamples(pool: QueryPool, rule: Rule, range: Range, signal?: AbortSignal): Promise<Samples> {
  if (!isReadBySeries(rule)) return aggregate(pool, rule, range, rule.together ? [] : ['host'], signal);
  try {
    const samples = await aggregate(pool, rule, range, BY_SERIES, signal);
    checkParts(rule, samples.series);
    return samples;
  } catch (error) {
    // The result would be too large. One value for each host is better than none.
    if (hasCode(error, 'INVALID_ARGUMENT')) return aggregate(pool, rule, range, ['host'], signal);
    throw error;
  }
}

/** A function whose value for a host is at least as bad as that of its worst series; null if there is none. */
function boundOf({ fn, when, aheadMs }: Rule): string | null {
  if (aheadMs > 0 || ['sum', 'count', 'stddev'].includes(fn)) return null;
  if (fn === 'rate' || fn === 'increase') return when === 'above' ? fn : null;
  return when === 'above' ? 'max' : 'min';
}

/**
 * Like `ruleSamples`, but reads single series only of the hosts that may need an alert. A fleet has far more series than an answer can hold.
 * @param isSuspect tests the value of a whole host. @throws VedetteError
 */
export async function screenedSamples(
  pool: QueryPool,
  rule: Rule,
  range: Range,
  isSuspect: (ofHost: Entry) => boolean,
): Promise<Samples> {
  if (!isReadBySeries(rule)) return ruleSamples(pool, rule, range);
  const fn = boundOf(rule);
  const first = await (fn === null
    ? ruleSamples(pool, rule, range)
    : aggregate(pool, { ...rule, fn }, range, ['host']).catch((error: unknown) => {
        // The buckets of a histogram give no value for their host (core/data/compute/mixed-buckets.ts).
        if (hasCode(error, 'INVALID_ARGUMENT')) return ruleSamples(pool, rule, range);
        throw error;
      }));
  const isToRead = (entry: Entry) => entry.group?.['metric'] === undefined && isSuspect(entry);
  const hosts = first.series.flatMap((entry) => (isToRead(entry) ? (entry.group?.['host'] ?? []) : []));
  const parts: Samples[] = [{ ...first, series: first.series.filter((entry) => !isToRead(entry)) }];
  const { patternsMax } = limits.queries;
  for (let from = 0; from < hosts.length; from += patternsMax)
    parts.push(await ruleSamples(pool, { ...rule, hosts: hosts.slice(from, from + patternsMax) }, range));
  return { series: parts.flatMap(({ series }) => series), complete: parts.every(({ complete }) => complete) };
}

/** The subject of a series from `ruleSamples`: a host, or `cluster`. */
export const ownerOf = ({ together }: Rule, { group }: Entry): string =>
  together ? 'cluster' : (group?.['host'] ?? '');
