// Runs a control plane of Kubernetes on the loopback, without nodes. A test that uses it has the mark `// needs: kubernetes`.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';

const START_MS = 120_000;
/** These programs need little memory, so they may collect garbage less often. */
const GO_ENV = { ...process.env, GOGC: '400' };
/** Each further controller would watch its own kinds of objects. That of the nodes would declare them dead, because no kubelet reports. */
const CONTROLLERS = [
  'daemonset',
  'deployment',
  'disruption',
  'job',
  'replicaset',
  'serviceaccount',
  'serviceaccount-token',
  'statefulset',
];

export interface Kubernetes {
  /** Such as `https://127.0.0.1:20001`. */
  readonly url: string;
  readonly caFile: string;
  /** The token of an admin. */
  readonly token: string;
  /** The path of the admin's kubeconfig. */
  readonly kubeconfig: string;
  /** Resolves with the output. Rejects with the messages of kubectl if it fails. */
  kubectl(...words: string[]): Promise<string>;
  helm(...words: string[]): Promise<string>;
  /** Reads an object without starting a process. Rejects with the answer unless its status is 200. */
  read(path: string): Promise<string>;
  /** Creates or changes objects. */
  apply(...objects: object[]): Promise<string>;
  /** Kills the API server, runs `meanwhile`, and starts it again at the same address. */
  restartApiServer(meanwhile?: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

export interface KubernetesOptions {
  /** Runs kube-controller-manager too, which makes pods for workloads, and default service accounts. */
  readonly controllers?: boolean;
  /** More flags for kube-apiserver. */
  readonly apiServerFlags?: readonly string[];
}

/** The path of a program that scripts/kubernetes-programs.mjs provides, such as `helm`. */
export function kubernetesProgram(name: string): string {
  return resolve(process.env['VEDETTE_KUBERNETES'] ?? '.cache/kubernetes', 'bin', name);
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

async function kill(child: ChildProcess): Promise<void> {
  if (running.has(child) && child.kill('SIGKILL')) await once(child, 'exit');
}

async function startServer(name: string, flags: readonly string[], isReady: () => Promise<boolean>) {
  const child = spawn(kubernetesProgram(name), flags, { env: GO_ENV, stdio: ['ignore', 'ignore', 'pipe'] });
  running.add(child);
  child.on('exit', () => running.delete(child));
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log = (log + chunk.toString('utf8')).slice(-4_000)));
  await once(child, 'spawn');
  const hasStarted = () => {
    if (!running.has(child)) throw new Error(`${name} has ended:\n${log}`);
    return isReady().catch(() => false);
  };
  await until(`${name} is ready`, hasStarted, START_MS);
  return child;
}

/** One key serves TLS and signs the tokens of service accounts. Its certificate is its own authority. */
function writeCredentials(directory: string, url: string) {
  const [caFile, keyFile] = [join(directory, 'ca.crt'), join(directory, 'server.key')];
  const [tokenFile, kubeconfig] = [join(directory, 'tokens.csv'), join(directory, 'kubeconfig')];
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kubernetes -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...request.split(' '), '-keyout', keyFile, '-out', caFile], { stdio: 'ignore' });
  const token = randomBytes(16).toString('hex');
  writeFileSync(tokenFile, `${token},admin,admin,system:masters\n`);
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server: url, 'certificate-authority': caFile } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  };
  writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  return { caFile, keyFile, tokenFile, kubeconfig, token };
}

async function readAt(url: string, caFile: string, token: string): Promise<string> {
  const request = get(url, { ca: readFileSync(caFile), headers: { authorization: `Bearer ${token}` }, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${url}: ${response.statusCode} ${body}`);
  return body;
}

export async function startKubernetes(options: KubernetesOptions = {}): Promise<Kubernetes> {
  const directory = tempDirectory('kubernetes');
  const base = await freePortBase(3);
  const url = `https://127.0.0.1:${base + 1}`;
  const [etcdUrl, peerUrl] = [`http://127.0.0.1:${base + 2}`, `http://127.0.0.1:${base + 3}`];
  const { caFile, keyFile, tokenFile, kubeconfig, token } = writeCredentials(directory, url);

  const env = { ...GO_ENV, HOME: directory, KUBECONFIG: kubeconfig };
  const run = (name: string, words: readonly string[], input = '') =>
    new Promise<string>((done, fail) => {
      const child = execFile(kubernetesProgram(name), words, { env, maxBuffer: 2 ** 28 }, (error, stdout, stderr) =>
        error === null ? done(stdout) : fail(new Error(`${name} ${words.join(' ')}: ${stderr}${stdout}`)),
      );
      // The program may end without reading its input.
      child.stdin?.on('error', () => {}).end(input);
    });
  const read = (path: string) => readAt(url + path, caFile, token);
  const answers = (path: string) => () => read(path).then(() => true);

  const etcdFlags = [
    `--data-dir=${join(directory, 'etcd')}`,
    '--unsafe-no-fsync',
    `--listen-client-urls=${etcdUrl}`,
    `--advertise-client-urls=${etcdUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
  ];
  const apiServerFlags = [
    `--etcd-servers=${etcdUrl}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${base + 1}`,
    // An endpoint must not be a loopback address, so the API server does not publish its own.
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--tls-cert-file=${caFile}`,
    `--tls-private-key-file=${keyFile}`,
    `--token-auth-file=${tokenFile}`,
    '--authorization-mode=RBAC',
    '--allow-privileged',
    '--service-cluster-ip-range=10.96.0.0/16',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${keyFile}`,
    `--service-account-signing-key-file=${keyFile}`,
    // Without the controllers, namespaces have no default service account, which this plugin demands for a pod.
    ...(options.controllers === true ? [] : ['--disable-admission-plugins=ServiceAccount']),
    ...(options.apiServerFlags ?? []),
  ];
  const controllerFlags = [
    `--kubeconfig=${kubeconfig}`,
    '--secure-port=0',
    '--leader-elect=false',
    `--root-ca-file=${caFile}`,
    `--service-account-private-key-file=${keyFile}`,
    `--flex-volume-plugin-dir=${join(directory, 'flex')}`,
    `--controllers=${CONTROLLERS.map((name) => `${name}-controller`).join()}`,
  ];

  const others = [await startServer('etcd', etcdFlags, async () => (await fetch(`${etcdUrl}/health`)).ok)];
  const startApiServer = () => startServer('kube-apiserver', apiServerFlags, answers('/readyz'));
  let apiServer = await startApiServer();
  if (options.controllers === true) {
    const hasAccount = answers('/api/v1/namespaces/default/serviceaccounts/default');
    others.push(await startServer('kube-controller-manager', controllerFlags, hasAccount));
  }
  return {
    url,
    caFile,
    token,
    kubeconfig,
    kubectl: (...words) => run('kubectl', words),
    helm: (...words) => run('helm', words),
    read,
    apply: (...items) =>
      run('kubectl', ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
    async restartApiServer(meanwhile) {
      await kill(apiServer);
      await meanwhile?.();
      apiServer = await startApiServer();
    },
    async stop() {
      await Promise.all([apiServer, ...others].map(kill));
    },
  };
}
