// level: slow
// watchdog: 300s
// What a host announces gets time: whole brokers and agents on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { writeBody } from '../../support/exporters.ts';
import { createPlannedHost, PLANNED_METRICS } from '../../support/planned-host.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('planned changes');
/** The stories begin at 03:11. */
const START_MS = Date.parse('2026-03-01T03:10:30Z');
const OFFLINE = 'shop is offline';
const DOWN = 'Redis on shop is down';
const NOT_BACK = `${OFFLINE}. shop was shut down at 03:11 UTC and has not come back.`;

interface Sent {
  readonly state: string;
  readonly text: string;
  readonly holds?: { readonly alerts: readonly { readonly text: string }[] };
}

/** The host `shop` has a Redis and a check. With `isSingle`, it runs that check itself, by a name that nobody knows as its own. */
async function started({ brokers = 1, isSingle = false } = {}) {
  const told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: Sent[] };
    const texts = alerts.map(({ state, text }) => (state === 'firing' ? text : `over: ${text}`));
    const held = alerts.flatMap(
      ({ holds }) => holds?.alerts.map(({ text }) => text).filter((text) => text === DOWN) ?? [],
    );
    told.push([...texts.sort(), ...held].join(' | '));
  };
  const options = { brokers, shards: 1, replicas: brokers, seed: 1, heartbeatMs: 1_000, startMs: START_MS };
  const cluster = createWorld({ ...options, sendMessage });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  await switchOffRulesWithoutData(cluster, PLANNED_METRICS);
  const running = () => cluster.ids.find((id) => cluster.isRunning(id)) as BrokerId;

  async function call<Answer>(path: string, body?: object): Promise<Answer> {
    const asked = cluster.fetchJson(`http-${running()}:1`, `/api/v1/${path}`, body && { method: 'PUT', body });
    const answer = await answerOf(cluster, path, asked);
    assert.is(answer.status, 200, JSON.stringify(answer.body));
    return answer.body as Answer;
  }

  await call('alerts/receivers/ops', { url: 'https://ops/' });
  await call('checks/home', { url: isSingle ? 'http://www.example.com/' : 'http://shop/', every: '10s' });
  const serves = (): boolean => shop.state.serves;
  const shop = createPlannedHost(cluster, 'shop', isSingle ? serves : undefined);
  if (!isSingle) createPlannedHost(cluster, 'prober', serves);
  await cluster.advance(START_MS + 30_000 - cluster.clock.now());

  /** Lets so many seconds pass. Returns the messages since the last call. */
  async function news(seconds: number): Promise<string[]> {
    await cluster.advance(1_000 * seconds);
    return told.splice(0);
  }

  /** The host boots, and its service needs so many seconds to start. */
  async function comeBack(seconds: number): Promise<void> {
    shop.boot();
    await cluster.advance(1_000 * seconds);
    shop.state.serves = true;
  }

  async function setLimit(plannedMs: number): Promise<void> {
    const { version } = await call<{ version: number }>('cluster/config');
    await call('cluster/config', { version, config: { 'alerts.plannedMs': plannedMs } });
  }

  return { cluster, shop, call, news, comeBack, setLimit };
}

test('a reboot of one minute sends nothing, and each held alert says why and until when', async () => {
  const { cluster, shop, call, news, comeBack } = await started();
  const limitMs = cluster.clock.now() + 180_000;
  await shop.shutDown();
  assert.equal(await news(60), []);
  const text = 'shop was shut down at 03:11 UTC and has not come back';
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.equal(alerts.map(({ rule, state }) => `${rule} ${state}`).sort(), [
    'check-down pending',
    'host-offline pending',
  ]);
  const { receivers } = await call<Json<'AlertFate'>>(`alerts/explain?id=${alerts[0]?.id}`);
  const untilMs = receivers[0]?.untilMs ?? 0;
  assert.ok(Math.abs(untilMs - limitMs) < 100);
  const reason = `Not sent: it is held for a planned change: ${text}.`;
  assert.equal(receivers, [{ name: 'ops', told: false, stage: 'hold', reason, untilMs }]);
  assert.equal((await call<Json<'PlannedList'>>('alerts/planned')).planned, [{ hostId: 'shop', text, untilMs }]);
  await comeBack(70);
  assert.equal(await news(120), []);
  assert.equal((await call<Json<'AlertList'>>('alerts')).past, []);
  assert.equal((await call<Json<'PlannedList'>>('alerts/planned?host=shop')).planned, []);
});

test('a host that never returns is told at the limit, also by a new leader, and its late boot gets time', async () => {
  const { cluster, shop, news, comeBack } = await started({ brokers: 3 });
  await shop.shutDown();
  assert.equal(await news(90), []);
  const leader = cluster.ids.find((id) => cluster.broker(id).alerts.runs.get('host-offline')) as BrokerId;
  const itsHost = createPlannedHost(cluster, leader);
  await news(10);
  // The leader's host shuts down, too.
  await itsHost.shutDown();
  cluster.stop(leader, () => {});
  assert.equal(await news(76), []);
  assert.equal(
    (await news(15)).flatMap((message) => message.split(' | ')).filter((text) => text.startsWith('shop')),
    [NOT_BACK],
  );
  await comeBack(60);
  assert.not.match((await news(30)).join(), /(?:^|,)Redis/);
});

test('a service that does not come back is told at the limit, with the reboot', async () => {
  const { shop, news } = await started();
  await shop.shutDown();
  await news(70);
  shop.boot();
  assert.equal(await news(108), []);
  const [message, ...more] = await news(15);
  assert.match(message ?? '', `shop was shut down at 03:11 UTC and booted at 03:12 UTC. | ${DOWN}`);
  assert.equal(more, []);
});

test('a crash gets no time, and its boot neither ends nor holds what is still broken', async () => {
  const { shop, news } = await started();
  shop.state.serves = false;
  assert.match((await news(60)).join(), DOWN);
  shop.crash();
  assert.match((await news(30)).join(), OFFLINE);
  shop.boot();
  assert.equal(await news(60), [`over: ${OFFLINE}`]);
});

test('an agent that is only stopped gets no time, nor does a crash just after a reboot', async () => {
  const { shop, news, comeBack } = await started();
  await shop.stopAgent();
  assert.equal(await news(30), [OFFLINE]);
  await comeBack(0);
  assert.equal(await news(20), [`over: ${OFFLINE}`]);
  await shop.shutDown();
  await comeBack(20);
  shop.crash();
  assert.match((await news(30)).join(), OFFLINE);
});

test('a second reboot gets time, and a loop gets none', async () => {
  const { shop, news, comeBack } = await started();
  for (let reboots = 0; reboots < 2; reboots++) {
    await shop.shutDown();
    assert.equal(await news(40), []);
    await comeBack(0);
    assert.equal(await news(20), []);
  }
  await shop.shutDown();
  assert.match((await news(30)).join(), `${OFFLINE}. shop was shut down 3 times within 15m.`);
});

test('an upgrade may stop a service for a while, and what fails later gets no time', async () => {
  const { shop, news } = await started();
  shop.changePackage('/var/lib/rpm/rpmdb.sqlite');
  shop.state.serves = false;
  assert.equal(await news(35), []);
  shop.state.serves = true;
  assert.equal(await news(35), []);
  assert.equal(await news(30), []);
  shop.state.serves = false;
  assert.match((await news(50)).join(), DOWN);
});

test('what is still down 40 s after an installation or a boot is told then', async () => {
  const upgraded = await started();
  upgraded.shop.changePackage();
  upgraded.shop.state.serves = false;
  assert.equal(await upgraded.news(45), []);
  assert.match((await upgraded.news(25)).join(), /was changing packages.*Redis on shop is down/);

  const { shop, news } = await started();
  await shop.shutDown();
  await news(20);
  shop.boot();
  await news(15);
  shop.state.hasBooted = true;
  assert.equal(await news(38), []);
  assert.match((await news(20)).join(), /booted at.*Redis on shop is down/);
});

test('a site is told 40 s after an installation if requests still fail, but not if nobody has asked since', async () => {
  const broken = await started();
  broken.shop.changePackage();
  broken.shop.state.siteFailedMs = Number.POSITIVE_INFINITY;
  assert.equal(await broken.news(45), []);
  assert.match((await broken.news(25)).join(), /requests to shop.example on shop fail/);

  const { cluster, shop, news } = await started();
  shop.changePackage();
  shop.state.siteFailedMs = cluster.clock.now() + 5_000;
  assert.equal(await news(300), []);
  shop.state.siteFailedMs = cluster.clock.now();
  assert.match((await news(20)).join(), /requests to shop.example on shop fail/);
});

test("apt's daily look holds its lock, but changes nothing, and gets no time", async () => {
  const { shop, news, call } = await started();
  shop.lockPackages();
  shop.startUnit();
  await news(5);
  assert.equal((await call<Json<'PlannedList'>>('alerts/planned')).planned, []);
});

test('installations that follow each other hold an outage for no longer than the limit', async () => {
  const { shop, news } = await started();
  shop.state.serves = false;
  for (let seconds = 0; seconds < 180; seconds += 20) {
    shop.changePackage();
    assert.equal(await news(20), []);
  }
  shop.changePackage();
  assert.match((await news(30)).join(), /shop was changing packages at 03:1[34] UTC\. \| Redis on shop is down/);
});

test('a lock that is stuck gets the limit once, and an alert that fires stays', async () => {
  const { shop, news, setLimit } = await started();
  await setLimit(60_000);
  shop.lockPackages();
  shop.changePackage();
  await news(60);
  shop.state.serves = false;
  assert.match((await news(50)).join(), DOWN);
  shop.changePackage();
  assert.equal(await news(90), []);
});

test("a scrape target that fails with the host's service waits, and a user's rule does not", async () => {
  const { cluster, shop, call, news } = await started();
  await call('alerts/rules/mine', { promql: 'redis_up == 0', message: 'mine' });
  shop.changePackage();
  shop.state.serves = false;
  const told: string[] = [];
  for (const value of [1, 1, 1, 1, 0, 0, 0, 0]) {
    const labels = Object.entries({ __name__: 'up', instance: 'shop:3000', job: 'app' });
    const samples = [{ timestamp: Math.floor(cluster.clock.now()), value }];
    const body = writeBody([{ labels: labels.map(([name, text]) => ({ name, value: text })), samples }]);
    const { service } = cluster.broker(cluster.ids[0] as BrokerId);
    await answerOf(cluster, 'a write', service.write({ body }, { forwarded: false, remoteAddress: '' }));
    shop.changePackage();
    told.push(...(await news(15)));
  }
  assert.match(told.join('\n'), /^shop: mine[^|\n]*$/);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.is(alerts.find(({ rule }) => rule === 'target-down')?.state, 'pending');
});

test('with a limit of 0, a reboot is told like a crash', async () => {
  const { shop, news, setLimit } = await started();
  await setLimit(0);
  await shop.shutDown();
  assert.match((await news(30)).join(), OFFLINE);
});

test('a shutdown is announced when its first unit stops, so the network may go before the agent', async () => {
  const { cluster, shop, news } = await started();
  shop.beginShutdown();
  await news(2);
  cluster.links.inject('shop', '*', { cut: true });
  assert.equal(await news(40), []);
  await shop.stopAgent();
  assert.equal(await news(60), []);
});

for (const [story, stopsFirst, offSeconds] of [
  ['for a minute', 'agent', 60],
  ['for longer than the limit', 'agent', 240],
  ['although its broker stops before its agent', 'broker', 60],
] as const)
  test(`a single server sends nothing when it reboots ${story}`, async () => {
    const { cluster, shop, news, comeBack } = await started({ isSingle: true });
    const id = cluster.ids[0] as BrokerId;
    if (stopsFirst === 'agent') {
      shop.beginShutdown();
      await news(20);
      await shop.stopAgent();
    }
    cluster.stop(id, () => {});
    await cluster.until('the broker has stopped', () => !cluster.isRunning(id));
    if (stopsFirst === 'broker') await shop.shutDown();
    await cluster.advance(1_000 * offSeconds);
    cluster.start(id);
    await comeBack(70);
    assert.equal(await news(120), []);
  });

test.run();
