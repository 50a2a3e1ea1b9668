// level: slow
// watchdog: 180s
// needs: prometheus
// Prometheus and an agent read the same prometheus.yml, and must get the same targets and series. All targets, `http_sd` and `docker_sd` lead to
// one server of this test. PROPERTY_SEED=7 draws other rules of relabelling.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'uvu';
import { watchConfig } from '../../src/actors/agent/watch/scrape/config-targets.ts';
import type { ScrapedTarget } from '../../src/actors/agent/watch/scrape/running-target.ts';
import { fetchPage } from '../../src/actors/transports/fetch-page.ts';
import { nodeConfigFiles, resolveDns } from '../../src/actors/transports/scrape-world.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { startCluster } from '../support/cluster-process.ts';
import { closedPort } from '../support/probe-servers.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startPrometheus } from './reference.ts';

const RANDOM_JOBS = 120;
const STAMP = Date.now() - 10_000;
const pages: Record<string, string> = {
  '/metrics': '# TYPE orders_total counter\norders_total{shop="a b"} 3\nleaves 1\n',
  '/own': 'a{job="x",instance="y",exported_job="z",team="t"} 1\nb{instance=""} 2\nup{job="other"} 0\n',
  '/stamped': `stamped 1 ${STAMP}\nplain 2\n`,
  '/broken': 'good 1\nbad{ 2\n',
  '/empty': '',
  '/new': '# TYPE took histogram\ntook_bucket{le="1"} 2\ntook_bucket{le="+Inf"} 3\n{"shop.orders","pay.by"="card"} 4\n',
  '/random': 'm_one{a="Straße",b="x-1"} 1\nm_one{a="İΣ",c="2;3"} 2\nm_two{b="$1",d="x"} 3\nother 4\n',
};

const server = createServer(({ url = '', headers }, response) => {
  const { pathname, search } = new URL(url, 'http://server');
  const json = (value: unknown) => response.setHeader('content-type', 'application/json').end(JSON.stringify(value));
  if (pathname === '/sd') return json([{ targets: [ADDRESS], labels: { from: 'http', __meta_rack: 'r1' } }]);
  if (pathname.endsWith('/_ping')) return response.setHeader('api-version', '1.41').end();
  if (pathname.endsWith('/containers/json')) return json(CONTAINERS);
  if (pathname.endsWith('/networks'))
    return json([{ Id: 'n1', Name: 'web', Scope: 'local', Internal: true, Labels: { 'a.b': 'c' } }]);
  if (pathname === '/moved') return response.writeHead(302, { location: '/metrics' }).end();
  if (pathname === '/untyped') return response.end('untyped 1\n');
  response.setHeader('content-type', 'text/plain; version=0.0.4');
  const seen = [pathname, search, headers.authorization, headers['x-prometheus-scrape-timeout-seconds']].join(' ');
  return response.end(pathname.startsWith('/echo') ? `request{seen=${JSON.stringify(seen)}} 1\n` : pages[pathname]);
});
await once(server.listen(0, '127.0.0.1').unref(), 'listening');
const { port } = server.address() as AddressInfo;
const ADDRESS = `127.0.0.1:${port}`;

const container = (name: string, more: object) => ({
  ...{
    Id: `id-${name}`,
    Names: [`/${name}`],
    Labels: { 'com.example/role': name },
    HostConfig: { NetworkMode: 'web' },
  },
  ...{ NetworkSettings: { Networks: { web: { NetworkID: 'n1', IPAddress: '127.0.0.1' } } }, ...more },
});
const CONTAINERS = [
  container('ports', {
    Ports: [
      { Type: 'tcp', PrivatePort: port, PublicPort: 8, IP: '0.0.0.0' },
      { Type: 'udp', PrivatePort: 53 },
    ],
  }),
  container('none', {}),
  container('host', {
    HostConfig: { NetworkMode: 'host' },
    NetworkSettings: { Networks: { host: { NetworkID: 'n2' } } },
  }),
];

const here = (labels = {}) => ({ static_configs: [{ targets: [ADDRESS], labels }] });
const JOBS: Record<string, object> = {
  plain: here({ team: 'shop', empty: '' }),
  refused: { static_configs: [{ targets: [`127.0.0.1:${await closedPort()}`] }] },
  twice: { static_configs: [{ targets: [ADDRESS, ADDRESS] }] },
  exported: { ...here({ team: 'ours' }), metrics_path: '/own' },
  honored: { ...here({ team: 'ours' }), metrics_path: '/own', honor_labels: true },
  stamped: { ...here(), metrics_path: '/stamped' },
  unstamped: { ...here(), metrics_path: '/stamped', honor_timestamps: false },
  broken: { ...here(), metrics_path: '/broken' },
  empty: { ...here(), metrics_path: '/empty' },
  new: { ...here(), metrics_path: '/new' },
  // Without this setting, only Prometheus refuses a page that has no Content-Type.
  fallback: { ...here(), metrics_path: '/untyped', fallback_scrape_protocol: 'PrometheusText0.0.4' },
  moved: { ...here(), metrics_path: '/moved' },
  unmoved: { ...here(), metrics_path: '/moved', follow_redirects: false },
  samples: { ...here(), sample_limit: 1, metrics_path: '/random' },
  kept: {
    ...here(),
    sample_limit: 1,
    metric_relabel_configs: [{ source_labels: ['__name__'], regex: 'leaves', action: 'drop' }],
  },
  labels: { ...here(), label_limit: 4 },
  values: { ...here(), label_value_length_limit: 10, metrics_path: '/echo' },
  body: { ...here(), body_size_limit: '10B' },
  targets: { static_configs: ['a', 'b'].map((one) => ({ targets: [ADDRESS], labels: { one } })), target_limit: 1 },
  basic: { ...here(), metrics_path: 'echo/a b?', basic_auth: { username: 'mé', password_file: 'secret' } },
  bearer: {
    ...here({ __scrape_timeout__: '1500ms' }),
    metrics_path: '/echo',
    authorization: { type: 'Key', credentials_file: 'secret' },
  },
  probe: {
    ...{ metrics_path: '/echo', params: { module: ['http_2xx', 'more'], 'match[]': ['{a="b c"}'] } },
    static_configs: [{ targets: ['https://shop.invalid/?a=1&b=é'], labels: { __param_module: 'other' } }],
    relabel_configs: [
      { source_labels: ['__address__'], target_label: '__param_target' },
      { source_labels: ['__param_target'], target_label: 'instance' },
      { target_label: '__address__', replacement: ADDRESS },
    ],
  },
  files: { file_sd_configs: [{ files: ['sd/*.json', 'sd/*.yml'] }] },
  http: {
    http_sd_configs: [{ url: `http://${ADDRESS}/sd` }],
    relabel_configs: [{ action: 'labelmap', regex: '__meta_(.+)' }],
  },
  docker: {
    docker_sd_configs: [{ host: `http://${ADDRESS}`, port, host_networking_host: ADDRESS }],
    relabel_configs: [{ action: 'labelmap', regex: '__meta_docker_(.+)' }],
  },
};

const random = createRandom(process.env['PROPERTY_SEED'] ?? 'relabelling');
const pick = <T>(...items: readonly T[]): T => items[random.integer(0, items.length - 1)] as T;
const VALUES = ['Straße', 'İΣΑΣ', 'x-1', '2;3', '$1', 'x', 'a b', '😀'];

/** If several labels of a target get one name, Prometheus keeps any of them. Those of a sample have an order. */
function randomLabelmap(isForTargets: boolean): object {
  const regex = pick('__meta_(.+)', '([ab])', '(c|d)');
  const replacement = pick('$1', 'k_$1', 'a');
  return { action: 'labelmap', regex: isForTargets && replacement === 'a' ? 'b' : regex, replacement };
}

/** No rule changes the address, so nothing but the server of this test is asked. */
function randomRule(isForTargets: boolean): object {
  const name = () => pick('a', 'b', 'c', 'd', '__tmp');
  const source_labels = Array.from({ length: random.integer(0, 3) }, () =>
    pick(name(), name(), 'job', '__name__', '__meta_x'),
  );
  const regex = pick(
    '(.*)',
    '(.+)',
    '',
    '(.*);(.*)',
    '(?P<one>.)(.*)',
    'x|x-(\\d)',
    '(?i)stra.*',
    '([^;]*);?(x)?.*',
    'm_(.+)',
    '\\pL+',
  );
  const replacement = pick('$1', '$2-$1', '${1}x', '$1x', '$one', '$$1', '$', '${', '$01', '$0', 'fixed', '');
  const joined = { source_labels, separator: pick(';', ';', '', '@') };
  return pick<object>(
    ...Array.from({ length: 5 }, () => ({
      ...joined,
      regex,
      replacement,
      target_label: pick(name(), name(), 'instance'),
    })),
    { source_labels: ['d'], regex: '(\\w+)', target_label: 'n_$1', replacement: 'v$1' },
    { ...joined, regex, action: pick('keep', 'drop', 'Drop') },
    { source_labels, target_label: name(), action: pick('keepequal', 'dropequal', 'dropequal') },
    { ...joined, target_label: name(), action: 'hashmod', modulus: pick(2, 7, 1_000_003) },
    { ...joined, target_label: name(), action: 'lowercase' },
    { ...joined, target_label: name(), action: 'uppercase' },
    randomLabelmap(isForTargets),
    { action: 'labeldrop', regex: pick('a', '[b-d]', 'job', '__tmp') },
    { action: 'labelkeep', regex: `__.*|instance|group|${pick('a', 'job|b', '.')}` },
  );
}

for (let n = 0; n < RANDOM_JOBS; n++) {
  const labels = (group: number) => ({
    group: `${group}`,
    a: pick(...VALUES),
    b: pick(...VALUES),
    d: pick('x', ''),
    __meta_x: pick(...VALUES),
  });
  const rules = (isForTargets: boolean) => Array.from({ length: random.integer(0, 4) }, () => randomRule(isForTargets));
  JOBS[`random-${n}`] = {
    ...{
      metrics_path: '/random',
      honor_labels: pick(false, true),
      relabel_configs: rules(true),
      metric_relabel_configs: rules(false),
    },
    static_configs: [1, 2].map((group) => ({ targets: [ADDRESS], labels: labels(group) })),
  };
}

/** The label `case` tells the series of a job from all others, whatever its rules do. */
function marked([name, job]: [string, { relabel_configs?: object[]; metric_relabel_configs?: object[] }]): object {
  const mark = { target_label: 'case', replacement: name };
  const rules = {
    relabel_configs: [...(job.relabel_configs ?? []), mark],
    metric_relabel_configs: [...(job.metric_relabel_configs ?? []), mark],
  };
  return { job_name: name, ...job, ...rules };
}

const UNCHANGED = {
  ...{ job_name: 'unchanged', params: { a: ['b'] }, scrape_interval: '90s', ...here({ empty: '' }) },
  ...{ file_sd_configs: [{ files: ['sd/*.yml'] }], http_sd_configs: [{ url: `http://${ADDRESS}/sd` }] },
};

const directory = tempDirectory('scraping');
const FILE = `${directory}/prometheus.yml`;
function write(name: string, content: unknown): void {
  writeFileSync(`${directory}/new`, typeof content === 'string' ? content : JSON.stringify(content, null, 1));
  renameSync(`${directory}/new`, `${directory}/${name}`);
}
mkdirSync(`${directory}/sd`);
write('secret', 'open sesame\n');
write('sd/a.json', [{ targets: [ADDRESS], labels: { from: 'json' } }]);
write('sd/b.yml', `- targets: [${ADDRESS}]\n  labels: { from: yaml, rack: 007 }\n`);
write('prometheus.yml', {
  global: { scrape_interval: '3s', external_labels: { region: 'eu' } },
  scrape_configs: [UNCHANGED, ...Object.entries(JOBS).map(marked)],
});

process.env['VEDETTE_PROMETHEUS_VERSION'] = '3';
const prometheus = await startPrometheus(undefined, FILE);
const cluster = await startCluster(['--brokers', '1', '--replicas', '1', '--shards', '1', '--scrape-config', FILE]);
test.after(async () => {
  prometheus.process.kill();
  await cluster.stop();
});

type Labels = Readonly<Record<string, string>>;
const textOf = (labels: Labels) => JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
const dataOf = async <T>(url: string) => ((await (await fetch(url)).json()) as { data: T }).data;

/** Both scrape at their own moments, so they get some time to agree. Returns what they agree on. */
async function agreed(
  read: () => Promise<readonly [ours: string[], theirs: string[]]>,
  isReady: (lines: string[]) => boolean,
): Promise<string[]> {
  let [ours, theirs]: readonly [string[], string[]] = [[], []];
  const agree = async () => {
    await new Promise((resolve) => setTimeout(resolve, 500));
    [ours, theirs] = await read();
    return isReady(theirs) && isDeepStrictEqual(ours.sort(), theirs.sort());
  };
  await until('both agree', agree, 25_000).catch((error: unknown) => {
    const only = (these: string[], those: string[]) => these.filter((line) => !those.includes(line)).slice(0, 15);
    assert.deepEqual(
      { onlyOurs: only(ours, theirs), onlyTheirs: only(theirs, ours) },
      { onlyOurs: [], onlyTheirs: [] },
    );
    throw error;
  });
  return theirs;
}

async function seriesAt(url: string): Promise<string[]> {
  const query = encodeURIComponent(
    `{case!="",alertname=""} or label_replace(timestamp(stamped) == ${STAMP / 1000}, "stamp", "kept", "", "")`,
  );
  const { result } = await dataOf<{ result: { metric: Labels; value: [number, string] }[] }>(
    `${url}/api/v1/query?query=${query}`,
  );
  // After a failure, Prometheus counts the samples up to the line that caused it.
  const varies = ({ __name__: name = '', case: job = '' }: Labels) =>
    name === 'scrape_duration_seconds' ||
    (name.startsWith('scrape_') && ['broken', 'labels', 'values', 'samples'].includes(job));
  return result.map(({ metric, value }) => `${textOf(metric)} ${varies(metric) ? '' : value[1]}`);
}
const bothSeries = () => Promise.all([seriesAt(`${cluster.url}/prometheus`), seriesAt(prometheus.url)]);
const countOf = (lines: string[], part: string) => lines.filter((line) => line.includes(part)).length;

test('both have the same targets, with the same labels before and after relabelling', async () => {
  let targets: readonly ScrapedTarget[] = [];
  const ports = { clock: createRealClock(), say() {}, warn() {}, files: nodeConfigFiles, fetchPage, resolveDns };
  const config = watchConfig({ ...ports, path: FILE, version: 3, environment: {} }, (found) => (targets = found));
  type Target = { scrapePool: string; scrapeUrl: string; labels: Labels; discoveredLabels: Labels };
  const lines = await agreed(
    async () => {
      const theirs = await dataOf<Record<'activeTargets' | 'droppedTargets', Target[]>>(
        `${prometheus.url}/api/v1/targets`,
      );
      const line = (job: string, url: string, target: Pick<Target, 'labels' | 'discoveredLabels'>) =>
        `${job} ${url} ${textOf(target.labels)} ${textOf(target.discoveredLabels)}`;
      const dropped = () => 'dropped ';
      return [
        [...targets.map((one) => line(one.job, one.url, one)), ...config.dropped().map(dropped)],
        [
          ...theirs.activeTargets.map((one) => line(one.scrapePool, one.scrapeUrl, one)),
          ...theirs.droppedTargets.map(dropped),
        ],
      ];
    },
    ({ length }) => length > 2 * RANDOM_JOBS,
  ).finally(() => config.stop());
  assert.ok(countOf(lines, 'dropped ') > 5 && countOf(lines, 'docker http') === CONTAINERS.length);
});

test('both store the same series with the same values', async () => {
  const lines = await agreed(bothSeries, ({ length }) => length > 10 * RANDOM_JOBS);
  assert.deepEqual([countOf(lines, '"stamp"'), countOf(lines, '"seen"')], [1, 3]);
});

test('both end the series of a line, a page and a target that are gone', async () => {
  pages['/metrics'] = 'orders_total{shop="a b"} 4\n';
  pages['/own'] = '<html>';
  write('sd/a.json', []);
  await agreed(bothSeries, (lines) =>
    ['"leaves"', '"json"', '"other"],["case","honored"'].every((part) => countOf(lines, part) === 0),
  );
});

test.run();
