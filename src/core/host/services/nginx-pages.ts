// The ways to ask an nginx for its `stub_status` pages. The configuration does not tell which one works: a server may redirect, forbid an
// address, or lose a name to another server. So the agent tries them in turn.
import { limits } from '../../base/limits.ts';
import { isLoopbackHost, type Listener } from './listeners.ts';
import type { NginxConfig, NginxServer } from './nginx-config.ts';
import { exampleOf } from './pattern-example.ts';

export interface PageAddress {
  /** A URL. */
  readonly address: string;
  /** The name of its virtual host. */
  readonly serverName?: string | undefined;
  /** A Unix socket, which takes the place of the URL's host. */
  readonly socketPath?: string | undefined;
}

export interface NginxHost {
  /** Those of this nginx. */
  readonly listeners: readonly Listener[];
  /** The IP addresses of the host, as in URLs. */
  readonly addresses: readonly string[];
  readonly isOwnSocket: (path: string) => boolean;
}

export interface Listen {
  /** As written; '' for all addresses of IPv4, and for a socket. */
  readonly host: string;
  /** 0 for a socket. */
  readonly port: number;
  readonly socketPath?: string;
  readonly options: readonly string[];
}

/** The path in the server that the agent suggests. */
export const OUR_PATH = '/vedette_status';
const { pagesMax } = limits.services;

/** The `listen` lines of a server at which its nginx listens now. */
export function openListens({ listens }: NginxServer, host: NginxHost): Listen[] {
  return (listens.length === 0 ? [['80']] : listens).flatMap(([address = '', ...options]): Listen[] => {
    const socketPath = /^unix:(\/.*)/.exec(address)?.[1];
    if (socketPath !== undefined)
      return host.isOwnSocket(socketPath) ? [{ host: '', port: 0, socketPath, options }] : [];
    const [, name = '', port = '80'] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(address.replace(/^\d+$/, ':$&')) ?? [];
    const isOpen = !options.includes('quic') && host.listeners.some((one) => one.port === Number(port));
    return isOpen ? [{ host: /^(?:\*|0\.0\.0\.0)$/.test(name) ? '' : name, port: Number(port), options }] : [];
  });
}

/** All of them are on this host. */
function hostsFor({ host: name, port, socketPath }: Listen, { listeners, addresses }: NginxHost): string[] {
  if (socketPath !== undefined) return ['localhost'];
  const open = listeners.filter((one) => one.port === port).map((one) => one.host);
  if (name === '') return ['127.0.0.1', ...addresses.filter((one) => !one.startsWith('['))];
  if (name === '[::]') return [...open, '127.0.0.1'];
  // nginx opens one socket for all addresses of a port, if one server listens on all.
  return name !== 'localhost' && (isLoopbackHost(name) || addresses.includes(name)) ? [name] : open;
}

/** The addresses at which it speaks HTTP. With the PROXY protocol, it may log a connection that sends nothing. */
export function endpointsOf(config: NginxConfig, host: NginxHost): string[] {
  const listens = config.servers.flatMap((server) => openListens(server, host));
  const proxied = new Set(listens.filter(({ options }) => options.includes('proxy_protocol')).map(({ port }) => port));
  const plain = listens.filter(({ port }) => !proxied.has(port));
  return [...new Set(plain.map((at) => at.socketPath ?? `${hostsFor(at, host)[0]}:${at.port}`))];
}

function namesFor({ names }: NginxServer): (string | undefined)[] {
  const examples = names
    .slice(0, pagesMax)
    .map((name) => (name.startsWith('~') ? exampleOf(name.slice(1)) : name.replace(/^\./, '').replace('*', 'vedette')));
  return [...examples.filter((name) => /^\w[\w.-]*$/.test(name)), undefined];
}

/** The likeliest come first. `isBlocked` is true if a page is left out, because it needs the PROXY protocol. */
export function statusPagesOf(config: NginxConfig, host: NginxHost): { pages: PageAddress[]; isBlocked: boolean } {
  // One `listen` with an option turns it on for all servers at that address.
  const keyOf = ({ host: name, port, socketPath }: Listen, option: string) => `${socketPath ?? name}:${port} ${option}`;
  const options = new Set(
    config.servers.flatMap((server) =>
      openListens(server, host).flatMap((at) => at.options.map((one) => keyOf(at, one))),
    ),
  );
  const isOurs = (server: NginxServer) => Number(server.statusPaths.includes(OUR_PATH));
  const offers = config.servers
    .filter(({ statusPaths }) => statusPaths.length > 0)
    .sort((a, b) => isOurs(b) - isOurs(a))
    .flatMap((server) => openListens(server, host).map((listen) => ({ server, listen })));
  const usable = offers.filter(({ listen }) => !options.has(keyOf(listen, 'proxy_protocol')));
  const rankOf = ({ server, listen }: (typeof offers)[number]) =>
    2 * isOurs(server) + Number(listen.port === 0 || isLoopbackHost(listen.host));
  const ways = usable
    .sort((a, b) => rankOf(b) - rankOf(a))
    .slice(0, pagesMax)
    .flatMap(({ server, listen }) => {
      const scheme = server.hasTls || options.has(keyOf(listen, 'ssl')) ? 'https' : 'http';
      const { port, socketPath } = listen;
      const names = namesFor(server);
      const origins = hostsFor(listen, host).map((name) => `${scheme}://${name}${port === 0 ? '' : `:${port}`}`);
      return origins.slice(0, pagesMax).flatMap((origin, first) =>
        server.statusPaths.slice(0, pagesMax).flatMap((path, second) =>
          names.map((serverName, third) => ({
            page: { address: origin + path, serverName, socketPath },
            detours: first + second + third,
          })),
        ),
      );
    });
  const pages = new Map(ways.sort((a, b) => a.detours - b.detours).map(({ page }) => [JSON.stringify(page), page]));
  return { pages: [...pages.values()].slice(0, pagesMax), isBlocked: usable.length < offers.length };
}
