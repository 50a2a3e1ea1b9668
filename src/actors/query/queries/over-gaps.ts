// Rules and status pages go on over a gap that a restore or a recovery has left, as they do over an outage. Waiting would bring no samples
// back, and a rule with a window of a month would rest for a month.
import type { Millis } from '../../../core/base/ids.ts';
import { isGap, type Loss } from '../../../core/features/upkeep/recovery.ts';
import type { CallClient } from '../../base/api/monitor-client.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { missingThroughIn } from './check-request.ts';
import { fromTimestamp } from './timestamps.ts';

/** @param reason why an answer about the time from `startMs` on is incomplete. */
export function isAboutGap(reason: string, startMs: Millis, losses: readonly Loss[]): boolean {
  const throughMs = missingThroughIn(reason);
  const reached = losses.filter(({ toMs }) => toMs >= startMs);
  return (
    throughMs !== null &&
    reached.every(isGap) &&
    reached.some((gap) => gap.fromMs <= throughMs && throughMs <= gap.toMs)
  );
}

/** Returns a pool whose aggregates count as complete if they lack only a gap. */
export function overGaps(pool: QueryPool, losses: () => readonly Loss[] | Promise<readonly Loss[]>): QueryPool {
  const wrapped = (client: CallClient): CallClient => ({
    ...client,
    async aggregate(request, options) {
      const answer = await client.aggregate(request, options);
      const startMs = fromTimestamp(request.startTime) ?? 0;
      if (answer.complete || !isAboutGap(answer.incompleteReason, startMs, await losses())) return answer;
      return Object.assign(answer, { complete: true, incompleteReason: '' });
    },
  });
  return { call: (ask, ...options) => pool.call((client, ...rest) => ask(wrapped(client), ...rest), ...options) };
}
