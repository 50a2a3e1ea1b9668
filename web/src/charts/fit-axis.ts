// A value axis that fits its data. Its labels are round numbers, with the digits that it takes to tell them apart.
import type { Points } from '../store/points.ts';
import { roundStep, type ValueScale } from './value-scale.ts';

export interface Axis {
  readonly low: number;
  readonly high: number;
  /** The distance between two labels. */
  readonly step?: number;
  readonly marks: readonly { readonly value: number; readonly text: string }[];
}

export interface Fit {
  /** Fixed ends. Values beyond them are cut off. */
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  /** Values that the axis must have besides the data, such as zero for a stack. */
  readonly reach?: readonly number[];
  /** True if values below zero are mirrored ones, whose labels have no sign. */
  readonly isMirrored?: boolean;
  /** The data covers at most this many steps between labels. */
  readonly parts?: number;
}

/** The length of an axis must be a finite number. */
const END_MAX = 4e307;
/** Doubles have no more digits. */
const DIGITS_MAX = 14;

function endsOf(scale: ValueScale, lines: readonly Points[], { min, max, reach = [] }: Fit): [number, number] {
  let [low, high] = [END_MAX, -END_MAX];
  for (const points of [...lines, reach])
    for (const value of points) {
      if (value !== null && value < low) low = Math.max(value, -END_MAX);
      if (value !== null && value > high) high = Math.min(value, END_MAX);
    }
  if (low > high) [low, high] = [0, 0];
  [low, high] = [min ?? Math.min(low, max ?? low), max ?? Math.max(high, min ?? high)];
  if (high - low > Math.max(1e-300, 1e-11 * Math.abs(high))) return [low, high];
  // The values are all the same, but for the errors of doubles.
  if (scale.isTime) return [low - 1e-6 * Math.abs(low), high + 1e-6 * Math.abs(high) + 1];
  if (Math.abs(high) < 1e-290) return [0, 1];
  return min !== undefined && high > 0 ? [low, 2 * high] : [Math.min(0, low), Math.max(0, high)];
}

/** @param before the axis of the last drawing. It stays while the data fits into it and fills half of it, so that a live chart does not jump. */
export function fitAxis(scale: ValueScale, lines: readonly Points[], fit: Fit = {}, before?: Axis): Axis {
  const round = scale.step ?? roundStep;
  const [from, to] = endsOf(scale, lines, fit);
  const stays =
    before?.step !== undefined &&
    round(before.step) === before.step &&
    before.low <= from &&
    to <= before.high &&
    2 * (to - from) >= before.high - before.low;
  const step = (stays && before.step) || round((to - from) / (fit.parts ?? 3));
  const low = fit.min === from ? from : stays ? before.low : Math.floor(from / step + 1e-6) * step;
  const high = fit.max === to ? to : stays ? before.high : Math.ceil(to / step - 1e-6) * step;
  const first = Math.ceil(low / step - 1e-6);
  const values = Array.from({ length: Math.floor(high / step + 1e-6) - first + 1 }, (_, at) => (first + at) * step);
  const textOf = (value: number, digits: number) =>
    (scale.mark ?? scale.format)(fit.isMirrored ? Math.abs(value) : value, digits);
  const isCoarse = (digits: number) =>
    values.some((value) => textOf(value, digits) === textOf(value + step / 2, digits));
  let digits = 3;
  while (digits < DIGITS_MAX && isCoarse(digits)) digits++;
  const marks = values.map((value) => ({ value, text: textOf(value, digits) }));
  // All values but zero are "Yes".
  return { low, high, step, marks: marks.filter(({ text }, at) => text !== marks[at - 1]?.text) };
}
