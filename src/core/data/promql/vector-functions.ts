// Functions that turn each value into another one.
import { mapValues } from '../../base/collections.ts';
import { DAY_MS } from '../../base/text/units.ts';

/** `a` and `b` are the scalar arguments. */
type ValueFunction = (value: number, a: number, b: number) => number;

const dateOf = (seconds: number): Date => new Date(Math.floor(seconds) * 1000);

const DATES: Readonly<Record<string, (date: Date) => number>> = {
  minute: (date) => date.getUTCMinutes(),
  hour: (date) => date.getUTCHours(),
  day_of_week: (date) => date.getUTCDay(),
  day_of_month: (date) => date.getUTCDate(),
  day_of_year: (date) =>
    (Date.UTC(date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate()) - Date.UTC(date.getUTCFullYear(), 0, 0)) /
    DAY_MS,
  days_in_month: (date) => new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate(),
  month: (date) => date.getUTCMonth() + 1,
  year: (date) => date.getUTCFullYear(),
};

/** Parts of a date, from seconds since 1970. Without an argument, they use the time of the step. */
export const DATE_FUNCTIONS: Readonly<Record<string, ValueFunction>> = mapValues(
  DATES,
  (part) => (value: number) => part(dateOf(value)),
);

function clamp(value: number, min: number, max: number): number {
  return Number.isNaN(min) || Number.isNaN(max) ? Number.NaN : Math.max(min, Math.min(max, value));
}

/** Functions of one argument. */
export const MATH_FUNCTIONS: Readonly<Record<string, ValueFunction>> = {
  abs: Math.abs,
  ceil: Math.ceil,
  floor: Math.floor,
  exp: Math.exp,
  sqrt: Math.sqrt,
  ln: Math.log,
  log2: Math.log2,
  log10: Math.log10,
  sgn: Math.sign,
  sin: Math.sin,
  cos: Math.cos,
  tan: Math.tan,
  asin: Math.asin,
  acos: Math.acos,
  atan: Math.atan,
  sinh: Math.sinh,
  cosh: Math.cosh,
  tanh: Math.tanh,
  asinh: Math.asinh,
  acosh: Math.acosh,
  atanh: Math.atanh,
  deg: (value) => value * (180 / Math.PI),
  rad: (value) => value * (Math.PI / 180),
};

/** Functions with scalar arguments after the vector. */
export const BOUNDED_FUNCTIONS: Readonly<Record<string, ValueFunction>> = {
  clamp,
  clamp_min: (value, min) => clamp(value, min, Number.POSITIVE_INFINITY),
  clamp_max: (value, max) => clamp(value, Number.NEGATIVE_INFINITY, max),
  round(value, toNearest) {
    // Dividing by the inverse is more exact for fractions such as 0.1.
    const inverse = 1 / toNearest;
    return Math.floor(value * inverse + 0.5) / inverse;
  },
};
