import type { Millis } from '../../core/base/ids.ts';
import type { Clock, Timer } from './clock.ts';

/** The delay until the next round of periodic work. Waking an idle process costs more than most of that work, so rounds fall together. */
export const alignedDelay = (clock: Clock, interval: Millis): Millis => clock.aligned?.(interval) ?? interval;

/**
 * Calls `run` every `interval` ms, until the timer is cancelled. Calls that were missed while the process was paused are skipped. On a real
 * clock, the first call, and one after a pause, may move by half of the interval or half a second, whichever is less.
 */
export function repeat(clock: Clock, interval: Millis, run: () => void): Timer {
  let cancelled = false;
  let timer: Timer;
  const again = () => {
    timer = clock.after(alignedDelay(clock, interval), () => {
      run();
      if (!cancelled) again();
    });
  };
  again();
  return {
    cancel() {
      cancelled = true;
      timer.cancel();
    },
  };
}

/** Returns a function that schedules `run` with `clock.defer`. Until `run` starts, further calls do nothing. */
export function oncePerTurn(clock: Clock, run: () => void): () => void {
  let isDue = false;
  return () => {
    if (isDue) return;
    isDue = true;
    clock.defer(() => {
      isDue = false;
      run();
    });
  };
}
