// Notices the times in which the control group had no leader, or this broker did not run. The calls of jobs may have failed then.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';

export interface Outages {
  /** The time since the last outage ended; 0 during one. */
  sinceLastMs(): Millis;
  stop(): void;
}

const { outageMs } = limits.checks;

export function watchOutages(clock: Clock, hasLeader: () => boolean): Outages {
  let leaderSeenAt = Number.NEGATIVE_INFINITY;
  let outageSeenAt = clock.monotonic();

  function sinceLastMs(): Millis {
    const at = clock.monotonic();
    if (at - leaderSeenAt > outageMs) outageSeenAt = at;
    if (hasLeader()) leaderSeenAt = at;
    return at - outageSeenAt;
  }

  const timer = repeat(clock, outageMs / 5, sinceLastMs);
  return { sinceLastMs, stop: () => timer.cancel() };
}
