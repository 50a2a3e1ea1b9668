// Gets a page of metrics over HTTP, piece by piece. It does not use `fetch`, which refuses some ports, such as 10080, and takes 11 MB.
import type { IncomingMessage } from 'node:http';
import { pipeline, type Readable, type Transform } from 'node:stream';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { limits } from '../../core/limits.ts';
import { whenAborted } from '../../streams/run-work.ts';
import { splitCredentials } from './fetch-text.ts';
import { http } from './node-http.ts';

const HEADERS = { Accept: 'text/plain;version=0.0.4,*/*;q=0.1', 'Accept-Encoding': 'gzip', 'User-Agent': 'vedette' };
export const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
const DECODERS: ReadonlyMap<string, () => Transform> = new Map<string, () => Transform>([
  ['gzip', createUnzip],
  ['x-gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
]);

/**
 * Throws an error that says why the page is missing or incomplete.
 * @param address may have a user and a password. @param waitMs for the whole page, without the time that the caller spends on its pieces.
 */
export async function* fetchPage(
  address: string,
  signal: AbortSignal,
  waitMs: number = limits.scrape.waitMs,
): AsyncGenerator<string> {
  const ending = new AbortController();
  const stopListening = whenAborted(signal, (reason) => ending.abort(reason));
  const giveUpIn = (ms: number) =>
    setTimeout(() => ending.abort(new Error(`no complete response within ${waitMs / 1000} s`)), Math.max(1, ms));
  let deadline = performance.now() + waitMs;
  let timer = giveUpIn(waitMs);
  try {
    for await (const piece of bodyOf(await follow(address, ending.signal)).setEncoding('utf8')) {
      clearTimeout(timer);
      const leftMs = deadline - performance.now();
      yield piece as string;
      deadline = performance.now() + leftMs;
      timer = giveUpIn(leftMs);
    }
    // A page without a length ends when its connection closes, even if this side closed it.
    ending.signal.throwIfAborted();
  } catch (error) {
    throw ending.signal.aborted ? ending.signal.reason : explained(error);
  } finally {
    clearTimeout(timer);
    stopListening();
    ending.abort();
  }
}

async function follow(address: string, signal: AbortSignal): Promise<IncomingMessage> {
  let { url, headers } = splitCredentials(address);
  for (let redirects = 0; redirects <= limits.scrape.redirectsMax; redirects++) {
    const response = await get(url, { ...HEADERS, ...headers }, signal);
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return response;
    response.destroy();
    const { location } = response.headers;
    if (!REDIRECTS.has(status) || location === undefined) throw new Error(`HTTP ${status}`);
    const next = new URL(location, url);
    if (!/^https?:$/.test(next.protocol)) throw new Error(`it redirects to ${next.protocol}, which is not HTTP`);
    // The password is meant for the first server alone.
    if (next.origin !== url.origin) headers = {};
    url = next;
  }
  throw new Error(`it redirects more than ${limits.scrape.redirectsMax} times`);
}

async function get(url: URL, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<IncomingMessage> {
  const client = url.protocol === 'https:' ? await import('node:https') : http;
  return new Promise((resolve, reject) => {
    // Each scrape has its own connection, because a service may close an idle one just when it is used again.
    const request = client.get(url, { headers, agent: false }, resolve).on('error', reject);
    request.once(
      'close',
      whenAborted(signal, () => request.destroy()),
    );
  });
}

/** Returns the body without its compression. */
export function bodyOf(response: IncomingMessage): Readable {
  const encoding = response.headers['content-encoding']?.trim().toLowerCase() ?? '';
  const decoder = DECODERS.get(encoding);
  // Errors reach the reader through the decoder.
  return decoder === undefined ? response : pipeline(response, decoder(), () => {});
}

function explained(error: unknown): unknown {
  // A name with several addresses gives an error for each, and no message.
  if (error instanceof AggregateError) return error.errors[0];
  const isCut = error instanceof Error && error.message === 'aborted';
  return isCut ? new Error('the connection closed before the end of the page', { cause: error }) : error;
}
