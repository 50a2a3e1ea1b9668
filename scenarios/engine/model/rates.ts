// The model's `rate` of a group in one step, as docs/protocol.md defines it.
import type { Millis } from '../../../src/core/base/ids.ts';

/** A series that has at least two samples, counting its last one before the step. */
export interface Grown {
  readonly times: readonly Millis[];
  readonly grown: number;
}

interface Query {
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: one step for the whole range. */
  readonly stepMs: Millis;
}

const SLACK_INTERVALS = 1.1;
const LATE_MS = 5_000;

export function rateOf(series: readonly Grown[], { startMs, endMs, stepMs }: Query): number {
  const newestMs = Math.max(...series.map(({ times }) => times.at(-1) ?? 0));
  const beginMs = stepMs === 0 ? startMs : Math.floor(newestMs / stepMs) * stepMs;
  const isLast = stepMs === 0 || beginMs + stepMs > endMs;
  const firstMs = Math.max(startMs, beginMs);
  const lastMs = isLast ? endMs : beginMs + stepMs - 1;
  const lives = series.map(({ times, grown }) => {
    const from = times[0] ?? 0;
    const to = times.at(-1) ?? 0;
    const early = SLACK_INTERVALS * ((to - from) / (times.length - 1));
    const late = early + (isLast ? LATE_MS : 0);
    const life = { rate: grown / ((to - from) / 1000), early, late };
    const fillsStep = from - firstMs <= early && lastMs - to <= late;
    return fillsStep
      ? { ...life, from: firstMs - 1, to: newestMs }
      : { ...life, from: Math.max(from, firstMs - 1), to };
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
