// level: full
// An alert that the routes of an alertmanager.yml give to nobody, or only late, must not hide another one.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { managedBroker } from '../../support/managed-broker.ts';

test('a built-in alert that reaches nobody holds nothing back', async () => {
  const broker = await managedBroker();
  await broker.apply({
    route: { receiver: 'null', group_wait: '1s', routes: [{ match: { team: 'shop' }, receiver: 'shop' }] },
    receivers: [{ name: 'null' }, { name: 'shop', webhook_configs: [{ url: 'http://shop/' }] }],
    inhibit_rules: [
      { source_match: { severity: 'critical' }, target_match: { severity: 'warning' }, equal: ['service'] },
    ],
  });
  broker.add('db', 'redis', { redis_up: 0 }, { everyMs: 5_000 });
  assert.equal(await broker.messages(90_000), []);
  assert.is(
    broker
      .alerts()
      .list()
      .alerts.find(({ rule }) => rule === 'redis-down')?.state,
    'firing',
  );
  await broker.load('Slow', { expr: 'vector(1)', labels: { team: 'shop', severity: 'warning' } });
  const sent = (await broker.messages(30_000)).map(({ body }) => body).join();
  assert.match(sent, 'Slow');
  assert.not.match(sent, 'redis-down');
});

test('a warning on a slow route replaces no critical alert', async () => {
  const broker = await managedBroker();
  await broker.apply({
    route: { receiver: 'ops', group_wait: '1s', routes: [{ match: { severity: 'warning' }, group_wait: '1h' }] },
    receivers: [{ name: 'ops', webhook_configs: [{ url: 'http://ops/' }] }],
  });
  await broker.load('Mine', { expr: 'redis_up == 0', labels: { severity: 'warning' } });
  broker.add('db', 'redis', { redis_up: 0 }, { everyMs: 5_000 });
  assert.match((await broker.messages(90_000)).map(({ body }) => body).join(), 'redis-down');
});

test.run();
