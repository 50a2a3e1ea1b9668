// Follows waits from program to program, to the one that waits for nobody.
//
//   check ─▶ nginx on lb ─▶ app.service on web-1 ─▶ MariaDB on db-1
//
// Invariant: a wrong cause is worse than none. So there is no chain if its end is in doubt: if its branches end at different places, if it
// is too long or goes round, or if a program on it may wait for something that cannot be seen.
import { isLoopback } from '../../base/net/loopback.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { serviceNamed } from '../services/catalog.ts';
import type { HostService, ServiceList } from '../../data/model/host-service.ts';
import { type HostWaits, OF_USER, type Program, type Wait } from './host-waits.ts';
import { OTHER_PEERS } from './series.ts';

export interface Fleet {
  readonly hosts: ReadonlyMap<string, ServiceList>;
  /** Returns '' for an address that no host has, or several. */
  readonly findHost: (address: string) => string;
}

/** A side of a connection. */
export interface Side {
  /** '' outside the fleet. */
  readonly host: string;
  readonly program: Program;
}

export interface Server extends Side {
  readonly address: string;
  readonly port: number;
  readonly service: HostService | undefined;
}

export interface Hop {
  /** Null for a check. */
  readonly from: Side | null;
  readonly to: Server;
  readonly sinceMs: Millis;
  readonly untilMs: Millis;
  /** True if packets get lost on the way. */
  readonly isCutOff: boolean;
}

/** Yields the id of each host whose waits it needs, and gets them back. */
export type Following<T> = Generator<string, T, HostWaits | null>;

/** The hops from a place to the cause; null if that is in doubt. */
type Chain = readonly Hop[] | null;

interface Walk extends Fleet {
  /** The programs that may still be visited. */
  visits: number;
}

const { hopsMax, programsMax } = limits.connections;
/** Two hosts scan at different times, and their clocks are known only roughly. */
const SLACK_MS = 6_000;
/** A wait that only one scan has seen may be a single slow answer. */
const LASTING_MS = 3_000;
/** Docker holds the ports of all containers, and many programs run as root. So their waits may be those of any other port. */
const SHARED_NAMES = ['docker.service', `${OF_USER}root`];
const UNKNOWN: Program = { name: '', isSure: false };

const atPort = (seen: HostWaits | null, port: number): Wait[] =>
  seen?.waits.filter((wait) => wait.address === '' && wait.port === port) ?? [];
const isDatabase = ({ service }: Server): boolean => serviceNamed(service?.name)?.kind === 'database';
const isProxy = ({ service }: Server): boolean => serviceNamed(service?.name)?.kind === 'proxy';
const countOf = (waits: readonly Wait[]): number => waits.reduce((sum, { count }) => sum + count, 0);
const isUnread = ({ reason }: Wait): boolean => reason === 'unread';

export function serverAt(fleet: Fleet, host: string, address: string, port: number, seen: HostWaits | null): Server {
  const { services = [], portUnits = {} } = fleet.hosts.get(host) ?? {};
  const service = services.find((one) => one.port === port);
  const place = portUnits[port] ?? service?.unit ?? service?.container;
  const listed = place === undefined ? UNKNOWN : { name: place, isSure: place.endsWith('.service') };
  return { host, address, port, service, program: atPort(seen, port)[0]?.program ?? listed };
}

/** Many hosts have the same address on a bridge for containers. */
function hostOf({ hosts, findHost }: Fleet, from: string, address: string): string {
  return isLoopback(address) || hosts.get(from)?.addresses?.includes(address) ? from : findHost(address);
}

const isSameEnd = (a: Server, b: Server): boolean =>
  a.host === b.host && a.port === b.port && (a.host !== '' || a.address === b.address);

/** A wait explains another only if it was there at the same time, up to the end of the other. To explain an alert, it must have lasted until now. */
function explains({ sinceMs, untilMs }: Wait, hop: Hop | undefined, { knownUntilMs }: HostWaits): boolean {
  if (hop === undefined) return untilMs >= knownUntilMs - SLACK_MS && untilMs - sinceMs >= LASTING_MS;
  return sinceMs <= hop.untilMs && untilMs >= hop.untilMs - SLACK_MS;
}

/** Follows all new waits of a program. The result is empty if it has none. */
function* fromProgram(walk: Walk, from: Side, seen: HostWaits, path: readonly Hop[]): Following<Chain> {
  const { host, program } = from;
  const current = seen.waits.filter((wait) => wait.address !== '' && explains(wait, path.at(-1), seen));
  if (current.some(({ address }) => address === OTHER_PEERS)) return null;
  const isOnPath = ({ address, port }: Wait) =>
    path.some(({ to }) => to.port === port && to.host === hostOf(walk, host, address));
  // With a guessed name, a wait for an earlier hop is likely to be that of another program.
  const own = current.filter((wait) => wait.program.name === program.name && (program.isSure || !isOnPath(wait)));
  if (own.length > 0 && SHARED_NAMES.includes(program.name)) return null;
  const chains: (readonly Hop[])[] = [];
  for (const wait of own.toSorted((a, b) => a.sinceMs - b.sinceMs)) {
    const chain = isOnPath(wait) ? null : yield* alongWait(walk, from, wait, path);
    if (chain === null) return null;
    if (chain.length > 0) chains.push(chain);
  }
  const [first] = chains;
  const end = first?.at(-1)?.to;
  if (first === undefined || end === undefined) {
    // A wait at another time, or under another name, may still be the cause.
    const mayBeOwn = ({ program: { name, isSure } }: Wait) => name === program.name || !isSure || !program.isSure;
    const others = seen.waits.filter((wait) => wait.address !== '' && wait.reason !== 'greeting' && !isOnPath(wait));
    return others.some(mayBeOwn) || seen.knownUntilMs < (path.at(-1)?.sinceMs ?? 0) ? null : [];
  }
  const clear = chains.find((chain) => own.some((wait) => wait.isClear && wait.sinceMs === chain[0]?.sinceMs));
  return clear && chains.every((chain) => isSameEnd(chain.at(-1)?.to ?? end, end)) ? clear : null;
}

/** The result is empty if the wait turns out to be none. */
function* alongWait(walk: Walk, from: Side, wait: Wait, path: readonly Hop[]): Following<Chain> {
  const { address, port, reason, sinceMs, untilMs } = wait;
  if (walk.visits-- <= 0) return null;
  const host = hostOf(walk, from.host, address);
  const seen = host === '' ? null : yield host;
  const to = serverAt(walk, host, address, port, seen);
  const isHeldUp = atPort(seen, port).some(isUnread);
  // Unless the server speaks first, a client may have opened a connection for later use.
  if (reason === 'greeting' && !isHeldUp && !serviceNamed(to.service?.name)?.speaksFirst)
    return seen === null ? null : [];
  if (path.filter((hop) => hop.from !== null).length >= hopsMax) return null;
  // A server whose queue is full drops packets, too.
  const hop = { from, to, sinceMs, untilMs, isCutOff: reason === 'delivery' && !isHeldUp };
  if (host === '' || hop.isCutOff) return [hop];
  if (seen === null) return isDatabase(to) ? [hop] : null;
  return yield* beyond(walk, hop, seen, path);
}

/** A proxy has a connection onward for each request. If more clients wait than it does, the others wait for something such as a Unix socket. */
function hasUnseenWaits(server: Server, seen: HostWaits): boolean {
  const clients = atPort(seen, server.port).filter((wait) => !isUnread(wait));
  const onward = seen.waits.filter(({ address, program }) => address !== '' && program.name === server.program.name);
  return isProxy(server) && countOf(clients) > countOf(onward);
}

function* beyond(walk: Walk, hop: Hop, seen: HostWaits, path: readonly Hop[]): Following<Chain> {
  const { to, from } = hop;
  const isHeldUp = atPort(seen, to.port).some(isUnread);
  if (isHeldUp && seen.stopped.includes(to.program.name)) return [hop];
  const rest = yield* fromProgram(walk, to, seen, [...path, hop]);
  if (rest === null) return null;
  if (rest.length > 0 && hasUnseenWaits(to, seen)) return null;
  if (rest.length > 0 || isHeldUp) return [hop, ...rest];
  // A proxy that has read a request waits for something, such as a Unix socket. A check's alert already says that it waits.
  if (from === null || isProxy(to)) return null;
  // A host that sees no client wait has scanned at other times, or forwards the port to a container. Either way, it may miss further waits.
  return atPort(seen, to.port).length > 0 || isDatabase(to) ? [hop] : null;
}

/** From a program of an alert. Null if it does not wait. */
export function* followProgram(fleet: Fleet, from: Side, seen: HostWaits): Following<Chain> {
  if (seen.stopped.includes(from.program.name)) return null;
  const chain = yield* fromProgram({ ...fleet, visits: programsMax }, from, seen, []);
  return chain?.length ? chain : null;
}

/** From the server of a check. Null unless its clients have begun to wait. */
export function* followCheck(fleet: Fleet, host: string, address: string, port: number): Following<Chain> {
  const seen = yield host;
  const waits = atPort(seen, port);
  if (seen === null || waits.length === 0) return null;
  const hop = {
    from: null,
    to: serverAt(fleet, host, address, port, seen),
    sinceMs: Math.min(...waits.map(({ sinceMs }) => sinceMs)),
    untilMs: Math.max(...waits.map(({ untilMs }) => untilMs)),
    isCutOff: false,
  };
  return yield* beyond({ ...fleet, visits: programsMax }, hop, seen, []);
}
