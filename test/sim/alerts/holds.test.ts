// level: slow
// watchdog: 200s
// What keeps an alert pending has a reason and a deadline. Complete brokers run on virtual time. planned.test.ts has reboots and installations.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { DAY_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import type { HostService } from '../../../src/core/data/model/host-service.ts';
import { parseSelector } from '../../../src/core/data/model/names.ts';
import { FEATURES, REQUIRED_FEATURES } from '../../../src/core/features/control/features.ts';
import { writeBody } from '../../support/exporters.ts';
import { withNewRules } from '../../support/new-rules.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

/** @param page the values of series, by their selectors. Tests change them. */
async function watched(page: Record<string, number>, readsFormats = [...FEATURES]) {
  const told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: { state: string; rule: string }[] };
    for (const { state, rule } of alerts) told.push(`${state === 'firing' ? '' : 'over: '}${rule}`);
    if (body.includes('A scrape of') && !told.includes('target-down')) told.push('a message names the scrape');
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  const alerts = () => cluster.broker(id).alerts;
  const ask = <T>(answer: Promise<T>) => answerOf(cluster, 'the broker answers', answer);
  cluster.start(id, { readsFormats });
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(
    cluster,
    Object.keys(page).map((selector) => parseSelector(selector).name),
  );
  await ask(alerts().putReceiver('ops', { url: 'https://ops/' }));

  function scrape() {
    const timestamp = Math.floor(cluster.clock.now());
    const timeseries = Object.entries(page).map(([selector, value]) => {
      const { name: __name__, labels } = parseSelector(selector);
      const all = Object.entries({ __name__, instance: 'web', ...Object.fromEntries(labels) });
      return { labels: all.map(([name, text]) => ({ name, value: text })), samples: [{ timestamp, value }] };
    });
    const request = { body: writeBody(timeseries) };
    return ask(cluster.broker(id).service.write(request, { forwarded: false, remoteAddress: '' }));
  }

  const alertsOf = (rule: string) =>
    alerts()
      .list()
      .alerts.filter((alert) => alert.rule === rule);
  return {
    alerts,
    alertsOf,
    put: (name: string, rule: object) => ask(alerts().putRule(name, rule, undefined)),
    find: (services: HostService[]) =>
      startAgent(cluster, 'web', 1, 5_000, { services: { list: () => services, stop() {} } }),
    /** Returns what `vedette alerts explain` says about an alert of the rule, and the time that its hold has left. */
    explain(rule: string) {
      const [fate] = alerts().explain(alertsOf(rule)[0]?.id ?? '').receivers;
      return { reason: fate?.reason, leftMs: (fate?.untilMs ?? 0) - cluster.clock.now() };
    },
    async restart() {
      cluster.crash(id);
      cluster.start(id);
      await cluster.until('the broker is ready', allReady(cluster));
    },
    /** Scrapes for this time, and returns the messages. */
    async news(seconds: number, isOverloaded = false) {
      for (const endMs = cluster.clock.monotonic() + 1_000 * seconds; cluster.clock.monotonic() < endMs; ) {
        await scrape();
        if (isOverloaded) cluster.pause(id);
        await cluster.advance(isOverloaded ? 2_500 : 5_000);
        if (isOverloaded) cluster.resume(id);
        await cluster.advance(100);
      }
      return told.splice(0).sort();
    },
  };
}

/** Such a rule is also breached if rows are late. */
const FEW_ORDERS = { promql: 'sum by (shop) (orders) < 1', each: 'series' };

test('an overload holds a critical rule for three minutes, and a warning for as long as it lasts', async () => {
  const page = { 'orders{shop=a}': 1 };
  const { news, put, explain } = await watched(page);
  await put('urgent', { ...FEW_ORDERS, severity: 'critical' });
  await put('mild', FEW_ORDERS);
  await news(30);
  assert.equal(await news(60, true), ['brokers-overloaded']);
  page['orders{shop=a}'] = 0;
  assert.equal(await news(60, true), []);
  const { reason, leftMs } = explain('urgent');
  assert.is(reason, 'Not sent: it is held: the brokers are in trouble, so rows may be late.');
  assert.ok(leftMs > 0 && leftMs < 2 * MINUTE_MS);
  assert.equal(await news(120, true), ['urgent']);
  assert.equal(await news(120), ['mild']);
});

test('an overload puts off the end of an alert only if its rule reads a series', async () => {
  const page = { orders: 1 };
  const { news, put } = await watched(page);
  await put('busy', { promql: 'orders > 0', for: '0s', prometheus: { name: 'Busy' } });
  await put('drill', { promql: 'vector(1) > 0', for: '0s', prometheus: { name: 'Drill' } });
  assert.equal(await news(30), ['busy', 'drill']);
  assert.equal(await news(60, true), ['brokers-overloaded']);
  page.orders = 0;
  await put('drill', { promql: 'vector(1) > 1', for: '0s', prometheus: { name: 'Drill' } });
  assert.equal(await news(60, true), ['over: drill']);
  assert.equal(await news(180), ['over: busy']);
});

test('a hold lists only some alerts of a fleet, and its time does not count toward `for`', async () => {
  const page = Object.fromEntries(Array.from({ length: 100 }, (_, shop) => [`orders{shop=${shop}}`, 1]));
  const { news, put, alerts, alertsOf } = await watched(page);
  await put('mild', { ...FEW_ORDERS, for: '2m' });
  await news(60, true);
  for (const series of Object.keys(page)) page[series] = 0;
  await news(150, true);
  assert.is(alertsOf('mild').length, 20);
  assert.throws(
    () => alerts().explain('mild/shop=99'),
    /lists only 20 held alerts\. Others may be held too, until \S+Z: the brokers are in trouble/,
  );
  assert.equal(await news(90), []);
  assert.is((await news(150)).filter((rule) => rule === 'mild').length, 100);
});

test(
  'what was down before an upgrade stays pending for a day, which a restart does not begin anew',
  withNewRules(['mongodb'], async () => {
    const before = [...REQUIRED_FEATURES];
    const { news, restart, explain } = await watched({ 'mongodb_up{job=db}': 0 }, before);
    await news(60);
    await restart();
    assert.equal(await news(120), []);
    await restart();
    assert.equal(await news(60), []);
    const { reason, leftMs } = explain('mongodb-down');
    assert.is(reason, 'Not sent: it is held: it has failed since before the upgrade that brought its rule.');
    assert.is(Math.round((DAY_MS - leftMs) / MINUTE_MS), 3);
  }),
);

test('the scrape of a service that is down is left to the alert about that service', async () => {
  const page = { 'up{job=caddy,port=2019}': 1, 'caddy_up{job=caddy,port=2019}': 1 };
  const { news, explain, alertsOf } = await watched(page);
  await news(45);
  Object.assign(page, { 'up{job=caddy,port=2019}': 0, 'caddy_up{job=caddy,port=2019}': 0 });
  assert.equal(await news(300), ['caddy-down']);
  assert.is(explain('target-down').reason, 'Not sent: it is held: caddy-down tells of this outage.');
  Object.assign(page, { 'up{job=caddy,port=2019}': 1, 'caddy_up{job=caddy,port=2019}': 1 });
  assert.equal(await news(90), ['over: caddy-down']);
  assert.equal(alertsOf('target-down'), []);
});

test('an exporter that fails is told after a minute, unless its server has failed with it', async () => {
  const EXPORTER = 'up{job=postgres_exporter,port=9187}';
  const SERVER = 'pg_up{job=postgresql,port=5432}';
  const page = { [EXPORTER]: 1, [SERVER]: 1 };
  const { news, find, explain } = await watched(page);
  find([
    { name: 'postgresql', port: 5432, state: 'read' },
    { name: 'postgres_exporter', port: 9187, state: 'read' },
  ]);
  await news(45);
  Object.assign(page, { [EXPORTER]: 0, [SERVER]: 0 });
  assert.equal(await news(180), ['postgresql-down']);
  page[SERVER] = 1;
  assert.equal(await news(60), ['over: postgresql-down']);
  assert.is(explain('target-down').reason, 'Not sent: it is held: its service may be down, too.');
  assert.equal(await news(60), ['target-down']);
});

test.run();
