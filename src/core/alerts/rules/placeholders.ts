// The placeholders in a rule's own text, such as `{host}`. text.ts fills them in.
import { nearest } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';

const PLACEHOLDERS = ['host', 'value', 'threshold', 'metric', 'rule', 'for', 'reason'];

export const PLACEHOLDER = /\{([^{}]*)\}/g;

/** The placeholder for a label of the series. */
export const LABEL = /^labels\.([A-Za-z_][\w.:/-]*)$/;

const RELATED = /^related\.(\w+)$/;

/** @throws VedetteError INVALID_ARGUMENT naming the placeholder that does not exist. */
export function checkTemplate(template: string, field: string, related: readonly string[] = []): void {
  for (const [, name = ''] of template.matchAll(PLACEHOLDER)) {
    if (PLACEHOLDERS.includes(name) || LABEL.test(name)) continue;
    const value = RELATED.exec(name)?.[1];
    if (value !== undefined && related.includes(value)) continue;
    if (value !== undefined) throw invalidArgument(field, `${field} has {${name}}, but related has no ${value}`);
    const near = nearest(name, PLACEHOLDERS);
    const hint =
      near === undefined ? `there are {${PLACEHOLDERS.join('}, {')}} and {labels.NAME}` : `did you mean {${near}}?`;
    throw invalidArgument(field, `${field} has the unknown placeholder {${name}}; ${hint}`);
  }
  if (/[{}]/.test(template.replace(PLACEHOLDER, '')))
    throw invalidArgument(field, `${field} has a brace without its partner: placeholders are written {host}`);
}
