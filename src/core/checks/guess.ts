// Makes a check from what a user types.
import { parseUrl } from '../url.ts';

/** Completes `example.com` or `db:5432`. A port that may not be HTTP gets a TCP check, which cannot fail for that reason. */
export function completeUrl(typed: string): string {
  const text = typed.trim();
  if (/^[^/?]*:\/\//.test(text)) return text;
  const [, host = '', port, path = ''] = /^(?:[^/?]*@)?(\[.*?\]|[^:/?]*)(?::(\d+))?(.*)/s.exec(text) ?? [];
  if (port === undefined) return `${/\..*[^\d.]/.test(host) && !host.endsWith('.local') ? 'https' : 'http'}://${text}`;
  if (port.endsWith('443')) return `https://${text}`;
  return `${path !== '' || ['80', '3000', '8000', '8080'].includes(port) ? 'http' : 'tcp'}://${text}`;
}

/** A free name such as `example.com` or `db-5432`. It has nothing of a path or a login, which may be secret. */
export function nameFor(url: string, taken: readonly string[]): string {
  const [, scheme = '', rest = ''] = /^(\w+):\/\/(.*)/s.exec(url) ?? [];
  const isDns = scheme.toLowerCase() === 'dns';
  const place = isDns ? rest.replace(/^[^/]*\/(?=[^?])/, '') : rest;
  const host = parseUrl(`ftp://${place}`)?.host.replace(/^www\./, '') ?? '';
  const base = `${isDns ? 'dns-' : ''}${host}`.replace(/[^\w.-]+/g, '-').replace(/^[\W_]+/, '');
  const first = base.slice(0, 58) || 'check';
  let name = first;
  for (let number = 2; taken.includes(name); number++) name = `${first}-${number}`;
  return name;
}
