// level: slow
// watchdog: 180s
// Synthetic hosts, as a cluster sees them.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createFleet, type Fleet } from '../../../src/actors/agent/fleet/fleet.ts';
import { createRoster } from '../../../src/actors/agent/fleet/roster.ts';
import { createHostModel } from '../../../src/actors/agent/fleet/synthetic-host.ts';
import type { AgentId } from '../../../src/core/base/ids.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { answerOf, listHosts, readRows, started } from '../../support/scenes.ts';

const test = suite('fleet');

function startFleet(cluster: World, hosts: number): Fleet {
  return createFleet({
    hosts,
    agentId: 'fleet' as AgentId,
    version: 'test',
    brokers: cluster.addresses,
    clients: cluster.client,
    clock: cluster.clock,
    random: createRandom('fleet'),
    inspector: createInspector({ clock: cluster.clock }),
    say: () => {},
    warn: () => {},
  });
}

test('synthetic hosts are online, with names and labels; if their broker dies, no row is missing', async () => {
  const cluster = await started(1);
  const startedAt = cluster.clock.now();
  const fleet = startFleet(cluster, 24);
  await cluster.advance(5_500);
  const hosts = await listHosts(cluster);
  assert.is(hosts.length, 24);
  const db = hosts.find(({ hostId }) => hostId === 'db-2');
  assert.is(db?.state, 'online');
  assert.is(db?.labels?.['role'], 'db');
  assert.match(db?.labels?.['region'] ?? '', /^(eu-west|us-east|ap-south)$/);

  const broker = cluster.ids[cluster.addresses.indexOf(fleet.status.broker ?? '')];
  if (broker === undefined) throw new Error('the fleet has no broker');
  cluster.crash(broker);
  await cluster.advance(8_000);
  cluster.start(broker);
  await cluster.advance(3_000);
  const times = await readRows(cluster, 'db-2', 0, 'system.uptime');
  assert.ok(times.length >= 300, `${times.length} rows`);
  assert.equal(
    times,
    times.map((_, at) => (times[0] ?? 0) + 1_000 * at),
  );
  assert.is(fleet.status.rejectedFrames, 0);
  assert.ok((times[0] ?? 0) <= startedAt - 290_000, 'they have a past');
  fleet.stop();
});

test('the programs of the overloaded host show why it is overloaded', async () => {
  const cluster = await started(3, 1, 1);
  const fleet = startFleet(cluster, 3);
  await cluster.advance(2_500);
  const request = { hostId: 'web-3', metrics: ['process.cpu.usage', 'system.cpu.utilization'] };
  const { frame } = await answerOf(cluster, 'its row', cluster.client(cluster.addresses[0] ?? '').getMetrics(request));
  const cores = new Map(
    frame?.columns?.map(({ labels, values }) => [labels?.['process.executable.name'], values?.at(-1) ?? 0]),
  );
  const busy = 4 * (cores.get(undefined) ?? 0);
  cores.delete(undefined);
  assert.ok((cores.get('convert') ?? 0) > busy / 2, JSON.stringify([...cores]));
  assert.ok(Math.abs([...cores.values()].reduce((sum, one) => sum + one) / busy - 1) < 0.03);
  fleet.stop();
});

test('now and then one synthetic host goes offline and returns, while the others stay online', async () => {
  const cluster = await started(2, 1, 1);
  const fleet = startFleet(cluster, 3);
  const states = async () => (await listHosts(cluster)).map(({ state }) => state);
  const seen = new Set<string>();
  for (let waited = 0; waited < 6 * 60 && !seen.has('offline,back'); waited += 5) {
    await cluster.advance(5_000);
    const [steady, failing, hot] = await states();
    assert.equal([steady, hot], ['online', 'online']);
    seen.add(seen.has('offline') && failing === 'online' ? 'offline,back' : (failing ?? ''));
  }
  assert.ok(seen.has('offline,back'), [...seen].join());
  fleet.stop();
});

test('a day of synthetic values is plausible: ratios are from 0 to 1, counters never fall, and afternoons are busier than nights', () => {
  const midnight = 1_700_006_400;
  for (const host of createRoster(12)) {
    const model = createHostModel(host);
    const busy: number[] = [];
    let before: number[] = [];
    let bootedBefore = 0;
    for (let second = midnight; second < midnight + 86_400; second += 307) {
      if (!model.isUp(second)) continue;
      const { stat, memory, disks, interfaces, filesystems, uptimeSeconds } = model.readings(second);
      if (stat === null) throw new Error('no CPU');
      for (const { usedBytes, freeBytes } of filesystems) assert.ok(usedBytes > 0 && freeBytes > 0);
      for (const [name, bytes] of Object.entries(memory)) assert.ok(bytes >= 0, `${host.id}: ${name} is ${bytes}`);
      const counters = [
        ...Object.values(stat.cpu),
        ...disks.each.flatMap(({ readBytes, writtenBytes }) => [readBytes, writtenBytes]),
        ...interfaces.each.flatMap(({ receive, transmit }) => [receive.bytes, transmit.bytes]),
      ];
      const booted = second - uptimeSeconds;
      if (booted === bootedBefore) counters.forEach((value, at) => assert.ok(value >= (before[at] ?? 0), host.id));
      before = counters;
      bootedBefore = booted;
      if (!model.isUp(second - 1)) continue;
      const idle = stat.cpu.idle - model.cpu(second - 1).cpu.idle;
      assert.ok(idle >= 0 && idle <= host.role.cores, `${host.id}: idle for ${idle} s of a second`);
      busy.push(1 - idle / host.role.cores);
    }
    const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
    if (host.behaviour === 'hot') assert.ok(mean(busy) > 0.85, `${host.id} is busy for ${mean(busy)}`);
    if (host.behaviour !== 'steady') continue;
    /** The mean of the six hours around this one. */
    const around = (hour: number) => mean(busy.filter((_, at) => ((24 * at) / busy.length - hour + 27) % 24 < 6));
    const peak = host.peakAt / 3_600;
    const [day, night] = [around(peak), around(peak + 12)];
    assert.ok(day > 1.1 * night, `${host.id} is busy for ${day} around its peak, and for ${night} at night`);
  }
});

test.run();
