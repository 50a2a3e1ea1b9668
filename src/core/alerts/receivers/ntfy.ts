// https://ntfy.sh/TOPIC
import { invalidArgument } from '../../base/errors.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { toUrl } from '../../base/net/url.ts';
import { occasionOf, pageOf, safeLink } from '../messages/facts.ts';
import { clip, oneLine, plain } from '../messages/markup.ts';
import { type Urgency, urgencyOf } from '../../base/severity.ts';
import { bytesOf, isQuiet, type Kind, type Message } from './kind.ts';

const TITLE_LENGTH_MAX = 200;
const PRIORITIES: Readonly<Record<Urgency, string>> = { info: '2', warning: '3', error: '4', critical: '5' };

/** Parameters in the URL, such as `?priority=5`, take the place of these headers. */
function headersOf({ receiver, alerts, entries, title, now }: Message): Readonly<Record<string, string>> {
  const alert = entries[0]?.alert;
  if (alert === undefined) return {};
  // The text of a single alert is the first line of the body, so the title need not repeat it.
  const name = `${occasionOf(alert, now)}${alert.rule}${alert.host === '' ? '' : ` on ${shownName(alert.host)}`}`;
  const headers = Object.entries({
    Title: alerts.length === 1 ? clip(oneLine(name), TITLE_LENGTH_MAX) : title(TITLE_LENGTH_MAX),
    Priority: PRIORITIES[alert.endedMs === null && !isQuiet(alerts) ? urgencyOf(alert) : 'info'],
    Click: safeLink(alerts.length === 1 ? pageOf(receiver, alert) : `${receiver.dashboard}/alerts`),
  });
  const { searchParams } = toUrl(receiver.url);
  const unset = headers.filter(([header, text]) => text !== '' && !searchParams.has(header.toLowerCase()));
  return { 'Content-Type': 'text/plain; charset=utf-8', ...Object.fromEntries(unset) };
}

export const ntfy: Kind = {
  recognizes: ({ hostname }) => hostname === 'ntfy.sh',
  secret: 'token before login',
  check({ secret }, { pathname }) {
    if (pathname === '/') throw invalidArgument('url', 'the url of ntfy needs a topic: write https://ntfy.sh/TOPIC');
    if (/[^!-~]/.test(secret))
      throw invalidArgument('secret', 'the secret of ntfy is an access token, such as tk_…, without spaces');
  },
  // From 4,096 bytes on, ntfy makes an attachment of the text, or refuses it.
  format: { markup: plain, fits: (text) => bytesOf(text) < 4_096 },
  payload: (message) => ({ body: message.text, headers: headersOf(message) }),
};
