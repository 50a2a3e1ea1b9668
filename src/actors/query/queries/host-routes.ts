// GET /api/v1/hosts. docs/protocol.md describes the responses.
import { remembered } from '../../../core/base/cached.ts';
import { notFound, unavailable } from '../../../core/base/errors.ts';
import { parseHostId } from '../../../core/base/ids.ts';
import type { Route } from '../../base/api/http-route.ts';
import { createListChanges } from '../../base/api/list-changes.ts';
import { createFetchHosts, type HostAnswer } from './fetch-hosts.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { listOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';

/** Otherwise every heartbeat would be a change. */
const lastingText = remembered((host: HostAnswer): string =>
  JSON.stringify({ ...host, lastSeen: 0, clockSkewMs: Math.round(host.clockSkewMs / 1_000) }),
);

export function hostRoutes(pool: QueryPool): Route[] {
  const listHosts = createFetchHosts(pool);
  const changesOf = createListChanges(({ hostId }: HostAnswer) => hostId, lastingText);

  async function oneHost(id: string) {
    const { hosts, complete, reason } = await listHosts([parseHostId(id, 'id')]);
    const [host] = hosts;
    if (host !== undefined) return host;
    if (!complete) throw unavailable(reason, 500);
    throw notFound('id', `there is no host ${JSON.stringify(id)}`);
  }

  return [
    route('GET /api/v1/hosts', async ({ query }) => {
      const ids = listOf(query, 'hosts').map((id) => parseHostId(id, 'hosts'));
      const list = await listHosts(ids);
      if (ids.length > 0) return list;
      const { has, fields } = changesOf(list.hosts, query.get('since'));
      return { ...list, hosts: list.hosts.filter(has), ...fields };
    }),
    route('GET /api/v1/hosts/{id}', ({ params }) => oneHost(params.id)),
  ];
}
