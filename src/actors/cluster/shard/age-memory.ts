// Keeps in memory only what queries ask for often. So `--memory` is a ceiling, which a small fleet never reaches.
//
//   now ── plain ──┤ plainMs ├── packed ──┤ keptMs ├── only in files
//
// Invariants
//   1. Nothing leaves by its age while an older sample waits for its file, because queries would then have to read the log.
//   2. The clock decides only where a query finds samples. So a wrong one loses nothing, and need not be doubted.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { SeriesMemory } from './series/series-memory.ts';
import type { WindowBudget } from './window/window-budget.ts';

export interface AgePorts {
  readonly budget: WindowBudget;
  readonly seriesMemory: SeriesMemory;
  /** All samples before this time are in files. Null if the broker has no history: memory then has the only copy that queries find. */
  readonly unstoredFromMs: () => Millis | null;
  readonly clock: Clock;
}

const { keptMs, plainMs, ageEveryMs } = limits.memory;

export function ageMemory({ budget, seriesMemory, unstoredFromMs, clock }: AgePorts): { stop(): void } {
  let isAging = false;

  function* age(storedBeforeMs: Millis): Work<void> {
    const now = clock.now();
    const beforeMs = Math.min(now - keptMs, storedBeforeMs);
    yield* budget.evictBefore(beforeMs);
    yield* seriesMemory.evictBefore(beforeMs);
    // Rows that a wrong clock has put ahead would keep all later ones from being packed.
    yield* budget.packOutside(now - plainMs, now + plainMs);
    isAging = false;
  }

  const timer = repeat(clock, ageEveryMs, () => {
    const storedBeforeMs = isAging ? null : unstoredFromMs();
    if (storedBeforeMs === null) return;
    isAging = true;
    void runWork(age(storedBeforeMs), clock);
  });
  return { stop: () => timer.cancel() };
}
