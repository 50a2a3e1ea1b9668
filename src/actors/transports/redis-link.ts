// Implements RedisLink with ioredis. Most of its automatic error handling is turned off. Otherwise it would queue commands without a
// limit, repeat commands that may have been carried out, and write to a primary that was replaced.
import { once } from 'node:events';
import { isIP } from 'node:net';
import { Cluster, Command, Redis, type RedisOptions } from 'ioredis';
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import type { RedisStorage } from '../../core/base/net/storage-url.ts';
import { splitAddress } from '../../core/base/text/units.ts';
import type {
  ReplyCallback,
  OpenRedisLink,
  RedisCommand,
  RedisLink,
  RedisLinkEvents,
  RedisRole,
} from '../storage/redis/link.ts';
import { readPemFile } from '../base/stores/user-file.ts';
import { NO_NODE, plain, reasonOf, schemeOf } from './redis-reasons.ts';

/** The timeout that detects a frozen or unreachable server. */
const SILENCE_MS = 2_000;
/** A server cannot answer before a whole command has arrived. So the timeout grows with the longest one, as for a link of 8 Mbit/s. */
const UPLOAD_BYTES_PER_MS = 1_000;
const LONG_COMMAND_BYTES = 1 << 20;
const NEEDED_VERSION = 'vedette needs Redis 6.2 or newer, or Valkey';
const SLOTS_REFRESH_MS = 5_000;

/** A pre-encoded command. ioredis sees only the key, which it needs to find the slot, so errors that quote the command stay short. */
class PreparedCommand extends Command {
  readonly #bytes: Buffer;
  constructor({ name, key, bytes }: RedisCommand, done: ReplyCallback) {
    const keys = name.startsWith('eval') ? ['', 1, key] : key === '' ? [] : [key];
    super(name, keys, { replyEncoding: 'utf8' }, (error, reply) => done(error ?? null, reply));
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }
  override toWritable(): Buffer {
    return this.#bytes;
  }
}

/** @throws VedetteError INVALID_ARGUMENT if a certificate cannot be read. */
export function createRedisLinks(storage: RedisStorage): OpenRedisLink {
  let certificates = readCertificates(storage);
  return (role, name, events) => {
    // Read them again, because certificates are renewed while the broker runs.
    try {
      certificates = readCertificates(storage);
    } catch {
      // A file may be incomplete while it is being replaced. Use the previous certificates.
    }
    return openLink(connect(storage, certificates, role, name), storage, role, events);
  };
}

/** Makes the first Sentinel that answers promote a replica. Only scenarios do this. */
export async function askSentinelsToFailOver(storage: RedisStorage): Promise<void> {
  const login = { username: storage.sentinelUsername, password: storage.sentinelPassword };
  let failure: unknown;
  for (const address of storage.addresses) {
    const server: RedisStorage = { ...storage, ...login, mode: 'single', addresses: [address] };
    const sentinel = connect(server, readCertificates(storage), 'primary', 'vedette-scenario');
    try {
      await once(sentinel, 'ready');
      await sentinel.call('SENTINEL', 'FAILOVER', storage.master);
      return;
    } catch (error) {
      failure = error;
    } finally {
      sentinel.disconnect();
    }
  }
  throw failure;
}

type Certificates = Partial<Readonly<Record<(typeof PEM_FILES)[number], Buffer>>>;
const PEM_FILES = ['ca', 'cert', 'key'] as const;

function readCertificates(storage: RedisStorage): Certificates {
  const certificates: { -readonly [Name in keyof Certificates]: Certificates[Name] } = {};
  for (const name of PEM_FILES) {
    if (storage[name] === '') continue;
    try {
      certificates[name] = readPemFile(storage[name]);
    } catch (error) {
      throw invalidArgument('storage', `--storage: cannot read the option ${name}: ${describeError(error)}`);
    }
  }
  return certificates;
}

/** A proxy may choose the server by this name. Behind Sentinels and in a Cluster, each server has its own, so only the option sets one. */
function serverNameOf({ servername, mode, addresses }: RedisStorage): { servername?: string } {
  if (servername !== '') return { servername };
  const { host } = splitAddress(addresses[0] ?? '');
  return mode === 'single' && isIP(host) === 0 ? { servername: host } : {};
}

function connect(storage: RedisStorage, certificates: Certificates, role: RedisRole, name: string): Redis | Cluster {
  const { mode, master, tls, username, password, sentinelUsername, sentinelPassword } = storage;
  const servers = storage.addresses.map(splitAddress);
  const tlsOptions = { ...serverNameOf(storage), ...certificates };
  const options = {
    ...(username === '' ? {} : { username }),
    ...(password.reveal() === '' ? {} : { password: password.reveal() }),
    ...(tls ? { tls: tlsOptions } : {}),
    connectionName: name,
    protocol: 2,
    maintNotifications: 'disabled',
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    connectTimeout: SILENCE_MS,
    socketTimeout: SILENCE_MS,
    enableReadyCheck: false,
    retryStrategy: () => null,
  } satisfies RedisOptions;
  if (mode === 'cluster') {
    // Reconnecting to single nodes stays on, because the Cluster client needs it to find a new primary.
    const { retryStrategy: _, enableOfflineQueue: __, ...redisOptions } = options;
    return new Cluster(servers, {
      redisOptions,
      enableOfflineQueue: false,
      // The check would close the connection without a reason while a slot has no primary.
      enableReadyCheck: false,
      maxRedirections: 3,
      scaleReads: role === 'replica' ? 'slave' : 'master',
      clusterRetryStrategy: () => null,
      slotsRefreshTimeout: SILENCE_MS,
      slotsRefreshInterval: SLOTS_REFRESH_MS,
      // Certificates are issued for names, so names must not be replaced by IP addresses.
      ...(tls ? { dnsLookup: (address, done) => done(null, address) } : {}),
    });
  }
  if (mode === 'single') return new Redis({ ...options, ...servers[0] });
  return new Redis({
    ...options,
    sentinels: servers,
    name: master,
    role: role === 'primary' ? 'master' : 'slave',
    // The Sentinels report a new primary. The old one may not know for seconds, and would lose everything written to it.
    failoverDetector: role === 'primary',
    sentinelRetryStrategy: () => null,
    sentinelCommandTimeout: SILENCE_MS,
    ...(sentinelUsername === '' ? {} : { sentinelUsername }),
    ...(sentinelPassword.reveal() === '' ? {} : { sentinelPassword: sentinelPassword.reveal() }),
    ...(tls ? { enableTLSForSentinelMode: true, sentinelTLS: tlsOptions } : {}),
  });
}

function openLink(client: Redis | Cluster, storage: RedisStorage, role: RedisRole, events: RedisLinkEvents): RedisLink {
  let reason = '';
  /** The last error of a Cluster node that says why there is no connection. */
  let nodeReason = '';
  let isOver = false;
  const end = (): void => {
    if (isOver) return;
    isOver = true;
    client.disconnect();
    events.ended(reason || nodeReason || 'the connection was closed');
  };
  const fail = (error: Error): void => {
    if (!NO_NODE.test(error.message)) reason = reasonOf(error, storage);
    end();
  };
  client.on('error', (error: Error) => {
    reason = reasonOf(error, storage);
  });
  client.on('node error', (error: Error, node: string) => {
    const message = plain(error.message);
    if (!NO_NODE.test(error.message)) nodeReason = message.includes(node) ? message : `${node}: ${message}`;
  });
  client.on('end', end);
  client.once('ready', () => {
    checkServer(client, storage, role).then(() => isOver || events.opened(), fail);
  });
  const uploading = new Set<RedisCommand>();
  const fitTimeout = (): void => {
    const longest = Math.max(0, ...Array.from(uploading, ({ bytes }) => bytes.length));
    for (const { options } of client instanceof Cluster ? client.nodes() : [client])
      options.socketTimeout = SILENCE_MS + longest / UPLOAD_BYTES_PER_MS;
  };
  return {
    send(command, done) {
      if (command.bytes.length > LONG_COMMAND_BYTES) {
        uploading.add(command);
        fitTimeout();
      }
      const answered: ReplyCallback = (error, reply) => {
        if (uploading.delete(command)) fitTimeout();
        if (error === null) return done(null, reply);
        const message = plain(error.message);
        const isUnserved = storage.mode === 'cluster' && NO_NODE.test(error.message);
        done(new Error(isUnserved ? `CLUSTERDOWN ${nodeReason || message}` : message), null);
      };
      void client.sendCommand(new PreparedCommand(command, answered));
    },
    close() {
      isOver = true;
      client.disconnect();
    },
  };
}

/** Checks that the server responds (it refuses a ping while it loads its data), has the database, and has the right role. */
async function checkServer(client: Redis | Cluster, storage: RedisStorage, role: RedisRole): Promise<void> {
  const { mode, db } = storage;
  await client.ping();
  const refusal = await tryEmptyWrite(client, storage);
  if (refusal.startsWith('ERR syntax error')) throw new Error(`the server is too old; ${NEEDED_VERSION}`);
  if (mode === 'cluster') return;
  if (refusal.startsWith('ERR unknown command'))
    throw new Error(`the server is a Sentinel; write ${schemeOf(storage, '+sentinel')}host:port/master-name`);
  if (refusal.startsWith('MOVED '))
    throw new Error(`the server is a node of a Redis Cluster; write ${schemeOf(storage, '+cluster')}`);
  if (refusal.startsWith('READONLY ') !== (role === 'replica'))
    throw new Error(role === 'primary' ? 'the server is a read-only replica' : 'the server is not a replica');
  // The option `db` of ioredis would stay in database 0 after an error.
  if (db !== 0)
    await client.call('SELECT', db).catch((error: unknown) => {
      throw new Error(`cannot select database ${db}: ${describeError(error)}`);
    });
}

let emptyWrites = 0;

/**
 * Returns the server's refusal, or ''. Managed servers withhold ROLE and INFO, so this uses the newest command that rows need. With XX, it
 * changes nothing. The key differs each time, so that one frozen node of a Cluster cannot block every attempt.
 */
const tryEmptyWrite = (client: Redis | Cluster, { prefix }: RedisStorage): Promise<string> =>
  client.zadd(`${prefix}probe:${emptyWrites++}`, 'XX', 'GT', 0, '').then(() => '', describeError);
