// Spaces the TLS handshakes of a server. After a restart all agents connect at once, and their handshakes would take the processor from
// Raft. A connection that waits costs nothing, and its client keeps it for the next attempt, so it is closed only if the line is full.
//
// Invariants
//   1. Other brokers go first, because the cluster serves nobody without them.
//   2. Addresses take turns, and one without a waiting connection finds room in a full line. So one client cannot lock out the others.
//   3. A connection that has waited long goes after all newer ones. Its agent is about to try the next broker, and in strict order a slow
//      line would serve only agents that have left.
import type { Server, Socket } from 'node:net';
import { cached } from '../../../core/cached.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';

const { handshakeBurst, handshakeEveryMs, handshakesWaitingMax, handshakeOverdueMs } = limits.pacing;

export interface HandshakePorts {
  readonly isBroker: (ip: string) => boolean;
  /** Called when a handshake begins that had to wait. */
  readonly waited: (ms: Millis) => void;
  readonly monotonic: () => Millis;
}

interface Waiting {
  readonly socket: Socket;
  readonly since: Millis;
}

/** Takes over the listeners for 'connection' that the server has now. @returns a function that closes the connections that wait. */
export function spaceHandshakes(server: Server, { isBroker, waited, monotonic }: HandshakePorts): () => void {
  const listeners = server.listeners('connection');
  /** The connections that wait, by address. */
  const brokers = new Map<string, Waiting[]>();
  const others = new Map<string, Waiting[]>();
  /** The last one goes first. */
  const overdue: Waiting[] = [];
  let waiting = 0;
  /** The handshakes that may begin at once. */
  let allowed: number = handshakeBurst;
  let isTicking = false;

  function begin(socket: Socket): void {
    allowed--;
    for (const listener of listeners) listener.call(server, socket);
  }

  function takeInTurn(): Waiting | undefined {
    const line = brokers.size > 0 ? brokers : others;
    const [[ip, sockets] = ['', []]] = line;
    line.delete(ip);
    if (sockets.length > 1) line.set(ip, sockets);
    return sockets.shift();
  }

  function takeNext(): Waiting | undefined {
    let next = takeInTurn();
    for (; next !== undefined && monotonic() - next.since >= handshakeOverdueMs; next = takeInTurn())
      overdue.push(next);
    next ??= overdue.pop();
    if (next !== undefined) waiting--;
    return next;
  }

  /** A busy event loop runs timers late, so the line is slower when the broker has more to do. */
  function tickLater(): void {
    if (isTicking || allowed >= handshakeBurst) return;
    isTicking = true;
    setTimeout(() => {
      isTicking = false;
      allowed++;
      const next = takeNext();
      if (next !== undefined) waited(monotonic() - next.since);
      if (next?.socket.destroyed === false) begin(next.socket);
      else if (next !== undefined) allowed--;
      tickLater();
    }, handshakeEveryMs).unref();
  }

  function arrive(socket: Socket): void {
    const ip = socket.remoteAddress ?? '';
    const line = isBroker(ip) ? brokers : others;
    if (waiting >= (line.has(ip) ? 1 : 2) * handshakesWaitingMax) return void socket.destroy();
    socket.on('error', () => {});
    cached(line, ip, () => []).push({ socket, since: monotonic() });
    waiting++;
  }

  server.removeAllListeners('connection');
  server.on('connection', (socket) => {
    if (allowed > 0) begin(socket);
    else arrive(socket);
    tickLater();
  });
  return () => {
    for (let next = takeNext(); next !== undefined; next = takeNext()) next.socket.destroy();
  };
}
