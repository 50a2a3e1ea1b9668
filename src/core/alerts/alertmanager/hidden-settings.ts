// Hides the secrets that the settings of an integration and the templates may hold. Viewers can read both.
//
// Invariant: a template stays valid, so that an export can be checked without a cluster.
import { HIDDEN } from '../../features/control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';

/** Paths such as `alertmanager.actions.0.url`. An address may have its token anywhere. */
const SECRET_PATH =
  /\.headers\.(?!subject$)|\.details\..*(?:key|token|secret|passw|auth)|\.actions\.\d+\.value$|[._](?:url|href|src|link)$/i;
const PARAMETER = /([?&](?:amp;)?[\w.-]+=)[^\s&"'`{}<>|)\\]+/g;
const LOGIN = /:\/\/[^\s/@"'`{}]+@/g;
const HAS_HIDDEN = new RegExp(`^${HIDDEN}$|[?&;][\\w.-]+=${HIDDEN}|://${HIDDEN}@`);

function hiddenText(text: string, path: string): string {
  if (text !== '' && SECRET_PATH.test(path)) return HIDDEN;
  return text.replace(PARAMETER, `$1${HIDDEN}`).replace(LOGIN, `://${HIDDEN}@`);
}

export function mapTexts(value: unknown, path: string, change: (text: string, path: string) => string): unknown {
  if (typeof value === 'string') return change(value, path);
  if (Array.isArray(value)) return value.map((item, at) => mapTexts(item, `${path}.${at}`, change));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, mapTexts(item, `${path}.${name}`, change)]),
  );
}

export const hideSettings = <Value>(value: Value, field: string): Value => mapTexts(value, field, hiddenText) as Value;

/** A text gets its secrets back only if it is unchanged, and in the same place. @throws VedetteError INVALID_ARGUMENT */
export function restoreSettings(written: unknown, before: unknown, field: string): unknown {
  const stored = new Map<string, string>();
  mapTexts(before, field, (text, path) => {
    stored.set(path, text);
    return text;
  });
  return mapTexts(written, field, (text, path) => {
    const old = stored.get(path);
    if (old !== undefined && hiddenText(old, path) === text) return old;
    if (!HAS_HIDDEN.test(text)) return text;
    throw invalidArgument(
      field,
      `${path} has ${HIDDEN} in place of a secret, but no such text is stored: write it in full`,
    );
  });
}
