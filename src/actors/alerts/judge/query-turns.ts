// Runs the rules that need queries, so that they neither starve the brokers nor delay the rules about offline hosts.
//
// Invariants
//   1. Passes never overlap, and a round of the evaluator waits for its pass only briefly. A later round records the other results.
//   2. While the work of a broker waits, few rules run at a time, and a slow pass is followed by a rest.
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface QueryTurns {
  /** False during a pass and its rest. */
  isFree(): boolean;
  /** Begins a pass. Resolves when the round should go on. `evaluate` must not reject. */
  run(rules: readonly Rule[], evaluate: (rule: Rule) => Promise<void>): Promise<void>;
  /** The time by which the turns may have put off a rule. It counts toward `for`, or no alert would fire during an overload. */
  delayMs(): Millis;
}

const { everyMs, readConcurrency, strained } = limits.alerts;

export function createQueryTurns(clock: Clock, isStrained: () => boolean): QueryTurns {
  let isRunning = false;
  let restsUntil: Millis = 0;
  let delayMs: Millis = 0;

  async function pass(rules: readonly Rule[], evaluate: (rule: Rule) => Promise<void>): Promise<void> {
    const began = clock.monotonic();
    const left = [...rules];
    let wasStrained = false;
    async function work(_: unknown, worker: number): Promise<void> {
      for (;;) {
        wasStrained ||= isStrained();
        const rule = wasStrained && worker >= strained.atOnce ? undefined : left.shift();
        if (rule === undefined) return;
        await evaluate(rule);
      }
    }
    isRunning = true;
    // In parallel, so that neither the timeouts of a dead broker nor the round trips of a slow link add up.
    await Promise.all(Array.from({ length: readConcurrency }, work));
    const tookMs = clock.monotonic() - began;
    const restMs = wasStrained ? Math.min(strained.restMaxMs, strained.restFactor * tookMs) : 0;
    restsUntil = clock.monotonic() + restMs;
    delayMs = wasStrained ? Math.min(tookMs + restMs, strained.countedMaxMs) : 0;
    isRunning = false;
  }

  return {
    isFree: () => !isRunning && clock.monotonic() >= restsUntil,
    delayMs: () => delayMs,
    run: (rules, evaluate) =>
      new Promise((resolve) => {
        const timer = clock.after(isStrained() ? strained.waitMs : everyMs, resolve);
        void pass(rules, evaluate).finally(() => {
          timer.cancel();
          resolve();
        });
      }),
  };
}
