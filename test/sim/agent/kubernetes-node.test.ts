// level: slow
// Agents with --kubernetes-node, an API server in memory, and whole brokers, on virtual time.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { watchOwnNode } from '../../../src/actors/agent/watch/kubernetes/own-node.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { door, firing, write } from '../../support/exporters.ts';
import { accountFiles, createMockApiServer, POD_ENVIRONMENT } from '../../support/mock-api-server.ts';
import { listHosts, startAgent, started } from '../../support/scenes.ts';

const node = (name: string, spec = {}, metadata = {}) => ({ metadata: { name, ...metadata }, spec });
const pod = (nodeName: string, name: string, metadata = {}, phase = 'Running') => ({
  ...{ metadata: { name: `${name}-${nodeName}`, namespace: 'shop', ...metadata }, spec: { nodeName } },
  status: { phase },
});
const CORDONED = { unschedulable: true };
const tainted = (key: string) => ({ taints: [{ key, effect: 'NoSchedule' }] });

function scene(cluster: World) {
  const server = createMockApiServer(cluster.clock);
  const warnings: string[] = [];
  const ports = {
    ...{ clock: cluster.clock, fetchPage: server.fetchPage, environment: POD_ENVIRONMENT },
    ...{ files: memoryConfigFiles(accountFiles()), say() {}, warn: (text: string) => void warnings.push(text) },
  };
  let seed = 0;
  const start = (name: string) =>
    startAgent(cluster, name, ++seed, 1_000, { changingLabels: watchOwnNode(name, ports) }).agent;
  return { server, warnings, start };
}

const states = async (cluster: World) =>
  Object.fromEntries((await listHosts(cluster)).map(({ hostId, state }) => [hostId, state]));
const everFired = (cluster: World) =>
  [
    ...new Set(
      cluster
        .broker(door(cluster, 0))
        .alerts.list()
        .alerts.map(({ rule, hostId }) => `${rule} ${hostId}`),
    ),
  ].sort();

test('nodes that leave on purpose are removed without an alert, and those that die raise host-offline', async () => {
  const cluster = await started(1, 1, 1);
  const { server, warnings, start } = scene(cluster);
  const leaving = ['autoscaler', 'deleted', 'deleting', 'drained', 'karpenter'];
  const dying = ['candidate', 'cordoned', 'dead', 'misnamed', 'uncordoned'];
  for (const name of [...leaving, ...dying].filter((one) => one !== 'misnamed')) {
    server.put('nodes', node(name));
    server.put('pods', pod(name, 'web'));
    server.put('pods', pod(name, 'agent', { ownerReferences: [{ kind: 'DaemonSet', controller: true }] }));
    server.put('pods', pod(name, 'proxy', { annotations: { 'kubernetes.io/config.mirror': '1' } }));
    server.put('pods', pod(name, 'dump', {}, 'Succeeded'));
  }
  const agents = [...leaving, ...dying].map(start);
  await cluster.advance(3_000);
  assert.deepEqual(warnings, ['--kubernetes-node: the cluster has no node misnamed']);

  server.put('nodes', node('autoscaler', tainted('ToBeDeletedByClusterAutoscaler')));
  server.put('nodes', node('candidate', tainted('DeletionCandidateOfClusterAutoscaler')));
  server.put('nodes', node('karpenter', tainted('karpenter.sh/disrupted')));
  server.put('nodes', node('deleting', {}, { deletionTimestamp: '2026-01-01T00:00:00Z' }));
  server.remove('nodes', node('deleted'));
  for (const name of ['cordoned', 'drained', 'uncordoned']) server.put('nodes', node(name, CORDONED));
  for (const name of ['dead', 'drained', 'uncordoned']) server.remove('pods', pod(name, 'web'));
  await cluster.advance(2_000);
  server.put('nodes', node('uncordoned'));
  await cluster.advance(2_000);
  server.isDown = true;
  await cluster.advance(5_000);
  assert.deepEqual(new Set(Object.values(await states(cluster))), new Set(['online']));

  for (const agent of agents) agent.stop();
  await cluster.advance(60_000);
  const expected = [...leaving.map((name) => [name, 'removed']), ...dying.map((name) => [name, 'offline'])];
  assert.deepEqual(await states(cluster), Object.fromEntries(expected));
  assert.deepEqual(
    everFired(cluster),
    dying.map((name) => `host-offline ${name}`),
  );

  server.isDown = false;
  server.put('nodes', node('drained'));
  const returned = start('drained');
  await cluster.advance(12_000);
  assert.equal((await states(cluster))['drained'], 'online');
  returned.stop();
  await cluster.advance(60_000);
  assert.ok(firing(cluster).includes('host-offline drained'));
});

test('the failing and then silent jobs of a node that leaves raise nothing, unlike those of other nodes', async () => {
  const cluster = await started(2, 1, 1);
  const { server, start } = scene(cluster);
  server.put('nodes', node('n1', tainted('karpenter.sh/disrupted')));
  const agent = start('n1');
  async function scrape(up: number): Promise<void> {
    const now = Math.floor(cluster.clock.now());
    await write(cluster, 'n1', now, [['up', up]], 0, 'kubelet');
    await write(cluster, '10.0.1.1:80', now, [['up{node=n1}', up]], 0, 'logs');
    await write(cluster, '10.0.2.1:80', now, [['up{node=n2}', up]], 0, 'web');
    await cluster.advance(15_000);
  }
  for (const up of [1, 1, 1, 0, 0]) await scrape(up);
  agent.stop();
  for (const up of [0, 0, 0, 0]) await scrape(up);
  await cluster.advance(8 * 60_000);
  assert.equal((await states(cluster))['n1'], 'removed');
  const { alerts } = cluster.broker(door(cluster, 0)).alerts.list();
  assert.deepEqual(alerts.map(({ text }) => text).sort(), [
    'A scrape of 10.0.2.1:80 fails (job web)',
    'No samples arrive from the job web',
  ]);
});

test.run();
