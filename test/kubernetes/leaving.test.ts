// level: slow
// needs: kubernetes
// watchdog: 400s
// Real agents with the usual jobs for Kubernetes and with --kubernetes-node, a real broker, and a real API server. The kubelet and the pod are
// servers of this test.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import { startCluster } from '../support/cluster-process.ts';
import { startKubernetes } from '../support/kubernetes.ts';
import { issue } from '../support/probe-servers.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

const WAIT_MS = 90_000;
const directory = tempDirectory('leaving');
const [kubernetes, cluster] = await Promise.all([
  startKubernetes(),
  startCluster(['--brokers', '1', '--shards', '1', '--programs', 'off']),
]);
process.env['KUBECONFIG'] = kubernetes.kubeconfig;

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** cAdvisor gives its samples their own times. */
const sampledMs = 1_000 * Math.floor(Date.now() / 1_000);
const { cert, key } = await issue('kubelet', { days: 1 });
const kubeletPort = await portOf(
  createSecureServer({ cert, key }, ({ url, headers }, response) => {
    response.statusCode = headers.authorization === 'Bearer for-kubelets' ? 200 : 401;
    response.end(url === '/metrics/cadvisor' ? `container_threads{pod="web"} 7 ${sampledMs}\n` : 'kubelet_pods 1\n');
  }),
);
const pod = createServer(({ url }, response) => response.end(url === '/stats' ? 'orders_total 3\n' : ''));
const podPort = await portOf(pod);

const ownNode = `scheme: https
    bearer_token_file: token
    tls_config: { insecure_skip_verify: true }
    kubernetes_sd_configs:
      - { role: node, kubeconfig_file: ${kubernetes.kubeconfig}, selectors: [{ role: node, field: "metadata.name=\${NODE_NAME}" }] }
    relabel_configs: [{ action: labelmap, regex: __meta_kubernetes_node_label_(.+) }]`;
writeFileSync(`${directory}/token`, 'for-kubelets\n');
writeFileSync(
  `${directory}/prometheus.yml`,
  String.raw`global: { scrape_interval: 1s }
scrape_configs:
  - job_name: kubelet
    ${ownNode}
  - job_name: cadvisor
    metrics_path: /metrics/cadvisor
    honor_timestamps: true
    ${ownNode}
  - job_name: pods
    honor_labels: true
    kubernetes_sd_configs:
      - { role: pod, kubeconfig_file: ${kubernetes.kubeconfig}, selectors: [{ role: pod, field: "spec.nodeName=${'${NODE_NAME}'}" }] }
    relabel_configs:
      - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: true, action: keep }
      - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__ }
      - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: ([^:]+)(?::\d+)?;(\d+)
        replacement: $1:$2
        target_label: __address__
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
`,
);

const status = {
  addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
  daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
};
const annotations = {
  'prometheus.io/scrape': 'true',
  'prometheus.io/port': `${podPort}`,
  'prometheus.io/path': '/stats',
};
await kubernetes.apply(
  ...['n1', 'n2'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { pool: 'a' } },
    status,
  })),
  {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', annotations } },
    spec: { nodeName: 'n1', containers: ['web', 'logs'].map((name) => ({ name, image: name })) },
  },
);
await kubernetes.kubectl('patch', 'pod', 'web', '--subresource=status', '-p', '{"status":{"podIP":"127.0.0.1"}}');

const agents = ['n1', 'n2'].map((name) => {
  process.env['NODE_NAME'] = name;
  return startVedette(
    ...['agent', '--brokers', cluster.brokers[0] ?? '', '--data', `${directory}/${name}`, '--host-id', name],
    ...['--kubernetes-node', name, '--scrape-config', `${directory}/prometheus.yml`, '--programs', 'off'],
  );
});

async function answers(query: string, value: number): Promise<void> {
  const path = `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`;
  type Answer = { data?: { result: { value: [number, string] }[] } };
  const ask = async () => ((await cluster.json(path)) as Answer).data?.result[0]?.value[1] === String(value);
  await until(`${query} is ${value}`, ask, WAIT_MS);
}

const host = async (name: string) =>
  (await cluster.json(`/api/v1/hosts/${name}`)) as { state?: string; labels?: Record<string, string> };

async function alerts(): Promise<string> {
  const answer = (await cluster.json('/api/v1/alerts')) as {
    alerts: { rule: string; hostId: string; state: string }[];
  };
  return answer.alerts
    .filter(({ rule, state }) => state === 'firing' && /^(?:host-offline|target-down|scrape-config)/.test(rule))
    .map(({ rule, hostId }) => (rule === 'target-down' ? rule : `${rule} ${hostId}`))
    .join();
}

test('each agent scrapes the kubelet, cAdvisor and the annotated pods of its node', async () => {
  await answers('sum(up{job=~"kubelet|cadvisor",instance=~"n1|n2",pool="a"})', 4);
  await answers('timestamp(container_threads{instance="n1"})', sampledMs / 1_000);
  await answers('sum(orders_total{namespace="default",pod="web"})', 3);
});

test('the alert of a failing pod ends when the pod is deleted', async () => {
  pod.close().closeAllConnections();
  await until('target-down fires', async () => (await alerts()) === 'target-down', WAIT_MS);
  await kubernetes.kubectl('delete', 'pod', 'web', '--force');
  await until('it ends', async () => (await alerts()) === '', WAIT_MS);
});

test('of two nodes that are switched off, only the one that was not drained raises host-offline', async () => {
  await kubernetes.kubectl('drain', 'n1');
  await until('n1 is leaving', async () => (await host('n1')).labels?.['k8s.node.leaving'] === 'n1', WAIT_MS);
  assert.match(agents[0]?.output() ?? '', /node n1 is leaving its cluster: it is cordoned and drained/);
  for (const { child } of agents) child.kill('SIGKILL');
  await until('n1 is removed', async () => (await host('n1')).state === 'removed', WAIT_MS);
  await until('an alert fires', async () => (await alerts()) !== '', WAIT_MS);
  assert.equal(await alerts(), 'host-offline n2');
});

test.after(async () => {
  for (const { child } of agents) child.kill('SIGKILL');
  await Promise.all([cluster.stop(), kubernetes.stop()]);
});

test.run();
