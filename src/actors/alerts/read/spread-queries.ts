// In a large cluster, the other brokers take turns to gather the aggregates of rules. Otherwise the leader would ask every broker for
// every rule. It still evaluates all rules itself.
//
// Invariant: only a quick and complete answer of another broker counts. So a broker in trouble delays a rule by one attempt at most.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';
import type { Directory } from '../../cluster/shard/directory.ts';

type Aggregate = MonitorService['aggregate'];

export interface SpreadPorts {
  readonly directory: Pick<Directory, 'brokers' | 'client'>;
  readonly clock: Clock;
}

/** In a smaller cluster, the leader has replicas of most shards, and asks few brokers. */
const BROKERS_MIN = 6;
/** After a failure, the leader gathers that metric itself for this long, so that a heavy query seldom runs twice. */
const KEEP_MS: Millis = 5 * 60_000;
const { attemptMs } = limits.queries;

export function spreadAggregates(gatherHere: Aggregate, { directory, clock }: SpreadPorts): Aggregate {
  const keptUntil = new Map<string, Millis>();
  let turn = 0;

  /** Null if this broker should gather the metric. */
  function clientFor(metric: string): MonitorClient | null {
    const { brokers } = directory;
    if (brokers.length < BROKERS_MIN) return null;
    for (const [kept, until] of keptUntil) if (until <= clock.monotonic()) keptUntil.delete(kept);
    const broker = brokers[turn++ % brokers.length];
    return broker?.state === 'up' && !keptUntil.has(metric) ? directory.client(broker.id) : null;
  }

  return async (request, context) => {
    const client = clientFor(request.metric);
    if (client === null) return gatherHere(request, context);
    // The other broker's clock may be wrong.
    const endTime = request.endTime ?? toTimestamp(clock.now());
    const options = { forwarded: true, deadlineMs: attemptMs, signal: context.signal };
    const asked = client.aggregate(Object.assign({}, request, { endTime }), options);
    const answer = await withTimeout(clock, attemptMs, 'no response', asked).catch(() => null);
    if (answer?.complete === true) return answer;
    context.signal?.throwIfAborted();
    keptUntil.set(request.metric, clock.monotonic() + KEEP_MS);
    return gatherHere(request, context);
  };
}
