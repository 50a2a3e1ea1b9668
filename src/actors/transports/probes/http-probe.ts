// One run of an HTTP or HTTPS check. Each request, also after a redirect, has its own connection.
import type { IncomingMessage } from 'node:http';
import { canonicalHost } from '../../../core/checks/addresses.ts';
import type { ProbeInput } from '../../../core/checks/probe.ts';
import { limits } from '../../../core/limits.ts';
import { sizeText } from '../../../core/units.ts';
import { exchange, REDIRECTS } from '../outgoing/exchange.ts';
import { hostOf, lowerCaseNames, portOf, redirectOf, splitCredentials } from '../outgoing/url-parts.ts';
import { searchBody } from './body.ts';
import { type Network, openTcp, openTls, type TlsSettings } from './connect.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

type Headers = Readonly<Record<string, string>>;

const HEADERS: Headers = { 'user-agent': 'vedette', accept: '*/*', 'accept-encoding': 'gzip' };

/** Some sites redirect in a circle until they get their cookie back. A cookie lasts one run, and returns only to its origin. */
function createCookies() {
  const origins = new Map<string, Map<string, string>>();
  return {
    keep({ origin }: URL, { headers }: IncomingMessage): void {
      const cookies = origins.get(origin) ?? new Map<string, string>();
      for (const line of headers['set-cookie'] ?? []) {
        const [cookie, name] = /^([!-:<>-~]+)=[ -:<-~]*/.exec(line) ?? [];
        if (cookie !== undefined && name !== undefined) cookies.set(name, cookie);
      }
      origins.set(origin, cookies);
    },
    addTo(headers: Headers, { origin }: URL): Headers {
      const cookie = [headers['cookie'] ?? [], ...(origins.get(origin)?.values() ?? [])].flat().join('; ');
      return cookie === '' ? headers : { ...headers, cookie };
    },
  };
}

async function judge(run: Run, response: IncomingMessage, expect: ProbeInput['expect']): Promise<void> {
  const status = response.statusCode ?? 0;
  const isExpected = expect.status.length === 0 ? status >= 200 && status < 300 : expect.status.includes(status);
  if (!isExpected) throw new Down(`status ${status}`);
  run.enter('transfer');
  const { isFound, isCut } = await searchBody(response, expect.text);
  if (!isFound)
    throw new Down(`expected text not found${isCut ? ` in the first ${sizeText(limits.checks.bodyBytesMax)}` : ''}`);
}

/**
 * With a header Host, a check asks one server of a site by its address. A redirect to the site's name must not leave for another server.
 * @returns the URL to connect to.
 */
function serverOf(url: URL, first: URL, hostHeader = ''): URL {
  const text = `${first.protocol}//${hostHeader}`;
  const site = URL.canParse(text) ? new URL(text) : null;
  if (site === null || canonicalHost(hostOf(site)) !== canonicalHost(hostOf(url))) return url;
  const server = new URL(url);
  server.hostname = first.hostname;
  if (url.protocol === site.protocol && url.port === site.port) server.port = first.port;
  return server;
}

export async function probeHttp(run: Run, network: Network, tls: TlsSettings, input: ProbeInput): Promise<void> {
  const { url: first, headers: login } = splitCredentials(input.url);
  const { host: site, ...secrets } = lowerCaseNames({ ...login, ...input.headers });
  const cookies = createCookies();
  let url = first;
  for (let redirects = 0; ; redirects++) {
    const server = serverOf(url, first, site);
    const isHome = server.origin === first.origin;
    run.elsewhere = isHome ? '' : server.origin;
    const own = isHome ? secrets : {};
    const host = url.origin === first.origin ? (site ?? url.host) : url.host;
    const plain = await openTcp(run, network, { host: hostOf(server), port: portOf(server) });
    // The certificate is that of the site, whichever server is asked.
    const name = canonicalHost(host.replace(/:\d+$/, '')) ?? hostOf(url);
    const socket = url.protocol === 'https:' ? await openTls(run, plain, name, tls) : plain;
    run.enter('wait');
    const { response } = await exchange(socket, {
      ...{ method: 'GET', path: url.pathname + url.search, headBytesMax: limits.checks.headerBytesMax },
      guesses: { status: true, endOfHead: true },
      headers: cookies.addTo({ host, ...HEADERS, ...own }, server),
    });
    const { statusCode: status = 0, headers } = response;
    if (!REDIRECTS.has(status) || headers.location === undefined || input.expect.status.includes(status))
      return judge(run, response, input.expect);
    socket.destroy();
    if (redirects === limits.checks.redirectsMax) throw new Down(`more than ${redirects} redirects`);
    cookies.keep(server, response);
    const next = redirectOf(headers.location, url);
    if (next === null) throw new Down('redirect to something other than HTTP');
    url = next;
  }
}
