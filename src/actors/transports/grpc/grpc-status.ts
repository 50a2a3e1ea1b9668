// Converts between VedetteError and gRPC status. The trailers `vedette-field` and `vedette-retry-after-ms` carry the additional fields.
import { Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { type ErrorCode, VedetteError } from '../../../core/base/errors.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { connectionProblem } from '../connection-problem.ts';

const FIELD = 'vedette-field';
const RETRY_AFTER = 'vedette-retry-after-ms';

const CODES = {
  INVALID_ARGUMENT: status.INVALID_ARGUMENT,
  NOT_FOUND: status.NOT_FOUND,
  ALREADY_EXISTS: status.ALREADY_EXISTS,
  FAILED_PRECONDITION: status.FAILED_PRECONDITION,
  UNAUTHENTICATED: status.UNAUTHENTICATED,
  PERMISSION_DENIED: status.PERMISSION_DENIED,
  RESOURCE_EXHAUSTED: status.RESOURCE_EXHAUSTED,
  UNAVAILABLE: status.UNAVAILABLE,
  DEADLINE_EXCEEDED: status.DEADLINE_EXCEEDED,
  ABORTED: status.ABORTED,
  UNIMPLEMENTED: status.UNIMPLEMENTED,
  DATA_LOSS: status.DATA_LOSS,
  INTERNAL: status.INTERNAL,
} as const satisfies Record<ErrorCode, status>;

const NAMES = new Map<number, ErrorCode>(Object.entries(CODES).map(([name, code]) => [code, name as ErrorCode]));

/** Most clients take 8 KiB of trailers. With more, they lose the status, or close a connection that other calls use, too. */
const TEXT_BYTES_MAX = 6_000;
const FIELD_LENGTH_MAX = 250;

/** The text of a status may quote the request. It is sent in percent-encoding, which has no form for half of a surrogate pair. */
export function sendableText(text: string): string {
  const whole = text.toWellFormed();
  let length = Math.min(whole.length, TEXT_BYTES_MAX);
  while (encodeURI(cutText(whole, length)).length > TEXT_BYTES_MAX) length = Math.floor(0.9 * length);
  return cutText(whole, length);
}

export function toStatus(error: unknown): { code: status; details: string; metadata: Metadata } {
  const { code, message, field, retryAfterMs } = callerError(error);
  const metadata = new Metadata();
  // The name of a field may come from the request, but the value of a trailer is ASCII, without spaces around it.
  const sendable = (name: string) => name.slice(0, FIELD_LENGTH_MAX).replaceAll(/[^ -~]|^ | $/g, '?');
  if (field !== undefined) metadata.set(FIELD, sendable(field));
  if (retryAfterMs !== undefined) metadata.set(RETRY_AFTER, String(retryAfterMs));
  return { code: CODES[code], details: message, metadata };
}

/** The error for a status. A failed connection is UNAVAILABLE, a cancelled call is ABORTED, and unknown codes are INTERNAL. */
export function fromStatus(error: ServiceError): VedetteError {
  const code = error.code === status.CANCELLED ? 'ABORTED' : (NAMES.get(error.code) ?? 'INTERNAL');
  const [field] = error.metadata?.get(FIELD) ?? [];
  const [retryAfter] = error.metadata?.get(RETRY_AFTER) ?? [];
  return new VedetteError(code, plainReason(error), {
    ...(field === undefined ? {} : { field: String(field) }),
    ...(retryAfter === undefined ? {} : { retryAfterMs: Number(retryAfter) }),
  });
}

const NO_ANSWER = 'no answer within';

export const noAnswerText = (seconds: number): string =>
  `${NO_ANSWER} ${Number(seconds.toFixed(seconds < 10 ? 1 : 0))} s`;

/** True if the cause is the caller's own deadline, and not a broker's word. */
export const isNoAnswer = (cause: string): boolean => cause.startsWith(NO_ANSWER);

/** Returns the cause of an error, without the words that grpc-js adds. */
export function plainReason(error: Error & { readonly details?: string }): string {
  const details = error.details || error.message;
  const [, cause] =
    /^No connection established\. Last error: (?:Error: )?(.+?)\. Resolution note: /s.exec(details) ?? [];
  const [, seconds] = /^Deadline exceeded after ([\d.]+)s/.exec(details) ?? [];
  if (seconds !== undefined) return noAnswerText(Number(seconds));
  // Other texts come from a broker.
  return cause !== undefined || details.startsWith('Name resolution') ? connectionProblem(cause ?? details) : details;
}
