// Guesses from the last hour of a metric whether it is meant to come and go. No protocol says so.
import type { Millis } from '../../ids.ts';
import type { Track } from '../coverage.ts';
import type { Need } from './needs.ts';

/** `later`: its sources had reported without it. `unknown`: it is older than the time that was looked at. */
export type Origin = 'with its source' | 'later' | 'unknown';

export interface Past {
  readonly origin: Origin;
  readonly lowest: number;
  readonly highest: number;
}

const COUNTER = /_(?:total|count|sum|bucket)$/;
const TROUBLE = /err|fail|exception|panic|timeout|drop|reject|refus|retr/i;

/** @param witnesses show when the source of the track has reported. @param fromMs the start of the time that the tracks cover. */
export function originOf({ times, stepMs }: Track, witnesses: readonly Track[], fromMs: Millis): Origin {
  const firstMs = times[0] ?? fromMs;
  // The first step has the newest sample before it. One earlier report may be a scrape that has failed.
  const earlier = (witness: Track) => witness.times.filter((time) => time >= fromMs && time < firstMs).length;
  if (witnesses.some((witness) => earlier(witness) > Number(witness.failedMs > fromMs))) return 'later';
  return firstMs > fromMs + stepMs ? 'with its source' : 'unknown';
}

export function isAbsentByDesign({ metric, breaches }: Need, { origin, lowest, highest }: Past): boolean {
  // It has a way to say that all is well, and need not vanish for that.
  if (lowest <= 0) return false;
  const wasAlwaysWrong = breaches !== null && breaches(lowest) && breaches(highest);
  // A rule such as `failed_backup > 0` asks only whether there is a series.
  if (wasAlwaysWrong && breaches(1)) return true;
  // Client libraries create a counter with labels when they first count. So it is gone after each restart.
  if (COUNTER.test(metric)) return origin === 'later' || (origin === 'unknown' && TROUBLE.test(metric));
  const isFlag = lowest === 1 && highest === 1;
  return origin === 'later' && (wasAlwaysWrong || isFlag);
}
