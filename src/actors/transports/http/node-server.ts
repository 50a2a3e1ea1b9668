// Creates the server of Node.js under http-server.ts, and answers what never becomes a request.
import type { Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext, TlsOptions, TLSSocket } from 'node:tls';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { type Certificates, disconnectOnNewAuthority } from '../certificates.ts';
import { type Handler, serveRequests } from './http-boundary.ts';
import { refuseSocket } from './http-response.ts';
import { http } from './node-http.ts';

/** The response to plain HTTP on an HTTPS port. Its script opens the same address with https://. */
const PLAIN_HTTP_ANSWER = [
  'HTTP/1.1 400 Bad Request',
  'Content-Type: text/html',
  'Connection: close',
  '',
  "This address needs https:// and a token. On the server, `sudo vedette api PATH` needs neither.\n<script>location.protocol = 'https:'</script>\n",
].join('\r\n');

/**
 * Java's client and `curl --http2` offer an upgrade to HTTP/2, and expect the ordinary answer if it is declined. Node.js gives every offer to
 * the listener of `upgrade`, without its body. Version 20 has no option for this, but it decides by the request's field `upgrade`.
 */
class Request extends http.IncomingMessage {
  /** The base class sets it, so it must have no initializer. */
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    return this.offersUpgrade && (this.method === 'CONNECT' || this.headers.upgrade?.toLowerCase() === 'websocket');
  }

  set upgrade(offers: boolean) {
    this.offersUpgrade = offers;
  }
}

/** Returns the certificate for a name that a client asks for, or undefined for the usual one. */
export type ContextFor = (name: string) => SecureContext | undefined;

export function createNodeServer(certificates: Certificates | null, handle: Handler, contextFor?: ContextFor): Server {
  const { requestHeadBytesMax, serverIdleMs } = limits.http;
  const options = { IncomingMessage: Request, maxHeaderSize: requestHeadBytesMax, keepAliveTimeout: serverIdleMs };
  if (certificates === null)
    return serveRequests(http.createServer(options), handle).on('clientError', answerMalformed);
  // A broker asks its clients for a certificate. Clients without one can still connect, but need a token.
  const requestCert = certificates.role === 'broker';
  const byName: TlsOptions = contextFor ? { SNICallback: (name, done) => done(null, contextFor(name)) } : {};
  // Without `ca`, Node.js would load all public authorities.
  const server = serveRequests(
    createTlsServer({ ...options, ...byName, ca: certificates.current.ca, requestCert, rejectUnauthorized: false }),
    handle,
  );
  const unfollow = certificates.follow(({ ca, own }) => {
    if (own !== null) server.setSecureContext({ ca, cert: own.cert, key: own.key });
  });
  server.on('close', unfollow);
  disconnectOnNewAuthority(server, certificates);
  server.on('secureConnection', parseFromStream);
  return server.on('tlsClientError', answerPlainHttp).on('clientError', answerMalformed);
}

/**
 * Node.js pauses its parser if a request arrives before the last answer has drained. TLS still hands it the rest of what it has read, which
 * is then lost (HPE_PAUSED). A listener for `data` makes Node.js feed the parser from the socket's stream, which keeps that rest.
 */
function parseFromStream(socket: TLSSocket): void {
  const listener = () => {};
  socket.on('data', listener).off('data', listener);
}

/** The answers of Node.js have no body, so they name no limit. */
function answerMalformed({ code = '' }: NodeJS.ErrnoException, socket: Duplex): void {
  // Each further piece of a refused request is an error again.
  if (socket.writableEnded) return;
  const { _httpMessage: response } = socket as { _httpMessage?: ServerResponse | null };
  const limit = sizeText(limits.http.requestHeadBytesMax);
  if (!socket.writable || response?.headersSent === true) socket.destroy();
  else if (code === 'HPE_HEADER_OVERFLOW')
    refuseSocket(socket, invalidArgument('path', `the URL and the headers must not be larger than ${limit}`), 431);
  else if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    refuseSocket(socket, new VedetteError('DEADLINE_EXCEEDED', 'the request did not arrive in time'), 408);
  else if (code.startsWith('HPE_')) refuseSocket(socket, invalidArgument('request', 'the request is not valid HTTP'));
  else socket.destroy();
}

/** Browsers try http:// if no scheme was entered. Without an answer they would only say that the page does not work. */
function answerPlainHttp(error: NodeJS.ErrnoException, socket: TLSSocket): void {
  if (error.code !== 'ERR_SSL_HTTP_REQUEST') return;
  // The TCP socket under the TLS socket. Node.js has no public name for it.
  const { _parent: connection } = socket as { _parent?: Socket };
  connection?.end(PLAIN_HTTP_ANSWER);
}
