import type { Millis } from '../../core/base/ids.ts';
import type { Clock } from './clock.ts';

export const sleep = (clock: Clock, ms: Millis): Promise<void> =>
  new Promise((resolve) => void clock.after(ms, resolve));
