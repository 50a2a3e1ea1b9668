// Which kind of receiver uses which field. A field that a receiver cannot use gets a warning, and no error, because earlier releases stored it.
import { ESCAPE_LOGIN, hasUnescapedLogin } from '../url-login.ts';
import type { Receiver, ReceiverKind } from './receiver.ts';
import { toUrl } from '../url.ts';

const WITH_TOKEN: readonly ReceiverKind[] = ['webhook', 'alertmanager', 'heartbeat', 'ntfy'];
const WITH_KEY: readonly ReceiverKind[] = ['dingtalk', 'feishu', 'pagerduty'];
/** The other kinds pass all parameters of their URL on. */
const PARAMETERS: Readonly<Partial<Record<ReceiverKind, readonly string[]>>> = {
  email: ['from', 'to', 'hello'],
  pagerduty: ['routing_key'],
};

/** With the token of an app, Slack takes the messages of an alertmanager.yml. */
const takesToken = ({ kind, alertmanager }: Receiver): boolean =>
  WITH_TOKEN.includes(kind) || (alertmanager !== undefined && kind !== 'pagerduty' && kind !== 'email');

const hasLogin = ({ username, password }: URL): boolean => username !== '' || password !== '';

/** The reason why the secret is not used, or null. */
function whySecretIsUnused(receiver: Receiver): string | null {
  const { kind, url, secret } = receiver;
  if (secret === '' || WITH_KEY.includes(kind)) return null;
  if (kind === 'email') return 'write the password into url: smtp://USER:PASSWORD@HOST';
  if (!takesToken(receiver)) return `the url of ${kind} is all that it needs`;
  if (!/^[ -~]+$/.test(secret.trim())) return 'a bearer token has only printable ASCII characters';
  return kind !== 'ntfy' && hasLogin(toUrl(url)) ? 'the user and the password in url are sent in its place' : null;
}

/** '' for none. */
export const bearerTokenOf = (receiver: Receiver): string =>
  takesToken(receiver) && whySecretIsUnused(receiver) === null ? receiver.secret.trim().replace(/^Bearer +/i, '') : '';

/** The name with which to greet a mail server. It is '' if the URL has none, or one that would not be a single word of SMTP. */
export const helloOf = ({ searchParams }: URL): string =>
  /^(?:[\w.-]{1,253}|\[[\w.:]{1,50}\])$/.exec(searchParams.get('hello') ?? '')?.[0] ?? '';

/** Says what a receiver has, but does not use. No text quotes a value, which may be a secret. */
export function unusedFieldsOf(receiver: Receiver): string[] {
  const { kind, secret, dashboard, ca, proxy = '', repeat, groupBy, alertmanager } = receiver;
  const url = toUrl(receiver.url);
  const known = PARAMETERS[kind];
  const others = [...url.searchParams.keys()].filter((name) => known?.includes(name) === false);
  const keyInUrl = kind === 'pagerduty' ? url.searchParams.get('routing_key') : null;
  const why = whySecretIsUnused(receiver);
  return [
    why !== null && `secret is not used: ${why}`,
    kind === 'ntfy' && secret !== '' && hasLogin(url) && 'the user and the password in url are not used: secret is',
    keyInUrl !== null &&
      ![keyInUrl, ''].includes(secret.trim()) &&
      'routing_key in url is not used: secret has another key',
    others.length > 0 && `url has a parameter that is not used: ${kind} knows only ${known?.join(', ')}`,
    kind === 'email' &&
      url.searchParams.has('hello') &&
      helloOf(url) === '' &&
      'hello in url is not used: write a host name, such as mon.example.com',
    kind === 'email' && url.username === '' && url.password !== '' && 'the password in url is not used: add a user',
    kind === 'heartbeat' && dashboard !== '' && 'dashboard is not used: a heartbeat has no links',
    kind === 'heartbeat' && receiver.logLines === true && 'logLines is not used: a heartbeat has no alerts',
    kind === 'alertmanager' && repeat !== undefined && 'repeat is not used: Alertmanager has its own repeat_interval',
    alertmanager !== undefined &&
      (repeat ?? groupBy) !== undefined &&
      'repeat and groupBy are not used: its routes have their own',
    groupBy !== undefined &&
      !alertmanager &&
      ['pagerduty', 'alertmanager'].includes(kind) &&
      `groupBy is not used: ${kind} groups alerts itself`,
    ca !== undefined &&
      url.protocol === 'http:' &&
      !/^https:/i.test(proxy) &&
      'ca is not used: url begins with http://, not https://',
    [receiver.url, proxy].some(hasUnescapedLogin) && `url or proxy has an @ after the end of its host. ${ESCAPE_LOGIN}`,
  ].filter((text) => text !== false);
}
