// Puts errors into the words of the pages. The server writes for programs: it names fields by their paths, and failures by their inner cause.
import { ApiError } from '../../../src/client/browser.ts';

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

const OUTAGES: Readonly<Record<string, string>> = {
  UNREACHABLE: 'the dashboard does not answer',
  UNAVAILABLE: 'the brokers cannot answer just now',
  DEADLINE_EXCEEDED: 'no answer came in time',
};

/** The reason why a request for data has failed, as a part of a sentence. */
export const reasonOf = (error: unknown): string =>
  error instanceof ApiError && error.code === 'UNREACHABLE' ? (OUTAGES[error.code] ?? '') : messageOf(error);

/** The labels of a form by the names of the API's fields, such as `{ for: 'Duration' }`. */
export type Labels = Readonly<Record<string, string>>;

/** `panels[0].queries[1].promql` → `panel 1, query 2, promql` */
const pathInWords = (path: string): string =>
  path
    .replace(/(\w+)\[(\d+)\]/g, (_, list: string, at: string) => {
      return `${list.replace(/ies$/, 'y').replace(/s$/, '')} ${Number(at) + 1}`;
    })
    .replaceAll('.', ', ');

/** A text in quotes is the user's own, unless it names a field, as in `"hosts": ["*"]`. */
const SYNTAX = /"(\w+)": \[?"([^"]*)"\]?|"(?:[^"\\]|\\.)*"|\b[a-z]\w*\[\d+\](?:\.\w+(?:\[\d+\])?)*/g;

/** Replaces the paths and the JSON in an error or a warning of the server. */
export function inPlainWords(message: string, labels: Labels = {}): string {
  const labelOf = (field: string) => (Object.hasOwn(labels, field) ? labels[field] : undefined);
  return message.replace(SYNTAX, (found, field?: string, value?: string) => {
    if (field !== undefined) return `“${value}” in ${labelOf(field) ?? `the field ${field}`}`;
    return found.startsWith('"') ? found : (labelOf(found) ?? pathInWords(found));
  });
}

/** Says why a change has failed. @param isRepeat true if an earlier attempt may have taken effect. */
export function problemOf(error: unknown, labels: Labels = {}, isRepeat = false): string {
  if (!(error instanceof ApiError)) return messageOf(error);
  const outage = OUTAGES[error.code];
  if (outage !== undefined) return `The change is not confirmed, because ${outage}. It is safe to try again.`;
  if (isRepeat && error.code === 'ABORTED')
    return 'This attempt has changed nothing, because your earlier one or somebody else has saved it meanwhile. Check it on the page.';
  const { field = '', message } = error;
  const label = Object.hasOwn(labels, field) ? labels[field] : undefined;
  return inPlainWords(
    label !== undefined && message.startsWith(field) ? label + message.slice(field.length) : message,
    labels,
  );
}
