// The model's `rate` of a group in one step, as docs/protocol.md defines it.
import type { Millis } from '../../../src/core/base/ids.ts';

/** A series that has at least two samples, counting its last one before the step. */
export interface Grown {
  readonly times: readonly Millis[];
  readonly grown: number;
  /** The time of its first sample after the step. */
  readonly nextMs: Millis | undefined;
}

interface Query {
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: one step for the whole range. */
  readonly stepMs: Millis;
}

const SLACK_INTERVALS = 1.1;
const LATE_MS = 5_000;
const PAUSE_MS = 300_000;

export function rateOf(series: readonly Grown[], { startMs, endMs, stepMs }: Query): number {
  const newestMs = Math.max(...series.map(({ times }) => times.at(-1) ?? 0));
  const beginMs = stepMs === 0 ? startMs : Math.floor(newestMs / stepMs) * stepMs;
  const isLast = stepMs === 0 || beginMs + stepMs > endMs;
  const firstMs = Math.max(startMs, beginMs);
  const lastMs = isLast ? endMs : beginMs + stepMs - 1;
  const endOf = ({ times, nextMs = Number.POSITIVE_INFINITY }: Grown) =>
    nextMs - (times.at(-1) ?? 0) <= PAUSE_MS ? lastMs : (times.at(-1) ?? 0);
  const lives = series.map((one) => {
    const { times, grown } = one;
    const from = times[0] ?? 0;
    const spanMs = (times.at(-1) ?? 0) - from;
    const early = SLACK_INTERVALS * (spanMs / (times.length - 1));
    const late = early + (isLast ? LATE_MS : 0);
    const life = { rate: grown / (spanMs / 1000), early, late };
    return from - firstMs <= early && lastMs - endOf(one) <= late
      ? { ...life, from: firstMs - 1, to: Math.max(...series.map(endOf)) }
      : { ...life, from: Math.max(from, firstMs - 1), to: endOf(one) };
  });
  const isCovered = (time: Millis) => lives.some(({ from, to }) => from < time && time < to);
  // The periods in which some series reported begin and end at these times.
  const begins = [...new Set(lives.map(({ from }) => from))].filter((time) => !isCovered(time));
  const ends = [...new Set(lives.map(({ to }) => to))].filter((time) => !isCovered(time));
  const total = (numbers: readonly number[]) => numbers.reduce((sum, number) => sum + number, 0);
  const growths = lives.map(({ from, to, early, late, rate }) => {
    const begin = Math.max(...begins.filter((time) => time <= from));
    const end = Math.min(...ends.filter((time) => time >= to));
    return rate * ((end - to <= late ? end : to) - (from - begin <= early ? begin : from));
  });
  return total(growths) / (total(ends.map((time) => time - firstMs)) - total(begins.map((time) => time - firstMs)));
}
