// ServiceMonitors, PodMonitors and annotated Services, against an API server in memory. test/kubernetes/chart.test.ts has a real one.
import { strict as assert } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import type { PageOptions } from '../../../src/actors/agent/watch/scrape/config-ports.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { ACCOUNT_DIRECTORY } from '../../../src/core/host/kubernetes/kubeconfig.ts';
import { joinProblems, splitProblems } from '../../../src/core/host/scrape-targets/problem-lines.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { accountFiles, createMockApiServer, POD_ENVIRONMENT } from '../../support/mock-api-server.ts';
import { until } from '../../support/until.ts';

const FILE = '/etc/prometheus.yml';
const CONFIG = `
kubernetes:
  monitors: true
  annotated_services: true
  secret_namespaces: [shop]
  account: { directory: /scraper, namespaces: [monitoring] }
  agents: { namespace: vedette, label: app=agent }
  fallback_jobs: [pods]
scrape_configs:
  - job_name: pods
    kubernetes_sd_configs: [{ role: pod }]
    relabel_configs: [{ action: keep, source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true" }]
`;
const ANNOTATED = { annotations: { 'prometheus.io/scrape': 'true' } };
const WEB = { matchLabels: { app: 'web' } };

const pod = (number: number, nodeName = 'n1', metadata = {}, phase = 'Running') => ({
  metadata: { name: `web-${number}`, namespace: 'shop', labels: { app: 'web', 'a.b/tier': 'front' }, ...metadata },
  spec: { nodeName, containers: [{ name: 'main', ports: [{ name: 'web', containerPort: 80, protocol: 'TCP' }] }] },
  status: { podIP: `10.0.0.${number}`, phase },
});
const named = (name: string, spec: object, namespace = 'shop') => ({
  metadata: { name, namespace },
  spec: { ...spec },
});

function scene(config = CONFIG) {
  const clock = createVirtualClock();
  const server = createMockApiServer(clock);
  const files = { ...accountFiles(), [FILE]: config, '/scraper/token': 'weak', '/scraper/ca.crt': 'authority' };
  let targets: readonly ScrapedTarget[] = [];
  let sent: PageOptions | undefined;
  const watching = watchConfig(
    {
      clock,
      path: FILE,
      version: 3,
      environment: { ...POD_ENVIRONMENT, NODE_NAME: 'n1' },
      files: memoryConfigFiles(files),
      warn() {},
      say() {},
      async *fetchPage(url, signal, options) {
        if (url.includes('10.96.0.1')) yield* server.fetchPage(url, signal, options);
        else sent = options;
      },
      resolveDns: () => Promise.resolve([]),
    },
    (all) => (targets = all),
  );
  return {
    server,
    watching,
    targets: () => targets,
    scraped: () => targets.map(({ job, url }) => `${job} ${url}`).sort(),
    /** Adds pods, and a Service in front of them. */
    serve(name: string, pods: readonly ReturnType<typeof pod>[], metadata = {}): void {
      for (const one of pods) server.put('pods', one);
      server.put('services', { metadata: { name, namespace: 'shop', labels: { app: 'web', team: 'a' }, ...metadata } });
      server.put('endpointslices', {
        metadata: { name, namespace: 'shop', labels: { 'kubernetes.io/service-name': name } },
        ports: [{ name: 'http', port: 80, protocol: 'TCP' }],
        endpoints: pods.map((one) => ({
          addresses: [one.status.podIP],
          nodeName: one.spec.nodeName,
          targetRef: { kind: 'Pod', ...one.metadata },
        })),
      });
    },
    monitor: (name: string, endpoint: object, more = {}, namespace = 'shop') =>
      server.put(
        'servicemonitors',
        named(name, { selector: WEB, endpoints: [{ port: 'http', ...endpoint }], ...more }, namespace),
      ),
    async pass(ms = 5_000): Promise<void> {
      // The code is loaded on demand, which takes real time.
      const isLoaded = () => server.count('list podmonitors') > 0 && server.count('list pods') > 0;
      await until('the watches run', () => (clock.advance(0), isLoaded()));
      for (let left = ms; left > 0; left -= 100) {
        await setImmediate(clock.advance(100));
        // A new source waits for this, too.
        await import('../../../src/actors/agent/watch/kubernetes/source.ts');
      }
    },
    /** The options of a scrape by this monitor. */
    async request(name: string): Promise<PageOptions | undefined> {
      sent = undefined;
      const target = targets.find(({ job }) => job.includes(`/${name}/`));
      for await (const _ of target?.read?.(() => null, new AbortController().signal) ?? []);
      return sent;
    },
  };
}

test("monitors give the operator's labels, and take its settings", async () => {
  const { server, serve, monitor, pass, targets, watching } = scene();
  serve('web', [pod(1), pod(2, 'n1', {}, 'Succeeded')]);
  const relabelings = [
    { sourceLabels: ['__meta_kubernetes_endpoint_node_name'], targetLabel: 'at', action: 'Replace' },
  ];
  monitor(
    'web',
    { interval: '15s', path: '/m', scheme: 'HTTPS', params: { a: ['1'] }, honorLabels: true, relabelings },
    { jobLabel: 'team', targetLabels: ['app'], podTargetLabels: ['a.b/tier'], sampleLimit: 7 },
  );
  const podMetricsEndpoints = [{ port: 'web' }, { portNumber: 80, path: '/n' }, { targetPort: 81 }];
  server.put('podmonitors', named('all', { selector: {}, podMetricsEndpoints }));
  await pass();
  const common = { instance: '10.0.0.1:80', namespace: 'shop', pod: 'web-1', container: 'main' };
  assert.deepEqual(Object.fromEntries(targets().map(({ job, url, labels }) => [`${job} ${url}`, labels])), {
    'serviceMonitor/shop/web/0 https://10.0.0.1:80/m?a=1': {
      ...common,
      job: 'a',
      service: 'web',
      endpoint: 'http',
      app: 'web',
      a_b_tier: 'front',
      at: 'n1',
    },
    'podMonitor/shop/all/0 http://10.0.0.1:80/metrics': { ...common, job: 'shop/all', endpoint: 'web' },
    'podMonitor/shop/all/1 http://10.0.0.1:80/n': { ...common, job: 'shop/all' },
  });
  const [{ intervalMs, rules } = assert.fail()] = targets();
  assert.deepEqual([intervalMs, rules?.honorsLabels, rules?.sampleLimit], [15_000, true, 7]);
  assert.deepEqual([watching.problem(), watching.objectProblems()], ['', []]);
  watching.stop();
});

test('selectors choose by labels, expressions and namespaces', async () => {
  const { serve, monitor, pass, targets, watching } = scene();
  serve('web', [pod(1)]);
  const term = (key: string, operator: string, ...values: string[]) => ({
    selector: { matchExpressions: [{ key, operator, values }] },
  });
  const cases: [name: string, spec: object, namespace?: string][] = [
    ['yes-in', term('team', 'In', 'b', 'a')],
    ['yes-not-in', term('other', 'NotIn', 'a')],
    ['yes-exists', term('team', 'Exists')],
    ['yes-any', { namespaceSelector: { any: true } }, 'db'],
    ['yes-named', { namespaceSelector: { matchNames: ['shop'] } }, 'db'],
    ['no-not-in', term('team', 'NotIn', 'a')],
    ['no-absent', term('team', 'DoesNotExist')],
    ['no-label', { selector: { matchLabels: { app: 'w.b' } } }],
    ['no-elsewhere', {}, 'db'],
  ];
  for (const [name, spec, namespace] of cases) monitor(name, { path: `/${name}` }, spec, namespace);
  await pass();
  assert.deepEqual(
    targets()
      .map(({ job }) => job.split('/')[2])
      .sort(),
    ['yes-any', 'yes-exists', 'yes-in', 'yes-named', 'yes-not-in'],
  );
  watching.stop();
});

test('a target that is found twice is scraped once, by the next job when its monitor goes', async () => {
  const { server, serve, monitor, pass, scraped, targets, watching } = scene();
  const pods = [pod(1, 'n1', ANNOTATED), pod(2)];
  serve('web-headless', pods, ANNOTATED);
  serve('web', pods, ANNOTATED);
  monitor('web', {});
  const ofPods = named('web', { selector: WEB, podMetricsEndpoints: [{ port: 'web' }] });
  server.put('podmonitors', ofPods);
  await pass();
  const urls = [1, 2].map((number) => `http://10.0.0.${number}:80/metrics`);
  assert.deepEqual(
    targets().map(({ job, labels }) => `${job} ${labels['service']}`),
    ['serviceMonitor/shop/web/0 web', 'serviceMonitor/shop/web/0 web'],
  );
  const reasons = watching.dropped().filter(({ job }) => job === 'podMonitor/shop/web/0');
  assert.equal(reasons[0]?.discoveredLabels['__scraped_by__'], 'serviceMonitor/shop/web/0');

  monitor('a-greedy', { metricRelabelings: [{ action: 'drop' }] });
  await pass();
  assert.equal(scraped().filter((text) => text.includes('/web/')).length, 2, 'one that drops series takes no target');

  for (const name of ['web', 'a-greedy']) server.remove('servicemonitors', named(name, {}));
  server.remove('podmonitors', ofPods);
  await pass();
  assert.deepEqual(scraped(), [`kubernetes-service-endpoints ${urls[1]}`, `pods ${urls[0]}`]);
  watching.stop();
});

test('two monitors share a URL unless their logins, limits, honorLabels or metricRelabelings differ', async () => {
  const { server, serve, monitor, pass, targets, watching } = scene();
  serve('web', [pod(1)]);
  server.put('secrets', { metadata: { name: 'login', namespace: 'shop' }, data: { a: btoa('one'), b: btoa('two') } });
  const login = (key: string) => ({ bearerTokenSecret: { name: 'login', key } });
  monitor('first', login('a'));
  async function scrapesWith(endpoint: object, more = {}): Promise<number> {
    monitor('second', { ...login('a'), ...endpoint }, more);
    await pass(8_000);
    assert.deepEqual(watching.objectProblems(), []);
    return targets().length;
  }
  assert.equal(await scrapesWith({}), 1);
  assert.equal(await scrapesWith(login('b')), 2);
  assert.equal(await scrapesWith({}, { sampleLimit: 10 }), 2);
  assert.equal(await scrapesWith({ honorLabels: true }), 2);
  assert.equal(await scrapesWith({ metricRelabelings: [{ action: 'labeldrop', regex: 'id' }] }), 2);
  assert.equal(await scrapesWith({ interval: '5s', relabelings: [{ targetLabel: 'team', replacement: 'b' }] }), 1);
  watching.stop();
});

test("a monitor without a token does not take the target of a default job that has one, such as the kubelet's", async () => {
  const { serve, monitor, pass, targets, watching } = scene(`${CONFIG}    bearer_token: own\n`);
  serve('web', [pod(1, 'n1', ANNOTATED)]);
  const isKept = () => targets().some(({ job }) => job === 'pods');
  monitor('careless', {});
  await pass();
  assert.ok(isKept());
  monitor(
    'proper',
    { bearerTokenFile: `${ACCOUNT_DIRECTORY}/token` },
    { namespaceSelector: { any: true } },
    'monitoring',
  );
  await pass();
  assert.ok(!isKept());
  watching.stop();
});

test("an agent leaves out the targets on other agents' nodes, also while those are replaced", async () => {
  const { server, serve, monitor, pass, targets, watching } = scene();
  const agent = pod(9, 'n2', { namespace: 'vedette' });
  server.put('pods', agent);
  serve('web', [pod(1), pod(2, 'n2'), pod(3, 'fargate')]);
  monitor('web', {});
  const pods = () =>
    targets()
      .map(({ labels }) => labels['pod'])
      .sort();
  await pass();
  assert.deepEqual(pods(), ['web-1', 'web-3']);
  server.remove('pods', agent);
  await pass(60_000);
  assert.deepEqual(pods(), ['web-1', 'web-3']);
  await pass(70_000);
  assert.deepEqual(pods(), ['web-1', 'web-2', 'web-3']);
  watching.stop();
});

test('a monitor gets the secrets of its own listed namespace, and follows them', async () => {
  const { server, serve, monitor, pass, request, watching } = scene();
  serve('web', [pod(1)]);
  const store = (namespace: string, word: string, name = 'login') =>
    server.put('secrets', { metadata: { name, namespace }, data: { user: btoa('me'), word: btoa(word) } });
  store('shop', 'one');
  store('db', 'other', 'of-db');
  server.put('configmaps', { metadata: { name: 'trust', namespace: 'shop' }, data: { ca: 'its authority' } });
  const key = (name: string, secret = 'login') => ({ name: secret, key: name });
  const tlsConfig = { ca: { configMap: key('ca', 'trust') }, cert: { secret: key('user') }, keySecret: key('word') };
  monitor('basic', { basicAuth: { username: key('user'), password: key('word') }, bearerTokenSecret: { key: '' } });
  monitor('bearer', { authorization: { credentials: key('word') }, tlsConfig });
  monitor('foreign', { bearerTokenSecret: key('word', 'of-db') });
  monitor('typo', { bearerTokenSecret: key('wort') });
  monitor('unlisted', { bearerTokenSecret: key('word', 'of-db') }, { namespaceSelector: { any: true } }, 'db');
  await pass(8_000);
  assert.equal((await request('basic'))?.headers['authorization'], `Basic ${btoa('me:one')}`);
  const { ca, cert, key: secretKey, headers } = (await request('bearer')) ?? assert.fail();
  assert.deepEqual([ca, cert, secretKey, headers['authorization']], ['its authority', 'me', 'one', 'Bearer one']);
  const field = 'is not scraped: spec.endpoints[0].bearerTokenSecret names the Secret';
  assert.deepEqual(watching.objectProblems(), [
    `ServiceMonitor shop/foreign ${field} "of-db", which does not exist in the namespace shop`,
    `ServiceMonitor shop/typo ${field} "login", which has nothing under the key "wort"`,
    `ServiceMonitor db/unlisted ${field} "of-db", but the chart's scrape.secretNamespaces does not list db`,
  ]);
  for (const { what, url } of server.requests)
    if (what.endsWith('secrets')) assert.match(url.href, /namespaces\/shop\/secrets\?fieldSelector=metadata.name/);
  store('shop', 'two');
  await pass();
  assert.equal((await request('bearer'))?.headers['authorization'], 'Bearer two');
  watching.stop();
});

test("a monitor cannot name a file, and never gets the agent's token", async () => {
  const { serve, monitor, pass, request, scraped, watching } = scene();
  serve('web', [pod(1)]);
  const account = {
    bearerTokenFile: `${ACCOUNT_DIRECTORY}/token`,
    tlsConfig: { caFile: `${ACCOUNT_DIRECTORY}/ca.crt` },
  };
  const anywhere = { namespaceSelector: { any: true } };
  monitor('kubelet', account, anywhere, 'monitoring');
  monitor('unlisted', account);
  const files = [
    { bearerTokenFile: '/certs/token' },
    { bearerTokenFile: `${ACCOUNT_DIRECTORY}/../token` },
    { tlsConfig: { caFile: `${ACCOUNT_DIRECTORY}/token` } },
    { tlsConfig: { certFile: '/certs/ca.crt', keyFile: '/certs/token' } },
    { oauth2: { tokenUrl: 'http://login', tlsConfig: { keyFile: '/certs/token' } } },
  ];
  for (const [at, endpoint] of files.entries()) monitor(`file-${at}`, endpoint, anywhere, 'monitoring');
  await pass();
  assert.deepEqual(scraped(), ['serviceMonitor/monitoring/kubelet/0 http://10.0.0.1:80/metrics']);
  const { headers, ca } = (await request('kubelet')) ?? assert.fail();
  assert.deepEqual([headers['authorization'], ca], ['Bearer weak', 'authority']);
  const [unlisted = '', ...others] = watching.objectProblems();
  assert.match(unlisted, /shop\/unlisted is not scraped: .*scrape.tokenNamespaces does not list shop$/);
  assert.equal(others.filter((text) => text.endsWith('a monitor cannot name a file; use a Secret')).length, 5);
  watching.stop();
});

test('a mistake costs only its endpoint, and a field that is not supported is named', async () => {
  const { serve, monitor, pass, scraped, watching } = scene();
  serve('web', [pod(1)]);
  monitor('half', {}, { endpoints: [{ port: 'http' }, { interval: '5s', scrapeTimeout: '9s' }] });
  monitor('pattern', { relabelings: [{ action: 'keep', regex: '(' }] });
  monitor('later', { path: '/later', passwordFile: '/certs/token' }, { scrapeClass: 'mesh' });
  monitor('term', {}, { selector: { matchExpressions: [{ key: 'a', operator: 'Like' }] } });
  await pass();
  assert.deepEqual(
    scraped().map((text) => text.split(' ')[0]),
    ['serviceMonitor/shop/half/0', 'serviceMonitor/shop/later/0'],
  );
  const [half = '', pattern = '', later = '', term = ''] = watching.objectProblems();
  assert.match(half, /half is scraped in part: spec.endpoints\[1\]: scrapeTimeout must be at most the interval, 5s$/);
  assert.match(pattern, /pattern is not scraped: spec.endpoints\[0\]: regex: /);
  assert.match(later, /does not support spec.scrapeClass, spec.endpoints\[0\].passwordFile$/);
  assert.match(term, /matchExpressions\[0\].operator is "Like"; write one of In, /);
  watching.stop();
});

test('a monitor has the settings for native histograms', async () => {
  const { serve, monitor, pass, targets, watching } = scene();
  serve('web', [pod(1)]);
  const forms = { scrapeNativeHistograms: true, scrapeClassicHistograms: true, convertClassicHistogramsToNHCB: true };
  monitor('native', {}, { nativeHistogramBucketLimit: 80, nativeHistogramMinBucketFactor: '1100m', ...forms });
  await pass();
  assert.deepEqual(
    targets().map(({ rules }) => rules?.histograms),
    [{ native: 'on', converts: true, keepsClassic: true, schemaMax: 2, bucketsMax: 80 }],
  );
  assert.deepEqual(watching.objectProblems(), []);
  watching.stop();
});

test('kinds that are installed later, or removed, are followed without a problem', async () => {
  const { server, serve, monitor, pass, scraped, watching } = scene();
  server.missing.add('servicemonitors').add('podmonitors');
  serve('web', [pod(1)], ANNOTATED);
  const state = () => [scraped().map((text) => text.split(' ')[0]), watching.problem(), watching.objectProblems()];
  await pass(60_000);
  assert.deepEqual(state(), [['kubernetes-service-endpoints'], '', []]);
  server.missing.delete('servicemonitors');
  monitor('web', {});
  await pass(20_000);
  assert.deepEqual(state(), [['serviceMonitor/shop/web/0'], '', []]);
  server.missing.add('servicemonitors');
  await pass(60_000);
  assert.deepEqual(state(), [['kubernetes-service-endpoints'], '', []]);
  watching.stop();
});

test('the brokers get a line for each object, and a count of those beyond the limit', () => {
  const texts = Array.from({ length: 60 }, (_, at) => `object ${at}\nis wrong`);
  const { problem, objectProblems } = splitProblems(joinProblems('a\nb', texts));
  assert.deepEqual([problem, objectProblems.length, objectProblems[48]], ['a b', 50, 'object 48 is wrong']);
  assert.match(objectProblems[49] ?? '', /^11 more objects/);
});

test("a monitor of another namespace takes a pod neither from the default job, nor from the pod's own monitor", async () => {
  const { serve, monitor, pass, targets, watching } = scene();
  const jobs = () => targets().map(({ job }) => job);
  serve('web', [pod(1, 'n1', ANNOTATED)]);
  monitor('all', {}, { namespaceSelector: { any: true } }, 'other');
  await pass();
  assert.deepEqual(jobs(), ['serviceMonitor/other/all/0', 'pods']);
  monitor('web', {});
  await pass();
  assert.deepEqual(jobs(), ['serviceMonitor/other/all/0', 'serviceMonitor/shop/web/0']);
  watching.stop();
});

test.run();
