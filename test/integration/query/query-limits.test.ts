// level: full
// Queries end at their timeout and when the caller leaves: through a dashboard's routes and real sockets, to two brokers without data.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { AdminService } from '../../../src/actors/base/api/admin-service.ts';
import type { MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { createBrokerPool } from '../../../src/actors/dashboard/brokers/broker-pool.ts';
import { createPrometheusApi } from '../../../src/actors/query/promql/prometheus-api.ts';
import { prometheusRoutes } from '../../../src/actors/query/promql/prometheus-routes.ts';
import type { RuleSources } from '../../../src/actors/query/promql/prometheus-rules.ts';
import { createPromql, type PromqlPorts } from '../../../src/actors/query/promql/promql.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { createGrpcPeers } from '../../../src/actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../../src/actors/transports/grpc/grpc-server.ts';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { until } from '../../support/until.ts';

const test = suite('limits of queries');
const clock = createRealClock();
/** It is within all limits, and would take several minutes. */
const HEAVY = Array(30).fill('quantile_over_time(0.5, vector(time() % 977)[5h:1s])').join(' + ');
const RANGE = { start: '1000000', end: '1010000', step: '1' };
let received = 0;
let isFrozen = false;

const promql = createPromql({ clock } as unknown as PromqlPorts);
const api = createPrometheusApi(promql, clock, () => ({}) as RuleSources);
const service: Pick<MonitorService, 'prometheus' | 'listBrokers'> = {
  listBrokers: async () => ({ brokers: [{ state: 'up' }] }),
  prometheus(request, { signal }) {
    received++;
    return isFrozen ? new Promise(() => {}) : api(request, signal);
  },
};
const base = await freePortBase(2);
const seeds = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
const brokers = await Promise.all(
  seeds.map((address) =>
    startGrpcServer({
      address,
      service: service as MonitorService,
      admin: {} as AdminService,
      peers: createGrpcPeers('b' as BrokerId),
    }),
  ),
);
const clients = createMonitorClients();
const pool = createBrokerPool({ seeds, clients: clients.get, clock, random: createRandom('limits') });
const dashboard = await startHttpServer({ address: '127.0.0.1:0', routes: prometheusRoutes(pool, clock) });

async function ask(parameters: Record<string, string>, signal: AbortSignal | null = null) {
  const body = new URLSearchParams({ ...RANGE, ...parameters });
  const url = `http://127.0.0.1:${dashboard.port}/prometheus/api/v1/query_range`;
  const response = await fetch(url, { method: 'POST', body, signal, headers: { Connection: 'close' } });
  const { errorType, error } = (await response.json()) as { errorType?: string; error?: string };
  return { status: response.status, errorType, error };
}

test.before.each(() => {
  received = 0;
  isFrozen = false;
});

test('a query ends at its timeout as in Prometheus, and no other broker is asked', async () => {
  const { status, errorType, error } = await ask({ query: HEAVY, timeout: '100ms' });
  assert.equal([status, errorType, received], [503, 'timeout', 1]);
  assert.match(error ?? '', /^query timed out after 100 ?ms: .*use a longer step or timeout/);
  assert.equal(await ask({ query: '1', timeout: 'soon' }), {
    status: 400,
    errorType: 'bad_data',
    error: 'invalid parameter "timeout": cannot parse "soon" to a valid duration',
  });
});

test('a message of gRPC with too many items is refused before it is decoded', async () => {
  const hostIds = Array.from({ length: 250_000 }, () => 'a');
  const call = clients.get(seeds[0] ?? '').listHosts({ hostIds }, { deadlineMs: 30_000 });
  const { code, message } = (await call.catch((error: unknown) => error)) as VedetteError;
  assert.equal([code, /items in one list/.test(message)], ['RESOURCE_EXHAUSTED', true]);
});

test('a timeout must be positive', async () => {
  for (const timeout of ['0', '-1'])
    assert.equal(await ask({ query: '1', timeout }), {
      status: 400,
      errorType: 'bad_data',
      error: `invalid parameter "timeout": "${timeout}" must be at least 1ms`,
    });
});

test('if the brokers are frozen, the dashboard ends the query itself', async () => {
  isFrozen = true;
  const { status, errorType, error } = await ask({ query: '1', timeout: '10ms' });
  assert.equal([status, errorType], [503, 'timeout']);
  assert.match(error ?? '', /^query timed out after 10 ?ms: no broker answered in time$/);
});

test('while heavy queries fill the queue, rules are evaluated; when their callers leave, the next query runs', async () => {
  const left = new AbortController();
  const count = limits.promql.atOnce + 2;
  const heavy = Promise.allSettled(Array.from({ length: count }, () => ask({ query: HEAVY }, left.signal)));
  await until('the broker has all queries', () => received === count);
  assert.is((await ask({ query: '1', timeout: '0.05' })).errorType, 'timeout');
  assert.is((await promql.query('1', { startMs: 0, endMs: 0, stepMs: 0 }, { isRule: true })).value.type, 'scalar');
  left.abort();
  await heavy;
  assert.is((await ask({ query: '1', timeout: '15s' })).status, 200);
});

test.after(async () => {
  pool.stop();
  clients.close();
  await Promise.all([dashboard, ...brokers].map((server) => new Promise<void>((done) => server.stop(done))));
  clock.stop();
});

test.run();
