// Some built-in rules watch the used share of a limit. Their `for` keeps a short peak quiet. But once nothing is left, work is refused now,
// so the same alert fires sooner.
import type { Millis } from '../ids.ts';
import type { Rule } from './rule.ts';

export const USED_UP_MS: Millis = 15_000;

/** The share from which nothing is left. Counts of files, tasks and ports waver just below their limits. */
export const USED_UP_FROM: ReadonlyMap<string, number> = new Map([
  ['disk-full', 0.999],
  ['inodes-full', 0.999],
  ['conntrack-full', 0.98],
  ['file-handles-full', 0.98],
  ['unit-memory-full', 0.99],
  ['program-files-full', 0.97],
  ['program-tasks-full', 0.97],
  ['host-tasks-full', 0.97],
  ['local-ports-full', 0.97],
  ['kernel-table-full', 0.97],
  ['postgresql-connections-full', 1],
]);

/** A user who has changed `for` or the metric gets what they asked for. @param usual the built-in rule. */
export function isUsedUp(rule: Rule, usual: Rule | undefined, value: number): boolean {
  const isUsual = rule.forMs === usual?.forMs && rule.metric === usual.metric && rule.when === usual.when;
  return isUsual && value >= (USED_UP_FROM.get(rule.name) ?? Number.NaN);
}
