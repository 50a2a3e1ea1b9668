import type { Rule } from '../../core/alerts/rule.ts';
import { VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { vedette } from '../../core/proto.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';

interface Range {
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly stepMs: Millis;
}

/** `host` comes last, so that a label with this name does not replace it. */
const BY_SERIES = ['series', 'host'];

function aggregate(pool: QueryPool, rule: Rule, range: Range, groupBy: string[], signal?: AbortSignal) {
  const request = {
    metric: rule.metric,
    function: rule.fn,
    hostIds: [...rule.hosts],
    labelFilters: { ...rule.labels },
    startTime: toTimestamp(range.startMs),
    endTime: toTimestamp(range.endMs),
    stepMs: range.stepMs,
    consistency: vedette.v1.Consistency.EVENTUAL,
    groupBy,
  };
  return pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs, signal }));
}

/** True if the rule judges each series by itself. A disk may fill up fast while another one is fuller, so each has its own trend. */
export const isReadBySeries = (rule: Rule): boolean => !rule.together && (rule.each === 'series' || rule.aheadMs > 0);

/** Reads the samples that a rule compares with its threshold: by series, by host, or for all hosts together. @throws VedetteError */
export async function ruleSamples(
  pool: QueryPool,
  rule: Rule,
  range: Range,
  signal?: AbortSignal,
): Promise<vedette.v1.AggregateResponse> {
  if (!isReadBySeries(rule)) return aggregate(pool, rule, range, rule.together ? [] : ['host'], signal);
  try {
    return await aggregate(pool, rule, range, BY_SERIES, signal);
  } catch (error) {
    // The result would be too large. One value for each host is better than none.
    if (error instanceof VedetteError && error.code === 'INVALID_ARGUMENT')
      return aggregate(pool, rule, range, ['host'], signal);
    throw error;
  }
}

/** Reads each series of some of the rule's hosts. They only add details to an alert, so a failure gives none. */
export async function seriesSamples(
  pool: QueryPool,
  rule: Rule,
  hosts: readonly string[],
  range: Range,
): Promise<readonly vedette.v1.IAggregateSeries[]> {
  const narrowed = hosts.length <= limits.queries.patternsMax ? { ...rule, hosts } : rule;
  try {
    return (await aggregate(pool, narrowed, range, BY_SERIES)).series;
  } catch (error) {
    if (error instanceof VedetteError) return [];
    throw error;
  }
}

/** Returns the points of a series from `ruleSamples`, and its subject: a host, or `cluster`. */
export const subjectSeries = ({ together }: Rule, { group, timestampsMs, values }: vedette.v1.IAggregateSeries) => ({
  subject: together ? 'cluster' : (group?.['host'] ?? ''),
  times: timestampsMs ?? [],
  points: values ?? [],
});
