// Says why an aggregate is less than the whole truth.
import type { Json } from '../parts/api.ts';

/** Null if it is complete and exact. */
export function caveatOf({ incompleteReason, estimateReason }: Json<'Aggregate'>): string | null {
  if (incompleteReason !== undefined) return `Incomplete: ${incompleteReason}.`;
  return estimateReason === undefined ? null : `Estimate: ${estimateReason}.`;
}
