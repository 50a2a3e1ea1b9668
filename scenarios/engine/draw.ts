import { present } from '../../src/core/base/assert.ts';
import type { Random } from '../../src/streams/random.ts';

/** One of the items, each with the same chance. */
export const pick = <const T>(random: Random, items: readonly T[]): T =>
  present(items[random.integer(0, items.length - 1)], 'there is an item to pick');
