// One run of an HTTP or HTTPS check. Each request, also after a redirect, has its own connection.
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { canonicalHost } from '../../../core/checks/addresses.ts';
import type { ProbeInput } from '../../../core/checks/probe.ts';
import { limits } from '../../../core/limits.ts';
import { sizeText } from '../../../core/units.ts';
import { REDIRECTS } from '../fetch-page.ts';
import { splitCredentials } from '../fetch-text.ts';
import { http } from '../node-http.ts';
import { hostOf, portOf } from '../notifications/proxy.ts';
import { searchBody } from './body.ts';
import { type Network, openTcp, openTls, type Trust } from './connect.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

type Headers = Readonly<Record<string, string>>;

const HEADERS: Headers = { 'user-agent': 'vedette', accept: '*/*', 'accept-encoding': 'gzip' };

const lowerCase = (headers: Headers): Headers =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));

function get(socket: Socket, { pathname, search }: URL, headers: Headers): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const options = {
      ...{ path: pathname + search, headers, setHost: false, createConnection: () => socket },
      // Browsers accept the sloppy HTTP of printers and routers. It is harmless on a connection with one request.
      ...{ insecureHTTPParser: true, maxHeaderSize: limits.checks.headerBytesMax },
    };
    http.request(options, resolve).on('upgrade', resolve).on('error', reject).end();
  });
}

function redirectOf(location: string, from: URL): URL {
  // Node.js reads headers as Latin-1, but servers write UTF-8.
  const text = Buffer.from(location, 'latin1').toString();
  const url = URL.canParse(text, from.href) ? new URL(text, from) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Down('redirect to something other than HTTP');
  return url;
}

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

export async function probeHttp(run: Run, network: Network, trust: Trust, input: ProbeInput): Promise<void> {
  const { url: first, headers: login } = splitCredentials(input.url);
  const secrets = lowerCase({ ...login, ...input.headers });
  const cookies = createCookies();
  let url = first;
  for (let redirects = 0; ; redirects++) {
    const isHome = url.origin === first.origin;
    run.elsewhere = isHome ? '' : url.origin;
    const own = isHome ? secrets : {};
    const host = own['host'] ?? url.host;
    const plain = await openTcp(run, network, { host: hostOf(url), port: portOf(url) });
    // With a header Host, a check asks one server of a site by its address. The certificate is then that of the site.
    const name = canonicalHost(host.replace(/:\d+$/, '')) ?? hostOf(url);
    const socket = url.protocol === 'https:' ? await openTls(run, plain, name, trust) : plain;
    run.enter('wait');
    const response = await get(socket, url, cookies.addTo({ host, ...HEADERS, ...own }, url));
    const { statusCode: status = 0, headers } = response;
    if (!REDIRECTS.has(status) || headers.location === undefined || input.expect.status.includes(status))
      return judge(run, response, input.expect);
    socket.destroy();
    if (redirects === limits.checks.redirectsMax) throw new Down(`more than ${redirects} redirects`);
    cookies.keep(url, response);
    url = redirectOf(headers.location, url);
  }
}
