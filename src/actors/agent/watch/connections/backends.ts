// Finds the programs to which each web server passes the requests that it logs. Their logs are only evidence while that server's requests are judged.
import { remembered } from '../../../../core/base/cached.ts';
import { PROGRAM_NAME } from '../../../../core/data/model/program.ts';
import { sourceOfLabels } from '../../../../core/host/log-failures/sources.ts';
import { serviceNamed } from '../../../../core/host/services/catalog.ts';
import { familyOf } from '../../../../core/host/services/families.ts';
import { isPath } from '../../../../core/host/waits/network-tables.ts';
import type { WebServer } from '../certificates/web-servers.ts';
import { labelsWith } from '../programs/watch-limits.ts';
import type { Network } from './networks.ts';
import type { Labels } from './peer-series.ts';

/** `front` is a unit or `container/NAME`. So is `backend`, or else `:PORT` for a port of the host, which a container may publish. */
export type NoteBackend = (front: string, backend: string) => void;
/** The front of every program that has a listener. */
export const ANY_CLIENT = '*';
/** The front of every database. An application may connect to it too briefly to be seen, so it counts for all sites of its host. */
export const ANY_SITE = '/';

/** @param name that of a program, a unit or a container. The program of Elasticsearch is `java`. */
const isDatabase = (name: string): boolean => serviceNamed(familyOf(name))?.kind === 'database';

const wordsIn = (text: string) => new Set(text.match(/:\d+|(?<=\/\/)[\w.-]+|[\w./-]+(?=:\d)|\/\w[\w./-]+/g));
const wordsOf = remembered(({ text, logged }: WebServer) => ({ all: wordsIn(text), logged: wordsIn(logged) }));
const hasName = (words: ReadonlySet<string>, { container, address }: Network, port: string): boolean =>
  container === '' ? words.has(isPath(port) ? port : `:${port}`) : words.has(container) || words.has(address);
/** Apache runs the application itself, so its peers are databases and mail servers. */
const isProxy = ({ main }: WebServer): boolean => !/apache|httpd/.test(main.labels[PROGRAM_NAME] ?? '');

export function findBackends(
  networks: readonly Network[],
  serversOf: (network: Network) => readonly WebServer[],
  ownerOf: (network: Network, port: string) => Labels,
  note: NoteBackend,
): void {
  const sourceAt = (network: Network, port: string) => sourceOfLabels(ownerOf(network, port)) || `:${port}`;
  for (const own of networks) {
    for (const port of own.listening.keys()) {
      note(ANY_CLIENT, sourceAt(own, port));
      if (Object.values(ownerOf(own, port)).some(isDatabase)) note(ANY_SITE, sourceAt(own, port));
    }
    // The containers of a pod share their listeners.
    if (own.container !== '' && own.listening.size > 0)
      for (const { labels } of own.processes) note(ANY_CLIENT, sourceOfLabels(labels));
    for (const server of serversOf(own)) {
      const front = sourceOfLabels(labelsWith(server.main.labels, {}));
      const { all, logged } = wordsOf(server);
      for (const network of networks)
        for (const [port, { clients }] of network.listening) {
          const isUsed = clients.has(own.address) || own.peers.some(({ address }) => address === network.address);
          const isFound = network.container !== '' && isUsed && isProxy(server) && !hasName(all, network, port);
          if (isFound || hasName(logged, network, port)) note(front, sourceAt(network, port));
        }
      // Docker may publish a port without a listener.
      for (const word of logged) if (word.startsWith(':')) note(front, word);
    }
  }
}
