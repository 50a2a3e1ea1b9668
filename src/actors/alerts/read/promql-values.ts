// Values for rules that are PromQL queries. A subject is usually a host. If it has several series, its value is that of the worst one.
import { keyOf, type SeriesValue } from '../../../core/alerts/judge/findings.ts';
import { worseOf } from '../../../core/alerts/judge/level.ts';
import { notVector, type Rule } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom } from '../../../core/base/instances.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import type { QueryValue } from '../../../core/data/promql/evaluate.ts';
import { type Labels, labelUnits, type StepSeries } from '../../../core/data/promql/samples.ts';
import { estimatesIn, isMissingData, warningTexts } from '../../../core/data/promql/warnings.ts';
import type { Work } from '../../../core/base/work.ts';
import { checkAnswerValues } from '../../query/promql/encode-result.ts';
import type { Promql, PromqlAnswer } from '../../query/promql/promql.ts';

export type RuleQueries = Pick<Promql, 'query' | 'run'>;

export interface PromqlValues {
  /** The values by subject: a host, labels such as `zone=eu`, or `cluster` for a result without labels. */
  readonly values: ReadonlyMap<string, number>;
  readonly series: ReadonlyMap<string, readonly SeriesValue[]>;
  readonly complete: boolean;
}

function withCounts(series: StepSeries): StepSeries {
  const { values, histograms } = series;
  return histograms === undefined
    ? series
    : { ...series, values: values.map((one, at) => histograms[at]?.count ?? one) };
}

/**
 * The series of the answer to a rule's query. The value of a native histogram is its count.
 * @throws VedetteError INVALID_ARGUMENT if it is too large, or no vector or scalar.
 */
export function resultSeries(result: QueryValue): readonly StepSeries[] {
  checkAnswerValues(result);
  if (result.type === 'vector') return result.series.map(withCounts);
  if (result.type === 'scalar')
    return [{ labels: {}, values: result.values, has: new Uint8Array(result.values.length).fill(1) }];
  throw invalidArgument('promql', notVector(result.type));
}

/** Runs a query at one time. It is not `complete` if a shard cannot be read. @throws VedetteError */
export async function seriesAt(promql: RuleQueries, query: string, atMs: Millis) {
  const { value, warnings } = await promql.query(query, { startMs: atMs, endMs: atMs, stepMs: 0 }, { isRule: true });
  return { series: resultSeries(value), complete: !warnings.some(isMissingData) };
}

/** Returns the subject of a series, and the key that tells it from the other series of this subject. */
export function placeOf({ __name__: _, instance, ...others }: Labels): {
  readonly owner: string;
  readonly key: string;
} {
  if (instance !== undefined) return { owner: hostIdFrom(instance), key: keyOf(others) };
  const labels = Object.entries(sortedLabels(others)).map(([name, value]) => `${name}=${value}`);
  return { owner: labels.length === 0 ? 'cluster' : labels.join(' '), key: '' };
}

/** @param answer to the query of the rule at one time. @throws VedetteError as `resultSeries`. */
export function* promqlValues({ value: result, warnings }: PromqlAnswer<QueryValue>, rule: Rule): Work<PromqlValues> {
  const values = new Map<string, number>();
  const series = new Map<string, SeriesValue[]>();
  for (const one of resultSeries(result)) {
    const { __name__: _, ...labels } = sortedLabels(one.labels);
    const value = one.has[0] === 1 ? (one.values[0] ?? Number.NaN) : Number.NaN;
    if (!Number.isNaN(value)) {
      const { owner, key } = placeOf(labels);
      values.set(owner, worseOf(rule, value, values.get(owner)));
      cached(series, owner, () => []).push({ key, labels, value });
    }
    yield 5 * labelUnits(one);
  }
  return { values, series, complete: !warnings.some(isMissingData) };
}

/** Runs the query of a rule once. If it fails, returns a warning: labels may not match, or it may need too many samples. */
export async function queryWarnings(queries: RuleQueries, rule: Rule, now: Millis): Promise<string[]> {
  if (rule.promql === '') return [];
  const range = { startMs: now, endMs: now, stepMs: 1_000 };
  try {
    const { value, warnings } = await queries.query(rule.promql, range, { isRule: true });
    resultSeries(value);
    // A rule that compares a histogram with a number would never fire.
    const mistakes = warnings.filter(({ kind }) => kind === 'warning' || kind === 'info');
    return [...estimatesIn(warnings), ...warningTexts(mistakes)];
  } catch (error) {
    return [`the query fails: ${describeError(error)}`];
  }
}
