// The result of a query as JSON. It is written piece by piece, because a large one would block the event loop.
import { invalidArgument } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { sortedLabels } from '../../core/names.ts';
import type { QueryValue } from '../../core/promql/evaluate.ts';
import { numberText } from '../../core/promql/literals.ts';
import { type Labels, sortedByLabels, stepsBetween, timeOf } from '../../core/promql/samples.ts';
import { warningTexts } from '../../core/promql/warnings.ts';
import type { Clock } from '../../streams/clock.ts';
import type { PromqlAnswer, PromqlRange } from './promql.ts';
import { createTimeSlicer } from './time-slicer.ts';

/** @param limit how many series to return at most. */
export async function encodeResult(
  { value, warnings: found }: PromqlAnswer<QueryValue>,
  { startMs, endMs, stepMs }: PromqlRange,
  clock: Clock,
  limit: number,
): Promise<string> {
  const isRange = stepMs !== 0;
  const steps = isRange ? stepsBetween(startMs, endMs, stepMs) : { startMs, stepMs: 1, count: 1 };
  const stepTimes = Array.from({ length: steps.count }, (_, step) => String(timeOf(steps, step) / 1000));
  const timeSlicer = createTimeSlicer(clock);
  const pieces: string[] = [];
  const warnings = warningTexts(found);

  const values = value.type === 'vector' || value.type === 'matrix' ? value.series : [];
  const count = values.reduce((sum, series) => sum + series.values.length, 0);
  const { answerValuesMax } = limits.promql;
  if (count > answerValuesMax)
    throw invalidArgument(
      'query',
      `the answer has ${count} values; at most ${answerValuesMax} are allowed: aggregate, add matchers, or use a longer step`,
    );

  const sampleText = (time: string, number = Number.NaN): string => `[${time},"${numberText(number)}"]`;
  const seriesText = (labels: Labels, samples: readonly string[]): string =>
    isRange || value.type === 'matrix'
      ? `{"metric":${labelsJson(labels)},"values":[${samples.join()}]}`
      : `{"metric":${labelsJson(labels)},"value":${samples[0]}}`;

  async function addAll<T>(list: readonly T[], text: (item: T) => string): Promise<string> {
    for (const item of list.slice(0, limit)) {
      pieces.push(text(item));
      const wait = timeSlicer();
      if (wait !== null) await wait;
    }
    if (list.length > limit) warnings.push('results truncated due to limit');
    return `[${pieces.join()}]`;
  }

  async function resultText(): Promise<readonly [type: string, result: string]> {
    switch (value.type) {
      case 'string':
        return ['string', `[${stepTimes[0]},${JSON.stringify(value.value)}]`];
      case 'scalar': {
        const samples = Array.from(value.values, (number, step) => sampleText(stepTimes[step] ?? '', number));
        return isRange ? ['matrix', `[${seriesText({}, samples)}]`] : ['scalar', samples[0] ?? ''];
      }
      case 'matrix':
        return [
          'matrix',
          await addAll(value.series, ({ labels, times, values }) =>
            seriesText(
              labels,
              Array.from(times, (time, at) => sampleText(String(time / 1000), values[at])),
            ),
          ),
        ];
      default: {
        const series = isRange ? sortedByLabels(value.series) : value.series;
        const text = await addAll(series, ({ labels, values, has }) => {
          const samples: string[] = [];
          for (let step = 0; step < has.length; step++)
            if (has[step] === 1) samples.push(sampleText(stepTimes[step] ?? '', values[step]));
          return seriesText(labels, samples);
        });
        return [isRange ? 'matrix' : 'vector', text];
      }
    }
  }

  const [type, result] = await resultText();
  const notes = warnings.length === 0 ? '' : `,"warnings":${JSON.stringify(warnings)}`;
  return `{"status":"success","data":{"resultType":"${type}","result":${result}}${notes}}`;
}

/** Labels are sorted by name, as in Prometheus. Regular expressions in Grafana's variables may depend on this order. */
const labelsJson = (labels: Labels): string => JSON.stringify(sortedLabels(labels));
