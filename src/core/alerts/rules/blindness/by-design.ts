// Guesses from the last hour of a metric whether it is meant to come and go. No protocol says so.
import type { Track } from '../../judge/coverage.ts';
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

/** @param witnesses show when the source had reported before the metric's first sample. */
export const originBy = (witnesses: readonly Track[]): Origin =>
  witnesses.some(({ times, failedMs }) => failedMs < Math.max(...times)) ? 'later' : 'with its source';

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
