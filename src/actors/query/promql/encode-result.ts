// The result of a query as JSON.
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { NativeHistogram } from '../../../core/data/histograms/native-histogram.ts';
import { type UsedBucket, usedBuckets } from '../../../core/data/histograms/used-buckets.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import type { QueryValue } from '../../../core/data/promql/evaluate.ts';
import { numberText } from '../../../core/data/promql/literals.ts';
import { PointOutput } from '../../../core/data/promql/point-output.ts';
import {
  type Histograms,
  histogramSize,
  type Labels,
  labelUnits,
  sortedByLabels,
  type Steps,
  stepsBetween,
  timeOf,
  tooManySteps,
} from '../../../core/data/promql/samples.ts';
import { hintTexts, warningTexts } from '../../../core/data/promql/warnings.ts';
import { SLICE, type Work } from '../../../core/base/work.ts';
import type { PromqlAnswer, PromqlRange } from './promql.ts';

const { answerValuesMax, answerBytesMax } = limits.promql;
/** The units of work for writing one number. */
const SAMPLE_UNITS = 20;
const SLICE_SAMPLES = Math.ceil(SLICE / SAMPLE_UNITS);

/** @throws VedetteError INVALID_ARGUMENT if the result has more values than an answer may have. */
export function checkAnswerValues(value: QueryValue): void {
  const all: readonly Series[] = 'series' in value ? value.series : [];
  if (all.reduce((sum, series) => sum + series.values.length, 0) <= answerValuesMax) return;
  // The series of `topk` have values at only a few of their steps.
  const count = all.reduce((sum, series) => sum + countOf(series), 0);
  if (count > answerValuesMax)
    throw tooManySteps(
      `the answer has ${count} values; at most ${answerValuesMax} are allowed: aggregate, add matchers, or use a longer step`,
    );
}

function countOf({ values, has }: Series): number {
  if (has === undefined) return values.length;
  let count = 0;
  for (let step = 0; step < has.length; step++) count += has[step] as number;
  return count;
}

/** @throws VedetteError INVALID_ARGUMENT */
export function checkAnswerBytes(bytes: number): void {
  if (bytes > answerBytesMax)
    throw invalidArgument('query', `the answer has more than ${answerBytesMax} bytes: add matchers, or set limit`);
}

interface Series {
  readonly labels: Labels;
  readonly values: Float64Array;
  readonly has?: Uint8Array;
  readonly times?: Float64Array;
  readonly histograms?: Histograms | undefined;
}

/** Writes one slice of a series. It is no generator, because V8 makes the loops of plain functions faster. */
function writePoints(
  output: PointOutput,
  { values, has, times }: Series,
  steps: Steps,
  from: number,
  hasEarlier: boolean,
): void {
  const to = Math.min(values.length, from + SLICE_SAMPLES);
  for (let at = from, needsComma = hasEarlier; at < to; at++) {
    if (has?.[at] === 0) continue;
    output.writePoint(times?.[at] ?? timeOf(steps, at), values[at] ?? Number.NaN, needsComma);
    needsComma = true;
  }
}

function* writeValues(output: PointOutput, series: Series, steps: Steps, isMatrix: boolean): Work<void> {
  output.write(isMatrix ? ',"values":[' : ',"value":');
  const firstAt = output.length;
  for (let from = 0; from < series.values.length; from += SLICE_SAMPLES) {
    if (from > 0) yield SLICE;
    writePoints(output, series, steps, from, output.length > firstAt);
  }
  if (isMatrix) output.write(']');
}

function bucketJson({ lower, upper, includesLower, includesUpper, count }: UsedBucket): string {
  const included = includesLower ? (includesUpper ? 3 : 1) : includesUpper ? 0 : 2;
  return `[${included},"${numberText(lower)}","${numberText(upper)}","${numberText(count)}"]`;
}

function histogramJson(histogram: NativeHistogram): string {
  const buckets = usedBuckets(histogram).map(bucketJson).join();
  const figures = `"count":"${numberText(histogram.count)}","sum":"${numberText(histogram.sum)}"`;
  return buckets === '' ? `{${figures}}` : `{${figures},"buckets":[${buckets}]}`;
}

/** Numbers and native histograms have a list each. A list that would be empty is left out. */
function* writeMixed(output: PointOutput, series: Series, steps: Steps, isMatrix: boolean): Work<void> {
  const { values, has, times, histograms = [] } = series;
  const isNumber = new Uint8Array(values.length).map((_, at) => Number(has?.[at] !== 0 && !histograms[at]));
  yield 5 * values.length;
  if (isNumber.includes(1)) yield* writeValues(output, { ...series, has: isNumber }, steps, isMatrix);
  let before = isMatrix ? ',"histograms":[' : ',"histogram":';
  for (const [at, histogram] of histograms.entries()) {
    if (histogram === undefined || has?.[at] === 0) continue;
    output.write(`${before}[${(times?.[at] ?? timeOf(steps, at)) / 1000},${histogramJson(histogram)}]`);
    before = ',';
    if (output.length > answerBytesMax)
      throw tooManySteps(
        `the native histograms of the answer have more than ${answerBytesMax} bytes: use histogram_quantile, aggregate, add matchers, or use a longer step`,
      );
    yield 2 * SAMPLE_UNITS * histogramSize(histogram);
  }
  if (isMatrix && before === ',') output.write(']');
}

/** @param limit how many series to return at most. */
export function* encodeResult(
  { value, warnings: found, omitted = 0 }: PromqlAnswer<QueryValue> & { readonly omitted?: number },
  { startMs, endMs, stepMs }: PromqlRange,
  limit: number,
): Work<Uint8Array> {
  checkAnswerValues(value);
  const isRange = stepMs !== 0;
  const steps = isRange ? stepsBetween(startMs, endMs, stepMs) : { startMs, stepMs: 1, count: 1 };
  const warnings = warningTexts(found);
  const output = new PointOutput();

  function* writeSeries(all: readonly Series[], isMatrix: boolean): Work<void> {
    if (all.length > limit) warnings.push('results truncated due to limit');
    output.write(`"${isMatrix ? 'matrix' : 'vector'}","result":[`);
    for (const [index, series] of all.slice(0, limit).entries()) {
      const { labels, values } = series;
      // Labels are sorted by name, as in Prometheus. Regular expressions in Grafana's variables may depend on this order.
      const metric = JSON.stringify(sortedLabels(labels));
      output.write(`${index === 0 ? '' : ','}{"metric":${metric}`);
      yield* (series.histograms === undefined ? writeValues : writeMixed)(output, series, steps, isMatrix);
      output.write('}');
      checkAnswerBytes(output.length);
      yield labelUnits(series) + Math.min(SLICE, SAMPLE_UNITS * values.length);
    }
    output.write(']');
  }

  output.write('{"status":"success","data":{"resultType":');
  if (value.type === 'string') output.write(`"string","result":[${startMs / 1000},${JSON.stringify(value.value)}]`);
  else if (value.type === 'matrix') yield* writeSeries(value.series, true);
  else if (value.type === 'vector')
    yield* writeSeries(isRange ? yield* sortedByLabels(value.series) : value.series, isRange);
  else if (isRange) yield* writeSeries([{ labels: {}, values: value.values }], true);
  else output.write(`"scalar","result":[${startMs / 1000},"${numberText(value.values[0] ?? Number.NaN)}"]`);
  output.write(omitted === 0 ? '}' : `},"omitted":${omitted}`);
  const infos = hintTexts(found);
  if (infos.length > 0) output.write(`,"infos":${JSON.stringify(infos)}`);
  output.write(`${warnings.length === 0 ? '' : `,"warnings":${JSON.stringify(warnings)}`}}`);
  return yield* output.bytes();
}
