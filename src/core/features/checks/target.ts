// The URL of a check.
//
//   http://host/path   https://user:password@host:8443/path?query
//   tcp://host:5432    tls://host   tls://host:993
//   smtp://host:587    imap://host    pop3://host    with STARTTLS
//   smtps://host       imaps://host   pop3s://host   begin with TLS
//   smtp://host?hello=mon.example.com   greets with this name
//   ping://host
//   dns://example.com?type=MX        asks the resolver of the agent's host
//   dns://10.0.0.53/example.com      asks this server, as in RFC 4501
import { invalidArgument } from '../../base/errors.ts';
import { checkLogin } from '../../base/net/url-login.ts';
import { helloOf, isUrl, toUrl } from '../../base/net/url.ts';
import { decoded } from '../../base/net/http-url.ts';

const DNS_TYPES = ['A', 'AAAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'] as const;

const MAIL_PORTS = { smtp: 25, imap: 143, pop3: 110, smtps: 465, imaps: 993, pop3s: 995 } as const;
export type MailProtocol = keyof typeof MAIL_PORTS;
/** A run of these may see a certificate. */
export const TLS_PROTOCOLS: readonly string[] = ['http', 'https', 'tls', ...Object.keys(MAIL_PORTS)];

export interface Endpoint {
  /** A name in ASCII, or an IP address without brackets. */
  readonly host: string;
  readonly port: number;
}

export type Target =
  | ({ readonly protocol: 'http' | 'https' | 'tcp' | 'tls' | MailProtocol; readonly hello?: string } & Endpoint)
  | { readonly protocol: 'ping'; readonly host: string }
  | {
      readonly protocol: 'dns';
      readonly name: string;
      readonly type: (typeof DNS_TYPES)[number];
      /** Null for the resolver of the agent's host. */
      readonly server: Endpoint | null;
    };

const PORTS = { http: 80, https: 443, tcp: 0, tls: 443, dns: 53, ping: 0, ...MAIL_PORTS } as const;
const wrong = (problem: string) => invalidArgument('url', problem);

/** @throws VedetteError INVALID_ARGUMENT naming `url`. The message does not contain the URL. */
export function parseTarget(text: string): Target {
  const scheme = /^(https?|tcp|tls|dns|ping|(?:smtp|imap|pop3)s?):\/\/(?![/\\])/i.exec(text)?.[1]?.toLowerCase();
  if (scheme === undefined)
    throw wrong(
      'url must begin with http://, https://, tcp://, tls://, dns://, ping://, smtp://, imap://, pop3://, smtps://, imaps:// or pop3s://, and a host',
    );
  const protocol = scheme as keyof typeof PORTS;
  const form = protocol === 'ping' ? 'ping://HOST, or ping://[ADDRESS] for IPv6' : `${protocol}://HOST:PORT`;
  if (!isUrl(text)) {
    checkLogin(text, 'url');
    throw wrong(`url has no valid host or port: write ${form}`);
  }
  const url = toUrl(text);
  const endpoint = { host: asciiName(url.hostname), port: url.port === '' ? PORTS[protocol] : Number(url.port) };
  if (protocol === 'ping' && url.port !== '')
    throw wrong('ping:// takes no port: write ping://HOST, or tcp://HOST:PORT');
  if (protocol !== 'ping' && endpoint.port === 0) throw wrong(`url needs a port from 1 to 65535: write ${form}`);
  if (protocol === 'http' || protocol === 'https') {
    if (decoded(`${url.username}:${url.password}`) === null)
      throw wrong('the user or the password in url has a %: write it as %25');
    return { protocol, ...endpoint };
  }
  if (url.username !== '' || url.password !== '') throw wrong(`${protocol}:// takes no user or password`);
  if (protocol === 'dns') return dnsTarget(url, endpoint);
  const hello = protocol.startsWith('smtp') && url.search !== '' ? helloIn(url) : undefined;
  if (url.pathname.length > 1 || (url.search !== '' && hello === undefined))
    throw wrong(`${protocol}:// takes no path: write ${form}`);
  if (['smtp:465', 'imap:993', 'pop3:995'].includes(`${protocol}:${url.port}`))
    throw wrong(`${protocol}:// uses STARTTLS, but port ${url.port} begins with TLS: write ${protocol}s://HOST`);
  if (['smtps:25', 'smtps:587', 'imaps:143', 'pop3s:110'].includes(`${protocol}:${url.port}`))
    throw wrong(
      `${protocol}:// begins with TLS, but port ${url.port} uses STARTTLS: write ${protocol.slice(0, -1)}://HOST:${url.port}`,
    );
  return { protocol, ...endpoint, ...(hello !== undefined && { hello }) };
}

function helloIn(url: URL): string {
  const hello = helloOf(url);
  if (hello !== '' && url.searchParams.size === 1) return hello;
  throw wrong(`${url.protocol}// takes only ?hello=, with a name such as mon.example.com`);
}

/** A URL reads `010` as an octal number, and fills a short address with zeros. @param url one that `parseTarget` accepts. */
export function addressWarnings(url: string): string[] {
  const meant = asciiName(toUrl(url).hostname);
  const [, written = meant] = /\/\/(?:[^/\\?#]*@)?([^:/\\?#]+)/.exec(url) ?? [];
  if (!/^[\d.]+$/.test(meant) || written === meant) return [];
  return [`the host ${written} in url means ${meant}: write an address as four numbers without leading zeros`];
}

function dnsTarget({ pathname, port, search }: URL, endpoint: Endpoint): Target {
  // RFC 4501 also writes `?TYPE=MX;CLASS=IN`.
  const searchParams = new URLSearchParams(
    search
      .toLowerCase()
      .replaceAll(';', '&')
      .replace(/\bclass=in\b/, ''),
  );
  const asked = (searchParams.get('type') ?? 'A').toUpperCase();
  const type = DNS_TYPES.find((each) => each === asked);
  if (type === undefined || [...searchParams.keys()].some((name) => name !== 'type'))
    throw wrong(`dns:// takes only ?type=, with one of ${DNS_TYPES.join(', ')}`);
  if (pathname.length > 1) return { protocol: 'dns', name: asciiName(pathname.slice(1)), type, server: endpoint };
  if (port !== '' || /^[\d.]+$|:/.test(endpoint.host))
    throw wrong('url has no name to look up: write dns://NAME, or dns://SERVER/NAME');
  return { protocol: 'dns', name: endpoint.host, type, server: null };
}

/** URL turns names into ASCII, and addresses such as 0x7f.1 into their usual form, only for the schemes of the web. */
function asciiName(name: string): string {
  const url = `http://${name}`;
  if (/[/@]/.test(name) || !isUrl(url)) throw wrong('url has no valid host name');
  return toUrl(url).hostname.replace(/^\[|\]$/g, '');
}
