import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';

/** The factor for the timeout of a query from `startMs` on: more than 1 if the query is likely to read files. */
export const timeoutFactorFor = (startMs: Millis | null, now: Millis): number =>
  startMs !== null && now - startMs > limits.history.longMs ? limits.history.timeoutFactor : 1;
