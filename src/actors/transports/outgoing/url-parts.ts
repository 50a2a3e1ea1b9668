// The parts of a URL, as sockets and requests want them.
import { unescape } from 'node:querystring';
import { parseUrl, toUrl } from '../../../core/base/net/url.ts';

/** An IPv6 address has no brackets. */
export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');
export const portOf = ({ port, protocol }: URL): number => Number(port) || (protocol === 'https:' ? 443 : 80);

export const basicAuthorization = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;

/** Splits a URL with a user and a password. Logs must not show them. */
export function splitCredentials(text: string): {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
} {
  const url = toUrl(text);
  const { username, password } = url;
  url.username = '';
  url.password = '';
  if (username === '' && password === '') return { url, headers: {} };
  // Unlike `decodeURIComponent`, this keeps a % that begins no escape.
  return { url, headers: { Authorization: basicAuthorization(unescape(username), unescape(password)) } };
}

/** The names of headers ignore case, so of two spellings the last one counts. */
export const lowerCaseNames = (headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));

/** Returns where a response sends its client, or null if that is not HTTP. */
export function redirectOf(location: string, from: URL): URL | null {
  // Node.js reads headers as Latin-1. The server must get its bytes back, whatever their charset is.
  const text = location.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  const url = parseUrl(text, from.href);
  return url !== null && /^https?:$/.test(url.protocol) ? url : null;
}
