import type { Failure } from '../../../core/alerts/messages/answers.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';
import type { Payload } from '../../../core/alerts/receivers/kind.ts';

/**
 * Sends one message. If it does not arrive, rejects with `NotSent`, whose reason never contains a secret of the receiver. Any other error
 * counts as a passing fault.
 */
export type SendMessage = (receiver: Receiver, payload: Payload) => Promise<void>;

export class NotSent extends Error {
  readonly failure: Failure;
  /** If an e-mail has reached some recipients: those for whom the server wants it again later. Otherwise null. */
  readonly deferred: readonly string[] | null;

  constructor(failure: Failure, deferred: readonly string[] | null = null) {
    super(failure.reason);
    this.failure = failure;
    this.deferred = deferred;
  }
}
