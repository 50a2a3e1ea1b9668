// A single connection to Redis. transports/redis-link.ts implements it with ioredis. It does not queue commands, and does not retry.

export interface RedisCommand {
  readonly name: string;
  /** The first key, which determines the slot in a Cluster; '' if there is none. */
  readonly key: string;
  /** The whole command in the format of the Redis protocol (RESP). */
  readonly bytes: Uint8Array;
  /** True if rows are copied without it, so that its errors say nothing about the connection. */
  readonly isOptional?: boolean;
}

/**
 * Called once, never synchronously. After an error, the command may still have been carried out. A reply consists of strings, numbers, arrays
 * and nulls. The reply to HGETALL is an object.
 */
export type ReplyCallback = (error: Error | null, reply: unknown) => void;

export interface RedisLink {
  send(command: RedisCommand, done: ReplyCallback): void;
  /** Closes the connection. Pending commands fail, and `ended` is not called. */
  close(): void;
}

export interface RedisLinkEvents {
  /** Called when the connection is ready and the server has the expected role. */
  opened(): void;
  /**
   * Called once, when connecting has failed or the connection has ended. A server that does not respond for two seconds counts as gone.
   * @param reason a message without passwords.
   */
  ended(reason: string): void;
}

/** Replicas are used only for reads. */
export type RedisRole = 'primary' | 'replica';

/** @param name the name in the CLIENT LIST of Redis. */
export type OpenRedisLink = (role: RedisRole, name: string, events: RedisLinkEvents) => RedisLink;

type Argument = string | number | Uint8Array;

/** @param key the first key in the arguments; '' if there is none. */
export function redisCommand(name: string, key: string, ...args: readonly Argument[]): RedisCommand {
  const parts: Uint8Array[] = [Buffer.from(`*${args.length + 1}\r\n`)];
  for (const argument of [name, ...args]) {
    const bytes = argument instanceof Uint8Array ? argument : Buffer.from(`${argument}`);
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, CRLF);
  }
  return { name, key, bytes: Buffer.concat(parts) };
}

const CRLF = Buffer.from('\r\n');
