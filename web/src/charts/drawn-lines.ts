// Computes what a line chart draws: the sums of a stack, mirrored lines, and an axis for each unit.
import type { Points } from '../store/points.ts';
import { type Axis, type Fit, fitAxis } from './fit-axis.ts';
import { markText, nextTop, type ValueScale } from './value-scale.ts';

export interface Line {
  readonly name: string;
  /** A variable of colours.css. */
  readonly colour: string;
  /** Tells lines of the same colour apart. */
  readonly pattern?: 'solid' | 'dashed' | 'dotted' | undefined;
  readonly points: Points;
  /** Writes its values in the legend. By default, the scale of the chart does. */
  readonly format?: ValueScale['format'];
  /** Its place in the `axes` of the chart; 0 by default. */
  readonly axis?: number;
  /** True if it is drawn below zero. */
  readonly isMirrored?: boolean;
  readonly isStacked?: boolean;
}

export interface FittedAxis extends Fit {
  readonly scale: ValueScale;
}

export const flipped = (points: Points): Points => points.map((value) => value && -value);

/**
 * Returns the lines with the points at which they are drawn. Each axis has one stack above zero and one below.
 * @param asShares divides each stack by its sum.
 */
export function placeLines(lines: readonly Line[], asShares = false): Line[] {
  const stacks = new Map<string, Points>();
  const placed = lines.map((line) => {
    const points = line.isMirrored ? flipped(line.points) : line.points;
    if (!line.isStacked) return { line, points, stack: '' };
    const total = points.reduce((sum: number, value) => sum + (value ?? 0), 0);
    const stack = `${line.axis ?? 0} ${total === 0 ? line.isMirrored === true : total < 0}`;
    const below = stacks.get(stack) ?? [];
    const sums = points.map((value, at) => (value === null ? (below[at] ?? null) : (below[at] ?? 0) + value));
    stacks.set(stack, sums);
    return { line, points: sums, stack };
  });
  return placed.map(({ line, points, stack }) => {
    const wholes = asShares ? stacks.get(stack) : undefined;
    const shareOf = (value: number | null, at: number) => value && value / Math.abs(wholes?.[at] || 1);
    return { ...line, points: wholes === undefined ? points : points.map(shareOf) };
  });
}

export function fittedAxes(axes: readonly FittedAxis[], lines: readonly Line[], before: readonly Axis[] = []): Axis[] {
  return axes.map(({ scale, reach = [], ...fit }, at) => {
    const own = lines.filter(({ axis = 0 }) => axis === at);
    const isMirrored = own.some((line) => line.isMirrored);
    const hasZero = isMirrored || own.some((line) => line.isStacked);
    const hasSigns = own.some((line) => !line.isMirrored && line.points.some((value) => (value ?? 0) < 0));
    // A minimum of zero would cut off all mirrored lines.
    const min = isMirrored && fit.min === 0 ? undefined : fit.min;
    const all = { ...fit, min, reach: hasZero ? [0, ...reach] : reach, isMirrored: isMirrored && !hasSigns };
    const points = own.map((line) => line.points);
    return fitAxis(scale, points, all, before[at]);
  });
}

/**
 * The axis of the charts of hosts: zero, the top, and half of it or minus the top.
 * @param below says whether it goes below zero, and whether those labels have a sign.
 */
export function axisFromZero(
  scale: ValueScale,
  lines: readonly Points[],
  below: 'mirrored' | 'signed' | undefined,
  top: number | undefined,
  before: Axis | undefined,
): Axis {
  let highest = 0;
  for (const points of lines)
    for (const value of points) highest = Math.max(highest, below ? Math.abs(value ?? 0) : (value ?? 0)) || highest;
  const high = top ?? nextTop(scale, before?.high ?? 0, highest);
  const marks = (below ? [-high, 0, high] : [0, high / 2, high]).map((value) => ({
    value,
    text: markText(scale, below === 'signed' ? value : Math.abs(value)),
  }));
  return { low: below ? -high : 0, high, marks };
}

/** Figures of the whole range. `rows` has the texts of each line, in the order of the legend. */
export interface LegendFigures {
  readonly titles: readonly string[];
  readonly rows: ReadonlyMap<string, readonly string[]>;
}
