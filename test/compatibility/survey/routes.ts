// Calls every route with all its parameters, and notes the status and the fields of each answer. A server that lacks a route has no names for it.
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { json, otlpGauge, request } from '../program.ts';
import { fieldsOf, type Names } from './names.ts';

export const HOST = 'web-1';
export const METRIC = 'system.memory.utilization';
/** This rule fires at once. */
export const FIRING = { metric: METRIC, hosts: [HOST], threshold: 0, fn: 'max', window: '1m', why: 'a reason' };

const RULE = {
  ...{ metric: METRIC, threshold: '99.9 %', when: 'above', fn: 'max', window: '1m', hosts: ['web-*'] },
  ...{ labels: { region: 'eu' }, together: false, for: '1h', recover: '50 %', ahead: '1h' },
  ...{ message: '{host} has {value}', why: 'a reason', to: ['ops'], off: true },
};
const SILENCE = { hosts: ['db-*'], rules: ['cpu-high'], for: '1h', why: 'new disks' };
const RANGE = 'start=-5m&end=-0s';
const SELECTION = `metric=${METRIC}&fn=max&${RANGE}&hosts=web-*&labels=region=eu`;

/** `{name=value}` in a path is the parameter `name`. `#` adds a word that tells two calls of one route apart. */
export type Call = (route: string, body?: unknown) => Promise<Record<string, unknown>>;

export function caller(server: string, url: string, names: Names): Call {
  return async (route, body) => {
    const [method = '', target = ''] = route.split(/ (.*)/);
    const subject = `${server} ${route
      .replace(/=[^}]*\}(?=[/?#]|$)/g, '}')
      .replace(/\?[^#]*/, '')
      .replace('#', ' #')}`;
    const response = await request(url + target.replace(/\{\w+=([^}]*)\}/g, '$1'), method, body);
    const text = await response.text();
    const isAbsent = response.status === 405 || text.includes('there is nothing at');
    if (isAbsent || (response.status >= 400 && !route.endsWith('#error'))) {
      if (!isAbsent) names.fail(subject, `${response.status} ${text}`);
      return {};
    }
    const type = response.headers.get('content-type')?.split(';')[0];
    const answer: unknown = type === 'application/json' ? JSON.parse(text) : {};
    names.add(subject, [`(${response.status} ${type})`, ...fieldsOf(answer)]);
    if (target === '/metrics') names.add(subject, metricNames(text));
    return answer as Record<string, unknown>;
  };
}

function metricNames(text: string): string[] {
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => `${name}: ${type}`);
  const labels = [...text.matchAll(/^(\w+)\{(.*)\} /gm)].flatMap(([, name, pairs = '']) =>
    [...pairs.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => `${name}{${label}}`),
  );
  return [...types, ...labels];
}

export async function surveyQueries(call: Call): Promise<void> {
  await call('GET /api/v1/messages?within=10s');
  const requests = [{ hostId: HOST, metrics: [METRIC], start: '-5m', end: '-0s', step: '10s', fn: 'max' }];
  await call('POST /api/v1/query/batch', { requests: [...requests, { hostId: 'absent' }] });
  for (const path of [
    ...[
      'hosts',
      `hosts/{id=${HOST}}`,
      'hosts/{id=absent}#error',
      `hosts/{id=${HOST}}/metrics?metrics=${METRIC}&${RANGE}`,
    ],
    `hosts/{id=${HOST}}/metrics?metrics=${METRIC}&${RANGE}&fn=max&step=10s#steps`,
    ...[`aggregate?${SELECTION}&by=series&step=10s`, `topk?${SELECTION}&k=3&order=asc&other=true`, 'topk?k=x#error'],
    ...['status', 'nodes', 'nodes/{id=broker-1}', 'ring', 'metrics', 'health', 'links'].map(
      (name) => `cluster/${name}`,
    ),
    ...['machines?kind=raft&state=leader&q=shard', 'machines/{id=broker-1%2Fbroker}', 'charts/{machine=broker}'],
    ...['transitions?within=60s', 'faults', 'version', 'session', 'install', 'webtransport', 'alerts'],
    ...[`programs?by=memory&${RANGE}&hosts=web-*&labels=region=eu&k=3`, `programs?total=true&${RANGE}#total`],
    ...[`explain?${RANGE}&hosts=${HOST}&k=3&onset=find`, 'availability?over=day', 'checks', 'checks/{name=site}'],
  ])
    await call(`GET /api/v1/${path}`);
  for (const path of ['/metrics', '/healthz', '/readyz', '/federate?match[]=up', '/prometheus/federate?match[]=up'])
    await call(`GET ${path}`);
  await call('POST /api/v1/pull', {
    op: 'subscribe',
    id: 'rows',
    hosts: [HOST],
    metrics: [METRIC],
    backfillMs: 60_000,
  });

  const name = 'system_memory_utilization_ratio';
  const now = Math.ceil(Date.now() / 1000);
  const range = `start=${now - 60}&end=${now}`;
  for (const [path, query] of Object.entries({
    query: `query=${name}&time=${now}`,
    query_range: `query=${name}&${range}&step=1`,
    query_exemplars: `query=${name}&${range}`,
    format_query: `query=${name}`,
    series: `match[]=${name}&${range}&limit=10`,
    labels: `match[]=${name}&${range}`,
  })) {
    await call(`GET /prometheus/api/v1/${path}?${query}`);
    await call(`POST /prometheus/api/v1/${path}`, new URLSearchParams(query));
  }
  const others = ['label/{name=instance}/values', `metadata?metric=${name}`, 'status/buildinfo', 'rules', 'alerts'];
  for (const path of [...others, 'status/tsdb?limit=3', 'targets?state=active&scrapePool=app', 'query?query=(#error'])
    await call(`GET /prometheus/api/v1/${path}`);
}

/** Everything that it creates has the name `own`, and is deleted again. */
export async function surveyChanges(call: Call, own: string, webhook: string): Promise<void> {
  await call('POST /otlp/v1/metrics', otlpGauge(own, 'jobs', Date.now(), 1));
  const labels = Object.entries({ __name__: 'jobs', instance: 'pushed' }).map(([name, value]) => ({ name, value }));
  const timeseries = [{ labels, samples: [{ timestamp: Date.now(), value: 1 }] }];
  await call('POST /prometheus/api/v1/write', compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));

  const receiver = `/api/v1/alerts/receivers/{name=${own}}`;
  await call(`PUT ${receiver}`, { url: `${webhook}/test`, kind: 'dingtalk', secret: 's', dashboard: webhook });
  await call('GET /api/v1/alerts/receivers');
  await call(`POST ${receiver}/test`, {});
  await call(`DELETE ${receiver}`);

  const rule = `/api/v1/alerts/rules/{name=${own}}`;
  const { version } = await call('PUT /api/v1/alerts/rules', { name: own, ...RULE });
  await call(`PUT ${rule}`, { ...RULE, version });
  await call(`GET ${rule}`);
  await call('GET /api/v1/alerts/rules');
  await call(`PUT ${rule}#promql`, { promql: 'up == 2', for: '1h' });
  await call(`DELETE ${rule}`);
  await call('POST /api/v1/alerts/test', { ...FIRING, since: '1m' });

  const { id } = await call('POST /api/v1/silences', SILENCE);
  await call(`PUT /api/v1/silences/{id=${id}}`, SILENCE);
  await call('GET /api/v1/silences');
  await call(`DELETE /api/v1/silences/{id=${id}}`);

  const recording = `/api/v1/recording-rules/{name=${own}}`;
  await call(`PUT ${recording}`, { promql: 'sum(up)', every: '1m', labels: { team: 'a' } });
  await call(`GET ${recording}`);
  await call('GET /api/v1/recording-rules');
  await call(`DELETE ${recording}`);

  const settings = await call('GET /api/v1/cluster/config');
  await call('PUT /api/v1/cluster/config', { version: settings['version'], config: settings['config'] });
  await call('POST /api/v1/cluster/snapshot', { group: 'control' });
  await call('POST /api/v1/cluster/transfer', { group: 'shard-0', to: 'broker-1' });
  await call('GET /api/v1/audit');
}

export const DASHBOARD = {
  ...{ description: 'a text', hosts: ['web-*'], window: '6h' },
  panels: [{ title: 'Up', kind: 'chart', unit: '1', queries: [{ promql: 'up', name: '{{instance}}' }] }],
};

/** Like `surveyChanges`, for checks, dashboards, annotations, and the fields of alerting that need the format `alerts`. */
export async function surveyDocuments(call: Call, own: string, webhook: string): Promise<void> {
  const check = `/api/v1/checks/{name=${own}}`;
  await call(`PUT ${check}`, {
    ...{ url: `${webhook}/check`, every: '1h', timeout: '5s', from: { region: 'none' }, insecure: true },
    ...{ expect: { status: [200], text: 'ok' }, headers: { Accept: 'text/plain' } },
  });
  await call(`DELETE ${check}`);
  await call(`PUT ${check}#job`, { heartbeat: '1h' });
  await call(`POST ${check}/ping`, {});
  await call(`GET ${check}#job`);
  await call(`DELETE ${check}`);

  const dashboard = `/api/v1/dashboards/{name=${own}}`;
  await call(`PUT ${dashboard}`, { ...DASHBOARD, version: 0 });
  await call(`GET ${dashboard}`);
  await call('GET /api/v1/dashboards');
  await call(`DELETE ${dashboard}`);

  const annotation = await call('POST /api/v1/annotations', { text: own, hosts: [HOST], atMs: Date.now() - 1000 });
  await call(`GET /api/v1/annotations?start=-1h&end=-0s&hosts=${HOST}&limit=10`);
  await call(`DELETE /api/v1/annotations/{id=${annotation['id']}}`);

  const receiver = `/api/v1/alerts/receivers/{name=${own}}`;
  const match = { severity: ['never'], hosts: ['web-*'], labels: { region: 'eu' } };
  await call(`PUT ${receiver}#routed`, { url: `${webhook}/test`, match, after: '5m', repeat: '1h', proxy: webhook });
  await call(`DELETE ${receiver}`);
  const rule = `/api/v1/alerts/rules/{name=${own}}`;
  await call(`PUT ${rule}#series`, { ...RULE, severity: 'critical', each: 'series', related: { up: 'system.uptime' } });
  await call(`DELETE ${rule}`);
  const weekly = { days: ['sun'], from: '02:00', to: '04:00', zone: 'Europe/Berlin' };
  const { id } = await call('POST /api/v1/silences#weekly', { labels: { region: 'us' }, from: '1h', weekly });
  await call(`DELETE /api/v1/silences/{id=${id}}`);
}

export async function surveyPages(call: Call): Promise<void> {
  for (const page of ['', 'hosts', `hosts/{id=${HOST}}`, 'top', 'alerts', 'cluster', 'inspector', 'login'])
    await call(`GET /${page}`);
  for (const page of [
    'compare',
    'explore',
    'checks',
    'dashboards',
    'dashboards/{name=filed}',
    'targets',
    'settings',
    'login-link',
    'logs',
    'upkeep',
    'manual',
    'map',
    'alerts/{id=1}',
  ])
    await call(`GET /${page}`);
  await call('POST /logout', new URLSearchParams());
  await call('GET /download/{processor=none}#error');
}

export async function surveyMembers(call: Call, id: string, grpc: string, http: string): Promise<void> {
  await call('POST /api/v1/cluster/nodes', { id, grpc, http, zone: 'a' });
  await call(`DELETE /api/v1/cluster/nodes/{id=${id}}`);
}

export async function surveyTokens(call: Call): Promise<void> {
  const { id } = await call('POST /api/v1/tokens', { role: 'agent', name: 'web', hosts: ['web-*'] });
  await call('GET /api/v1/tokens');
  await call('GET /api/v1/tokens/known');
  await call(`DELETE /api/v1/tokens/{id=${id}}`);
}

/** The series of a host, with the names of their labels. */
export async function seriesNames(url: string, host: string, metrics: string): Promise<string[]> {
  const { columns } = await json<{ columns: { metric: string; labels: object }[] }>(
    `${url}/api/v1/hosts/${encodeURIComponent(host)}/metrics?metrics=${metrics}&start=-5m`,
  );
  return columns.flatMap(({ metric, labels }) => [metric, ...Object.keys(labels).map((name) => `${metric}{${name}}`)]);
}
