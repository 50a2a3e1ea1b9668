// Receivers of notifications. A receiver is a URL, which also determines its kind, unless `kind` is given. The URL contains a secret, so it
// is never shown in full.
//
//   https://hooks.slack.com/services/…              Slack; likewise Discord, Teams, DingTalk, Feishu and WeCom
//   https://api.telegram.org/botTOKEN/sendMessage?chat_id=…
//   smtp://user:password@mail.example.com:587/?from=vedette@example.com&to=ops@example.com
//   http://alertmanager:9093/api/v2/alerts
//   https://example.com/hook                        anything else gets JSON
import { didYouMean } from '../did-you-mean.ts';
import { invalidArgument } from '../errors.ts';
import { parseRouting, type Routing, ROUTING_FIELDS } from './routing.ts';
import { checkFields, textOf } from './rule.ts';

export const RECEIVER_KINDS = [
  'webhook',
  'slack',
  'telegram',
  'discord',
  'teams',
  'dingtalk',
  'feishu',
  'wecom',
  'alertmanager',
  'email',
] as const;
export type ReceiverKind = (typeof RECEIVER_KINDS)[number];

export interface Receiver extends Routing {
  readonly kind: ReceiverKind;
  readonly url: string;
  /** The key for signing messages, if DingTalk or Feishu require it. '' for none. */
  readonly secret: string;
  /** The address of the dashboard for browsers. Without it, messages have no links. */
  readonly dashboard: string;
}

const HOSTS: readonly (readonly [host: RegExp, kind: ReceiverKind])[] = [
  [/^hooks\.slack(-gov)?\.com$/, 'slack'],
  [/^api\.telegram\.org$/, 'telegram'],
  [/(^|\.)discord(app)?\.com$/, 'discord'],
  [/(\.webhook\.office\.com|\.logic\.azure\.com|\.powerplatform\.com)$/, 'teams'],
  [/^(oapi|api)\.dingtalk\.com$/, 'dingtalk'],
  [/^open\.(feishu\.cn|larksuite\.com)$/, 'feishu'],
  [/^qyapi\.weixin\.qq\.com$/, 'wecom'],
];

function kindOf({ protocol, hostname, pathname }: URL): ReceiverKind {
  if (protocol === 'smtp:' || protocol === 'smtps:') return 'email';
  if (pathname.endsWith('/api/v2/alerts')) return 'alertmanager';
  return HOSTS.find(([host]) => host.test(hostname))?.[1] ?? 'webhook';
}

/** @throws VedetteError INVALID_ARGUMENT naming the field. The message never contains the URL, which has a secret. */
export function parseReceiver(written: unknown): Receiver {
  const json = checkFields(written, ['name', 'kind', 'url', 'secret', 'dashboard', ...ROUTING_FIELDS], 'receiver');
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
  if (!URL.canParse(text)) throw invalidArgument('url', 'url is missing, or is no URL: write https://… or smtp://…');
  const url = new URL(text);
  if (decoded(`${url.username}:${url.password}`) === null)
    throw invalidArgument('url', 'the user or the password in url has a %: write it as %25');
  const kind = RECEIVER_KINDS.find((each) => each === textOf(json, 'kind', kindOf(url)));
  if (kind === undefined) {
    throw invalidArgument(
      'kind',
      `there is no kind ${JSON.stringify(json['kind'])}${didYouMean(String(json['kind']), RECEIVER_KINDS)}`,
    );
  }
  if (kind === 'email' ? !/^smtps?:$/.test(url.protocol) : !isHttp(text))
    throw invalidArgument(
      'url',
      `the url of ${kind} must begin with ${kind === 'email' ? 'smtp:// or smtps://' : 'https:// or http://'}`,
    );
  const needed = kind === 'email' ? ['from', 'to'] : kind === 'telegram' ? ['chat_id'] : [];
  const missing = needed.find((name) => !url.searchParams.has(name));
  if (missing !== undefined) throw invalidArgument('url', `the url of ${kind} needs ?${missing}=…`);
  return { kind, url: text, secret: textOf(json, 'secret'), dashboard, ...parseRouting(json) };
}

const isHttp = (text: string): boolean => URL.canParse(text) && /^https?:$/.test(new URL(text).protocol);

/** Returns the URL without the part that gives access: `https://hooks.slack.com/…`. */
export function maskedUrl(url: string): string {
  const { protocol, host } = new URL(url);
  return `${protocol}//${host}/…`;
}

/** Shorter parts of a path or a query are words such as `api` or `send`, not tokens. */
const TOKEN_LENGTH_MIN = 8;

/** Replaces the secret parts of a receiver in a text, such as the answer of a server. E-mail addresses are kept. */
export function withoutSecrets(text: string, { kind, url, secret }: Receiver): string {
  const { username, password, pathname, search } = new URL(url);
  const path = kind === 'email' ? '' : `${pathname}${search}`.slice(1);
  const tokens = [path, ...path.split(/[/?&=]/), username].filter((part) => part.length >= TOKEN_LENGTH_MIN);
  return [...tokens, password, secret]
    .flatMap((part) => [part, decoded(part) ?? ''])
    .reduce((hidden, part) => (part === '' ? hidden : hidden.replaceAll(part, '…')), text);
}

function decoded(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch {
    return null;
  }
}
