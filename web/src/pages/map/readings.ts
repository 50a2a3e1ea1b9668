// The answers that the pages "Map" and "Cluster" share.
import { createAnswer, createRouteAnswer } from '../../answers/read.ts';
import type { Json } from '../../parts/api.ts';
import { fetchHosts } from '../../store/long-lists.ts';

const EVERY_MS = 1_000;
/** A frozen dashboard fails no request, so a request that waits for this time counts as failed. */
const SILENT_MS = 4_000;
/** The list of a large fleet is large, so it is read less often. */
const HOSTS_MS = 2_000;
const MS_PER_HOST = 3;

export const readMap = () => createRouteAnswer('GET /api/v1/cluster/map', { everyMs: EVERY_MS, patienceMs: SILENT_MS });

export const readHosts = () =>
  createAnswer<Json<'HostList'>>({
    name: 'hosts of the cluster',
    ask: () => fetchHosts(),
    everyMs: (last) => HOSTS_MS + MS_PER_HOST * (last?.hosts.length ?? 0),
  });
