import type { Rule } from '../../core/alerts/rule.ts';
import { VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { vedette } from '../../core/proto.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';

/** Reads the samples that a rule compares with its threshold: by host, or for all hosts together. @throws VedetteError */
export async function ruleSamples(
  pool: QueryPool,
  rule: Rule,
  { startMs, endMs, stepMs }: { readonly startMs: Millis; readonly endMs: Millis; readonly stepMs: Millis },
  signal?: AbortSignal,
): Promise<vedette.v1.AggregateResponse> {
  const request = {
    metric: rule.metric,
    function: rule.fn,
    hostIds: [...rule.hosts],
    labelFilters: { ...rule.labels },
    startTime: toTimestamp(startMs),
    endTime: toTimestamp(endMs),
    stepMs,
    consistency: vedette.v1.Consistency.EVENTUAL,
  };
  const read = (groupBy: string[]) =>
    pool.call((client, deadlineMs) => client.aggregate({ ...request, groupBy }, { deadlineMs, signal }));
  if (rule.together) return read([]);
  if (rule.aheadMs === 0) return read(['host']);
  try {
    // Each series has its own trend: a disk may fill up fast while another one is fuller.
    return await read(['host', 'series']);
  } catch (error) {
    // The result would be too large. One trend for each host is better than none.
    if (error instanceof VedetteError && error.code === 'INVALID_ARGUMENT') return read(['host']);
    throw error;
  }
}

/** Returns the points of a series from `ruleSamples`, and its subject: a host, or `cluster`. */
export const subjectSeries = ({ together }: Rule, { group, timestampsMs, values }: vedette.v1.IAggregateSeries) => ({
  subject: together ? 'cluster' : (group?.['host'] ?? ''),
  times: timestampsMs ?? [],
  points: values ?? [],
});
