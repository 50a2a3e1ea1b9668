// Parses `--storage URL`, the additional storage backend for rows.
//
//   embedded:                                                   none: rows are only in the brokers
//   redis://[user:password@]host[:port][/db]                    one server
//   redis+sentinel://[user:password@]host[:port],…/master-name  a primary monitored by Sentinels
//   redis+cluster://[user:password@]host[:port],…               a Redis Cluster
//   rediss…://                                                  the same with TLS
//   ?ttl=15m&prefix=monitor:&read=local                         options, with their defaults
//   &sentinel_username=…&sentinel_password=…                    with redis+sentinel://, if the Sentinels want a login
//   &ca=FILE&cert=FILE&key=FILE                                 with rediss…://, in PEM format
//   &servername=NAME                                            with rediss…://, if it is not the host's name
//
// Error messages never contain a password: they quote only parts of the URL that have none.
import { didYouMean, nearest } from '../text/did-you-mean.ts';
import { describeError, invalidArgument, type VedetteError } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { parseAddress, parseCount, parseDuration } from '../text/units.ts';

export type RedisMode = 'single' | 'sentinel' | 'cluster';

export interface RedisStorage {
  readonly kind: 'redis';
  readonly mode: RedisMode;
  readonly tls: boolean;
  /** `host:port` of the server, of the Sentinels, or of some nodes of the Cluster. */
  readonly addresses: readonly string[];
  /** The name by which the Sentinels know the primary; '' in the other modes. */
  readonly master: string;
  readonly db: number;
  readonly username: string;
  readonly password: Secret;
  readonly ttlMs: Millis;
  /** The prefix of every key. */
  readonly prefix: string;
  /** The source of rows for queries: the brokers' memory, or Redis. */
  readonly read: 'local' | 'redis';
  /** The login for the Sentinels; '' if they need none. */
  readonly sentinelUsername: string;
  readonly sentinelPassword: Secret;
  /** Paths of PEM files for TLS: the CA of the servers, and the certificate and key of this client. '' for none. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** The name that TLS sends, and that the certificates of all servers must have; '' for the host's name. */
  readonly servername: string;
}

export type Storage = { readonly kind: 'embedded' } | RedisStorage;

/** A text that is not shown when the object around it is printed or converted to JSON. */
class Secret {
  readonly #text: string;
  constructor(text: string) {
    this.#text = text;
  }
  reveal(): string {
    return this.#text;
  }
}

const FIELD = 'storage';
const MODES: Readonly<Record<string, RedisMode>> = {
  redis: 'single',
  'redis+sentinel': 'sentinel',
  'redis+cluster': 'cluster',
};
const SCHEMES = ['embedded', ...Object.keys(MODES).flatMap((name) => [name, name.replace('redis', 'rediss')])];
const DEFAULT_PORTS: Readonly<Record<RedisMode, number>> = { single: 6379, sentinel: 26379, cluster: 6379 };
const OPTIONS = {
  ttl: '15m',
  prefix: 'monitor:',
  read: 'local',
  sentinel_username: '',
  sentinel_password: '',
  ca: '',
  cert: '',
  key: '',
  servername: '',
} as const;
type Option = keyof typeof OPTIONS;

const TTL_MIN_MS: Millis = 10_000;
const TTL_MAX_MS: Millis = 366 * 86_400_000;

const wrong = (reason: string): VedetteError => invalidArgument(FIELD, `--storage: ${reason}`);
/** Text with an @ or with the option sentinel_password may hold a password. */
const quote = (text: string): string => (/@|password/i.test(text) ? 'this' : JSON.stringify(text));

/** @throws VedetteError INVALID_ARGUMENT that names the wrong part, but never a password. */
export function parseStorageUrl(text: string): Storage {
  const scheme = /^[a-z+-]+(?=:(?!\d))/i.exec(text.trim())?.[0].toLowerCase();
  if (scheme === undefined) {
    // `localhost:6379` is an address without a scheme.
    const meant = /^[\w.-]+:\d+$/.test(text.trim()) ? text.trim() : '127.0.0.1:6379';
    throw wrong(`${quote(text)} is not a URL: write redis://${meant}, or "embedded:" for no Redis`);
  }
  const rest = text.trim().slice(scheme.length + 1);
  if (scheme === 'embedded') {
    if (rest !== '') throw wrong('embedded: takes neither an address nor options');
    return { kind: 'embedded' };
  }
  const name = scheme.replace('rediss', 'redis');
  const mode = Object.hasOwn(MODES, name) ? MODES[name] : undefined;
  if (mode === undefined) {
    const near = nearest(scheme, SCHEMES) ?? 'redis';
    throw wrong(`unknown scheme ${scheme}:; did you mean ${near}:${near === 'embedded' ? '' : '//'}?`);
  }
  // No other part may contain an @: it could be a piece of an unencoded password, and errors quote the parts.
  const match = /^\/\/(?:([^/?#@]*)@)?([^/?#@]*)(?:\/([^?#@]*))?(?:\?([^#@]*))?$/.exec(rest);
  if (match === null) {
    throw wrong(
      /@|password=.*#/.test(rest)
        ? 'cannot read user and password: write / ? # @ : and % in them as %2F %3F %23 %40 %3A %25'
        : `${quote(text)} should look like ${scheme}://host:port`,
    );
  }
  const [, user = '', hosts = '', path = '', query = ''] = match;
  return {
    kind: 'redis',
    mode,
    tls: scheme.startsWith('rediss'),
    addresses: parseHosts(hosts, mode, scheme),
    ...parsePath(path, mode, scheme),
    ...parseUser(user),
    ...parseOptions(query, scheme),
  };
}

/** The URL without user and password, and with no options but `ttl` and `prefix`. For messages, and for programs that read the same rows. */
export function storageName({ mode, tls, addresses, master, db, prefix, ttlMs }: RedisStorage): string {
  const scheme = `redis${tls ? 's' : ''}${mode === 'single' ? '' : `+${mode}`}`;
  const path = mode === 'sentinel' ? `/${master}` : db === 0 ? '' : `/${db}`;
  const options = [
    ...(ttlMs === parseDuration(OPTIONS.ttl, FIELD) ? [] : [`ttl=${ttlMs / 1000}s`]),
    ...(prefix === OPTIONS.prefix ? [] : [`prefix=${prefix}`]),
  ];
  return `${scheme}://${addresses.join(',')}${path}${options.length === 0 ? '' : `?${options.join('&')}`}`;
}

function parseHosts(text: string, mode: RedisMode, scheme: string): string[] {
  const hosts = text.split(',').filter((host) => host !== '');
  if (hosts.length === 0) throw wrong(`${scheme}:// has no server address`);
  if (mode === 'single' && hosts.length > 1)
    throw wrong(`${scheme}:// takes one server, not ${hosts.length}; use redis+sentinel:// or redis+cluster://`);
  return hosts.map((host) => {
    const port = DEFAULT_PORTS[mode];
    try {
      return parseAddress(/:\d+$/.test(host) ? host : `${host}:${port}`, FIELD);
    } catch {
      throw wrong(`${quote(host)} is not a server's address: write host:port, such as 127.0.0.1:${port}`);
    }
  });
}

function parsePath(path: string, mode: RedisMode, scheme: string): Pick<RedisStorage, 'master' | 'db'> {
  if (mode === 'sentinel') {
    if (path === '') throw wrong(`the name of the primary is missing: ${scheme}://host:port,host:port/master-name`);
    if (!/^[\w.-]+$/.test(path)) throw wrong(`${quote(path)} is not a valid name of a primary`);
    return { master: path, db: 0 };
  }
  if (path === '') return { master: '', db: 0 };
  if (mode === 'cluster') throw wrong(`a Redis Cluster has no databases: remove /${path}`);
  return { master: '', db: parsePart('the database', () => parseCount(path, FIELD, 0, 1_000_000)) };
}

function parseUser(text: string): Pick<RedisStorage, 'username' | 'password'> {
  const colon = text.indexOf(':');
  const [username, password] = colon < 0 ? [text, ''] : [text.slice(0, colon), text.slice(colon + 1)];
  try {
    return { username: decodeURIComponent(username), password: new Secret(decodeURIComponent(password)) };
  } catch {
    throw wrong('cannot read user and password: write % in them as %25');
  }
}

type Options = Pick<
  RedisStorage,
  'ttlMs' | 'prefix' | 'read' | 'sentinelUsername' | 'sentinelPassword' | 'ca' | 'cert' | 'key' | 'servername'
>;

function parseOptions(query: string, scheme: string): Options {
  const given = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(query)) {
    if (!Object.hasOwn(OPTIONS, name)) throw wrong(unknownOption(name, given));
    if (given.has(name)) throw wrong(`the option ${name} is given twice`);
    if (name.startsWith('sentinel_') && !scheme.endsWith('+sentinel'))
      throw wrong(`the option ${name} is for redis+sentinel://, not ${scheme}://`);
    if (TLS_OPTIONS.has(name) && !scheme.startsWith('rediss'))
      throw wrong(`the option ${name} is for TLS: write ${scheme.replace('redis', 'rediss')}://`);
    given.set(name, value);
  }
  const option = (name: Option): string => given.get(name) ?? OPTIONS[name];
  const ttlMs = parsePart('the option ttl', () => parseDuration(option('ttl'), FIELD));
  if (ttlMs < TTL_MIN_MS || ttlMs > TTL_MAX_MS)
    throw wrong(`the option ttl must be between 10s and 366d, not ${option('ttl')}`);
  const prefix = option('prefix');
  if (!/^[\w.:/-]{0,64}$/.test(prefix))
    throw wrong(`the option prefix may have up to 64 letters, digits and . _ : - /, not ${JSON.stringify(prefix)}`);
  const read = option('read');
  if (read !== 'local' && read !== 'redis')
    throw wrong(`the option read must be local or redis, not ${JSON.stringify(read)}`);
  const [ca, cert, key] = [option('ca'), option('cert'), option('key')];
  if ((cert === '') !== (key === '')) throw wrong('the options cert and key belong together: give both');
  const servername = option('servername');
  if (!/^(?:[\w.-]{0,252}[a-z][\w-]{0,62})?$/i.test(servername))
    throw wrong(`the option servername must be a name such as redis.example.com, not ${quote(servername)}`);
  return {
    servername,
    ttlMs,
    prefix,
    read,
    ca,
    cert,
    key,
    sentinelUsername: option('sentinel_username'),
    sentinelPassword: new Secret(option('sentinel_password')),
  };
}

const TLS_OPTIONS: ReadonlySet<string> = new Set(['ca', 'cert', 'key', 'servername']);

function unknownOption(name: string, before: ReadonlyMap<string, string>): string {
  if (before.has('sentinel_password')) return 'unknown option after sentinel_password; write & in a password as %26';
  return `unknown option ${JSON.stringify(name)}${didYouMean(name, Object.keys(OPTIONS), `the options are ${Object.keys(OPTIONS).join(', ')}`)}`;
}

/** Runs a parser, and adds the name of the URL's part to its error. */
function parsePart<T>(part: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw wrong(`${part}: ${describeError(error).replace(/^--storage /, '')}`);
  }
}
