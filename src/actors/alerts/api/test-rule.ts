// Tests a rule: gives the samples of the past the verdicts and the statechart of a running rule, and returns when it would have fired.
// It does not search for evidence (evidence.ts), so a gap in the samples of a query counts as a recovery.
import { keyOf } from '../../../core/alerts/judge/findings.ts';
import { worseOf } from '../../../core/alerts/judge/level.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { TREND_STEPS, valueAhead } from '../../../core/alerts/judge/trend.ts';
import { pendingMs, verdictOf } from '../../../core/alerts/judge/verdict.ts';
import { cached } from '../../../core/base/cached.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { QueryValue } from '../../../core/data/promql/evaluate.ts';
import { type Labels, labelUnits, presentSteps } from '../../../core/data/promql/samples.ts';
import { isMissingData } from '../../../core/data/promql/warnings.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { durationText } from '../../../core/base/text/units.ts';
import { sorted, type Work } from '../../../core/base/work.ts';
import { alertMachine, phaseOf } from '../../../machines/alert.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { runWork, withDeadline } from '../../../streams/run-work.ts';
import { createStepper } from '../../../streams/charts/stepper.ts';
import type { RuleTest } from '../alerts.ts';
import { placeOf, resultSeries } from '../read/promql-values.ts';
import { ownerOf, type Range, ruleSamples } from '../read/rule-samples.ts';
import { relatedTo } from '../read/series-values.ts';
import type { TrackPorts } from '../read/source-tracks.ts';

const STEPS_MAX = 1_440;

/** The units of work (core/base/work.ts) for one step of the statechart. */
const STEP_UNITS = 500;

type Outcome = Omit<RuleTest, 'warnings'>;

interface PastSeries {
  readonly owner: string;
  readonly key: string;
  readonly labels: Labels;
  /** The values that the rule compares, by step, in ascending order. */
  readonly points: Map<number, number>;
}

const lastStepOf = ({ startMs, endMs, stepMs }: Range): number => Math.floor((endMs - startMs) / stepMs);

/** Most functions need a step as long as the window. The others get two steps in the shortest wait of the rule. */
function wantedStepMs(rule: Rule): Millis {
  const { aheadMs, windowMs, promql, fn } = rule;
  if (aheadMs > 0) return Math.ceil(windowMs / TREND_STEPS);
  const waitMs = promql !== '' || fn === 'last' ? pendingMs(rule, rule.usedUpAt ?? 0) : 0;
  return waitMs === 0 ? windowMs : Math.min(windowMs, Math.ceil(waitMs / 2));
}

/** The function throws VedetteError DEADLINE_EXCEEDED if a test takes too long, and RESOURCE_EXHAUSTED if too many are waiting. */
export function createRuleTester({ pool, promql, clock }: TrackPorts) {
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
    const stepMs = Math.max(1_000, Math.min(wantedStepMs(rule), now - startMs), Math.ceil((now - startMs) / STEPS_MAX));
    const range = { startMs, endMs: now, stepMs };
    const run = <T>(work: Work<T>): Promise<T> => runWork(work, clock, signal);
    if (rule.promql !== '') {
      const { value, warnings } = await promql.query(rule.promql, range, { signal });
      const all = await run(ofQuery(rule, value));
      return { ...(await run(replay(rule, all, range))), series: all.length, complete: !warnings.some(isMissingData) };
    }
    let complete = true;
    async function read(changes: Partial<Rule>, within: Range = range): Promise<PastSeries[]> {
      const answer = await ruleSamples(pool, { ...rule, ...changes }, within, signal);
      complete &&= answer.complete;
      return run(ofSamples({ ...rule, ...changes }, answer.series, range));
    }
    const { unless } = rule.related;
    const mayBeExempt = !rule.together && (unless !== undefined || rule.needsSeenUp);
    const all = await read(mayBeExempt ? { each: 'series' } : {});
    const plain = { each: 'series', aheadMs: 0 } as const;
    const before = { startMs: Math.max(0, startMs - limits.alerts.wasUp.lookBackMs), endMs: startMs, stepMs: 0 };
    const flags = unless === undefined ? [] : await read({ ...plain, metric: unless, fn: 'last', labels: {} });
    const peaks = rule.needsSeenUp ? await read({ ...plain, fn: 'max' }, before) : [];
    if (mayBeExempt) await run(exempt(rule, all, flags, peaks));
    return { ...(await run(replay(rule, all, range))), complete };
  }

  return (rule: Rule, sinceMs: Millis, callerSignal?: AbortSignal): Promise<Outcome> =>
    withDeadline(clock, { timeoutMs, timedOut, signal: callerSignal }, (signal) =>
      enqueue(() => test(rule, sinceMs, signal), signal),
    );
}

function* ofQuery(rule: Rule, result: QueryValue): Work<PastSeries[]> {
  const all: PastSeries[] = [];
  for (const one of resultSeries(result)) {
    // Only in Prometheus is NaN an alert.
    const steps = [...presentSteps(one)].filter((step) => rule.prometheus !== null || !Number.isNaN(one.values[step]));
    const points = new Map(steps.map((step) => [step, one.values[step] ?? 0]));
    if (points.size > 0) all.push({ labels: one.labels, points, ...placeOf(one.labels) });
    yield labelUnits(one) + 10 * one.values.length;
  }
  return all;
}

function* ofSamples(rule: Rule, series: readonly vedette.v1.IAggregateSeries[], range: Range): Work<PastSeries[]> {
  const { windowMs, aheadMs } = rule;
  /** A sample is the last one until the next comes, or it leaves the window. */
  const lastsSteps = aheadMs === 0 ? Math.max(1, Math.floor(windowMs / range.stepMs)) : 1;
  const all: PastSeries[] = [];
  for (const entry of series) {
    const { host: _, metric: __, ...labels } = entry.group ?? {};
    const times = entry.timestampsMs ?? [];
    const values = entry.values ?? [];
    const points = new Map<number, number>();
    const stepOf = (ms: Millis) => Math.min(lastStepOf(range), Math.ceil((ms - range.startMs) / range.stepMs));
    for (const [at, ms] of times.entries()) {
      const lately = (list: number[]) => list.slice(Math.max(0, at - TREND_STEPS), at + 1);
      const value = aheadMs === 0 ? (values[at] ?? null) : valueAhead(lately(times), lately(values), windowMs, aheadMs);
      const last = Math.min(stepOf(ms) + lastsSteps - 1, stepOf(times[at + 1] ?? range.endMs));
      if (value !== null) for (let step = stepOf(ms); step <= last; step++) points.set(step, value);
    }
    all.push({ owner: ownerOf(rule, entry), key: keyOf(labels), labels, points });
    yield 100 * points.size;
  }
  return all;
}

/** Gives a series a normal value while it is exempt. @param flags of `related.unless`. @param peaks from before the test. */
function* exempt(rule: Rule, all: PastSeries[], flags: PastSeries[], peaks: PastSeries[]): Work<void> {
  for (const { owner, labels, points } of all) {
    const isOfHost = (other: PastSeries) => other.owner === owner;
    const flag = relatedTo(labels, flags.filter(isOfHost));
    const [peak = 0] = relatedTo(labels, peaks.filter(isOfHost))?.points.values() ?? [];
    let wasUp = !rule.needsSeenUp || peak > 0;
    for (const [step, value] of points) {
      wasUp ||= value !== 0;
      if (!wasUp || flag?.points.get(step)) points.set(step, rule.recover);
    }
    yield 10 * (points.size + flags.length + peaks.length);
  }
}

function* replay(rule: Rule, all: readonly PastSeries[], range: Range): Work<Omit<Outcome, 'complete'>> {
  const subjects = new Map<string, PastSeries>();
  const stepsOfHost = new Map<string, Set<number>>();
  const covered = new Set<number>();
  for (const one of all) {
    const worst = cached(subjects, rule.each === 'series' ? one.owner + one.key : one.owner, () => one).points;
    for (const [step, value] of one.points) {
      worst.set(step, worseOf(rule, value, worst.get(step)));
      cached(stepsOfHost, one.owner, () => new Set()).add(step);
      covered.add(step);
    }
    yield 30 * one.points.size;
  }
  const fired: { readonly hostId: string; readonly firedMs: Millis; endedMs: Millis | null }[] = [];
  for (const { owner, points } of subjects.values()) {
    const stepper = createStepper(alertMachine, { state: 'inactive', heldMs: 0, at: range.startMs });
    let { snapshot } = stepper.initial();
    let open: (typeof fired)[number] | undefined;
    for (let step = 0; step <= lastStepOf(range); step++) {
      const at = range.startMs + step * range.stepMs;
      const value = points.get(step);
      const isReporting = rule.isSparse || stepsOfHost.get(owner)?.has(step) === true;
      const isGone = value === undefined && rule.promql === '' && isReporting;
      const standing = { phase: phaseOf(snapshot), heldMs: 0, overMs: at };
      const verdict = verdictOf(rule, { value, isGone, arrivedUntil: at }, standing);
      if (standing.phase === 'inactive' && verdict.type !== 'breached') continue;
      const event = verdict.type === 'unknown' ? ({ type: 'unobserved', ms: range.stepMs } as const) : verdict;
      snapshot = stepper.step(snapshot, { at, ...event }).snapshot;
      if (phaseOf(snapshot) === 'firing' && open?.endedMs !== null) {
        open = { hostId: owner, firedMs: at, endedMs: null };
        fired.push(open);
      } else if (phaseOf(snapshot) === 'inactive' && open?.endedMs === null) open.endedMs = at;
    }
    yield STEP_UNITS * lastStepOf(range);
  }
  const hosts = new Set(all.map(({ owner }) => owner)).size;
  const coveredMs = Math.round(Math.min(covered.size * range.stepMs, range.endMs - range.startMs));
  return { fired: yield* sorted(fired, 3, (a, b) => b.firedMs - a.firedMs), hosts, coveredMs };
}
