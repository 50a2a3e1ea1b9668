// The services that an agent knows: those of the files in services/, and their exporters.
import { FOUND_BY } from '../../../../../gen/services/agent.ts';
import type { KnownService, Reader } from './reader.ts';

interface ServiceFile extends Omit<KnownService, 'exporter'> {
  readonly exporter?: { readonly name: string; readonly port: number; readonly lacksUp?: boolean };
}

const FILES: readonly ServiceFile[] = FOUND_BY;

const READERS: Readonly<Record<string, () => Promise<Reader>>> = {
  postgresql: async () => (await import('./readers/postgresql.ts')).postgresql,
  redis: async () => (await import('./readers/redis.ts')).redis,
  nginx: async () => (await import('./readers/nginx.ts')).nginx,
  mysql: async () => (await import('./readers/mysql.ts')).mysql,
};

function serverOf(file: ServiceFile): KnownService {
  const { name, ports, page, exporter } = file;
  const load = READERS[name];
  return {
    ...file,
    ports: [...(page?.ports ?? []), ...ports],
    clientPorts: ports,
    exporter: exporter && `${exporter.name}_exporter`,
    // The reader of nginx gets a page, too.
    hasOwnProtocol: page === undefined && name !== 'nginx',
    ...(load && { load }),
  };
}

/** Debian calls redis_exporter prometheus-redis-exporter. */
function exporterOf({ name: exports, up, exporter }: ServiceFile): KnownService | [] {
  if (exporter === undefined) return [];
  const { name, port, lacksUp } = exporter;
  return {
    name: `${name}_exporter`,
    programs: [`${name}_exporter`, `${name}-exporter`, `prometheus-${name}-exporter`, `${name}-prometheus-exporter`],
    ports: [port],
    page: { ports: [port] },
    exports,
    exportedUp: lacksUp ? undefined : up,
  };
}

const withReader = Object.keys(READERS).flatMap((name) => FILES.filter((file) => file.name === name));
const ordered = [...new Set([...withReader, ...FILES])];

export const KNOWN_SERVICES: readonly KnownService[] = [...ordered.map(serverOf), ...ordered.flatMap(exporterOf)];
