// The states of series over time, as state-bands.tsx draws them.
import { cached } from '../../../src/core/base/cached.ts';
import type { Tone } from '../panels/look.ts';

export interface State {
  readonly text: string;
  readonly fill: Tone | `shade-${number}`;
  /** One of its values, which orders the states. */
  readonly value: number;
}

/** Times are in seconds since 1970. */
export interface Period {
  /** Null while the series has no value, unless a mapping names that. */
  readonly state: State | null;
  readonly from: number;
  to: number;
}

export interface Band {
  readonly name: string;
  readonly periods: readonly Period[];
}

/** The fills that occur, each with its states, or with the lowest and the highest of many. */
export function keyOf(bands: readonly Band[]): Omit<State, 'value'>[] {
  const states = bands.flatMap(({ periods }) => periods.flatMap(({ state }) => state ?? []));
  const fills = new Map<State['fill'], Set<string>>();
  for (const { fill, text } of states.sort((a, b) => a.value - b.value)) cached(fills, fill, () => new Set()).add(text);
  return [...fills].map(([fill, [...texts]]) => ({
    fill,
    text: texts.length > 3 ? `${texts[0]} to ${texts.at(-1)}` : texts.join(', '),
  }));
}
