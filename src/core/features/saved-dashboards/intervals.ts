// The durations of steps, as Grafana reads and rounds them.
const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

const ROUND = [
  ...[1, MINUTE].flatMap((unit) => [1, 2, 5, 10, 15, 20, 30].map((count) => count * unit)),
  ...[1, 2, 3, 6, 12].map((count) => count * HOUR),
];
/** The long durations, each with the length from which it is chosen. */
const LONG = [
  [YEAR, 42 * DAY],
  [30 * DAY, 21 * DAY],
  [7 * DAY, 7 * DAY],
  [DAY, DAY],
] as const;

/** Returns a round duration near the given one. */
export function roundSeconds(seconds: number): number {
  const distance = (round: number): number => Math.abs(round - seconds);
  const nearest = ROUND.reduce((best, round) => (distance(round) <= distance(best) ? round : best));
  return LONG.find(([, from]) => seconds >= from)?.[0] ?? nearest;
}

export function inWholeUnit(seconds: number): number {
  const unit = [YEAR, DAY, HOUR, MINUTE, 1].find((length) => seconds >= length);
  return unit === undefined ? seconds : Math.floor(seconds / unit) * unit;
}

const UNITS: Readonly<Record<string, number>> = {
  ms: 0.001,
  s: 1,
  m: MINUTE,
  h: HOUR,
  d: DAY,
  w: 7 * DAY,
  M: 30 * DAY,
  y: YEAR,
};

/** Reads a duration, which may also be `>10s`, a number of seconds, `1M` or `1y`. Returns null for any other text. */
export function stepSecondsOf(written: string): number | null {
  let seconds = 0;
  const rest = written
    .replace(/[<>\s]/g, '')
    .replace(/(\d{1,12}(?:\.\d{1,12})?)(ms|[smhdwMy]|$)/g, (_, count: string, unit: string) => {
      seconds += Number(count) * (UNITS[unit] ?? 1);
      return '';
    });
  return rest === '' ? seconds : null;
}
