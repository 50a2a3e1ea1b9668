// Finds selectors in the syntax of another system. Hosts and labels are selected by a name or a glob (names.ts), so a regular expression,
// a negation, quotes or a list are compared as they stand, and match nothing.

const FORMS: readonly (readonly [form: RegExp, what: string])[] = [
  [/^(?:~|\/.+\/i?$)/s, 'a regular expression'],
  [/^(?:!|not\s|-[a-z])/i, 'a negation'],
  [/^(["'`]).*\1$/s, 'a value in quotes'],
  [/^[a-z_]+(?: (?:by|without) ?)?\([^|]*\)$/, 'PromQL'],
  [/[,;]|\sor\s/i, 'a list'],
  [/[|^$+\\()[\]{}]|\.[*?]/, 'a regular expression'],
  [/^=|=~|!=|!~|="/, 'a matcher'],
];

/** Says how a pattern is misread; '' if it looks like a plain name or glob. @param advice what to write instead. */
export function foreignHint(pattern: string, advice = ''): string {
  const what = FORMS.find(([form]) => form.test(pattern))?.[1];
  if (what === undefined) return '';
  return `it looks like ${what}, but values are names or globs such as web-*${advice === '' ? '' : `; ${advice}`}`;
}

/** Like `foreignHint`, for a label. `env!=test` has been split into `env!` and `test`. */
export const foreignLabelHint = (name: string, pattern: string, advice = ''): string =>
  name.endsWith('!') || name.startsWith('!') ? foreignHint('!', advice) : foreignHint(pattern, advice);

/** Warns about each of these labels that looks foreign. Use it where the values that exist are not known. */
export const foreignLabelWarnings = (field: string, labels: Iterable<readonly [string, string]>): string[] =>
  [...labels].flatMap(([name, pattern]) => {
    const hint = foreignLabelHint(name, pattern);
    return hint === '' ? [] : `${field} has ${name}=${pattern}: ${hint}`;
  });
