// The result of a query as JSON.
import { invalidArgument } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { sortedLabels } from '../../core/names.ts';
import type { QueryValue } from '../../core/promql/evaluate.ts';
import { numberText } from '../../core/promql/literals.ts';
import {
  type Labels,
  labelUnits,
  sortedByLabels,
  stepsBetween,
  timeOf,
  tooManySteps,
} from '../../core/promql/samples.ts';
import { warningTexts } from '../../core/promql/warnings.ts';
import { TextOutput } from '../../core/text-output.ts';
import { SLICE, type Work } from '../../core/work.ts';
import type { PromqlAnswer, PromqlRange } from './promql.ts';

const { answerValuesMax, answerBytesMax } = limits.promql;
/** The units of work for writing one number. */
const SAMPLE_UNITS = 40;

/** @throws VedetteError INVALID_ARGUMENT if the result has more values than an answer may have. */
export function checkAnswerValues(value: QueryValue): void {
  const all: readonly { values: Float64Array }[] = 'series' in value ? value.series : [];
  const count = all.reduce((sum, series) => sum + series.values.length, 0);
  if (count > answerValuesMax)
    throw tooManySteps(
      `the answer has ${count} values; at most ${answerValuesMax} are allowed: aggregate, add matchers, or use a longer step`,
    );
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
  const stepTimes = Array.from({ length: steps.count }, (_, step) => String(timeOf(steps, step) / 1000));
  const warnings = warningTexts(found);
  const output = new TextOutput();

  function* writeSeries(all: readonly Series[], isMatrix: boolean): Work<void> {
    if (all.length > limit) warnings.push('results truncated due to limit');
    output.write(`"${isMatrix ? 'matrix' : 'vector'}","result":[`);
    for (const [index, series] of all.slice(0, limit).entries()) {
      const { labels, values, has, times } = series;
      // Labels are sorted by name, as in Prometheus. Regular expressions in Grafana's variables may depend on this order.
      const metric = JSON.stringify(sortedLabels(labels));
      output.write(`${index === 0 ? '' : ','}{"metric":${metric},${isMatrix ? '"values":[' : '"value":'}`);
      let separator = '';
      for (let at = 0; at < values.length; at++) {
        if ((at + 1) % (SLICE / SAMPLE_UNITS) === 0) yield SLICE;
        if (has?.[at] === 0) continue;
        const time = times === undefined ? stepTimes[at] : (times[at] ?? 0) / 1000;
        output.write(`${separator}[${time},"${numberText(values[at] ?? Number.NaN)}"]`);
        separator = ',';
      }
      output.write(isMatrix ? ']}' : '}');
      checkAnswerBytes(output.length);
      yield labelUnits(series) + Math.min(SLICE, SAMPLE_UNITS * values.length);
    }
    output.write(']');
  }

  output.write('{"status":"success","data":{"resultType":');
  if (value.type === 'string') output.write(`"string","result":[${stepTimes[0]},${JSON.stringify(value.value)}]`);
  else if (value.type === 'matrix') yield* writeSeries(value.series, true);
  else if (value.type === 'vector')
    yield* writeSeries(isRange ? yield* sortedByLabels(value.series) : value.series, isRange);
  else if (isRange) yield* writeSeries([{ labels: {}, values: value.values }], true);
  else output.write(`"scalar","result":[${stepTimes[0]},"${numberText(value.values[0] ?? Number.NaN)}"]`);
  output.write(omitted === 0 ? '}' : `},"omitted":${omitted}`);
  output.write(`${warnings.length === 0 ? '' : `,"warnings":${JSON.stringify(warnings)}`}}`);
  return yield* output.bytes();
}
