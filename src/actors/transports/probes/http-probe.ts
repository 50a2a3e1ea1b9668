// One run of an HTTP or HTTPS check. Each request, also after a redirect, has its own connection.
import { unescape } from 'node:querystring';
import { canonicalHost } from '../../../core/features/checks/addresses.ts';
import { expectsStatus } from '../../../core/features/checks/expect.ts';
import { type ProbeInput, statusReason } from '../../../core/features/checks/probe.ts';
import { shownUrl } from '../../../core/features/checks/secrets.ts';
import { HIDDEN } from '../../../core/features/control/document-kind.ts';
import { ResponseRepair } from '../../../core/base/net/sloppy-http.ts';
import { limits } from '../../../core/base/limits.ts';
import { HOST_LENGTH_MAX, parseUrl, toUrl } from '../../../core/base/net/url.ts';
import { exchange, REDIRECTS } from '../outgoing/exchange.ts';
import { hostOf, lowerCaseNames, portOf, redirectOf, splitCredentials } from '../outgoing/url-parts.ts';
import { judgeBody } from './body.ts';
import { type Network, openTcp, openTls, type TlsSettings } from './connect.ts';
import { Cookies } from './cookies.ts';
import { readTitleClause } from './page-title.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

type Headers = Readonly<Record<string, string>>;

const HEADERS: Headers = { 'user-agent': 'vedette', accept: '*/*', 'accept-encoding': 'gzip' };

/** Adds the headers that describe a body. Its type is guessed, unless the check names one. */
function withBody(headers: Headers, body: string): Headers {
  const { 'content-length': _, 'transfer-encoding': __, ...others } = headers;
  if (body === '') return others;
  const type = /^\s*[{[]/.test(body) ? 'json' : /^\s*</.test(body) ? 'xml' : 'x-www-form-urlencoded';
  return { 'content-type': `application/${type}`, ...others, 'content-length': String(Buffer.byteLength(body)) };
}

/** As in browsers, these redirects lead from a form to its result. */
const becomesGet = (status: number, method: string): boolean =>
  status === 303 ? method !== 'HEAD' : status < 303 && method === 'POST';

const nameOf = ({ hostname }: URL): string => hostname.replace(/\.$/, '');

/**
 * With a header Host, a check asks one server of a site by its address. A redirect to the site's name must not leave for another server.
 * @returns the URL to connect to.
 */
function serverOf(url: URL, first: URL, hostHeader = ''): URL {
  const text = `${first.protocol}//${hostHeader}`;
  const site = parseUrl(text);
  if (site === null || nameOf(site) !== nameOf(url)) return url;
  const server = toUrl(url.href);
  server.hostname = first.hostname;
  if (url.protocol === site.protocol && url.port === site.port) server.port = first.port;
  return server;
}

/** A page that says that a server is unavailable shows nothing that a secret protects. But it may repeat the request. */
const UNAVAILABLE = new Set([502, 503, 504]);

/** True if the quoted title shares four characters in a row with the request, apart from the name of the server. */
function repeatsRequest(clause: string, { url, headers, body }: ProbeInput): boolean {
  const { username, password, pathname, search } = toUrl(url);
  const parts = [username, password, pathname, search, body, ...Object.values(headers)];
  const request = parts
    .flatMap((part) => [part, unescape(part)])
    .join()
    .toLowerCase();
  const title = clause.slice(clause.indexOf('"')).toLowerCase();
  return Array.from(title.matchAll(/(?=(.{4}))/g)).some(([, piece = '']) => request.includes(piece));
}

export async function probeHttp(run: Run, network: Network, tls: TlsSettings, input: ProbeInput): Promise<void> {
  const { url: first, headers: login } = splitCredentials(input.url);
  const { host: site, ...secrets } = lowerCaseNames({ ...login, ...input.headers });
  // Viewers read the reason. A page may repeat the check's secrets, or show what they protect.
  const mayQuote = Object.keys(secrets).length === 0 && input.body === '' && !shownUrl(input.url).includes(HIDDEN);
  const cookies = new Cookies();
  let { method, body } = input;
  let url = first;
  for (let redirects = 0; ; redirects++) {
    const server = serverOf(url, first, site);
    const isHome = server.origin === first.origin;
    run.elsewhere = isHome ? '' : server.origin;
    if (!isHome && body !== '') throw new Down('the body is not sent to another origin');
    const own = isHome ? secrets : {};
    const host = url.origin === first.origin ? (site ?? url.host) : url.host;
    const page = Object.assign(toUrl(url.href), { host: host.slice(0, HOST_LENGTH_MAX) });
    const cookie = await cookies.headerFor(page, own['cookie']);
    const plain = await openTcp(run, network, { host: hostOf(server), port: portOf(server) });
    // The certificate is that of the site, whichever server is asked.
    const name = canonicalHost(host.replace(/:\d+$/, '')) ?? hostOf(url);
    const socket = url.protocol === 'https:' ? await openTls(run, plain, name, tls) : plain;
    run.enter('wait');
    const { response } = await exchange(socket, {
      ...{ method, path: url.pathname + url.search, headBytesMax: limits.checks.headerBytesMax },
      repair: new ResponseRepair(limits.checks.headerBytesMax),
      headers: withBody({ host, ...HEADERS, ...own, ...cookie }, body),
      // With a string, Node.js would write the headers in UTF-8, too, and so change the bytes of cookies.
      body: body === '' ? undefined : Buffer.from(body),
    });
    const { statusCode: status = 0, headers } = response;
    if (expectsStatus(input.expect, status)) {
      run.enter('transfer');
      return judgeBody(run, response, input.expect, mayQuote);
    }
    if (!REDIRECTS.has(status) || headers.location === undefined) {
      run.missing = () => statusReason(status);
      const clause = mayQuote || UNAVAILABLE.has(status) ? await readTitleClause(response) : '';
      throw new Down(statusReason(status) + (mayQuote || !repeatsRequest(clause, input) ? clause : ''));
    }
    socket.destroy();
    if (redirects === limits.checks.redirectsMax) throw new Down(`more than ${redirects} redirects`);
    await cookies.keep(page, headers);
    if (becomesGet(status, method)) [method, body] = ['GET', ''];
    const next = redirectOf(headers.location, url);
    if (next === null) throw new Down('redirect to something other than HTTP');
    url = next;
  }
}
