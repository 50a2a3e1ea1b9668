// Opens a connection to another system: directly or through an HTTP proxy, with or without TLS.
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createConnection, isIP, type Socket } from 'node:net';
import { connect } from 'node:tls';
import type { Endpoint } from '../../../core/features/checks/target.ts';
import { limits } from '../../../core/base/limits.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { SYSTEM_NAMES } from '../probes/names.ts';
import { exchange } from './exchange.ts';
import { createLookUp } from './look-up.ts';
import { race } from './race.ts';
import { acceptsAnyCertificate, type TlsOptions, type Trust, trustOf } from './trust.ts';
import { hostOf, portOf, splitCredentials } from './url-parts.ts';

export interface ConnectionOptions extends TlsOptions {
  /** The name that the server's certificate must have, if not the host of the URL. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate. */
  readonly insecure?: boolean | undefined;
  /** The URL of an HTTP proxy, which may have a user and a password. Without it, no proxy is used, whatever the environment says. */
  readonly proxy?: string | undefined;
  /** More headers for the proxy's CONNECT. */
  readonly connectHeaders?: Readonly<Record<string, string>> | undefined;
  /** A Unix socket, which takes the place of the URL's host. */
  readonly socketPath?: string | undefined;
  /** Earlier look-ups, by host. Such a host is looked up again only if its addresses fail. */
  readonly addresses?: ReadonlyMap<string, readonly string[]>;
}

/** With these options, a connection needs no file. */
export type Prepared = Pick<ConnectionOptions, 'addresses' | 'authorities'>;
/** The proxy is '' for a direct connection. */
export type Route = Prepared & { readonly proxy: string };

export async function addressesOf(host: string): Promise<string[]> {
  return [...new Set((await lookup(host, { all: true })).map(({ address }) => address))];
}

const lookUp = createLookUp({ ...SYSTEM_NAMES, askSystem: addressesOf });

/** Runs a step on a socket that nobody else has yet, and closes it if the step fails or the signal ends it. */
async function prepare<T>(socket: Socket, signal: AbortSignal, step: () => Promise<T>): Promise<T> {
  const stopListening = whenAborted(signal, () => socket.destroy());
  try {
    return await step();
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    stopListening();
  }
}

async function openDirectly({ host, port }: Endpoint, { addresses }: Prepared, signal: AbortSignal): Promise<Socket> {
  const known = addresses?.get(host);
  if (known !== undefined) return race(known, port, signal).catch(() => openDirectly({ host, port }, {}, signal));
  return race(isIP(host) === 0 ? await lookUp(host, signal) : [host], port, signal);
}

/** The messages of OpenSSL are lines of its log, with addresses and the names of source files. */
function inPlainWords(error: unknown): unknown {
  const reason = error instanceof Error ? /:SSL routines:\w*:([^:]+)/.exec(error.message)?.[1] : undefined;
  if (reason === undefined) return error;
  const isPlain = /wrong version number|packet length too long/.test(reason);
  return new Error(isPlain ? 'the server does not speak TLS; try http://' : `the TLS handshake failed: ${reason}`);
}

function withTls(plain: Socket, name: string, trust: Trust, insecure: boolean, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ socket: plain, ...trust.optionsFor(name) }).on('error', () => {});
  return prepare(socket, signal, async () => {
    await once(socket, 'secureConnect', { signal }).catch((error: unknown) => Promise.reject(inPlainWords(error)));
    const problem = insecure || acceptsAnyCertificate() ? null : trust.problemOf(socket, name);
    if (problem !== null) throw problem;
    return socket;
  });
}

export function proxyHeaders(proxy: string): Readonly<Record<string, string>> {
  const authorization = splitCredentials(proxy).headers['Authorization'];
  return authorization === undefined ? {} : { 'proxy-authorization': authorization };
}

async function openProxy(proxy: string, options: ConnectionOptions, signal: AbortSignal): Promise<Socket> {
  const url = toUrl(proxy);
  // A company's proxy may have a certificate of the company's CA, or a public one.
  const trust = url.protocol === 'https:' ? trustOf({ ca: options.ca, authorities: options.authorities }, true) : null;
  const socket = await openDirectly({ host: hostOf(url), port: portOf(url) }, options, signal);
  return trust === null ? socket : withTls(socket, hostOf(url), trust, false, signal);
}

/** A proxy sees the host of such a connection, but not what it carries. */
export async function openTcp(to: Endpoint, options: ConnectionOptions, signal: AbortSignal): Promise<Socket> {
  const { proxy = '' } = options;
  if (proxy === '') return openDirectly(to, options, signal);
  const socket = await openProxy(proxy, options, signal);
  const path = `${to.host.includes(':') ? `[${to.host}]` : to.host}:${to.port}`;
  const headers = { host: path, connection: 'keep-alive', ...proxyHeaders(proxy), ...options.connectHeaders };
  return prepare(socket, signal, async () => {
    const headBytesMax = limits.http.responseHeadBytesMax;
    const { response } = await exchange(socket, { method: 'CONNECT', path, headers, headBytesMax });
    const { statusCode = 0, statusMessage } = response;
    if (statusCode >= 300) throw new Error(`the proxy answered ${statusCode} ${statusMessage}`);
    return socket;
  });
}

/** For `http:` with a proxy, the socket leads to the proxy, which wants the whole URL in each request. */
export async function openHttp(url: URL, options: ConnectionOptions, signal: AbortSignal): Promise<Socket> {
  const { proxy = '', serverName = hostOf(url), insecure = false } = options;
  const to = { host: hostOf(url), port: portOf(url) };
  if (options.socketPath !== undefined) {
    const socket = createConnection(options.socketPath).on('error', () => {});
    return prepare(socket, signal, () => once(socket, 'connect', { signal }).then(() => socket));
  }
  if (url.protocol === 'http:')
    return proxy === '' ? openDirectly(to, options, signal) : openProxy(proxy, options, signal);
  const trust = trustOf(options);
  return withTls(await openTcp(to, options, signal), serverName, trust, insecure, signal);
}
