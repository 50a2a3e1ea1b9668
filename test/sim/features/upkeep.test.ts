// level: slow
// watchdog: 180s
// vedette tells of its own failures: of its dashboard and its backups while they last, and of its brokers afterwards.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { createLocalPool } from '../../../src/actors/base/api/query-client.ts';
import { reportPresence } from '../../../src/actors/dashboard/presence.ts';
import { overGaps } from '../../../src/actors/query/queries/over-gaps.ts';
import { toTimestamp } from '../../../src/actors/query/queries/timestamps.ts';
import { lossKind, messageHoldKind, OPEN_END } from '../../../src/core/features/upkeep/recovery.ts';
import { firing, get, promqlAnswer, write } from '../../support/exporters.ts';
import { hostRows } from '../../support/rows.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { answerOf, commit } from '../../support/scenes.ts';

const test = suite('upkeep');
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

async function watched(brokers = 1, options: Partial<WorldOptions> = {}) {
  const sent: string[] = [];
  const world = createWorld({
    seed: 1,
    brokers,
    shards: 1,
    replicas: 3,
    heartbeatMs: 500,
    ...options,
    async sendMessage(_, { body }) {
      const { alerts } = JSON.parse(String(body)) as { alerts: { state: string; text: string }[] };
      sent.push(...alerts.map(({ state, text }) => `${state}: ${text}`));
    },
  });
  for (const id of world.ids) world.start(id);
  const [first] = world.ids as [(typeof world.ids)[number]];
  const ask = <T>(answer: Promise<T>) => answerOf(world, 'the broker answers', answer);
  await world.advance(MINUTE);
  await switchOffRulesWithoutData(world);
  await ask(world.broker(first).alerts.putReceiver('ops', { url: 'https://example.com/hook' }));
  return {
    world,
    first,
    ask,
    upkeep: () => world.broker(first).upkeep,
    async news(ms: number): Promise<string[]> {
      await world.advance(ms);
      return sent.splice(0);
    },
    startDashboard: (name: string) =>
      reportPresence({
        name,
        report: () => ({ version: '1.0.0' }),
        ask: (_, path, change) => world.fetchJson(`http-${first}:1`, path, change),
        clock: world.clock,
      }),
  };
}

test('the death of the last dashboard is told after two minutes, and a restart or a removal is not', async () => {
  const { news, startDashboard, ask, upkeep } = await watched();
  assert.equal(await news(3 * MINUTE), [], 'none is installed');
  const one = startDashboard('web-1');
  let other = startDashboard('web-2');
  await news(MINUTE);
  one.stop();
  assert.equal(await news(3 * MINUTE), [], 'the other one answers');
  other.stop();
  assert.equal(await news(1.5 * MINUTE), []);
  other = startDashboard('web-2');
  assert.equal(await news(MINUTE), [], 'it was back in time');
  other.stop();
  assert.equal(await news(2.2 * MINUTE), ['firing: No dashboard answers; the last one ran on web-2']);
  const again = startDashboard('web-1');
  assert.match((await news(2 * MINUTE)).join(), /^ended: No dashboard answers[^,]*$/);
  again.stop();
  await ask(upkeep().forgetDashboards());
  assert.equal(await news(3 * MINUTE), []);
});

test('a restored cluster tells of no lost quorum while it holds its messages, and does afterwards', async () => {
  const { world, first, news, ask, upkeep } = await watched(3);
  const others = world.ids.filter((id) => id !== first);
  const hold = { kind: messageHoldKind.name, name: 'restored', body: JSON.stringify({ savedMs: 0 }) };
  await ask(world.broker(first).documents.change({ documentChanged: hold }));
  await news(5_000);
  for (const id of world.ids) world.crash(id);
  world.start(first);
  assert.equal(await news(3 * MINUTE), []);
  for (const id of others) world.start(id);
  assert.equal(await news(5 * MINUTE), []);
  assert.ok(await ask(upkeep().endHold()));
  await news(MINUTE);
  for (const id of others) world.crash(id);
  assert.equal(await news(2 * MINUTE), ['firing: The cluster has no quorum']);
});

test('a recording rule goes on over the short loss of a recovery, but not over a lost shard', async () => {
  const { world, first, ask } = await watched();
  const broker = world.broker(first);
  const isRecorded = async () => (await promqlAnswer(world, 'count_over_time(hourly[2m])')).data.result.length > 0;
  async function lose(fromMs: number): Promise<void> {
    const body = JSON.stringify({ shards: [0], fromMs, toMs: Math.round(world.clock.now()) });
    await ask(broker.documents.change({ documentChanged: { kind: lossKind.name, name: `${fromMs}`, body } }));
    await world.advance(5 * MINUTE);
  }
  const promql = 'count(last_over_time(vedette_build_info[1h])) or vector(0)';
  const rule = { method: 'PUT', body: { promql } } as const;
  await ask(world.fetchJson(`http-${first}:1`, '/api/v1/recording-rules/hourly', rule));
  await lose(world.clock.now() - 10_000);
  assert.match(String((await promqlAnswer(world, promql)).warnings), 'are not available');
  assert.ok(await isRecorded());
  await lose(0);
  assert.not(await isRecorded());
});

/** A cluster that has just been restored from a backup of an hour ago. */
async function restored(brokers = 1, toMs = OPEN_END, options: Partial<WorldOptions> = {}) {
  const scene = await watched(brokers, options);
  const { world, first, ask } = scene;
  const body = JSON.stringify({ shards: [0], fromMs: Math.round(world.clock.now() - HOUR), toMs });
  await ask(world.broker(first).documents.change({ documentChanged: { kind: lossKind.name, name: 'gap', body } }));
  await world.advance(6_000);
  const isComplete = async (range: string) =>
    (await get<{ complete: boolean }>(world, `/api/v1/aggregate?metric=queue&fn=count&${range}`)).complete;
  return { ...scene, isComplete };
}

test('the gap of a restore ends when the cluster starts, and stays so through restarts', async () => {
  const { world, isComplete } = await restored(3);
  const claims = async () => [
    await isComplete('start=-3h&end=-2h'),
    await isComplete('start=-30m'),
    await isComplete('start=-3s'),
  ];
  assert.equal(await claims(), [true, false, true]);
  const losses = () => world.ids.map((id) => world.broker(id).upkeep.losses());
  const [known] = losses();
  world.ids.forEach(world.crash);
  await world.advance(MINUTE);
  for (const id of world.ids) world.start(id);
  await world.advance(MINUTE);
  assert.equal(
    [await claims(), losses()],
    [
      [true, false, true],
      [known, known, known],
    ],
  );
});

test('a gap that a wrong clock has ended years ahead is ended anew', async () => {
  const { isComplete } = await restored(1, Date.parse('2099-01-01'));
  assert.equal([await isComplete('start=-30m'), await isComplete('start=-500ms')], [false, true]);
});

test('a leader whose clock is behind shortens no loss', async () => {
  const { world, first, ask, upkeep } = await watched();
  const now = Math.round(world.clock.now());
  const losses = [
    { shards: [0], fromMs: 0, toMs: now + 10_000 * HOUR },
    { shards: [0], fromMs: now - HOUR, toMs: now + 2 * HOUR },
  ];
  for (const loss of losses) {
    const documentChanged = { kind: lossKind.name, name: `${loss.fromMs}`, body: JSON.stringify(loss) };
    await ask(world.broker(first).documents.change({ documentChanged }));
  }
  await world.advance(11_000);
  assert.equal(upkeep().losses(), losses);
});

test('a gap does not hide from rules that older samples are missing', async () => {
  const { world, first, ask } = await restored(1, OPEN_END, { memoryBytes: 4_000 });
  const { service } = world.broker(first);
  const now = Math.round(world.clock.now());
  // This cluster has no history, so it loses the rows for which its memory has no room.
  const times = Array.from({ length: 1_000 }, (_, at) => now - 5 * HOUR + at);
  await commit(world, hostRows('shop', [{ metric: 'queue', labels: {}, unit: '', kind: 'gauge' }], times, times));
  async function isComplete(hours: number): Promise<boolean> {
    const request = { metric: 'queue', startTime: toTimestamp(now - hours * HOUR) };
    const pool = overGaps(createLocalPool(service));
    return (await ask(pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })))).complete;
  }
  assert.equal([await isComplete(2), await isComplete(6)], [true, false]);
});

test('rules whose window reaches into the gap tell of trouble, and of nothing else', async () => {
  const { world, first, ask, news } = await restored();
  const rules = {
    together: { metric: 'queue', fn: 'last', window: '10m', together: true, threshold: 10, for: '30s' },
    query: { promql: 'last_over_time(queue[1d])', threshold: 10, for: '30s' },
    earlier: { promql: 'queue unless queue offset 30m', threshold: 10, for: '30s' },
  };
  for (const [name, body] of Object.entries(rules)) {
    const saved = await ask(
      world.fetchJson(`http-${first}:1`, `/api/v1/alerts/rules/${name}`, { method: 'PUT', body }),
    );
    assert.is(saved.status, 200, JSON.stringify(saved.body));
  }
  async function report(length: number): Promise<string[]> {
    const told: string[] = [];
    for (let round = 0; round < 12; round++) {
      await write(world, 'shop', Math.round(world.clock.now()), [['queue', length]]);
      told.push(...(await news(10_000)));
    }
    return told;
  }
  assert.equal(await report(1), []);
  assert.not.equal(await report(50), []);
  assert.equal(firing(world).sort(), ['earlier shop', 'query shop', 'together cluster']);
  await report(1);
  assert.equal(firing(world), []);
});

test('a backup that fails or stays away is told, until one succeeds', async () => {
  const { world, first, news, ask, upkeep } = await watched();
  const report = (event: 'scheduled' | 'started' | 'ended', problem = '') =>
    ask(upkeep().reportBackup(first, { event, directory: '/srv/backups', problem }));
  const sleep = (hours: number) => world.clockOf(first).jump(hours * HOUR);
  const about = async (ms: number) => (await news(ms)).filter((text) => text.includes('backup'));
  await report('scheduled');
  sleep(24);
  await report('started');
  await report('ended');
  sleep(25);
  assert.equal(await about(2 * MINUTE), [], 'the clocks were set back for the winter');
  await report('started');
  await report('ended', 'the disk is full');
  assert.equal(await about(2 * MINUTE), ['firing: The backup of broker-1 has failed: the disk is full']);
  await report('started');
  assert.equal(await about(MINUTE), []);
  await report('ended');
  assert.match((await about(2 * MINUTE)).join(), /^ended/);
  await report('started');
  await report('started');
  assert.match((await about(2 * MINUTE)).join(), /^firing: .* the last one was interrupted$/);
  await report('ended');
  await about(2 * MINUTE);
  sleep(27);
  assert.equal(await about(2 * MINUTE), ['firing: The backup of broker-1 is late: the last one was made 27 h ago']);
});

test('a shard that no backup has is told, until a second broker saves it', async () => {
  const { world, first, news, ask, upkeep } = await watched(3);
  const second = world.ids[1] ?? '';
  const save = (broker: string, lacks: string[]) =>
    ask(upkeep().reportBackup(broker, { event: 'ended', directory: '/srv/backups', lacks }));
  await save(first, []);
  assert.equal(await news(2 * MINUTE), []);
  await save(first, ['shard-1', 'shard-2']);
  assert.equal(await news(2 * MINUTE), [
    'firing: The backup of broker-1 lacks shard-1, shard-2, and so does every other. Run "vedette install backup" on more brokers',
  ]);
  await save(second, ['shard-0']);
  assert.match((await news(2 * MINUTE)).join(), /^ended[^]*$/);
});

const TOLD = /^firing: Nothing was watched for 2[01] min, from 20\d\d-\S+ \S+ to 20\d\d-\S+ \S+ UTC$/;

for (const brokers of [1, 3])
  test(`after ${brokers} of ${brokers} brokers were down, one message says for how long, and the dashboard is not blamed`, async () => {
    const { world, news, startDashboard } = await watched(brokers);
    startDashboard('web-1');
    await news(MINUTE);
    for (const minutes of [4, 20]) {
      world.ids.forEach(world.crash);
      await news(minutes * MINUTE);
      for (const id of world.ids) world.start(id);
      const messages = await news(7 * MINUTE);
      if (minutes === 4) assert.equal(messages, []);
      else assert.match(messages.join('\n'), TOLD, messages.join('\n'));
    }
  });

test('a server that was frozen says so, too', async () => {
  const { world, first, news } = await watched();
  world.pause(first);
  await news(20 * MINUTE);
  world.resume(first);
  assert.match((await news(7 * MINUTE)).join('\n'), TOLD);
});

test('a broker that was away while the others worked says nothing, even if it leads at once', async () => {
  const { world, first, news, ask } = await watched(3);
  world.crash(first);
  await news(7 * MINUTE);
  world.start(first);
  await world.until('it is back', () => world.broker(first).health().ready);
  await ask(world.broker(first).admin.transfer('control', first));
  assert.not.match((await news(2 * MINUTE)).join(), 'Nothing was watched');
});

test.run();
