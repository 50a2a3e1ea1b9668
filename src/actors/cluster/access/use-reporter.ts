import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';

const GATHER_MS: Millis = 3_000;

/** Reports each token once in each step of time. The steps are the same for all tokens, so those in steady use share a report. */
export function createUseReporter(clock: Clock, report: (ids: readonly string[]) => Promise<unknown>) {
  const noted = new Set<string>();
  const waiting: string[] = [];
  let step = 0;
  let timer: Timer | null = null;

  function send(): void {
    timer = null;
    const ids = waiting.splice(0);
    // After a failure, the next use is reported.
    report(ids).catch(() => {
      for (const id of ids) noted.delete(id);
    });
  }

  return {
    note(id: string): void {
      const current = Math.floor(clock.now() / limits.access.lastUseStepMs);
      if (current !== step) noted.clear();
      step = current;
      if (noted.has(id)) return;
      noted.add(id);
      waiting.push(id);
      timer ??= clock.after(GATHER_MS, send);
    },
    stop: () => timer?.cancel(),
  };
}
