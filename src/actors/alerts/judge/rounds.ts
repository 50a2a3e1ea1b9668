// The timer of the evaluator. If it is very late, the process has stood still, as in a suspended machine, and has observed nothing.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { createProcessPauses } from '../../cluster/peers/process-pauses.ts';

const { everyMs, rowsLateMs } = limits.alerts;

export function startRounds(clock: Clock, run: () => void) {
  const pauses = createProcessPauses(rowsLateMs);
  let dueAt = clock.monotonic() + everyMs;
  const timer = repeat(clock, everyMs, () => {
    pauses.ticked(dueAt, clock.monotonic());
    dueAt = clock.monotonic() + everyMs;
    run();
  });
  return { ...timer, pausedMs: (since: Millis, at: Millis): Millis => pauses.within(since, at, dueAt) };
}
