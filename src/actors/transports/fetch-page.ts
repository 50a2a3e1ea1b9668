// Gets a page of metrics over HTTP, piece by piece.
import { StringDecoder } from 'node:string_decoder';
import { limits } from '../../core/base/limits.ts';
import type { PageOptions } from '../agent/watch/scrape/config-ports.ts';
import { beginningOf, type HttpOptions, httpRequest } from './outgoing/http-client.ts';

const HEADERS = { accept: 'text/plain;version=0.0.4,*/*;q=0.1', 'accept-encoding': 'gzip' };

/** Throws an error that says why the page is missing or incomplete. With `form`, it is a POST. @param url may have a user and a password. */
export async function* fetchPage(
  url: string,
  signal: AbortSignal,
  {
    form,
    errorBytesMax,
    decode,
    ...options
  }: Partial<HttpOptions> & Pick<PageOptions, 'form' | 'errorBytesMax' | 'decode'> = {},
): AsyncGenerator<string> {
  const { waitMs: timeoutMs, redirectsMax } = limits.scrape;
  const response = await httpRequest(
    { method: form === undefined ? 'GET' : 'POST', url, body: form, signal },
    { timeoutMs, redirectsMax, ...options, headers: { ...HEADERS, ...options.headers } },
  );
  const { status, withoutLoginAt, body, close } = response;
  const decoder = new StringDecoder();
  try {
    if (status < 200 || status >= 300) {
      const details = errorBytesMax && { status, body: await beginningOf(response, errorBytesMax) };
      const cause = withoutLoginAt && ` after a redirect to ${withoutLoginAt}, which does not get the login`;
      throw Object.assign(new Error(`HTTP ${status}${cause}`), details);
    }
    const decoded = decode?.(response.headers['content-type'] ?? '', body);
    if (decoded) return yield* decoded;
    for await (const piece of body) yield decoder.write(piece);
    yield decoder.end();
  } catch (error) {
    const isCut = error instanceof Error && error.message === 'aborted';
    throw isCut ? new Error('the connection closed before the end of the page', { cause: error }) : error;
  } finally {
    close();
  }
}
