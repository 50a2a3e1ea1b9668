// Makes the requests of a job or of a source of targets, with its login, certificates and proxy. Files with secrets are read again every few
// seconds, because other programs replace them.
import { limits } from '../../../../core/base/limits.ts';
import {
  type Connection,
  type HttpSettings,
  type OAuth2,
  proxyFor,
  type Secret,
} from '../../../../core/host/scrape-targets/http-settings.ts';
import { isObject } from '../../../../core/base/is-object.ts';
import { jsonCommentAt } from '../../../../core/base/text/json-comments.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { ConfigPorts, PageOptions } from './config-ports.ts';

export type HttpPorts = Pick<ConfigPorts, 'clock' | 'files' | 'environment' | 'fetchPage'>;
export type HttpAccess = (url: string, signal: AbortSignal, options: PageOptions) => AsyncIterable<string>;

const { filesEveryMs, configBytesMax, redirectsMax, waitMs } = limits.scrape;
/** A token of OAuth 2 is replaced this long before its end. One without an end is replaced after an hour. */
const [TOKEN_MARGIN_MS, TOKEN_LIFE_MS] = [10_000, 3_600_000];

export async function readJson(pieces: AsyncIterable<string>): Promise<unknown> {
  let text = '';
  for await (const piece of pieces) {
    text += piece;
    if (text.length > configBytesMax) throw new Error(`the answer is larger than ${sizeText(configBytesMax)}`);
  }
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message would quote the answer.
    throw new Error(`the answer is not JSON${jsonCommentAt(text) < 0 ? '' : ': JSON has no comments'}`);
  }
}

/** Shares one result among its callers until it is too old. A failure is kept for `filesEveryMs`. */
function keeping<T>({ clock }: HttpPorts, get: (signal: AbortSignal) => Promise<readonly [T, lifeMs: Millis]>) {
  let kept: Promise<T> | null = null;
  let until = Infinity;
  return (signal: AbortSignal): Promise<T> => {
    if (kept !== null && clock.monotonic() < until) return kept;
    until = Infinity;
    kept = get(signal)
      .finally(() => (until = clock.monotonic() + filesEveryMs))
      .then(([value, lifeMs]) => {
        until = clock.monotonic() + lifeMs;
        return value;
      });
    return kept;
  };
}

export function createHttpAccess(settings: HttpSettings, ports: HttpPorts): HttpAccess {
  const { files, environment, fetchPage } = ports;
  const textOf = async ({ text, file }: Secret) => (file === '' ? text : (await files.read(file)).trim());
  const basic = (user: string, password: string) => `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;

  async function connectionOptions(connection: Connection): Promise<Omit<PageOptions, 'timeoutMs' | 'headers'>> {
    const { refusal, insecure, tlsVersion, proxyHeaders: connectHeaders } = connection;
    if (refusal !== '') throw new Error(refusal);
    const [ca, cert, key] = await Promise.all(
      [connection.ca, connection.cert, connection.key].map(async (one) => (await textOf(one)) || undefined),
    );
    // Without a CA, the host's authorities would count.
    if (ca === undefined && connection.ca.file !== '') throw new Error(`${connection.ca.file} has no certificate`);
    return { ca, cert, key, serverName: connection.serverName || undefined, insecure, tlsVersion, connectHeaders };
  }

  async function fetchToken(oauth2: OAuth2, signal: AbortSignal): Promise<readonly [string, Millis]> {
    const { tokenUrl, clientId, connection, params } = oauth2;
    const secret = await textOf(oauth2.clientSecret);
    const options = { ...(await connectionOptions(connection)), proxy: proxyFor(connection, tokenUrl, environment) };
    const ask = (login: Readonly<Record<string, string>>, more: Readonly<Record<string, string>>) => {
      const headers = { accept: 'application/json', 'content-type': 'application/x-www-form-urlencoded', ...login };
      const form = new URLSearchParams({ ...params, ...more }).toString();
      return readJson(
        fetchPage(tokenUrl, signal, { ...options, headers, form, timeoutMs: waitMs, redirectsMax: undefined }),
      );
    };
    // Some servers want the secret in a header, and others in the body.
    const answer = await ask({ authorization: basic(encodeURIComponent(clientId), encodeURIComponent(secret)) }, {})
      .catch(() => ask({}, { client_id: clientId, client_secret: secret }))
      .catch((error: unknown) => Promise.reject(new Error(`token_url: ${describeError(error)}`)));
    const { access_token: token, expires_in: seconds } = isObject(answer) ? answer : ({} as Record<string, unknown>);
    if (typeof token !== 'string') throw new Error('token_url: the answer has no access_token');
    return [`Bearer ${token}`, (1_000 * Number(seconds) || TOKEN_LIFE_MS) - TOKEN_MARGIN_MS];
  }

  const { basicAuth, authorization, oauth2 } = settings;
  const token = oauth2 && keeping(ports, (signal) => fetchToken(oauth2, signal));
  const fromFiles = keeping(ports, async () => {
    const headers = new Map<string, string>();
    for (const [name, values] of Object.entries(settings.headers))
      headers.set(name.toLowerCase(), (await Promise.all(values.map(textOf))).join(', '));
    if (basicAuth !== null)
      headers.set('authorization', basic(await textOf(basicAuth.username), await textOf(basicAuth.password)));
    if (authorization !== null)
      headers.set('authorization', `${authorization.type} ${await textOf(authorization.credentials)}`);
    return [{ ...(await connectionOptions(settings)), headers: Object.fromEntries(headers) }, filesEveryMs] as const;
  });

  return async function* (url, signal, options) {
    const own = await fromFiles(signal);
    yield* fetchPage(url, signal, {
      ...{ ...own, ...options, proxy: proxyFor(settings, url, environment) },
      trustsHost: true,
      redirectsMax: settings.followsRedirects ? redirectsMax : undefined,
      headers: { ...options.headers, ...own.headers, ...(token && { authorization: await token(signal) }) },
    });
  };
}
