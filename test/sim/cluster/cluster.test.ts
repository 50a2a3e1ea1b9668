// level: slow
// watchdog: 120s
// Complete brokers on virtual time: what they know about leaders, links and members, which brokers they refuse, and how they stop and fail.
import { strict as assert } from 'node:assert';
import { ReplaySubject, Subject } from 'rxjs';
import { test } from 'uvu';
import { NO_FIGURES } from '../../../src/actors/base/api/metrics-text.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { prometheusText } from '../../../src/actors/broker/broker-metrics.ts';
import type { ClusterStatus } from '../../../src/actors/base/api/admin-service.ts';
import { brokerRoutes } from '../../../src/actors/broker/broker-routes.ts';
import { isReply } from '../../../src/actors/base/api/http-route.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { CALL } from '../../support/calls.ts';

const LIST = vedette.v1.ListBrokersRequest.create();
const id = (number: number) => `broker-${number}` as BrokerId;
const statusAt = (cluster: World, broker: BrokerId) => cluster.broker(broker).view.status();
const ready = (cluster: World, brokers = cluster.ids) =>
  brokers.every((broker) => cluster.isRunning(broker) && cluster.broker(broker).health().ready);

async function started(brokers: number, shards: number, seed: number, replicas = 3): Promise<World> {
  const cluster = createWorld({ brokers, shards, replicas, seed });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => ready(cluster));
  return cluster;
}

/** The error that a promise rejects with, in virtual time. */
async function refusalOf(cluster: World, promise: Promise<unknown>): Promise<VedetteError> {
  let refusal: VedetteError | null = null;
  let answered = false;
  promise.then(
    () => {
      answered = true;
    },
    (error: VedetteError) => {
      refusal = error;
    },
  );
  await cluster.until('it is refused', () => refusal !== null || answered);
  assert.ok(refusal !== null, 'it was answered');
  return refusal;
}

test('links stay up in an idle cluster', async () => {
  const cluster = await started(5, 1, 1, 1);
  await cluster.advance(30_000);
  for (const broker of cluster.ids)
    assert.deepEqual(
      statusAt(cluster, broker).brokers.map(({ state }) => state),
      ['up', 'up', 'up', 'up', 'up'],
      broker,
    );
});

test('every broker knows all shard leaders, and learns of new ones within an election', async () => {
  const cluster = await started(5, 16, 2);
  const complete = (brokers: readonly BrokerId[], without?: BrokerId) =>
    brokers.every((broker) =>
      statusAt(cluster, broker).shards.every(
        ({ leader, state }) => leader !== null && leader !== without && state === 'active',
      ),
    );
  await cluster.until('all leaders are known to all', () => complete(cluster.ids), 1_000);
  const leaderLists = cluster.ids.map((broker) =>
    JSON.stringify(statusAt(cluster, broker).shards.map(({ leader }) => leader)),
  );
  assert.equal(new Set(leaderLists).size, 1, 'all agree');

  const { leader } = statusAt(cluster, id(1));
  assert.ok(leader !== null);
  const rest = cluster.ids.filter((broker) => broker !== leader);
  cluster.crash(leader as BrokerId);
  // A broken connection starts an election at once. Otherwise it would start after at least 250 ms of silence.
  await cluster.until('all leaders are others', () => complete(rest, leader as BrokerId), 150);
  for (const broker of rest) assert.notEqual(statusAt(cluster, broker).leader, leader);

  cluster.start(leader as BrokerId);
  await cluster.until('it is back', () => ready(cluster));
  await cluster.until('it was told by those it met', () => complete(cluster.ids), 100);
  const [shard] = statusAt(cluster, id(1)).shards;
  const outside = cluster.ids.find((broker) => !shard?.replicas.includes(broker));
  assert.ok(shard !== undefined && outside !== undefined);
  const other = shard.replicas.find((replica) => replica !== shard.leader);
  for (const replica of [shard.leader, other]) cluster.crash(replica as BrokerId);
  await cluster.until(
    'a shard without a quorum has no leader, also where it has no replica',
    () => statusAt(cluster, outside).shards[0]?.state === 'leaderless',
    1_500,
  );
});

test('a broker without a replica finds the new leader of a shard at once', async () => {
  const cluster = await started(5, 4, 3, 3);
  const [shard] = statusAt(cluster, id(1)).shards;
  assert.ok(shard !== undefined && shard.leader !== null);
  const outside = cluster.ids.find((broker) => !shard.replicas.includes(broker));
  assert.ok(outside !== undefined);
  const { service } = cluster.broker(outside);
  const host = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'].find((name) => shardOfHost(cluster, name) === 0);
  assert.ok(host !== undefined);
  cluster.crash(shard.leader as BrokerId);
  await cluster.advance(300);
  // Nobody has reported this host, and only the leader of its shard can say that it does not exist.
  const began = cluster.clock.monotonic();
  const request = vedette.v1.MetricsRequest.decode(vedette.v1.MetricsRequest.encode({ hostId: host }).finish());
  const refusal = await refusalOf(cluster, service.getMetrics(request, CALL));
  assert.equal(refusal.code, 'NOT_FOUND');
  assert.ok(cluster.clock.monotonic() - began <= 200, `asked for ${cluster.clock.monotonic() - began} ms`);
});

function shardOfHost(cluster: World, host: string): number {
  const count = statusAt(cluster, id(1)).shards.length;
  return shardOf(host as HostId, count);
}

/** Opens an agent's session with one host. */
function session(cluster: World, broker: BrokerId, host: string) {
  const requests = new Subject<vedette.v1.ReportRequest>();
  let acked = 0;
  let sequence = 0;
  const responses = {
    send(response: vedette.v1.IReportResponse) {
      acked = Math.max(acked, response.ackedSequence ?? 0);
      return true;
    },
    drained: new Subject<void>(),
    closed: new ReplaySubject<void>(1),
    close() {},
  };
  cluster.broker(broker).service.reportMetrics({ requests, responses, pause() {}, resume() {} }, CALL);
  const say = (request: vedette.v1.IReportRequest) =>
    requests.next(vedette.v1.ReportRequest.decode(vedette.v1.ReportRequest.encode(request).finish()));
  say({ hello: { agentId: 'agent', hostId: host } });
  return {
    /** True if all reported rows are acknowledged. */
    isAcked: () => acked === sequence,
    beat: () => say({ heartbeat: { sentAtMs: cluster.clock.now(), hostIds: [] } }),
    report() {
      const column = { metric: 'm', unit: '1', kind: vedette.v1.MetricKind.GAUGE, values: [1] };
      const row = { hostId: host, timestampsMs: [cluster.clock.now()], columns: [column] };
      say({ batch: { sequence: ++sequence, frames: [row] } });
    },
  };
}

test('rows on their way to a leader that dies are sent to the next one at once, without waiting for a timeout', async () => {
  const cluster = await started(5, 4, 11, 3);
  await cluster.advance(100);
  const [shard] = statusAt(cluster, id(1)).shards;
  assert.ok(shard !== undefined && shard.leader !== null);
  const outside = cluster.ids.find((broker) => !shard.replicas.includes(broker));
  const host = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'].find((name) => shardOfHost(cluster, name) === 0);
  assert.ok(outside !== undefined && host !== undefined);
  const agent = session(cluster, outside, host);
  agent.report();
  await cluster.advance(0);
  assert.ok(!agent.isAcked());
  cluster.crash(shard.leader as BrokerId);
  await cluster.until('it is acknowledged', agent.isAcked, 500);
});

test("without a link to a shard's leader, a broker forwards rows and heartbeats through another one", async () => {
  const cluster = await started(3, 4, 12);
  const [shard] = statusAt(cluster, id(1)).shards;
  const leader = shard?.leader as BrokerId;
  const [cut, third] = cluster.ids.filter((broker) => broker !== leader) as [BrokerId, BrokerId];
  const host = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'].find((name) => shardOfHost(cluster, name) === 0) ?? '';
  const agent = session(cluster, cut, host);
  agent.report();
  await cluster.until('its first row is acknowledged', agent.isAcked, 500);
  cluster.cut(cut, leader);
  for (let second = 0; second < 30; second++) {
    agent.report();
    if (second % 5 === 0) agent.beat();
    await cluster.until(`row ${second} is acknowledged`, agent.isAcked, second === 0 ? 1_500 : 900);
    await cluster.advance(1_000);
  }
  const list = cluster.client(`mem-${third}:1`).listHosts({});
  let states: unknown[] = [];
  list.then(({ hosts }) => {
    states = hosts.map(({ state, shard: of }) => [state, of]);
  }, assert.ifError);
  await cluster.until('the hosts are listed', () => states.length > 0);
  assert.deepEqual(states, [['online', 0]]);
  assert.equal(
    statusAt(cluster, third).shards[0]?.leader,
    leader,
    'the broker without the link does not cause an election',
  );
  cluster.heal(cut, leader);
  await cluster.until('it is whole again', () => ready(cluster));
});

test('the HTTP address of a broker is known while it is down, also after others have restarted', async () => {
  const cluster = await started(3, 2, 4);
  await cluster.until('all have presented themselves', () =>
    statusAt(cluster, id(1)).brokers.every(({ http }) => http !== ''),
  );
  await cluster.advance(500);
  cluster.crash(id(3));
  cluster.crash(id(1));
  cluster.start(id(1));
  await cluster.until('two are ready', () => ready(cluster, [id(1), id(2)]));
  const third = statusAt(cluster, id(1)).brokers.find((broker) => broker.id === id(3));
  assert.equal(third?.http, 'http-broker-3:1');
  assert.notEqual(third?.state, 'up');
});

test('a new broker with an id that is in use is refused', async () => {
  const cluster = await started(4, 4, 6);
  cluster.crash(id(4));
  // Somebody starts a second broker-2 on the machine of broker-4, with a new directory.
  cluster.start(id(4), { as: id(2), fresh: true });
  await cluster.until('it gives up', () => cluster.failures.length > 0, 5_000);
  assert.match(cluster.failures[0]?.message ?? '', /two brokers have the id broker-2/);
  await cluster.advance(2_000);
  assert.equal(cluster.failures.length, 1);
  assert.ok(ready(cluster, [id(1), id(2), id(3)]));
});

test('after a failed sync a broker accepts nothing more, and the others take over', async () => {
  const cluster = await started(3, 4, 7);
  const leader = statusAt(cluster, id(1)).leader as BrokerId;
  const rest = cluster.ids.filter((broker) => broker !== leader);
  const broken = cluster.broker(leader);
  cluster.disk(leader).faults.failSyncs = true;
  // The failure shows only at the next write: the terms of the elections after the restarts.
  for (const other of rest) cluster.crash(other);
  for (const other of rest) cluster.start(other);
  await cluster.until('it fails', () => cluster.failures.length > 0);
  const refusal = await refusalOf(cluster, broken.service.listBrokers(LIST, CALL));
  assert.equal(refusal.code, 'UNAVAILABLE');
  assert.match(refusal.message, /has failed/);
  assert.equal(broken.health().ready, false);
  assert.deepEqual(
    cluster
      .inspector(leader)
      .machines({ kind: 'broker' })
      .map(({ state }) => state),
    ['failed'],
  );
  await cluster.until('the others continue', () => ready(cluster, rest));
  let stopped = 0;
  broken.stop(() => stopped++);
  await cluster.advance(10);
  assert.equal(stopped, 1, 'a failed broker stops at once');
});

test('a stopped broker refuses calls, ends its streams and reports when its log is closed; stop() can be called again', async () => {
  const cluster = await started(3, 4, 8);
  const broker = cluster.broker(id(2));
  const streams: string[] = [];
  const subscribe = (name: string) =>
    broker.service.subscribe(
      new vedette.v1.SubscribeRequest(),
      {
        send: () => true,
        drained: new Subject<void>(),
        closed: new ReplaySubject<void>(1),
        close: (error) => streams.push(`${name}: ${error?.code}`),
      },
      CALL,
    );
  const report = (name: string) =>
    broker.service.reportMetrics(
      {
        requests: new Subject<vedette.v1.ReportRequest>(),
        responses: {
          send: () => true,
          drained: new Subject<void>(),
          closed: new ReplaySubject<void>(1),
          close: (error) => streams.push(`${name}: ${error?.code}`),
        },
        pause() {},
        resume() {},
      },
      CALL,
    );
  subscribe('open subscription');
  report('open session');
  await cluster.advance(10);
  let stops = 0;
  broker.stop(() => stops++);
  broker.stop(() => stops++);
  subscribe('late subscription');
  report('late session');
  assert.deepEqual(streams.toSorted(), ['late session: UNAVAILABLE', 'late subscription: UNAVAILABLE']);
  await cluster.until('it has stopped', () => stops === 2);
  assert.deepEqual(streams.slice(2).toSorted(), ['open session: UNAVAILABLE', 'open subscription: UNAVAILABLE']);
  broker.stop(() => stops++);
  await cluster.until('a third call is answered, too', () => stops === 3);
  assert.equal((await refusalOf(cluster, broker.service.listBrokers(LIST, CALL))).code, 'UNAVAILABLE');
  assert.ok(
    statusAt(cluster, id(1)).shards.every(({ leader }) => leader !== null && leader !== id(2)),
    'the others lead all shards by then',
  );
});

test('a single broker is not ready and says why; it becomes ready with a quorum', async () => {
  const cluster = createWorld({ brokers: 3, shards: 4, replicas: 3, seed: 9 });
  cluster.start(id(1));
  await cluster.advance(3_000);
  assert.deepEqual(cluster.broker(id(1)).health(), {
    ready: false,
    reasons: [
      'the cluster is not founded yet',
      'the control group has no leader, because 2 of 3 brokers do not answer (broker-2, broker-3)',
      'no leader for 4 of 4 shards (shard-0, shard-1, shard-2 and 1 more)',
      'waiting for the other founders',
    ],
    storage: { kind: 'embedded', state: 'ready', reason: '' },
  });
  const readiness: boolean[] = [];
  cluster.broker(id(1)).ready.subscribe((isReady) => void readiness.push(isReady));
  cluster.start(id(2));
  await cluster.until('two of three are enough', () => ready(cluster, [id(1), id(2)]));
  await cluster.advance(200);
  assert.deepEqual(readiness, [false, true]);
  cluster.crash(id(2));
  await cluster.until('it is not ready without a quorum, and that was told', () => readiness.length === 3);
  assert.equal(cluster.broker(id(1)).health().ready, false);
  cluster.start(id(2));
  await cluster.until('and is again', () => readiness.length === 4);
  assert.deepEqual(readiness, [false, true, false, true], 'both changes are reported');
});

test('the error for an invalid setting names it', () => {
  const start = (members: Record<string, string>, shards: number, replicas: number) => () => {
    const cluster = createWorld({ brokers: Object.keys(members).length, shards, replicas, seed: 1 });
    cluster.start(id(1));
  };
  const many = Object.fromEntries(Array.from({ length: 8 }, (_, at) => [`broker-${at + 1}`, 'x']));
  assert.throws(start(many, 4, 3), /--peers names 8 brokers; a cluster can start with at most 7/);
  assert.throws(start({ a: '' }, 12, 3), /--shards .*power of two/);
  assert.throws(start({ a: '' }, 4, 0), /--replicas must be at least 1/);
});

test('the HTTP API of the cluster has the documented fields', async () => {
  const cluster = await started(3, 4, 10);
  const broker = cluster.broker(id(1));
  const metrics = () => prometheusText(broker, { ...NO_FIGURES, diskFreeBytes: 1 });
  const routes = brokerRoutes(broker, cluster.clock, cluster.inspector(id(1)), metrics);
  const get = (path: string, params: Record<string, string> = {}, query = '') => {
    const route = routes.find((candidate) => candidate.path === path && candidate.method === 'GET');
    assert.ok(route !== undefined, path);
    return route.handle({ params, query: new URLSearchParams(query), headers: {}, body: undefined });
  };
  const status = get('/api/v1/cluster/status') as ClusterStatus;
  assert.deepEqual(Object.keys(status).toSorted(), [
    'brokers',
    'clusterId',
    'events',
    'formats',
    'leader',
    'ringVersion',
    'shards',
    'storage',
    'term',
  ]);
  assert.deepEqual(Object.keys(status.brokers[0] ?? {}).toSorted(), [
    'grpc',
    'http',
    'id',
    'membership',
    'role',
    'state',
    'storageUncertain',
    'zone',
  ]);
  assert.deepEqual(status.brokers.map(({ role }) => role).toSorted(), ['follower', 'follower', 'leader']);
  assert.deepEqual(status.storage, { kind: 'embedded', state: 'ready', reason: '' });
  assert.equal(status.ringVersion, 1);
  const { nodes } = get('/api/v1/cluster/nodes') as { nodes: { id: string; leads: number[]; replicas: number[] }[] };
  assert.deepEqual(nodes.flatMap(({ leads }) => leads).toSorted(), [0, 1, 2, 3]);
  assert.deepEqual(get('/api/v1/cluster/nodes/{id}', { id: 'broker-2' }), nodes[1]);
  assert.throws(() => get('/api/v1/cluster/nodes/{id}', { id: 'broker-9' }), /no broker "broker-9" in this cluster/);
  const ring = get('/api/v1/cluster/ring') as { version: number; shards: { replicas: string[] }[] };
  assert.deepEqual(
    ring.shards.map(({ replicas }) => replicas.toSorted()),
    Array.from({ length: 4 }, () => cluster.ids),
  );
  assert.equal((get('/api/v1/cluster/metrics') as { groups: number }).groups, 5);
  assert.deepEqual(get('/api/v1/cluster/health'), {
    ready: true,
    reasons: [],
    storage: { kind: 'embedded', state: 'ready', reason: '' },
  });
  assert.deepEqual(get('/healthz'), { status: 'alive' });

  const { machines } = (await get('/api/v1/machines', {}, 'kind=peer&state=up')) as {
    machines: { id: string; state: string }[];
  };
  assert.deepEqual(
    machines.map((machine) => [machine.id, machine.state]),
    [
      ['broker-1/peer/broker-2', 'up'],
      ['broker-1/peer/broker-3', 'up'],
    ],
  );
  const controlMachine = (await get('/api/v1/machines/{id}', { id: 'broker-1/raft/control' })) as {
    kind: string;
    definition: unknown;
  };
  assert.equal(controlMachine.kind, 'raft');
  assert.ok(controlMachine.definition !== undefined);
  await assert.rejects(
    async () => get('/api/v1/machines/{id}', { id: 'broker-1/raft/shard-9' }),
    /no running statechart/,
  );

  const asked = get('/readyz');
  await cluster.advance(500);
  const readyz = await asked;
  assert.ok(isReply(readyz) && readyz.status === 200);
  const text = get('/metrics');
  assert.ok(isReply(text) && typeof text.body === 'string');
  assert.match(text.body, /^vedette_raft_groups 5$/m);
  assert.match(text.body, /^vedette_peers_up 2$/m);
  assert.match(text.body, /^vedette_raft_term\{group="control"\} \d+$/m);
  for (const other of [id(2), id(3)]) cluster.crash(other);
  await cluster.advance(2_000);
  const unready = await get('/readyz');
  assert.ok(isReply(unready));
  assert.equal(unready.status, 503);
  assert.match(JSON.stringify(unready.body), /the control group has no leader/);
});

test('/readyz of a restarted broker answers 200 only when it has the entries that it missed', async () => {
  const cluster = await started(3, 1, 11);
  const http = statusAt(cluster, id(1)).brokers.find((broker) => broker.id === id(3))?.http ?? '';
  const appliedAt = (broker: BrokerId) =>
    cluster.broker(broker).groups.find((group) => group.id === 'shard-0')?.status.applied ?? 0;
  await cluster.advance(2_000);
  cluster.crash(id(3));
  await cluster.advance(2_000);
  // The entries must not fit into one message.
  const samples = Array.from({ length: 20_000 }, (_, at) => ({
    timestamp: cluster.clock.now() - 20_000 + at,
    value: Math.sin(at),
  }));
  for (const value of ['a', 'b', 'c', 'd', 'e']) {
    const timeseries = [{ labels: [{ name: '__name__', value }], samples }];
    const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
    const written = cluster.broker(id(1)).service.write({ body }, { forwarded: false, remoteAddress: '' });
    await cluster.advance(500);
    assert.equal((await written).stored, samples.length);
  }
  const missed = appliedAt(id(1));

  cluster.links.inject('*', cluster.addresses[2] ?? '', { bandwidth: 4_000_000 });
  cluster.start(id(3));
  await cluster.until('it believes that it has caught up', () => ready(cluster));
  assert.ok(appliedAt(id(3)) < missed, 'it is still behind');
  const answer = cluster.fetchJson(http, '/readyz').then(({ status }) => [status, appliedAt(id(3)) >= missed]);
  await cluster.advance(5_000);
  assert.deepEqual(await answer, [200, true]);
});

test.run();
