// Decides which alert rules are evaluated in a round.
//
// The rules of Prometheus may be thousands. Each round takes only its share of them, those that have waited longest, so that they spread
// over their intervals.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Rule } from '../rules/rule.ts';
import { usedUpMs } from './verdict.ts';

/** The least time between two evaluations. */
const restOf = (rule: Rule): Millis =>
  rule.rests ? Math.min(30_000, rule.forMs / 4, rule.usedUpAt === null ? Infinity : usedUpMs(rule) / 2) : 0;

export interface Schedule {
  /** If the rule is due, this also schedules its next evaluation. Times are monotonic. */
  take(rule: Rule, at: Millis): boolean;
  takeFromPrometheus(rules: Iterable<Rule>, at: Millis): Rule[];
  /** The time between two evaluations of a rule that has been taken. */
  intervalOf(rule: Rule): Millis;
  /** Call this when a rule has failed. With a long window, it would count as failing for minutes after one timeout. */
  retry(rule: Rule, at: Millis): void;
  clear(): void;
}

const { everyMs, everyMaxMs, perWindow, retryMs, prometheus } = limits.alerts;

/** The interval of a group that has none, if there are so many rules of Prometheus. */
export const defaultIntervalMs = (count: number): Millis =>
  Math.min(prometheus.everyMaxMs, everyMs * Math.max(1, Math.ceil(count / prometheus.perRound)));

export function createSchedule(): Schedule {
  /** A changed rule is a new object, and so is due at once. */
  let dueAt = new WeakMap<Rule, Millis>();
  let defaultMs: Millis = everyMs;
  const intervalOf = (rule: Rule): Millis =>
    rule.prometheus === null
      ? Math.min(everyMaxMs, Math.max(everyMs, rule.windowMs / perWindow, restOf(rule)))
      : everyMs * Math.ceil((rule.prometheus.intervalMs || defaultMs) / everyMs);
  const dueOf = (rule: Rule): Millis => dueAt.get(rule) ?? 0;

  return {
    intervalOf,
    take(rule, at) {
      if (rule.off || at < dueOf(rule)) return false;
      dueAt.set(rule, at + intervalOf(rule) - everyMs / 2);
      return true;
    },
    takeFromPrometheus(all, at) {
      const rules = [...all].filter((rule) => rule.prometheus !== null && !rule.off);
      defaultMs = defaultIntervalMs(rules.length);
      const roundsOf = (rule: Rule) => intervalOf(rule) / everyMs;
      const share = Math.ceil(rules.reduce((sum, rule) => sum + 1 / roundsOf(rule), 0));
      const due = rules.filter((rule) => dueOf(rule) <= at).sort((a, b) => dueOf(a) - dueOf(b));
      const taken = due.slice(0, Math.max(share, prometheus.perRound));
      for (const rule of taken) dueAt.set(rule, at + (roundsOf(rule) - 0.5) * everyMs);
      return taken;
    },
    retry(rule, at) {
      if (rule.prometheus === null) dueAt.set(rule, Math.min(dueOf(rule), at + retryMs));
    },
    clear() {
      dueAt = new WeakMap();
    },
  };
}
