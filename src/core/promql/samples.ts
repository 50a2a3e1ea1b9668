// Samples, and series with one value for each step of a query.
import { invalidArgument } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';

const { labelsLengthMax, valuesMax } = limits.promql;

/** Includes the name of the metric, as `__name__`. */
export type Labels = Readonly<Record<string, string>>;

export interface Samples {
  /** Milliseconds since 1970, ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
  /** The times at which the series ended, ascending. From then on, it has no value until its next sample. */
  readonly ends?: Float64Array;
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
  /** True if the name of the metric is to be removed at the end of the query. Until then, `by (__name__)` can still use it. */
  readonly dropsName: boolean;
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

export function sortedByLabels<T extends { readonly labels: Labels }>(series: readonly T[]): readonly T[] {
  return series
    .map((item) => [labelKey(item.labels), item] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, item]) => item);
}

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
  let length = name.length + value.length;
  for (const other in others) length += other.length + (others[other] ?? '').length;
  if (length > labelsLengthMax)
    throw invalidArgument(
      'query',
      `the label ${JSON.stringify(name)} makes the labels of a series ${length} characters long; at most ${labelsLengthMax} are allowed`,
    );
  return { ...others, [name]: value };
}

/** For operations that can give more series than they get. @throws VedetteError INVALID_ARGUMENT */
export function checkResultSize(operation: string, series: number, steps: number): void {
  if (series * steps > valuesMax)
    throw invalidArgument(
      'query',
      `${operation} gives more than ${valuesMax} values (series × steps): add matchers, or use a longer step`,
    );
}

export const labelsText = (labels: Labels): string =>
  `{${Object.keys(labels)
    .sort()
    .map((name) => `${name}=${JSON.stringify(labels[name])}`)
    .join(', ')}}`;
