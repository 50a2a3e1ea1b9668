// The columns of numbers that a chart or a heat map draws, with a point for each step.
import type { Points } from '../store/points.ts';
import { isFinite } from './figures.ts';
import type { Frame } from './frames.ts';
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

/** Leaves out the frames that repeat a time. */
export function seriesOf(frames: readonly Frame[], panel: PanelSettings, grid: Grid): Series[] {
  const { length } = timesOf(grid);
  const taken = new Map<string, number>();
  return frames.flatMap((frame) => {
    if (repeatsTime(frame)) return [];
    const fields = fieldsOf(frame, panel);
    const times = fields.find(({ type }) => type === 'time')?.cells ?? [];
    return fields
      .filter(({ type }) => type === 'number' && times.length > 0)
      .map((field) => {
        const points = new Array<number | null>(length).fill(null);
        const placeOf = (time: number) => Math.max(-1, Math.round((time - grid.start) / (grid.step || 1)));
        // The value of a longer step fills all the points of that step.
        const step = Math.max(field.result.step ?? 0, grid.step || 1);
        field.cells.forEach((cell, row) => {
          const time = Number(times[row]);
          if (isFinite(cell)) points.fill(cell, placeOf(time - step) + 1, placeOf(time) + 1);
        });
        const last = Number(times.at(-1)) + Math.floor((grid.end - Number(times.at(-1))) / step) * step;
        const own = timesOf({ start: last - Math.floor((last - grid.start) / step) * step, end: last, step });
        const values = step > (grid.step || 1) ? own.map((time) => points[placeOf(time)] ?? null) : points;
        const count = (taken.get(field.title) ?? 0) + 1;
        taken.set(field.title, count);
        return { name: count === 1 ? field.title : `${field.title} (${count})`, field, points, values };
      });
  });
}
