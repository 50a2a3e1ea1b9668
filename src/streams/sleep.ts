import type { Millis } from '../core/ids.ts';
import type { Clock } from './clock.ts';

export const sleep = (clock: Clock, ms: Millis): Promise<void> =>
  new Promise((resolve) => void clock.after(ms, resolve));

/** Runs a task until the process ends, with a pause after each run. */
export async function keepRunning(clock: Clock, pauseMs: Millis, task: () => Promise<void> | false): Promise<never> {
  for (; ; await sleep(clock, pauseMs)) await task();
}
