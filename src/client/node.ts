// `vedette/client` in Node.js. It does not use `fetch`, which takes no private authority.
import { Agent as HttpAgent, type IncomingMessage, request as requestHttp } from 'node:http';
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import WebSocket from 'ws';
import { ApiError } from './api-error.ts';
import { type Client, type ConnectOptions, createClient } from './client.ts';
import type { HttpRequest, HttpResponse, Socket } from './platform.ts';
import { missingToken } from './token.ts';

export * from './exports.ts';

/** Idle connections are closed before the server closes them, so that no request is sent on a closing one. */
const IDLE_MS = 4_000;
/** A request fails if the server is silent for this time. The longest query takes 30 s, and a change less. */
const SILENCE_MS = 60_000;
/** If a name has several addresses, Node.js gives up each but the last after 250 ms. That is too short for a far server. */
const PATIENT = { autoSelectFamilyAttemptTimeout: 1_000 };

/** Returns a client of the dashboard at `url`. Queries also work with the HTTP address of a broker. */
export function connect(url: string | URL, options: ConnectOptions = {}): Client {
  const ca = options.ca === undefined ? undefined : Buffer.from(options.ca).toString('utf8');
  if (ca?.includes('-----BEGIN') === false)
    throw new ApiError('INVALID_ARGUMENT', "ca must be the content of a PEM file: readFileSync('ca.crt')", 'ca');
  const pool = { keepAlive: true, timeout: IDLE_MS, ...PATIENT };
  const [plain, secure] = [new HttpAgent(pool), new HttpsAgent({ ...pool, ca })];
  return createClient(url, options, () => ({
    async send(request) {
      const response = await send(request, request.url.startsWith('https:') ? secure : plain);
      if (response.status === 401 && request.headers['Authorization'] === undefined) throw missingToken();
      return response;
    },
    openSocket(url, subprotocol, token) {
      const socket = new WebSocket(url, subprotocol, {
        ...PATIENT,
        ca,
        headers: token ? { Authorization: `Bearer ${token}` } : {},
      });
      // A close waits 30 s for a server that is gone, and keeps the process alive meanwhile.
      return Object.assign(socket, { close: socket.terminate }) as unknown as Socket;
    },
  }));
}

async function send({ url, method, headers, body, signal }: HttpRequest, agent: HttpAgent): Promise<HttpResponse> {
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = {
        method,
        agent,
        signal,
        timeout: SILENCE_MS,
        headers: { ...headers, 'Accept-Encoding': 'gzip' },
      };
      const sent = (agent instanceof HttpsAgent ? requestHttps : requestHttp)(url, options, resolve);
      sent.on('timeout', () => sent.destroy(new Error(`no answer within ${SILENCE_MS / 1000} s`)));
      sent.on('error', reject).end(body);
    });
    const bytes = await buffer(response);
    return {
      status: response.statusCode ?? 0,
      contentType: response.headers['content-type'] ?? '',
      body: response.headers['content-encoding'] === 'gzip' ? await promisify(gunzip)(bytes) : bytes,
    };
  } catch (error) {
    throw problemOf(error as NodeJS.ErrnoException, new URL(url).origin);
  }
}

function problemOf({ code = '', message }: NodeJS.ErrnoException, origin: string): ApiError {
  const wrong = (text: string, field: string) => new ApiError('FAILED_PRECONDITION', `${origin} ${text}`, field);
  if (/SELF_SIGNED|UNABLE_TO_(?:VERIFY|GET_ISSUER)/.test(code))
    return wrong('has a certificate of an unknown authority; pass the content of its ca.crt as the option ca', 'ca');
  if (code.includes('CERT')) return wrong(`has a certificate that is not valid: ${message}`, 'ca');
  if (code === 'EPROTO') return wrong('does not speak HTTPS; try http://', 'url');
  return new ApiError('UNREACHABLE', `${origin} does not answer: ${message || code}`);
}
