// Series in memory, for queries without brokers. A native histogram is kept in parts, as a broker stores it.
import { joinSamples } from '../../src/core/data/histograms/join-series.ts';
import type { NativeHistogram } from '../../src/core/data/histograms/native-histogram.ts';
import { PART_LABEL, splitHistogram } from '../../src/core/data/histograms/parts.ts';
import { cached } from '../../src/core/base/cached.ts';
import {
  type Evaluation,
  evaluate,
  type Query,
  type QueryValue,
  type SelectedSeries,
} from '../../src/core/data/promql/evaluate.ts';
import { compileMatchers, resolved } from '../../src/core/data/promql/matchers.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';
import { type Labels, labelKey, type Samples } from '../../src/core/data/promql/samples.ts';
import { type Selection, selectSteps, spanOf } from '../../src/core/data/promql/select.ts';
import { type Warning, warningTexts } from '../../src/core/data/promql/warnings.ts';
import { finish } from '../../src/core/base/work.ts';

export interface StoredSample {
  readonly time: number;
  /** Null: the series ends here. */
  readonly value: number | NativeHistogram | null;
}

export function createPromqlStore() {
  const series = new Map<string, { readonly labels: Labels; samples: StoredSample[] }>();

  function select(selection: Selection): SelectedSeries[] {
    const matches = finish(compileMatchers(selection.matchers));
    const { fromMs, toMs } = spanOf(selection);
    return [...series.values()].flatMap(({ labels, samples }): SelectedSeries[] => {
      if (!finish(resolved(matches(labels)))) return [];
      const all = toSamples(samples.filter(({ time }) => time > fromMs && time <= toMs));
      if (selection.fn === 'samples') return [{ labels, ...all, has: new Uint8Array(all.times.length).fill(1) }];
      const found = finish(selectSteps(all, selection));
      return found === null ? [] : [{ labels, ...found }];
    });
  }

  function run<T>(evaluation: Evaluation<T>): T {
    let next = evaluation.next();
    while (next.done !== true) next = evaluation.next(typeof next.value === 'number' ? [] : select(next.value));
    return next.value;
  }

  return {
    add(labels: Labels, samples: readonly StoredSample[]): void {
      const stored = series.get(labelKey(labels)) ?? { labels, samples: [] };
      series.set(labelKey(labels), stored);
      const times = new Set(samples.map(({ time }) => time));
      stored.samples = [...stored.samples.filter(({ time }) => !times.has(time)), ...samples].sort(
        (a, b) => a.time - b.time,
      );
    },
    clear: () => series.clear(),
    query(
      text: string,
      times: Omit<Query, 'text' | 'expr' | 'warn'>,
    ): { value: QueryValue; warnings: readonly string[] } {
      const warnings: Warning[] = [];
      const expr = parsePromql(text, { stepMs: times.stepMs, rangeMs: times.endMs - times.startMs });
      const value = run(evaluate({ ...times, text, expr, warn: (warning) => warnings.push(warning) }));
      return { value, warnings: warningTexts(warnings) };
    },
  };
}

function toSamples(samples: readonly StoredSample[]): Samples {
  const numbers: Point[] = [];
  const parts = new Map<string, Point[]>();
  for (const { time, value } of samples)
    if (typeof value === 'number') numbers.push({ time, value });
    else if (value !== null) {
      const { names, values } = splitHistogram(value);
      names.forEach((name, at) => cached(parts, name, () => []).push({ time, value: values[at] ?? 0 }));
    }
  const ends = Float64Array.from(
    samples.filter(({ value }) => value === null),
    ({ time }) => time,
  );
  const ofNumbers = { ends, ...columnsOf(numbers) };
  if (parts.size === 0) return ofNumbers;
  const stored = Array.from(parts, ([name, points]) => ({ labels: { [PART_LABEL]: name }, ...columnsOf(points) }));
  return finish(joinSamples({ labels: {}, numbers: { labels: {}, ...ofNumbers }, parts: stored }));
}

interface Point {
  readonly time: number;
  readonly value: number;
}

const columnsOf = (points: readonly Point[]): Samples => ({
  times: Float64Array.from(points, ({ time }) => time),
  values: Float64Array.from(points, ({ value }) => value),
});
