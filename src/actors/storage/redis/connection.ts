// A connection to Redis that reconnects by itself, controlled by the chart in src/machines/redis-connection.ts.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { RedisMode } from '../../../core/base/net/storage-url.ts';
import { type RedisConnectionEffect, redisConnectionMachine } from '../../../machines/redis-connection.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { statePaths } from '../../../streams/charts/transition.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { type ReplyCallback, type OpenRedisLink, type RedisCommand, type RedisLink, redisCommand } from './link.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface ConnectionPorts extends ActorPorts {
  /** The name in the inspector, and in the client list of Redis. */
  readonly id: string;
  readonly mode: RedisMode;
  readonly open: (events: Parameters<OpenRedisLink>[2]) => RedisLink;
  /** Called when the state or its reason has changed. */
  readonly changed: () => void;
  /** Called after each command, with its duration. */
  readonly answered: (durationMs: Millis, error: Error | null) => void;
}

export interface RedisConnection {
  /** `ready`, `degraded`, `failingOver` …: the outermost state of the chart. */
  readonly state: string;
  /** The reason why the connection is not ready, if it is not. */
  readonly reason: string;
  /** True if it accepts commands. */
  readonly isOpen: boolean;
  /** The bytes of commands without a response. */
  readonly busyBytes: number;
  /** The time at which the last command was sent, by the monotonic clock. */
  readonly usedAt: Millis;
  /** Sends a command. Call it only while the connection is open. */
  send(command: RedisCommand, done: ReplyCallback): void;
  close(): void;
}

const PING = redisCommand('ping', '');

/** The error, if it says something about the connection. NOSCRIPT only asks for the text of a script. */
const problemOf = ({ isOptional }: RedisCommand, error: Error | null): Error | null =>
  isOptional === true || error?.message.startsWith('NOSCRIPT') ? null : error;

export function createConnection(ports: ConnectionPorts): RedisConnection {
  const { id, mode, clock, random, inspector } = ports;
  const { attemptMs, recoveredAfterMs, steadyMs, failoverMs, retryBaseMs, retryMaxMs, retrySoonMs, pingMs } =
    limits.redis;
  let link: RedisLink | null = null;
  let retry: Timer | null = null;
  let pingTimer: Timer | null = null;
  let busyBytes = 0;
  let usedAt = clock.monotonic();

  const machine = runMachine<typeof redisConnectionMachine, RedisConnectionEffect>(redisConnectionMachine, {
    id,
    kind: 'storage',
    input: { hasReplicas: mode !== 'single', attemptMs, recoveredAfterMs, steadyMs, failoverMs },
    clock,
    inspector,
    onEffect(effect) {
      switch (effect.type) {
        case 'connect':
          disconnect();
          link = connect();
          return;
        case 'disconnect':
          return disconnect();
        case 'scheduleRetry':
          return retryAfter(backoffDelay(effect.params.failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random));
        case 'retrySoon':
          return retryAfter(random.next() * retrySoonMs);
        default:
          effect satisfies never;
      }
    },
    onStep: () => ports.changed(),
  });

  function retryAfter(delay: Millis): void {
    retry?.cancel();
    retry = clock.after(delay, () => machine.send({ type: 'retry.due', at: clock.monotonic() }));
  }

  function disconnect(): void {
    retry?.cancel();
    pingTimer?.cancel();
    const before = link;
    link = null;
    before?.close();
  }

  function connect(): RedisLink {
    let isOpen = false;
    const newLink = ports.open({
      opened() {
        if (link !== newLink) return;
        isOpen = true;
        machine.send({ type: 'connected', at: clock.monotonic() });
        pingTimer = clock.after(pingMs, ping);
      },
      ended(reason) {
        if (link !== newLink) return;
        link = null;
        pingTimer?.cancel();
        machine.send({ type: isOpen ? 'lost' : 'failed', reason, at: clock.monotonic() });
      },
    });
    // The link detects a silent server only if a command is pending, so pings are sent regularly.
    function ping(): void {
      newLink.send(PING, (error) => {
        if (link !== newLink) return;
        pingTimer = clock.after(pingMs, ping);
        if (error !== null) checkError(error);
      });
    }
    return newLink;
  }

  /** Checks whether an error concerns the whole connection, not only its command. */
  function checkError({ message: reason }: Error): void {
    const at = clock.monotonic();
    if (link === null) return;
    if (mode === 'cluster') {
      if (UNSERVED.test(reason)) machine.send({ type: 'unserved', reason, at });
    } else if (DEMOTED.test(reason)) {
      disconnect();
      machine.send({ type: 'lost', reason, at });
    }
    if (REFUSED.test(reason)) machine.send({ type: 'refused', reason, at });
  }

  const stateOf = (): string => statePaths(machine.snapshot.value);

  return {
    get state() {
      return stateOf().replace(/\..*/, '');
    },
    get reason() {
      return machine.snapshot.context.reason;
    },
    get isOpen() {
      return OPEN.has(stateOf());
    },
    get busyBytes() {
      return busyBytes;
    },
    get usedAt() {
      return usedAt;
    },
    send(command, done) {
      const began = clock.monotonic();
      const size = command.bytes.length;
      usedAt = began;
      busyBytes += size;
      link?.send(command, (error, reply) => {
        busyBytes -= size;
        const problem = problemOf(command, error);
        ports.answered(clock.monotonic() - began, problem);
        if (problem !== null) checkError(problem);
        done(error, reply);
      });
    },
    close() {
      machine.send({ type: 'close', at: clock.monotonic() });
      machine.stop();
    },
  };
}

/** The states with an open connection. */
const OPEN: ReadonlySet<string> = new Set(['ready', 'degraded', 'failingOver.waiting']);

/** Errors that affect all writes: out of memory, missing replicas, disk errors, missing permissions. */
const REFUSED = /^(?:OOM|NOREPLICAS|MISCONF|NOPERM|NOAUTH|LOADING|BUSY) /;
/** Errors of a server that is no longer a primary. */
const DEMOTED = /^(?:READONLY|MASTERDOWN) /;
/** Errors if part of a Cluster has no primary, or the client has not found it yet. */
const UNSERVED = /^(?:CLUSTERDOWN|READONLY|MASTERDOWN) /;
