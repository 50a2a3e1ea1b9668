// level: full
// `vedette cluster` with a fake broker. With --json it prints the same as the HTTP API, and otherwise a text for people.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { AdminService, ClusterStatus, NodeStatus } from '../../../src/actors/base/api/admin-service.ts';
import type { Broker } from '../../../src/actors/broker/broker.ts';
import { checkConfig, configFrom } from '../../../src/actors/cluster/control/cluster-config.ts';
import { brokerRoutes } from '../../../src/actors/broker/broker-routes.ts';
import { isReply, type Route } from '../../../src/actors/base/api/http-route.ts';
import type { MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { createAdminClient } from '../../../src/actors/transports/grpc/admin-client.ts';
import { adminDefinition } from '../../../src/actors/transports/grpc/grpc-definitions.ts';
import { createGrpcPeers } from '../../../src/actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../../src/actors/transports/grpc/grpc-server.ts';
import { actionOf, clusterCommand } from '../../../src/cli/manage/cluster/cluster.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { invalidArgument } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';

const test = suite('cluster command');
const clock = createRealClock();

/** A broker of a cluster of two. It applies changes. A broker that leaves is gone after three requests for its status. */
function fakeBroker(grpc: string) {
  const node = (id: string, more: Partial<NodeStatus> = {}): NodeStatus => ({
    id,
    state: 'up',
    grpc,
    http: '',
    role: 'follower',
    zone: '',
    membership: 'member',
    storageUncertain: [],
    leads: [],
    replicas: [0],
    ...more,
  });
  const known = new Map(
    [node('b-1', { role: 'leader', leads: [0], zone: 'z' }), node('b-2')].map((one) => [one.id, one]),
  );
  let version = 3;
  let looks = 0;
  const nodes = () => {
    const leaver = [...known.values()].find(({ membership }) => membership === 'leaving');
    if (leaver !== undefined && ++looks > 3) known.delete(leaver.id);
    return [...known.values()];
  };
  const status = (): ClusterStatus => ({
    clusterId: 'c',
    term: 4,
    leader: 'b-1',
    ringVersion: 2,
    events: [],
    storage: { kind: 'embedded', state: 'ready', reason: '' },
    brokers: nodes().map(({ leads: _, replicas: __, ...broker }) => broker),
    shards: [{ id: 0, leader: 'b-1', replicas: ['b-1', 'b-2'], state: 'active', samplesPerSecond: 5 }],
  });
  const admin: AdminService = {
    status,
    nodes,
    config: async () => ({ version, config: configFrom({}) }),
    openSession: async () => 7,
    setConfig: async (_, config) => ({ version: ++version, config: configFrom(checkConfig(config)) }),
    async addBroker({ id, zone }) {
      known.set(id, node(id, { membership: 'joining', state: 'connecting', role: 'none', replicas: [], zone }));
      const brokers = [...known.values()].map((one) => ({ id: one.id, grpc: one.grpc }));
      return { clusterId: 'c', shards: 1, replicas: 2, founders: [], brokers, membersIndex: 9 };
    },
    async removeBroker(id) {
      const leaver = known.get(id);
      if (leaver === undefined) throw invalidArgument('id', `there is no broker ${id}`);
      known.set(id, { ...leaver, membership: 'leaving' });
    },
    acceptLoss: async () => 0,
    forgetHost: async () => {},
    snapshot: async () => 42,
    transfer: async () => {},
  };
  const view = { status, nodes, node: (id: string) => nodes().find((one) => one.id === id), ring: () => ({}) };
  return { admin, view, access: {}, alerts: {}, documents: {} } as unknown as Broker;
}

async function setUp(changes: Partial<AdminService> = {}) {
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  // Each variant has its own broker, in the same state.
  const [overGrpc, overHttp] = [fakeBroker(address), fakeBroker(address)];
  const peers = createGrpcPeers('b-1' as BrokerId);
  const server = await startGrpcServer({
    address,
    service: {} as MonitorService,
    admin: { ...overGrpc.admin, ...changes },
    peers,
  });
  const admin = createAdminClient({ addresses: [address], clock, random: createRandom('cluster command') });
  const routes = brokerRoutes(overHttp, clock, createInspector({ clock }), () => '');
  const run = (...words: string[]) => actionOf(parseFlags(clusterCommand, words, {}))(admin);
  return {
    run,
    say: async (...words: string[]) => (await run(...words)).output,
    setConfig: (config: Record<string, number>) => admin.ask(adminDefinition.SetConfig, { version: 3, config }),
    async http(method: Route['method'], path: string, body?: object) {
      const route = routes.find((each) => each.method === method && each.path === `/api/v1/cluster/${path}`);
      const answer = await route?.handle({ params: { id: 'b-2' }, query: new URLSearchParams(), headers: {}, body });
      return isReply(answer) ? answer.body : answer;
    },
    close() {
      admin.close();
      return new Promise<void>((done) => server.stop(done));
    },
  };
}

const add = ['add', 'b-3', '--grpc', '127.0.0.1:9', '--zone', 'z'];
type Asked = readonly [method: Route['method'], path: string, body?: object];
const actions: [words: readonly string[], asked: Asked, forPeople: RegExp][] = [
  [['status'], ['GET', 'status'], /cluster c +leader b-1 +term 4/],
  [['nodes'], ['GET', 'nodes'], /^b-1 +up +leader/m],
  [
    add,
    ['POST', 'nodes', { id: 'b-3', grpc: '127.0.0.1:9', http: '', zone: 'z' }],
    /added b-3 to cluster c\. Now start it/,
  ],
  [
    ['remove', 'b-2'],
    ['DELETE', 'nodes/{id}'],
    /^b-2 has left the cluster\. You can delete its data directory\nOnly one broker is left/m,
  ],
  [['remove', 'b-2', '--no-wait'], ['DELETE', 'nodes/{id}'], /^b-2 is leaving; vedette cluster status shows/],
  [['config', 'get'], ['GET', 'config'], /\d/],
  [['snapshot', 'shard-0'], ['POST', 'snapshot', { group: 'shard-0' }], /^shard-0: .* up to 42$/m],
  [
    ['transfer', 'control', 'b-2'],
    ['POST', 'transfer', { group: 'control', to: 'b-2' }],
    /^b-2 is now the leader of control$/m,
  ],
];

for (const [words, asked, forPeople] of actions)
  test(`${words.join(' ')}: prints the HTTP response with --json, and text otherwise`, async () => {
    const plain = await setUp();
    assert.match(await plain.say(...words), forPeople);
    await plain.close();
    const json = await setUp();
    const said: unknown = JSON.parse(await json.say(...words, '--json'));
    assert.equal(said, JSON.parse(JSON.stringify(await json.http(...asked))));
    await json.close();
  });

test('a change prints the new state of the broker', async () => {
  const { say, close } = await setUp();
  const { id, membership } = JSON.parse(await say(...add, '--json')) as NodeStatus;
  assert.equal([id, membership], ['b-3', 'joining']);
  const leaver = JSON.parse(await say('remove', 'b-2', '--json')) as NodeStatus;
  assert.equal([leaver.id, leaver.membership], ['b-2', 'leaving']);
  await close();
});

test('an unknown key of the configuration is refused, in any language', async () => {
  const { setConfig, close } = await setUp();
  const refusal = await setConfig({ größe: 5 }).catch((error: unknown) => error);
  assert.match(String(refusal), /there is no key "größe"/);
  await close();
});

/** Runs rebalance in a cluster whose shards have these leaders. Each shard has a replica on all three brokers. */
async function rebalance(leaders: readonly (string | null)[], down?: string, refusing?: string) {
  const ids = ['a', 'b', 'c'];
  const { admin: fake } = fakeBroker('');
  const now = [...leaders];
  const status = (): ClusterStatus => ({
    ...fake.status(),
    brokers: ids.map((id) => ({ ...(fake.nodes()[0] as NodeStatus), id, state: id === down ? 'down' : 'up' })),
    shards: now.map((leader, id) => {
      const replicas = [...ids.slice(id % 3), ...ids.slice(0, id % 3)];
      return { id, leader, replicas, state: 'active', samplesPerSecond: 0 };
    }),
  });
  async function transfer(group: string, to: string): Promise<void> {
    if (to === refusing) throw invalidArgument('to', 'no space');
    now[Number(group.slice('shard-'.length))] = to;
  }
  const { run, close } = await setUp({ status, transfer });
  const { output, code } = await run('rebalance');
  const again = JSON.parse((await run('rebalance', '--json')).output) as unknown;
  await close();
  return { output, code, now, again };
}

test('rebalance gives each shard to its usual leader, and prints what moved', async () => {
  const { output, code, now, again } = await rebalance(['a', 'a', 'a', 'a', 'a', 'a']);
  assert.equal([code, now], [0, ['a', 'b', 'c', 'a', 'b', 'c']]);
  assert.match(output, /^shard-1 +a +b\n[^]*\nmoved 4 leaders: a leads 2, b leads 2, c leads 2\n$/m);
  assert.equal(again, { moved: [], skipped: [], leads: { a: 2, b: 2, c: 2 } });
});

test('rebalance leaves even leaders alone, and gives nothing to a broker that is down', async () => {
  assert.match((await rebalance(['c', 'a', 'b'])).output, /^nothing to move/);
  assert.match(
    (await rebalance(['a', 'a', 'a', 'a'], 'c')).output,
    'moved 2 leaders: a leads 2, b leads 2, c leads 0 (down)',
  );
});

test('rebalance names the shards that it could not move, moves the others, and fails', async () => {
  const { output, code, now } = await rebalance(['a', 'a', 'a', null], undefined, 'b');
  assert.equal([code, now], [1, ['a', 'a', 'c', null]]);
  assert.match(output, 'shard-3 was skipped: it has no leader\nshard-1 was skipped: b did not take over: no space\n');
});

test.run();
