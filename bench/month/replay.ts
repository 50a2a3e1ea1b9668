// Makes any number of values from a recorded series. It replays stretches of the recording in random order: a counter's increases, and a
// gauge's values. Each change gets up to 10 % of noise at the series' own resolution, so that no compressor finds a stretch twice.
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { Random } from '../../src/streams/random.ts';
import type { RecordedSeries } from './record.ts';

export interface Pattern {
  readonly series: SeriesDefinition;
  /** The values times `power`. They are whole numbers if the source gave at most nine decimals. */
  readonly scaled: Float64Array;
  readonly power: number;
  /** All scaled values differ by multiples of this; 0 if they are not whole. */
  readonly unit: number;
  readonly isCounter: boolean;
}

const POWERS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
/** The chance that a stretch ends after a sample. */
const JUMP = 0.05;
const NOISE = 0.1;

const commonDivisor = (a: number, b: number): number => (b === 0 ? a : commonDivisor(b, a % b));

const isWhole = (value: number, power: number): boolean =>
  Math.abs(value * power) < 2 ** 52 && Math.abs(Math.round(value * power) / power - value) <= Math.abs(value) * 1e-15;

export function patternOf({ series, values }: RecordedSeries): Pattern {
  const power = POWERS.find((one) => values.every((value) => isWhole(value, one)));
  const scaled = Float64Array.from(values, (value) => (power === undefined ? value : Math.round(value * power)));
  const first = scaled[0] ?? 0;
  const unit = power === undefined ? 0 : scaled.reduce((all, value) => commonDivisor(all, Math.abs(value - first)), 0);
  const neverFalls = values.every((value, at) => value >= (values[at - 1] ?? value));
  // Exporters call many counters untyped.
  const isCounter = neverFalls && (series.kind === 'counter' || new Set(values).size > values.length / 4);
  return { series, scaled, power: power ?? 1, unit, isCounter };
}

/**
 * Returns a function that fills an array with the next values.
 * @param lag the seconds between two samples. The recording must be longer.
 */
export function createReplay(pattern: Pattern, lag: number, random: Random): (into: Float64Array) => void {
  const { scaled, power, unit, isCounter } = pattern;
  const isConstant = scaled.every((one) => one === scaled[0]);
  const state = { place: scaled.length, value: scaled[0] ?? 0 };
  return (into) => {
    if (isConstant) return void into.fill(state.value / power);
    let { place, value } = state;
    for (let at = 0; at < into.length; at++, place += lag) {
      if (place >= scaled.length || random.next() < JUMP) place = random.integer(lag, scaled.length - 1);
      const recorded = scaled[place] ?? 0;
      const change = recorded - (scaled[place - lag] ?? 0);
      const noise = change * NOISE * (2 * random.next() - 1);
      const rounded = unit === 0 ? noise : Math.round(noise / unit) * unit;
      if (isCounter) value += change + rounded;
      else if (change !== 0) value = Math.abs(recorded + rounded);
      into[at] = value / power;
    }
    state.place = place;
    state.value = value;
  };
}
