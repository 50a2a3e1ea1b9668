// `kubernetes_sd_configs` against an API server in memory. test/kubernetes/discovery.test.ts compares the labels with Prometheus.
import { strict as assert } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import type { PageOptions } from '../../../src/actors/agent/watch/scrape/config-ports.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import { loadConfig } from '../../../src/actors/agent/watch/scrape/load-config.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { ACCOUNT_DIRECTORY } from '../../../src/core/host/kubernetes/kubeconfig.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { accountFiles, createMockApiServer, POD_ENVIRONMENT } from '../../support/mock-api-server.ts';
import { until } from '../../support/until.ts';

const FILE = '/etc/prometheus.yml';
const environment = { ...POD_ENVIRONMENT, NODE_NAME: 'n1' };
const jobs = (...sources: string[]) =>
  `scrape_configs:\n${sources.map((text, at) => `- { job_name: j${at}, kubernetes_sd_configs: [{ ${text} }] }\n`).join('')}`;
const pod = (number: number, metadata = {}, nodeName = 'n1') => ({
  metadata: { name: `web-${number}`, namespace: 'shop', ...metadata },
  spec: { nodeName, containers: [{ name: 'web', image: 'web:1', ports: [{ containerPort: 80, protocol: 'TCP' }] }] },
  status: { podIP: `10.0.${number >> 8}.${number & 255}` },
});
const ownedBy = (kind: string, name: string) => ({ ownerReferences: [{ kind, name, controller: true }] });

function scene(config: string, more: Record<string, string> = {}) {
  const clock = createVirtualClock();
  const server = createMockApiServer(clock);
  const files = { ...accountFiles(), [FILE]: config, ...more };
  const seen = { targets: [] as readonly ScrapedTarget[], changes: 0, options: [] as PageOptions[] };
  const watching = watchConfig(
    {
      ...{ clock, path: FILE, version: 2, environment, files: memoryConfigFiles(files), warn() {}, say() {} },
      fetchPage: (url, signal, options) => (seen.options.push(options), server.fetchPage(url, signal, options)),
      resolveDns: () => Promise.resolve([]),
    },
    (targets) => Object.assign(seen, { targets, changes: seen.changes + 1 }),
  );
  async function pass(ms: number): Promise<void> {
    // The source is loaded on demand, which takes real time.
    await until('the source runs', () => (clock.advance(0), server.requests.length > 0 || watching.problem() !== ''));
    for (let left = ms; left > 0; left -= 100) await setImmediate(clock.advance(100));
  }
  const labels = (name: string) => seen.targets.map((one) => one.discoveredLabels[`__meta_kubernetes_${name}`]);
  return { clock, server, files, seen, watching, pass, labels, pods: () => labels('pod_name') };
}

test('5,000 pods come in pages, two jobs share a watch, and a burst relabels only its own targets, once', async () => {
  const { server, seen, watching, pass } = scene(jobs('role: pod', 'role: endpoints'));
  for (let number = 0; number < 5_000; number++) server.put('pods', pod(number));
  await pass(3_000);
  assert.deepEqual([seen.targets.length, server.count('list pods'), server.count('watch pods')], [5_000, 25, 1]);
  const [before, changes] = [new Set(seen.targets.map(({ labels }) => labels)), seen.changes];
  for (let number = 0; number < 50; number++) server.put('pods', pod(number, { labels: { version: '2' } }));
  await pass(3_000);
  assert.deepEqual([seen.targets.filter(({ labels }) => !before.has(labels)).length, seen.changes], [50, changes + 1]);
  server.put('pods', pod(99, { generation: 2 }));
  await pass(3_000);
  assert.equal(seen.changes, changes + 1, 'a field without a label changes nothing');
  watching.stop();
});

test('it resumes from a bookmark, after 410, after silence and after a restart, and keeps its targets', async () => {
  const { server, files, watching, pass, pods } = scene(jobs('role: pod'));
  server.put('pods', pod(1));
  await pass(2_000);
  server.put('services', { metadata: { name: 'other' } });
  await pass(55_000);
  const resumedAt = server.requests.at(-1)?.url.searchParams.get('resourceVersion');
  assert.deepEqual([server.count('list pods'), resumedAt], [1, String(server.version())]);

  server.remove('pods', pod(1));
  server.put('pods', pod(2));
  server.oldest = server.version();
  await pass(4_000);
  assert.deepEqual([server.count('list pods'), pods()], [2, ['web-2']]);

  server.silentBefore = 61_000;
  server.put('pods', pod(3));
  await pass(30_000);
  assert.deepEqual(pods(), ['web-2']);
  await pass(35_000);
  assert.deepEqual([pods(), watching.problem()], [['web-2', 'web-3'], '']);

  server.isDown = true;
  server.remove('pods', pod(2));
  await pass(20_000);
  assert.deepEqual([pods(), watching.problem()], [['web-2', 'web-3'], '']);
  await pass(30_000);
  const problem = 'kubernetes_sd: pods at https://10.96.0.1:443: connection refused';
  assert.deepEqual([pods(), watching.problem()], [['web-2', 'web-3'], problem]);
  Object.assign(server, { isDown: false, token: 'second' });
  Object.assign(files, { [`${ACCOUNT_DIRECTORY}/token`]: 'second' });
  await pass(20_000);
  assert.deepEqual([pods(), watching.problem()], [['web-3'], '']);

  watching.stop();
  const { length } = server.requests;
  await pass(70_000);
  assert.equal(server.requests.length, length);
});

test('a missing right is named, and endpoints wait for the labels of their services', async () => {
  const { server, watching, pass, labels } = scene(jobs('role: endpoints, namespaces: { own_namespace: true }'));
  const metadata = { name: 'web', namespace: 'shop' };
  server.put('endpoints', { metadata, subsets: [{ addresses: [{ ip: '10.0.0.1' }], ports: [{ port: 80 }] }] });
  server.put('services', { metadata });
  server.forbidden.add('list services').add('watch pods');
  await pass(2_000);
  assert.match(watching.problem(), /HTTP 403: services is forbidden\. .* watch services .* in the namespace shop$/);
  assert.deepEqual(labels('service_name'), []);
  server.forbidden.delete('list services');
  await pass(50_000);
  assert.deepEqual(labels('service_name'), ['web']);
  for (let step = 0; step < 40; step++, await pass(500)) assert.match(watching.problem(), /pods is forbidden/);
  watching.stop();
});

test('a pod gets the labels of its node, namespace and workload, and follows their changes', async () => {
  const attach = 'attach_metadata: { node: true, namespace: true, deployment: true, job: true, cronjob: true }';
  const { server, seen, watching, pass, labels } = scene(
    jobs(`role: pod, ${attach}, selectors: [{ role: pod, field: "spec.nodeName=\${NODE_NAME}" }]`),
  );
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"value":"hunter2"}' };
  server.put('pods', pod(1, { ...ownedBy('ReplicaSet', 'web-7f'), annotations }));
  server.put('pods', pod(2, ownedBy('Job', 'dump-1')));
  server.put('pods', pod(3, {}, 'n2'));
  for (const name of ['n1', 'n2']) server.put('nodes', { metadata: { name, labels: { 'a.b/zone': 'x' } } });
  server.put('namespaces', { metadata: { name: 'shop', annotations: { team: 'sales' } } });
  server.put('replicasets', { metadata: { name: 'web-7f', namespace: 'shop', ...ownedBy('Deployment', 'web') } });
  server.put('jobs', { metadata: { name: 'dump-1', namespace: 'shop', ...ownedBy('CronJob', 'dump') } });
  await pass(2_000);
  const names = ['node_name', 'node_label_a_b_zone', 'namespace_annotation_team', 'pod_container_image'];
  const shown = () =>
    [...names, 'pod_deployment_name', 'pod_job_name', 'pod_cronjob_name'].map((name) => labels(name).join()).join(' ');
  assert.equal(shown(), 'n1,n1 x,x sales,sales web:1,web:1 web, ,dump-1 ,dump');
  assert.doesNotMatch(JSON.stringify(seen.targets), /hunter2/);
  server.put('nodes', { metadata: { name: 'n1', labels: { 'a.b/zone': 'y' } } });
  await pass(2_000);
  assert.deepEqual(labels('node_label_a_b_zone'), ['y', 'y']);
  watching.stop();
});

test('a service with two families has the slices of its first, with their zones', async () => {
  const { server, seen, watching, pass, labels } = scene(jobs('role: endpointslice'));
  const spec = { ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv6', 'IPv4'] };
  server.put('services', { metadata: { name: 'web', namespace: 'shop' }, spec });
  for (const [addressType, ip] of Object.entries({ IPv4: '10.0.0.1', IPv6: 'fd00::1' })) {
    const metadata = { name: addressType, namespace: 'shop', labels: { 'kubernetes.io/service-name': 'web' } };
    const endpoints = [{ addresses: [ip], zone: 'a' }];
    server.put('endpointslices', { metadata, addressType, endpoints, ports: [{ port: 80 }] });
  }
  await pass(2_000);
  assert.deepEqual(
    [seen.targets.map(({ url }) => url), labels('endpointslice_endpoint_zone')],
    [['http://[fd00::1]:80/metrics'], ['a']],
  );
  watching.stop();
});

test('a kubeconfig gives the server, the certificates and the token, and its exec is named', async () => {
  const kubeconfig = (user: string) => `current-context: b
contexts: [{ name: a, context: { cluster: a } }, { name: b, context: { cluster: b, user: b } }]
clusters: [{ name: b, cluster: { server: "https://b:6443/k8s/", certificate-authority-data: ${btoa('the CA')} } }]
users: [{ name: b, user: { ${user} } }]`;
  const more = { '/etc/kube/config': kubeconfig('exec: { command: aws }'), '/etc/kube/me.crt': 'mine' };
  const config = jobs('role: pod, kubeconfig_file: kube/config');
  const { clock, server, files, seen, watching, pass, pods } = scene(config, more);
  server.put('pods', pod(1));
  await until('it is named', () => (clock.advance(100), watching.problem() !== ''));
  assert.match(watching.problem(), /[\\/]etc[\\/]kube[\\/]config: exec is not supported; give the user a token/);
  const user = `token: first, client-certificate: me.crt, client-key-data: ${btoa('my key')}`;
  Object.assign(files, { '/etc/kube/config': kubeconfig(user) });
  await pass(20_000);
  const [{ ca, cert, key } = {} as PageOptions] = seen.options;
  assert.deepEqual([pods(), watching.problem(), ca, cert, key], [['web-1'], '', 'the CA', 'mine', 'my key']);
  assert.equal(server.requests[0]?.url.href, 'https://b:6443/k8s/api/v1/pods?limit=200');
  watching.stop();
});

test('mistakes in the settings are named', async () => {
  const cases = {
    [jobs('role: pods')]: /^error role is "pods"; it must be one of node, pod,/,
    [jobs('api_server: "https://a"')]: /^error role is missing/,
    [jobs('role: pod, api_server: a')]: /^error api_server must begin with http/,
    [jobs('role: pod, bearer_token: a')]: /^error bearer_token needs api_server/,
    [jobs('role: pod, api_server: "https://a", kubeconfig_file: b')]: /^error give either/,
    [jobs('role: pod, namespaces: { names: ["a,b"] }')]: /^error names has "a,b"/,
    [jobs('role: node, selectors: [{ role: pod }]')]: /^error role is "pod"; it must be one of node$/,
    [jobs('role: pod, selectors: [{ role: pod, field: "a=${NO}" }]')]: /^unsupported the variable NO is not set/,
    'alerting: { alertmanagers: [{ kubernetes_sd_configs: [{ role: pod }] }] }':
      /^unsupported kubernetes_sd_configs is not supported for Alertmanagers/,
    [jobs('role: pod, api_server: null, kubeconfig_file: "", follow_redirects: true, enable_http2: true')]: /^$/,
  };
  for (const [text, expected] of Object.entries(cases)) {
    const files = memoryConfigFiles({ [FILE]: text });
    const { findings } = await loadConfig({ path: FILE, version: 2, environment, files });
    assert.match(findings.map(({ kind, message }) => `${kind} ${message}`).join('\n'), expected);
  }
});

test('a pod whose annotations and ports multiply costs only itself', async () => {
  const { server, watching, pass, pods } = scene(jobs('role: pod'));
  const ports = Array.from({ length: 1_000 }, (_, n) => ({ containerPort: n + 1, protocol: 'TCP' }));
  const annotations = { note: 'x'.repeat(200_000) };
  server.put('pods', { ...pod(1, { annotations }), spec: { containers: [{ name: 'web', ports }] } });
  server.put('pods', pod(2));
  await pass(2_000);
  assert.deepEqual(pods(), ['web-2']);
  assert.match(watching.problem(), /^kubernetes_sd: the pod shop\/web-1 is left out: .*more than 64 MiB/);
  watching.stop();
});

test.run();
