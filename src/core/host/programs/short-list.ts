// The few things that get series of their own, out of many. Each change of the list is a new schema, so it changes rarely: a thing enters at
// once, but leaves only after five quiet minutes, together with the others that have been quiet.
import type { Millis } from '../../base/ids.ts';

export interface Candidate {
  readonly key: string;
  /** Decides who stays if the list is full. */
  readonly weight: number;
}

interface Entry {
  readonly busyAt: Millis;
  /** Its highest recent weight, as of `busyAt`. */
  readonly weight: number;
}

const ROUND_MS = 5 * 60_000;
/** In a full list, a thing that has been quiet for this time makes room. */
const QUIET_MS = 30_000;
const WEIGHT_HALF_LIFE_MS = 60_000;
/** A busy thing makes room only for one with this many times its weight. Otherwise equals would take turns. */
const OVERTAKE = 1.5;

const weightAt = (now: Millis, { busyAt, weight }: Entry): number =>
  weight * 0.5 ** ((now - busyAt) / WEIGHT_HALF_LIFE_MS);

export class ShortList {
  readonly #max: number;
  readonly #entries = new Map<string, Entry>();
  #roundAt = Number.NEGATIVE_INFINITY;
  /** Sorted. */
  keys: readonly string[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  /** True if the quiet things leave in an update at this time. */
  isRound(now: Millis): boolean {
    return now - this.#roundAt >= ROUND_MS;
  }

  /** @param busy the things that deserve a place now. @param exists is false for a thing that has ended. */
  update(now: Millis, busy: readonly Candidate[], exists: (key: string) => boolean = () => true): void {
    const entries = this.#entries;
    const newcomers: Candidate[] = [];
    for (const candidate of busy) {
      const entry = entries.get(candidate.key);
      if (entry === undefined) newcomers.push(candidate);
      else entries.set(candidate.key, { busyAt: now, weight: Math.max(candidate.weight, weightAt(now, entry)) });
    }
    if (this.isRound(now)) {
      this.#roundAt = now;
      for (const [key, { busyAt }] of entries) if (now - busyAt > ROUND_MS) entries.delete(key);
    } else if (newcomers.length === 0) return;
    for (const { key, weight } of newcomers.sort((a, b) => b.weight - a.weight)) {
      if (entries.size >= this.#max && !this.#makeRoom(now, weight, exists)) break;
      entries.set(key, { busyAt: now, weight });
    }
    this.keys = [...entries.keys()].sort();
  }

  #makeRoom(now: Millis, weight: number, exists: (key: string) => boolean): boolean {
    const lightestFirst = [...this.#entries].sort(([, a], [, b]) => weightAt(now, a) - weightAt(now, b));
    const leaving = lightestFirst.find(
      ([, entry]) => now - entry.busyAt >= QUIET_MS || weight > OVERTAKE * weightAt(now, entry),
    );
    if (leaving === undefined) return false;
    // Otherwise a row of short, heavy jobs would push out all that lasts.
    const [key] = lightestFirst.find(([each]) => !exists(each)) ?? leaving;
    return this.#entries.delete(key);
  }
}
