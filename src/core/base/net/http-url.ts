// Checks of the URLs of HTTP servers and proxies.
import { parseUrl, toUrl } from './url.ts';

export const isHttp = (text: string): boolean => /^https?:$/.test(parseUrl(text)?.protocol ?? '');

export function isProxyUrl(text: string): boolean {
  if (!isHttp(text)) return false;
  const { username, password } = toUrl(text);
  return decoded(`${username}:${password}`) !== null;
}

/** Null if the text has a % that begins no escape. */
export function decoded(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch {
    return null;
  }
}
