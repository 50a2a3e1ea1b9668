// Finds out which services the cluster has, so that the built-in rules about the others need no queries.
import type { Rule } from '../../core/alerts/rule.ts';
import { asServiceRule, SERVICE_RULES } from '../../core/alerts/service-rules.ts';
import type { Millis } from '../../core/ids.ts';
import { vedette } from '../../core/proto.ts';
import type { Clock } from '../../streams/clock.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';

const EVERY_MS: Millis = 30_000;
/** As far as PromQL looks back. */
const WITHIN_MS: Millis = 5 * 60_000;
const METRICS = [...new Set(Array.from(SERVICE_RULES.values(), ({ up }) => up))].join();

/** Returns a function that tells whether a rule is a built-in one about a service that no host has. It never rejects. */
export function createServicePresence(pool: QueryPool, clock: Clock): (rule: Rule) => Promise<boolean> {
  let present = Promise.resolve<readonly (string | undefined)[]>([]);
  let askedAt = Number.NEGATIVE_INFINITY;

  async function ask(before: Awaited<typeof present>) {
    const request = {
      ...{ metric: METRICS, function: 'count', groupBy: ['metric'], consistency: vedette.v1.Consistency.EVENTUAL },
      startTime: toTimestamp(clock.now() - WITHIN_MS),
    };
    // A failure also fails the rules about hosts, which report it.
    const answer = await pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })).catch(() => null);
    const found = answer?.series.map(({ group }) => group?.['metric']) ?? [];
    return answer?.complete === true ? found : [...new Set([...before, ...found])];
  }

  return async (rule) => {
    const up = asServiceRule(rule)?.up;
    if (up === undefined) return false;
    if (clock.monotonic() - askedAt >= EVERY_MS) [present, askedAt] = [present.then(ask), clock.monotonic()];
    return !(await present).includes(up);
  };
}
