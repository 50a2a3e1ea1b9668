// How a chart writes its values, and which numbers are round on its axis.
import { bytes, bytesPerSecond, celsius, duration, percent, plainNumber, shortNumber } from '../parts/format.ts';

export interface ValueScale {
  readonly format: (value: number | null | undefined) => string;
  /** Rounds `value` up to a round number whose half is also round. */
  readonly roundUp: (value: number) => number;
  /** The minimum top of the axis, so that tiny values appear as a flat line instead of magnified noise. */
  readonly least: number;
  /** For an axis that fits its data: the next round distance between two labels, and a label with so many significant digits. */
  readonly step?: (least: number) => number;
  readonly mark?: (value: number, digits: number) => string;
  /** True if the values are points in time, so that zero means nothing. */
  readonly isTime?: boolean;
}

function rounding(base: number, steps: readonly number[]): (value: number) => number {
  return (value) => {
    const unit = base ** Math.floor(Math.log(value) / Math.log(base) + 1e-9);
    return (steps.find((step) => step * unit >= value * (1 - 1e-9)) ?? base) * unit;
  };
}

export const decimal = rounding(10, [1, 2, 4, 6, 8, 10]);
export const roundStep = rounding(10, [1, 2, 5, 10]);
const binary = rounding(1024, [1, 2, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024]);

export const shareScale: ValueScale = { format: percent, roundUp: decimal, least: 0.01 };
export const numberScale: ValueScale = { format: plainNumber, roundUp: decimal, least: 1 };
/** Unlike `numberScale`, it shows whole numbers without decimals. */
export const countScale: ValueScale = { format: shortNumber, roundUp: decimal, least: 1 };
export const byteScale: ValueScale = { format: bytes, roundUp: binary, least: 1024 };
export const byteRateScale: ValueScale = { format: bytesPerSecond, roundUp: binary, least: 1024 };
export const temperatureScale: ValueScale = { format: celsius, roundUp: decimal, least: 100 };
export const timeScale: ValueScale = {
  format: (seconds) => (seconds === null || seconds === undefined ? '–' : duration(seconds * 1000)),
  roundUp: decimal,
  least: 1,
};

/** Formats a label, such as 50 %, 2.5 or 12 GiB/s, with as few digits as possible. */
export const markText = (scale: ValueScale, value: number): string =>
  value === 0 && scale.format(0) !== 'no'
    ? '0'
    : scale.format(value).replace(/\.0+(?=\D|$)|(\.\d*?[1-9])0+(?=\D|$)/, '$1');

/** The axis grows immediately, but shrinks only when a round top of less than half of it is enough. */
export function nextTop(scale: ValueScale, before: number, highest: number): number {
  const needed = scale.roundUp(Math.max(highest, scale.least));
  return needed > before || needed < before / 2 ? needed : before;
}
