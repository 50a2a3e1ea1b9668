// The warnings and infos about native histograms, in the words that users of Prometheus know. Many arise on the broker that has the samples.
// It does not have the text of the query, so it sends their keys with a series, and the evaluator adds the place.
import type { SourceRange } from '../syntax.ts';
import type { AddWarning } from '../warnings.ts';

export const SOME_RESETS = 'conflicting counter resets during histogram aggregation';
const RECONCILED = 'mismatched custom buckets were reconciled during';

/** `NAME` stands for the name of the metric. */
const NOTES = {
  mixedSamples: ['warning', 'encountered a mix of histograms and floats for metric name NAME'],
  mixedGroup: ['warning', 'encountered a mix of histograms and floats for aggregation'],
  mixedSchemas: [
    'warning',
    'vector contains a mix of histograms with exponential and custom buckets schemas for metric name NAME',
  ],
  notCounter: ['warning', 'this native histogram metric is not a counter: NAME'],
  notGauge: ['warning', 'this native histogram metric is not a gauge: NAME'],
  someResets: ['warning', SOME_RESETS],
  ignored: ['info', 'ignored histograms in a range containing both floats and histograms for metric name NAME'],
  addedBounds: ['info', `${RECONCILED} addition`],
  subtractedBounds: ['info', `${RECONCILED} subtraction`],
  aggregatedBounds: ['info', `${RECONCILED} aggregation`],
} as const;

export type Note = keyof typeof NOTES;

export const isNote = (key: string): key is Note => Object.hasOwn(NOTES, key);

export function tellNotes(
  notes: Iterable<Note>,
  metric: string | undefined,
  place: SourceRange,
  warn: AddWarning,
): void {
  for (const note of notes) {
    const [kind, message] = NOTES[note];
    warn(
      place,
      kind,
      message.replace('NAME', () => JSON.stringify(metric ?? '')),
    );
  }
}

export const forMetric = (name = ''): string => (name === '' ? '' : ` for metric name ${JSON.stringify(name)}`);
