// A broker converts the history of an earlier release before it listens. That may take longer than an installation usually waits.
import { filesText } from '../../core/data/history/gaps.ts';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../../streams/time/clock.ts';

/** Returns a function that reports the progress, and tells whether the broker may still be converting. */
export function watchConversion(filesLeft: () => number, clock: Clock, report: (line: string) => void): () => boolean {
  let changed = { left: 0, at: 0 };
  let toldAt = Number.NEGATIVE_INFINITY;
  return () => {
    const now = clock.monotonic();
    const left = filesLeft();
    if (left === 0) return false;
    if (left === changed.left) return now - changed.at < limits.history.writeMs;
    changed = { left, at: now };
    if (now - toldAt < limits.commands.sayAgainMs) return true;
    toldAt = now;
    report(`the broker has ${filesText(left)} left to convert …`);
    return true;
  };
}
