// The error type for everything that is reported to a user or another program. `code` is the name of a gRPC status. HTTP responses and
// WebSocket messages use the same codes.

export const ERROR_CODES = [
  'INVALID_ARGUMENT', // the request is wrong in any state; `field` says where
  'NOT_FOUND',
  'ALREADY_EXISTS',
  'FAILED_PRECONDITION', // the request does not fit the current state, and retrying does not help
  'UNAUTHENTICATED', // the token is missing or wrong
  'PERMISSION_DENIED', // this caller is not allowed to do it
  'RESOURCE_EXHAUSTED', // a limit or backpressure
  'UNAVAILABLE', // temporary: retry, after `retryAfterMs` if given
  'DEADLINE_EXCEEDED', // the outcome is unknown
  'ABORTED',
  'UNIMPLEMENTED',
  'DATA_LOSS', // stored data is damaged or missing
  'INTERNAL',
] as const;
export type ErrorCode = (typeof ERROR_CODES)[number];

export interface ErrorDetails {
  readonly field?: string;
  /** `data` if the same request may work once the samples have changed. */
  readonly reason?: string | undefined;
  readonly retryAfterMs?: number;
  readonly cause?: unknown;
}

export class VedetteError extends Error {
  override readonly name = 'VedetteError';
  readonly code: ErrorCode;
  readonly field: string | undefined;
  readonly reason: string | undefined;
  readonly retryAfterMs: number | undefined;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.field = details.field;
    this.reason = details.reason;
    this.retryAfterMs = details.retryAfterMs;
  }
}

export function invalidArgument(field: string, message: string): VedetteError {
  return new VedetteError('INVALID_ARGUMENT', message, { field });
}

export function unavailable(message: string, retryAfterMs = 200): VedetteError {
  return new VedetteError('UNAVAILABLE', message, { retryAfterMs });
}

/** True for a VedetteError with one of these codes. */
export function hasCode<Code extends ErrorCode>(
  error: unknown,
  ...codes: Code[]
): error is VedetteError & { code: Code } {
  return error instanceof VedetteError && codes.some((code) => code === error.code);
}

export function failedPrecondition(field: string, message: string): VedetteError {
  return new VedetteError('FAILED_PRECONDITION', message, { field });
}

export function notFound(field: string, message: string): VedetteError {
  return new VedetteError('NOT_FOUND', message, { field });
}

/** The code of an error of Node.js, such as `ENOENT`; '' if it has none. */
export const systemCode = (error: unknown): string => (error as { code?: string } | null | undefined)?.code ?? '';

/** Data of a newer version is not damaged. It must stay as it is, and the broker must stop. */
export class NewerFormatError extends VedetteError {}

/** @param what the subject of the message. @param newest the highest format that this version can read. @throws NewerFormatError */
export function refuseNewerFormat(what: string, format: number | undefined, newest: number): void {
  if (format === undefined || format <= newest) return;
  const message = `${what} has format ${format}; this version supports ${newest} at most. A newer version of vedette wrote it: start that version`;
  throw new NewerFormatError('FAILED_PRECONDITION', message, { field: 'data' });
}

/** The error as other programs get it. */
export function errorJson(error: VedetteError): {
  readonly code: ErrorCode;
  readonly message: string;
  readonly field?: string;
  readonly reason?: string;
} {
  const { code, message, field, reason } = error;
  return { code, message, ...(field === undefined ? {} : { field }), ...(reason && { reason }) };
}

/** Returns the error with its field renamed. @param names maps internal field names to those that the caller uses. */
export function renameField(error: unknown, names: Readonly<Record<string, string>>): unknown {
  const name = error instanceof VedetteError ? names[error.field ?? ''] : undefined;
  if (!(error instanceof VedetteError) || name === undefined) return error;
  const { code, message, retryAfterMs, cause } = error;
  return new VedetteError(code, message, {
    field: name,
    cause,
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
  });
}

const FILE_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'cannot be opened: permission denied',
  EISDIR: 'is a directory',
  ENOTDIR: 'is not a directory, or not in one',
};

const WRITE_PROBLEMS: Readonly<Record<string, string>> = {
  ENOSPC: 'cannot be written: the disk is full',
  EROFS: 'cannot be written: the file system is read-only',
};

/** Describes an error of a file that a user has named; null for other errors. @param path used if the error has no path. */
export function fileProblem(error: unknown, path?: string): string | null {
  if (!(error instanceof Error && 'code' in error)) return null;
  const { code, path: source = path, dest = source } = error as { code?: string; path?: string; dest?: string };
  if (code === undefined) return null;
  // If a file was copied, `dest` is the one that was written.
  const [file, problem] = code in WRITE_PROBLEMS ? [dest, WRITE_PROBLEMS[code]] : [source, FILE_PROBLEMS[code]];
  return problem === undefined || file === undefined ? null : `${file} ${problem}`;
}

/** The message of anything that was thrown. */
export function describeError(error: unknown): string {
  return fileProblem(error) ?? (error instanceof Error ? error.message : String(error));
}

export const describeFileError = (path: string, error: unknown): string =>
  fileProblem(error, path) ?? `${path}: ${describeError(error)}`;

/** The message for a refused connection: the broker's host is up, but its process is not. */
export const NOTHING_LISTENS = 'nothing listens at this address; is the broker running?';
