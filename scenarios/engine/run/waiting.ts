import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';

/** Returns whether the condition became true in time. */
export async function eventually(
  clock: Clock,
  withinMs: Millis,
  condition: () => boolean | Promise<boolean>,
  everyMs: Millis = 50,
): Promise<boolean> {
  const deadline = clock.monotonic() + withinMs;
  while (!(await condition())) {
    if (clock.monotonic() >= deadline) return false;
    await sleep(clock, everyMs);
  }
  return true;
}
