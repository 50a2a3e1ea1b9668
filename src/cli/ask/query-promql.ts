// `vedette query` with a PromQL query: a table of the values at one time, or a trend for each series.
import type { Json } from '../../actors/base/api/table/json.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { significant } from '../../core/base/text/rounding.ts';
import { countText, parseDuration } from '../../core/base/text/units.ts';
import type { Labels } from '../../core/data/model/labels.ts';
import type { Ask } from '../common/ask-cluster.ts';
import type { Values } from '../common/flags.ts';
import { type Paint, paintFor, widthOf } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';
import { cell, table } from '../common/print/table.ts';
import { localTime, type Period } from '../common/time-range.ts';
import { querySeries } from './query-screen.ts';
import { printAnswer } from '../common/print/output.ts';

type Result = Json<'PrometheusResult'>;
type Sample = readonly [seconds: number, text: string];

/** `--json` prints all. */
const SERIES_MAX = 1_000;

export interface PromqlAnswer {
  readonly result: Result;
  readonly title: string;
  /** Null for a query at one time. */
  readonly steps: { readonly startMs: Millis; readonly endMs: Millis; readonly stepMs: Millis } | null;
}

/** Evaluates the query over a range if `--since` or `--step` is given, and otherwise at one time. @throws VedetteError */
export async function askPromql(
  ask: Ask,
  values: Values,
  query: string,
  period: Period,
  step: string,
): Promise<PromqlAnswer> {
  const endMs = period.untilMs ?? Date.now();
  const seconds = (ms: Millis) => String(ms / 1000);
  if ((values.optional('since') ?? values.optional('step')) === undefined) {
    const time = period.untilMs === null ? {} : { time: seconds(endMs) };
    const result = await ask('GET /prometheus/api/v1/query', { query: { query, ...time } });
    return { result, title: `${query} at ${localTime(endMs)}`, steps: null };
  }
  const stepMs = Math.round(parseDuration(step, 'step'));
  // The last step is at the end of the range.
  const startMs = endMs - Math.floor(period.sinceMs / stepMs) * stepMs;
  const range = { start: seconds(startMs), end: seconds(endMs), step: seconds(stepMs) };
  const result = await ask('GET /prometheus/api/v1/query_range', { query: { query, ...range } });
  return {
    result,
    title: `${query}, every ${step} in ${period.text}`,
    steps: { startMs, endMs, stepMs },
  };
}

export const hasSeries = ({ result: { data } }: PromqlAnswer): boolean =>
  (data.resultType === 'vector' || data.resultType === 'matrix') && data.result.length > 0;

export function printPromql(values: Values, answer: PromqlAnswer): number {
  if (values.optional('fn') !== undefined)
    throw invalidArgument(
      'fn',
      '--fn is not for PromQL: write the function in the query, such as max_over_time(…[5m])',
    );
  const { stdout } = process;
  printAnswer(values, answer.result, () => `${promqlLines(answer, widthOf(stdout), paintFor(stdout)).join('\n')}\n`);
  return 0;
}

function promqlLines({ result, title, steps }: PromqlAnswer, width: number, paint: Paint): string[] {
  const { data, warnings = [], infos = [] } = result;
  const notes = [
    ...warnings.map((text) => paint('yellow', `Warning: ${printable(text)}`)),
    ...infos.map((text) => paint('dim', printable(text))),
  ];
  if (data.resultType !== 'vector' && data.resultType !== 'matrix') return [printable(data.result[1]), ...notes];
  const head = printable(title.replace(/\s+/g, ' '));
  if (data.result.length === 0) return [`${head}: no series`, ...notes];
  const isRanked = /\b(?:sort\w*|topk|bottomk)\b/i.test(title);
  const surplus = data.result.length - SERIES_MAX;
  if (surplus > 0)
    notes.push(paint('yellow', `${countText(surplus, 'more series', 'more series')}; --json prints all`));
  if (data.resultType === 'vector') {
    const shown = (isRanked ? data.result : byLabels(data.result)).slice(0, SERIES_MAX);
    const names = labelNames(shown);
    const rows = shown.map(({ metric, value, histogram }) => [
      ...names.map((name) => cell(labelIn(metric, name))),
      cell(
        histogram
          ? `count ${rounded(histogram[1].count)}, sum ${rounded(histogram[1].sum)}`
          : rounded(value?.[1] ?? ''),
      ),
    ]);
    const titles = names.map((name) => (name === '__name__' ? 'metric' : printable(name)));
    return [paint('bold', head), '', table([...titles, 'value'], rows).trimEnd(), ...notes];
  }
  const shown = byLabels(data.result).slice(0, SERIES_MAX);
  const all = labelNames(shown);
  const differing = all.filter((name) => new Set(shown.map(({ metric }) => labelIn(metric, name))).size > 1);
  const columns = shown.flatMap(({ metric, values = [], histograms = [] }) => {
    const words = (shown.length > 1 ? differing : all).flatMap((name) => labelIn(metric, name) || []);
    const column = (name: string, samples: readonly Sample[]) => ({
      metric: name,
      labels: {},
      unit: '',
      kind: 'gauge' as const,
      values: steps === null ? samples.map(([, text]) => numberOf(text)) : inSteps(samples, steps),
    });
    const ofHistograms = (figure: 'count' | 'sum') =>
      column(
        [...words, `(${figure})`].join(' '),
        histograms.map(([seconds, one]) => [seconds, one[figure]]),
      );
    return [
      ...(values.length === 0 ? [] : [column(words.join(' ') || 'value', values)]),
      ...(histograms.length === 0 ? [] : [ofHistograms('count'), ofHistograms('sum')]),
    ];
  });
  return [...querySeries(head, { complete: true, columns }, width, paint), ...notes];
}

const labelIn = (labels: Labels, name: string): string => (Object.hasOwn(labels, name) ? (labels[name] ?? '') : '');

function labelNames(series: readonly { readonly metric: Labels }[]): string[] {
  const names = new Set(series.flatMap(({ metric }) => Object.keys(metric)));
  const first = ['__name__', 'instance'].filter((name) => names.delete(name));
  return [...first, ...[...names].sort()];
}

function byLabels<Series extends { readonly metric: Labels }>(series: readonly Series[]): Series[] {
  const names = labelNames(series);
  const collator = new Intl.Collator('en', { numeric: true });
  const keyed = series.map((one) => [names.map((name) => labelIn(one.metric, name)).join(' '), one] as const);
  return keyed.sort(([a], [b]) => collator.compare(a, b)).map(([, one]) => one);
}

const numberOf = (text: string): number => Number(text.replace('Inf', 'Infinity'));

const rounded = (text: string): number => significant(numberOf(text), 6);

/** NaN for the steps without a value, so that an outage is blank. */
function inSteps(samples: readonly Sample[], { startMs, endMs, stepMs }: NonNullable<PromqlAnswer['steps']>): number[] {
  const values = new Array<number>(Math.round((endMs - startMs) / stepMs) + 1).fill(Number.NaN);
  for (const [seconds, text] of samples) values[Math.round((seconds * 1000 - startMs) / stepMs)] = numberOf(text);
  return values;
}
