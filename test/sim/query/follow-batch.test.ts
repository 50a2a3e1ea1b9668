// level: slow
// The page's own code follows one batch through a simulated cluster and its dashboard.
import { strict as assert } from 'node:assert';
import { Subject } from 'rxjs';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createViewerPair } from '../../../scenarios/engine/world/memory-viewer.ts';
import type { WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { NO_FIGURES } from '../../../src/actors/base/api/metrics-text.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrowserConnection } from '../../../src/actors/dashboard/live/browser-connection.ts';
import { createDashboard } from '../../../src/actors/dashboard/dashboard.ts';
import { FOLLOW_MARK } from '../../../src/core/data/cluster/follow-mark.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { followBatch } from '../../../web/src/follow/follow.ts';
import { type Seen, type Sequence, sequenceOf } from '../../../web/src/follow/sequence.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

async function setUp(options: Partial<WorldOptions> = {}) {
  const latency = { networkMs: 3, syncMs: 7 };
  const world = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1, redis: true, latency, ...options });
  const { clock } = world;
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  const connections = new Subject<BrowserConnection>();
  /** The brokers that lack the route, and the one that gets all subscriptions. */
  const setting = { streamsAt: '' };
  const { routes } = createDashboard({
    say: () => {},
    warn: () => {},
    seeds: world.addresses,
    clients: (address) => ({
      ...world.client(address),
      subscribe: (request) => world.client(setting.streamsAt || address).subscribe(request),
    }),
    fetchJson: (address, path) => world.fetchJson(address, path),
    connections,
    processFigures: () => NO_FIGURES,
    askSupervisor: null,
    drawChart: async () => '',
    clock,
    random: createRandom(1),
    inspector: createInspector({ clock }),
  });
  const { agent } = startAgent(world, 'web-1', 1);
  startAgent(world, 'web-2', 2, 700);
  await world.advance(3_000 - (clock.now() % 1_000));
  const { handle } = routes.find(({ path }) => path === '/api/v1/batch-steps') ?? assert.fail();
  const ask = async (host = 'web-1') =>
    (await handle({
      params: {},
      query: new URLSearchParams({ host }),
      headers: {},
      body: undefined,
    })) as Json<'BatchSteps'>;

  async function page(mark: string): Promise<Sequence | null> {
    const { viewer, connection } = createViewerPair(clock);
    connections.next(connection);
    const arrivals: Seen[] = [];
    viewer.messages.subscribe((text) => {
      for (const { timestamps } of JSON.parse(text).frames ?? [])
        arrivals.push({ step: 'arrived', process: '', at: clock.now(), rows: timestamps });
    });
    viewer.send(
      JSON.stringify({
        op: 'subscribe',
        id: 's',
        hosts: ['web-1'],
        metrics: ['*', mark],
        delivery: 'every',
        backfillMs: 2_000,
      }),
    );
    const ports = { mark, arrivals, ask, sleep: (ms: number) => sleep(clock, ms), monotonic: () => clock.monotonic() };
    let last: Sequence | null = null;
    for await (last of followBatch(ports));
    viewer.close();
    return last;
  }

  const follow = async () => (await answerOf(world, 'the batch', page(`${FOLLOW_MARK}a`))) ?? assert.fail('no batch');
  const leader = world.ids.find((id) => world.broker(id).shards.get(0)?.raft.status.serving) ?? assert.fail();
  const followers = world.ids.filter((id) => id !== leader);
  return { world, agent, setting, ask, page, follow, leader, followers, follower: followers[0] ?? leader };
}

const unseen = ({ lines }: Sequence) => lines.filter(({ ms }) => ms === null).map(({ text, why }) => `${text}: ${why}`);
const linesWith = ({ lines }: Sequence, part: string) =>
  lines.filter(({ text, ms }) => ms !== null && text.includes(part));

test('a batch goes from the agent to the page, and a second page does not add to its steps', async () => {
  const { world, follow, page, leader, followers } = await setUp();
  const applied = new Map<string, object>();
  for (const id of world.ids)
    world
      .broker(id)
      .shards.get(0)
      ?.applied.subscribe(({ index, rows }) => {
        for (const {
          host,
          timestamps: [row = 0],
        } of rows)
          applied.set(`${id} ${host} ${row}`, { index, ms: world.clock.now() - row });
      });
  void page(`${FOLLOW_MARK}b`);
  const sequence = await follow();

  assert.deepEqual(unseen(sequence), []);
  assert.deepEqual(sequence.lanes, [
    'Agent',
    'Session',
    leader,
    ...followers,
    'Redis',
    'Subscription',
    'Dashboard',
    'Browser',
  ]);
  assert.equal(sequence.clocksDiffer, false);
  assert.equal(new Set(sequence.lines.map(({ text }) => text)).size, 19);
  assert.equal(sequence.lines.length, 19);
  for (const { lane, ms } of linesWith(sequence, 'applies'))
    assert.deepEqual({ index: sequence.entry?.index, ms }, applied.get(`${lane} web-1 ${sequence.row}`));
  const arrows = sequence.lines.map(({ from, lane }) => `${from} → ${lane}`);
  const replication = followers.flatMap((id) => [`${leader} → ${id}`, `${id} → ${leader}`]);
  for (const arrow of [
    'Agent → Session',
    `Session → ${leader}`,
    ...replication,
    `${leader} → Redis`,
    'Dashboard → Browser',
  ])
    assert.ok(arrows.includes(arrow), arrow);
});

test('a dead follower gets a reason and no times, and a Redis that is not used is left out', async () => {
  const { world, follow, follower } = await setUp({ redis: false });
  world.crash(follower);
  await world.advance(2_000);
  const withoutRedis = await follow();
  assert.ok(!withoutRedis.lanes.includes('Redis'));
  assert.deepEqual(unseen(withoutRedis), [
    `${follower} has it on disk: ${follower} does not answer`,
    `${follower} applies it: ${follower} does not answer`,
  ]);
});

test('a leader that is cut off has another entry at the same index, whose steps are left out', async () => {
  const { world, follow, leader, followers } = await setUp();
  world.clock.after(990, () => followers.forEach((id) => world.cut(leader, id)));
  const sequence = await follow();
  assert.notEqual(sequence.leader, leader);
  assert.deepEqual(
    linesWith(sequence, '').filter(({ lane }) => lane === leader),
    [],
  );
  assert.equal(linesWith(sequence, 'applies').length, 2);
});

test('the leader dies before it commits the batch; the next one does that', async () => {
  const { world, follow, leader, follower } = await setUp();
  const due = world.clock.now() + 1_000;
  const watch = world
    .inspector(follower)
    .follow(`${follower}/raft/shard-0`)
    .inbox.subscribe(({ type }) => {
      if (type !== 'append' || world.clock.now() < due) return;
      watch.unsubscribe();
      world.clock.after(2, () => world.crash(leader));
    });
  const sequence = await follow();
  assert.equal(sequence.row, due);
  assert.equal(sequence.leader, leader);
  assert.ok(unseen(sequence).includes(`${leader} applies it: ${leader} does not answer`));
  for (const part of ['commits', 'Redis', 'This page']) assert.equal(linesWith(sequence, part).length, 1, part);
});

test('a dead broker is not blamed for the steps of others, nor a clock for a batch that was sent again', () => {
  const entry = { index: 7, term: 2 };
  const steps = [
    ...['proposed', 'committed', 'applied'].map((step) => ({ step, process: 'b2', at: 10, entry, rows: [0] })),
    { step: 'received', process: 'b2', at: 500, rows: [0] },
  ];
  const sequence = sequenceOf(0, steps, [
    { name: 'b1', steps: [], problem: 'b1 does not answer' },
    { name: 'b2', steps: [], redisProblem: '' },
  ]);
  assert.equal(sequence.clocksDiffer, false);
  assert.doesNotMatch(unseen(sequence).join('\n'), /(Redis|subscription).*b1/);
});

test('a clock that is behind is named, and the steps keep the order of their causes', async () => {
  const { world, follow, follower } = await setUp();
  world.crash(follower);
  world.start(follower, { skewMs: -200 });
  await world.advance(3_000);
  const sequence = await follow();
  assert.ok(sequence.clocksDiffer);
  assert.deepEqual(
    sequence.lines.slice(0, 3).map(({ lane }) => lane),
    ['Agent', 'Session', sequence.leader],
  );
});

test('a subscription at a broker without the shard gets the row from a replica', async () => {
  const { follow, leader, follower, setting } = await setUp({ replicas: 1 });
  setting.streamsAt = `mem-${follower}:1`;
  const sequence = await follow();
  assert.deepEqual(unseen(sequence), []);
  assert.equal(linesWith(sequence, `The subscription at ${follower}`)[0]?.from, leader);
});

test('nothing is noted while nobody asks, few hosts at a time, and a silent host has no batch', async () => {
  const { world, ask, page, agent } = await setUp({ brokers: 1 });
  const count = async () => (await ask()).processes.flatMap(({ steps }) => steps).length;
  assert.equal(await count(), 0);
  await world.advance(1_500);
  assert.ok((await count()) > 0);
  for (let host = 1; host < limits.inspector.followedHostsMax; host++) await ask(`other-${host}`);
  await assert.rejects(ask('web-2'), /16 hosts are being followed/);
  await assert.rejects(ask(''), { field: 'host' });
  await world.advance(limits.inspector.keptForMs + 1);
  assert.equal(await count(), 0);

  agent.stop();
  const silent = assert.rejects(page(FOLLOW_MARK), /No batch was seen for a minute: no agent has sent one/);
  await world.advance(70_000);
  await silent;

  world.ids.forEach(world.crash);
  const unknown = assert.rejects(page(FOLLOW_MARK), /for a minute: broker-1 does not answer/);
  await world.advance(70_000);
  await unknown;
});

test.run();
