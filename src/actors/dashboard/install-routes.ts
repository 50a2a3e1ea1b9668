// Routes for people who add a host: the values for the dialog "Add a host", and the archive to download.
import { createReadStream } from 'node:fs';
import { reply, type Route } from '../base/api/http-route.ts';
import type { ProgramArchives } from '../base/stores/program-archive.ts';
import type { BrokerPool } from './brokers/broker-pool.ts';
import { route } from '../base/api/route.ts';

export interface InstallPorts {
  readonly pool: Pick<BrokerPool, 'brokers'>;
  readonly archives: ProgramArchives;
  /** Null if connections are not encrypted. */
  readonly certificates: { readonly current: { readonly ca: Buffer } } | null;
}

export function installRoutes({ pool, archives, certificates }: InstallPorts): Route[] {
  return [
    route('GET /api/v1/install', () => {
      // A download is likely to follow, and packing takes a while. The download reports any error.
      archives.pathFor(process.arch).catch(() => {});
      const authority = certificates?.current.ca.toString('utf8') ?? null;
      return {
        brokers: pool.brokers.map(({ grpcAddress }) => grpcAddress),
        processors: archives.processors,
        authority,
      };
    }),
    route('GET /download/{processor}', async ({ params }) => {
      const path = await archives.pathFor(params.processor);
      return reply({ status: 200, contentType: 'application/gzip', body: createReadStream(path) });
    }),
  ];
}
