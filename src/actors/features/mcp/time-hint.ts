// Models often guess the date. If an answer is empty because of its time, the hint says so, or the model would try other names.
import type { Millis } from '../../../core/base/ids.ts';
import { HOUR_MS, MINUTE_MS } from '../../../core/base/text/units.ts';

/** True if there are any samples in a range. */
export type SamplesTest = (startMs: Millis, endMs: Millis) => Promise<boolean>;

const ADVICE = 'See "now", and use a time such as -15m.';

/** Returns null if the time is not the cause. @param query has its times in RFC 3339. */
export async function timeHint(query: URLSearchParams, now: Millis, hasSamples: SamplesTest): Promise<string | null> {
  const end = query.get('time') ?? query.get('end');
  const endMs = end === null ? now : Date.parse(end);
  const startMs = query.has('start') ? Date.parse(query.get('start') ?? '') : endMs;
  if (startMs > now + MINUTE_MS) return `This time lies in the future. ${ADVICE}`;
  if (endMs > now - MINUTE_MS) return null;
  // The short range comes first, because it is cheap, and usually has samples.
  if (await hasSamples(Math.max(0, startMs - HOUR_MS), endMs)) return null;
  if (await hasSamples(0, endMs)) return 'vedette has no samples of any series at this time, only earlier ones.';
  return `This time lies before all data that vedette keeps. ${ADVICE}`;
}
