// Messages about alerts, in the form and the size that each kind of receiver accepts.
import type { Millis } from '../../base/ids.ts';
import { toUrl } from '../../base/net/url.ts';
import { integrationPayload } from '../alertmanager/payloads.ts';
import type { NotifiedAlert } from './notification.ts';
import { kindOf } from '../receivers/all.ts';
import { entriesOf, messageText, titleOf } from './message-text.ts';
import type { Receiver } from '../receivers/receiver.ts';
import type { Payload } from '../receivers/kind.ts';

export type { Payload };

const TITLE_LENGTH_MAX = 200;

function withAddedParameters(receiver: Receiver): Receiver {
  const { adds } = kindOf(receiver);
  if (adds === undefined) return receiver;
  const url = toUrl(receiver.url);
  for (const [name, value] of Object.entries(adds)) url.searchParams.set(name, value);
  return { ...receiver, url: url.href };
}

/** @param isPlain true to leave out the templates of alertmanager.yml. */
export function payloadOf(stored: Receiver, alerts: readonly NotifiedAlert[], now: Millis, isPlain = false): Payload {
  const receiver = withAddedParameters(stored);
  const { url, alertmanager: settings } = receiver;
  const { format, payload } = kindOf(receiver);
  const entries = entriesOf(alerts);
  const text = format === undefined ? '' : messageText(format, receiver, entries, now);
  if (settings) return integrationPayload({ receiver, settings, alerts, ownText: text, isPlain, nowMs: now });
  const title = (lengthMax = TITLE_LENGTH_MAX): string => titleOf(entries, now, lengthMax);
  const { body, ...rest } = payload({ receiver, alerts, entries, text, title, now });
  return { url, subject: title(), body: typeof body === 'string' ? body : JSON.stringify(body), ...rest };
}
