// The `humanize` functions of Prometheus's templates. They show four significant digits.
import { floatText } from './format.ts';

const short = (value: number): string => floatText(value, 'g', 4);

function shrunk(value: number, step: number, prefixes: readonly string[]): string {
  let [rest, at] = [value, -1];
  for (; at < prefixes.length - 1 && Math.abs(rest) >= step; at++) rest /= step;
  return short(rest) + (prefixes[at] ?? '');
}

const SMALL = 'munpfazy';
const LARGE = ['k', 'M', 'G', 'T', 'P', 'E', 'Z', 'Y'];

function grown(value: number): string {
  let [rest, at] = [value, -1];
  for (; at < SMALL.length - 1 && rest !== 0 && Math.abs(rest) < 1; at++) rest *= 1000;
  return short(rest) + (SMALL[at] ?? '');
}

function duration(seconds: number): string {
  if (Math.abs(seconds) < 60) return `${grown(seconds)}s`;
  const whole = Math.floor(Math.abs(seconds));
  const counts = [whole / 86_400, (whole / 3_600) % 24, (whole / 60) % 60, whole % 60].map(Math.floor);
  const parts = counts.map((count, at) => `${count}${'dhms'[at]}`).slice(counts.findIndex((count) => count > 0));
  return (seconds < 0 ? '-' : '') + parts.join(' ');
}

function timestamp(seconds: number): string {
  const date = new Date(Math.trunc((seconds * 1e9) / 1e6));
  if (Number.isNaN(date.getTime())) return short(seconds);
  return date
    .toISOString()
    .replace('T', ' ')
    .replace(/\.?0*Z$/, ' +0000 UTC');
}

const ifFinite = (text: (value: number) => string) => (value: number) =>
  Number.isFinite(value) ? text(value) : short(value);

export const HUMANIZERS: Readonly<Record<string, (value: number) => string>> = {
  humanize: ifFinite((value) => (Math.abs(value) < 1 ? grown(value) : shrunk(value, 1000, LARGE))),
  humanize1024: ifFinite((value) =>
    shrunk(
      value,
      1024,
      LARGE.map((prefix) => `${prefix}i`),
    ),
  ),
  humanizeDuration: ifFinite(duration),
  humanizePercentage: (value) => `${short(value * 100)}%`,
  humanizeTimestamp: ifFinite(timestamp),
};
