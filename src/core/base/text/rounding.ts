// Rounds figures for people to read, so that they say nothing false. A mark is a number with a meaning, such as 100 % or a threshold, and
// zero is always one. A figure is on the same side of each mark as its value, and gets more digits where that needs them.

type Marks = readonly number[];

/** Further digits are the errors of doubles: 0.1 + 0.2 is 0.30000000000000004. */
const DIGITS_MAX = 14;
/** Smaller figures get an exponent instead of more zeros. */
const TINY = 1e-6;

/** All digits of a value that can be trusted. For numbers that people have written, such as thresholds. */
export const exact = (value: number): number =>
  Number.isInteger(value) ? value : Number(value.toPrecision(DIGITS_MAX));

/** The first mark that `figure` has reached or passed by rounding, or that it has left. */
const crossed = (value: number, figure: string, marks: Marks): number | undefined =>
  [0, ...marks].map(exact).find((mark) => Math.sign(Number(figure) - mark) !== Math.sign(exact(value) - mark));

function firstTrue(value: number, marks: Marks, figureOf: (more: number) => string): string {
  if (!Number.isFinite(value)) return String(value);
  const finite = marks.filter(Number.isFinite);
  for (let more = 0; more < 2 * DIGITS_MAX; more++) {
    const figure = figureOf(more);
    if (crossed(value, figure, finite) === undefined) return figure;
  }
  return String(exact(value));
}

/** A figure with this many decimals, or with more if it would be false: `fixed(99.96, 0, [100])` is `99.96`. */
export const fixed = (value: number, decimals: number, marks: Marks = []): string =>
  firstTrue(value, marks, (more) =>
    more > 0 && Math.abs(value) < TINY ? value.toExponential(more - 1) : value.toFixed(Math.min(100, decimals + more)),
  );

/** A plain number may be a share or a percentage, so either of these may be the whole. */
export const WHOLES: Marks = [1, 100];

/** Like `fixed`, but counts significant digits. It keeps all digits before the point. */
export const significant = (value: number, digits: number, marks: Marks = WHOLES): number =>
  Number(
    firstTrue(value, marks, (more) =>
      Math.abs(value) >= 10 ** (digits + more) ? value.toFixed(0) : value.toPrecision(digits + more),
    ),
  );

/** A share in percent, for a narrow column. If two decimals are not enough, it is `<0.01` or `>99.99`. */
export function percentFigure(share: number, decimals: number): string {
  const value = share * 100;
  const mark = Number.isFinite(value) ? crossed(value, value.toFixed(2), [100]) : undefined;
  if (mark === undefined) return fixed(value, decimals, [100]);
  return value > mark ? `<${mark + 0.01}` : `>${mark - 0.01}`;
}

/** An availability is compared with goals such as 99.9 %, so it is rounded down. */
export const uptimeText = (share: number): string =>
  share > 0 && share < 1e-4 ? '<0.01 %' : `${Math.floor(exact(share * 10_000)) / 100} %`;

/** The texts of two values that are read together, with as many more digits as it takes to tell them apart. */
export function apart(a: number, b: number, textOf: (value: number, more: number) => string): [string, string] {
  let more = 0;
  while (exact(a) !== exact(b) && more < DIGITS_MAX && textOf(a, more) === textOf(b, more)) more++;
  return [textOf(a, more), textOf(b, more)];
}

const SIZE_UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Like `sizeText`, with more decimals. */
export function finerSizeText(bytes: number, more: number): string {
  const figureIn = (unit: number) => Number(fixed(bytes / 1024 ** unit, 1 + more));
  let unit = 0;
  while (Math.abs(figureIn(unit)) >= 1024 && unit < SIZE_UNITS.length - 1) unit++;
  return `${figureIn(unit)} ${SIZE_UNITS[unit]}`;
}

/** `12 bytes`, `1.5 KiB`, `256 MiB`. */
export const sizeText = (bytes: number): string => finerSizeText(bytes, 0);
