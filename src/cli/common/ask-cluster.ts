// Runs the routes of the HTTP API in this process, for commands that print their results. The data comes from the brokers over gRPC.
import { isReply, type Route } from '../../actors/base/api/http-route.ts';
import { hostRoutes } from '../../actors/query/queries/host-routes.ts';
import { assert } from '../../core/base/assert.ts';
import { invalidArgument, unavailable } from '../../core/base/errors.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { adminCredentialsOf } from './connect.ts';
import type { Flag, Values } from './flags.ts';
import { patientPool } from './patience.ts';
import type { Answer, CallArguments, Json } from '../../actors/base/api/table/json.ts';

export const brokersFlag: Flag = {
  value: 'ADDR,…',
  default: '127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413',
  help: 'gRPC addresses of one or more brokers',
};

/** An answer that was not encoded as JSON. A missing value is NaN in it, not null. */
export type Unencoded<T> = T extends object
  ? {
      readonly [Field in keyof T]: Field extends 'value'
        ? number
        : Field extends 'values'
          ? readonly number[]
          : Unencoded<T[Field]>;
    }
  : T;

type QueryKey =
  | `GET /api/v1/${'hosts' | 'hosts/{id}' | 'hosts/{id}/metrics' | 'aggregate' | 'topk' | 'programs' | 'explain'}`
  | `GET /prometheus/api/v1/${'query' | 'query_range'}`;

type Asked<Key extends QueryKey> = Key extends `GET /prometheus/${string}` ? Answer<Key> : Unencoded<Answer<Key>>;

/** @throws VedetteError */
export type Ask = <Key extends QueryKey>(key: Key, ...call: CallArguments<Key>) => Promise<Asked<Key>>;

type Texts = Readonly<Record<string, string>>;

export async function askCluster<T>(values: Values, use: (ask: Ask) => Promise<T>): Promise<T> {
  const seeds = parseAddresses(values.text('brokers'), 'brokers');
  const clock = createRealClock();
  const pool = patientPool(seeds, adminCredentialsOf(values));
  const ofHosts = hostRoutes(pool);
  let ofQueries: readonly Route[] | undefined;
  async function routeFor(key: QueryKey): Promise<Route | undefined> {
    const matches = ({ method, path }: Route) => `${method} ${path}` === key;
    if (ofHosts.some(matches)) return ofHosts.find(matches);
    // Loaded on demand, because `vedette hosts` would spend a sixth of its time on loading PromQL.
    const { queryRoutes } = await import('../../actors/query/promql/query-routes.ts');
    return (ofQueries ??= queryRoutes(pool, clock)).find(matches);
  }
  try {
    return await use(async <Key extends QueryKey>(key: Key, ...[call]: CallArguments<Key>) => {
      const { params = {}, query } = (call ?? {}) as { params?: Texts; query?: Texts };
      const route = await routeFor(key);
      assert(route !== undefined, `there is a route ${key}`);
      const answer = await route.handle({ params, query: new URLSearchParams(query), headers: {}, body: undefined });
      return (isReply(answer) ? prometheusAnswer(answer.body) : answer) as Asked<Key>;
    });
  } finally {
    pool.stop();
  }
}

/** @throws VedetteError if it is a failure. */
function prometheusAnswer(body: unknown): unknown {
  const json: unknown = body instanceof Uint8Array ? JSON.parse(Buffer.from(body).toString()) : body;
  const { status, errorType, error } = json as Json<'PrometheusFailure'>;
  if (status !== 'error') return json;
  throw ['bad_data', 'execution'].includes(errorType) ? invalidArgument('words', error) : unavailable(error);
}
