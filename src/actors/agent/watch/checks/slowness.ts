// Finds the checks that take much longer than usual at this agent. A changed check learns its usual time anew.
import { cached } from '../../../../core/base/cached.ts';
import type { ProbeResult } from '../../../../core/features/checks/probe.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isSlow, learnPace, slowText } from '../../../../core/host/sites/pace.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { migratePace } from '../../migrations/missing-fields.ts';
import { type CounterFile, restored, savedIn } from '../host/counter-file.ts';

const FILE_FORMAT = 'paces 1';
/** `secondMs` and `thirdMs` are the two slow runs before the last. */
const NEW = { answers: 0, usualMs: 1, slowRuns: 0, quickRuns: 0, slowMs: 0, secondMs: 0, thirdMs: 0 };
const USUAL_MS = 6 * 60 * 60_000;
const TICK_MS = 50;

/** Three runs and a minute. With the rule's `for`, a check of the default interval needs a fourth, which outlasts a cold cache. */
const runsNeeded = (everyMs: Millis): number => Math.max(3, 1 + 60_000 / everyMs);

type Versioned = { readonly name: string; readonly version: number };

export function createSlowness(clock: Clock, file?: CounterFile) {
  const paces = new Map(file && savedIn(file, FILE_FORMAT).map(([key, one]) => [key, restored(NEW, migratePace(one))]));
  let savedAt = clock.monotonic();

  function save(isRoutine = false): void {
    savedAt = clock.monotonic();
    for (const key of [...paces.keys()].slice(0, -2 * limits.checks.max)) paces.delete(key);
    if (paces.size > 0) file?.save(FILE_FORMAT, JSON.stringify(Object.fromEntries(paces)), isRoutine);
  }

  return {
    save,
    /** Makes a run, and judges it. After a slow one, late ticks of a timer show how long the agent itself was too busy to listen. */
    async measure(
      { name, version }: Versioned,
      everyMs: Millis,
      run: () => Promise<ProbeResult>,
    ): Promise<ProbeResult> {
      const pace = cached(paces, `${name} ${version}`, () => ({ ...NEW }));
      let tickAt = clock.monotonic();
      let busyMs = 0;
      function tick(): void {
        busyMs += Math.max(0, clock.monotonic() - tickAt - TICK_MS);
        tickAt = clock.monotonic();
      }
      const ticks = pace.slowRuns > 0 ? repeat(clock, TICK_MS, tick) : null;
      const result = await run().finally(() => ticks?.cancel());
      if (ticks !== null) tick();
      if (!result.up) return result;
      if (!isSlow(pace, result.durationMs)) {
        // One quick run ends a suspicion, but not an alert.
        if (++pace.quickRuns >= 3 || pace.slowRuns < 2 * runsNeeded(everyMs)) pace.slowRuns = 0;
        if (pace.quickRuns >= 3 || pace.answers < 3)
          learnPace(pace, result.durationMs, Math.max(20, USUAL_MS / everyMs));
      } else if (isSlow(pace, result.durationMs - 2 * busyMs)) {
        pace.slowRuns++;
        pace.quickRuns = 0;
        pace.thirdMs = pace.secondMs;
        pace.secondMs = pace.slowMs;
        pace.slowMs = result.durationMs;
      }
      if (clock.monotonic() - savedAt >= 60_000) save(true);
      return result;
    },
    /** Returns '' unless the check is slow. */
    textOf({ name, version }: Versioned, everyMs: Millis): string {
      const { slowRuns, slowMs, usualMs } = paces.get(`${name} ${version}`) ?? NEW;
      return slowRuns >= runsNeeded(everyMs) ? slowText(slowMs, usualMs) : '';
    },
    /** The median of the last three slow runs, so that one run cannot make an accepted duration much worse. */
    medianMs({ name, version }: Versioned): Millis {
      const { slowMs, secondMs, thirdMs } = paces.get(`${name} ${version}`) ?? NEW;
      return [slowMs, secondMs, thirdMs].sort((a, b) => a - b)[1] ?? 0;
    },
  };
}
