// The model's `rate` of a group in one step, as docs/protocol.md defines it.
import type { Millis } from '../../../src/core/base/ids.ts';

/** A series that has at least two samples, counting its last one before the step. */
export interface Grown {
  readonly times: readonly Millis[];
  /** The growth from one of these samples to a later one, by their positions. */
  readonly growth: (from: number, to: number) => number;
  /** The times of its samples after the step. The first one is enough if the series has no `isLongGap`. */
  readonly later: readonly Millis[];
}

/** The part of a series in a step that has no pause. */
interface Part {
  readonly times: readonly Millis[];
  readonly grown: number;
  readonly resumes: boolean;
  readonly goesOn: boolean;
}

interface Query {
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: one step for the whole range. */
  readonly stepMs: Millis;
}

const SLACK_INTERVALS = 1.1;
const LATE_MS = 5_000;
const MINUTE_MS = 60_000;
const PAUSE_INTERVALS = 2.5;
const BRIDGED_MAX_MS = 300_000;

export const isLongGap = (gapMs: Millis): boolean => gapMs > MINUTE_MS;

function partsOf({ times, growth, later }: Grown): Part[] {
  const all = [...times, ...later];
  const timeAt = (at: number) => all[at] ?? Number.POSITIVE_INFINITY;
  const gapBefore = (at: number) => timeAt(at) - timeAt(at - 1);
  function intervalFrom(at: number): Millis {
    const minute = Math.floor(timeAt(at) / MINUTE_MS);
    const others = all.slice(at + 1).filter((time) => Math.floor(time / MINUTE_MS) === minute).length;
    return others === 0 ? gapBefore(at + 1) : (timeAt(at + others) - timeAt(at)) / others;
  }
  const followsPause = (at: number) => isLongGap(gapBefore(at)) && gapBefore(at) > PAUSE_INTERVALS * intervalFrom(at);
  const begins = [...times.keys()].filter((at) => at === 0 || followsPause(at));
  return begins.flatMap((from, n) => {
    const to = begins[n + 1] ?? times.length;
    if (to - from < 2) return [];
    const goesOn = gapBefore(to) <= BRIDGED_MAX_MS && !followsPause(to);
    return { times: times.slice(from, to), grown: growth(from, to - 1), resumes: from > 0, goesOn };
  });
}

export function rateOf(whole: readonly Grown[], { startMs, endMs, stepMs }: Query): number {
  const series = whole.flatMap(partsOf);
  if (series.length === 0) return Number.NaN;
  const newestMs = Math.max(...series.map(({ times }) => times.at(-1) ?? 0));
  const beginMs = stepMs === 0 ? startMs : Math.floor(newestMs / stepMs) * stepMs;
  const isLast = stepMs === 0 || beginMs + stepMs > endMs;
  const firstMs = Math.max(startMs, beginMs);
  const lastMs = isLast ? endMs : beginMs + stepMs - 1;
  const endOf = ({ times, goesOn }: Part) => (goesOn ? lastMs : (times.at(-1) ?? 0));
  const lives = series.map((one) => {
    const { times, grown } = one;
    const from = times[0] ?? 0;
    const spanMs = (times.at(-1) ?? 0) - from;
    const early = SLACK_INTERVALS * (spanMs / (times.length - 1));
    const late = early + (isLast ? LATE_MS : 0);
    const life = { rate: grown / (spanMs / 1000), early, late };
    return !one.resumes && from - firstMs <= early && lastMs - endOf(one) <= late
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
