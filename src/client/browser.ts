// `vedette/client` in browsers.
import { type Client, type ConnectOptions, createClient } from './client.ts';
import type { Socket } from './platform.ts';

export * from './exports.ts';

declare const WebSocket: new (url: string, subprotocols: string[]) => Socket;

/** Returns a client of the dashboard at `url`, which must have the origin of the page. */
export const connect = (url: string | URL, options: ConnectOptions = {}): Client =>
  createClient(url, options, (token) => ({
    async send({ url, method, headers, body = null, signal = null }) {
      const response = await fetch(url, { method, headers, body: body as string | null, signal });
      const contentType = response.headers.get('Content-Type') ?? '';
      return { status: response.status, contentType, body: new Uint8Array(await response.arrayBuffer()) };
    },
    // A browser cannot add a header to a WebSocket, and proxies write URLs to their logs.
    openSocket: (url, subprotocol) => new WebSocket(url, [subprotocol, ...(token ? [`vedette.token.${token}`] : [])]),
  }));
