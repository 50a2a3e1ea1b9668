// Recording rules store the results of PromQL queries as series of their own, so that many dashboards can share one computation.
//
//   leader of the control group, every interval: query ─▶ a sample for each series of the result ─▶ stored like the samples of other programs
//
// The samples have the time at which the query was due. So a new leader that evaluates a rule again adds no second sample for that interval.
// A series that leaves the result gets a stale marker. A new leader does not know the last result, so such a series then ends after five minutes.
//
// The rules of a group of Prometheus run in their order, so that each sees the results of those before it. Only a few groups run at a time,
// and one that is still running skips its turn.
import { groupKey } from '../../../core/alerts/rules/prometheus-fields.ts';
import { notVector } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError, invalidArgument, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { NativeHistogram } from '../../../core/data/histograms/native-histogram.ts';
import { seriesKey } from '../../../core/data/model/names.ts';
import { fromPromqlLabels } from '../../../core/data/prometheus/series.ts';
import type { QueryValue } from '../../../core/data/promql/evaluate.ts';
import { checkHidesNothing, type RecordingRule, recordingRuleKind } from '../../../core/alerts/rules/recording-rule.ts';
import type { StepSeries } from '../../../core/data/promql/samples.ts';
import { estimatesIn, isMissingData } from '../../../core/data/promql/warnings.ts';
import { STALE } from '../../../core/data/series/sample-record.ts';
import { hostIdFrom, type ReportedSeries } from '../../../core/data/protocols/reported-series.ts';
import { each, mapped, type Work } from '../../../core/base/work.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { DocumentHandlers } from '../../cluster/control/document-routes.ts';
import { type DocumentPorts, openDocuments } from '../../cluster/control/document-store.ts';
import { createProblemLog } from '../../../streams/problem-log.ts';
import type { SampleIntake } from '../../storage/protocols/sample-intake.ts';
import { createQueryMissCheck } from './missed-natives.ts';
import type { Promql } from './promql.ts';
import { type AskRuleErrors, withHealth } from './rule-errors.ts';
import { createRuleRunner, type RuleRuns } from './rule-runs.ts';

export interface RecordingRules extends DocumentHandlers<RecordingRule, typeof recordingRuleKind.path> {
  all(): readonly RecordingRule[];
  /** Empty if another broker evaluates the rules. */
  readonly runs: RuleRuns;
  /** @throws VedetteError INVALID_ARGUMENT */
  put(name: string, written: unknown, version?: number): Promise<Json<'SavedRecordingRule'>>;
  stop(): void;
}

export interface RecordingRulesPorts extends DocumentPorts {
  /** True on the broker that evaluates the rules. */
  readonly isLeading: () => boolean;
  readonly ruleErrors: AskRuleErrors;
  readonly promql: Pick<Promql, 'query' | 'run'>;
  readonly samples: Pick<SampleIntake, 'storeComputed'>;
}

const { recordPollMs } = limits.promql;
const AS_RULE = { isRule: true };

export function createRecordingRules(ports: RecordingRulesPorts): RecordingRules {
  const { isLeading, promql, samples, clock } = ports;
  const documents = openDocuments(recordingRuleKind, ports);
  const rules = documents.all;
  /** The last time for which this broker evaluated each rule. */
  const evaluatedAt = new Map<string, Millis>();
  /** The series that this broker stored last for each rule. */
  const lastResults = new Map<string, readonly ReportedSeries[]>();
  const runner = createRuleRunner({ ...ports, rules, kind: 'recording rule' });
  const checkMissesNoNative = createQueryMissCheck(promql, clock);
  const report = createProblemLog('ending the series of a deleted recording rule', ports);

  const enqueue = createQueryQueue({ atOnce: limits.alerts.prometheus.atOnce, waitingMax: Number.POSITIVE_INFINITY });
  const runningGroups = new Set<string>();
  let isStopped = false;

  const evaluate = (rule: RecordingRule, at: Millis): Promise<void> =>
    runner.run(rule, at, async () => {
      // An earlier release may have stored the rule.
      checkHidesNothing(rule);
      await checkMissesNoNative(rule, at);
      const { value, warnings } = await promql.query(rule.promql, { startMs: at, endMs: at, stepMs: 0 }, AS_RULE);
      // Do not store an incomplete result: a sample cannot carry a warning.
      const missing = warnings.find(isMissingData);
      if (missing !== undefined)
        throw unavailable(`the result is not stored, because data is missing: ${missing.message}`);
      const series = await runWork(seriesOf(rule, value, at), clock);
      const markers = await runWork(markersFor(lastResults.get(rule.name) ?? [], series, at), clock);
      const { reason } =
        series.length + markers.length === 0 ? { reason: '' } : await samples.storeComputed(series.concat(markers));
      lastResults.set(rule.name, series);
      if (reason !== '') throw new VedetteError('INVALID_ARGUMENT', reason);
    });

  const pollTimer = repeat(clock, recordPollMs, () => {
    if (!isLeading()) {
      runner.clear();
      lastResults.clear();
      return evaluatedAt.clear();
    }
    for (const [name, series] of lastResults) {
      if (rules().has(name)) continue;
      lastResults.delete(name);
      // If this fails, the series of the deleted rule end after five minutes.
      runWork(markersFor(series, [], Math.floor(clock.now())), clock)
        .then((markers) => samples.storeComputed(markers))
        .catch((error: unknown) => report(describeError(error)));
    }
    for (const [key, group] of dueGroups()) {
      runningGroups.add(key);
      void enqueue(() => evaluateGroup(group)).finally(() => runningGroups.delete(key));
    }
  });

  const dueAt = ({ everyMs }: RecordingRule, now: Millis): Millis => Math.floor(now / everyMs) * everyMs;

  function dueGroups(): Map<string, RecordingRule[]> {
    const groups = new Map<string, RecordingRule[]>();
    for (const rule of rules().values()) {
      const lastMs = evaluatedAt.get(rule.name) ?? 0;
      // A rule that waited for a clock that was set back would end the alerts that read its results.
      const isSetBack = lastMs - clock.now() > recordPollMs;
      if (lastMs >= dueAt(rule, clock.now()) && !isSetBack && !isRepaired(runner.runs, rule)) continue;
      const key = rule.prometheus === null ? rule.name : groupKey(rule.prometheus);
      if (!runningGroups.has(key)) cached(groups, key, () => []).push(rule);
    }
    return groups;
  }

  async function evaluateGroup(group: readonly RecordingRule[]): Promise<void> {
    const now = clock.now();
    for (const rule of group.toSorted((a, b) => (a.prometheus?.place ?? 0) - (b.prometheus?.place ?? 0))) {
      if (isStopped || !isLeading() || !rules().has(rule.name)) continue;
      evaluatedAt.set(rule.name, dueAt(rule, now));
      await evaluate(rule, dueAt(rule, now) - (rule.prometheus?.queryOffsetMs ?? 0));
    }
  }

  return {
    ...documents,
    all: () => [...rules().values()],
    runs: runner.runs,
    list: () => withHealth(documents.list, ports.ruleErrors('recording')),
    async put(name, written, version) {
      const rule = await documents.put(name, written, version);
      const at = clock.now();
      const warnings = await promql.query(rule.promql, { startMs: at, endMs: at, stepMs: 0 }, AS_RULE).then(
        (answer) => estimatesIn(answer.warnings),
        (error: unknown) => [`the query fails: ${describeError(error)}`],
      );
      return { ...rule, warnings };
    },
    stop() {
      isStopped = true;
      pollTimer.cancel();
    },
  };
}

/** A rule that has failed and was changed since does not wait for its next interval. */
function isRepaired(runs: RuleRuns, rule: RecordingRule): boolean {
  const run = runs.get(rule.name);
  return run !== undefined && run.error !== '' && run.rule !== rule;
}

const keyOf = ({ host, definition }: ReportedSeries): string => `${host} ${seriesKey(definition)}`;

/** A hint about a reset compares a sample with the one before it in its own series. A rule may skip that one, or see a sample twice. */
const asRecorded = (histogram: NativeHistogram): NativeHistogram =>
  histogram.resetHint === 'gauge' ? histogram : { ...histogram, resetHint: 'unknown' };

function* seriesOf(
  { name, labels: added, prometheus }: RecordingRule,
  value: QueryValue,
  at: Millis,
): Work<ReportedSeries[]> {
  if (value.type !== 'vector' && value.type !== 'scalar') throw invalidArgument('promql', notVector(value.type));
  const found: readonly Omit<StepSeries, 'has'>[] =
    value.type === 'vector' ? value.series : [{ labels: {}, values: value.values }];
  const limit = prometheus?.limit ?? 0;
  if (limit > 0 && found.length > limit)
    throw invalidArgument('limit', `exceeded limit of ${limit} with ${found.length} series`);
  const reported = new Map<string, ReportedSeries>();
  yield* each(found, 1_200, ({ labels, values: [sample = Number.NaN], histograms }) => {
    const histogram = histograms?.[0];
    if (Number.isNaN(sample) && histogram === undefined && prometheus === null) return;
    const { host, series } = fromPromqlLabels({ ...labels, ...added, __name__: prometheus?.name ?? name });
    const one = { host: hostIdFrom(host), definition: series, times: [at], values: [sample] };
    if (reported.has(keyOf(one)))
      throw invalidArgument('promql', 'vector contains metrics with the same labelset after applying rule labels');
    reported.set(keyOf(one), histogram === undefined ? one : { histogram: asRecorded(histogram), ...one });
  });
  return [...reported.values()];
}

/** Stale markers for the series that were in the last result, and are not in this one. */
function* markersFor(
  last: readonly ReportedSeries[],
  result: readonly ReportedSeries[],
  at: Millis,
): Work<ReportedSeries[]> {
  const kept = new Set(yield* mapped(result, 200, keyOf));
  const markers = yield* mapped(last, 200, (one) =>
    kept.has(keyOf(one)) ? [] : [{ ...one, times: [at], values: [STALE], ...(one.histogram && { histogram: null }) }],
  );
  return markers.flat();
}
