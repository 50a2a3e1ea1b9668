// level: slow
// watchdog: 120s
// A real broker and a real dashboard answer as the table of routes says, and describe themselves in OpenAPI.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { fillPath } from '../../../src/actors/base/api/http-path.ts';
import type { Server } from '../../../src/actors/base/api/table/entry.ts';
import type { Answer, Call, CallArguments, Json } from '../../../src/actors/base/api/table/json.ts';
import { entryOf, isServedBy, type RouteKey, routeKeys, splitKey } from '../../../src/actors/base/api/table/routes.ts';
import { schemas } from '../../../src/actors/base/api/table/schemas.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { failJob } from '../../support/failed-job.ts';
import { GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { CLIENT, startScriptedProvider } from '../../support/openid-providers.ts';
import { until } from '../../support/until.ts';

const test = suite('the table of routes');

const HOST = 'web-1';
const METRIC = 'system.memory.utilization';
/** These routes have tests of their own: a WebSocket, two that pack the whole program, and one that needs certificates. */
const NOT_CALLED: readonly RouteKey[] = [
  'GET /api/v1/stream',
  'GET /api/v1/install',
  'GET /download/{processor}',
  'POST /api/v1/login/headers',
  // It needs an agent with a service that has stopped (test/sim/features/service-routes.test.ts).
  'POST /api/v1/services/forget',
];

type Texts = Readonly<Record<string, string>>;

let cluster: ClusterProcess;
const webhook = createServer((_, response) => response.end());

/** Its calls fail unless status, body and answer are as the table says. */
function clientOf(server: Server) {
  const called = new Set<RouteKey>();

  async function send(
    key: RouteKey,
    path: string,
    type: string,
    body?: string | Uint8Array<ArrayBuffer>,
  ): Promise<unknown> {
    const { statuses = [200], answer, dashboardAnswer, answerType } = entryOf(key);
    const response = await fetch((server === 'broker' ? `http://${cluster.http[0]}` : cluster.url) + path, {
      method: splitKey(key)[0],
      redirect: 'manual',
      ...(body !== undefined && { headers: { 'Content-Type': type }, body }),
    }).catch((cause: unknown) => {
      throw new Error(`${key} got no answer:\n${cluster.output()}`, { cause });
    });
    const text = await response.text();
    assert.ok(statuses.includes(response.status), `${key}: ${response.status} ${text}`);
    called.add(key);
    const name = (server === 'dashboard' ? dashboardAnswer : undefined) ?? answer;
    if (name === undefined) return assert.match(response.headers.get('Content-Type') ?? '', answerType ?? 'text/plain');
    const given: unknown = JSON.parse(text);
    // zod removes the fields that a schema lacks.
    assert.equal(given, schemas[name].parse(given), `${key} has fields that ${name} lacks`);
    return given;
  }

  function call<Key extends RouteKey>(key: Key, ...[parts]: CallArguments<Key>): Promise<Answer<Key>> {
    const { params, query, body } = (parts ?? {}) as { params?: Texts; query?: Texts; body?: object };
    const path = fillPath(splitKey(key)[1], params, query);
    return send(key, path, 'application/json', JSON.stringify(body)) as Promise<Answer<Key>>;
  }

  const post = (key: RouteKey, type: string, body: string | Uint8Array<ArrayBuffer>) =>
    send(key, splitKey(key)[1], type, body);
  const form = (key: RouteKey, fields: Texts) =>
    post(key, 'application/x-www-form-urlencoded', new URLSearchParams(fields).toString());
  return { server, call, post, form, called };
}
type Client = ReturnType<typeof clientOf>;

const [broker, dashboard] = [clientOf('broker'), clientOf('dashboard')];

test.before(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 1 --allow-faults'.split(' '));
  const body = { metric: METRIC, hosts: [HOST], threshold: 0 };
  await broker.call('PUT /api/v1/alerts/rules/{name}', { params: { name: 'always' }, body });
});
test.after(async () => {
  webhook.close();
  await cluster.stop();
});

async function readHosts({ call }: Client): Promise<void> {
  const params = { id: HOST };
  const query = { metric: METRIC, fn: 'max', hosts: 'web-*', labels: '', start: '-5m', end: '' };
  await until('there are rows', async () => (await call('GET /api/v1/topk', { query })).rows.length > 0, 30_000);
  await call('GET /api/v1/topk', { query: { ...query, k: '1', order: 'asc', other: 'true' } });
  await call('GET /api/v1/aggregate', { query: { ...query, by: 'host,nonsense', step: '10s' } });
  await call('GET /api/v1/programs', {
    query: { by: 'memory', total: 'true', hosts: 'web-*', labels: '', start: '-5m', end: '', k: '3' },
  });
  await call('GET /api/v1/programs', { query: { hosts: 'nobody' } });
  await call('GET /api/v1/hosts');
  await call('GET /api/v1/explain', { query: { hosts: HOST, start: '-5s', end: '', k: '3', onset: 'find' } });
  await call('GET /api/v1/explain', { query: { hosts: 'nobody' } });
  await call('GET /api/v1/hosts/{id}', { params });
  await call('GET /api/v1/hosts/{id}/metrics', { params });
  await call('GET /api/v1/hosts/{id}/metrics', { params, query: { metrics: `${METRIC},nonsense`, step: '10s' } });
  await call('POST /api/v1/query/batch', { body: { requests: [{ hostId: HOST }, { hostId: 'nobody' }] } });
}

async function manageCluster({ call }: Client): Promise<void> {
  await call('GET /api/v1/cluster/nodes/{id}', { params: { id: 'broker-1' } });
  await call('PUT /api/v1/cluster/config', { body: await call('GET /api/v1/cluster/config') });
  await call('POST /api/v1/cluster/snapshot', { body: { group: 'control' } });
  await call('POST /api/v1/cluster/accept-loss', { body: { broker: 'broker-1' } });
  await call('POST /api/v1/cluster/transfer', { body: { group: 'control', to: 'broker-1' } });
  const certificate = { name: 'mon.example', expiresMs: null, problem: '' };
  await broker.call('PUT /api/v1/upkeep/dashboards/{name}', {
    params: { name: 'web-1' },
    body: { version: '1', certificate },
  });
  const ofBroker = { params: { id: 'broker-1' } };
  await broker.call('PUT /api/v1/upkeep/backups/{id}', { ...ofBroker, body: { event: 'ended', directory: '/srv' } });
  await call('GET /api/v1/upkeep');
  await call('DELETE /api/v1/upkeep/message-hold');
  const services = [{ host: 'web-1', name: 'redis', port: 6379 }];
  await call('POST /api/v1/services/dismissals', { body: { services, dismissed: false } });
  await broker.call('DELETE /api/v1/upkeep/backups/{id}', ofBroker);
  await broker.call('DELETE /api/v1/upkeep/dashboards');
  const { id } = await call('POST /api/v1/tokens', { body: { role: 'agent', name: 'a', hosts: ['web-*'] } });
  const { path } = await call('POST /api/v1/logins/links', { body: { role: 'operator', name: 'b', expires: '1h' } });
  await call('GET /api/v1/tokens');
  await broker.call('POST /api/v1/logins/redeem', { body: { code: path.split('#')[1] ?? '' } });
  await broker.call('POST /api/v1/logins/end', { body: {} });
  await broker.call('POST /api/v1/tokens/used', { body: { ids: [id] } });
  await broker.call('GET /api/v1/tokens/known');
  await call('DELETE /api/v1/tokens/{id}', { params: { id } });
}

async function manageAlerts({ call }: Client): Promise<void> {
  const params = { name: 'own' };
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  // `Required` makes these bodies have every field of their schemas. So the parsers must know them all.
  const receiver: Required<Omit<Json<'NewReceiver'>, 'rotation' | 'alertmanager' | 'mail'>> = {
    groupBy: ['team'],
    during: [{ days: ['mon-fri'], from: '09:00', to: '17:00', zone: 'Europe/Berlin' }],
    ...{ url, kind: 'dingtalk', secret: 's', dashboard: url, name: 'own', version: 0, proxy: 'none', ca: '' },
    ...{ match: { severity: ['critical'], hosts: ['db-*'], labels: { a: 'b' }, matchers: ['a!=c'] } },
    ...{ fallback: true, after: '5m', repeat: '1h', logLines: true },
  };
  const rule: Required<Omit<Json<'NewRule'>, 'promql' | 'prometheus' | 'version'>> = {
    replaces: ['cpu-high'],
    service: 'mysql',
    means: 'full',
    holdsBack: ['mysql-connections-full'],
    usedUpAt: 1,
    needsSeenUp: false,
    words: 'It is busy',
    ...{ name: 'own', metric: METRIC, fn: 'max', window: '1m', hosts: ['web-*'], labels: {}, together: false },
    ...{ when: 'above', threshold: '0 %', recover: 0, for: '0s', ahead: '1h', message: '', why: '', to: [], off: true },
    ...{ severity: 'critical', each: 'series', related: { size: METRIC } },
  };
  const silence: Required<Json<'NewSilence'>> = {
    ...{ id: 'own', version: 0, hosts: ['db-*'], rules: [], for: '1h', until: 0, why: 'new disks', matchers: ['a!=c'] },
    ...{ from: '1h', labels: { a: 'b' }, weekly: { days: ['sat'], from: '02:00', to: '04:00', zone: 'Europe/Berlin' } },
  };
  const prometheus = { name: 'own', file: 'a.yml', group: 'a', place: 1, interval: '1h', queryOffset: '1m', limit: 5 };
  const recording: Required<Json<'NewRecordingRule'>> = {
    promql: 'vector(1)',
    every: '1h',
    version: 0,
    labels: { a: 'b' },
    prometheus,
  };

  await call('PUT /api/v1/alerts/receivers/{name}', { params, body: receiver });
  await call('PUT /api/v1/alerts/receivers/{name}', { params, body: { url } });
  await call('POST /api/v1/alerts/receivers/{name}/test', { params, body: {} });
  await call('POST /api/v1/alerts/receivers/{name}/try', { params, body: { url } });
  const mail = { server: '127.0.0.1', port: 1, user: 'bot', password: 'p', from: 'a@b', to: ['c@d'] };
  await call('PUT /api/v1/alerts/receivers/{name}', { params, body: { mail: { ...mail, security: 'tls' } } });
  await call('PUT /api/v1/alerts/receivers/{name}', { params, body: { url } });
  await call('POST /api/v1/alerts/drill', { body: { host: 'web-1', at: 'sun 03:00' } });
  await call('PUT /api/v1/alerts/rules', { body: { ...rule, version: 0 } });
  await call('PUT /api/v1/alerts/rules/{name}', { params, body: { promql: 'up == 0', prometheus } });
  await call('GET /api/v1/alerts/rules/{name}', { params });
  await call('POST /api/v1/alerts/test', { body: { metric: METRIC, threshold: 0, since: '5m' } });
  await call('POST /api/v1/silences', { body: silence });
  await call('PUT /api/v1/silences/{id}', { params: { id: params.name }, body: { rules: ['own'], for: '1h' } });
  await call('GET /api/v1/silences/{id}', { params: { id: params.name } });
  await call('GET /api/v1/alerts/receivers/{name}', { params });
  const inhibition: Required<Json<'NewInhibition'>> = { source: ['a=b'], target: ['a=c'], equal: ['d'], version: 0 };
  await call('PUT /api/v1/alerts/inhibitions/{name}', { params, body: inhibition });
  await call('GET /api/v1/alerts/inhibitions/{name}', { params });
  await call('DELETE /api/v1/alerts/inhibitions/{name}', { params });
  const tree: Required<Json<'NewRouteTree'>> = {
    route: { receiver: 'ops' },
    time_intervals: [],
    mute_time_intervals: [],
    templates: [''],
    version: 0,
  };
  const ofTree = { params: { name: 'alertmanager' } };
  await call('PUT /api/v1/alerts/routes/{name}', { ...ofTree, body: tree });
  await call('PUT /api/v1/alerts/receivers/{name}', {
    params,
    body: { kind: 'webhook', alertmanager: { receiver: 'ops', type: 'webhook' } },
  });
  await call('POST /api/v1/alerts/drill', { body: { labels: { a: 'b' } } });
  await call('GET /api/v1/alerts/routes');
  await call('GET /api/v1/alerts/routes/{name}', ofTree);
  await call('DELETE /api/v1/alerts/routes/{name}', ofTree);
  await call('PUT /api/v1/recording-rules/{name}', { params, body: recording });
  await call('GET /api/v1/recording-rules/{name}', { params });
  await until(
    'an alert is active',
    async () => (await call('GET /api/v1/alerts')).alerts.some(({ rule }) => rule === 'always'),
    30_000,
  );
  const { id = '' } = (await call('GET /api/v1/alerts')).alerts.find(({ rule }) => rule === 'always') ?? {};
  await call('GET /api/v1/alerts/explain', { query: { id } });
  await call('POST /api/v1/alerts/acknowledge', { body: { id, by: 'a test', note: 'on it' } });
  await call('POST /api/v1/alerts/unacknowledge', { body: { id, by: 'a test' } });
  await call('POST /api/v1/alerts/end', { body: { id } });
  for (const list of ['alerts/receivers', 'alerts/rules', 'silences', 'recording-rules'] as const)
    await call(`GET /api/v1/${list}`);
  await call('GET /prometheus/api/v1/rules');
  await call('GET /prometheus/api/v1/alerts');
  await call('GET /federate', { query: { 'match[]': 'up' } });
  for (const list of ['alerts/receivers', 'alerts/rules', 'recording-rules'] as const)
    await call(`DELETE /api/v1/${list}/{name}`, { params });
  await call('DELETE /api/v1/silences/{id}', { params: { id: params.name } });
}

async function keepViews({ call }: Client): Promise<void> {
  const params = { name: 'Web servers' };
  const body: Required<Json<'NewDashboard'>> = {
    ...{ ...params, version: 0, description: 'a', hosts: ['web-*'], window: '6h' },
    ...{ title: 'A', variables: [{ name: 'job', kind: 'query', query: 'label_values(job)' }] },
    panels: [{ title: 'Up', kind: 'number', unit: 'none', query: '1', queries: [{ promql: 'up', name: 'a' }] }],
  };
  await call('PUT /api/v1/dashboards/{name}', { params, body });
  await call('GET /api/v1/dashboards/{name}', { params });
  await call('GET /api/v1/dashboards');
  await call('POST /api/v1/dashboards/translate', { body: { grafana: GRAFANA_DASHBOARD, fileName: 'a.json' } });
  await call('DELETE /api/v1/dashboards/{name}', { params });
  const { id } = await call('POST /api/v1/annotations', { body: { text: 'a', hosts: [HOST], atMs: Date.now() } });
  await call('GET /api/v1/annotations', { query: { start: '-1h', end: '', hosts: HOST, limit: '1' } });
  await call('DELETE /api/v1/annotations/{id}', { params: { id } });
}

async function manageChecks({ call }: Client): Promise<void> {
  const params = { name: 'own' };
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/?key=secret`;
  const check: Required<Omit<Json<'NewCheck'>, 'heartbeat' | 'cron' | 'zone' | 'grace' | 'paused'>> = {
    ...{ url, every: '1s', timeout: '5s', from: {}, expect: { status: 200 }, version: 0 },
    ...{ headers: { 'X-Key': 'secret' }, ca: '', insecure: true, method: 'POST', body: 'a=1' },
    title: 'Web shop',
    retries: 2,
    host: '',
    dependsOn: [],
  };
  await call('PUT /api/v1/checks/{name}', { params, body: check });
  const isUp = async () => (await call('GET /api/v1/checks/{name}', { params })).state === 'up';
  await until('the agent of "vedette up" has run the check', isUp, 30_000);
  await call('GET /api/v1/checks');
  await call('GET /api/v1/availability', { query: { over: 'month' } });
  await call('PUT /api/v1/checks/{name}', { params, body: { heartbeat: '1h' } });
  await call('PUT /api/v1/checks/{name}', { params, body: { cron: '@daily', zone: 'UTC', grace: '1h', paused: true } });
  const { pingUrl } = await call('POST /api/v1/checks/{name}/ping-url', { params });
  const ofPing = { params: { ...params, secret: pingUrl.slice(-32), result: '0' } };
  for (const key of routeKeys) if (entryOf(key).answer === 'Ping') await call(key, ofPing as Call<RouteKey>);
  for (const action of ['resume', 'pause'] as const) await call(`POST /api/v1/checks/{name}/${action}`, { params });
  await call('GET /api/v1/checks/{name}/history', { params });
  await call('DELETE /api/v1/checks/{name}', { params });
  assert.not.match(JSON.stringify(await broker.call('GET /api/v1/audit')), 'secret');
}

async function publishStatus({ server, call }: Client): Promise<void> {
  const params = { name: server };
  await call('PUT /api/v1/status-pages/{name}', { params, body: { title: 'Acme', checks: { Shop: 'shop' } } });
  const { id } = await call('POST /api/v1/status-pages/{name}/notes', { params, body: { text: 'Slow' } });
  await call('POST /api/v1/status-pages/{name}/notes/{id}/end', { params: { ...params, id } });
  await call('GET /api/v1/status-pages/{name}', { params });
  if (server === 'dashboard')
    for (const end of ['', '/status.json', '/badge.svg'] as const) await call(`GET /status/{name}${end}`, { params });
  await call('DELETE /api/v1/status-pages/{name}/notes/{id}', { params: { ...params, id } });
  await call('DELETE /api/v1/status-pages/{name}', { params });
}

async function speakProtocols({ server, call, post, form }: Client): Promise<void> {
  const now = Math.floor(Date.now() / 1000);
  const selector = `{instance="${HOST}"}`;
  const fields = { query: `count(${selector})`, 'match[]': selector, start: `${now - 60}`, end: `${now}`, step: '1' };
  for (const path of ['query', 'query_range', 'query_exemplars', 'format_query', 'series', 'labels'] as const) {
    await call(`GET /prometheus/api/v1/${path}`, { query: fields });
    await form(`POST /prometheus/api/v1/${path}`, fields);
  }
  for (const query of ['1', '"a"', `${selector}[1m]`]) await call('GET /prometheus/api/v1/query', { query: { query } });
  await call('GET /prometheus/api/v1/label/{name}/values', { params: { name: 'instance' }, query: { limit: '1' } });
  await post(
    'POST /prometheus/api/v1/write',
    'application/x-protobuf',
    Uint8Array.from(compressSnappy(new Uint8Array())),
  );

  const dataPoints = [now, 1].map((seconds) => ({ timeUnixNano: `${seconds}000000000`, asDouble: 0 }));
  const resource = { attributes: [{ key: 'host.name', value: { stringValue: server } }] };
  const resourceMetrics = [{ resource, scopeMetrics: [{ metrics: [{ name: 'up', gauge: { dataPoints } }] }] }];
  await post('POST /otlp/v1/metrics', 'application/json', JSON.stringify({ resourceMetrics }));
  // A host whose `up` is 0 never comes online, so it can be deleted.
  await call('DELETE /api/v1/hosts/{id}', { params: { id: server } });
}

async function inspect({ call }: Client): Promise<void> {
  const { machine } = await call('GET /api/v1/machines/{id}', { params: { id: 'broker-1/broker' } });
  await call('GET /api/v1/charts/{name}', { params: { name: machine } });
  await until('a row is followed', async () => {
    const { processes } = await call('GET /api/v1/batch-steps', { query: { host: HOST } });
    return processes.some(({ steps }) => steps.some(({ step }) => step === 'applied'));
  });
}

for (const client of [broker, dashboard]) {
  test(`a ${client.server} answers as the table says`, async () => {
    for (const story of [
      readHosts,
      manageCluster,
      manageAlerts,
      manageChecks,
      publishStatus,
      keepViews,
      speakProtocols,
      inspect,
    ])
      await story(client);
  });
}

test('the routes for members, faults and logging in answer as the table says', async () => {
  const params = { name: 'memory' };
  await broker.call('PUT /api/v1/faults/{name}', { params, body: { forMs: 60_000, memoryBytes: 2 ** 40 } });
  await broker.call('DELETE /api/v1/faults/{name}', { params });
  await dashboard.call('PUT /api/v1/faults/{id}', { params: { id: 'broker-1' }, body: { fault: 'heal' } });
  await dashboard.form('POST /login', { token: '' });
  await dashboard.form('POST /login-link', { code: '' });
  await dashboard.form('POST /logout', {});
  await dashboard.post('POST /mcp', 'application/json', '{"jsonrpc":"2.0","id":1,"method":"ping"}');
  await dashboard.call('POST /api/v1/pull', { body: { op: 'subscribe', id: 's', backfillMs: 5_000 } });
  for (const { server, call } of [broker, dashboard]) {
    const grpc = cluster.brokers[server === 'broker' ? 1 : 2] ?? '';
    await call('POST /api/v1/cluster/nodes', { body: { id: `new-${server}`, grpc } });
    await call('GET /api/v1/cluster/status');
    await call('GET /api/v1/cluster/links');
    await call('DELETE /api/v1/cluster/nodes/{id}', { params: { id: `new-${server}` } });
  }
});

test('the routes for single sign-on answer as the table says', async () => {
  const provider = await startScriptedProvider();
  provider.script = { idToken: { groups: ['ops'] } };
  const body: Required<Json<'NewProvider'>> = {
    ...{ issuer: provider.issuer, ...CLIENT, roles: { ops: 'viewer' }, groupsClaim: 'groups', scopes: ['a'] },
    ...{ clientAuth: 'post', expires: '1h', ca: '', proxy: 'none', version: 0 },
  };
  const redirectUri = `${cluster.url}/login/done`;
  for (const { call } of [broker, dashboard]) {
    await call('PUT /api/v1/login/provider', { body });
    await call('GET /api/v1/login/provider');
    const { url, state, verifier } = await broker.call('POST /api/v1/login/start', { body: { redirectUri } });
    const query = `state=${state}&code=${new URL(url).searchParams.get('nonce')}`;
    await broker.call('POST /api/v1/login/done', { body: { redirectUri, verifier, query } });
    assert.equal(await call('DELETE /api/v1/login/provider'), { endedLogins: 1 });
    await call('PUT /api/v1/login/proxy', { body: { roles: body.roles, maxRole: 'viewer', version: 0 } });
    await call('GET /api/v1/login/proxy');
    const posing = broker.call('POST /api/v1/login/headers', { body: { user: 'a', groups: ['ops'] } });
    assert.match(await posing.then(() => '', String), 'without certificates');
    await call('DELETE /api/v1/login/proxy');
  }
});

test('an alert is accepted as normal', async () => {
  const id = await failJob(cluster.url, 'batch');
  for (const { call } of [broker, dashboard]) {
    await call('GET /api/v1/alerts/acceptable', { query: { id } });
    const acceptance = await call('POST /api/v1/alerts/accept', { body: { id, by: 'a test' } });
    await call('GET /api/v1/alerts/accepted');
    await call('DELETE /api/v1/alerts/accepted/{id}', { params: { id: acceptance.id } });
  }
});

test('every other route of the table is a GET without parameters, and answers as the table says', async () => {
  for (const { server, call, called } of [broker, dashboard])
    for (const key of routeKeys) {
      if (!isServedBy(server, key) || called.has(key) || NOT_CALLED.includes(key)) continue;
      assert.ok(/^GET [^{]*$/.test(key), `add a call of ${key} to this test`);
      await call(key, {} as Call<RouteKey>);
    }
});

test('each server describes its own routes in OpenAPI', async () => {
  for (const { server, call } of [broker, dashboard]) {
    const { openapi, paths } = await call('GET /api/v1/openapi.json');
    const described = Object.entries(paths as Record<string, object>).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
    );
    assert.is(openapi, '3.1.0');
    assert.equal(described.toSorted(), routeKeys.filter((key) => isServedBy(server, key)).toSorted());
  }
});

test.run();
