// How much of a shard's log is in another store, such as the files of the history. That store tells it by `Shard.release`.
import type { LogIndex, Millis } from '../../../../core/base/ids.ts';

export interface Filing {
  /** The log may remove the entries up to this one. */
  released(): LogIndex;
  /** Rows before this time are in the other store. */
  storedBeforeMs(): Millis;
  /** Like `storedBeforeMs`, but infinite for a broker without a history, which has nothing to wait for. */
  inFilesBeforeMs(): Millis;
  /** True if so much waits to be stored that imports must pause. */
  isBehind(): boolean;
  release(through: LogIndex, beforeMs: Millis, isBehind: boolean): void;
}

/** @param keepsLog if true, entries stay in the log until they are released. */
export function createFiling(keepsLog: boolean): Filing {
  let released: LogIndex = keepsLog ? 0 : Number.POSITIVE_INFINITY;
  let storedBeforeMs: Millis = Number.NEGATIVE_INFINITY;
  let isBehind = false;
  return {
    released: () => released,
    storedBeforeMs: () => storedBeforeMs,
    inFilesBeforeMs: () => (keepsLog ? storedBeforeMs : Number.POSITIVE_INFINITY),
    isBehind: () => isBehind,
    release(through, beforeMs, isBehindNow) {
      released = Math.max(released, through);
      storedBeforeMs = beforeMs;
      isBehind = isBehindNow;
    },
  };
}
