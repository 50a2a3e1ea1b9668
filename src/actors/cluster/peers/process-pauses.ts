// Pauses of this process, for example during garbage collection. While it is paused it hears nobody, so that time must not count as
// silence of the other brokers.
import type { Millis } from '../../../core/base/ids.ts';

interface Pause {
  readonly endedAt: Millis;
  readonly ms: Millis;
}

export interface ProcessPauses {
  /** Reports a timer that was due at `dueAt` and fired at `at`. @returns the length of the pause; 0 for normal delays. */
  ticked(dueAt: Millis, at: Millis): Millis;
  /** The length of all pauses between `since` and `at`. @param dueAt when the next tick is due. */
  within(since: Millis, at: Millis, dueAt: Millis): Millis;
}

/** Longer than any silence that is still measured. */
const REMEMBERED_MS: Millis = 60_000;

/** @param toleratedMs shorter delays are not pauses. */
export function createProcessPauses(toleratedMs: Millis): ProcessPauses {
  let pauses: Pause[] = [];
  const lateness = (dueAt: Millis, at: Millis): Millis => (at - dueAt > toleratedMs ? at - dueAt : 0);

  return {
    ticked(dueAt, at) {
      const ms = lateness(dueAt, at);
      if (ms > 0) pauses = [...pauses.filter(({ endedAt }) => at - endedAt < REMEMBERED_MS), { endedAt: at, ms }];
      return ms;
    },
    within(since, at, dueAt) {
      let sum = Math.min(lateness(dueAt, at), at - since);
      for (const { endedAt, ms } of pauses) if (endedAt > since) sum += Math.min(ms, endedAt - since);
      return Math.min(sum, at - since);
    },
  };
}
