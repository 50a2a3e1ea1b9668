// The client of the HTTP API and of live data, for programs and for the dashboard's own pages (docs/client.md). It knows no platform:
// node.ts and browser.ts are its entries.
import { type Observable, Subject, takeUntil } from 'rxjs';
import { ApiError } from './api-error.ts';
import type { Platform } from './platform.ts';
import { openPull } from './pull.ts';
import { createQueries, type Queries } from './queries.ts';
import { createRequest, type Request } from './request.ts';
import { createSubscriptions, type Subscriptions } from './subscriptions.ts';
import { type TokenOption, tokenSource } from './token.ts';
import { type Transition, type TransitionsWatch, watchTransitions } from './transitions.ts';
import type { OpenTransport, TransportKind } from './transport.ts';
import { openWebSocket } from './websocket.ts';

export interface ConnectOptions {
  /** Needed if the dashboard has certificates, unless a browser has logged in. A function is called before each request and each connection. */
  readonly token?: TokenOption;
  /** The certificate of a private authority, as PEM: the content of ca.crt. Only for Node.js; browsers have their own list. */
  readonly ca?: string | Uint8Array | undefined;
  /** Uses only this transport for subscriptions. By default, they use a WebSocket if one gets through, and pull otherwise. */
  readonly transport?: TransportKind | undefined;
  /** The dashboard's own pages add WebTransport with this. */
  readonly openWebTransport?: OpenTransport | undefined;
}

export interface Client extends Queries, Subscriptions {
  /** Calls any route of the HTTP API: `request('GET /api/v1/hosts/{id}', { params: { id } })`. */
  readonly request: Request;
  /** Emits each change of state of the cluster's statecharts. */
  watchTransitions(options?: TransitionsWatch): Observable<Transition>;
}

/** @param platformAt gets the checked address. @throws ApiError INVALID_ARGUMENT */
export function createClient(
  address: string | URL,
  options: ConnectOptions,
  platformAt: (url: string) => Platform,
): Client {
  const url = parseUrl(String(address));
  const getToken = tokenSource(options.token);
  const platform = platformAt(url);
  const request = createRequest(url, getToken, platform);
  const queries = createQueries(request);
  const subscriptions = createSubscriptions(queries, {
    transports: {
      pull: (events) => openPull(request, events),
      websocket: (events) => openWebSocket(url, getToken, platform, events),
      webtransport: options.openWebTransport,
    },
    forced: options.transport,
  });
  const closed = new Subject<void>();
  return {
    request,
    ...queries,
    ...subscriptions,
    watchTransitions: (watch) => watchTransitions(request, watch).pipe(takeUntil(closed)),
    close() {
      closed.next();
      subscriptions.close();
    },
  };
}

function parseUrl(text: string): string {
  const refuse = (why: string) => new ApiError('INVALID_ARGUMENT', `the address ${why}`, 'url');
  // This message does not repeat the address, because of its password.
  if (/^[^/]*\/\/[^/]*@/.test(text)) throw refuse('must not have a user or a password; use the option token');
  try {
    const { protocol, origin, pathname } = new URL(text);
    if (/^https?:$/.test(protocol)) return origin + pathname.replace(/\/+$/, '');
  } catch {
    // The error below says what is right.
  }
  throw refuse(`${JSON.stringify(text)} is not a URL such as http://127.0.0.1:8080 or https://example.com/vedette`);
}
