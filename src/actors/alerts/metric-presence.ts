// Finds out which services and problems the cluster has, so that the built-in rules about the others need no queries.
import type { Rule } from '../../core/alerts/rule.ts';
import { remembered } from '../../core/cached.ts';
import type { Millis } from '../../core/ids.ts';
import { parseSelector, splitSelectors } from '../../core/names.ts';
import { LOOKBACK_MS } from '../../core/promql/evaluate.ts';
import { vedette } from '../../core/proto.ts';
import type { Clock } from '../../streams/clock.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';

const namesOf = remembered(({ upMetric, metric }: Rule): string[] =>
  upMetric === '' ? splitSelectors(metric).map((text) => parseSelector(text).name) : [upMetric],
);

/** Looks for the metrics of some rules. @param withinMs the age of the oldest sample that counts. */
function createLook(pool: QueryPool, clock: Clock, everyMs: Millis, withinMs: Millis, isFor: (rule: Rule) => boolean) {
  let present = Promise.resolve<readonly unknown[]>([]);
  let askedAt = Number.NEGATIVE_INFINITY;

  async function ask(metrics: readonly string[], before: readonly unknown[]): Promise<readonly unknown[]> {
    const request = {
      metric: [...new Set(metrics)].join(),
      function: 'count',
      groupBy: ['metric'],
      consistency: vedette.v1.Consistency.EVENTUAL,
      startTime: toTimestamp(clock.now() - withinMs),
    };
    // A failure also fails the rules about hosts, which report it.
    const answer = await pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })).catch(() => null);
    const found = answer?.series.map(({ group }) => group?.['metric']) ?? [];
    return answer?.complete === true ? found : [...new Set([...before, ...found])];
  }

  return {
    isFor,
    /** Call this at the start of each round. */
    refresh(rules: Iterable<Rule>): void {
      if (clock.monotonic() - askedAt < everyMs) return;
      askedAt = clock.monotonic();
      const metrics = [...rules].filter((rule) => !rule.off && isFor(rule)).flatMap(namesOf);
      if (metrics.length > 0) present = present.then((before) => ask(metrics, before));
    },
    /** True if no host has a metric of the rule. It never rejects. */
    lacks: (rule: Rule) => present.then((found) => !namesOf(rule).some((name) => found.includes(name))),
  };
}

/** Most sparse metrics appear with their problem, so each round looks for them. */
export const createMetricLooks = (pool: QueryPool, clock: Clock) => [
  createLook(pool, clock, 30_000, LOOKBACK_MS, ({ upMetric }) => upMetric !== ''),
  createLook(pool, clock, 0, 60_000, ({ isSparse, promql, windowMs }) => isSparse && !promql && windowMs <= 60_000),
];
