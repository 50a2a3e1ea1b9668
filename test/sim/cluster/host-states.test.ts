// level: slow
// watchdog: 120s
// The states of hosts that report irregularly, or have stopped reporting. Complete brokers run on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { type HostService, servicesFromProto } from '../../../src/core/data/model/host-service.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { answerOf, listHosts, readRows, startAgent, started, startSubscriber } from '../../support/scenes.ts';

const test = suite('host states');

const stateOf = async (cluster: World, host: string, at = 0) => (await listHosts(cluster, at, [host]))[0]?.state;

async function untilState(cluster: World, host: string, state: string, withinMs: number): Promise<number> {
  const since = cluster.clock.monotonic();
  while ((await stateOf(cluster, host)) !== state) {
    const waited = cluster.clock.monotonic() - since;
    if (waited > withinMs) throw new Error(`${host} is ${await stateOf(cluster, host)} after ${waited} ms`);
    await cluster.advance(250);
  }
  return cluster.clock.monotonic() - since;
}

/** Deletes a host as `vedette hosts delete` does, at any broker. */
const deleteHost = (cluster: World, host: string, at = 0) => {
  const id = cluster.ids[at];
  if (id === undefined) throw new Error(`there is no broker ${at}`);
  return answerOf(cluster, `${host} is deleted`, cluster.broker(id).admin.forgetHost(host));
};

test('an agent that can send heartbeats, but cannot sample, is stale after 15 s; with the next row it is online', async () => {
  const cluster = await started(1);
  const { agent, sampling } = startAgent(cluster, 'h', 1);
  await cluster.advance(20_000);
  assert.is(await stateOf(cluster, 'h'), 'online');
  sampling.works = false;
  const after = await untilState(cluster, 'h', 'stale', 25_000);
  assert.ok(after >= 14_000, `stale after ${after} ms`);
  sampling.works = true;
  await untilState(cluster, 'h', 'online', 2_000);
  agent.stop();
});

test('an agent that samples once a minute is not stale between two rows', async () => {
  const cluster = await started(2, 1, 1);
  const { agent } = startAgent(cluster, 'h', 1, 60_000);
  for (let minute = 0; minute < 6; minute++) {
    await cluster.advance(25_000);
    assert.is(await stateOf(cluster, 'h'), 'online');
  }
  agent.stop();
});

/** Checks that the host stays online for this time. */
async function staysOnline(cluster: World, host: string, ms: number): Promise<void> {
  for (let waited = 0; waited < ms; waited += 500) {
    await cluster.advance(500);
    assert.is(await stateOf(cluster, host), 'online');
  }
}

test('a change of the heartbeat interval reaches connected agents, and no host seems to be offline meanwhile', async () => {
  const cluster = await started(4, 1, 1);
  const { agent } = startAgent(cluster, 'h', 1);
  await cluster.advance(7_000);
  const { admin } = cluster.broker(cluster.ids[0] as BrokerId);
  await answerOf(cluster, 'the interval is set', admin.setConfig(0, { 'agents.heartbeatMs': 1_000 }));
  await staysOnline(cluster, 'h', 12_000);
  agent.stop();
  await untilState(cluster, 'h', 'offline', 5_000);
});

test('with a long heartbeat interval, a new leader does not mark any host as offline', async () => {
  const cluster = await started(5, 3, 1);
  const admin = () => cluster.broker(cluster.ids[0] as BrokerId).admin;
  await answerOf(cluster, 'the interval is set', admin().setConfig(0, { 'agents.heartbeatMs': 60_000 }));
  const { agent } = startAgent(cluster, 'h', 1);
  await cluster.advance(5_000);
  const successor = cluster.ids.find((id) => id !== admin().status().shards[0]?.leader) ?? '';
  await answerOf(cluster, 'the shard has another leader', admin().transfer('shard-0', successor));
  await staysOnline(cluster, 'h', 20_000);
  agent.stop();
});

test('an offline host can be deleted at any broker; it disappears with its rows until it reports again', async () => {
  const cluster = await started(3);
  const { agent } = startAgent(cluster, 'old', 1);
  const { agent: other } = startAgent(cluster, 'other', 2);
  await cluster.advance(5_000);
  const refused = await deleteHost(cluster, 'old').catch((error: VedetteError) => error);
  assert.match(String(refused), /old is online\. Only offline hosts can be deleted/);
  agent.stop();
  await untilState(cluster, 'old', 'offline', 20_000);
  assert.ok((await readRows(cluster, 'old', 0)).length > 0);

  const watching = startSubscriber(cluster, vedette.v1.Delivery.EVERY);
  await deleteHost(cluster, 'old', 1);
  await cluster.advance(1_000);
  for (let at = 0; at < 3; at++) {
    assert.equal(
      (await listHosts(cluster, at)).map(({ hostId }) => hostId),
      ['other'],
    );
    assert.is(await stateOf(cluster, 'old', at), 'retired', 'who asks for it by name learns what became of it');
    assert.equal(await readRows(cluster, 'old', at), []);
  }
  assert.ok(watching.events.includes('old is retired'), watching.events.join());
  const late = startSubscriber(cluster, vedette.v1.Delivery.EVERY, 60_000);
  await cluster.advance(1_000);
  assert.ok(late.rows.some((row) => row.startsWith('other@')));
  assert.not(
    late.rows.some((row) => row.startsWith('old@')),
    'rows in the log are not shown either',
  );
  await deleteHost(cluster, 'old', 2);

  // The leaders are started again, from their logs.
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.advance(5_000);
  assert.is(await stateOf(cluster, 'old'), 'retired');

  const again = cluster.clock.now();
  const { agent: back } = startAgent(cluster, 'old', 3);
  await cluster.advance(5_000);
  const [host] = await listHosts(cluster, 0, ['old']);
  assert.is(host?.state, 'online');
  assert.ok((host?.firstSeen?.seconds ?? 0) >= Math.floor(again / 1_000), 'seen for the first time, once more');
  const times = await readRows(cluster, 'old', 0);
  assert.ok(times.length >= 3, `it has new rows: ${times.length}`);
  assert.equal(
    times.filter((time) => time < again),
    [],
    'its old rows stay deleted',
  );
  back.stop();
  other.stop();
});

/** The addresses of agents that report under one id at the same time, as each broker lists them. */
async function duplicatesOf(cluster: World, host: string): Promise<string[]> {
  const answers = new Set<string>();
  for (let at = 0; at < cluster.ids.length; at++) {
    const [found] = await listHosts(cluster, at, [host]);
    answers.add((found?.duplicates ?? []).map(({ address }) => address).join(' '));
  }
  assert.is(answers.size, 1, `each broker says the same: ${[...answers].join(' | ')}`);
  return [...answers].join().split(' ').filter(Boolean);
}

test('two machines with the same host id are detected and listed with their addresses, and both agents print a warning', async () => {
  const cluster = await started(5);
  const first = startAgent(cluster, 'clone', 1);
  await cluster.advance(12_000);
  assert.equal(await duplicatesOf(cluster, 'clone'), []);
  const other = startAgent(cluster, 'clone', 2);
  await cluster.advance(13_000);
  assert.is((await duplicatesOf(cluster, 'clone')).length, 2);
  await cluster.advance(6_000);
  for (const { warnings, agent } of [first, other]) {
    assert.match(warnings.join('\n'), /2 agents report as clone, from agent-\d+ and agent-\d+\. Give each host/);
    assert.is(agent.status.rejectedFrames, 0, 'its rows are taken');
  }

  // The next leader knows of the duplicates, too.
  const [leader] = (await listHosts(cluster, 0, ['clone'])).map(({ owner }) => owner);
  const crashed = cluster.ids.find((id) => id === leader);
  if (crashed === undefined) throw new Error('nobody leads');
  cluster.crash(crashed);
  await cluster.advance(4_000);
  cluster.start(crashed);
  await cluster.advance(2_000);
  assert.is((await duplicatesOf(cluster, 'clone')).length, 2);

  other.agent.stop();
  await cluster.advance(25_000);
  assert.equal(await duplicatesOf(cluster, 'clone'), []);
  first.agent.stop();
});

test('an agent that is restarted, even before its old process ends, does not count as a duplicate', async () => {
  const cluster = await started(6);
  let running = startAgent(cluster, 'h', 1);
  for (let start = 2; start < 14; start++) {
    await cluster.advance([400, 2_000, 6_000, 11_000][start % 4] ?? 0);
    const next = startAgent(cluster, 'h', start);
    if (start % 3 === 0) await cluster.advance(3_000);
    running.agent.stop();
    assert.equal(await duplicatesOf(cluster, 'h'), [], `start ${start}`);
    running = next;
  }
  const { broker } = running.agent.status;
  const lost = cluster.ids[cluster.addresses.indexOf(broker ?? '')];
  if (lost !== undefined) cluster.crash(lost);
  await cluster.advance(10_000);
  if (lost !== undefined) cluster.start(lost);
  await cluster.advance(5_000);
  assert.equal(await duplicatesOf(cluster, 'h'), [], 'nor is one that has moved to another broker');
  assert.not(running.warnings.some((warning) => warning.includes('agents report as')));
  running.agent.stop();
});

test('an unknown host cannot be deleted', async () => {
  const cluster = await started(4, 1, 1);
  const refused = await deleteHost(cluster, 'nobody').catch((error: VedetteError) => error);
  assert.match(String(refused), /there is no host "nobody"/);
});

test('a host whose rows are rejected is listed with the reason, until its rows are stored again', async () => {
  const cluster = await started(6, 3, 1);
  const mount = { metric: 'disk', labels: { at: '/mnt' }, unit: '', kind: 'gauge' } as const;
  let series = [mount, mount];
  const { agent } = startAgent(cluster, 'twice', 1, 1_000, {
    collector: { collect: (timestamp) => ({ timestamp, series, values: new Float64Array(series.length) }) },
  });
  const reasons = async () => (await listHosts(cluster, 1, ['twice'])).map(({ rejection }) => rejection);
  for (const ms of [8_000, 22_000]) {
    await cluster.advance(ms);
    assert.equal(await reasons(), ['the frame has disk{at=/mnt} twice']);
  }
  series = [mount];
  await cluster.advance(26_000);
  assert.equal(await reasons(), ['']);
  agent.stop();
});

test('a host is listed with the services of its agent, which change while it runs and outlive it', async () => {
  const cluster = await started(7, 3, 1);
  const found = { name: 'redis', port: 6379, state: 'found', remedy: 'vedette agent --services auto' } as const;
  let services: readonly HostService[] = [found];
  const { agent } = startAgent(cluster, 'db', 1, 1_000, { services: { list: () => services, stop() {} } });
  const listed = async () =>
    (await listHosts(cluster, 2, ['db'])).flatMap((host) => servicesFromProto(host.services ?? []));
  await cluster.advance(8_000);
  assert.equal(await listed(), [found]);
  services = [];
  await cluster.advance(8_000);
  assert.equal(await listed(), []);
  const refused = { name: 'nginx', port: 80, state: 'refused' } as const;
  services = Array.from({ length: 1_000 }, () => ({ ...refused, reason: 'x'.repeat(999), remedy: 'y'.repeat(9_999) }));
  await cluster.advance(8_000);
  agent.stop();
  await cluster.advance(30_000);
  assert.equal(
    await listed(),
    Array.from({ length: 64 }, () => ({ ...refused, reason: `${'x'.repeat(299)}…` })),
  );
});

test('a host is listed with its distribution and kernel, and without them after an older agent has taken over', async () => {
  const cluster = await started(8, 3, 1);
  const listed = async () => (await listHosts(cluster, 2, ['db'])).map((host) => [host.distribution, host.kernel]);
  const { agent } = startAgent(cluster, 'db', 1, 1_000, { system: { distribution: 'Debian 12', kernel: '6.1.0-28' } });
  await cluster.advance(8_000);
  agent.stop();
  await cluster.advance(30_000);
  assert.equal(await listed(), [['Debian 12', '6.1.0-28']]);
  const older = startAgent(cluster, 'db', 1, 1_000);
  await cluster.advance(8_000);
  assert.not.ok((await listed()).flat().some(Boolean));
  older.agent.stop();
});

test.run();
