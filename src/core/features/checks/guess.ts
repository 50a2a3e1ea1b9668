// Makes a check from what a user types.
import { parseUrl } from '../../base/net/url.ts';

/** Completes `example.com` or `db:5432`. A port that may not be HTTP gets a TCP check, which cannot fail for that reason. */
export function completeUrl(typed: string): string {
  const text = typed.trim();
  if (/^[^/?]*:\/\//.test(text)) return text;
  const [, host = '', port, path = ''] = /^(?:[^/?]*@)?(\[.*?\]|[^:/?]*)(?::(\d+))?(.*)/s.exec(text) ?? [];
  if (port === undefined) return `${/\..*[^\d.]/.test(host) && !host.endsWith('.local') ? 'https' : 'http'}://${text}`;
  if (port.endsWith('443')) return `https://${text}`;
  return `${path !== '' || ['80', '3000', '8000', '8080'].includes(port) ? 'http' : 'tcp'}://${text}`;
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

/** A free name such as `example.com` or `db-5432`. It has nothing of a path or a login, which may be secret. */
export function nameFor(url: string, taken: readonly string[]): string {
  const { scheme, host, port } = partsOf(url);
  const base = `${scheme === 'dns' ? 'dns-' : ''}${host}${port && `:${port}`}`
    .replace(/[^\w.-]+/g, '-')
    .replace(/^[\W_]+/, '');
  const first = base.slice(0, 58) || 'check';
  let name = first;
  for (let number = 2; taken.includes(name); number++) name = `${first}-${number}`;
  return name;
}
