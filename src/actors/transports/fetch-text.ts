// Functions that the clients of HTTP share.
import { unescape } from 'node:querystring';
import { describeError } from '../../core/errors.ts';

/** `fetch` rejects with "fetch failed", and says why in the cause. */
export const describeFetchError = (error: unknown): string =>
  describeError(error instanceof Error ? (error.cause ?? error) : error);

/**
 * `fetch` would follow most redirects of a POST with a GET, which has no body. So call it with `redirect: 'manual'`, and check the response
 * with this function.
 */
export const isRedirect = ({ status }: Response): boolean => status >= 300 && status < 400;

/** Splits a URL with a user and a password. `fetch` refuses such URLs, and logs must not show them. */
export function splitCredentials(text: string): {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
} {
  const url = new URL(text);
  const { username, password } = url;
  url.username = '';
  url.password = '';
  if (username === '' && password === '') return { url, headers: {} };
  // Unlike `decodeURIComponent`, this keeps a % that begins no escape.
  const credentials = Buffer.from(`${unescape(username)}:${unescape(password)}`);
  return { url, headers: { Authorization: `Basic ${credentials.toString('base64')}` } };
}
