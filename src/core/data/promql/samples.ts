// Samples, and series with one value for each step of a query.
import { invalidArgument, type VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';

const { labelsLengthMax, valuesMax, heldValuesMax, histogramValuesMax } = limits.promql;

/** Includes the name of the metric, as `__name__`. */
export type Labels = Readonly<Record<string, string>>;

/** The native histograms of a series, at the same positions as its `values`, which are NaN there. A series without any has no such list. */
export type Histograms = readonly (NativeHistogram | undefined)[];

export interface Samples {
  /** Milliseconds since 1970, ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
  /** The times at which the series ended, ascending. From then on, it has no value until its next sample. */
  readonly ends?: Float64Array;
  readonly histograms?: Histograms | undefined;
  readonly otlp?: OtlpCounter | undefined;
}

/** What `rate` and `increase` know of a counter of OTLP (windows/otlp-windows.ts). */
export interface OtlpCounter {
  /** The times at which a count began. */
  readonly starts: ReadonlySet<Millis>;
  /** Samples up to this time may be missing. */
  readonly floorMs: Millis;
}

/** The steps of a query: `count` times from `startMs` on. */
export interface Steps {
  readonly startMs: Millis;
  readonly stepMs: Millis;
  readonly count: number;
}

export interface StepSeries {
  readonly labels: Labels;
  readonly values: Float64Array;
  /** 1 for each step that has a value. NaN is a value, too. */
  readonly has: Uint8Array;
  readonly histograms?: Histograms | undefined;
  /** True if only the name that it has lost told it from another series. */
  readonly isDuplicate?: boolean;
  /** As in `SelectedSeries` (evaluate.ts). Only the aggregation that asked for it sees such a series. */
  readonly counts?: Float64Array | undefined;
}

export const timeOf = ({ startMs, stepMs }: Steps, step: number): Millis => startMs + step * stepMs;

export const stepsBetween = (startMs: Millis, endMs: Millis, stepMs: Millis): Steps => ({
  startMs,
  stepMs,
  count: Math.max(0, Math.floor((endMs - startMs) / stepMs) + 1),
});

/** The steps at which a series has a value. */
export function presentSteps({ has }: Pick<StepSeries, 'has'>): number[] {
  const steps: number[] = [];
  for (let step = 0; step < has.length; step++) if (has[step] === 1) steps.push(step);
  return steps;
}

/** 1 for each step at which any of the series has a value. */
export function* presenceOf(series: readonly StepSeries[], steps: number): Work<Uint8Array> {
  const any = new Uint8Array(steps);
  yield* each(series, stepUnits, ({ has }) => {
    for (let step = 0; step < steps; step++) if (has[step] === 1) any[step] = 1;
  });
  return any;
}

/** Equal for equal labels. */
export function labelKey(labels: Labels): string {
  let key = '';
  for (const name of Object.keys(labels).sort()) {
    const value = labels[name] ?? '';
    // A single NUL ends a value.
    key += `${name}\0${value.includes('\0') ? value.replaceAll('\0', '\0\0') : value}\0`;
  }
  return key;
}

function lengthOf(labels: Labels): number {
  let length = 0;
  for (const name in labels) length += name.length + (labels[name] ?? '').length;
  return length;
}

/** The memory of a histogram without buckets, as a number of values. */
export const HISTOGRAM_SIZE = 24;

export const histogramSize = ({ positive, negative, bounds }: NativeHistogram): number =>
  HISTOGRAM_SIZE + 2 * (positive.counts.length + negative.counts.length) + bounds.length;

export function histogramsSize({ histograms }: Pick<StepSeries, 'histograms'>): number {
  let size = 0;
  if (histograms !== undefined)
    for (const histogram of histograms) size += histogram === undefined ? 1 : histogramSize(histogram);
  return size;
}

type Sized = Pick<StepSeries, 'values' | 'labels' | 'histograms'>;

/** The units of work (core/base/work.ts) for a pass over the steps of a series, for one over its labels, and for both. */
export const stepUnits = (series: Omit<Sized, 'labels'>): number =>
  50 + 2 * (series.values.length + histogramsSize(series));
export const labelUnits = ({ labels }: Pick<StepSeries, 'labels'>): number => 100 + 2 * lengthOf(labels);
export const seriesUnits = (series: Sized): number => stepUnits(series) + labelUnits(series);

/** The memory of a series, as a number of values. Its objects take as much as 32 values. */
export const sizeOf = (series: Sized): number =>
  series.values.length + 32 + lengthOf(series.labels) / 8 + histogramsSize(series);

/** A refusal against which a longer step helps. Pages know it by its field, and ask again. */
export const tooManySteps = (message: string): VedetteError => invalidArgument('step', message);

/** @throws VedetteError INVALID_ARGUMENT if `size` (from `sizeOf`) is more than a query may keep in memory. */
export function checkHeld(size: number): void {
  if (size > heldValuesMax)
    throw tooManySteps(
      `the query needs more than ${heldValuesMax} values at once (series × steps, and labels): add matchers, or use a longer step`,
    );
}

/** @throws VedetteError INVALID_ARGUMENT if `size` (from `histogramSize`) is more than one selector or series may have. */
export function checkHistograms(size: number): void {
  if (size > histogramValuesMax)
    throw tooManySteps(
      `the native histograms of the query take more than ${histogramValuesMax} values (series × steps × buckets): put the selector or its rate directly inside sum or histogram_count, add matchers, or use a longer step`,
    );
}

export function* sortedByLabels<T extends { readonly labels: Labels }>(series: readonly T[]): Work<readonly T[]> {
  const keyed = yield* mapped(series, labelUnits, (item) => ({ key: labelKey(item.labels), item }));
  return yield* mapped(yield* sorted(keyed, 20, (a, b) => (a.key < b.key ? -1 : 1)), 2, ({ item }) => item);
}

/** The labels that describe the metric. A result that is no longer that metric loses all of them. */
export const METADATA_LABELS: readonly string[] = ['__name__', '__type__', '__unit__'];

export const withoutMetadata = (labels: Labels): Labels =>
  METADATA_LABELS.some((name) => name in labels)
    ? filterLabels(labels, (name) => !METADATA_LABELS.includes(name))
    : labels;

/** @param keep whether a label stays. */
export function filterLabels(labels: Labels, keep: (name: string) => boolean): Labels {
  const kept: Record<string, string> = {};
  for (const name in labels) if (keep(name)) kept[name] = labels[name] ?? '';
  return kept;
}

/**
 * @param value '' removes the label.
 * @throws VedetteError INVALID_ARGUMENT if the labels get too long. Nested calls of `label_join` could otherwise fill the memory.
 */
export function setLabel(labels: Labels, name: string, value: string): Labels {
  const { [name]: _, ...others } = labels;
  if (value === '') return others;
  checkLabelsLength(name, name.length + value.length + lengthOf(others));
  return { ...others, [name]: value };
}

/** @param name the label that is being set. @throws VedetteError INVALID_ARGUMENT */
export function checkLabelsLength(name: string, length: number): void {
  if (length > labelsLengthMax)
    throw invalidArgument(
      'query',
      `the label ${JSON.stringify(name)} makes the labels of a series ${length} characters long or more; at most ${labelsLengthMax} are allowed`,
    );
}

/** For operations that can give more series than they get. @throws VedetteError INVALID_ARGUMENT */
export function checkResultSize(operation: string, series: number, steps: number): void {
  if (series * steps > valuesMax)
    throw tooManySteps(
      `${operation} gives more than ${valuesMax} values (series × steps): add matchers, or use a longer step`,
    );
}

export const labelsText = (labels: Labels): string =>
  `{${Object.keys(labels)
    .sort()
    .map((name) => `${name}=${JSON.stringify(labels[name])}`)
    .join(', ')}}`;
