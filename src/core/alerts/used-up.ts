// Some built-in rules watch the used share of a limit. Their `for` keeps a short peak quiet. But once nothing is left, work is refused now,
// so the same alert fires sooner.
import type { Millis } from '../ids.ts';

export const USED_UP_MS: Millis = 15_000;
