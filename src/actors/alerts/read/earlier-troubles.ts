// An upgrade brings rules about more services. What was broken before, such as a backend that is long gone, stays pending for a day.
//
// Invariants
//   1. A series is held only while it has breached its rule since before the upgrade. Once it has worked, its next failure is news.
//   2. Each leader asks the history for that. A history that cannot tell exempts nothing, and an alert that has fired goes on.
import { alertKey, type Hold } from '../../../core/alerts/alert-log.ts';
import { levelOf } from '../../../core/alerts/judge/level.ts';
import { valueQuery } from '../../../core/alerts/rules/rule-query.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isMissingData } from '../../../core/data/promql/warnings.ts';
import type { AlertContext } from '../context.ts';
import { placeOf, resultSeries } from './promql-values.ts';
import type { Reading } from './reading.ts';

export type EarlierPorts = Pick<AlertContext, 'promql' | 'state' | 'clock'>;

/** By subject: the last time at which it breached the rule. */
type Troubles = Map<string, Millis>;

const { gapMs, steps, recentMs, retryMs } = limits.alerts.beforeUpgrade;

/** For each subject and step: whether the rule was breached, or undefined without a value. @throws VedetteError */
async function breaches({ promql }: EarlierPorts, rule: Rule, startMs: Millis, endMs: Millis) {
  const stepMs = Math.max(limits.alerts.everyMs, Math.floor((endMs - startMs) / steps));
  const { value, warnings } = await promql.query(valueQuery(rule), { startMs, endMs, stepMs }, { isRule: true });
  if (warnings.some(isMissingData)) throw new VedetteError('UNAVAILABLE', 'a part of the history cannot be read');
  const bySubject = new Map<string, (boolean | undefined)[]>();
  for (const { labels, values, has } of resultSeries(value)) {
    const { owner, key } = placeOf(labels);
    bySubject.set(
      owner + key,
      Array.from(values, (one, at) => (has[at] === 1 ? levelOf(rule, one) !== 'normal' : undefined)),
    );
  }
  return { bySubject, stepMs };
}

function isUnbroken(all: readonly (boolean | undefined)[], stepMs: Millis): boolean {
  let missingMs = 0;
  return all.every((isBreached) => {
    missingMs = isBreached === undefined ? missingMs + stepMs : 0;
    return isBreached !== false && missingMs <= gapMs;
  });
}

/** @throws VedetteError */
async function findTroubles(ports: EarlierPorts, rule: Rule, upgradedMs: Millis): Promise<Troubles> {
  const now = Math.max(upgradedMs, Math.floor(ports.clock.now()));
  const before = await breaches(ports, rule, upgradedMs - gapMs, upgradedMs);
  let subjects = [...before.bySubject].flatMap(([subject, all]) =>
    all.findLast((one) => one !== undefined) ? subject : [],
  );
  // The steps of a long range could miss a repair of a moment ago.
  for (const startMs of new Set([Math.max(upgradedMs, now - recentMs), upgradedMs])) {
    if (subjects.length === 0) break;
    const { bySubject, stepMs } = await breaches(ports, rule, startMs, now);
    subjects = subjects.filter((subject) => isUnbroken(bySubject.get(subject) ?? [now - startMs <= gapMs], stepMs));
  }
  return new Map(subjects.map((subject) => [subject, now]));
}

/** Returns a function that adds the holds of earlier troubles to a reading. */
export function holdEarlierTroubles(ports: EarlierPorts): (rule: Rule, reading: Reading) => Promise<Reading> {
  const { clock, state } = ports;
  const known = new WeakMap<Rule, Troubles>();
  const failingSince = new WeakMap<Rule, Millis>();

  async function ask(rule: Rule, upgradedMs: Millis): Promise<void> {
    try {
      known.set(rule, await findTroubles(ports, rule, upgradedMs));
      failingSince.delete(rule);
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      // The shards may still be starting. But a query that always fails must not slow every round.
      const since = failingSince.get(rule) ?? clock.monotonic();
      failingSince.set(rule, since);
      if (clock.monotonic() - since > retryMs) known.set(rule, new Map());
    }
  }

  return async (rule, reading) => {
    const upgradedMs = rule.service !== '' && rule.since !== null ? state.upgradedAt(rule.since) : undefined;
    if (upgradedMs === undefined) return reading;
    const untilMs = Math.round(upgradedMs + limits.alerts.holds.maxMs);
    if (clock.now() >= untilMs) return reading;
    // After a gap, only the history knows what has happened. Another broker may have led meanwhile.
    if ([...(known.get(rule)?.values() ?? [])].some((atMs) => clock.now() - atMs > gapMs)) known.delete(rule);
    const isBreached = (value: number): boolean => levelOf(rule, value) !== 'normal';
    if (!known.has(rule) && [...reading.values.values()].some(isBreached)) await ask(rule, upgradedMs);
    const troubles = known.get(rule);
    if (troubles === undefined || troubles.size === 0) return reading;

    const holds = new Map<string, Hold>();
    for (const subject of troubles.keys()) {
      const [owner = ''] = subject.split('{');
      const own = reading.series?.get(owner)?.find(({ key }) => owner + key === subject);
      const value = own?.value ?? reading.values.get(owner);
      const hasFired = state.alerts.active.get(alertKey({ rule: rule.name, subject }))?.firedMs;
      if (hasFired || (value !== undefined && !isBreached(value))) troubles.delete(subject);
      if (own === undefined || !troubles.has(subject)) continue;
      troubles.set(subject, clock.now());
      holds.set(subject, {
        kind: 'upgrade',
        text: 'it has failed since before the upgrade that brought its rule',
        untilMs,
      });
    }
    return { ...reading, holds };
  };
}
