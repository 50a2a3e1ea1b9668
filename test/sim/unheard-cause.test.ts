// level: full
// A built-in alert that the routes of an alertmanager.yml give to nobody must not act as a source of its `inhibit_rules`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { managedBroker } from '../support/managed-broker.ts';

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

test.run();
