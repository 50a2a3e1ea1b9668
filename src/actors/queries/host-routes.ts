// GET /api/v1/hosts. docs/protocol.md describes the responses.
import { VedetteError } from '../../core/errors.ts';
import { parseHostId } from '../../core/ids.ts';
import type { Route } from '../api/http-route.ts';
import { createFetchHosts } from './fetch-hosts.ts';
import type { QueryPool } from '../api/query-client.ts';
import { route } from '../api/route.ts';

export function hostRoutes(pool: QueryPool): Route[] {
  const listHosts = createFetchHosts(pool);

  async function oneHost(id: string) {
    const { hosts, complete, reason } = await listHosts([parseHostId(id, 'id')]);
    const [host] = hosts;
    if (host !== undefined) return host;
    if (!complete) throw new VedetteError('UNAVAILABLE', reason, { retryAfterMs: 500 });
    throw new VedetteError('NOT_FOUND', `there is no host ${JSON.stringify(id)}`, { field: 'id' });
  }

  return [
    route('GET /api/v1/hosts', () => listHosts([])),
    route('GET /api/v1/hosts/{id}', ({ params }) => oneHost(params.id)),
  ];
}
