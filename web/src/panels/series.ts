// The columns of numbers that a chart or a heat map draws, with a point for each step.
import type { Points } from '../store/points.ts';
import { isFinite } from './figures.ts';
import type { Cell, Frame } from './frames.ts';
import { type Field, fieldsOf } from './look.ts';
import type { PanelSettings } from './panel-spec.ts';
import type { Grid } from './results.ts';

export interface Series {
  /** No other series of the panel has it. */
  readonly name: string;
  readonly field: Field;
  readonly points: Points;
  /** One for each step of its query, which may be longer than that of the points. */
  readonly values: Points;
}

export const timesOf = ({ start, end, step }: Grid): number[] =>
  Array.from({ length: Math.round((end - start) / (step || 1)) + 1 }, (_, at) => start + at * step);

/** True for a table whose rows are of several series. A line through them would mix these. */
export function repeatsTime(frame: Frame): boolean {
  const times = frame.find(({ type }) => type === 'time')?.cells ?? [];
  return new Set(times).size < times.length;
}

/** A value lasts for `step` seconds, which may be several points of the grid. */
function pointsOf(cells: readonly Cell[], times: readonly Cell[], grid: Grid, step: number): Points {
  const placeOf = (time: number) => Math.max(0, Math.round((time - grid.start) / (grid.step || 1)));
  const points = new Array<number | null>(placeOf(grid.end) + 1).fill(null);
  cells.forEach((cell, row) => {
    if (isFinite(cell)) points.fill(cell, placeOf(Number(times[row])), placeOf(Number(times[row]) + (step || 1)));
  });
  return points;
}

/** The grid of the same range with longer steps, of which these times are some. */
function inSteps({ start, end }: Grid, step: number, [first]: readonly Cell[]): Grid {
  const stepAt = (time: number) => Number(first) + Math.floor((time - Number(first)) / step) * step;
  return { start: stepAt(start), end: stepAt(end), step };
}

/** Leaves out the frames that repeat a time. */
export function seriesOf(frames: readonly Frame[], panel: PanelSettings, grid: Grid): Series[] {
  const taken = new Map<string, number>();
  return frames.flatMap((frame) => {
    if (repeatsTime(frame)) return [];
    const fields = fieldsOf(frame, panel);
    const times = fields.find(({ type }) => type === 'time')?.cells ?? [];
    return fields
      .filter(({ type }) => type === 'number' && times.length > 0)
      .map((field) => {
        const step = Math.max(field.result.step ?? 0, grid.step);
        const points = pointsOf(field.cells, times, grid, step);
        const values = step > grid.step ? pointsOf(field.cells, times, inSteps(grid, step, times), step) : points;
        const count = (taken.get(field.title) ?? 0) + 1;
        taken.set(field.title, count);
        return { name: count === 1 ? field.title : `${field.title} (${count})`, field, points, values };
      });
  });
}
