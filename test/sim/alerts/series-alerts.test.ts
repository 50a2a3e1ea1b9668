// level: slow
// Alerts name the disk that fails, and a second disk is never kept quiet. A complete broker runs on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { parseStoredRule } from '../../../src/core/alerts/rules/rule.ts';
import { createSchedule } from '../../../src/core/alerts/judge/schedule.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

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
  readonly severity: string;
  readonly labels: object;
  readonly annotations: object;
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
  await answerOf(cluster, 'the built-in rule is off', alerts().putRule('inodes-full', { off: true }, undefined));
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
    /** Stores the rules of a group of Prometheus as r0, r1 and so on. */
    async load(group: object) {
      const { imported, problems } = parseRuleFile(JSON.stringify({ groups: [{ name: 'g', ...group }] }), 'a.yml');
      assert.equal(problems, []);
      for (const [at, { kind, body }] of imported.entries()) {
        const { recordingRules } = cluster.broker(id);
        const stored: Promise<unknown> =
          kind === 'rules' ? alerts().putRule(`r${at}`, body, undefined) : recordingRules.put(`r${at}`, body);
        await answerOf(cluster, 'the rule is stored', stored);
      }
    },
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

const USED =
  'label_replace(system_filesystem_inodes_utilization_ratio, "disk", "$1", "system_filesystem_mountpoint", "(.*)")';
const EXPR = `max by (instance, disk) (${USED}) > 0.9`;

test('a rule of Prometheus has an alert for each series, with its labels and annotations', async () => {
  const { used, load, news, sent, alerts } = await hostWithDisks();
  const labels = { severity: '{{ if gt $value 0.98 }}page{{ else }}ticket{{ end }}' };
  const description =
    '{{ $value | humanizePercentage }}, one of {{ printf `%s{instance="%s"}` "system_filesystem_inodes_utilization_ratio" $labels.instance | query | len }}';
  await load({
    labels: { team: 'db' },
    rules: [{ alert: '磁盘 满', expr: EXPR, labels, annotations: { summary: 'A disk is full.', description } }],
  });
  used['/boot'] = 0.95;
  assert.equal(await news(), ['firing: db-1: A disk is full. (disk=/boot, severity=ticket)']);
  assert.equal(sent[0]?.labels, {
    alertname: '磁盘 满',
    disk: '/boot',
    instance: 'db-1',
    severity: 'ticket',
    team: 'db',
  });
  assert.equal(
    [sent[0]?.severity, sent[0]?.annotations],
    ['ticket', { summary: 'A disk is full.', description: '95%, one of 3' }],
  );
  Object.assign(used, { '/boot': 0.96, '/data': 0.99 });
  assert.equal(await news(60_000), ['firing: db-1: A disk is full. (disk=/data, severity=page)']);
  assert.is(alerts().list().alerts.at(-1)?.annotations['description'], '96%, one of 3');
});

test('an alert of Prometheus ends as soon as its series is gone, or after keep_firing_for', async () => {
  const { used, load, news, restart } = await hostWithDisks();
  await load({
    rules: [
      { alert: 'Slow', expr: EXPR, for: '20s' },
      { alert: 'Kept', expr: EXPR, keep_firing_for: '1m' },
    ],
  });
  used['/boot'] = 0.95;
  assert.equal(await news(), ['firing: Kept of db-1: 0.95 (disk=/boot)']);
  await restart();
  assert.equal(await news(30_000), ['firing: Slow of db-1: 0.95 (disk=/boot)']);
  used['/boot'] = 0.5;
  assert.equal(await news(12_000), ['ended: Slow of db-1: 0.95 (disk=/boot)']);
  assert.equal(await news(45_000), []);
  assert.equal(await news(), ['ended: Kept of db-1: 0.95 (disk=/boot)']);
});

test('NaN is an alert, and a failed template or a limit costs only its own rule', async () => {
  const { load, news, alerts } = await hostWithDisks();
  const annotations = { summary: '{{ query "none" | first }}' };
  const same = {
    alert: 'Same',
    expr: 'system_filesystem_usage_bytes{system_filesystem_mountpoint!="/var"}',
    labels: { system_filesystem_mountpoint: 'a' },
  };
  await load({
    limit: 2,
    rules: [{ alert: 'Odd', expr: 'vector(0) / 0', annotations }, { alert: 'Many', expr: USED }, same],
  });
  assert.equal(await news(), ['firing: Odd of cluster: NaN']);
  assert.equal(
    alerts()
      .list()
      .alerts.find(({ rule }) => rule === 'r0')?.annotations,
    {
      summary: '<error expanding template: first() called on vector with no elements>',
    },
  );
  assert.is(alerts().runs.get('r1')?.error, 'exceeded limit of 2 with 3 alerts');
  assert.match(alerts().runs.get('r2')?.error ?? '', 'same labelset');
});

test('recording rules of a group run in their order, and may record one name', async () => {
  const { load, news } = await hostWithDisks();
  const parts = ['a', 'b'].map((part) => ({ record: 'base.time', expr: 'vector(time())', labels: { part } }));
  const lag = { record: 'lag', expr: 'time() - {"base.time"}' };
  await load({ interval: '5s', rules: [...parts, lag, { alert: 'InOrder', expr: 'count(lag == 0)', for: '10s' }] });
  assert.equal(await news(40_000), ['firing: InOrder of cluster: 2']);
});

test('thousands of rules of Prometheus are spread over a minute', () => {
  const rules = Array.from({ length: 2_000 }, (_, n) =>
    parseStoredRule(`r${n}`, { promql: 'up', prometheus: { name: 'A' } }),
  );
  const schedule = createSchedule();
  const rounds = Array.from({ length: 40 }, (_, round) => schedule.takeFromPrometheus(rules, 3_000 * round));
  assert.ok(rounds.every(({ length }) => length <= 101));
  for (const minute of [rounds.slice(0, 20), rounds.slice(20)]) assert.is(new Set(minute.flat()).size, 2_000);
});

test.run();
