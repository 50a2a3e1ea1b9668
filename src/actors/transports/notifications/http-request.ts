// One HTTP request to a receiver, directly or through a proxy. `fetch` will not do: it refuses some ports, and takes no proxy and no CA.
import {
  type ClientRequest,
  request as requestHttp,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type RequestOptions,
} from 'node:http';
import { request as requestHttps } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { connect, rootCertificates } from 'node:tls';
import type { Answer } from '../../../core/alerts/messages/answers.ts';
import { isProxyUrl } from '../../../core/alerts/receiver.ts';
import { describeError } from '../../../core/errors.ts';
import { limits } from '../../../core/limits.ts';
import { durationText } from '../../../core/units.ts';
import { splitCredentials } from '../fetch-text.ts';
import { hostOf, portOf } from './proxy.ts';

export interface HttpRequest {
  readonly method: 'GET' | 'POST';
  /** A user and a password in it are sent as basic authentication. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** '' for none. */
  readonly proxy: string;
  /** The certificates to trust, as PEM. By default those of Node.js. */
  readonly ca: string | undefined;
}

const { sendMs } = limits.alerts;
/** The maximum number of characters to read from a response. */
const ANSWER_MAX = 16_384;

/** The name must be given, or the certificate is checked against the header Host. TLS allows no address as a name. */
const tlsFor = (url: URL) => ({ host: hostOf(url), servername: isIP(hostOf(url)) === 0 ? hostOf(url) : '' });

function open(to: URL, options: RequestOptions, ca: string | readonly string[] | undefined): ClientRequest {
  const common = { host: hostOf(to), port: portOf(to), agent: false, ...options };
  if (to.protocol === 'http:') return requestHttp(common);
  return requestHttps({ ...common, ...tlsFor(to), ...(ca !== undefined && { ca: [ca].flat() }) });
}

/** A company's proxy may have a certificate of the company's CA, or a public one. */
function openAtProxy(
  { proxy, ca }: HttpRequest,
  { headers, ...options }: Omit<RequestOptions, 'headers'> & { headers: OutgoingHttpHeaders },
): ClientRequest {
  const { url, headers: credentials } = splitCredentials(proxy);
  const authorization = credentials['Authorization'];
  const all = { ...headers, ...(authorization !== undefined && { 'Proxy-Authorization': authorization }) };
  return open(url, { ...options, headers: all }, ca === undefined ? undefined : [...rootCertificates, ca]);
}

/** Has the proxy open a connection to the receiver. It sees the host, but neither the path nor the message. */
function openTunnel(request: HttpRequest, to: URL, signal: AbortSignal): Promise<Socket> {
  const path = `${to.hostname}:${portOf(to)}`;
  return new Promise((resolve, reject) => {
    openAtProxy(request, { method: 'CONNECT', path, headers: { Host: path }, signal })
      .on('error', reject)
      .on('connect', ({ statusCode, statusMessage }: IncomingMessage, socket: Socket) => {
        if (statusCode === 200) return resolve(socket);
        socket.destroy();
        reject(new Error(`the proxy answered ${statusCode} ${statusMessage}`));
      })
      .end();
  });
}

async function start(request: HttpRequest, signal: AbortSignal): Promise<ClientRequest> {
  const { method, body, proxy, ca } = request;
  const { url, headers: credentials } = splitCredentials(request.url);
  const length = method === 'POST' && { 'Content-Length': Buffer.byteLength(body) };
  const headers = { Host: url.host, 'User-Agent': 'vedette', ...length, ...credentials, ...request.headers };
  const options = { method, path: `${url.pathname}${url.search}`, headers, signal };
  if (proxy === '') return open(url, options, ca);
  if (url.protocol === 'http:') return openAtProxy(request, { ...options, path: `${url.origin}${options.path}` });
  const socket = await openTunnel(request, url, signal);
  const createConnection = () => connect({ socket, ...tlsFor(url), ...(ca !== undefined && { ca }) });
  return requestHttp({ ...options, createConnection }).on('close', () => socket.destroy());
}

/** The status decides, even if the rest of the answer is cut off. */
async function answerOf(response: IncomingMessage): Promise<Answer> {
  let text = '';
  try {
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk as string;
      if (text.length > ANSWER_MAX) break;
    }
  } catch {
    text += '…';
  }
  return { status: response.statusCode ?? 0, headers: response.headers, text };
}

/** Follows no redirect. Rejects if no answer arrives within `sendMs`. */
export async function httpRequest(request: HttpRequest): Promise<Answer> {
  const { proxy, body } = request;
  if (proxy !== '' && !isProxyUrl(proxy))
    throw new Error('the proxy in HTTPS_PROXY or HTTP_PROXY cannot be used: write http://USER:PASSWORD@HOST:PORT');
  const signal = AbortSignal.timeout(sendMs);
  try {
    const outgoing = await start(request, signal);
    const response = new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on('error', reject).on('response', resolve).end(body);
    });
    return await answerOf(await response);
  } catch (error) {
    // If a name has several addresses, each has its own error.
    const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
    const why = signal.aborted ? `within ${durationText(sendMs)}` : `(${describeError(cause)})`;
    throw new Error(`no answer ${proxy === '' ? '' : `through the proxy ${new URL(proxy).host} `}${why}`);
  }
}
