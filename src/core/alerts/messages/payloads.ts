// Messages about alerts, in the form and the size that each kind of receiver accepts.
import type { Millis } from '../../ids.ts';
import { integrationPayload } from '../alertmanager/payloads.ts';
import type { NotifiedAlert } from '../notification.ts';
import type { Receiver } from '../receiver.ts';
import { kindOf } from '../receivers/all.ts';
import { entriesOf, messageText, titleOf } from './message-text.ts';

export interface Payload {
  readonly url: string;
  /** JSON, unless `headers` has another type; the text of an e-mail. */
  readonly body: string;
  /** The subject of an e-mail. */
  readonly subject: string;
  /** The values may have any characters. */
  readonly headers?: Readonly<Record<string, string>>;
  /** If an e-mail is only for some recipients, because the others have it already. */
  readonly recipients?: readonly string[];
  /** For an e-mail of alertmanager.yml. Its subject gets no prefix, and `html` may be ''. */
  readonly mail?: {
    readonly html: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly requiresTls: boolean;
  };
}

const TITLE_LENGTH_MAX = 200;

/** @param isPlain true to leave out the templates of alertmanager.yml. */
export function payloadOf(receiver: Receiver, alerts: readonly NotifiedAlert[], now: Millis, isPlain = false): Payload {
  const { url, alertmanager: settings } = receiver;
  const { format, payload } = kindOf(receiver);
  const entries = entriesOf(alerts);
  const text = format === undefined ? '' : messageText(format, receiver, entries, now);
  if (settings) return integrationPayload({ receiver, settings, alerts, ownText: text, isPlain, nowMs: now });
  const title = (lengthMax = TITLE_LENGTH_MAX): string => titleOf(entries, now, lengthMax);
  const { body, ...rest } = payload({ receiver, alerts, entries, text, title, now });
  return { url, subject: title(), body: typeof body === 'string' ? body : JSON.stringify(body), ...rest };
}
