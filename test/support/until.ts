import { setTimeout as sleep } from 'node:timers/promises';
import { until as poll } from '../../scenarios/engine/live/until.ts';

/** With this rest after each attempt, a long wait takes about a tenth of a core. */
const REST_PER_WORK = 8;
/** A wait ends later by at most this part of its length, and by at most this time. */
const LATE_PART = 0.2;
const LATE_MAX_MS = 1_500;

/**
 * Waits for a condition. One that starts a command or runs a query is tried less often as time passes. Otherwise it would take a whole core
 * from the servers that it waits for.
 * @param what names the condition in the error. @throws Error if the condition is not met in time.
 */
export function until(what: string, condition: () => boolean | Promise<boolean>, deadlineMs?: number): Promise<void> {
  const began = performance.now();
  let nextAt = began;
  async function afterRest(): Promise<boolean> {
    if (performance.now() < nextAt) await sleep(nextAt - performance.now());
    const before = performance.now();
    const isMet = await condition();
    const now = performance.now();
    nextAt = now + Math.min(REST_PER_WORK * (now - before), LATE_PART * (now - began), LATE_MAX_MS);
    return isMet;
  }
  return poll(what, afterRest, deadlineMs);
}
