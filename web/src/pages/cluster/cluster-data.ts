// Reads the state of the cluster. One broker tells the layout, and each broker tells its own role, as on the map.
import { combine, freshValue, lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import type { Json } from '../../parts/api.ts';
import { readHosts, readMap } from '../map/readings.ts';

export type Shard = Json<'ShardStatus'>;
export type Status = Json<'ClusterStatus'>;

/** One side's view of the connection between two brokers. */
export type Link = Json<'LinkStatus'>;

const EVERY_MS = 1_000;
/** A request to frozen brokers takes longer to fail. */
const PATIENCE_MS = 2_000;

export function createClusterData() {
  const options = { everyMs: EVERY_MS, patienceMs: PATIENCE_MS };
  const status = createRouteAnswer('GET /api/v1/cluster/status', options);
  const nodes = createRouteAnswer('GET /api/v1/cluster/nodes', options);
  // A broker that does not answer has no links in the list.
  const links = createRouteAnswer('GET /api/v1/cluster/links', { everyMs: EVERY_MS, doubt: () => undefined });
  const hosts = readHosts();
  return {
    layout: () => combine({ status: status(), list: nodes() }),
    map: readMap(),
    /** Has the state of `links` and `hosts`. */
    details: () => combine({ links: links(), hosts: hosts() }),
    links: (): readonly Link[] => freshValue(links())?.links ?? [],
    hosts: () => lastValue(hosts())?.hosts ?? [],
  };
}

export type ClusterData = ReturnType<typeof createClusterData>;
