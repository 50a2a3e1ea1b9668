// Logs the problems of something that is tried again and again, without a line for each attempt.
import type { Millis } from '../../core/ids.ts';
import type { Clock } from '../../streams/clock.ts';

/** The text of a problem may change at every attempt, because it has a count or a value. */
const SILENCE_MS: Millis = 10 * 60_000;

/** Returns a function that takes the problem of each attempt, or '' if it had none. It warns when a problem begins, changes or is over. */
export function createProblemLog(
  subject: string,
  { clock, warn }: { readonly clock: Pick<Clock, 'monotonic'>; readonly warn: (message: string) => void },
): (problem: string) => void {
  let last = { problem: '', at: 0 };
  const withoutDetails = (problem: string) => problem.replace(/"(?:[^"\\]|\\.)*"|\d+/g, '_');
  return (problem) => {
    const at = clock.monotonic();
    if (problem === last.problem) return;
    if (withoutDetails(problem) === withoutDetails(last.problem) && at - last.at < SILENCE_MS) return;
    last = { problem, at };
    warn(problem === '' ? `${subject} works again` : `${subject}: ${problem}`);
  };
}
