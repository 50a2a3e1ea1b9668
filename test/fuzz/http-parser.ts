// Requests to the HTTP API of the dashboard. A fake broker answers every call immediately, with an empty response.
import { NEVER } from 'rxjs';
import { NO_FIGURES } from '../../src/actors/base/api/metrics-text.ts';
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import { compilePath } from '../../src/actors/base/api/http-path.ts';
import type { Route } from '../../src/actors/base/api/http-route.ts';
import { createDashboard } from '../../src/actors/dashboard/dashboard.ts';
import { loginRoutes } from '../../src/actors/dashboard/login-routes.ts';
import { mcpRoute } from '../../src/actors/features/mcp/mcp-route.ts';
import { createSampleIntake } from '../../src/actors/storage/protocols/sample-intake.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import { ReportingHosts } from '../../src/core/data/protocols/reporting-hosts.ts';
import { protocolRoutes } from '../../src/actors/storage/protocols/protocol-routes.ts';
import { parseRequestJson } from '../../src/core/base/text/request-json.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { ofText, type Parser } from './fuzz.ts';

const { v1 } = vedette;
const broker = {
  listBrokers: async () => v1.ListBrokersResponse.create(),
  listHosts: async () => v1.ListHostsResponse.create(),
  getMetrics: async () => v1.MetricsResponse.create(),
  aggregate: async () => v1.AggregateResponse.create(),
  topK: async () => v1.TopKResponse.create(),
  explain: async () => v1.ExplainResponse.create(),
  prometheus: async () => v1.PrometheusResponse.create({ status: 200, body: new Uint8Array() }),
  close() {},
} as unknown as MonitorClient;
const clock = createVirtualClock();
clock.advance(1_800_000_000_000);

const dashboard = createDashboard({
  seeds: ['b1'],
  clients: () => broker,
  fetchJson: async () => ({ status: 200, body: {} }),
  connections: NEVER,
  processFigures: () => NO_FIGURES,
  askSupervisor: null,
  drawChart: async () => '',
  clock,
  random: createRandom(1),
  inspector: createInspector({ clock }),
  say() {},
  warn() {},
});
const samples = createSampleIntake({
  sink: {
    acceptedTimes: () => ({ now: 0, pastMaxMs: 0, futureMaxMs: 2 ** 50 }),
    store: async () => null,
  },
  hosts: new ReportingHosts(),
  intern: schemaOf,
  clock,
  random: createRandom('intake'),
});
const login = loginRoutes({ check: async () => ({ role: 'viewer' }), isEncrypted: true });

const BODIES: Record<NonNullable<Route['body']>, (text: string) => unknown> = {
  ignored: () => undefined,
  text: (text) => text,
  json: parseRequestJson,
  form: (text) => new URLSearchParams(text),
  bytes: (text) => Buffer.from(text, 'latin1'),
};

/** Returns a function that passes a request, written as `METHOD PATH BODY`, to its route. */
export function handlerOf(routes: readonly Route[]): (request: string) => Promise<void> {
  const patterns = routes.map((route) => ({ route, match: compilePath(route.path) }));
  return (request) => handle(patterns, request);
}

async function handle(
  routes: readonly { route: Route; match: ReturnType<typeof compilePath> }[],
  request: string,
): Promise<void> {
  const [, method, path = '', text = ''] = /^(\w+) (\S*) ?([^]*)$/.exec(request) ?? [];
  if (!URL.canParse(path, 'http://host')) return;
  const { pathname, searchParams: query } = new URL(path, 'http://host');
  for (const { route, match } of routes) {
    if (route.method !== method) continue;
    const params = match(pathname);
    if (params === null) continue;
    let body: unknown;
    try {
      body = text === '' ? undefined : BODIES[route.body ?? 'json'](text);
    } catch {
      // The real server refuses such a body before it calls the route.
      return;
    }
    await route.handle({ params, query, headers: { host: 'host' }, body });
  }
}

export const DASHBOARD_REQUESTS = [
  'GET /api/v1/hosts?state=online&limit=10&labels=region=eu',
  'GET /api/v1/hosts/web-1/metrics?metrics=system.cpu.utilization{cpu=0}&start=-1h&end=now&step=10s&fn=avg',
  'GET /api/v1/aggregate?metric=system.cpu.utilization&fn=p99&by=region&step=10s&hosts=web-*&start=2027-01-15T07:00:00Z',
  'GET /api/v1/topk?metric=a&k=5&fn=max&order=asc&other=true&start=1799999000000',
  'GET /api/v1/machines/b1%2Fbroker?since=3',
  'GET /prometheus/api/v1/query_range?query=rate(a_total[5m])&start=1799999000&end=1800000000&step=15',
  'GET /prometheus/api/v1/series?match[]={host="web-1"}&start=1799999000',
  'POST /prometheus/api/v1/query query=up&time=1800000000',
  'POST /prometheus/api/v1/write \x05\x10hello',
  'POST /otlp/v1/metrics \x0a\x00',
  'POST /api/v1/query/batch {"requests":[{"hostId":"web-1","metrics":["a"],"start":"-1h"}]}',
  'POST /mcp {"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"top_hosts","arguments":{"metric":"a","k":3,"start":"-1h","search":"a=b*"}}}',
  'DELETE /api/v1/hosts/web-1',
  'POST /login?next=/hosts/web-1%3Fsince=1h token=vedette_1_a',
];

export const httpParser: Parser = ofText(
  'HTTP requests to a dashboard',
  DASHBOARD_REQUESTS,
  handlerOf([
    ...dashboard.routes,
    ...protocolRoutes(samples),
    ...login,
    mcpRoute({ routes: dashboard.routes, version: '1', clock }),
  ]),
);
