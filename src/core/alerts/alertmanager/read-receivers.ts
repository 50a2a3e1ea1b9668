// Converts the integrations of an alertmanager.yml to receivers (integration.ts).
//
// Invariants
//   1. Every field of an integration is used, or named in a remark. No remark quotes an address or a secret.
//   2. An integration that cannot work costs only itself.
//   3. A broker accepts each receiver that comes out.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { isHttp } from '../../base/net/http-url.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { durationText } from '../../base/text/units.ts';
import { labelOf } from '../../data/model/names.ts';
import { flagIn, mapIn, textIn, within } from '../../data/prometheus/yaml-fields.ts';
import { receiverKind } from '../kinds.ts';
import { calling } from './default-templates.ts';
import { type IntegrationType, settingsIn, TYPES } from './integration.ts';

export type Path = readonly (string | number)[];

export interface ReadPorts {
  /** @throws VedetteError that names the file and the cause. */
  readFile(path: string): string;
  /** Names a part of the file that is not kept, so that a message would be missing or wrong. `alerts check` then fails. */
  lose(path: Path, text: string): void;
  /** Names a difference that costs no message. */
  note(path: Path, text: string): void;
}

/** A map of the file, which remembers the fields that were asked for. */
interface Place {
  readonly json: Json;
  readonly path: Path;
  readonly asked: Set<string>;
}

const placeOf = (json: Json, path: Path): Place => ({ json, path, asked: new Set() });
const has = ({ json }: Place, field: string): boolean => (json[field] ?? '') !== '';

function ask(place: Place, field: string): string {
  place.asked.add(field);
  return textIn(place.json, field);
}

/** The fields of one integration, with the defaults of `global`. */
interface Config extends ReadPorts {
  readonly own: Place;
  readonly global: Place;
  /** Reads `field` or `field_file`; otherwise the same of `globalField`. */
  secret(field: string, globalField?: string): string;
}

function secretIn(place: Place, field: string, { readFile }: ReadPorts): string {
  const text = ask(place, field);
  const path = ask(place, `${field}_file`);
  return text !== '' || path === '' ? text : within(`${field}_file`, () => readFile(path)).trim();
}

function needed(value: string, field: string): string {
  if (value !== '') return value;
  throw invalidArgument(field, `${field} is missing`);
}

function addressOf(value: string, field: string): string {
  if (needed(value, field).includes('{{')) throw invalidArgument(field, `${field} cannot be a template`);
  if (isHttp(value.trim())) return value.trim();
  throw invalidArgument(field, `${field} must begin with https:// or http://`);
}

function loseUnasked({ json, path, asked }: Place, known: readonly string[], { lose }: ReadPorts): void {
  for (const field of Object.keys(json))
    if (!asked.has(field) && !known.includes(field) && json[field] !== null)
      lose([...path, field], `${field} is not supported${didYouMean(field, [...known, ...asked], '')}`);
}

/** For a switch that vedette has only in the position off. */
function loseIfOn(place: Place, field: string, text: string, { lose }: ReadPorts): void {
  place.asked.add(field);
  if (flagIn(place.json, field, false)) lose([...place.path, field], text);
}

/** The map of the integration replaces that of `global` as a whole. */
function innerPlace({ own, global }: Config, field: string, globalField: string): Place {
  own.asked.add(field);
  const [outer, name] = has(own, field) ? [own, field] : [global, globalField];
  return placeOf(mapIn(outer.json, name), [...outer.path, name]);
}

function below(outer: Place, field: string): Place {
  outer.asked.add(field);
  return placeOf(mapIn(outer.json, field), [...outer.path, field]);
}

function caOf(tls: Place, config: Config): string {
  const ca = secretIn(tls, 'ca', config);
  loseIfOn(tls, 'insecure_skip_verify', 'the certificate is always checked: name it in ca_file', config);
  loseUnasked(tls, [], config);
  return ca;
}

/** The fields of a receiver that has this address. */
function overHttp(config: Config, address: string, key = ''): Json {
  const http = innerPlace(config, 'http_config', 'http_config');
  const login = below(http, 'basic_auth');
  const authorization = below(http, 'authorization');
  const url = toUrl(address);
  const user = secretIn(login, 'username', config);
  const password = secretIn(login, 'password', config);
  if (user !== '' || password !== '') {
    url.username = encodeURIComponent(user);
    url.password = encodeURIComponent(password);
  }
  const credentials = secretIn(authorization, 'credentials', config);
  const isBearer = /^(?:bearer)?$/i.test(ask(authorization, 'type'));
  const token = secretIn(http, 'bearer_token', config) || (isBearer ? credentials : '');
  if (!isBearer)
    config.lose([...authorization.path, 'type'], 'only the type Bearer is supported: nothing is sent in its place');
  if (key !== '' && token !== '') config.lose(http.path, 'a bearer token cannot be sent beside the key of the service');
  const fields = {
    url: user === '' && password === '' ? address : url.href,
    secret: key || token,
    proxy: ask(http, 'proxy_url'),
    ca: caOf(below(http, 'tls_config'), config),
  };
  if (!flagIn(http.json, 'follow_redirects', true))
    config.note([...http.path, 'follow_redirects'], '307 and 308 are still followed on the same host');
  // Every server knows HTTP/1.1.
  loseUnasked(http, ['follow_redirects', 'enable_http2', 'proxy_from_environment'], config);
  for (const place of [login, authorization]) loseUnasked(place, [], config);
  return fields;
}

const withAddress = (field: string, globalField?: string) => (config: Config) =>
  overHttp(config, addressOf(config.secret(field, globalField), field));

function slack(config: Config): Json {
  const { own } = config;
  const hasAccess =
    has(own, 'api_url') || has(own, 'api_url_file') || 'authorization' in mapIn(own.json, 'http_config');
  const token = config.secret('app_token', hasAccess ? undefined : 'slack_app_token');
  const url = config.secret('app_url', 'slack_app_url') || 'https://slack.com/api/chat.postMessage';
  loseIfOn(own, 'update_message', 'update_message is not supported: each change of a group is a new message', config);
  if (token === '') return withAddress('api_url', 'slack_api_url')(config);
  return overHttp(config, addressOf(url, 'app_url'), token);
}

const MATTERMOST_TEMPLATES = ['username', 'color', 'text', 'title', 'title_link', 'fallback'];

/** Mattermost takes the messages of Slack, but has its own default templates. */
function mattermost(config: Config): Json {
  const { json } = config.own;
  const presets = [
    ...MATTERMOST_TEMPLATES.map((field) => [field, calling(`mattermost.default.${field.replace('_', '')}`)] as const),
    ...['pretext', 'footer', 'icon_emoji', 'icon_url'].map((field) => [field, ''] as const),
  ];
  const settings = {
    send_resolved: flagIn(json, 'send_resolved', true),
    ...Object.fromEntries(presets.filter(([field]) => (json[field] ?? null) === null)),
  };
  return { ...withAddress('webhook_url', 'mattermost_webhook_url')(config), settings };
}

function telegram(config: Config): Json {
  const server = addressOf(config.secret('api_url', 'telegram_api_url') || 'https://api.telegram.org', 'api_url');
  const token = needed(config.secret('bot_token', 'telegram_bot_token'), 'bot_token');
  const chat = needed(config.secret('chat_id'), 'chat_id');
  return overHttp(
    config,
    `${server.replace(/\/+$/, '')}/bot${token}/sendMessage?${new URLSearchParams({ chat_id: chat })}`,
  );
}

function pagerduty(config: Config): Json {
  const serviceKey = config.secret('service_key');
  const routingKey = config.secret('routing_key');
  const key = needed(serviceKey || routingKey, 'routing_key');
  if (key.includes('{{')) throw invalidArgument('routing_key', 'the key cannot be a template');
  const given = addressOf(config.secret('url', 'pagerduty_url') || 'https://events.pagerduty.com/v2/enqueue', 'url');
  // A service key needs the first version of the API.
  const needsOther = key === serviceKey && given.endsWith('/v2/enqueue');
  const url = needsOther ? 'https://events.pagerduty.com/generic/2010-04-15/create_event.json' : given;
  return { ...overHttp(config, url, key), settings: key === serviceKey ? { events_api_v1: true } : {} };
}

const ADDRESS_HEADERS = ['to', 'from', 'cc', 'bcc'];

function email(config: Config): Json {
  const { own, global, lose } = config;
  const setting = (field: string): string => config.secret(field, `smtp_${field}`);
  const flag = (field: string, preset: boolean): boolean => flagIn({ [field]: setting(field) }, field, preset);
  const server = needed(setting('smarthost'), 'smarthost');
  if (!/^[^/@?#\s]+:\d+$/.test(server) || !isUrl(`smtp://${server}`))
    throw invalidArgument('smarthost', 'smarthost must be HOST:PORT');
  const isTls = flag('force_implicit_tls', server.endsWith(':465'));
  const requiresTls = flag('require_tls', true);
  const user = setting('auth_username');
  const secret = setting('auth_secret');
  const password = setting('auth_password') || secret;
  const lineOf = (field: string): Path => (has(own, field) ? [...own.path, field] : [...global.path, `smtp_${field}`]);
  if (!['', user].includes(setting('auth_identity')))
    lose(lineOf('auth_identity'), 'the identity is not sent, only the user');
  if (user !== '' && password !== '' && !requiresTls && !isTls && !/^(?:localhost|127\.[\d.]+|\[::1\]):/.test(server))
    lose(lineOf('require_tls'), 'a password is sent only with TLS, so the mail server must offer STARTTLS');
  const headers = Object.entries(mapIn(own.json, 'headers'));
  const isAddress = ([name]: readonly [string, unknown]): boolean => ADDRESS_HEADERS.includes(name.toLowerCase());
  const query = { from: needed(setting('from'), 'from'), to: needed(ask(own, 'to'), 'to'), hello: setting('hello') };
  for (const [name, text] of headers.filter(isAddress))
    if (text !== labelOf(query, name.toLowerCase()))
      lose([...own.path, 'headers', name], `the header ${name} is left out: "from" and "to" name the addresses`);
  const threading = below(own, 'threading');
  loseIfOn(threading, 'enabled', 'threading is not supported: the mails of a group do not refer to each other', config);
  const search = Object.entries(query).flatMap(([name, text]) =>
    text === '' ? [] : `${name}=${encodeURIComponent(text)}`,
  );
  const login = user === '' ? '' : `${encodeURIComponent(user)}:${encodeURIComponent(password)}@`;
  return {
    url: `${isTls ? 'smtps' : 'smtp'}://${login}${server}/?${search.join('&')}`,
    ca: caOf(innerPlace(config, 'tls_config', 'smtp_tls_config'), config),
    settings: {
      require_tls: requiresTls,
      ...(headers.length > 0 && { headers: Object.fromEntries(headers.filter((header) => !isAddress(header))) }),
    },
  };
}

/** Each returns the fields of a receiver, and maybe `settings`. */
const READERS: Readonly<Record<string, { readonly type: IntegrationType; read(config: Config): Json }>> = {
  webhook_configs: { type: 'webhook', read: withAddress('url') },
  slack_configs: { type: 'slack', read: slack },
  mattermost_configs: { type: 'slack', read: mattermost },
  discord_configs: { type: 'discord', read: withAddress('webhook_url') },
  msteams_configs: { type: 'msteams', read: withAddress('webhook_url') },
  msteamsv2_configs: { type: 'msteamsv2', read: withAddress('webhook_url') },
  telegram_configs: { type: 'telegram', read: telegram },
  email_configs: { type: 'email', read: email },
  pagerduty_configs: { type: 'pagerduty', read: pagerduty },
};

export const INTEGRATION_FIELDS = Object.keys(READERS);

export interface ReadIntegration {
  /** The name of its receiver in the file. */
  readonly receiver: string;
  readonly type: IntegrationType;
  readonly path: Path;
  /** The fields of the receiver; null if it cannot work. */
  readonly body: Json | null;
}

/** @throws VedetteError */
function checkAsBroker(body: Json): void {
  receiverKind.parse('integration', receiverKind.secrets?.restore(body, undefined, false), { now: 0 });
  const { lengthMax } = limits.control.documents;
  const { length } = JSON.stringify(body);
  if (length > lengthMax)
    throw invalidArgument('body', `it has ${length} characters; at most ${lengthMax} are allowed`);
}

function bodyOf(receiver: string, field: string, config: Config): Json {
  const { type, read } = READERS[field] as (typeof READERS)[string];
  const { kind, settings: shapes } = TYPES[type];
  const { settings, ...fields } = read(config);
  const sendsResolved = flagIn(config.own.json, 'send_resolved', TYPES[type].sendsResolved);
  const all = { send_resolved: sendsResolved, ...settingsIn(config.own.json, shapes), ...(settings as Json) };
  // An empty field removes what an earlier version of the file had.
  const body = { kind, secret: '', proxy: '', ca: '', ...fields, alertmanager: { receiver, type, ...all } };
  checkAsBroker(body);
  if (!/^0?s?$/.test(ask(config.own, 'timeout')))
    config.note(
      [...config.own.path, 'timeout'],
      `vedette waits ${durationText(limits.alerts.sendMs)} for an answer, and then tries again`,
    );
  loseUnasked(config.own, ['send_resolved', ...Object.keys(shapes)], config);
  return body;
}

/** @param field such as `slack_configs`. @param path that of the integration. */
export function readIntegration(
  { receiver, field, path }: { readonly receiver: string; readonly field: string; readonly path: Path },
  written: unknown,
  globalFields: Json,
  ports: ReadPorts,
): ReadIntegration {
  const own = placeOf(isObject(written) ? written : {}, path);
  const global = placeOf(globalFields, ['global']);
  const secret = (name: string, globalName?: string): string =>
    secretIn(own, name, ports) || (globalName === undefined ? '' : secretIn(global, globalName, ports));
  const { type } = READERS[field] as (typeof READERS)[string];
  try {
    return { receiver, type, path, body: bodyOf(receiver, field, { ...ports, own, global, secret }) };
  } catch (error) {
    if (!(error instanceof VedetteError) && !(error instanceof URIError)) throw error;
    const place = error instanceof VedetteError ? (error.field?.split('.') ?? []) : [];
    ports.lose([...path, ...place], `${receiver}: this item of ${field} is left out: ${error.message}`);
    return { receiver, type, path, body: null };
  }
}
