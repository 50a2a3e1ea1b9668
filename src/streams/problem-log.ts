// Logs the problems of something that is tried again and again, without a line for each attempt.
import type { Millis } from '../core/base/ids.ts';
import type { Clock } from './time/clock.ts';

/** The text of a problem may change at every attempt, because it has a count or a value. */
const SILENCE_MS: Millis = 10 * 60_000;

/** Longer than a failover. */
export const LASTING_MS: Millis = 30_000;

/**
 * Returns a function that takes the problem of each attempt, or '' if it had none. It warns when a problem begins, changes or is over.
 * @param afterMs a problem counts only when all attempts have failed for this time.
 */
export function createProblemLog(
  subject: string,
  { clock, warn }: { readonly clock: Pick<Clock, 'monotonic'>; readonly warn: (message: string) => void },
  afterMs: Millis = 0,
): (problem: string) => void {
  let last = { problem: '', at: 0 };
  let failingSince: Millis | null = null;
  const withoutDetails = (problem: string) => problem.replace(/"(?:[^"\\]|\\.)*"|\d+/g, '_');
  return (problem) => {
    const at = clock.monotonic();
    failingSince = problem === '' ? null : (failingSince ?? at);
    if (problem === last.problem || (failingSince !== null && at - failingSince < afterMs)) return;
    if (withoutDetails(problem) === withoutDetails(last.problem) && at - last.at < SILENCE_MS) return;
    last = { problem, at };
    warn(problem === '' ? `${subject} works again` : `${subject}: ${problem}`);
  };
}
