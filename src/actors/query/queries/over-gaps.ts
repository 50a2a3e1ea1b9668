// Rules and status pages go on over a gap that a restore or a recovery has left, as they do over an outage. Waiting would bring no samples
// back, and a rule with a window of a month would rest for a month.
import type { CallClient } from '../../base/api/monitor-client.ts';
import type { QueryPool } from '../../base/api/query-client.ts';

/** Returns a pool whose aggregates count as complete if they lack only a gap. */
export function overGaps(pool: QueryPool): QueryPool {
  const wrapped = (client: CallClient): CallClient => ({
    ...client,
    aggregate: (request, options) => client.aggregate({ overGaps: true, ...request }, options),
  });
  return { call: (ask, ...options) => pool.call((client, ...rest) => ask(wrapped(client), ...rest), ...options) };
}
