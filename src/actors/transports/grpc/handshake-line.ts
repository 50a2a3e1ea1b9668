// Spaces the TLS handshakes of a server. After a restart all agents connect at once, and their handshakes would take the processor from
// Raft. A connection that waits costs nothing, and its client does not try again, so it is closed only if the line is full.
//
// Invariants
//   1. Other brokers go first, because the cluster serves nobody without them.
//   2. Addresses take turns, and one without a waiting connection finds room in a full line. So one client cannot lock out the others.
import type { Server, Socket } from 'node:net';
import { cached } from '../../../core/base/cached.ts';
import { limits } from '../../../core/base/limits.ts';

const { handshakeBurst, handshakeEveryMs, busyHandshakeEveryMs, handshakesWaitingMax } = limits.pacing;

/** Takes over the listeners for 'connection' that the server has now. @returns a function that closes the connections that wait. */
export function spaceHandshakes(server: Server, isBroker: (ip: string) => boolean): () => void {
  const listeners = server.listeners('connection');
  /** The connections that wait, by address. */
  const [brokers, others] = [new Map<string, Socket[]>(), new Map<string, Socket[]>()];
  let waiting = 0;
  /** The handshakes that may begin at once. */
  let allowed: number = handshakeBurst;
  let isTicking = false;

  function begin(socket: Socket): void {
    allowed--;
    for (const listener of listeners) listener.call(server, socket);
  }

  function takeNext(): Socket | undefined {
    const line = brokers.size > 0 ? brokers : others;
    const [[ip, sockets] = ['', []]] = line;
    line.delete(ip);
    if (sockets.length > 1) line.set(ip, sockets);
    if (sockets.length > 0) waiting--;
    return sockets.shift();
  }

  /** A busy event loop runs timers late, so the line is slower when the broker has more to do. But it has a minimum pace. */
  function tickLater(): void {
    if (isTicking || allowed >= handshakeBurst) return;
    isTicking = true;
    const setAt = performance.now();
    setTimeout(() => {
      isTicking = false;
      const due = Math.min(handshakeBurst, Math.ceil((performance.now() - setAt) / busyHandshakeEveryMs));
      for (let count = 0; count < due && allowed < handshakeBurst; count++) {
        allowed++;
        const socket = takeNext();
        if (socket?.destroyed === false) begin(socket);
        else if (socket !== undefined) allowed--;
      }
      tickLater();
    }, handshakeEveryMs).unref();
  }

  function arrive(socket: Socket): void {
    const ip = socket.remoteAddress ?? '';
    const line = isBroker(ip) ? brokers : others;
    if (waiting >= (line.has(ip) ? 1 : 2) * handshakesWaitingMax) return void socket.destroy();
    socket.on('error', () => {});
    cached(line, ip, () => []).push(socket);
    waiting++;
  }

  server.removeAllListeners('connection');
  server.on('connection', (socket) => {
    if (allowed > 0) begin(socket);
    else arrive(socket);
    tickLater();
  });
  return () => {
    for (let socket = takeNext(); socket !== undefined; socket = takeNext()) socket.destroy();
  };
}
