// The figures of a number, a gauge, a bar gauge or a pie: one for each series or column, or one for each row of a table.
import type { Cell, Frame } from './frames.ts';
import { type Field, fieldsOf, patternOf, type Shown, show } from './look.ts';
import type { PanelSettings } from './panel-spec.ts';
import { reduce } from './reduce.ts';

export interface Figure extends Shown {
  readonly name: string;
  readonly value: Cell;
  readonly field: Field;
}

export function figuresOf(frames: readonly Frame[], panel: PanelSettings): Figure[] {
  return frames.flatMap((frame) => {
    const all = fieldsOf(frame, panel);
    const naming = ['text', 'time', 'number']
      .flatMap((type) => all.filter((one) => one.type === type))
      .find(({ title, type }) => (type !== 'number' || panel.namedBy !== '') && patternOf(panel.namedBy).test(title));
    const chosen = all
      .filter((one) => one !== naming)
      .filter(({ title, type, result }) =>
        panel.columns
          ? patternOf(panel.columns).test(title)
          : type === 'number' || (type === 'text' && result.type === 'string'),
      );
    const nameOf = (field: Field, row: number): string => {
      // The only time of an instant query says nothing.
      if (naming !== undefined && (naming.type !== 'time' || naming.cells.length > 1))
        return [
          show(naming, naming.cells[row] ?? null).text,
          ...(chosen.length > 1 || frames.length > 1 ? [field.title] : []),
        ].join(' ');
      const labels = all.filter((one) => one !== field && one.type === 'text').map((one) => one.cells[row] ?? '');
      const parts = field.look.displayName ? [] : labels.filter(Boolean);
      return [...parts, ...(parts.length === 0 || chosen.length > 1 ? [field.title] : [])].join(' ');
    };
    return chosen.flatMap((field) => {
      const figure = (name: string, value: Cell): Figure => {
        const { text, ...shown } = show(field, value);
        const [prefix = '', suffix = ''] = value === null ? [] : [panel.prefix, panel.suffix];
        return { name, value, field, ...shown, text: prefix + text + suffix };
      };
      if (panel.eachRow) return field.cells.map((cell, row) => figure(nameOf(field, row), cell));
      return field.cells.length === 0 ? [] : figure(field.title, reduce(field.cells, panel.reduce ?? 'last'));
    });
  });
}

export const isFinite = (cell: Cell | undefined): cell is number => Number.isFinite(cell);

const WHOLES = new Map([
  ['1', 1],
  ['percentunit', 1],
  ['%', 100],
  ['percent', 100],
]);

/**
 * Returns the place of a value on the gauge of a figure, from 0 to 1. Without a minimum and a maximum, a gauge reaches from zero to 100 %, or
 * to the highest value of the panel.
 */
export function gaugeOf(figures: readonly Figure[]): (figure: Figure, value: Cell | undefined) => number {
  const values = [...new Set(figures.map(({ field }) => field))].flatMap(({ cells }) => cells);
  const all = [0, ...values, ...figures.map(({ value }) => value)];
  const [lowest, highest] = ['min', 'max'].map((end) => Number(reduce(all.filter(isFinite), end)));
  return ({ field: { look, unit } }, value) => {
    const [min = 0, max = 0] = [look.min ?? lowest, look.max ?? WHOLES.get(unit) ?? highest];
    return typeof value === 'number' && max > min ? Math.min(1, Math.max(0, (value - min) / (max - min))) || 0 : 0;
  };
}
