// Reads how a job or a source of targets logs in, whom it trusts, and which proxy it uses.
import { isProxyUrl } from '../../base/net/http-url.ts';
import { hasUnescapedLogin } from '../../base/net/url-login.ts';
import type { Fields, Place } from './config-fields.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';

/** A text that stands in the configuration, or in a file of its own. Both are '' if there is none. */
export interface Secret {
  readonly text: string;
  readonly file: string;
}

export interface Connection {
  readonly ca: Secret;
  readonly cert: Secret;
  readonly key: Secret;
  readonly serverName: string;
  readonly insecure: boolean;
  /** The only version of TLS that is allowed. Otherwise both are. */
  readonly tlsVersion?: 'TLSv1.2' | 'TLSv1.3';
  readonly proxy: string;
  /** The hosts that are reached without the proxy, with commas. */
  readonly noProxy: string;
  readonly usesProxyOfEnvironment: boolean;
  readonly proxyHeaders: Readonly<Record<string, string>>;
  /** Not '' if the connection cannot be made as the file demands. Nothing is then sent, because it might be less safe. */
  readonly refusal: string;
}

export interface OAuth2 {
  readonly tokenUrl: string;
  readonly clientId: string;
  readonly clientSecret: Secret;
  readonly params: Readonly<Record<string, string>>;
  readonly connection: Connection;
}

export interface HttpSettings extends Connection {
  readonly basicAuth: { readonly username: Secret; readonly password: Secret } | null;
  readonly authorization: { readonly type: string; readonly credentials: Secret } | null;
  readonly oauth2: OAuth2 | null;
  readonly headers: Readonly<Record<string, readonly Secret[]>>;
  readonly followsRedirects: boolean;
}

/** Returns the path of a file that the configuration names at this place. */
export type Locate = (path: string, place: Place) => string;

function readSecret(fields: Fields, name: string, locate: Locate): Secret {
  const [text, file] = [fields.text(name), fields.text(`${name}_file`)];
  if (text !== '' && file !== '') fields.report('error', name, `give either ${name} or ${name}_file`);
  fields.mention('error', [`${name}_ref`], `needs a secret manager, which Prometheus lacks, too; use ${name}_file`);
  return { text, file: file && locate(file, fields.placeOf(`${name}_file`)) };
}

function readConnection(fields: Fields, locate: Locate): Connection {
  const tls = fields.map('tls_config');
  const [ca, cert, key] = [
    readSecret(tls, 'ca', locate),
    readSecret(tls, 'cert', locate),
    readSecret(tls, 'key', locate),
  ];
  if ((cert.text + cert.file === '') !== (key.text + key.file === ''))
    tls.report('error', '', 'tls_config needs both a client certificate and its key, or neither');
  const proxy = fields.text('proxy_url');
  const versions = ['TLS10', 'TLS11', 'TLS12', 'TLS13'];
  const [least, most] = [tls.choice('min_version', versions, 'TLS12'), tls.choice('max_version', versions, 'TLS13')];
  if (least < 'TLS12')
    tls.report('unsupported', 'min_version', `min_version ${least} is not supported: servers need TLS 1.2`);
  const isUsable = proxy === '' || (isProxyUrl(proxy) && !hasUnescapedLogin(proxy));
  const refusal = isUsable ? '' : 'proxy_url is supported only as http://USER:PASSWORD@HOST:PORT, or with https';
  if (!isUsable) fields.report('unsupported', 'proxy_url', refusal);
  return {
    ...{ ca, cert, key, serverName: tls.text('server_name'), insecure: tls.flag('insecure_skip_verify') },
    ...(least === 'TLS13' && { tlsVersion: 'TLSv1.3' as const }),
    ...(most < 'TLS13' && { tlsVersion: 'TLSv1.2' as const }),
    ...{ proxy, noProxy: fields.text('no_proxy'), usesProxyOfEnvironment: fields.flag('proxy_from_environment') },
    proxyHeaders: fields.entries('proxy_connect_header', (map, name) => map.texts(name).join(', ')),
    refusal,
  };
}

function readOAuth2(fields: Fields, locate: Locate): OAuth2 {
  const scope = fields.texts('scopes').join(' ');
  const signing = ['client_certificate_key', 'client_certificate_key_file', 'client_certificate_key_id'];
  fields.mention('unsupported', signing, 'is not supported; use client_secret');
  fields.accept('grant_type', 'signature_algorithm', 'iss', 'audience', 'claims');
  return {
    tokenUrl: fields.required('token_url'),
    clientId: fields.required('client_id'),
    clientSecret: readSecret(fields, 'client_secret', locate),
    params: { grant_type: 'client_credentials', ...(scope !== '' && { scope }), ...fields.labels('endpoint_params') },
    connection: readConnection(fields, locate),
  };
}

export function readHttpSettings(fields: Fields, locate: Locate): HttpSettings {
  const ways = ['basic_auth', 'authorization', 'oauth2', 'bearer_token', 'bearer_token_file'];
  const [way, other] = ways.filter((name) => fields.has(name) && fields.values[name] !== '');
  if (other !== undefined) fields.report('error', other, `give either ${way} or ${other}`);
  const [basic, header] = [fields.map('basic_auth'), fields.map('authorization')];
  const basicAuth = {
    username: readSecret(basic, 'username', locate),
    password: readSecret(basic, 'password', locate),
  };
  const isBearer = way?.startsWith('bearer') === true;
  const authorization = {
    type: header.text('type').trim() || 'Bearer',
    credentials: isBearer ? readSecret(fields, 'bearer_token', locate) : readSecret(header, 'credentials', locate),
  };
  fields.accept('enable_http2');
  return {
    ...readConnection(fields, locate),
    basicAuth: way === 'basic_auth' ? basicAuth : null,
    authorization: isBearer || way === 'authorization' ? authorization : null,
    oauth2: way === 'oauth2' ? readOAuth2(fields.map('oauth2'), locate) : null,
    headers: fields.entries('http_headers', (map, name) => {
      const one = map.map(name);
      const texts = [...one.texts('values'), ...one.texts('secrets')].map((text) => ({ text, file: '' }));
      return [...texts, ...one.texts('files').map((file) => ({ text: '', file: locate(file, one.placeOf('files')) }))];
    }),
    followsRedirects: fields.flag('follow_redirects', true),
  };
}

/** True if the address is in a range such as 10.0.0.0/8. Only IPv4 has ranges here. */
function isInRange(host: string, range: string): boolean {
  const [, base = '', bits = ''] = /^([\d.]+)\/(\d+)$/.exec(range) ?? [];
  const prefix = (address: string) =>
    Math.floor(address.split('.').reduce((sum, part) => 256 * sum + Number(part), 0) / 2 ** (32 - Number(bits)));
  return base !== '' && prefix(host) === prefix(base);
}

export const isLoopbackUrl = (url: string): boolean =>
  isUrl(url) &&
  /^(?:(?:.*\.)?localhost\.?|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]|\[::ffff:7f.*\])$/.test(toUrl(url).hostname);

/** Returns the proxy for a URL, or ''. As in Go, the proxy of the environment is not used for loopback. */
export function proxyFor(
  connection: Connection,
  url: string,
  environment: Readonly<Record<string, string | undefined>>,
): string {
  const { protocol, hostname, port } = toUrl(url);
  const variable = (name: string) => environment[name] || environment[name.toLowerCase()] || '';
  const [proxy, exceptions] = connection.usesProxyOfEnvironment
    ? [variable(protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'), variable('NO_PROXY')]
    : [connection.proxy, connection.noProxy];
  const names = [
    hostname,
    hostname.replace(/^\[|\]$/g, ''),
    `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`,
  ];
  const isExcepted = (entry: string) =>
    entry === '*' ||
    isInRange(hostname, entry) ||
    names.some((name) => name === entry || name.endsWith(`.${entry.replace(/^\*?\./, '')}`));
  const entries = exceptions
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((entry) => entry !== '');
  const skipsLoopback = connection.usesProxyOfEnvironment || entries.length > 0;
  if (proxy === '' || entries.some(isExcepted) || (skipsLoopback && isLoopbackUrl(url))) return '';
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}
