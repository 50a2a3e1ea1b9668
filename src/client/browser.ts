// `vedette/client` in browsers.
import { ApiError } from './api-error.ts';
import { type Client, type ConnectOptions, createClient } from './client.ts';
import type { HttpRequest, HttpResponse, Socket } from './platform.ts';
import { missingToken } from './token.ts';

export * from './exports.ts';

declare const WebSocket: new (url: string, subprotocols: string[]) => Socket;
declare const location: { readonly origin: string; readonly protocol: string } | undefined;

/** A request that only looks for the reason of a failure waits this long. */
const PROBE_MS = 3_000;

/** Returns a client of the dashboard at `url`. It must have the origin of the page, or name that in `--allow-origin`. */
export const connect = (url: string | URL, options: ConnectOptions = {}): Client =>
  createClient(url, options, (dashboard) => ({
    send: isOtherOrigin(dashboard) ? (request) => sendAcross(request, dashboard) : send,
    // A browser cannot add a header to a WebSocket, and proxies write URLs to their logs.
    openSocket: (url, subprotocol, token) =>
      new WebSocket(url, [subprotocol, ...(token ? [`vedette.token.${token}`] : [])]),
  }));

const isOtherOrigin = (url: string): boolean =>
  typeof location !== 'undefined' && new URL(url).origin !== location.origin;

async function send({ url, method, headers, body, signal }: HttpRequest): Promise<HttpResponse> {
  const response = await fetch(url, { method, headers, body: (body ?? null) as string | null, signal: signal ?? null });
  const contentType = response.headers.get('Content-Type') ?? '';
  return { status: response.status, contentType, body: new Uint8Array(await response.arrayBuffer()) };
}

async function sendAcross(request: HttpRequest, dashboard: string): Promise<HttpResponse> {
  const response = await send(request).catch(() => {
    request.signal?.throwIfAborted();
    return findObstacle(dashboard);
  });
  if (response.status === 401 && request.headers['Authorization'] === undefined) throw missingToken();
  return response;
}

/** A browser gives a page one error for all that can go wrong between origins. Returns the dashboard's refusal, or throws another reason. */
async function findObstacle(dashboard: string): Promise<HttpResponse> {
  const url = `${dashboard}/api/v1/origin`;
  const signal = AbortSignal.timeout(PROBE_MS);
  const unreachable = (why: string) => new ApiError('UNREACHABLE', `${dashboard} ${why}`);
  const answer = await send({ url, method: 'GET', headers: {}, body: undefined, signal }).catch(() => null);
  if (answer?.status === 204)
    throw unreachable(
      'allows this page, but the request has failed. If that lasts, a proxy must pass on OPTIONS and the Access-Control headers',
    );
  if (answer !== null) return answer;
  // This request succeeds whatever the answer is, but the page cannot read it.
  if (await fetch(url, { mode: 'no-cors', signal }).catch(() => null))
    throw unreachable(
      'is answered by a proxy or another server, not by a dashboard. The dashboard behind it is down, the proxy wants a login, or the address is wrong',
    );
  if (dashboard.startsWith('https:'))
    throw unreachable('does not answer, or the browser does not trust its certificate');
  if (location?.protocol === 'https:')
    throw unreachable('does not answer, or the browser blocks it because this page uses HTTPS');
  throw unreachable('does not answer');
}
