// Credit-based flow control: a producer may send as many messages as its consumer has granted, so the consumer is never overrun and
// no unbounded buffer builds up between them.
import { assert } from '../core/base/assert.ts';

export interface Credits {
  /** Takes `count` credits, or none and returns false. */
  take(count?: number): boolean;
  /** Adds `count` credits, up to `max`. */
  grant(count: number): void;
}

export function createCredits({ initial, max }: { readonly initial: number; readonly max: number }): Credits {
  assert(initial >= 0 && initial <= max, 'initial credits must be between 0 and max');
  let available = initial;
  return {
    take(count = 1) {
      if (available < count) return false;
      available -= count;
      return true;
    },
    grant(count) {
      assert(count >= 0, 'a grant cannot be negative');
      available = Math.min(max, available + count);
    },
  };
}
