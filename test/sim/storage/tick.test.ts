// level: slow
// Many slow senders share the writes and messages of a tick, and nobody else waits for it. Complete brokers run on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { openEndMark } from '../../../src/actors/base/stores/log/end-mark.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { allReady, readRows, startAgent, stopSettled } from '../../support/scenes.ts';

const test = suite('tick');
const TICKS = 1_000 / limits.tick.everyMs;
const SENDERS = 90;
const isQuick = (ms: number) => ms < limits.tick.everyMs / 4;

async function clusterOf(skewsMs = [0, 0, 0]): Promise<World> {
  const cluster = createWorld({ brokers: 3, shards: 4, replicas: 3, seed: 1, latency: { networkMs: 1, syncMs: 1 } });
  cluster.ids.forEach((id, n) => cluster.start(id, { skewMs: skewsMs[n] ?? 0 }));
  await cluster.until('all brokers are ready', allReady(cluster));
  await cluster.advance(2_000);
  return cluster;
}

/** Agents whose clocks differ, so that their rows come at all times of a second. */
function startAgents(cluster: World, count: number) {
  const { clock } = cluster;
  return Array.from({ length: count }, (_, n) => {
    const own: Clock = {
      now: () => clock.now() - Math.floor((1_000 * n) / count),
      monotonic: () => clock.monotonic(),
      after: (delay, fire) => clock.after(delay, fire),
      defer: (run) => clock.defer(run),
    };
    const brokers = [cluster.addresses[n % 3] ?? ''];
    return startAgent(cluster, `web-${n}`, n, 1_000, { clock: own, brokers }).agent;
  });
}

/** The most syncs of a broker, and the most messages from one broker to another, in a second. */
async function costOf(cluster: World) {
  const { ids, addresses, links } = cluster;
  const syncsOf = (id: BrokerId) => openEndMark(cluster.disk(id), '/data/log').found ?? Number.NaN;
  const before = ids.map(syncsOf);
  // A delay counts the messages that it affects.
  const lanes = addresses.flatMap((from) => addresses.map((to) => links.inject(from, to, { delayMs: 0.01 })));
  await cluster.advance(3_000);
  for (const lane of lanes) lane.lift();
  return {
    syncs: Math.max(...ids.map((id, n) => syncsOf(id) - (before[n] ?? 0))) / 3,
    messages: Math.max(...lanes.map(({ touched }) => touched)) / 3,
  };
}

/** Sends one sample of each series by remote write, on the host's own connection. */
function remoteWrite(cluster: World, host: string, broker: number, series = 1) {
  const timeseries = Array.from({ length: series }, (_, n) => ({
    labels: Object.entries({ __name__: `load_${n}`, instance: host }).map(([name, value]) => ({ name, value })),
    samples: [{ value: 1, timestamp: Math.floor(cluster.clock.now()) }],
  }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  const { service } = cluster.broker(cluster.ids[broker % 3] as BrokerId);
  const request = vedette.v1.WriteRequest.create({ format: vedette.v1.WriteFormat.REMOTE_WRITE_1, body });
  return service.write(request, { forwarded: false, remoteAddress: host, connection: host });
}

/** The time that each of some requests takes, if each is sent this long after the answer to the one before. */
async function timesOf(cluster: World, host: string, pausesMs: readonly number[]): Promise<number[]> {
  const times: number[] = [];
  for (const pauseMs of pausesMs) {
    await cluster.advance(pauseMs);
    const [began, { length }] = [cluster.clock.now(), times];
    void remoteWrite(cluster, host, 0).then(() => times.push(cluster.clock.now() - began));
    await cluster.until('the answer', () => times.length > length);
  }
  return times;
}

for (const skewsMs of [
  [0, 0, 0],
  [0, 90, 170],
])
  test(`many agents cost a few syncs and messages in each tick, with clocks that are ${skewsMs.join(', ')} ms ahead`, async () => {
    const cluster = await clusterOf(skewsMs);
    const idle = await costOf(cluster);
    const agents = startAgents(cluster, SENDERS);
    await cluster.advance(4_000);
    const { syncs, messages } = await costOf(cluster);
    // A broker writes its own entries, and those of each other leader.
    assert.ok(syncs <= 3 * TICKS, `${syncs} syncs`);
    // The rows and their answer; the entries, their answer, and the commit.
    assert.ok(messages - idle.messages <= 6 * TICKS, `${messages} messages, and ${idle.messages} without agents`);
    const [rows] = await stopSettled(cluster, agents.slice(0, 1));
    assert.is((await readRows(cluster, 'web-0', 1)).length, rows);
  });

test('many small senders of remote write share the tick, and each gets its own answer', async () => {
  const cluster = await clusterOf();
  const wrong: unknown[] = [];
  let answers = 0;
  for (let n = 0; n < SENDERS; n++) {
    const send = async () => {
      const answer = await remoteWrite(cluster, `app-${n}`, n, 1 + (n % 4));
      if (answer.stored === 1 + (n % 4)) answers++;
      else wrong.push(answer);
    };
    cluster.clock.after((1_000 * n) / SENDERS, () => repeat(cluster.clock, 1_000, () => void send()));
  }
  await cluster.advance(5_000);
  const { syncs } = await costOf(cluster);
  assert.ok(syncs <= 3 * TICKS, `${syncs} syncs`);
  assert.equal(wrong, []);
  assert.ok(answers >= 6 * SENDERS, `${answers} answers`);
});

test('a lone writer does not wait, nor does a sender that waits for each answer among many agents', async () => {
  const cluster = await clusterOf();
  const alone = await timesOf(cluster, 'alone', [0, 1_010, 1_020, 1_030]);
  assert.ok(alone.every(isQuick), alone.join());
  startAgents(cluster, SENDERS);
  await cluster.advance(3_000);
  const hurried = await timesOf(cluster, 'hurried', Array(20).fill(1));
  assert.ok(hurried.every(isQuick), hurried.join());
  // A slow sender waits like the agents, until it has shown that it hurries.
  const changed = await timesOf(cluster, 'changed', [0, 2_000, ...Array(10).fill(1)]);
  assert.not.ok(isQuick(changed[1] ?? 0));
  assert.ok(changed.slice(5).every(isQuick), changed.join());
});

test('just after a broker has died, a slow sender does not wait for the tick; a second later it does', async () => {
  const cluster = await clusterOf();
  startAgents(cluster, SENDERS);
  await timesOf(cluster, 'slow', [1_000, 1_000, 1_000]);
  await cluster.advance(2_000 - (cluster.clock.now() % 1_000) + limits.tick.forwardAtMs + 10);
  cluster.crash(cluster.ids[2] as BrokerId);
  const times = await timesOf(cluster, 'slow', [20, 1_000]);
  assert.equal(times.map(isQuick), [true, false], times.join());
});

test('rows that wait for the tick are stored once, although their broker or their leader dies', async () => {
  const cluster = await clusterOf();
  const agents = startAgents(cluster, SENDERS);
  await cluster.advance(4_000 - (cluster.clock.now() % 1_000) + limits.tick.forwardAtMs + 10);
  cluster.crash(cluster.ids[0] as BrokerId);
  await cluster.advance(3_000);
  const counts = await stopSettled(cluster, agents);
  for (const [n, rows] of counts.entries()) assert.is((await readRows(cluster, `web-${n}`, 1)).length, rows);
});

test.run();
