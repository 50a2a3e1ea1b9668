// Makes a check from what a user types.
import { parseUrl } from '../../base/net/url.ts';

/** The ports of file, login, mail, name, database and queue servers that do not speak HTTP. */
const NOT_HTTP = new Set([
  21, 22, 23, 25, 53, 110, 143, 389, 445, 465, 587, 636, 993, 995, 1433, 1521, 1883, 2049, 2181, 3306, 3307, 3389, 4222,
  5432, 5433, 5672, 5900, 6379, 6380, 6432, 9042, 9092, 11211, 26379, 27017,
]);

/** Completes `example.com` or `db:5432`. An unknown port gets HTTP: a wrong guess then fails at once, while TCP would hide a broken site. */
export function completeUrl(typed: string): string {
  const text = typed.trim();
  if (/^[^/?]*:\/\//.test(text)) return text;
  const [, host = '', port, path = ''] = /^(?:[^/?]*@)?(\[.*?\]|[^:/?]*)(?::(\d+))?(.*)/s.exec(text) ?? [];
  if (port === undefined) return `${/\..*[^\d.]/.test(host) && !host.endsWith('.local') ? 'https' : 'http'}://${text}`;
  if (port.endsWith('443')) return `https://${text}`;
  return `${path === '' && NOT_HTTP.has(Number(port)) ? 'tcp' : 'http'}://${text}`;
}

/** It parses the URL as one of FTP, so that only the port 21 is left out. */
function partsOf(url: string) {
  const [, written = '', rest = ''] = /^(\w+):\/\/(.*)/s.exec(url) ?? [];
  const scheme = written.toLowerCase();
  const place = scheme === 'dns' ? rest.replace(/^[^/]*\/(?=[^?])/, '') : rest;
  const { hostname = '', port = '' } = parseUrl(`ftp://${place}`) ?? {};
  return { scheme, host: hostname.replace(/^www\./, ''), port };
}

const SERVICES: Readonly<Record<string, string>> = {
  21: 'FTP',
  22: 'SSH',
  3306: 'MySQL',
  3389: 'Remote desktop',
  5432: 'PostgreSQL',
  6379: 'Redis',
  27017: 'MongoDB',
};

/** A title such as `PostgreSQL on db`; '' if the name says as much. Like the name, it has nothing that may be secret. */
export function titleFor(url: string, name: string): string {
  const { scheme, host, port } = partsOf(url);
  const address = port === '' ? host : `${host}:${port}`;
  const web = /[a-z].*\./i.test(host) ? address : `Web site on ${address}`;
  const titles: Readonly<Record<string, string>> = {
    http: web,
    https: web,
    tcp: `${SERVICES[port || '21'] ?? `Port ${port}`} on ${host}`,
    ping: `Ping to ${host}`,
    dns: `DNS of ${host}`,
  };
  const title = Object.hasOwn(titles, scheme) ? (titles[scheme] ?? '') : `${scheme.toUpperCase()} on ${address}`;
  return host === '' || title === name ? '' : title;
}

const spelled = (text: string): string => text.replace(/[^\w.-]+/g, '-').replace(/^[\W_]+/, '');

function freeName(base: string, taken: readonly string[]): string {
  const first = spelled(base).slice(0, 58) || 'check';
  let name = first;
  for (let number = 2; taken.includes(name); number++) name = `${first}-${number}`;
  return name;
}

/** A free name such as `example.com` or `db-5432`. It has nothing of a path or a login, which may be secret. */
export function nameFor(url: string, taken: readonly string[]): string {
  const { scheme, host, port } = partsOf(url);
  return freeName(`${scheme === 'dns' ? 'dns-' : ''}${host}${port && `:${port}`}`, taken);
}

/** What somebody calls a check is its name. If it cannot be one, as `Nightly backup`, it is its title, and gives it a free name. */
export function calledAs(typed: string, taken: readonly string[]): { readonly name: string; readonly title?: string } {
  if (spelled(typed) === typed) return { name: typed };
  const plain = typed.normalize('NFKD').replaceAll(/\p{M}|\W+$/gu, '');
  return { name: freeName(plain.toLowerCase(), taken), title: typed };
}

const KINDS = [...Object.values(SERVICES), 'Web site', 'Port \\d+', 'Ping', 'DNS', 'TLS', '(?:SMTP|IMAP|POP3)S?'];
const MADE_TITLE = new RegExp(`^(?:(${KINDS.join('|')}) (?:on|to|of) )?(\\[.*\\]|[a-z\\d._-]+)(:\\d+)?$`);

/**
 * Returns the title or name of a check without the address that `titleFor` or `nameFor` has put there: `Web site`, `PostgreSQL`.
 * Those make both from the same address, so a title that people have typed does not fit the name, and stays as it is.
 */
export function withoutAddress(title: string, name: string): string {
  const [, what, host = '', port] = MADE_TITLE.exec(title) ?? [];
  const start = spelled(`${what === 'DNS' ? 'dns-' : ''}${host}`).slice(0, 58);
  const isMade =
    start !== '' && name.startsWith(start) && (what !== undefined || port !== undefined || host.includes('.'));
  if (!isMade) return title;
  return what === undefined ? 'Web site' : what.replace(/^Port \d+$/, 'Service');
}

/** Returns `name`, or `name 2` and so on if that is taken, and takes it. */
export function takePublicName(name: string, taken: Set<string>): string {
  let free = name;
  for (let number = 2; taken.has(free); number++) free = `${name} ${number}`;
  taken.add(free);
  return free;
}
