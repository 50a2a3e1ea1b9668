// The timer of the heartbeats between brokers (broker-heartbeats.ts). It also notices pauses of this process: if a tick is due at 100 ms
// and comes at 400 ms, the process has stood still for 300 ms, and could hear nobody in that time.
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { NEVER } from './heartbeat-link.ts';
import { createProcessPauses } from './process-pauses.ts';

export interface Pauses {
  /** The time for which this process was paused between `since` and `at`. */
  pausedMs(since: Millis, at: Millis): Millis;
  /** `heardAt`, moved forward by the pauses of this process since then. */
  withoutPauses(heardAt: Millis, at: Millis): Millis;
}

export interface HeartbeatTimer extends Pauses {
  /** Call this first in each tick. @returns the length of the pause that has delayed the tick; 0 if there was none. */
  ticked(at: Millis): Millis;
  /** Each tick must schedule the next one. */
  schedule(at: Millis, waitMs: Millis): void;
  /** The time from `at` until the next tick is due. */
  dueInMs(at: Millis): Millis;
  /** Runs the next tick now, instead of when it is due. */
  tickEarly(): void;
  stop(): void;
}

/** The first tick comes after `heartbeatMs`. */
export function startHeartbeatTimer(clock: Clock, heartbeatMs: Millis, tick: () => void): HeartbeatTimer {
  const pauses = createProcessPauses(heartbeatMs / 2);
  let dueAt = clock.monotonic() + heartbeatMs;
  let timer = clock.after(heartbeatMs, tick);

  return {
    ticked: (at) => pauses.ticked(dueAt, at),
    schedule(at, waitMs) {
      dueAt = at + waitMs;
      timer = clock.after(waitMs, tick);
    },
    dueInMs: (at) => dueAt - at,
    tickEarly() {
      timer.cancel();
      tick();
    },
    pausedMs: (since, at) => pauses.within(since, at, dueAt),
    withoutPauses: (heardAt, at) => (heardAt === NEVER ? NEVER : heardAt + pauses.within(heardAt, at, dueAt)),
    stop: () => timer.cancel(),
  };
}
