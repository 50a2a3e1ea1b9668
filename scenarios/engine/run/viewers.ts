// The fault `subscriber`: viewers of the dashboard that read slowly, or that all reconnect at the same time.
import type { Millis } from '../../../src/core/base/ids.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { StepOf } from '../format/steps.ts';
import { type RowWatcher, startRowWatcher } from './row-watcher.ts';
import type { Effect, Stage } from './stage.ts';

/** The viewers read, or reconnect, once in each turn. */
const TURN_MS: Millis = 1_000;
/** A slow viewer reads this long in each turn. */
const READ_MS: Millis = 50;

/** Slow viewers stay after the fault is healed, and catch up. The caller stops them. */
export function startViewers(
  stage: Stage,
  { kind, count }: StepOf<'subscriber'>,
): { readonly effect: Effect; readonly viewers: readonly RowWatcher[] } {
  const { clock } = stage;
  const viewers = Array.from({ length: count }, () => startRowWatcher(stage, kind === 'slow' ? 'every' : 'latest'));
  let isHealed = false;
  let reconnectedAt = clock.monotonic();

  function readBriefly(): void {
    for (const viewer of viewers) viewer.read(true);
    clock.after(READ_MS, () => viewers.forEach((viewer) => viewer.read(isHealed)));
  }

  function reconnect(): void {
    // A busy dashboard needs longer than a turn to serve them all.
    if (viewers.some(({ arrivals }) => (arrivals.at(-1) ?? 0) <= reconnectedAt)) return;
    reconnectedAt = clock.monotonic();
    for (const viewer of viewers) viewer.reconnect();
  }

  const turns = repeat(clock, TURN_MS, kind === 'slow' ? readBriefly : reconnect);
  return {
    viewers,
    effect: {
      touched: () => viewers.reduce((sum, { arrivals }) => sum + arrivals.length, 0),
      heal() {
        isHealed = true;
        turns.cancel();
        for (const viewer of viewers) viewer.read(true);
        // The viewers of a `herd` step are no longer needed, and would only slow down the rest of the run.
        if (kind === 'herd') for (const viewer of viewers) viewer.stop();
      },
    },
  };
}
