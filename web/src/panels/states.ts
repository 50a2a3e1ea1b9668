// Turns series into bands of states. A state is the text of a mapping, else the range of the thresholds, else the value.
import { cached } from '../../../src/core/base/cached.ts';
import type { Band, Period, State } from '../charts/bands.ts';
import { show } from './look.ts';
import { reduce } from './reduce.ts';
import type { Grid } from './results.ts';
import type { Series } from './series.ts';

/** A state without a tone has one of these shades, by its value. */
const SHADES = 5;

export function bandsOf(series: readonly Series[], { start, step }: Grid): Band[] {
  const values = series.flatMap(({ points }) => points);
  const lowest = Math.min(0, Number(reduce(values, 'min')));
  const spread = Number(reduce(values, 'max')) - lowest || 1;
  return series.map(({ name, field, points }) => {
    const states = new Map<number | null, State | null>();
    function stateOf(value: number | null): State | null {
      const { text, tone, why } = show(field, value);
      const isMapped = text !== field.scale.format(value);
      if (value === null && !isMapped && tone === undefined) return null;
      const shade = Math.round(((SHADES - 1) * ((value ?? lowest) - lowest)) / spread);
      return { text: (!isMapped && why) || text, fill: tone ?? `shade-${shade}`, value: value ?? lowest };
    }
    const periods: Period[] = [];
    points.forEach((value, at) => {
      const state = cached(states, value, () => stateOf(value));
      const from = start + at * step;
      const last = periods.at(-1);
      if (last !== undefined && last.state?.text === state?.text) last.to = from + step;
      else periods.push({ state, from, to: from + step });
    });
    return { name, periods };
  });
}
