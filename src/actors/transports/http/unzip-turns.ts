// Compressed requests take turns at decompression. Each of many small ones may grow to the limit, and those that wait are still small.
import { limits } from '../../../core/base/limits.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';

export const unzipInTurn = createQueryQueue({
  atOnce: limits.requests.unzipsAtOnce,
  waitingMax: Number.POSITIVE_INFINITY,
});
