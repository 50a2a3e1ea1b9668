// Implements RedisLink with ioredis. Most of its automatic error handling is turned off. Otherwise it would queue commands without a
// limit, repeat commands that may have been carried out, and write to a primary that was replaced.
import { once } from 'node:events';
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

/** The timeout that detects a frozen or unreachable server. */
const SILENCE_MS = 2_000;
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

function connect(storage: RedisStorage, certificates: Certificates, role: RedisRole, name: string): Redis | Cluster {
  const { mode, master, tls, username, password, sentinelUsername, sentinelPassword } = storage;
  const servers = storage.addresses.map(splitAddress);
  const options = {
    ...(username === '' ? {} : { username }),
    ...(password.reveal() === '' ? {} : { password: password.reveal() }),
    ...(tls ? { tls: certificates } : {}),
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
    ...(tls ? { enableTLSForSentinelMode: true, sentinelTLS: certificates } : {}),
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
  return {
    send(command, done) {
      const answered: ReplyCallback = (error, reply) => {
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

/** Rewrites the messages of ioredis that mention its options, which users cannot change. */
const plain = (message: string): string =>
  message
    .replace(/^(?:Socket timeout|timeout$|connect ETIMEDOUT).*/, 'the server does not answer')
    .replace(/^(?:Connection is closed|Stream isn't writeable).*/, 'the connection was closed');

/** Errors of ioredis that say that no node could be reached, but not why. */
const NO_NODE = /^Too many Cluster redirections|^Connection is closed/;

/** Checks that the server responds (it refuses a ping while it loads its data), has the database, and has the right role. */
async function checkServer(client: Redis | Cluster, { mode, db }: RedisStorage, role: RedisRole): Promise<void> {
  await client.ping();
  if (mode === 'cluster') return;
  // The option `db` of ioredis would stay in database 0 after an error.
  if (db !== 0)
    await client.call('SELECT', db).catch((error: unknown) => {
      throw new Error(`cannot select database ${db}: ${describeError(error)}`);
    });
  const [actual] = (await client.call('ROLE')) as [string];
  if ((actual === 'master') !== (role === 'primary'))
    throw new Error(role === 'primary' ? 'the server is a read-only replica' : 'the server is not a replica');
}

/** Extracts the cause from the general errors of the Sentinel and Cluster clients. */
function reasonOf(error: Error & { readonly lastNodeError?: Error }, { master }: RedisStorage): string {
  const { message } = error.lastNodeError ?? error;
  const sentinels = /^All sentinels are unreachable[^.]*\.(?: Last error: (.*))?$/.exec(message);
  if (sentinels === null) return plain(message);
  const [, last] = sentinels;
  if (last?.includes('No such master') === true) return `the Sentinels do not know a primary named ${master}`;
  return last === undefined ? `the Sentinels do not know a replica of ${master}` : plain(last);
}
