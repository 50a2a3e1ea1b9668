// Reads the series of an answer, whose samples may be native histograms. Wherever one number is needed, a histogram stands for its count.
import type { Histogram, Labels, ResultSeries } from './results.ts';

type At<Value> = readonly [time: number, value: Value];

/** An item of a vector or a matrix. */
interface Answered {
  readonly metric: Labels;
  readonly value?: At<string>;
  readonly values?: readonly At<string>[];
  readonly histogram?: At<Histogram>;
  readonly histograms?: readonly At<Histogram>[];
}

export function seriesFrom(one: Answered): ResultSeries {
  const numbers = one.value ? [one.value] : (one.values ?? []);
  const histograms = one.histogram ? [one.histogram] : (one.histograms ?? []);
  if (histograms.length === 0) return { labels: one.metric, samples: numbers };
  const counts = histograms.map(([time, { count }]) => [time, count] as const);
  return { labels: one.metric, samples: [...numbers, ...counts].sort(([a], [b]) => a - b), histograms };
}

export const hasHistograms = ({ histograms }: ResultSeries): boolean => histograms !== undefined;

/** True if some of its samples are no histograms. */
export const hasNumbers = ({ samples, histograms = [] }: ResultSeries): boolean => samples.length > histograms.length;

/** The buckets as `(0.5,1]:3 (1,2]:4`. */
export const bucketsText = ({ buckets = [] }: Histogram): string =>
  buckets
    .map(([rule, lower, upper, count]) => `${'([(['.charAt(rule)}${lower},${upper}${']))]'.charAt(rule)}:${count}`)
    .join(' ');
