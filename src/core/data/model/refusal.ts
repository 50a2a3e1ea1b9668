// The error that the checks of frames, series and labels throw. The agent gets its code and its message in a rejection.

export type RejectionCode =
  | 'bad_host_id'
  | 'bad_metric_name'
  | 'length_mismatch'
  | 'not_ascending'
  | 'too_old'
  | 'too_far_in_future'
  | 'over_limit'
  | 'unknown_schema'
  | 'duplicate_host';

export class Refusal extends Error {
  readonly code: RejectionCode;
  constructor(code: RejectionCode, reason: string) {
    super(reason);
    this.code = code;
  }
}

/** Runs a check, and returns the message of its Refusal, or '' if it passes. */
export function problemOf(check: () => void): string {
  try {
    check();
    return '';
  } catch (error) {
    if (error instanceof Refusal) return error.message;
    throw error;
  }
}
