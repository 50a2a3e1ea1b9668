// Decides whether the brokers' own trouble may be the reason why a rule is breached. Then its alerts stay pending.
//
// Invariants
//   1. An overload is one alert. The built-in rules for its symptoms wait until it has left their windows.
//   2. A rule that fires on missing rows waits until the rows that the brokers delayed have arrived. If the trouble lasts, it stops waiting
//      after a while, unless most brokers are so overloaded that they lose their agents.
//   3. Every excuse ends at a deadline. For a critical rule, that is within three minutes.
import type { Hold } from '../../../core/alerts/alert-log.ts';
import { EXCUSE } from '../../../core/alerts/judge/verdict.ts';
import { OVERLOAD_METRIC } from '../../../core/alerts/rules/built-in.ts';
import { exprOf, firesOnMissingRows } from '../../../core/alerts/rules/parsed-query.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { remembered } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { selectorsIn } from '../../../core/data/promql/syntax.ts';
import { limits } from '../../../core/base/limits.ts';
import { isCritical } from '../../../core/base/severity.ts';
import type { AlertContext } from '../context.ts';

export interface Excuses {
  /** Call this whenever a round is due, also while the last one still runs. A slow round would otherwise look like a time without a leader. */
  refresh(): void;
  /** @param isPartial true if some shards are missing from the values of the rule. */
  excuseOf(rule: Rule, isPartial: boolean): Hold | undefined;
  /** True if the brokers may be the reason why a series is missing from the result of this rule. */
  mayLackRows(rule: Rule, isPartial: boolean): boolean;
}

const { rowsLateMs, excusedMaxMs, everyMs, holds } = limits.alerts;
const needsAllRows = remembered((rule: Rule) => firesOnMissingRows(rule));
/** False for a query such as `vector(1)` or `hour() < 6`. */
const readsRows = remembered((rule: Rule) => rule.promql === '' || selectorsIn(exprOf(rule)).length > 0);

export const tellsOfOverload = ({ metric, isBuiltIn, off }: Rule): boolean =>
  metric === OVERLOAD_METRIC && isBuiltIn && !off;

export function createExcuses({ trouble, leaderlessShards, rules, clock }: AlertContext): Excuses {
  /** For each rule, the time since which it has been in doubt without interruption. */
  const doubtedSince = new Map<string, Millis>();
  /** For each rule, the first and the last time of its excuse. It spans pauses that are too short for an alert to fire. */
  const excused = new Map<string, { readonly since: Millis; readonly at: Millis }>();
  let isOverloadTold = false;
  let refreshedAt = Number.NEGATIVE_INFINITY;
  let leaderlessAt = Number.NEGATIVE_INFINITY;

  function isWithinLimit(rule: string, isDoubted: boolean, at: Millis): boolean {
    if (!isDoubted) doubtedSince.delete(rule);
    else if (!doubtedSince.has(rule)) doubtedSince.set(rule, at);
    return isDoubted && at - (doubtedSince.get(rule) ?? at) < excusedMaxMs;
  }

  function mayLackRows(rule: Rule, isPartial: boolean): boolean {
    if (!readsRows(rule)) return false;
    const at = clock.monotonic();
    const { delayedAt, deafAt } = trouble();
    const mayRowsBeLate = isPartial || at - Math.max(delayedAt, leaderlessAt) < rowsLateMs;
    return isWithinLimit(rule.name, mayRowsBeLate, at) || at - deafAt < rowsLateMs;
  }

  function isExcused(rule: Rule, isPartial: boolean, at: Millis): boolean {
    if (rule.afterOverloadMs > 0 && isOverloadTold) {
      const { isLagging, overloadedAt } = trouble();
      return isWithinLimit(rule.name, isLagging, at) || at - overloadedAt < rule.afterOverloadMs;
    }
    // A sender need not give `server_time_ms`. Without it, the error of its clock looks like waiting (ingest/session-heartbeats.ts).
    return (rule.metric === 'vedette.host.clock_skew' || needsAllRows(rule)) && mayLackRows(rule, isPartial);
  }

  return {
    mayLackRows,
    refresh() {
      const at = clock.monotonic();
      // This broker has not evaluated rules for a while, so the cluster may have been without a leader.
      const isNewLeader = at - refreshedAt > rowsLateMs;
      if (isNewLeader || leaderlessShards() > 0) leaderlessAt = at;
      refreshedAt = at;
      isOverloadTold = [...rules().values()].some(tellsOfOverload);
      for (const byRule of [doubtedSince, excused])
        for (const name of byRule.keys()) if (isNewLeader || !rules().has(name)) byRule.delete(name);
    },
    excuseOf(rule, isPartial) {
      const at = clock.monotonic();
      const { since, at: lastAt } = excused.get(rule.name) ?? { since: at, at };
      if (!isExcused(rule, isPartial, at)) {
        if (at - lastAt > rule.forMs + everyMs) excused.delete(rule.name);
        return undefined;
      }
      excused.set(rule.name, { since, at });
      const leftMs = since + (isCritical(rule) ? holds.criticalMs : holds.maxMs) - at;
      const text = rule.afterOverloadMs > 0 ? 'the brokers are overloaded, or were so a short while ago' : EXCUSE;
      return { kind: 'brokers', text, untilMs: Math.round(clock.now() + leftMs) };
    },
  };
}
