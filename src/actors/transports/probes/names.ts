// Finds the addresses of a host name, as the system does: in /etc/hosts, and then by DNS with the search domains of /etc/resolv.conf.
//
// `dns.lookup` would do this, but it cannot be cancelled, and waits in one of the threads that Node.js needs for files. A few names whose
// servers hang would delay the agent's queue and all other checks. A `Resolver` needs no thread.
import { lookup, Resolver } from 'node:dns/promises';
import { readFile, stat } from 'node:fs/promises';
import { isIP } from 'node:net';
import { whenAborted } from '../../../streams/run-work.ts';
import { codeOf } from './reasons.ts';

export interface NameSources {
  readonly hostsFile: string;
  readonly resolvConf: string;
  /** `ADDRESS:PORT`. Without them, the servers of the system are asked. */
  readonly servers?: readonly string[];
  /** Asks the system, which may know a name in `.local` by multicast DNS. */
  readonly askSystem: (name: string) => Promise<string[]>;
}

export const SYSTEM_NAMES: NameSources = {
  hostsFile: '/etc/hosts',
  resolvConf: '/etc/resolv.conf',
  askSystem: async (name) => (await lookup(name, { all: true })).map(({ address }) => address),
};

export interface Names {
  /** Returns at least one address. @throws the errors of `node:dns` */
  addressesOf(host: string, signal: AbortSignal): Promise<string[]>;
  /** Returns a resolver without a cache. The signal cancels its queries. */
  resolver(signal: AbortSignal, servers?: readonly string[]): Resolver;
}

/** After this time, a query is repeated, at the next server if there is one. The time doubles with each round. */
const RETRY = { timeout: 1_000, tries: 6 };
/** Some servers never answer for IPv6. Once one kind of address is known, the other gets this much time. */
const OTHER_FAMILY_MS = 100;

const isMissing = (error: unknown): boolean => ['ENOTFOUND', 'ENODATA'].includes(codeOf(error));

/** `parse` gets the words of each line. The file is read again only after a change, because a hosts file may have megabytes. */
function followFile<T>(path: string, parse: (lines: readonly string[][]) => T): () => Promise<T> {
  let known: { readonly version: string; readonly content: Promise<T> } | null = null;
  const read = async (): Promise<T> => {
    const text = await readFile(path, 'utf8').catch(() => '');
    return parse(text.split('\n').map((line) => line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/)));
  };
  return async () => {
    const stats = await stat(path).catch(() => null);
    const version = `${stats?.ino} ${stats?.ctimeMs} ${stats?.size}`;
    if (known?.version !== version) known = { version, content: read() };
    return known.content;
  };
}

function parseHosts(lines: readonly string[][]): ReadonlyMap<string, string[]> {
  const hosts = new Map<string, string[]>();
  for (const [address = '', ...names] of lines)
    for (const name of isIP(address) === 0 ? [] : names) hosts.set(name, [...(hosts.get(name) ?? []), address]);
  return hosts;
}

/** Returns a function that lists the full names to try for a host, in order. */
function parseSearch(lines: readonly string[][]): (host: string) => string[] {
  const [, ...domains] = lines.findLast(([word]) => word === 'search' || word === 'domain') ?? [];
  const options = lines.flatMap(([word, ...rest]) => (word === 'options' ? rest : []));
  const ndots = Number(options.findLast((option) => option.startsWith('ndots:'))?.slice('ndots:'.length) ?? 1);
  return (host) => {
    if (host.endsWith('.')) return [host];
    const longer = domains.filter((domain) => domain !== '.').map((domain) => `${host}.${domain}`);
    return host.split('.').length > ndots ? [host, ...longer] : [...longer, host];
  };
}

async function bothFamilies(resolver: Resolver, name: string): Promise<string[]> {
  const queries = [resolver.resolve4(name), resolver.resolve6(name)];
  await Promise.any(queries).catch(({ errors }: AggregateError) => {
    throw errors.find((error) => !isMissing(error)) ?? errors[0];
  });
  const timer = setTimeout(() => resolver.cancel(), OTHER_FAMILY_MS);
  const answers = await Promise.all(queries.map((query) => query.catch(() => [])));
  clearTimeout(timer);
  return answers.flat();
}

export function createNames(sources: NameSources): Names {
  const hosts = followFile(sources.hostsFile, parseHosts);
  const search = followFile(sources.resolvConf, parseSearch);
  let systemIsFree: Promise<unknown> = Promise.resolve();

  function resolver(signal: AbortSignal, servers = sources.servers): Resolver {
    signal.throwIfAborted();
    const created = new Resolver(RETRY);
    if (servers !== undefined) created.setServers(servers);
    whenAborted(signal, () => created.cancel());
    return created;
  }

  /** Asks for one name at a time, so that it takes one thread at most. */
  function askSystem(host: string, signal: AbortSignal): Promise<string[]> {
    const answer = systemIsFree.then(() => (signal.aborted ? [] : sources.askSystem(host))).catch(() => []);
    systemIsFree = answer;
    return answer;
  }

  async function addressesOf(host: string, signal: AbortSignal): Promise<string[]> {
    if (isIP(host) !== 0) return [host];
    const name = host.replace(/\.$/, '');
    const listed = (await hosts()).get(name);
    if (listed !== undefined) return listed;
    if (/(?:^|\.)localhost$/.test(name)) return ['127.0.0.1', '::1'];
    const candidates = (await search())(host);
    const asked = resolver(signal);
    const errors: unknown[] = [];
    for (const candidate of candidates)
      try {
        return await bothFamilies(asked, candidate);
      } catch (error) {
        signal.throwIfAborted();
        errors.push(error);
      }
    const nearby = name.endsWith('.local') ? await askSystem(name, signal) : [];
    if (nearby.length > 0) return nearby;
    throw errors.find((error) => !isMissing(error)) ?? errors[candidates.indexOf(host)];
  }

  return { addressesOf, resolver };
}
