// Tests a rule: runs its statechart over the samples of the past, and returns when it would have fired.
import { levelOf, worseOf } from '../../core/alerts/level.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { TREND_STEPS, valueAhead } from '../../core/alerts/trend.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { alertMachine } from '../../machines/alert.ts';
import type { Clock } from '../../streams/clock.ts';
import { createStepper } from '../../streams/stepper.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { RuleTest } from './alerts.ts';
import { promqlValues, type RuleQueries } from './promql-values.ts';
import { ruleSamples, subjectSeries } from './rule-samples.ts';

const STEPS_MAX = 1_440;

interface TestOptions {
  readonly pool: QueryPool;
  readonly promql: RuleQueries;
  readonly clock: Clock;
  readonly sinceMs: Millis;
}

export async function testRule(
  rule: Rule,
  { pool, promql, clock, sinceMs }: TestOptions,
): Promise<Omit<RuleTest, 'warnings'>> {
  const now = clock.now();
  const startMs = Math.max(sinceMs, now - limits.alerts.testMaxMs);
  const pointMs = rule.aheadMs === 0 ? rule.windowMs : Math.ceil(rule.windowMs / TREND_STEPS);
  const stepMs = Math.max(1_000, Math.min(pointMs, now - startMs), Math.ceil((now - startMs) / STEPS_MAX));
  if (rule.promql !== '') {
    const { subjects, complete } = await promqlValues(promql, rule, { startMs, endMs: now, stepMs });
    const times = Array.from(
      { length: Math.floor((now - startMs) / stepMs) + 1 },
      (_, step) => startMs + step * stepMs,
    );
    const found = [...subjects].flatMap(([hostId, points]) =>
      firingsOf(
        rule,
        times,
        times.map((at) => points.get(at)),
      ).map((firing) => ({ hostId, ...firing })),
    );
    return { fired: found.sort((a, b) => b.firedMs - a.firedMs), hosts: subjects.size, complete };
  }
  const { series, complete } = await ruleSamples(pool, rule, { startMs, endMs: now, stepMs });
  const subjects = new Map<string, Map<Millis, number>>();
  for (const entry of series) {
    const { subject, times, points } = subjectSeries(rule, entry);
    const worst = subjects.get(subject) ?? new Map<Millis, number>();
    subjects.set(subject, worst);
    for (const [step, at] of times.entries()) {
      const value = valueAt(rule, times, points, step);
      if (value !== null) worst.set(at, worseOf(rule, value, worst.get(at)));
    }
  }
  const fired = [...subjects].flatMap(([hostId, worst]) => {
    const times = [...worst.keys()].sort((a, b) => a - b);
    return firingsOf(
      rule,
      times,
      times.map((at) => worst.get(at)),
    ).map((firing) => ({ hostId, ...firing }));
  });
  return { fired: fired.sort((a, b) => b.firedMs - a.firedMs), hosts: subjects.size, complete };
}

/** The value that the rule compares at this step: the point itself, or the prediction from the points before it. */
function valueAt(
  { windowMs, aheadMs }: Rule,
  times: readonly Millis[],
  points: readonly number[],
  step: number,
): number | null {
  if (aheadMs === 0) return points[step] ?? null;
  const [from, to] = [Math.max(0, step - TREND_STEPS), step + 1];
  return valueAhead(times.slice(from, to), points.slice(from, to), windowMs, aheadMs);
}

interface Firing {
  readonly firedMs: Millis;
  endedMs: Millis | null;
}

/** @param values undefined where the query returned nothing. */
function firingsOf(rule: Rule, times: readonly Millis[], values: readonly (number | undefined)[]): Firing[] {
  const stepper = createStepper(alertMachine, { state: 'inactive', heldMs: 0, at: times[0] ?? 0 });
  let { snapshot } = stepper.initial();
  const firings: Firing[] = [];
  times.forEach((at, step) => {
    const value = values[step];
    const type = value === undefined ? 'normal' : levelOf(rule, value);
    const before = snapshot.value;
    snapshot = stepper.step(snapshot, { type, at, forMs: rule.forMs }).snapshot;
    if (snapshot.value === 'firing' && before !== 'recovering' && before !== 'firing')
      firings.push({ firedMs: at, endedMs: null });
    const last = firings.at(-1);
    if (snapshot.value === 'inactive' && last?.endedMs === null) last.endedMs = at;
  });
  return firings;
}
