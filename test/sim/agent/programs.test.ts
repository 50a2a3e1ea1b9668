// level: full
// Hosts whose list of programs changes with every row, as a cluster sees them.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { Collector } from '../../../src/actors/agent/collector.ts';
import { addPrograms } from '../../../src/actors/agent/host-readings.ts';
import { createSampleBuilder } from '../../../src/actors/agent/sample-builder.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { programRoutes } from '../../../src/actors/query/queries/program-routes.ts';
import { programLines } from '../../../src/cli/ask/top-programs.ts';
import { changeSentence } from '../../../src/core/features/explain/sentences.ts';
import { OTHER, PROGRAM_CPU, PROGRAM_MEMORY, programLabels, UNIT_NAME } from '../../../src/core/data/model/program.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit, readRows, startAgent, started, stopSettled } from '../../support/scenes.ts';

const test = suite('programs in a cluster');

/** `java` always uses one core. Each row brings a new job, which uses four cores for two rows. */
function busyHost(): Collector {
  const builder = createSampleBuilder(Number.POSITIVE_INFINITY, () => {});
  let jobs = 0;
  return {
    collect(timestamp) {
      const programs = [
        { labels: programLabels('java', { [UNIT_NAME]: 'shop.service' }), cores: 1, bytes: 1e9 },
        ...[jobs, ++jobs].map((job) => ({ labels: programLabels(`job-${job}`, {}), cores: 4, bytes: 1e6 })),
        { labels: programLabels(OTHER, {}), cores: 9, bytes: 9e9 },
      ];
      addPrograms(builder, { programs, io: [] });
      return builder.finish(timestamp);
    },
  };
}

/** @param read gets the hosts whose programs are read one by one. */
async function rank(cluster: World, query: Record<string, string>, read: string[] = []) {
  const plain = cluster.client(cluster.addresses[0] ?? '');
  const aggregate: typeof plain.aggregate = (request, ...more) => {
    if (request.function === 'sum') read.push(...(request.hostIds ?? []));
    return plain.aggregate(request, ...more);
  };
  const client = { ...plain, aggregate };
  const [route] = programRoutes({ call: (ask) => ask(client, 5_000) }, cluster.clock);
  const answer = Promise.resolve(route?.handle({ params: {}, query: new URLSearchParams(query) } as never));
  return ((await answerOf(cluster, 'the ranking', answer)) as Json<'Programs'>).programs;
}

test('hundreds of lists during an outage cost no row; a program that has left ends, and ranks by the whole range', async () => {
  const cluster = await started(1, 1, 1, { everyBytes: 20_000 });
  const agents = [1_000, 3_000].map(
    (everyMs, at) => startAgent(cluster, `h${at}`, 1, everyMs, { collector: busyHost() }).agent,
  );
  await cluster.advance(3_000);
  for (const id of cluster.ids) cluster.crash(id);
  await cluster.advance(400_000);
  for (const id of cluster.ids) cluster.start(id);
  const [rows = 0] = await stopSettled(cluster, agents);
  assert.ok(rows > 400);
  // The broker starts again from a snapshot.
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('it is ready', allReady(cluster));
  assert.is((await readRows(cluster, 'h0', 0, PROGRAM_CPU)).length, rows);

  const parameters = new URLSearchParams({ query: 'process_cpu_usage{instance="h0"}' }).toString();
  const { body } = await answerOf(
    cluster,
    'PromQL',
    cluster.client(cluster.addresses[0] ?? '').prometheus({ path: 'query', parameters }),
  );
  const { data } = JSON.parse(new TextDecoder().decode(body)) as {
    data: { result: { metric: Record<string, string> }[] };
  };
  const names = data.result.map(({ metric }) => metric['process_executable_name']);
  // A series of an agent ends 15 seconds after its last sample.
  assert.equal(
    ['java', `job-${rows - 5}`, `job-${rows - 20}`].map((name) => names.includes(name)),
    [true, true, false],
  );
  assert.ok(names.length < 20, names.join());

  const java = { name: 'java', unit: 'shop.service', container: '', hostId: 'h0', hosts: 1, value: 1 };
  assert.equal(await rank(cluster, { k: '2' }), [java, { ...java, hostId: 'h1' }]);
  assert.equal(await rank(cluster, { k: '1', total: 'true', by: 'memory' }), [{ ...java, hosts: 2, value: 2e9 }]);
  assert.is((await rank(cluster, { hosts: 'h0' }))[1]?.value, 8 / rows);
});

test('the first programs are those of the whole ranking, but quiet hosts are not read', async () => {
  const cluster = await started(1, 1, 1);
  const times = [3, 2, 1, 0].map((ago) => cluster.clock.now() - 1_000 * ago);
  const series = ['job', OTHER].map(
    (name) => ({ metric: PROGRAM_CPU, labels: programLabels(name, {}), unit: '', kind: 'gauge' }) as const,
  );
  const host = (name: string, job: number[], other = [0, 0, 0, 0]) => hostRows(name, series, times, [...job, ...other]);
  const some = (name: string, length: number, job: number[]) =>
    Array.from({ length }, (_, n) => host(`${name}-${n}`, job));
  const none = Number.NaN;
  await commit(
    cluster,
    ...some('spiky', 20, [8, none, none, none]),
    ...some('steady', 2, [3, 3, 3, 3]),
    ...some('tied', 20, [2, 2, 2, 2]),
    ...some('quiet', 100, [1, 1, 1, 1]),
    host('without-rest', [1, 1, 1, 1], [0, none, none, none]),
  );
  const all = await rank(cluster, { k: '1000' });
  const read: string[] = [];
  assert.equal(await rank(cluster, { k: '25' }, read), all.slice(0, 25));
  assert.equal([all.length, all[0]?.hostId, all.at(-1)?.value], [143, 'steady-0', 1]);
  assert.ok(read.length < 100, `${read.length} hosts were read`);
});

const inPod = (name: string, namespace: string, workload: string) =>
  programLabels(name, {
    'container.name': `${workload}/app`,
    'k8s.namespace.name': namespace,
    'k8s.workload.name': workload,
  });

function node(): Collector {
  const builder = createSampleBuilder(Number.POSITIVE_INFINITY, () => {});
  const programs = [
    { labels: inPod('java', 'shop', 'checkout'), cores: 2, bytes: 1e9 },
    { labels: inPod('envoy', 'shop', 'checkout'), cores: 1, bytes: 1e8 },
    { labels: inPod('java', 'test', 'checkout'), cores: 0.5, bytes: 1e9 },
    { labels: programLabels('kubelet', { [UNIT_NAME]: 'kubelet.service' }), cores: 1.5, bytes: 1e8 },
    { labels: programLabels(OTHER, {}), cores: 1, bytes: 1e9 },
  ];
  return {
    collect(timestamp) {
      addPrograms(builder, { programs, io: [] });
      return builder.finish(timestamp);
    },
  };
}

test('a workload ranks with all its programs on all nodes, apart from its namesake in another namespace', async () => {
  const cluster = await started(1, 1, 1);
  const agents = ['n0', 'n1'].map((id) => startAgent(cluster, id, 1, 1_000, { collector: node() }).agent);
  await cluster.advance(10_000);
  await stopSettled(cluster, agents);
  const programs = await rank(cluster, { workloads: 'true' });
  const answer = { programs, hostsConsidered: 2, complete: true };
  const lines = programLines({ subject: 'workloads', by: 'cpu', period: '5m' }, answer as never, 46, (_, text) => text);
  assert.equal(
    lines.map((line) => line.split(/ {2,}/).slice(0, 4).join('|')),
    [
      'CPU of workloads, avg of 5m|2 hosts',
      '',
      'shop/checkout|java|2 hosts|6.00 cores',
      'test/checkout|java|2 hosts|1.00 cores',
    ],
  );
  const first = async (query: Record<string, string>) => {
    const [{ name, namespace, workload, value } = {} as never] = await rank(cluster, query);
    return [name, namespace, workload, value];
  };
  assert.equal(await first({}), ['java', 'shop', 'checkout', 2]);
  assert.equal(await first({ total: 'true' }), ['java', undefined, undefined, 5]);
});

test('an explanation names the workload of a program', () => {
  const change = {
    metric: PROGRAM_MEMORY,
    labels: inPod('java', 'shop', 'checkout'),
    before: 2 ** 30,
    during: 3 * 2 ** 30,
  };
  assert.is(changeSentence([change as never], false), '`java` in `shop/checkout` uses 2 GiB more memory');
});

test.run();
