// Turns the cells of a column into one. As in Grafana, only `first` and `last` see empty cells, and only they and the counts see NaN.
import type { Reducer } from '../../../src/core/features/saved-dashboards/units.ts';
import type { Cell } from './frames.ts';

const isGiven = (cell: Cell): boolean => cell !== null && !Number.isNaN(cell);

function ofNumbers(reducer: (numbers: number[], first: number, last: number) => number, otherwise: Cell = null) {
  return (cells: readonly Cell[]): Cell => {
    const numbers = cells.filter((cell): cell is number => typeof cell === 'number' && isGiven(cell));
    return numbers.length === 0 ? otherwise : reducer(numbers, numbers[0] ?? 0, numbers.at(-1) ?? 0);
  };
}

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);
const min = (numbers: number[]) => numbers.reduce((a, b) => Math.min(a, b));
const max = (numbers: number[]) => numbers.reduce((a, b) => Math.max(a, b));

function median(numbers: number[]): number {
  const middle = (numbers.sort((a, b) => a - b).length - 1) / 2;
  return ((numbers[Math.floor(middle)] ?? 0) + (numbers[Math.ceil(middle)] ?? 0)) / 2;
}

/** The growth of a counter. After a reset, it has grown by its new value. */
const growth = (numbers: number[]) =>
  sum(numbers.slice(1).map((value, at) => (value < (numbers[at] ?? 0) ? value : value - (numbers[at] ?? 0))));

const ofFilled = (count: (cells: Cell[]) => number) => (cells: readonly Cell[]) =>
  count(cells.filter((cell) => cell !== null));

const REDUCE: Readonly<Record<Reducer, (cells: readonly Cell[]) => Cell | undefined>> = {
  lastNotNull: (cells) => cells.findLast(isGiven),
  last: (cells) => cells.at(-1),
  firstNotNull: (cells) => cells.find(isGiven),
  first: (cells) => cells[0],
  min: ofNumbers(min),
  max: ofNumbers(max),
  mean: ofNumbers((numbers) => sum(numbers) / numbers.length),
  median: ofNumbers(median),
  sum: ofNumbers(sum, 0),
  count: ofFilled((cells) => cells.length),
  range: ofNumbers((numbers) => max(numbers) - min(numbers)),
  diff: ofNumbers((_, first, last) => last - first),
  delta: ofNumbers(growth, 0),
  changeCount: ofFilled((cells) => cells.filter((cell, at) => at > 0 && cell !== cells[at - 1]).length),
  distinctCount: ofFilled((cells) => new Set(cells).size),
};

/** A reducer of a later release gives no value. */
export const reduce = (cells: readonly Cell[], reducer: string): Cell =>
  Object.hasOwn(REDUCE, reducer) ? (REDUCE[reducer as Reducer](cells) ?? null) : null;
