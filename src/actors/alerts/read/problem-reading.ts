// The readings of the metrics that are either 0 or 1.
import type { Reading } from './reading.ts';

/** True or a reason for a problem, false or '' for none, and null if that is not known. */
type Problem = boolean | string | null;

/** A reading with the value 1 for each subject that has a problem. The subjects that are not listed are gone. */
export function problemReading(problems: Iterable<readonly [subject: string, Problem]>): Reading {
  const all = new Map(problems);
  const known = [...all].filter(([, problem]) => problem !== null);
  return {
    values: new Map(known.map(([subject, problem]) => [subject, problem ? 1 : 0])),
    reasons: new Map(known.map(([subject, problem]) => [subject, typeof problem === 'string' ? problem : ''])),
    isGone: (subject) => !all.has(subject),
  };
}
