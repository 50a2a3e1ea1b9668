// Tests a rule: runs its statechart over the samples of the past, and returns when it would have fired.
import { keyOf } from '../../core/alerts/findings.ts';
import { levelOf, worseOf } from '../../core/alerts/level.ts';
import { recoveryMs, type Rule } from '../../core/alerts/rule.ts';
import { TREND_STEPS, valueAhead } from '../../core/alerts/trend.ts';
import { cached } from '../../core/cached.ts';
import { VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { QueryValue } from '../../core/promql/evaluate.ts';
import { labelUnits, presentSteps } from '../../core/promql/samples.ts';
import { isMissingData } from '../../core/promql/warnings.ts';
import type { vedette } from '../../core/proto.ts';
import { durationText } from '../../core/units.ts';
import { sorted, type Work } from '../../core/work.ts';
import { alertMachine } from '../../machines/alert.ts';
import type { Clock } from '../../streams/clock.ts';
import { createQueryQueue } from '../../streams/concurrency.ts';
import { runWork, withDeadline } from '../../streams/run-work.ts';
import { createStepper } from '../../streams/stepper.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { PromqlRange } from '../promql/promql.ts';
import type { RuleTest } from './alerts.ts';
import { placeOf, resultSeries, type RuleQueries } from './promql-values.ts';
import { ruleSamples, subjectSeries } from './rule-samples.ts';

const STEPS_MAX = 1_440;

/** The units of work (core/work.ts) for one step of the statechart. */
const STEP_UNITS = 500;

interface TesterPorts {
  readonly pool: QueryPool;
  readonly promql: RuleQueries;
  readonly clock: Clock;
}

type Outcome = Omit<RuleTest, 'warnings'>;
/** The values of each possible alert, by its subject. */
type Subjects = Map<string, { readonly hostId: string; readonly points: Map<Millis, number> }>;

/** The function throws VedetteError DEADLINE_EXCEEDED if a test takes too long, and RESOURCE_EXHAUSTED if too many are waiting. */
export function createRuleTester({ pool, promql, clock }: TesterPorts) {
  const { deadlineMs: timeoutMs, ...queue } = limits.alerts.tests;
  const enqueue = createQueryQueue(queue);
  const timedOut = () =>
    new VedetteError(
      'DEADLINE_EXCEEDED',
      `the test took longer than ${durationText(timeoutMs)}: test fewer hosts, or a shorter time`,
    );

  async function test(rule: Rule, sinceMs: Millis, signal: AbortSignal): Promise<Outcome> {
    const now = clock.now();
    const startMs = Math.max(sinceMs, now - limits.alerts.testMaxMs);
    const pointMs = rule.aheadMs === 0 ? rule.windowMs : Math.ceil(rule.windowMs / TREND_STEPS);
    const stepMs = Math.max(1_000, Math.min(pointMs, now - startMs), Math.ceil((now - startMs) / STEPS_MAX));
    const range = { startMs, endMs: now, stepMs };
    const run = <T>(work: Work<T>): Promise<T> => runWork(work, clock, signal);
    if (rule.promql === '') {
      const { series, complete } = await ruleSamples(pool, rule, range, signal);
      return { ...(await run(replay(rule, await run(worstValues(rule, series)), range, null))), complete };
    }
    const { value, warnings } = await promql.query(rule.promql, range, { signal });
    const { subjects, series } = await run(queryValues(rule, value, range));
    const times = Array.from(
      { length: Math.floor((now - startMs) / stepMs) + 1 },
      (_, step) => startMs + step * stepMs,
    );
    return { ...(await run(replay(rule, subjects, range, times))), series, complete: !warnings.some(isMissingData) };
  }

  return (rule: Rule, sinceMs: Millis, callerSignal?: AbortSignal): Promise<Outcome> =>
    withDeadline(clock, { timeoutMs, timedOut, signal: callerSignal }, (signal) =>
      enqueue(() => test(rule, sinceMs, signal), signal),
    );
}

const pointsOf = (subjects: Subjects, rule: Rule, hostId: string, key: string): Map<Millis, number> =>
  cached(subjects, rule.each === 'series' ? hostId + key : hostId, () => ({ hostId, points: new Map() })).points;

function* queryValues(
  rule: Rule,
  result: QueryValue,
  range: PromqlRange,
): Work<{ subjects: Subjects; series: number }> {
  const subjects: Subjects = new Map();
  let series = 0;
  for (const one of resultSeries(result)) {
    const { owner, key } = placeOf(one.labels);
    // A series with nothing but NaN is not tested.
    let worst: Map<Millis, number> | undefined;
    for (const step of presentSteps(one)) {
      const [at, value] = [range.startMs + step * range.stepMs, one.values[step] ?? Number.NaN];
      if (Number.isNaN(value)) continue;
      worst ??= pointsOf(subjects, rule, owner, key);
      worst.set(at, worseOf(rule, value, worst.get(at)));
    }
    if (worst !== undefined) series++;
    yield labelUnits(one) + 10 * one.values.length;
  }
  return { subjects, series };
}

function* worstValues(rule: Rule, series: readonly vedette.v1.IAggregateSeries[]): Work<Subjects> {
  const subjects: Subjects = new Map();
  for (const entry of series) {
    const { subject, times, points } = subjectSeries(rule, entry);
    const worst = pointsOf(subjects, rule, subject, keyOf(entry.group ?? {}));
    for (const [step, at] of times.entries()) {
      const value = valueAt(rule, times, points, step);
      if (value !== null) worst.set(at, worseOf(rule, value, worst.get(at)));
    }
    yield 100 * times.length;
  }
  return subjects;
}

/** @param allTimes the times at which the rule is evaluated; null for only those at which a subject has a value. */
function* replay(
  rule: Rule,
  subjects: Subjects,
  range: PromqlRange,
  allTimes: readonly Millis[] | null,
): Work<Omit<Outcome, 'complete'>> {
  const fired: (Firing & { readonly hostId: string })[] = [];
  const covered = new Set<Millis>();
  for (const { hostId, points } of subjects.values()) {
    for (const at of points.keys()) covered.add(at);
    const times = allTimes ?? [...points.keys()].sort((a, b) => a - b);
    const values = times.map((at) => points.get(at));
    for (const firing of firingsOf(rule, times, values)) fired.push({ hostId, ...firing });
    yield STEP_UNITS * times.length;
  }
  const hosts = new Set([...subjects.values()].map(({ hostId }) => hostId)).size;
  const coveredMs = Math.round(Math.min(covered.size * range.stepMs, range.endMs - range.startMs));
  return { fired: yield* sorted(fired, 3, (a, b) => b.firedMs - a.firedMs), hosts, coveredMs };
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
    snapshot = stepper.step(snapshot, {
      type,
      at,
      forMs: type === 'breached' ? rule.forMs : recoveryMs(rule),
    }).snapshot;
    if (snapshot.value === 'firing' && before !== 'recovering' && before !== 'firing')
      firings.push({ firedMs: at, endedMs: null });
    const last = firings.at(-1);
    if (snapshot.value === 'inactive' && last?.endedMs === null) last.endedMs = at;
  });
  return firings;
}
