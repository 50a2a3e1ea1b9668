// Shares the time of a turn of the event loop among the groups that apply entries. One frame of a peer may commit a large chunk in each of them.
import { cached } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { during } from '../../../streams/activity.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { oncePerTurn } from '../../../streams/time/repeat.ts';

/** Calls `apply` at once if this turn has time left. Otherwise it does so in a later turn, after those that wait already. */
type ApplyTurns = (apply: () => void) => void;

const { applyTurnMs, busyApplyTurnMs } = limits.raft;
const byClock = new WeakMap<Clock, ApplyTurns>();

export const applyTurnsOf = (clock: Clock): ApplyTurns => cached(byClock, clock, createApplyTurns);

function createApplyTurns(clock: Clock): ApplyTurns {
  const waiting: (() => void)[] = [];
  let usedMs: Millis = 0;
  let allowedMs: Millis = applyTurnMs;
  /** The end of the last turn, if entries had to wait for it. */
  let leftAt: Millis | null = null;
  const hasTime = () => usedMs < allowedMs;
  const endTurnSoon = oncePerTurn(clock, () => {
    const restMs = leftAt === null ? 0 : clock.monotonic() - leftAt;
    allowedMs = restMs < limits.overload.pauseMs ? applyTurnMs : Math.min(busyApplyTurnMs, restMs);
    usedMs = 0;
    while (waiting.length > 0 && hasTime()) run(waiting.shift());
    leftAt = usedMs > 0 ? clock.monotonic() : null;
  });

  function run(apply = () => {}): void {
    const began = clock.monotonic();
    during('applying', apply);
    usedMs += clock.monotonic() - began;
    if (usedMs > 0) endTurnSoon();
  }

  return (apply) => (hasTime() ? run(apply) : void waiting.push(apply));
}
