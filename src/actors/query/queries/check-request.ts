// Validates the fields that several kinds of requests share.
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { globsLength } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';

/** @throws VedetteError INVALID_ARGUMENT if there are too many names or globs, or one is empty. */
export function checkPatterns(
  patterns: readonly string[],
  field: string,
  patternsMax: number = limits.queries.patternsMax,
): void {
  if (patterns.length > patternsMax)
    throw invalidArgument(field, `there are ${patterns.length} names or globs; the limit is ${patternsMax}`);
  const [length, { globsLengthMax }] = [globsLength(patterns), limits.queries];
  if (length > globsLengthMax)
    throw invalidArgument(field, `the globs have ${length} characters together; the limit is ${globsLengthMax}`);
  if (patterns.includes('')) throw invalidArgument(field, 'a name is empty; for all, use * or an empty list');
}

/**
 * True if any replica may answer.
 * @throws VedetteError INVALID_ARGUMENT for an unknown value.
 */
export function isEventual(consistency: vedette.v1.Consistency): boolean {
  if (consistency === vedette.v1.Consistency.EVENTUAL) return true;
  if (consistency === vedette.v1.Consistency.LINEARIZABLE) return false;
  throw invalidArgument('consistency', `consistency must be LINEARIZABLE (0) or EVENTUAL (1), not ${consistency}`);
}

/** The reason why an answer is incomplete. */
export const missingRows = (throughMs: Millis): string =>
  `some rows up to ${new Date(throughMs).toISOString()} are not available`;
