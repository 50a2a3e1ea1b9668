// The fields that a receiver has, but does not use. They get a warning, and no error, because earlier releases stored them.
import { ESCAPE_LOGIN, hasUnescapedLogin } from '../../base/net/url-login.ts';
import { toUrl } from '../../base/net/url.ts';
import { kindOf } from './all.ts';
import type { Receiver } from './receiver.ts';

const hasLogin = ({ username, password }: URL): boolean => username !== '' || password !== '';

/** The reason why the secret is not used, or null. */
function whySecretIsUnused(receiver: Receiver): string | null {
  const { kind, url, secret, alertmanager } = receiver;
  // Each integration of alertmanager.yml may have a token, such as that of a Slack app.
  const { secret: use = alertmanager && 'token', isMail } = kindOf(receiver);
  if (secret === '' || use === 'key') return null;
  if (isMail) return 'write the password into url: smtp://USER:PASSWORD@HOST';
  if (use === undefined) return `the url of ${kind} is all that it needs`;
  if (!/^[ -~]+$/.test(secret.trim())) return 'a bearer token has only printable ASCII characters';
  return use === 'token' && hasLogin(toUrl(url)) ? 'the user and the password in url are sent in its place' : null;
}

/** '' for none. */
export function bearerTokenOf(receiver: Receiver): string {
  const isToken = kindOf(receiver).secret !== 'key' && whySecretIsUnused(receiver) === null;
  return isToken ? receiver.secret.trim().replace(/^Bearer +/i, '') : '';
}

/** No text quotes a value, which may be a secret. */
export function warningsAboutReceiver(receiver: Receiver): string[] {
  if (receiver.rotation !== undefined) return [];
  const { kind, ca, proxy = '', repeat, groupBy, alertmanager } = receiver;
  const { parameters, warnings, opensIncidents = false, managesAlerts = false } = kindOf(receiver);
  const url = toUrl(receiver.url);
  const others = [...url.searchParams.keys()].filter((name) => parameters?.includes(name) === false);
  const why = whySecretIsUnused(receiver);
  return [
    ...(warnings?.(receiver, url) ?? []),
    why !== null && `secret is not used: ${why}`,
    bearerTokenOf(receiver) !== '' && hasLogin(url) && 'the user and the password in url are not used: secret is',
    others.length > 0 && `url has a parameter that is not used: ${kind} knows only ${parameters?.join(', ')}`,
    alertmanager === undefined
      ? groupBy !== undefined &&
        (opensIncidents || managesAlerts) &&
        `groupBy is not used: ${kind} groups alerts itself`
      : (repeat ?? groupBy) !== undefined && 'repeat and groupBy are not used: its routes have their own',
    ca !== undefined &&
      url.protocol === 'http:' &&
      !/^https:/i.test(proxy) &&
      'ca is not used: url begins with http://, not https://',
    [receiver.url, proxy].some(hasUnescapedLogin) && `url or proxy has an @ after the end of its host. ${ESCAPE_LOGIN}`,
  ].filter((text) => text !== false);
}
