// Compares a value with the thresholds of a rule.
import type { Rule } from '../rules/rule.ts';

/** `breached`: beyond `threshold`. `near`: beyond `recover` only, which neither begins nor ends an alert. */
type Level = 'breached' | 'near' | 'normal';

export function levelOf({ when, threshold, recover }: Rule, value: number): Level {
  // Without a threshold, whatever a query returns is an alert, even NaN.
  if (!Number.isFinite(threshold)) return 'breached';
  const isBeyond = (limit: number) => (when === 'above' ? value > limit : value < limit);
  if (isBeyond(threshold)) return 'breached';
  return isBeyond(recover) ? 'near' : 'normal';
}

/** False for a value that neither begins nor ends an alert. Readings leave those out, because a fleet has thousands. */
export const matters = (rule: Rule, value: number, alerted: ReadonlySet<string>, host: string): boolean =>
  levelOf(rule, value) !== 'normal' || alerted.has(host);

/** Of two values, returns the one that is nearer to an alert. */
export const worseOf = ({ when }: Rule, value: number, other: number = value): number =>
  when === 'above' ? Math.max(value, other) : Math.min(value, other);
