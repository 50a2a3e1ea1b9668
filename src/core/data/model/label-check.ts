// Checks the labels of a series or a host, and the other texts that are stored with them.
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isLongerThan, isUnicode } from '../../base/text/unicode.ts';
import { isLabelName } from './names.ts';
import { problemOf, Refusal } from './refusal.ts';

const { labelValueMax, hostLabelsMax, hostLabelValueMax } = limits.frames;

/** Checks the labels of a host. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function checkHostLabels(labels: Readonly<Record<string, string>>, field: string): void {
  const problem = problemOf(() => checkLabels(labels, 'the host', hostLabelsMax, hostLabelValueMax));
  if (problem !== '') throw invalidArgument(field, problem);
}

/** Returns the reason why no host can have this name, or ''. */
export const problemWithInstance = (name: string): string => problemOf(() => checkText(name, 'the name', 'the host'));

/** DuckDB ends a statement at a NUL, and labels are kept in objects. @throws Refusal. */
export function checkVerbatimName(name: string, what: string, of: string): void {
  checkText(name, what, of);
  if (name === '' || name === '__proto__' || name.includes('\0'))
    throw new Refusal(
      'bad_metric_name',
      `${what} of ${of} is ${JSON.stringify(name)}; a name cannot be empty or __proto__, or hold a NUL`,
    );
}

/** UTF-8 cannot hold half of a surrogate pair, so texts that differ in one would become equal in the log. @throws Refusal. */
export function checkText(text: string, what: string, of: string, max: number = labelValueMax): void {
  if (isLongerThan(text, max)) throw new Refusal('over_limit', `${what} of ${of} is longer than ${max} characters`);
  if (!isUnicode(text))
    throw new Refusal('bad_metric_name', `${what} of ${of} is ${JSON.stringify(text)}, which is not valid Unicode`);
}

const LABEL_NAMES = 'use up to 200 of a-z, A-Z, 0-9 and _ . : / -, and begin with a letter';

/**
 * @param of names their owner in the message, such as `the host`.
 * @param isAnyName true if their names need not follow `LABEL_NAMES` (see `isVerbatim`).
 * @throws Refusal.
 */
export function checkLabels(
  labels: Readonly<Record<string, string>>,
  of: string,
  countMax: number,
  valueMax: number,
  isAnyName = false,
): void {
  const names = Object.keys(labels);
  if (names.length > countMax)
    throw new Refusal('over_limit', `${of} has ${names.length} labels; the maximum is ${countMax}`);
  for (const name of names) {
    if (isAnyName) checkVerbatimName(name, 'the name of a label', of);
    else if (!isLabelName(name))
      throw new Refusal('bad_metric_name', `${of}: ${JSON.stringify(name)} is not a valid label name; ${LABEL_NAMES}`);
    checkText(labels[name] ?? '', `label ${name}`, of, valueMax);
  }
}
