// One HTTP request and its response, on a connection that the caller has opened and will close. Node.js parses the response.
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { http } from '../http/node-http.ts';

/** Changes the bytes of a response before they are parsed. Its texts are bytes in Latin-1. */
interface Repair {
  /** True if all further bytes pass unchanged. */
  readonly isDone: boolean;
  take(bytes: string): string;
  end(): string;
}

export interface Outgoing {
  readonly method: string;
  readonly path: string;
  /** With `host`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | undefined;
  readonly headBytesMax: number;
  /** Only checks have one, because they must bear printers and routers. */
  readonly repair?: Repair;
}

export interface Exchange {
  readonly response: IncomingMessage;
  /** Stops reading the socket. Returns true if it can carry another request. */
  release(): boolean;
}

export const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** Stands between a socket and the parser of Node.js. Destroying it leaves the socket open. */
function borrow(socket: Socket, repair: Repair | undefined): Duplex {
  function pass(bytes: Buffer): void {
    if (bytes.length > 0 && !stream.push(bytes)) socket.pause();
  }

  const onData = (bytes: Buffer) =>
    pass(repair === undefined || repair.isDone ? bytes : Buffer.from(repair.take(bytes.toString('latin1')), 'latin1'));

  function onEnd(): void {
    if (repair !== undefined) pass(Buffer.from(repair.end(), 'latin1'));
    socket.off('close', onClose);
    stream.push(null);
  }

  const onClose = () => stream.destroy(socket.errored ?? undefined);
  const stream: Duplex = new Duplex({
    read: () => void socket.resume(),
    // A failure also closes the socket.
    write: (chunk: Buffer, _, done) => void socket.write(chunk, () => done()),
    destroy(error, done) {
      socket.off('data', onData).off('end', onEnd).off('close', onClose);
      done(error);
    },
  });
  socket.on('data', onData).on('end', onEnd).on('close', onClose);
  if (socket.destroyed) process.nextTick(onClose);
  return stream.on('error', () => {});
}

/** Resolves when the head of the response has arrived. */
export function exchange(socket: Socket, { body, headBytesMax, repair, ...outgoing }: Outgoing): Promise<Exchange> {
  return new Promise((resolve, reject) => {
    const stream = borrow(socket, repair);
    // The lenient parser is harmless here, because each request has its own, and no response is passed on.
    const parsing = { insecureHTTPParser: true, maxHeaderSize: headBytesMax };
    const request = http.request({ ...outgoing, ...parsing, setHost: false, createConnection: () => stream as Socket });
    // Node.js would drop the headers after the first thousand. Their bytes have a limit.
    request.maxHeadersCount = 0;
    // It would also report a damaged chunk as a closed connection.
    request.on('response', (response) => request.on('error', (error) => response.complete || response.destroy(error)));
    const arrived = (response: IncomingMessage) =>
      resolve({
        response: response.on('error', () => {}),
        release() {
          const isReusable = response.complete && request.shouldKeepAlive && request.writableFinished;
          stream.destroy();
          return isReusable && socket.readyState === 'open' && socket.writableLength === 0;
        },
      });
    request.on('response', arrived).on('upgrade', arrived).on('error', reject).end(body);
    request.on('connect', (response: IncomingMessage, _: Duplex, start: Buffer) => {
      // A mail server greets first, so its bytes may arrive with the proxy's answer.
      stream.destroy();
      socket.pause().unshift(start);
      arrived(response);
    });
  });
}
