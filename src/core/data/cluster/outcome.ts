// The outcome of a request whose response may get lost: a proposal to a group, or a request to another broker.
import type { ErrorCode } from '../../base/errors.ts';
import type { BrokerId } from '../../base/ids.ts';

export type Outcome<T> =
  | { readonly outcome: 'done'; readonly value: T }
  | NotDone
  /** The request may have been carried out, or may still be. */
  | { readonly outcome: 'unknown'; readonly message: string };

/** The request was not carried out and never will be, so it can be repeated. */
export interface NotDone {
  readonly outcome: 'notDone';
  readonly code: ErrorCode;
  readonly message: string;
  /** The leader of the group, if the broker that refused knows it. */
  readonly leader: BrokerId | null;
  /** The field of the request that is wrong, as in VedetteError. */
  readonly field?: string;
}

export function notDone(code: ErrorCode, message: string, leader: BrokerId | null = null, field?: string): NotDone {
  return { outcome: 'notDone', code, message, leader, ...(field ? { field } : {}) };
}
