// Computes the steps of a selection (../select.ts) for a series that has native histograms.
import type { Work } from '../../../base/work.ts';
import type { Histograms, Samples, Steps } from '../samples.ts';
import type { Selected } from '../select.ts';
import { hasEnded } from '../staleness.ts';
import type { Window, WindowFunction } from '../windows/range-functions.ts';
import { FIGURES, splitFigure } from './figures.ts';
import { HISTOGRAM, HistogramLine } from './histogram-line.ts';
import { nativeFunctionOf, sampleAt } from './range-functions.ts';
import { StepWriter, type Value } from './values.ts';

export interface NativeWindows {
  /** Takes the place of the function of numbers. It keeps its results, and returns none. */
  readonly compute: WindowFunction;
  /** The average size of a sample, as a number of values. */
  readonly sampleSize: number;
  /** Null if there are neither values nor notes. */
  result(): Selected | null;
}

/**
 * @param both the function of the selection, perhaps with a figure.
 * @param ofNumbers the function for windows without a histogram; undefined if the selection needs only the newest sample.
 */
export function* nativeWindows(
  { times, ends }: Samples,
  histograms: Histograms,
  both: string,
  steps: Steps,
  ofNumbers: WindowFunction | undefined,
): Work<NativeWindows> {
  const { figure, fn } = splitFigure(both);
  const line = yield* HistogramLine.of(histograms);
  const writer = new StepWriter(steps.count);
  const ofHistograms = nativeFunctionOf(fn);
  const figureOf = FIGURES[figure];

  function newest(window: Window): Value | undefined {
    const timeMs = times[window.to - 1] as number;
    if (ends !== undefined && hasEnded(ends, timeMs, window.endMs)) return undefined;
    return fn === 'timestamp' ? timeMs / 1000 : sampleAt(line, window, window.to - 1);
  }

  function valueOf(window: Window, parameter: number, second: number): Value | undefined {
    if (ofNumbers === undefined) return newest(window);
    if ((line.kindsIn(window.from, window.to) & HISTOGRAM) === 0) return ofNumbers(window, parameter, second);
    line.hasFailed = false;
    const value = ofHistograms(line, window, parameter, second);
    if (!line.hasFailed) return value;
    line.notes.add('mixedSchemas');
    return undefined;
  }

  return {
    sampleSize: 1 + line.size / Math.max(1, times.length),
    compute(window, parameter, second) {
      const found = valueOf(window, parameter, second);
      const value = figureOf === undefined ? found : typeof found === 'object' ? figureOf(found) : undefined;
      if (value !== undefined) writer.set(Math.round((window.evalTimeMs - steps.startMs) / steps.stepMs), value);
      return undefined;
    },
    result() {
      if (line.notes.size > 0) return { notes: [...line.notes], ...writer.written() };
      return writer.has.includes(1) ? writer.written() : null;
    },
  };
}
