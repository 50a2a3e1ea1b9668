// The arguments and results of all functions.
import { FIGURES } from './native/figures.ts';
import { RANGE_FUNCTIONS } from './windows/range-functions.ts';
import { BOUNDED_FUNCTIONS, DATE_FUNCTIONS, MATH_FUNCTIONS } from './vector-functions.ts';

export type ValueType = 'scalar' | 'vector' | 'matrix' | 'string';

export interface Signature {
  readonly args: readonly ValueType[];
  /** The number of arguments that may be left out. */
  readonly optional: number;
  /** The last argument may be repeated. */
  readonly repeats: boolean;
  readonly returns: ValueType;
}

const takes = (
  args: readonly ValueType[],
  returns: ValueType = 'vector',
  optional = 0,
  repeats = false,
): Signature => ({
  args,
  optional,
  repeats,
  returns,
});

const each = (functions: Readonly<Record<string, unknown>>, signature: Signature) =>
  Object.fromEntries(Object.keys(functions).map((name) => [name, signature]));

export const SIGNATURES: Readonly<Record<string, Signature>> = {
  ...each(RANGE_FUNCTIONS, takes(['matrix'])),
  predict_linear: takes(['matrix', 'scalar']),
  quantile_over_time: takes(['scalar', 'matrix']),
  double_exponential_smoothing: takes(['matrix', 'scalar', 'scalar']),
  absent_over_time: takes(['matrix']),
  ...each(MATH_FUNCTIONS, takes(['vector'])),
  ...each(DATE_FUNCTIONS, takes(['vector'], 'vector', 1)),
  ...each(BOUNDED_FUNCTIONS, takes(['vector', 'scalar'])),
  clamp: takes(['vector', 'scalar', 'scalar']),
  round: takes(['vector', 'scalar'], 'vector', 1),
  absent: takes(['vector']),
  ...each(FIGURES, takes(['vector'])),
  histogram_quantile: takes(['scalar', 'vector']),
  histogram_fraction: takes(['scalar', 'scalar', 'vector']),
  label_join: takes(['vector', 'string', 'string', 'string'], 'vector', 1, true),
  label_replace: takes(['vector', 'string', 'string', 'string', 'string']),
  scalar: takes(['vector'], 'scalar'),
  sort: takes(['vector']),
  sort_desc: takes(['vector']),
  sort_by_label: takes(['vector', 'string'], 'vector', 1, true),
  sort_by_label_desc: takes(['vector', 'string'], 'vector', 1, true),
  timestamp: takes(['vector']),
  vector: takes(['scalar']),
  ...each({ pi: 0, time: 0, start: 0, end: 0, step: 0, range: 0 }, takes([], 'scalar')),
};

/** The experimental functions of Prometheus that are not supported, and why. */
export const UNSUPPORTED_FUNCTIONS: Readonly<Record<string, string>> = {
  histogram_quantiles: 'use histogram_quantile for each quantile',
  info: 'join target_info with group_left instead',
  integral: 'multiply avg_over_time by the seconds of the range',
  start_timestamp: 'vedette does not store start timestamps',
  // The grammar allows these only in durations.
  min_of: 'use clamp_max',
  max_of: 'use clamp_min',
};

export const isFunction = (name: string): boolean =>
  Object.hasOwn(SIGNATURES, name.toLowerCase()) || Object.hasOwn(UNSUPPORTED_FUNCTIONS, name.toLowerCase());

export const signatureOf = (name: string): Signature | undefined =>
  Object.hasOwn(SIGNATURES, name) ? SIGNATURES[name] : undefined;
