// level: slow
// needs: kubernetes prometheus
// watchdog: 400s
// Prometheus and an agent read the same `kubernetes_sd_configs`, and must find the same targets with the same labels in a real API server. The
// jobs drop all targets, so neither connects to the addresses of the objects.
import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'uvu';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { watchConfig } from '../../src/actors/agent/watch/scrape/config-targets.ts';
import { fetchPage } from '../../src/actors/transports/fetch-page.ts';
import { nodeConfigFiles, resolveDns } from '../../src/actors/transports/scrape-world.ts';
import type { TargetLabels } from '../../src/core/host/scrape-targets/target-state.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { startKubernetes } from '../support/kubernetes.ts';
import { peerProgram, QUICK_DISCOVERY } from '../support/peer-programs.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

const directory = tempDirectory('discovery');
const cluster = await startKubernetes();

/** Prometheus 3.5 has no conditions of nodes yet. The agent leaves out kubectl's copy of an object. */
const NOT_COMPARED = /^__meta_kubernetes_node_condition_|_annotation_kubectl_kubernetes_io_last_applied_configuration$/;

const metadata = (name: string, namespace?: string, more = {}) => ({
  ...{ name, namespace, labels: { 'app.kubernetes.io/name': name.replace(/-\d+$/, ''), empty: '' } },
  ...{ annotations: { 'prometheus.io/scrape': 'true', note: 'naïve "text"\nwith two lines' }, ...more },
});
const object = (kind: string, name: string, namespace: string | undefined, rest: object, apiVersion = 'v1') => ({
  ...{ apiVersion, kind, metadata: metadata(name, namespace), ...rest },
});

const node = (name: string, addresses: readonly (readonly [string, string])[]) =>
  object('Node', name, undefined, {
    spec: { providerID: `test://${name}` },
    status: {
      addresses: addresses.map(([type, address]) => ({ type, address })),
      daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
      conditions: [{ type: 'Ready', status: 'True' }],
    },
  });

async function addPod(name: string, namespace: string, podIP: string, nodeName: string): Promise<void> {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: '1', controller: true }];
  const containers = [
    {
      name: 'web',
      image: 'web:1',
      ports: [
        { name: 'http', containerPort: 80 },
        { containerPort: 53, protocol: 'UDP' },
      ],
    },
    { name: 'logs', image: 'logs:2' },
  ];
  const spec = { nodeName, containers, initContainers: [{ name: 'setup', image: 'setup:3' }] };
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: metadata(name, namespace, { ownerReferences }),
    spec,
  });
  const status = {
    ...{ podIP, podIPs: [{ ip: podIP }], hostIP: '192.0.2.1', phase: 'Running' },
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [{ name: 'web', containerID: 'containerd://1' }],
  };
  const words = ['patch', 'pod', name, '-n', namespace, '--subresource=status', '-p', JSON.stringify({ status })];
  if (podIP !== '') await cluster.kubectl(...words);
}

const podRef = (name: string) => ({ kind: 'Pod', name, namespace: 'shop' });
const ports = [
  { name: 'http', port: 80 },
  { name: 'admin', port: 81 },
];
const backend = { service: { name: 'web', port: { number: 80 } } };
const paths = ['/a', undefined].map((path) => ({ path, pathType: 'ImplementationSpecific', backend }));

await cluster.apply(
  ...['shop', 'db'].map((name) => object('Namespace', name, undefined, {})),
  node('n1', [
    ['Hostname', 'n1'],
    ['InternalIP', '192.0.2.1'],
    ['InternalIP', '2001:db8::1'],
  ]),
  node('n2', [['ExternalIP', '2001:db8::2']]),
  node('n3', []),
  object('Service', 'web', 'shop', { spec: { ports } }),
  object('Service', 'front', 'shop', { spec: { type: 'LoadBalancer', loadBalancerIP: '192.0.2.9', ports } }),
  object('Service', 'far', 'db', { spec: { type: 'ExternalName', externalName: 'db.example', ports } }),
  object('Endpoints', 'web', 'shop', {
    subsets: [
      {
        addresses: [
          { ip: '192.0.2.11', nodeName: 'n1', hostname: 'a', targetRef: podRef('web-1') },
          { ip: '192.0.2.99' },
        ],
        notReadyAddresses: [{ ip: '2001:db8::12', targetRef: podRef('web-2') }],
        ports,
      },
    ],
  }),
  object('Endpoints', 'alone', 'db', { subsets: [{ addresses: [{ ip: '192.0.2.98' }], ports }] }),
  {
    ...{ apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', addressType: 'IPv4' },
    metadata: metadata('web-1', 'shop', { labels: { 'kubernetes.io/service-name': 'web' } }),
    ports: [{ name: 'http', port: 80, appProtocol: 'http' }, { name: 'all' }],
    endpoints: [
      { addresses: ['192.0.2.11'], conditions: { ready: true, serving: true }, targetRef: podRef('web-1'), zone: 'a' },
      { addresses: ['192.0.2.98', '192.0.2.99'], conditions: { ready: false }, hostname: 'b' },
    ],
  },
  {
    ...{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: metadata('web', 'shop') },
    spec: {
      ...{ ingressClassName: 'nginx', tls: [{ hosts: ['*.shop.example', 'b.example'] }] },
      rules: [{ host: 'a.shop.example', http: { paths } }, { host: 'a.a.shop.example' }, { host: 'b.example' }],
    },
  },
);
await addPod('web-1', 'shop', '192.0.2.11', 'n1');
await addPod('web-2', 'shop', '2001:db8::12', 'n2');
await addPod('starting', 'shop', '', 'n1');
await addPod('db-1', 'db', '192.0.2.21', 'n2');

const login = { api_server: cluster.url, bearer_token: cluster.token, tls_config: { ca_file: cluster.caFile } };
const SOURCES = {
  ...Object.fromEntries(['node', 'pod', 'service', 'endpoints', 'ingress'].map((role) => [role, { role, ...login }])),
  endpointslice: { role: 'endpointslice', ...login },
  kubeconfig: { role: 'pod', kubeconfig_file: cluster.kubeconfig, namespaces: { names: ['db', 'none'] } },
  selected: {
    ...{ role: 'pod', ...login },
    selectors: [{ role: 'pod', label: 'app.kubernetes.io/name in (web, x)', field: 'spec.nodeName=n1' }],
  },
};

function writeConfig(name: string, sources: Readonly<Record<string, object>>): string {
  const jobs = Object.entries(sources).map(([job_name, source]) => ({
    ...{ job_name, kubernetes_sd_configs: [source], relabel_configs: [{ action: 'drop' }] },
  }));
  writeFileSync(`${directory}/${name}.yml`, JSON.stringify({ scrape_configs: jobs }));
  return `${directory}/${name}.yml`;
}

const startAgent = (path: string) =>
  watchConfig(
    {
      ...{ path, version: 3, environment: {}, clock: createRealClock(), say() {}, warn() {} },
      ...{ files: nodeConfigFiles, fetchPage, resolveDns },
    },
    () => {},
  );

const agent = startAgent(writeConfig('agent', SOURCES));
const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
const prometheus = spawn(
  peerProgram('prometheus'),
  [
    `--config.file=${writeConfig('prometheus', SOURCES)}`,
    ...[`--web.listen-address=${address}`, `--storage.tsdb.path=${directory}/data`, QUICK_DISCOVERY],
  ],
  { stdio: 'ignore' },
);
process.on('exit', () => prometheus.kill('SIGKILL'));

type Dropped = readonly { readonly discoveredLabels: TargetLabels }[];

function comparable(targets: Dropped): string[] {
  const shown = (labels: TargetLabels) =>
    Object.entries(labels).filter(([name, value]) => value !== '' && !NOT_COMPARED.test(name));
  return targets.map(({ discoveredLabels }) => JSON.stringify(shown(discoveredLabels).map(String).sort())).sort();
}

/** Waits until both have the same targets, and those of the agent have `text`. */
async function expectAgreement(text: string): Promise<void> {
  let [theirs, ours]: [string[], string[]] = [[], []];
  async function agrees(): Promise<boolean> {
    const answer = await fetch(`http://${address}/api/v1/targets`).catch(() => null);
    if (answer?.ok !== true) return false;
    const { data } = (await answer.json()) as { data: { droppedTargets: Dropped } };
    [theirs, ours] = [comparable(data.droppedTargets), comparable(agent.dropped())];
    return isDeepStrictEqual(ours, theirs) && ours.join().includes(text);
  }
  await until(`both agree, with ${text}`, agrees, 90_000).catch((error: unknown) => {
    const only = (some: string[], others: string[]) => some.filter((one) => !others.includes(one));
    assert.deepEqual(only(ours, theirs), only(theirs, ours));
    throw error;
  });
}

const valuesOf = (name: string) =>
  [...new Set(agent.dropped().flatMap(({ discoveredLabels }) => discoveredLabels[`__meta_kubernetes_${name}`] ?? []))]
    .sort()
    .join();

test('all roles have the targets and the labels of Prometheus', async () => {
  await expectAgreement('web-1');
  assert.deepEqual([...new Set(agent.dropped().map(({ job }) => job))], Object.keys(SOURCES));
  assert.equal(valuesOf('node_condition_ready'), 'true');
});

test('both follow changes', async () => {
  await addPod('web-3', 'shop', '192.0.2.13', 'n1');
  await cluster.kubectl('delete', 'pod', 'db-1', '-n', 'db', '--force');
  await cluster.kubectl('label', 'service', 'web', '-n', 'shop', 'tier=changed');
  await expectAgreement('tier,changed');
  assert.equal(valuesOf('pod_name'), 'web-1,web-2,web-3');
});

test('the targets stay while the API server restarts, and then follow again', async () => {
  const before = comparable(agent.dropped());
  await cluster.restartApiServer();
  assert.deepEqual(comparable(agent.dropped()), before);
  await cluster.kubectl('delete', 'pod', 'web-3', '-n', 'shop', '--force');
  await cluster.kubectl('label', 'node', 'n1', 'after=restart');
  await expectAgreement('after,restart');
  assert.equal(valuesOf('pod_name'), 'web-1,web-2');
});

test('a wrong selector and a missing right are named, and a new token is used', async () => {
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1' };
  await cluster.apply(
    ...['old', 'new'].map((name) => object('ServiceAccount', name, 'shop', {})),
    object('Role', 'read', 'shop', {
      ...rbac,
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list', 'watch'] }],
    }),
    object('RoleBinding', 'read', 'shop', {
      ...{ ...rbac, roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'read' } },
      subjects: [{ kind: 'ServiceAccount', name: 'new', namespace: 'shop' }],
    }),
  );
  const file = `${directory}/token`;
  const useToken = async (name: string) =>
    writeFileSync(file, await cluster.kubectl('create', 'token', name, '-n', 'shop'));
  await useToken('old');
  const source = { role: 'pod', ...login, bearer_token: '', bearer_token_file: file, namespaces: { names: ['shop'] } };
  const limited = startAgent(writeConfig('limited', { source }));
  const wrong = startAgent(
    writeConfig('wrong', { a: { role: 'pod', ...login, selectors: [{ role: 'pod', field: 'a=b' }] } }),
  );
  try {
    await until('both fail', () => limited.problem() !== '' && wrong.problem() !== '', 30_000);
    assert.match(wrong.problem(), /HTTP 400: .*field label not supported: a$/);
    assert.match(limited.problem(), /HTTP 403: .*shop:old.* right to list and watch pods .* in the namespace shop$/);
    await useToken('new');
    await until('it has the pods', () => limited.problem() === '' && limited.dropped().length === 8, 60_000);
  } finally {
    for (const one of [limited, wrong]) one.stop();
  }
});

test.after(async () => {
  agent.stop();
  prometheus.kill('SIGKILL');
  await cluster.stop();
});

test.run();
