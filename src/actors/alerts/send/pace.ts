// Keeps to the messages a minute that a kind of receiver allows. DingTalk blocks a robot that sends more for ten minutes.
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { NotSent, type SendMessage } from './send-message.ts';

/** A service counts a message when it arrives, which is a little later. */
const SPAN_MS: Millis = MINUTE_MS + 2_000;

export function paced(send: SendMessage, clock: Clock): SendMessage {
  /** Receivers with the same URL are one robot. */
  let recent: readonly { readonly url: string; readonly at: Millis }[] = [];
  return (receiver, payload) => {
    const { messagesPerMinute } = kindOf(receiver);
    if (messagesPerMinute === undefined) return send(receiver, payload);
    const now = clock.monotonic();
    recent = recent.filter(({ at }) => now - at < SPAN_MS);
    const oldest = recent.filter(({ url }) => url === receiver.url).at(-messagesPerMinute);
    if (oldest !== undefined) {
      const reason = `it takes only ${messagesPerMinute} messages a minute`;
      return Promise.reject(new NotSent({ fault: 'passing', reason, afterMs: oldest.at + SPAN_MS - now }));
    }
    recent = [...recent, { url: receiver.url, at: now }];
    return send(receiver, payload);
  };
}
