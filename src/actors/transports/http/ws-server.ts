// WebSockets on the port of an HTTP server, with flow control. All messages that a connection gets in one turn of the event loop are sent in one
// write.
import type { Duplex } from 'node:stream';
import { type Observable, ReplaySubject, Subject } from 'rxjs';
import { type WebSocket, WebSocketServer } from 'ws';
import { unavailable } from '../../../core/base/errors.ts';
import { type Caller, checkRole } from '../../base/api/caller.ts';
import { BINARY_SUBPROTOCOL, POLICY_VIOLATION } from '../../dashboard/live/browser-messages.ts';
import { type Gate, openGate } from '../access.ts';
import { Boundary } from '../boundary.ts';
import type { BrowserConnection } from '../../dashboard/live/browser-connection.ts';
import type { HttpServer } from './http-server.ts';

export interface WsServer {
  readonly connections: Observable<BrowserConnection>;
  stop(): void;
}

const MESSAGE_BYTES_MAX = 256 * 1024;
const CLIENTS_MAX = 10_000;
/** A socket is full when more than FULL_BYTES are buffered, and drained again at ROOM_BYTES. */
const FULL_BYTES = 256 * 1024;
const ROOM_BYTES = 64 * 1024;
/** Clients that send requests without reading the responses are disconnected. */
const BUFFERED_BYTES_MAX = 16 * 1024 * 1024;
const PING_MS = 10_000;
const INTERNAL_ERROR = 1011;
const TRY_AGAIN_LATER = 1013;
/** The maximum length of the reason in a close frame (RFC 6455). */
const REASON_BYTES_MAX = 123;

/** @param gate the gate of the HTTP server. */
export function startWsServer(
  http: HttpServer,
  path: string,
  gate: Gate = openGate,
  clientsMax = CLIENTS_MAX,
): WsServer {
  const connections = new Subject<BrowserConnection>();
  const sockets = new WebSocketServer({
    noServer: true,
    perMessageDeflate: false,
    maxPayload: MESSAGE_BYTES_MAX,
    handleProtocols: (offered) => (offered.has(BINARY_SUBPROTOCOL) ? BINARY_SUBPROTOCOL : false),
  });
  const alive = new WeakSet<WebSocket>();

  http.upgrade(path, (request, socket, head, caller) => {
    sockets.handleUpgrade(request, socket, head, (opened) => {
      const close = (code: number, reason: string) => opened.close(code, shortened(reason));
      const cut = () => opened.terminate();
      // An `error` is a frame that breaks the protocol.
      new Boundary(({ message }) => close(INTERNAL_ERROR, message), cut).enclose(opened.on('error', cut));
      if (sockets.clients.size > clientsMax) return close(TRY_AGAIN_LATER, 'too many clients');
      alive.add(opened);
      opened.on('pong', () => alive.add(opened));
      const forget = gate.whenRevoked(caller, ({ message }) => close(POLICY_VIOLATION, message));
      opened.on('close', forget);
      connections.next(connectionOver(opened, socket, request.socket.remoteAddress ?? '', caller));
    });
  });

  // A client that did not answer the last ping is gone, even if its socket is still open.
  const pingTimer = setInterval(() => {
    for (const client of sockets.clients) {
      if (!alive.has(client)) {
        client.terminate();
        continue;
      }
      alive.delete(client);
      client.ping();
    }
  }, PING_MS);

  return {
    connections,
    stop() {
      clearInterval(pingTimer);
      for (const client of sockets.clients) client.terminate();
      sockets.close();
    },
  };
}

/** Sockets with data that is written at the end of this turn of the event loop. */
const corked = new Set<Duplex>();

function uncorkAll(): void {
  const written = [...corked];
  corked.clear();
  for (const stream of written) stream.uncork();
}

function corkForThisTurn(stream: Duplex): void {
  if (corked.has(stream)) return;
  if (corked.size === 0) setImmediate(uncorkAll);
  corked.add(stream);
  stream.cork();
}

/** @param stream the TCP connection of the socket. */
function connectionOver(socket: WebSocket, stream: Duplex, remoteAddress: string, caller: Caller): BrowserConnection {
  const inbox = new Subject<string | Uint8Array>();
  const drained = new Subject<void>();
  const closed = new ReplaySubject<void>(1);
  let isFull = false;
  socket.on('message', (data, isBinary) => {
    const bytes = Array.isArray(data) ? Buffer.concat(data) : data instanceof ArrayBuffer ? Buffer.from(data) : data;
    inbox.next(isBinary ? bytes : bytes.toString('utf8'));
  });
  socket.on('close', () => {
    inbox.error(unavailable('the connection closed'));
    closed.next();
    closed.complete();
  });
  const noteWritten = () => {
    if (!isFull || socket.bufferedAmount > ROOM_BYTES) return;
    isFull = false;
    drained.next();
  };
  return {
    inbox,
    send(data, rest) {
      if (socket.readyState !== socket.OPEN) return false;
      if (socket.bufferedAmount > BUFFERED_BYTES_MAX) {
        socket.terminate();
        return false;
      }
      corkForThisTurn(stream);
      if (rest === undefined) socket.send(data, noteWritten);
      else {
        stream.write(frameHead(data, rest.length));
        stream.write(rest, noteWritten);
      }
      if (socket.bufferedAmount > FULL_BYTES) isFull = true;
      return !isFull;
    },
    drained,
    closed,
    close: (code, reason) => socket.close(code, shortened(reason)),
    subprotocol: socket.protocol,
    remoteAddress,
    callerName: caller.name,
    checkAccess: (access) => checkRole(caller, access),
  };
}

function shortened(reason: string): Buffer {
  const bytes = Buffer.alloc(REASON_BYTES_MAX);
  // `encodeInto` writes only whole characters.
  return bytes.subarray(0, new TextEncoder().encodeInto(reason, bytes).written);
}

const TEXT = 0x81;
const BINARY = 0x82;

/**
 * The header of a frame with a whole message (RFC 6455, section 5.2).
 * @param start the first bytes of the message; they are part of the result. @param length the length of the rest of the message.
 */
function frameHead(start: string | Uint8Array, length: number): Buffer {
  const isText = typeof start === 'string';
  const bytes = isText ? Buffer.from(start) : start;
  const size = bytes.length + length;
  const head = Buffer.allocUnsafe((size < 126 ? 2 : size < 65_536 ? 4 : 10) + bytes.length);
  head[0] = isText ? TEXT : BINARY;
  if (size < 126) head[1] = size;
  else if (size < 65_536) {
    head[1] = 126;
    head.writeUInt16BE(size, 2);
  } else {
    head[1] = 127;
    head.writeBigUInt64BE(BigInt(size), 2);
  }
  head.set(bytes, head.length - bytes.length);
  return head;
}
