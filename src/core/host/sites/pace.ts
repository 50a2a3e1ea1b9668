// The usual duration of a route or a check. Slow answers never change it.

export interface Pace {
  answers: number;
  /** A geometric mean, which a cold start hardly moves. */
  usualMs: number;
}

/** A busy hour doubles durations, and nobody notices less than a quarter of a second. */
export const isSlow = ({ answers, usualMs }: Pace, ms: number): boolean =>
  answers >= 3 && ms > Math.max(4 * usualMs, usualMs + 250);

/** @param answersMax about so many of the last answers count. */
export function learnPace(pace: Pace, ms: number, answersMax: number): void {
  pace.answers = Math.min(pace.answers + 1, answersMax);
  pace.usualMs *= (Math.max(1, ms) / pace.usualMs) ** (1 / pace.answers);
}

const timeText = (ms: number): string =>
  ms < 995 ? `${Number(ms.toPrecision(2))} ms` : `${Number((ms / 1_000).toPrecision(2))} s`;

export const slowText = (ms: number, usualMs: number): string => `${timeText(ms)} instead of ${timeText(usualMs)}`;
