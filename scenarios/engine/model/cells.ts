// Compares an answer with that of the model. Both are lists of cells: a name, such as a series and a time, and a number.
import type { Millis } from '../../../src/core/base/ids.ts';

/** A function stands for a cell that the model cannot know exactly. It tells whether a value is possible; undefined is no value. */
export type Expected = number | ((value: number | undefined) => boolean);

export const UNKNOWN = (): boolean => true;

/** The cells by the name of their series, and then by time or by another name. */
export class Cells<T> {
  readonly series = new Map<string, Map<Millis | string, T>>();
  /** The first series or cell that was added twice. */
  twice: string | null = null;

  /** Adds a series with its cells. */
  add(name: string, cells: Iterable<readonly [Millis | string, T]>): this {
    if (this.series.has(name)) this.twice ??= name;
    for (const [place, value] of cells) this.set(name, place, value);
    return this;
  }

  set(name: string, place: Millis | string, value: T): void {
    const cells = this.series.get(name) ?? new Map<Millis | string, T>();
    if (cells.has(place)) this.twice ??= cellText(name, place);
    this.series.set(name, cells.set(place, value));
  }
}

export interface Comparison {
  /** The numbers that were equal, and the cells that the model could not know. */
  readonly compared: number;
  readonly unknown: number;
  /** The first difference; null if there is none. */
  readonly wrong: string | null;
}

const cellText = (name: string, place: Millis | string): string =>
  typeof place === 'string' ? `${name}, ${place}` : `${name} at ${new Date(place).toISOString()}`;

/** Sums may be added up in any order. */
const ROUNDING = 1e-9;

/** @param tolerance the allowed difference, as a share of the value. */
export function compare(expected: Cells<Expected>, got: Cells<number>, tolerance = ROUNDING): Comparison {
  const differences = got.twice === null ? [] : [`${got.twice} comes twice`];
  let [compared, unknown] = [0, 0];
  const isNear = (one: number, other: number) =>
    Object.is(one, other) || Math.abs(one - other) <= tolerance * Math.abs(one) + ROUNDING;
  for (const [name, cells] of expected.series)
    for (const [place, wanted] of cells) {
      const value = got.series.get(name)?.get(place);
      const isExact = typeof wanted === 'number';
      if (isExact ? value === undefined || !isNear(wanted, value) : !wanted(value))
        differences.push(
          `${cellText(name, place)} is ${value ?? 'missing'}, but ${isExact ? `the model has ${wanted}` : 'another value was sent'}`,
        );
      else if (isExact) compared++;
      else unknown++;
    }
  for (const [name, cells] of got.series)
    for (const [place, value] of cells)
      if (expected.series.get(name)?.has(place) !== true)
        differences.push(`${cellText(name, place)} is ${value}, but the model has nothing`);
  const more = differences.length > 1 ? ` (and ${differences.length - 1} more)` : '';
  return { compared, unknown, wrong: differences.length === 0 ? null : `${differences[0]}${more}` };
}
