// level: slow
// A rule that has lost a metric says so. A metric that is meant to come and go raises nothing.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { scrapedBroker } from '../../support/scraped-broker.ts';

const test = suite('blind rules');
const MINUTE = 60_000;

async function watching() {
  const world = await scrapedBroker();
  await world.keepOnly('rule-blind');
  await world.put('rule-blind', { for: '5s' });
  const blind = async (ms: number) => (await world.news(ms)).filter((text) => text.startsWith('rule-blind'));
  const texts = () =>
    world
      .alerts()
      .list()
      .alerts.map(({ text }) => text);
  return { ...world, blind, texts };
}

test('saving a rule warns of a metric that has had no series, unless the rule works without it', async () => {
  const { add, load, record, news } = await watching();
  add('api', 'shop', { queue: 1 });
  await news(MINUTE);
  await record('typo:sum', { promql: 'sum(qeueu)' });
  const warned = async (expr: string) =>
    (await load('Rule', { expr })).warnings.map((text) => /the metric (.*) in the last day/.exec(text)?.[1]);
  assert.equal(await warned('qeueu > 5'), ['qeueu']);
  assert.equal(await warned('queue{job="shpo"} > 5'), ['queue{job="shpo"}']);
  assert.equal(await warned('queue / rate(done_total[5m]) > 5'), ['done_total']);
  assert.equal(await warned('old > 5 or new > 5'), ['old or new']);
  assert.equal(await warned('typo:sum > 5'), ['qeueu']);
  for (const expr of [
    'queue{state="stuck"} > 5',
    'absent(backup_done)',
    'backup_done == 0 or absent_over_time(backup_done[1h])',
    'queue > 5 unless on () maintenance',
    'queue > 5 or queue_length > 5',
    '(sum(failures) or vector(0)) > 5',
    'count(ALERTS) > 5',
    'systemd_unit_state > 0',
  ])
    assert.equal(await warned(expr), [], expr);
});

for (const [sender, options] of [
  ['a scraper', { everyMs: 15_000 }],
  ['a sender without `up` and stale markers', { everyMs: 2_000, hasUp: false, hasMarkers: false }],
] as const)
  test(`every kind of rule is blind within a minute when ${sender} renames its metrics, until they are back`, async () => {
    const { add, load, put, record, blind, texts } = await watching();
    const api = add('api', 'shop', { queue: 5, requests_total: 3, version: 1 }, options);
    await record('requests:rate', { promql: 'rate(requests_total[1m])' });
    await put('metric', { metric: 'queue', threshold: 100 });
    await put('query', { promql: 'queue', threshold: 100 });
    await load('Rate', { expr: 'rate(requests_total{code="500"}[5m]) > 0' });
    await load('Recorded', { expr: 'requests:rate > 100' });
    await load('Either', { expr: 'queue > 100 or queue_length > 100' });
    assert.equal(await blind(1.5 * MINUTE), []);
    delete api.page['queue'];
    delete api.page['requests_total'];
    api.page['queue_length'] = 5;
    const fired = ['Rate', 'Recorded', 'metric', 'query'].map((name) => `rule-blind ${name} firing`);
    assert.equal(await blind(1.5 * MINUTE), fired);
    assert.ok(texts().includes('Rule Rate is blind: requests_total has no series any more'), texts().join());
    Object.assign(api.page, { queue: 5, requests_total: 3 });
    assert.equal(
      await blind(MINUTE),
      fired.map((text) => text.replace('firing', 'ended')),
    );
  });

test('an alert that loses its metric does not end as if all were well', async () => {
  const { add, load, news, alerts } = await watching();
  const api = add('api', 'shop', { queue: 500, lag: 500, version: 1 }, { everyMs: 5_000 });
  await load('Queue', { expr: 'queue > 100', annotations: { summary: 'The queue is long' } });
  await load('Lag', { expr: 'lag > 100', annotations: { summary: 'It lags' } });
  assert.equal(await news(MINUTE), ['Lag api firing', 'Queue api firing']);
  delete api.page['queue'];
  api.page['lag'] = 0;
  assert.equal(await news(1.5 * MINUTE), ['Lag api ended', 'Queue api ended', 'rule-blind Queue firing']);
  const ends = alerts()
    .list()
    .past.map(({ text }) => text);
  assert.equal(ends.filter((text) => text.includes('no data')).length, 1, ends.join());
  assert.match(ends.join(), /The queue is long.* \(no data: queue is no longer reported\)/);
});

test('a metric is not taken for a sign of trouble because the first scrapes of its source have failed', async () => {
  const { add, load, blind } = await watching();
  const api = add('api', 'shop', {}, { everyMs: 15_000 });
  api.state = 'fails';
  await load('Queue', { expr: 'queue > 100' });
  await blind(2 * MINUTE);
  api.state = 'works';
  api.page['queue'] = 500;
  await blind(2 * MINUTE);
  delete api.page['queue'];
  assert.equal(await blind(2 * MINUTE), ['rule-blind Queue firing']);
});

test('metrics that exist only while something is wrong come and go quietly', async () => {
  const { add, load, put, blind } = await watching();
  const api = add('api', 'shop', { version: 1, failed_backups: 2 }, { everyMs: 5_000 });
  await load('Backup', { expr: 'failed_backups > 0' });
  await put('backup', { metric: 'failed_backups', threshold: 0 });
  await load('Stuck', { expr: 'max(stuck_seconds) > 300' });
  await load('Errors', { expr: 'rate(errors_total[1m]) > 5' });
  await load('Waiting', { expr: 'waiting{reason="crash"} == 1' });
  await blind(MINUTE);
  Object.assign(api.page, { stuck_seconds: 400, errors_total: 1, 'waiting{reason=start}': 1 });
  await blind(MINUTE);
  for (const name of Object.keys(api.page)) if (name !== 'version') delete api.page[name];
  assert.equal(await blind(7 * MINUTE), []);
});

test('no rule is blind because a source is down, silent or removed, or because one of two has lost the metric', async () => {
  const { add, load, blind } = await watching();
  const sources = (['fails', 'silent', 'removed'] as const).map((state) => ({
    state,
    target: add(state, state, { [state]: 5 }, { everyMs: 5_000 }),
  }));
  const web = add('web-1', 'web', { shared: 5, version: 1 });
  add('web-2', 'web', { shared: 5 });
  for (const metric of ['fails', 'silent', 'removed', 'shared']) await load(metric, { expr: `${metric} > 100` });
  await blind(2 * MINUTE);
  for (const { target, state } of sources) target.state = state;
  delete web.page['shared'];
  assert.equal(await blind(8 * MINUTE), []);
});

test('a metric that is rarer than the others of its job is not lost between its samples', async () => {
  const { add, load, blind } = await watching();
  add('api', 'shop', { version: 1 }, { everyMs: 5_000, hasUp: false });
  add('api', 'shop', { report: 5 }, { everyMs: 4 * MINUTE, hasUp: false });
  await load('Report', { expr: 'report > 100' });
  assert.equal(await blind(25 * MINUTE), []);
});

test('the alert outlasts a restart of the broker, and ends when the rule is repaired', async () => {
  const { add, load, blind, crash, start } = await watching();
  const api = add('api', 'shop', { queue: 5, length: 5 });
  await load('Queue', { expr: 'queue > 100' });
  await blind(2 * MINUTE);
  delete api.page['queue'];
  assert.equal(await blind(2 * MINUTE), ['rule-blind Queue firing']);
  await blind(65 * MINUTE);
  crash();
  await start();
  assert.equal(await blind(3 * MINUTE), []);
  await load('Queue', { expr: 'length > 100' });
  assert.equal(await blind(2 * MINUTE), ['rule-blind Queue ended']);
});

test.run();
