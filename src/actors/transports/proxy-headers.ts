// Tells whether a call has come through a reverse proxy.
import type { Headers } from '../cluster/access/token-header.ts';

const CLIENT_HEADERS = ['forwarded', 'x-forwarded-for', 'x-real-ip'];
export const PROXY_HEADERS = [...CLIENT_HEADERS, 'x-forwarded-proto', 'x-forwarded-host'];

export const isProxied = (headers: Headers): boolean => PROXY_HEADERS.some((name) => headers[name] !== undefined);

/** What a proxy says about its client. Use it only in messages, because anybody can send these headers. */
export const proxiedClient = (headers: Headers): string =>
  String(CLIENT_HEADERS.map((name) => headers[name]).find(Boolean) ?? 'an unknown address');
