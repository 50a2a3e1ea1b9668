// Receivers of notifications. A receiver is a URL, which also determines its kind (receivers/), unless `kind` is given. The URL contains a secret, so it
// is never shown in full.
import type { Fields } from '../../features/control/document-kind.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { decoded, isHttp, isProxyUrl } from '../../base/net/http-url.ts';
import { checkLogin } from '../../base/net/url-login.ts';
import { parseIntegration } from '../alertmanager/integration.ts';
import { parseRotation } from '../on-call/rotation.ts';
import { kindAt, kindOf, RECEIVER_KINDS } from './all.ts';
import { parseRouting, ROUTING_FIELDS } from '../send/routing.ts';
import { checkFields, switchOf, textOf } from '../../base/fields.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';
import type { Receiver } from './receiver.ts';

export const NO_PROXY = 'none';

const SECRET_FIELDS = ['url', 'secret', 'proxy', 'ca'];
const FIELDS = [
  'name',
  'kind',
  'url',
  'secret',
  'dashboard',
  'proxy',
  'ca',
  'logLines',
  'rotation',
  'alertmanager',
  ...ROUTING_FIELDS,
];

/** The usual errors would quote the value. In YAML's braces, the rest of a password after a comma becomes a field without a value. */
function checkSecretFields(written: unknown): void {
  for (const [field, value] of isObject(written) ? Object.entries(written) : []) {
    if (value === null && !FIELDS.includes(field))
      throw invalidArgument(
        'body',
        'a receiver has an unknown field without a value: write a space after each colon, and a text with a comma in quotes',
      );
    if (SECRET_FIELDS.includes(field) && value !== null && value !== undefined && typeof value !== 'string')
      throw invalidArgument(field, `${field} must be a string: put it in quotes`);
  }
}

export const isRotation = (json: Fields): boolean => (json['rotation'] ?? null) !== null || json['kind'] === 'rotation';

function parseRotationReceiver(json: Fields): Receiver {
  const allowed: readonly string[] = ['name', 'rotation', ...ROUTING_FIELDS.filter((field) => field !== 'groupBy')];
  const isSet = (field: string) => Boolean(json[field]) && !(field === 'kind' && json[field] === 'rotation');
  const unused = Object.keys(json).find((field) => !allowed.includes(field) && isSet(field));
  if (unused !== undefined)
    throw invalidArgument(unused, `a rotation sends nothing itself: leave out ${unused}, and give it to its receivers`);
  const rotation = parseRotation(json['rotation']);
  return { kind: 'rotation', url: '', secret: '', dashboard: '', rotation, ...parseRouting(json) };
}

/** @throws VedetteError INVALID_ARGUMENT naming the field. The message never contains the URL, which has a secret. */
export function parseReceiver(written: unknown): Receiver {
  checkSecretFields(written);
  const json = checkFields(written, FIELDS, 'receiver');
  if (isRotation(json)) return parseRotationReceiver(json);
  const text = textOf(json, 'url');
  const dashboard = textOf(json, 'dashboard').replace(/\/+$/, '');
  if (dashboard !== '' && !isHttp(dashboard))
    throw invalidArgument(
      'dashboard',
      `dashboard ${JSON.stringify(dashboard)} is not an address: write http://host:port`,
    );
  const address = /^(?:mailto:)?([^\s@:/?]+@[^\s@:/?]+)$/.exec(text.trim())?.[1];
  if (address !== undefined)
    throw invalidArgument(
      'url',
      `for e-mail to ${address}, write the address of your mail server: smtp://USER:PASSWORD@HOST:587/?from=vedette@example.com&to=${encodeURIComponent(address).replace('%40', '@')}`,
    );
  if (!isUrl(text)) {
    checkLogin(text, 'url');
    throw invalidArgument('url', 'url is missing, or is no URL: write https://… or smtp://…');
  }
  const url = toUrl(text);
  if (decoded(`${url.username}:${url.password}`) === null)
    throw invalidArgument('url', 'the user or the password in url has a %: write it as %25');
  const named = textOf(json, 'kind', kindAt(url));
  const kind = RECEIVER_KINDS.find((each) => each === named);
  if (kind === undefined)
    throw invalidArgument('kind', `there is no kind ${JSON.stringify(named)}${didYouMean(named, RECEIVER_KINDS)}`);
  const { isMail, isWatchdog, needs = {}, check } = kindOf({ kind });
  const schemes = isMail ? 'smtp:// or smtps://' : 'https:// or http://';
  if (isMail ? !/^smtps?:$/.test(url.protocol) : !isHttp(text))
    throw invalidArgument('url', `the url of ${kind} must begin with ${schemes}`);
  const missing = Object.keys(needs).find((name) => !url.searchParams.has(name));
  if (missing !== undefined) throw invalidArgument('url', `the url of ${kind} needs ?${missing}=…`);
  const routing = parseRouting(json);
  const [field] = isWatchdog ? Object.keys(routing) : [];
  if (field !== undefined)
    throw invalidArgument(field, `a ${kind} receiver gets no alerts, and is called every minute: leave out ${field}`);
  const receiver: Receiver = {
    kind,
    url: text,
    secret: textOf(json, 'secret'),
    dashboard,
    ...routing,
    ...parseIntegration(json['alertmanager'], kind),
    ...(switchOf(json, 'logLines') && { logLines: true }),
    ...parseConnection(textOf(json, 'proxy').trim(), textOf(json, 'ca').trim()),
  };
  check?.(receiver, url);
  return receiver;
}

export function parseConnection(proxy: string, ca: string): Pick<Receiver, 'proxy' | 'ca'> {
  if (proxy !== '' && proxy !== NO_PROXY && !isProxyUrl(proxy))
    throw invalidArgument(
      'proxy',
      `proxy is not the URL of an HTTP proxy: write http://USER:PASSWORD@HOST:PORT, with %25 for a % and %23 for a #, or "${NO_PROXY}"`,
    );
  if (ca !== '' && !/^-----BEGIN CERTIFICATE-----\r?\n/m.test(ca))
    throw invalidArgument(
      'ca',
      'ca is no certificate: give the text of the PEM file, with its line -----BEGIN CERTIFICATE-----',
    );
  if (ca.includes('PRIVATE KEY')) throw invalidArgument('ca', 'ca contains a private key: give only the certificate');
  return { ...(proxy !== '' && { proxy }), ...(ca !== '' && { ca }) };
}

/** Returns the URL without the part that gives access: `https://hooks.slack.com/…`. */
export function maskedUrl(url: string): string {
  if (url === NO_PROXY || url === '') return url;
  const { protocol, host } = toUrl(url);
  return `${protocol}//${host}/…`;
}

/** Shorter parts of a path or a query are words such as `api` or `send`, not tokens. */
const TOKEN_LENGTH_MIN = 8;

/** Replaces the secret parts of a receiver in a text, such as the answer of a server. E-mail addresses are kept. */
export function withoutSecrets(text: string, { kind, url, secret, proxy = '' }: Receiver): string {
  const { username, password, pathname, search } = toUrl(url);
  const path = kindOf({ kind }).isMail ? '' : `${pathname}${search}`.slice(1);
  const tokens = [path, ...path.split(/[/?&=]/), username].filter((part) => part.length >= TOKEN_LENGTH_MIN);
  const login = isProxyUrl(proxy) ? [toUrl(proxy).password, toUrl(proxy).username] : [];
  return [...tokens, password, secret.trim().replace(/^Bearer +/i, ''), ...login]
    .flatMap((part) => [part, decoded(part) ?? ''])
    .reduce((hidden, part) => (part === '' ? hidden : hidden.replaceAll(part, '…')), text);
}
