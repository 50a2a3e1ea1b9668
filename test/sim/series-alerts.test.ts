// Alerts name the disk that fails, and a second disk is never kept quiet. A complete broker runs on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../src/actors/alerts/send-message.ts';
import type { SeriesDefinition } from '../../src/core/frame.ts';
import type { BrokerId } from '../../src/core/ids.ts';
import { allReady, answerOf, startAgent } from '../support/scenes.ts';

const test = suite('alerts about series');
const MOUNT = 'system.filesystem.mountpoint';
const DISKS = ['/boot', '/data', '/var'] as const;
const SERIES = DISKS.flatMap((disk): SeriesDefinition[] => [
  { metric: 'system.filesystem.inodes.utilization', labels: { [MOUNT]: disk }, unit: '1', kind: 'gauge' },
  { metric: 'system.filesystem.usage', labels: { [MOUNT]: disk, state: 'free' }, unit: 'By', kind: 'gauge' },
]);
const FULL = { metric: 'system.filesystem.inodes.utilization', fn: 'max', window: '5s', threshold: 0.9 };

interface Sent {
  readonly id: string;
  readonly text: string;
  readonly state: string;
}

async function hostWithDisks() {
  const sent: Sent[] = [];
  const messageIds: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    const { id, alerts } = JSON.parse(body) as { id: string; alerts: Sent[] };
    messageIds.push(id);
    sent.push(...alerts);
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  const start = async () => {
    cluster.start(id);
    await cluster.until('the broker is ready', allReady(cluster));
  };
  await start();
  const alerts = () => cluster.broker(id).alerts;
  await answerOf(cluster, 'the receiver is stored', alerts().putReceiver('ops', { url: 'https://example.com/' }));
  const used = { '/boot': 0.5, '/data': 0.5, '/var': 0.5 };
  const values = () =>
    Float64Array.from(DISKS.flatMap((disk) => [used[disk], Math.round((1 - used[disk]) * 100) << 20]));
  startAgent(cluster, 'db-1', 1, 1_000, {
    collector: { collect: (timestamp) => ({ timestamp, series: SERIES, values: values() }) },
  });
  let told = 0;
  return {
    ...{ used, sent, messageIds, alerts, cluster },
    put: (rule: object) => answerOf(cluster, 'the rule is stored', alerts().putRule('full', rule, undefined)),
    async restart() {
      cluster.crash(id);
      await start();
    },
    /** The texts that are sent within this time. */
    async news(ms = 15_000) {
      await cluster.advance(ms);
      const texts = sent.slice(told).map(({ text, state }) => `${state}: ${text}`);
      told = sent.length;
      return texts;
    },
  };
}

test('each disk has its own alert, which says how much is free', async () => {
  const { used, put, news, alerts, cluster } = await hostWithDisks();
  const message = `{labels.${MOUNT}} on {host} has {related.free} left`;
  await put({ ...FULL, each: 'series', related: { free: 'system.filesystem.usage{state=free}' }, message });
  used['/boot'] = 0.95;
  assert.equal(await news(), ['firing: /boot on db-1 has 5 MiB left']);
  used['/data'] = 0.99;
  assert.equal(await news(), ['firing: /data on db-1 has 1 MiB left']);
  used['/boot'] = 0.5;
  assert.equal(await news(20_000), ['ended: /boot on db-1 has 5 MiB left']);
  await answerOf(cluster, 'a silence', alerts().putSilence(null, { hosts: ['db-1'], for: '1h' }, undefined));
  used['/var'] = 0.95;
  assert.equal(await news(), []);
  assert.equal(
    alerts()
      .list()
      .alerts.map(({ hostId, state }) => `${hostId} ${state}`),
    ['db-1 silenced', 'db-1 silenced'],
  );
});

for (const [kind, rule, first, second] of [
  [
    'metric',
    { ...FULL, message: '{host} is at {value}' },
    'db-1 is at 99 % (mountpoint=/boot)',
    'db-1 is at 95 % (mountpoint=/data; also mountpoint=/boot)',
  ],
  [
    'query',
    {
      promql: 'system_filesystem_inodes_utilization_ratio > 0.9',
      message: '{host} {labels.system_filesystem_mountpoint}',
    },
    'db-1 /boot',
    'db-1 /data (also system_filesystem_mountpoint=/boot)',
  ],
] as const)
  test(`the alert of a host is sent again when a further disk fails, also after a restart: a ${kind}`, async () => {
    const { used, put, news, sent, messageIds, restart } = await hostWithDisks();
    await put(rule);
    used['/boot'] = 0.99;
    assert.equal(await news(), [`firing: ${first}`]);
    await restart();
    used['/data'] = 0.95;
    assert.equal(await news(), [`firing: ${second}`]);
    assert.is(sent[0]?.id, sent[1]?.id);
    assert.is.not(messageIds[0], messageIds[1], 'a receiver must not take it for a repeated message');
    used['/data'] = 0.5;
    assert.equal(await news(8_000), []);
    used['/data'] = 0.95;
    assert.equal(await news(), [], 'a disk that flaps is announced once');
  });

test('an alert goes on for its disks when its rule changes to one alert for each series', async () => {
  const { used, put, news, sent, restart } = await hostWithDisks();
  await put(FULL);
  Object.assign(used, { '/boot': 0.99, '/data': 0.95 });
  assert.is((await news()).length, 1);
  await put({ ...FULL, each: 'series' });
  assert.equal(await news(), []);
  await restart();
  used['/var'] = 0.95;
  assert.equal(await news(), ['firing: system.filesystem.inodes.utilization of db-1 is above 90 % (mountpoint=/var)']);
  Object.assign(used, { '/boot': 0.5, '/data': 0.5 });
  assert.is((await news(20_000)).length, 1);
  assert.equal([sent[2]?.id, sent[2]?.state], [sent[0]?.id, 'ended']);
});

test.run();
