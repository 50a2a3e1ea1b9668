// A pool of connections to Redis. Each command uses the connection with the fewest pending bytes. If all are busy, another one is opened,
// up to a limit, and closed again when it is idle. Each connection reconnects by itself (connection.ts).
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { createConnection, type ConnectionPorts, type RedisConnection } from './connection.ts';
import type { ReplyCallback, OpenRedisLink, RedisCommand, RedisRole } from './link.ts';

export interface PoolPorts extends Omit<ConnectionPorts, 'open' | 'answered'> {
  readonly role: RedisRole;
  readonly open: OpenRedisLink;
}

export interface PoolFigures {
  readonly connections: number;
  readonly open: number;
  readonly busyBytes: number;
  readonly commands: number;
  readonly errors: number;
  /** The total duration of all commands. */
  readonly waitedMs: Millis;
}

export interface RedisPool {
  /** `degraded` if Redis refuses writes on any connection, otherwise `ready` if any is ready, otherwise the state of the first one. */
  readonly state: string;
  /** The reason why the pool is not ready. */
  readonly reason: string;
  readonly figures: PoolFigures;
  /** Sends a command. Fails with UNAVAILABLE if there is no connection, and with RESOURCE_EXHAUSTED if too many commands are pending. */
  send(command: RedisCommand, done: ReplyCallback): void;
  stop(): void;
}

export function createPool({ id, role, open, ...ports }: PoolPorts): RedisPool {
  const { clock } = ports;
  const { busyBytes, idleMs, connectionsMax, inflightBytesMax } = limits.redis;
  let connections: RedisConnection[] = [];
  let [created, commands, errors, waitedMs] = [0, 0, 0, 0];
  add();
  let idleTimer = clock.after(idleMs, closeIdle);

  function add(): void {
    const name = created++ === 0 ? id : `${id}/${created}`;
    const connection = createConnection({
      ...ports,
      id: name,
      open: (events) => open(role, `vedette:${name}`, events),
      answered(durationMs, error) {
        commands++;
        waitedMs += durationMs;
        if (error !== null) errors++;
      },
    });
    connections.push(connection);
  }

  function closeIdle(): void {
    const since = clock.monotonic() - idleMs;
    const [, ...others] = connections;
    const idle = others.filter((candidate) => candidate.busyBytes === 0 && candidate.usedAt < since);
    for (const candidate of idle) candidate.close();
    connections = connections.filter((candidate) => !idle.includes(candidate));
    idleTimer = clock.after(idleMs, closeIdle);
  }

  function leastBusy(): RedisConnection | undefined {
    let best: RedisConnection | undefined;
    for (const candidate of connections)
      if (candidate.isOpen && (best === undefined || candidate.busyBytes < best.busyBytes)) best = candidate;
    return best;
  }

  /** The connection whose state represents the pool. */
  const representative = (): RedisConnection | undefined =>
    connections.find(({ state }) => state === 'degraded') ??
    connections.find(({ state }) => state === 'ready') ??
    connections[0];

  function refuse(error: VedetteError, done: ReplyCallback): void {
    clock.defer(() => done(error, null));
  }

  return {
    get state() {
      return representative()?.state ?? 'closed';
    },
    get reason() {
      return representative()?.reason ?? '';
    },
    get figures() {
      const openConnections = connections.filter((candidate) => candidate.isOpen);
      const busy = connections.reduce((sum, candidate) => sum + candidate.busyBytes, 0);
      return {
        connections: connections.length,
        open: openConnections.length,
        busyBytes: busy,
        commands,
        errors,
        waitedMs,
      };
    },
    send(command, done) {
      const connection = leastBusy();
      if (connection === undefined) {
        const first = connections[0];
        return refuse(unavailable(`no connection to Redis: ${first?.reason || (first?.state ?? 'closed')}`), done);
      }
      if (
        connection.busyBytes >= busyBytes &&
        connections.length < connectionsMax &&
        connections.every((candidate) => candidate.isOpen)
      )
        add();
      if (connection.busyBytes >= inflightBytesMax)
        return refuse(new VedetteError('RESOURCE_EXHAUSTED', 'too many commands to Redis are pending'), done);
      connection.send(command, done);
    },
    stop() {
      idleTimer.cancel();
      for (const connection of connections) connection.close();
      connections = [];
    },
  };
}
