// Runs the routes of the HTTP API in this process, for commands that print their results. The data comes from the brokers over gRPC.
import type { Route } from '../../actors/api/http-route.ts';
import { hostRoutes } from '../../actors/queries/host-routes.ts';
import { queryRoutes } from '../../actors/promql/query-routes.ts';
import { createMonitorClients } from '../../actors/transports/grpc/grpc-client.ts';
import { createBrokerPool } from '../../actors/dashboard/broker-pool.ts';
import { assert } from '../../core/assert.ts';
import { parseAddresses } from '../../core/units.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/real-clock.ts';
import { adminCredentialsOf } from '../common/connect.ts';
import type { Flag, Values } from '../common/flags.ts';
import { randomName } from '../common/process.ts';

export const brokersFlag: Flag = {
  value: 'ADDR,…',
  default: '127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413',
  help: 'gRPC addresses of one or more brokers',
};

/** Calls a GET route. @param path the path of the route, with `{id}` not filled in. @param id the value of `{id}`. @throws VedetteError */
export type Ask = (path: string, query?: Readonly<Record<string, string>>, id?: string) => Promise<unknown>;

export async function askCluster<T>(values: Values, use: (ask: Ask) => Promise<T>): Promise<T> {
  const seeds = parseAddresses(values.text('brokers'), 'brokers');
  const clock = createRealClock();
  const clients = createMonitorClients(adminCredentialsOf(values));
  const pool = createBrokerPool({ seeds, clients: clients.get, clock, random: createRandom(randomName()) });
  const routes: readonly Route[] = [...hostRoutes(pool), ...queryRoutes(pool, clock)];
  try {
    return await use(async (path, query = {}, id = '') => {
      const route = routes.find((each) => each.path === path && each.method === 'GET');
      assert(route !== undefined, `there is a route ${path}`);
      return route.handle({ params: { id }, query: new URLSearchParams(query), headers: {}, body: undefined });
    });
  } finally {
    pool.stop();
    clients.close();
  }
}
