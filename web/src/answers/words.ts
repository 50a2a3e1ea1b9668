// Puts errors into the words of the pages. The server writes for programs: it names fields by their paths, and failures by their inner cause.
import { ApiError, messageOf } from '../parts/api.ts';

const OUTAGES: Readonly<Record<string, string>> = {
  UNREACHABLE: 'the dashboard does not answer',
  UNAVAILABLE: 'the brokers cannot answer just now',
  DEADLINE_EXCEEDED: 'the brokers did not answer in time',
};

/** The reason why a request for data has failed, as a part of a sentence. */
export const reasonOf = (error: unknown): string =>
  error instanceof ApiError && error.code === 'UNREACHABLE' ? (OUTAGES[error.code] ?? '') : messageOf(error);

/** The labels of a form by the names of the API's fields, such as `{ for: 'Duration' }`. */
export type Labels = Readonly<Record<string, string>>;

/** Says why a change has failed. */
export function problemOf(error: unknown, labels: Labels = {}): string {
  if (!(error instanceof ApiError)) return messageOf(error);
  const outage = OUTAGES[error.code];
  if (outage !== undefined) return `The change is not confirmed, because ${outage}. It is safe to try again.`;
  const label = labels[error.field ?? ''];
  return label === undefined ? error.message : error.message.replace(error.field ?? '', label);
}
