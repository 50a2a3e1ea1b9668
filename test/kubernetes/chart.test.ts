// level: slow
// watchdog: 600s
// needs: kubernetes
// Installs the chart on a real API server. It has no kubelet, so this test runs the chart's scripts itself, beside a real broker.
import { strict as assert } from 'node:assert';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import { parse } from 'yaml';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { createFetchJson } from '../../src/cli/common/fetch-json.ts';
import { openCertificates } from '../../src/actors/transports/certificates.ts';
import { startKubernetes } from '../support/kubernetes.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { basicAgentEnv, startVedette, type VedetteProcess } from '../support/vedette-process.ts';

type Texts = Record<string, string>;
interface Container {
  readonly command?: string[];
  readonly args: string[];
  readonly env: { name: string; value?: string }[];
}
/** The fields that this test reads, of all kinds. */
interface Resource {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly data?: Texts;
  readonly spec: {
    readonly template: {
      readonly spec: { containers: [Container]; volumes: { secret?: { secretName: string } }[] };
    };
  };
}

const CHART = 'deploy/helm/vedette';
const WAIT_MS = 90_000;
const API_OF: Texts = {
  configmap: '/api/v1',
  secret: '/api/v1',
  daemonset: '/apis/apps/v1',
  deployment: '/apis/apps/v1',
  statefulset: '/apis/apps/v1',
  job: '/apis/batch/v1',
};
const cluster = await startKubernetes({ controllers: true });
const base = await freePortBase(2);
const brokerAddress = `127.0.0.1:${base + 1}`;
let broker: VedetteProcess | null = null;
const children: ChildProcess[] = [];

function writeFiles(files: Texts): string {
  const directory = tempDirectory('chart');
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
}

const run = (program: string, words: readonly string[], env: Texts = {}) =>
  promisify(execFile)(program, words, {
    env: { ...process.env, PATH: `${resolve('bin')}:${process.env['PATH']}`, ...env },
  });

const valuesFile = (values: object) => join(writeFiles({ 'values.json': JSON.stringify(values) }), 'values.json');

/** The release `vedette` in a namespace. */
function releaseIn(namespace: string) {
  const kubectl = (...words: string[]) => cluster.kubectl('-n', namespace, ...words);
  /** @param what such as `secret/vedette-admin`. */
  async function get(what: string): Promise<Resource> {
    const [kind = '', name] = what.split('/');
    return JSON.parse(await cluster.read(`${API_OF[kind]}/namespaces/${namespace}/${kind}s/${name}`)) as Resource;
  }
  const field = (what: string, path: string) => kubectl('get', what, '-o', `jsonpath=${path}`);
  const podOf = async (what: string) => (await get(what)).spec.template.spec;
  const setupJob = async () =>
    (await kubectl('get', 'job', '-l', 'app.kubernetes.io/component=setup', '-o', 'name'))
      .trim()
      .replace('.batch/', '/');
  return {
    ...{ kubectl, get, field, podOf, setupJob },
    /** No hook would ever end. */
    deploy: (values: object = {}) =>
      cluster.helm(
        'upgrade',
        '-i',
        'vedette',
        CHART,
        '-n',
        namespace,
        '--create-namespace',
        '--no-hooks',
        '-f',
        valuesFile(values),
      ),
    async secret(name: string): Promise<Texts> {
      const { data = {} } = await get(`secret/${name}`);
      return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
    },
    secretsOf: async (what: string) => (await podOf(what)).volumes.flatMap(({ secret }) => secret?.secretName ?? []),
    may: (account: string, ...what: string[]) =>
      kubectl('auth', 'can-i', `--as=system:serviceaccount:${namespace}:${account}`, ...what).then(
        Boolean,
        (error: Error) => {
          assert.match(error.message, /^no$|: no$/m);
          return false;
        },
      ),
    /** Runs the script of the job with its settings and the rights of its service account. */
    async runSetup(): Promise<string> {
      const [{ env }] = (await podOf(await setupJob())).containers;
      const script = writeFiles((await get('configmap/vedette-setup')).data ?? {});
      const account = writeFiles({ token: await kubectl('create', 'token', 'vedette-setup') });
      copyFileSync(cluster.caFile, join(account, 'ca.crt'));
      const { stdout } = await run(process.execPath, [join(script, 'setup.mjs')], {
        SETTINGS: env.find(({ name }) => name === 'SETTINGS')?.value ?? '',
        SERVICE_ACCOUNT: account,
        KUBERNETES_SERVICE_HOST: '127.0.0.1',
        KUBERNETES_SERVICE_PORT: new URL(cluster.url).port,
        VEDETTE_CERTS: tempDirectory('setup'),
        VEDETTE_BROKERS: brokerAddress,
      });
      return stdout;
    },
  };
}

const main = releaseIn('monitoring');
const ROLES = ['admin', 'agent', 'authority', 'broker', 'dashboard'];
const allSecrets = async () => Promise.all(ROLES.map((role) => main.secret(`vedette-${role}`)));

/** Runs a command with the token and the authority that a secret has. */
async function runWith(secret: Texts, ...words: string[]): Promise<string> {
  const env = {
    VEDETTE_BROKERS: brokerAddress,
    VEDETTE_CERTS: writeFiles(secret),
    VEDETTE_TOKEN: secret['token'] ?? '',
  };
  return (await run('vedette', words, env)).stdout;
}

test.after(async () => {
  for (const child of [broker?.child, ...children]) child?.kill('SIGKILL');
  await cluster.stop();
});

test('the chart has the version of the program', () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as Texts;
  const chart = parse(readFileSync(`${CHART}/Chart.yaml`, 'utf8')) as Texts;
  assert.deepEqual([chart['version'], chart['appVersion']], [version, version]);
});

test('brokers, dashboard and job get their pods where the restricted standard is enforced', async () => {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'monitoring', labels } });
  const notes = await main.deploy();
  assert.match(notes, /kubectl -n monitoring port-forward service\/vedette-dashboard 8080:8080/);
  assert.match(notes, /kubectl -n monitoring get secret vedette-admin/);
  const components = () => main.field('pods', '{.items[*].metadata.labels.app\\.kubernetes\\.io/component}');
  await until('all pods exist', async () => (await components()) === 'broker broker broker dashboard setup', WAIT_MS);
  assert.equal(await main.field('pvc', '{.items[*].spec.resources.requests.storage}'), '10Gi 10Gi 10Gi');
  const protectedPods = () => main.field('pdb/vedette-broker', '{.status.desiredHealthy} of {.status.expectedPods}');
  await until('the budget protects two of three brokers', async () => (await protectedPods()) === '2 of 3', WAIT_MS);
});

test('the agent may read nodes and pods, and the job may change only the secrets of its release', async () => {
  const allowed = [
    ['vedette-agent', 'watch', 'pods', '-A'],
    ['vedette-agent', 'list', 'nodes', '-A'],
    ['vedette-agent', 'get', 'nodes', '--subresource=metrics', '-A'],
  ];
  const refused = [
    ['vedette-agent', 'get', 'secrets/vedette-broker'],
    ['vedette-agent', 'get', 'nodes', '--subresource=proxy', '-A'],
    ['vedette-agent', 'list', 'services', '-A'],
    ['vedette-agent', 'delete', 'pods'],
    ['vedette-setup', 'create', 'secrets'],
    ['vedette-setup', 'get', 'secrets/other'],
  ];
  for (const [account = '', ...what] of allowed) assert.ok(await main.may(account, ...what), what.join(' '));
  for (const [account = '', ...what] of refused) assert.ok(!(await main.may(account, ...what)), what.join(' '));
});

test('the job makes certificates, waits for a broker, and makes tokens; each role gets only its own key', async () => {
  const setup = main.runSetup();
  await until('the brokers have a key', async () => 'tls.key' in (await main.secret('vedette-broker')), WAIT_MS);
  const { 'ca.crt': ca = '', 'tls.crt': certificate = '', 'tls.key': key = '' } = await main.secret('vedette-broker');
  assert.ok(new X509Certificate(certificate).checkHost('vedette-broker-7.vedette-broker.monitoring.svc.cluster.local'));
  assert.equal((await main.get('configmap/vedette-cluster')).data?.['founded'], undefined);
  broker = startVedette(
    ...['broker', '--id', 'b1', '--grpc', brokerAddress, '--http', `127.0.0.1:${base + 2}`, '--shards', '1'],
    ...['--peers', `b1=${brokerAddress}`, '--data', tempDirectory('broker')],
    ...['--certs', writeFiles({ 'ca.crt': ca, 'broker.crt': certificate, 'broker.key': key })],
  );
  assert.match(await setup, /the certificates and tokens are ready/);
  const [admin = {}, agent = {}, , , dashboard = {}] = await allSecrets();
  assert.match(await runWith(admin, 'tokens', 'list'), new RegExp(`${agent['id']} +agent +vedette-agent`));
  assert.deepEqual(Object.keys(agent), ['ca.crt', 'id', 'token']);
  assert.match(new X509Certificate(dashboard['tls.crt'] ?? '').subject, /OU=dashboard/);
  for (const [kind, role] of Object.entries({ statefulset: 'broker', deployment: 'dashboard', daemonset: 'agent' }))
    assert.deepEqual(await main.secretsOf(`${kind}/vedette-${role}`), [`vedette-${role}`]);
});

test('an upgrade to four brokers keeps the secrets, and changes no pod', async () => {
  const state = async () => ({
    secrets: await allSecrets(),
    pods: await main.field('statefulset,deployment,daemonset', '{.items[*].spec.template}'),
  });
  const [before, job] = [await state(), await main.setupJob()];
  await main.deploy({ broker: { replicas: 4 } });
  assert.notEqual(await main.setupJob(), job);
  assert.doesNotMatch(await main.runSetup(), /stored/);
  assert.deepEqual(await state(), before);
  assert.equal((await main.get('configmap/vedette-cluster')).data?.['founded'], 'true');
});

test('an upgrade of the brokers, the dashboard and the scrape interval leaves the agents running', async () => {
  const agents = () => main.field('daemonset/vedette-agent', '{.spec.template}');
  const before = await agents();
  await main.deploy({
    broker: { replicas: 4, flags: { retention: '9d' } },
    dashboard: { replicas: 2 },
    scrape: { interval: '10s' },
  });
  assert.equal(await agents(), before);
});

test('an empty volume founds a cluster only before there is one', async () => {
  const [{ command = [] }] = (await main.podOf('statefulset/vedette-broker')).containers;
  const { founders = '', brokers = '' } = (await main.get('configmap/vedette-cluster')).data ?? {};
  const bin = tempDirectory('bin');
  writeFileSync(join(bin, 'vedette'), '#!/bin/sh\necho "$4 $5"', { mode: 0o755 });
  async function startOf(ordinal: number, FOUNDED: string, files: Texts = {}): Promise<string> {
    const env = { POD_NAME: `vedette-broker-${ordinal}`, FOUNDED, FOUNDERS: founders, VEDETTE_BROKERS: brokers };
    return (await run('/bin/sh', command.slice(1), { ...env, DATA: writeFiles(files), PATH: bin })).stdout.trim();
  }
  assert.equal(await startOf(0, ''), `--peers ${founders}`);
  assert.equal(await startOf(2, ''), `--peers ${founders}`);
  assert.equal(await startOf(3, ''), `--join ${brokers}`);
  assert.equal(await startOf(0, 'true'), `--join ${brokers}`);
  assert.equal(await startOf(0, 'true', { 'identity.json': '{}' }), '');
});

test('the next upgrade replaces a deleted certificate and a revoked token, and keeps the authority', async () => {
  const [admin = {}, agent = {}, authority, own, dashboard = {}] = await allSecrets();
  await runWith(admin, 'tokens', 'revoke', agent['id'] ?? '');
  await main.kubectl('delete', 'secret', 'vedette-dashboard');
  await main.deploy();
  await main.runSetup();
  const after = await allSecrets();
  assert.deepEqual([after[0], after[2], after[3]], [admin, authority, own]);
  assert.notEqual(after[1]?.['token'], agent['token']);
  const renewed = new X509Certificate(after[4]?.['tls.crt'] ?? '');
  assert.notEqual(renewed.toString(), new X509Certificate(dashboard['tls.crt'] ?? '').toString());
  assert.ok(renewed.verify(new X509Certificate(dashboard['ca.crt'] ?? '').publicKey));
});

test('the token of a deleted secret no longer works', async () => {
  const old = await main.secret('vedette-admin');
  await main.kubectl('delete', 'secret', 'vedette-admin');
  await main.deploy();
  await main.runSetup();
  await runWith(await main.secret('vedette-admin'), 'tokens', 'list');
  await assert.rejects(runWith(old, 'tokens', 'list'), /revoked/);
});

test('rule files are applied, and the rules of a removed file are deleted', async () => {
  const admin = await main.secret('vedette-admin');
  const fileOf = (alert: string) => ({ groups: [{ name: 'shop', rules: [{ alert, expr: 'up == 0' }] }] });
  const directory = tempDirectory('rules');
  async function apply(rules: object): Promise<string> {
    await main.deploy({ rules });
    writeFileSync(
      join(directory, 'values.yml'),
      (await main.get('configmap/vedette-rules')).data?.['values.yml'] ?? '',
    );
    assert.match(await cluster.helm('get', 'hooks', 'vedette', '-n', 'monitoring'), /alerts apply --prune/);
    await runWith(admin, 'alerts', 'apply', '--prune', join(directory, 'values.yml'));
    return ((await runWith(admin, 'alerts', 'export')).match(/^ {2}(?:Shop|Till)Down/gm) ?? []).sort().join('');
  }
  const saved = '\ufeff---\r\ngroups:\r\n- name: till\r\n  rules: [{ alert: TillDown, expr: up == 0 }]\r\n';
  assert.equal(await apply({ shop: fileOf('ShopDown'), till: saved }), '  ShopDown  TillDown');
  assert.equal(await apply({ till: saved }), '  TillDown');
  assert.equal(await apply({}), '');
});

test("the scrape config is valid, also with a user's jobs, and the agent gets the rights for their roles", async () => {
  const own = { job_name: 'own', kubernetes_sd_configs: [{ role: 'endpointslice' }] };
  async function jobsOf(scrape: object): Promise<string> {
    await main.deploy({ scrape });
    const config = join(writeFiles((await main.get('configmap/vedette-agent')).data ?? {}), 'prometheus.yml');
    const [{ args }] = (await main.podOf('daemonset/vedette-agent')).containers;
    const flags = args.filter((arg) => !/^--(?:scrape-config|token-file|host-root|kubernetes-node)/.test(arg));
    const words = [...flags.map((arg) => arg.replace('$(NODE_NAME)', 'node-1')), '--scrape-config', config, '--check'];
    await run('vedette', words, { VEDETTE_BROKERS: brokerAddress, NODE_NAME: 'node-1' });
    return [config, join(config, '../values.yml')]
      .flatMap((file) => readFileSync(file, 'utf8').match(/(?<=job_name: ).*/g) ?? [])
      .join(' ');
  }
  assert.equal(await jobsOf({ kubelet: false, cadvisor: false, annotatedPods: false }), '');
  assert.equal(await jobsOf({ configs: [own] }), 'kubernetes-nodes kubernetes-nodes-cadvisor kubernetes-pods own');
  for (const resource of ['endpointslices', 'services'])
    assert.ok(await main.may('vedette-agent', 'watch', resource, '-A'));
});

const OPERATOR = 'monitoring.coreos.com';
const OPERATOR_VALUES = {
  scrape: {
    interval: '1s',
    kubelet: false,
    cadvisor: false,
    annotatedPods: false,
    monitors: true,
    secretNamespaces: ['shop'],
    tokenNamespaces: ['shop'],
  },
  prometheusRules: { namespaces: ['shop'] },
};

function definitionOf(kind: string) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${OPERATOR}` },
    spec: { group: OPERATOR, scope: 'Namespaced', names: { kind, plural }, versions },
  };
}

const inShop = (kind: string, name: string, rest: object, apiVersion = `${OPERATOR}/v1`) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', labels: { 'kubernetes.io/service-name': name } },
  ...rest,
});
const ruleObject = (name: string, ...rules: object[]) =>
  inShop('PrometheusRule', name, { spec: { groups: [{ name: 'shop', rules }] } });

/** Writes a kubeconfig with the rights of an account of the release. */
async function kubeconfigOf(account: string): Promise<string> {
  const token = (await main.kubectl('create', 'token', account)).trim();
  return join(writeFiles({ config: readFileSync(cluster.kubeconfig, 'utf8').replace(cluster.token, token) }), 'config');
}

/** Runs the program with the token and the authority of a secret of the release, until the test ends. */
async function startWith(secret: string, words: readonly string[], more: Texts): Promise<void> {
  const certs = writeFiles(await main.secret(secret));
  const env = { ...basicAgentEnv(), VEDETTE_BROKERS: brokerAddress, VEDETTE_CERTS: certs, ...more };
  const own = words.map((word) => word.replace('/certs/', `${certs}/`));
  children.push(spawn(process.execPath, ['bin/vedette.mjs', ...own], { env, stdio: 'ignore' }));
}

async function callWith(secret: string) {
  const files = await main.secret(secret);
  const certificates = openCertificates({ directory: writeFiles(files), role: null, say() {}, warn() {} });
  const fetchJson = createFetchJson({ token: files['token'] ?? '', certificates });
  return async (path: string, change?: Parameters<typeof fetchJson>[2]) =>
    JSON.stringify((await fetchJson(`127.0.0.1:${base + 2}`, path, change)).body);
}

test('monitors and rules give each account only the rights that it needs', async () => {
  await cluster.kubectl('create', 'namespace', 'shop');
  await main.deploy(OPERATOR_VALUES);
  await main.runSetup();
  const rights: [boolean, string, ...string[]][] = [
    [true, 'vedette-agent', 'watch', 'secrets', '-n', 'shop'],
    [false, 'vedette-agent', 'list', 'secrets', '-n', 'default'],
    [false, 'vedette-follower', 'list', 'secrets', '-n', 'shop'],
    [true, 'vedette-scraper', 'get', '/metrics'],
    [false, 'vedette-scraper', 'list', 'pods', '-n', 'shop'],
  ];
  for (const [isAllowed, account, ...what] of rights)
    assert.equal(await main.may(account, ...what), isAllowed, `${account} ${what.join(' ')}`);
  await until('the scraper has a token', async () => 'token' in (await main.secret('vedette-scraper')), WAIT_MS);

  const admin = await callWith('vedette-admin');
  const follower = await callWith('vedette-follower');
  const agent = await callWith('vedette-agent');
  const own = { promql: 'up == 7' };
  const fromCluster = { ...own, prometheus: { name: 'x', file: 'kubernetes#shop/x' } };
  await admin('/api/v1/alerts/rules/Orders', { method: 'PUT', body: own });
  await admin('/api/v1/recording-rules/mine', { method: 'PUT', body: own });
  const refusals = [
    agent('/api/v1/alerts/rules/x', { method: 'PUT', body: fromCluster }),
    follower('/api/v1/alerts/rules/x', { method: 'PUT', body: own }),
    follower('/api/v1/alerts/rules/Orders', { method: 'PUT', body: fromCluster }),
    follower('/api/v1/alerts/rules/host-offline', { method: 'PUT', body: fromCluster }),
    follower('/api/v1/alerts/rules/Orders', { method: 'DELETE', body: undefined }),
    follower('/api/v1/recording-rules/mine', { method: 'DELETE', body: undefined }),
  ];
  for (const answer of await Promise.all(refusals)) assert.match(answer, /PERMISSION_DENIED/);
});

test("a ServiceMonitor's target is scraped, a PrometheusRule fires, and bad objects are named", async () => {
  const exporter = createServer(({ headers }, response) =>
    response.end(`orders ${headers.authorization === 'Bearer word' ? 7 : 0}\n`),
  ).unref();
  await once(exporter.listen(0, '127.0.0.1'), 'listening');
  await cluster.apply(...['ServiceMonitor', 'PrometheusRule'].map(definitionOf));
  await cluster.kubectl('wait', 'crd', '--all', '--for=condition=Established');
  // An endpoint must not be a loopback address.
  const relabelings = [
    { targetLabel: '__address__', replacement: `127.0.0.1:${(exporter.address() as AddressInfo).port}` },
  ];
  const monitor = (name: string, endpoint: object) =>
    inShop('ServiceMonitor', name, { spec: { selector: {}, endpoints: [{ port: 'http', relabelings, ...endpoint }] } });
  const ports = [{ name: 'http', port: 80 }];
  const slice = { addressType: 'IPv4', ports, endpoints: [{ addresses: ['192.0.2.1'] }] };
  const firing = { alert: 'Orders', expr: 'orders{job="web", namespace="shop", service="web", endpoint="http"} == 7' };
  await cluster.apply(
    inShop('Secret', 'login', { stringData: { token: 'word' } }, 'v1'),
    inShop('Service', 'web', { spec: { ports } }, 'v1'),
    inShop('EndpointSlice', 'web', slice, 'discovery.k8s.io/v1'),
    monitor('web', { authorization: { credentials: { name: 'login', key: 'token' } } }),
    monitor('bad', { bearerTokenFile: '/certs/token' }),
    ruleObject('good', firing, { record: 'one', expr: 1 }),
    ruleObject('kept', { alert: 'Kept', expr: 'up == 2' }),
  );
  const { 'prometheus.yml': text = '' } = (await main.get('configmap/vedette-agent')).data ?? {};
  const config = text.replace('kubernetes:', `kubernetes:\n  kubeconfig_file: ${await kubeconfigOf('vedette-agent')}`);
  const flags = [`--scrape-config=${writeFiles({ config })}/config`, `--data=${tempDirectory('agent')}`];
  const agent = ['agent', '--host-id=n1', '--token-file=/certs/token', '--services=off', '--containers=off'];
  await startWith('vedette-agent', [...agent, ...flags], { NODE_NAME: 'n1' });
  const [{ args }] = (await main.podOf('deployment/vedette-follower')).containers;
  await startWith('vedette-follower', args, { KUBECONFIG: await kubeconfigOf('vedette-follower') });

  const admin = await callWith('vedette-admin');
  const shows = (path: string, part: RegExp) =>
    until(`${path} has ${part}`, async () => part.test(await admin(path)), WAIT_MS);
  await shows('/prometheus/api/v1/alerts', /"alertname":"Orders".*"state":"firing"/);
  await shows('/api/v1/alerts/rules/Kept', /up == 2/);
  await shows('/api/v1/recording-rules/one', /"promql":"1"/);
  await cluster.apply(ruleObject('kept', { alert: 'Kept', expr: 'up ==' }));
  await shows('/prometheus/api/v1/targets', /ServiceMonitor shop\/bad is not scraped/);
  await shows('/prometheus/api/v1/targets', /PrometheusRule shop\/kept is not applied: spec.groups\[0\].rules\[0\]/);

  const rules = async () =>
    (await runWith(await main.secret('vedette-admin'), 'alerts', 'export')).match(/(?<=^ {2})\w.*(?=:$)/gm);
  await cluster.kubectl('-n', 'shop', 'delete', 'prometheusrule', 'good');
  await shows('/api/v1/alerts/rules/Orders-shop', /NOT_FOUND/);
  assert.deepEqual((await rules())?.sort(), ['Kept', 'Orders', 'mine']);
  await cluster.kubectl('delete', 'crd', '--all');
  await shows('/api/v1/alerts/rules/Kept', /NOT_FOUND/);
  await shows('/prometheus/api/v1/targets', /"activeTargets":\[\].*"objectProblems":\[\]/);
  assert.deepEqual((await rules())?.sort(), ['Orders', 'mine']);
});

test('the follower stays for one upgrade after its last namespace, to delete the rules', async () => {
  await main.deploy({ broker: { replicas: 3 } });
  assert.match(await main.field('deployment/vedette-follower', '{..args}'), /"--prune".*"--evaluation-interval=30s"\]/);
  await main.deploy({ broker: { replicas: 3 } });
  await assert.rejects(main.get('deployment/vedette-follower'), /not found/);
});

test('one broker, with a storage class, tolerations, an image and an Ingress with a path', async () => {
  const small = releaseIn('small');
  const notes = await small.deploy({
    image: { repository: 'registry.example:5000/vedette', tag: '1.10' },
    broker: { replicas: 1, storage: { className: 'fast' }, tolerations: [{ key: 'db', operator: 'Exists' }] },
    agent: { flags: { label: { region: 'eu' }, 'run-checks': true, programs: false, services: false } },
    ingress: { enabled: true, host: 'example.com', path: '/vedette/', tlsSecret: 'public' },
    scrape: {
      configs: [
        {
          job_name: 'a',
          kubernetes_sd_configs: [
            { role: 'pod', attach_metadata: { deployment: true, cronjob: true, namespace: false } },
          ],
        },
      ],
    },
  });
  assert.match(notes, /Open https:\/\/example\.com\/vedette\/\n/);
  const path = '{.spec.replicas} {..storageClassName} {..tolerations[0].key} {..image}';
  assert.equal(await small.field('statefulset/vedette-broker', path), '1 fast db registry.example:5000/vedette:1.10');
  assert.match((await small.get('configmap/vedette-cluster')).data?.['founders'] ?? '', /^vedette-broker-0=[^,]+$/);
  assert.equal(
    await small.field('ingress/vedette-dashboard', '{..host} {..path} {..secretName}'),
    'example.com /vedette public',
  );
  assert.match(await small.field('deployment/vedette-dashboard', '{..args}'), /"--base-path=\/vedette"/);
  assert.match(
    await small.field('daemonset/vedette-agent', '{..args}'),
    /"--label=region=eu","--programs=off","--run-checks","--services=off"/,
  );
  assert.equal(
    await small.field('clusterrole/vedette-agent.small', '{.rules[*].resources[*]}'),
    'nodes pods nodes/metrics replicasets jobs',
  );
});

test('with existing secrets, the job only reads them, and makes the tokens', async () => {
  const other = releaseIn('other');
  await cluster.kubectl('create', 'namespace', 'other');
  for (const role of ['broker', 'dashboard']) {
    const [metadata, stringData] = [{ name: `my-${role}`, namespace: 'other' }, await main.secret(`vedette-${role}`)];
    await cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  }
  await other.deploy({ existingSecrets: { broker: 'my-broker', dashboard: 'my-dashboard' } });
  await other.runSetup();
  assert.deepEqual(await other.secretsOf('statefulset/vedette-broker'), ['my-broker']);
  assert.deepEqual(await other.secretsOf('deployment/vedette-dashboard'), ['my-dashboard']);
  assert.match(await runWith(await other.secret('vedette-admin'), 'cluster', 'status'), /leader b1/);
  assert.ok(!(await other.may('vedette-setup', 'patch', 'secrets/my-broker')));
  await assert.rejects(other.secret('vedette-authority'), /not found/);
});

test('the longest name of a release gives valid names', async () => {
  await cluster.helm('install', `1.${'a'.repeat(51)}`, CHART, '-n', 'default', '--no-hooks');
  const pods = () => cluster.kubectl('-n', 'default', 'get', 'pods', '-o', 'name');
  await until('the last broker has its pod', async () => (await pods()).includes('-broker-2'), WAIT_MS);
});

test('a wrong value is refused with its name', async () => {
  const wrong: [object, RegExp][] = [
    [{ broker: { replicas: 2 } }, /broker.replicas/],
    [{ broker: { replica: 3 } }, /replica'? (?:is )?not allowed/],
    [{ broker: { storage: { size: '10GB' } } }, /broker.storage.size/],
    [{ image: { tag: 1.1 } }, /image.tag.*string/],
    [{ ingress: { path: 'vedette' } }, /ingress.path/],
    [{ ingress: { enabled: true } }, /ingress.enabled needs ingress.host/],
    [{ scrape: { configs: [{ name: 'shop' }] } }, /job_name/],
    [{ existingSecrets: { broker: 'mine' } }, /give both, or none/],
    [{ agent: { flags: { intervall: '5s' } } }, /agent.flags.intervall is no flag.* interval,/],
    [{ broker: { flags: { retension: '5d' } } }, /broker.flags.retension is no flag/],
    [{ scrape: { secretNamespaces: ['default'] } }, /scrape.secretNamespaces has default, where the release keeps/],
    [{ prometheusRules: { namespaces: ['*'] } }, /prometheusRules.namespaces/],
    [{ scrape: { interval: '0s' } }, /scrape.interval/],
    [{ scrape: { configs: [{ job_name: 'kubernetes-pods' }] } }, /set scrape.annotatedPods to false/],
    [{ scrape: { configs: [{ job_name: 'a' }, { job_name: 'a' }] } }, /two jobs named a/],
    [{ scrape: { configs: [{ job_name: 'a', kubernetes_sd_configs: [{ role: 'pods' }] }] } }, /the role pods/],
  ];
  for (const [values, message] of wrong)
    await assert.rejects(cluster.helm('template', CHART, '-f', valuesFile(values)), message);
});

test.run();
