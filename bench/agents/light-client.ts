// The session of an agent, on bare HTTP/2. Brokers get the same messages and pings as from grpc-js. Real agents have processors of their
// own, and here a thousand copies of grpc-js would take those of the brokers.
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from 'node:http2';
import { createSecureContext, type SecureContext } from 'node:tls';
import { Subject } from 'rxjs';
import type { ReporterPorts } from '../../src/actors/agent/link/broker-link.ts';
import { connectionProblem } from '../../src/actors/transports/connection-problem.ts';
import { agentChannelOptions } from '../../src/actors/transports/grpc/grpc-client.ts';
import { type Method, streamDefinition } from '../../src/actors/transports/grpc/grpc-definitions.ts';
import { unavailable, VedetteError } from '../../src/core/base/errors.ts';
import type { Wire } from '../../src/streams/wire.ts';

const HEADER_BYTES = 5;
const RESOURCE_EXHAUSTED = '8';

export interface LightClients {
  readonly get: ReporterPorts['clients'];
  close(): void;
}

/** X25519 is OpenSSL's default. Some systems prefer P-384, with which one core cannot make the handshakes of all agents. */
const UNCHECKED = { secureContext: createSecureContext({ ca: [], ecdhCurve: 'X25519' }), rejectUnauthorized: false };

/** @param secureContext null saves the check of the brokers' certificates. */
export function createLightClients(secureContext: SecureContext | null, token: string): LightClients {
  const sessions = new Map<string, ClientHttp2Session>();

  function sessionWith(address: string, reached = () => {}): ClientHttp2Session {
    const known = sessions.get(address);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    const session = connect(`https://${address}`, secureContext === null ? UNCHECKED : { secureContext });
    session.socket.once('connect', reached);
    sessions.set(address, session);
    // Its streams get the error, too.
    return session.on('error', () => {});
  }

  return {
    get: (address) => ({
      reportMetrics: (reached) => openCall(sessionWith(address, reached), token, streamDefinition.reportMetrics),
    }),
    close: () => sessions.forEach((session) => session.destroy()),
  };
}

function errorOf(headers: IncomingHttpHeaders): VedetteError {
  const message = decodeURIComponent(String(headers['grpc-message'] ?? 'the stream has ended'));
  if (headers['grpc-status'] !== RESOURCE_EXHAUSTED) return unavailable(message);
  return new VedetteError('RESOURCE_EXHAUSTED', message, { retryAfterMs: Number(headers['vedette-retry-after-ms']) });
}

function openCall<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  session: ClientHttp2Session,
  token: string,
  { path, requestStream, requestSerialize, responseDeserialize }: Method<Request, FullRequest, Response, FullResponse>,
): Wire<FullResponse, Request> {
  const stream = session.request({
    ...{ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' },
    authorization: `Bearer ${token}`,
  });
  const inbox = new Subject<FullResponse>();
  const ping = () => session.destroyed || session.connecting || session.ping(() => {});
  const pings = requestStream ? setInterval(ping, agentChannelOptions['grpc.keepalive_time_ms']) : undefined;
  let status: IncomingHttpHeaders = {};
  let rest: Buffer = Buffer.alloc(0);
  stream.on('response', (headers) => (status = headers));
  stream.on('trailers', (headers: IncomingHttpHeaders) => (status = headers));
  stream.on('data', (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.readUInt32BE(1)) {
      const end = HEADER_BYTES + rest.readUInt32BE(1);
      const message = rest.subarray(HEADER_BYTES, end);
      rest = rest.subarray(end);
      inbox.next(responseDeserialize(message));
    }
  });
  const cancel = () => stream.close(constants.NGHTTP2_CANCEL);
  stream.on('error', ({ message }: Error) => inbox.error(unavailable(connectionProblem(message))));
  stream.on('end', () => setImmediate(cancel));
  stream.on('close', () => {
    clearInterval(pings);
    inbox.error(errorOf(status));
  });

  function next(request: Request): void {
    if (stream.closed || stream.destroyed) return;
    const message = requestSerialize(request);
    const frame = Buffer.allocUnsafe(HEADER_BYTES + message.length);
    frame.writeUInt32BE(message.length, frame.writeUInt8(0));
    message.copy(frame, HEADER_BYTES);
    if (requestStream) stream.write(frame);
    else stream.end(frame);
  }
  return { inbox, outbox: { next, error: cancel, complete: cancel } };
}
