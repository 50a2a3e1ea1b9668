// Keeps callers without a token from filling the log. They can vary their messages, so the log's own check for repetitions is not enough.
import { limits } from '../core/base/limits.ts';
import { MINUTE_MS } from '../core/base/text/units.ts';
import type { Clock } from './time/clock.ts';

type Warn = (message: string) => void;

/** Passes on the first different messages of a minute, and then logs how many it has left out. */
export function withBudget(warn: Warn, clock: Clock): Warn {
  const logged = new Set<string>();
  let leftOut = 0;
  let last = '';

  function endMinute(): void {
    if (leftOut > 0) warn(`${leftOut} more warnings in a minute were not logged. The last one was: ${last}`);
    logged.clear();
    leftOut = 0;
  }

  return (message) => {
    if (logged.size === 0) clock.after(MINUTE_MS, endMinute);
    if (logged.size < limits.signOn.warningsPerMinute) logged.add(message);
    if (logged.has(message)) return warn(message);
    leftOut++;
    last = message;
  };
}
