// Starves a broker of processor time: it is frozen again and again, and runs only for a moment in between.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Timer } from '../../../src/streams/time/clock.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { Effect, Stage } from './stage.ts';

export interface Starving {
  /** The mean length of a freeze. The lengths vary, so that several brokers do not run at the same moments. */
  readonly stallMs: Millis;
  readonly runMs: Millis;
}

export function starve(
  stage: Stage,
  broker: string,
  { stallMs, runMs }: Starving,
  random: Random,
  hasProcess: () => boolean,
): Effect {
  let stalls = 0;
  let isHealed = false;
  let timer: Timer | null = null;
  let wake = (): void => {};

  const wait = (ms: Millis): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve;
      if (isHealed) resolve();
      else timer = stage.clock.after(ms, resolve);
    });

  async function run(): Promise<void> {
    for (;;) {
      const freeze = await stage.applyFault({ type: 'pause', brokers: [broker] });
      stalls += freeze.touched();
      await wait((stallMs * random.integer(50, 150)) / 100);
      await freeze.heal();
      await wait(runMs);
      if (isHealed || !hasProcess()) return;
    }
  }

  const running = run();
  // `heal` reports a failure.
  running.catch(() => {});
  return {
    touched: () => stalls,
    heal() {
      isHealed = true;
      timer?.cancel();
      wake();
      return running;
    },
  };
}
