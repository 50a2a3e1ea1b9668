// Values for rules that are PromQL queries. There is one alert for each subject, usually a host. If it has several series, the worst one
// counts. The labels say which one that is.
import type { Rule } from '../../core/alerts/rule.ts';
import { describeError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { hostIdFrom } from '../../core/instances.ts';
import { sortedLabels } from '../../core/names.ts';
import type { QueryValue } from '../../core/promql/evaluate.ts';
import { type Labels, labelUnits, presentSteps, sortedByLabels, type StepSeries } from '../../core/promql/samples.ts';
import { isMissingData } from '../../core/promql/warnings.ts';
import type { Work } from '../../core/work.ts';
import { checkAnswerValues } from '../promql/encode-result.ts';
import type { Promql, PromqlAnswer, PromqlRange } from '../promql/promql.ts';

export type RuleQueries = Pick<Promql, 'query'>;

export interface PromqlValues {
  /** The values by subject: a host, labels such as `zone=eu`, or `cluster` for a result without labels. */
  readonly subjects: ReadonlyMap<string, ReadonlyMap<Millis, number>>;
  /** The labels of the series that had the worst value of each subject. */
  readonly labels: ReadonlyMap<string, Labels>;
  readonly complete: boolean;
}

/** @param answer to the query of the rule, over `range`. @throws VedetteError INVALID_ARGUMENT if it is too large. */
export function* promqlValues(
  { value: result, warnings }: PromqlAnswer<QueryValue>,
  { when }: Rule,
  range: PromqlRange,
): Work<PromqlValues> {
  checkAnswerValues(result);
  const series: readonly Omit<StepSeries, 'dropsName'>[] =
    result.type === 'scalar'
      ? [{ labels: {}, values: result.values, has: new Uint8Array(result.values.length).fill(1) }]
      : result.type === 'vector'
        ? result.series
        : [];
  const subjects = new Map<string, Map<Millis, number>>();
  const worst = new Map<string, Labels>();
  const isWorse = (value: number, than: number) => (when === 'above' ? value > than : value < than);
  // Of equally bad series, the same one must count each time, in whatever order the brokers have answered.
  for (const one of yield* sortedByLabels(series)) {
    const { __name__: _, ...labels } = sortedLabels(one.labels);
    const subject = subjectOf(labels);
    const points = subjects.get(subject) ?? new Map<Millis, number>();
    subjects.set(subject, points);
    for (const step of presentSteps(one)) {
      const [at, value] = [range.startMs + step * range.stepMs, one.values[step] ?? Number.NaN];
      const other = points.get(at);
      if (Number.isNaN(value) || (other !== undefined && !isWorse(value, other))) continue;
      points.set(at, value);
      worst.set(subject, labels);
    }
    yield labelUnits(one) + 10 * one.values.length;
  }
  return { subjects, labels: worst, complete: !warnings.some(isMissingData) };
}

/** Runs the query of a rule once. If it fails, returns a warning: labels may not match, or it may need too many samples. */
export async function queryWarnings(queries: RuleQueries, rule: Rule, now: Millis): Promise<string[]> {
  if (rule.promql === '') return [];
  const range = { startMs: now, endMs: now, stepMs: 1_000 };
  return queries.query(rule.promql, range, { isRule: true }).then(
    () => [],
    (error: unknown) => [`the query fails: ${describeError(error)}`],
  );
}

function subjectOf({ instance, ...others }: Labels): string {
  if (instance !== undefined) return hostIdFrom(instance);
  const labels = Object.entries(others).map(([name, value]) => `${name}=${value}`);
  return labels.length === 0 ? 'cluster' : labels.join(' ');
}
