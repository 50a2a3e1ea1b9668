// A flow is a continuous activity with a changing rate, such as work or network traffic. Its total up to any time is given by a formula. So no
// state is needed between two samples, and counters always match the rates.
import type { Random } from '../../../streams/random.ts';

/** The total from 1970 until the given second. Never decreases. */
export type Flow = (seconds: number) => number;

export interface FlowShape {
  /** The mean rate without bursts. */
  readonly mean: number;
  /** The amplitudes of the daily wave, of shorter waves, and of the noise in each second, as parts of the mean. Their sum is at most 1. */
  readonly daily: number;
  readonly wander: number;
  readonly jitter: number;
  /** The extra rate during a burst. */
  readonly burst: number;
  /** Seconds from midnight UTC to the day's busiest hour. */
  readonly peakAt: number;
}

const DAY = 86_400;
const TURN = 2 * Math.PI;
/** The waves that `wander` consists of, in seconds. No period is a multiple of another, so the sum does not visibly repeat. */
const WANDER = [
  { period: 23, part: 0.15 },
  { period: 71, part: 0.25 },
  { period: 197, part: 0.3 },
  { period: 613, part: 0.2 },
  { period: 1_871, part: 0.1 },
];
/** Bursts of `lasts` seconds, once every `every` seconds. Each has its part of the burst's height. */
const BURSTS = [
  { every: 47, lasts: 3, part: 0.35 },
  { every: 311, lasts: 40, part: 0.4 },
  { every: 1_800, lasts: 240, part: 0.25 },
];

export function createFlow(random: Random, shape: FlowShape): Flow {
  const { mean, daily, wander, jitter, burst, peakAt } = shape;
  const waves = [
    { period: DAY, size: daily, phase: 0.25 - peakAt / DAY },
    ...WANDER.map(({ period, part }) => ({ period, size: wander * part, phase: random.next() })),
  ].map(({ period, size, phase }) => ({
    speed: TURN / period,
    size: (mean * size * period) / TURN,
    phase: TURN * phase,
  }));
  const bursts = BURSTS.map((train) => ({ ...train, offset: random.integer(0, train.every) }));
  const seed = random.integer(0, 0x7fffffff);
  return (seconds) => {
    let total = mean * seconds + mean * jitter * noise(seed, seconds);
    // The rate follows a sine, so the total follows the negative cosine.
    for (const { speed, size, phase } of waves) total -= size * Math.cos(speed * seconds + phase);
    for (const { every, lasts, part, offset } of bursts) {
      const since = seconds + offset;
      total += burst * part * (Math.floor(since / every) * lasts + Math.min(since % every, lasts));
    }
    return total;
  };
}

/** A number in [0, 1) that depends only on the second. */
function noise(seed: number, seconds: number): number {
  let hash = Math.imul(Math.floor(seconds) ^ seed, 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
}
