// Sends alerts to a receiver, and says what came of it.
import { type NotifiedAlert, payloadOf } from '../../core/alerts/payloads.ts';
import type { Receiver } from '../../core/alerts/receiver.ts';
import { describeError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { PartlyRefused, type SendMessage } from './send-message.ts';

/** A reason never contains a secret of the receiver. */
export type Outcome =
  | { readonly type: 'sent' }
  /** Send the alerts again later, with any that are due by then. `afterMs` is the time to wait instead of the backoff, or null. */
  | { readonly type: 'retry'; readonly reason: string; readonly afterMs: Millis | null }
  /** Some alerts or recipients were refused for good, and the rest has arrived. Do not send these alerts again. */
  | { readonly type: 'refused'; readonly reason: string };

/** Takes any number of alerts, and never rejects. It makes as many requests as the service needs. */
export type SendAlerts = (receiver: Receiver, alerts: readonly NotifiedAlert[]) => Promise<Outcome>;

export function createSender(send: SendMessage): SendAlerts {
  return async (receiver, alerts) => {
    try {
      await send(receiver, payloadOf(receiver, alerts));
      return { type: 'sent' };
    } catch (error) {
      const reason = describeError(error);
      return error instanceof PartlyRefused ? { type: 'refused', reason } : { type: 'retry', reason, afterMs: null };
    }
  };
}
