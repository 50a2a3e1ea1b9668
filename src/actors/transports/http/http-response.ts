// Sends the answer to an HTTP request, or its error in the common format.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Duplex, pipeline, Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import { type ErrorCode, errorJson, systemCode, type VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { callerError } from '../../../streams/caller-error.ts';
import type { Route } from '../../base/api/http-route.ts';
import { http } from './node-http.ts';

const COMPRESS_BYTES_MIN = 2 * 1024;
/** Compressing this much takes about a millisecond. For less, the way through another thread costs as much as the work, or more. */
const COMPRESS_AT_ONCE_BYTES = 128 * 1024;

const STATUS: Record<ErrorCode, number> = {
  INVALID_ARGUMENT: 400,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  FAILED_PRECONDITION: 412,
  ABORTED: 409,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  UNAVAILABLE: 503,
  DEADLINE_EXCEEDED: 504,
  UNIMPLEMENTED: 501,
  DATA_LOSS: 500,
  INTERNAL: 500,
};

/** Encodes `body` as JSON, in which NaN and infinities become null. Bytes, streams and text of another content type are not encoded. */
export async function send(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  body: unknown,
  contentType = 'application/json; charset=utf-8',
): Promise<void> {
  if (body instanceof Readable) return sendStream(response, body, status, contentType);
  const isText = typeof body === 'string' && !contentType.startsWith('application/json');
  const plain = body instanceof Uint8Array ? body : Buffer.from(isText ? body : JSON.stringify(body ?? null));
  response.statusCode = status;
  response.setHeader('Content-Type', contentType);
  response.setHeader('Cache-Control', 'no-store');
  const finish = (bytes: Uint8Array) => {
    response.setHeader('Content-Length', bytes.length);
    response.end(request.method === 'HEAD' ? undefined : bytes);
  };
  if (response.hasHeader('Content-Encoding')) return finish(plain);
  if (plain.length < COMPRESS_BYTES_MIN || !/\bgzip\b/.test(String(request.headers['accept-encoding'] ?? '')))
    return finish(plain);
  response.setHeader('Content-Encoding', 'gzip');
  if (plain.length <= COMPRESS_AT_ONCE_BYTES) return finish(gzipSync(plain, { level: 1 }));
  // Compressed in the background, so that live streams do not wait for it.
  return promisify(gzip)(plain, { level: 1 }).then(finish);
}

function sendStream(response: ServerResponse, body: Readable, status: number, contentType: string): void {
  response.writeHead(status, { 'Content-Type': contentType, 'Cache-Control': 'no-store' });
  // If one of the two fails, this ends the other. The client sees an incomplete response.
  pipeline(
    body,
    response,
    (error) => error && systemCode(error) !== 'ERR_STREAM_PREMATURE_CLOSE' && callerError(error),
  );
}

/** Answers on a connection that the HTTP server no longer serves, and closes it even if the client does not. */
export function refuseSocket(socket: Duplex, failure: VedetteError, status = STATUS[failure.code]): void {
  const body = JSON.stringify({ error: errorJson(failure) });
  socket.end(
    `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\nConnection: close\r\n` +
      `Content-Type: application/json; charset=utf-8\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
  // A close with unread bytes resets the connection, and the client may lose the answer. A paused parser must not get them.
  socket.removeAllListeners('data').resume();
  const timer = setTimeout(() => socket.destroy(), limits.http.lingerMs);
  socket.once('close', () => clearTimeout(timer));
}

export async function sendError(
  request: IncomingMessage,
  response: ServerResponse,
  failure: VedetteError,
  describe?: Route['describeError'],
): Promise<void> {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  // The answer that has failed may have set headers, such as its encoding or a cookie. A page of another origin must still be able to read the error.
  for (const name of response.getHeaderNames()) if (name !== 'access-control-allow-origin') response.removeHeader(name);
  if (failure.code === 'UNAUTHENTICATED') response.setHeader('WWW-Authenticate', 'Bearer');
  if (failure.retryAfterMs !== undefined)
    response.setHeader('Retry-After', Math.max(1, Math.ceil(failure.retryAfterMs / 1000)));
  const { body, contentType } = describe?.(failure.message, request.headers) ?? { body: { error: errorJson(failure) } };
  await send(request, response, statusOf(failure), body, contentType);
}

/** Senders repeat a request after 429 and 501, but a body that is too large or has the wrong type can never succeed. */
function statusOf({ code, field }: VedetteError): number {
  if (code === 'RESOURCE_EXHAUSTED' && field === 'body') return 413;
  if (code === 'UNIMPLEMENTED' && field?.startsWith('Content-') === true) return 415;
  return STATUS[code];
}
