// Finds where a program without a reader takes its clients. /proc hides the sockets of other users, so this goes by units, users and ports.
import { addressOf, type Listener, type ServiceProcess } from '../../../../core/host/services/listeners.ts';
import type { Found, HostView, KnownService } from './reader.ts';

/** sshd shares its user, and sometimes its unit, with the servers that root starts by hand. */
const SSH_PORT = 22;

/** Returns the listeners that the server may have, and those that it surely has. */
function listenersOfServer(main: ServiceProcess, users: ReadonlySet<number>, host: HostView, known: KnownService) {
  const free = host.listeners.filter(({ port }) => port !== SSH_PORT && !known.otherPorts?.includes(port));
  const isSure = ({ inode, port, uid }: Listener): boolean =>
    main.sockets?.has(inode) ?? (host.portUnits[port] === main.unit && (users.has(uid) || uid === 0));
  const mayHave = ({ port, uid }: Listener): boolean =>
    main.sockets === null && users.has(uid) && host.portUnits[port] === undefined;
  const possible = free.filter((one) => (isSure(one) || mayHave(one)) && !host.taken.has(addressOf(one)));
  const isOnlyPortOfUser = possible.every(({ port, uid }) => uid !== 0 && port === possible[0]?.port);
  const isOfOwnUser = ({ uid }: Listener): boolean => host.userName(uid) === known.name;
  return { possible, sure: possible.filter((one) => isOnlyPortOfUser || isSure(one) || isOfOwnUser(one)) };
}

/** Versions of one program run side by side, and have their numbers in their paths. */
function socketsOf({ title }: ServiceProcess, host: HostView, { sockets }: KnownService): string[] {
  if (sockets === undefined) return [];
  const versionIn = (text: string): string | undefined => /\d+\.\d+/.exec(text)?.[0];
  const all = host.socketPaths.filter((path) => new RegExp(sockets).test(path)).sort();
  const same = all.filter((path) => versionIn(path) === versionIn(title));
  return same.length > 0 ? same : all.filter((path) => versionIn(path) === undefined || versionIn(title) === undefined);
}

/** The port is 0 if the server has only Unix sockets, or if the agent cannot tell which port it has. */
export function findServer(
  main: ServiceProcess,
  workers: readonly ServiceProcess[],
  host: HostView,
  known: KnownService,
): (Found & { readonly owner: string }) | undefined {
  const users = new Set([main, ...workers].map(({ uid }) => uid));
  const { possible, sure } = listenersOfServer(main, users, host, known);
  const named = Array.from(main.title.matchAll(/(?: -p ?|port[= ]|:)(\d{1,5})\b/g), ([, port]) => Number(port));
  const usual = known.clientPorts ?? [];
  const others = sure.map(({ port }) => port).sort((a, b) => a - b);
  const ports = [...usual.filter((port) => named.includes(port)), ...named, ...usual, ...others];
  const [listener] = ports.flatMap((port) => possible.filter((one) => one.port === port));
  const { pid } = main;
  if (listener !== undefined) {
    const address = addressOf(listener);
    return { port: listener.port, address, endpoints: [address], owner: host.userName(listener.uid), pid };
  }
  const endpoints = socketsOf(main, host, known);
  if (endpoints.length === 0 && possible.length === 0) return undefined;
  const [address = ''] = endpoints;
  return { port: 0, address, endpoints, owner: host.userName(main.uid), pid, ...(address && { home: address }) };
}
