// level: slow
// watchdog: 240s
// An alert ends only with evidence that its problem has ended, and only observed time counts toward `for`.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { startAgent } from '../../support/scenes.ts';
import { scrapedBroker, startScrapingAgent } from '../../support/scraped-broker.ts';

const test = suite('alerts in outages');
const MINUTE = 60_000;

/** A target with errors and a long queue, a healthy one, and a firing alert of each kind of rule. */
async function troubled(options: { readonly hasUp?: boolean } = {}) {
  const world = await scrapedBroker();
  const { put, load, record, add, news } = world;
  await world.keepOnly();
  const api = add('api', 'shop', { errors_total: 1.5, queue: 500 }, options);
  const other = add('other', 'shop', { errors_total: 0, queue: 0 }, options);
  await record('errors:rate', { promql: 'rate(errors_total[5m])', every: '1m' });
  await record('queue:sum', { promql: 'sum(queue)', every: '1m' });
  await put('metric', { metric: 'queue', threshold: 100 });
  await put('metric-rate', { metric: 'errors_total', fn: 'increase', window: '5m', threshold: 300, recover: 300 });
  await put('query', { promql: 'rate(errors_total[5m]) > 1' });
  await put('threshold', { promql: 'sum by (job) (rate(errors_total[5m]))', threshold: 1 });
  await load('Rate', { expr: 'rate(errors_total[5m]) > 1' });
  await load('Queue', { expr: 'queue > 100' });
  await load('Sum', { expr: 'sum(queue) > 100' });
  await load('Subquery', { expr: 'sum_over_time(queue[4m:30s]) > 3000' });
  await load('Recorded', { expr: 'errors:rate > 1' });
  await load('RecordedSum', { expr: 'queue:sum > 100' });
  const fired = await news(6 * MINUTE);
  assert.is(fired.length, 10, fired.join());
  return { ...world, api, other, ends: fired.map((text) => text.replace('firing', 'ended')) };
}

test('a reboot of the only server ends no alert, and the end of the problem ends all', async () => {
  const { crash, start, news, api, other, ends } = await troubled();
  crash();
  api.state = other.state = 'silent';
  await news(5.5 * MINUTE);
  await start();
  assert.equal(await news(MINUTE), []);
  api.state = other.state = 'works';
  assert.equal(await news(7 * MINUTE), []);
  Object.assign(api.page, { errors_total: 0, queue: 0 });
  assert.equal(await news(2.5 * MINUTE), ends);
});

for (const [what, state, minutes, hasUp] of [
  ['scrapes that fail for longer than the range', 'fails', 7, true],
  ['scrapes that fail for a part of the range', 'fails', 3, true],
  ['a scraper that is away', 'silent', 12, true],
  ['a silent sender without `up`', 'silent', 7, false],
] as const)
  test(`no alert ends because of ${what}`, async () => {
    const { news, api } = await troubled({ hasUp });
    api.state = state;
    assert.equal(await news(minutes * MINUTE), []);
    api.state = 'works';
    assert.equal(await news(7 * MINUTE), []);
  });

test('a problem that has ended during an outage is resolved when the range has filled again', async () => {
  const { news, api, ends } = await troubled();
  api.state = 'fails';
  await news(6 * MINUTE);
  Object.assign(api.page, { errors_total: 0, queue: 0 });
  api.state = 'works';
  const early = await news(MINUTE);
  assert.equal(early, ['Queue api ended', 'Sum cluster ended']);
  assert.equal([...early, ...(await news(7 * MINUTE))].sort(), ends);
});

for (const hasUp of [true, false])
  test(`alerts end if their series are gone while the source reports, ${hasUp ? 'with' : 'without'} \`up\``, async () => {
    const { news, api, ends } = await troubled({ hasUp });
    api.page['version'] = 2;
    delete api.page['errors_total'];
    delete api.page['queue'];
    assert.equal(await news(4.5 * MINUTE), ends);
  });

test('alerts end if their target is removed, and one that is down holds only its own', async () => {
  const { news, add, api, other, ends } = await troubled();
  const third = add('third', 'mail', { queue: 0 });
  other.state = 'fails';
  // Through a recording rule, a sample counts for two lookbacks and the rule's interval.
  await news(12 * MINUTE);
  third.state = 'works';
  api.state = 'removed';
  assert.equal(await news(4.5 * MINUTE), ends);
});

test('an alert ends if a deployment replaces its source without stale markers', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  const old = add('pod-1', 'shop', { errors_total: 2 }, { hasUp: false });
  await load('Errors', { expr: 'sum(rate(errors_total[2m])) > 1' });
  assert.equal(await news(3 * MINUTE), ['Errors cluster firing']);
  add('pod-2', 'shop', { errors_total: 0 }, { hasUp: false });
  old.state = 'silent';
  assert.equal(await news(6 * MINUTE), ['Errors cluster ended']);
});

test('a target that keeps failing now and then does not keep an alert for ever', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  const api = add('api', 'shop', { errors_total: 5 }, { everyMs: 15_000 });
  await load('Errors', { expr: 'rate(errors_total[2m]) > 1' });
  assert.equal(await news(2 * MINUTE), ['Errors api firing']);
  api.page['errors_total'] = 0;
  const told: string[] = [];
  for (let round = 0; round < 12; round++) {
    api.state = 'fails';
    told.push(...(await news(45_000)));
    api.state = 'works';
    told.push(...(await news(75_000)));
  }
  assert.equal(told, ['Errors api ended']);
});

test('the alerts about a server stay while its exporter cannot reach it', async () => {
  const { keepOnly, add, news } = await scrapedBroker();
  await keepOnly('redis-saving-fails');
  const { page } = add('cache', 'redis', { redis_up: 1, redis_rdb_last_bgsave_status: 0 });
  assert.equal(await news(2 * MINUTE), ['redis-saving-fails cache firing']);
  page['redis_up'] = 0;
  delete page['redis_rdb_last_bgsave_status'];
  assert.equal(await news(4 * MINUTE), []);
  Object.assign(page, { redis_up: 1, redis_rdb_last_bgsave_status: 1 });
  assert.equal(await news(2 * MINUTE), ['redis-saving-fails cache ended']);
});

test('a reboot of a broker and of the agent that scrapes ends no alert', async () => {
  const { cluster, keepOnly, put, load, news, crash, start } = await scrapedBroker();
  await keepOnly();
  const startScraping = (seed: number) => startScrapingAgent(cluster, seed, 30_000);
  const { agent } = startScraping(1);
  await put('own', { promql: 'rate(errors_total[5m]) > 1' });
  await load('Theirs', { expr: 'rate(errors_total[5m]) > 1' });
  await load('Rows', { expr: 'rate(test_counter_total[5m]) > 0.5' });
  assert.is((await news(6 * MINUTE)).length, 3);
  agent.stop();
  await news(1_000);
  crash();
  await news(5.5 * MINUTE);
  await start();
  startScraping(2);
  assert.equal(await news(6 * MINUTE), []);
});

test('a new leader keeps the alert of a silent host although the samples with which it fired are gone', async () => {
  // The broker has no history, so later rows push these out of its memory.
  const { cluster, keepOnly, load, news, crash, start } = await scrapedBroker(undefined, { memoryBytes: 4_000 });
  await keepOnly();
  const { agent } = startAgent(cluster, 'web', 1);
  await load('Rows', { expr: `test_counter_total and on () vector(time()) < ${cluster.clock.now() / 1000 + 600}` });
  assert.equal(await news(5 * MINUTE), ['Rows web firing']);
  agent.stop();
  assert.equal(await news(12 * MINUTE), []);
  crash();
  await start();
  assert.equal(await news(3 * MINUTE), []);
  startAgent(cluster, 'web', 2);
  assert.equal(await news(2 * MINUTE), ['Rows web ended']);
});

test('duplicate-host does not end because both agents are away', async () => {
  const { cluster, keepOnly, news } = await scrapedBroker();
  await keepOnly('duplicate-host');
  const agents = [1, 2].map((seed) => startAgent(cluster, 'web', seed).agent);
  assert.equal(await news(MINUTE), ['duplicate-host web firing']);
  for (const agent of agents) agent.stop();
  assert.equal(await news(2 * MINUTE), []);
  startAgent(cluster, 'web', 3);
  assert.equal(await news(MINUTE), ['duplicate-host web ended']);
});

const CPU: SeriesDefinition[] = [{ metric: 'system.cpu.utilization', labels: {}, unit: '1', kind: 'gauge' }];

for (const what of ['the broker and the agent', 'the broker', 'the agent'])
  test(`an outage of ${what} does not count toward \`for\`, but the time before it does`, async () => {
    const { cluster, keepOnly, put, news, crash, start } = await scrapedBroker();
    await keepOnly('cpu-high');
    await put('cpu-high', { for: '2m' });
    const collector = { collect: (timestamp: number) => ({ timestamp, series: CPU, values: Float64Array.of(1) }) };
    const { agent } = startAgent(cluster, 'web', 1, 1_000, { collector });
    await news(75_000);
    if (what.includes('agent')) agent.stop();
    if (what.includes('broker')) crash();
    assert.equal(await news(5.5 * MINUTE), []);
    if (what.includes('broker')) await start();
    if (what.includes('agent')) startAgent(cluster, 'web', 2, 1_000, { collector });
    assert.equal(await news(40_000), []);
    assert.equal(await news(30_000), ['cpu-high web firing']);
  });

test('the last sample of a silent target does not fire an alert with `for`, but a rule about silence fires', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  const api = add('api', 'shop', { queue: 0 }, { everyMs: 15_000 });
  await load('Queue', { expr: 'queue > 100', for: '3m' });
  await load('Old', { expr: 'time() - timestamp(queue) > 60', for: '2m' });
  await news(2 * MINUTE);
  api.page['queue'] = 500;
  await news(30_000);
  api.state = 'silent';
  assert.equal(await news(4.5 * MINUTE), ['Old api firing']);
});

for (const [what, state, hasUp] of [
  ['a silent target', 'silent', true],
  ['a target whose scrapes fail', 'fails', true],
  ['a silent sender without `up`', 'silent', false],
] as const)
  test(`the old samples of ${what} in a range do not count toward \`for\``, async () => {
    const { keepOnly, put, load, add, news } = await scrapedBroker();
    await keepOnly();
    const api = add('api', 'shop', { queue: 0, errors_total: 0 }, { everyMs: 15_000, hasUp });
    await load('Rate', { expr: 'rate(errors_total[15m]) > 0', for: '3m' });
    await put('metric', { metric: 'queue', fn: 'avg', window: '15m', threshold: 1, for: '3m' });
    if (hasUp) await load('Max', { expr: 'max_over_time(queue[15m]) > 1', for: '3m' });
    await load('Absent', { expr: 'absent_over_time(queue{instance="api"}[1m])', for: '2m' });
    await news(2 * MINUTE);
    Object.assign(api.page, { queue: 500, errors_total: 5 });
    await news(1.5 * MINUTE);
    api.state = state;
    assert.equal(await news(4 * MINUTE), ['Absent api firing']);
    assert.equal(await news(4 * MINUTE), []);
    api.state = 'works';
    const firing = async (ms: number) => (await news(ms)).filter((text) => text.endsWith('firing'));
    assert.equal(await firing(MINUTE), []);
    assert.equal(await firing(1.5 * MINUTE), [
      ...(hasUp ? ['Max api firing'] : []),
      'Rate api firing',
      'metric api firing',
    ]);
  });

test('the old rows of a silent agent in a range do not count toward `for`', async () => {
  const { cluster, keepOnly, put, news } = await scrapedBroker();
  await keepOnly();
  await put('busy', { metric: 'system.cpu.utilization', fn: 'max', window: '10m', threshold: 0.9, for: '2m' });
  const collector = { collect: (timestamp: number) => ({ timestamp, series: CPU, values: Float64Array.of(1) }) };
  const { agent } = startAgent(cluster, 'web', 1, 1_000, { collector });
  await news(MINUTE);
  agent.stop();
  assert.equal(await news(4 * MINUTE), []);
  startAgent(cluster, 'web', 2, 1_000, { collector });
  assert.equal(await news(30_000), []);
  assert.equal(await news(MINUTE), ['busy web firing']);
});

test('an event in a range fires its alert although a scrape fails, or its target is removed', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Max', { expr: 'max_over_time(oom[15m]) > 0', for: '5m' });
  const node = add('node', 'pods', { oom: 1 }, { everyMs: 15_000 });
  const pod = add('pod', 'shop', { oom: 1 }, { everyMs: 15_000 });
  await news(1.5 * MINUTE);
  delete node.page['oom'];
  node.state = 'fails';
  pod.state = 'removed';
  await news(20_000);
  node.state = 'works';
  assert.equal(await news(4.5 * MINUTE), ['Max node firing', 'Max pod firing']);
});

test('an alert with `for` fires if its series ends while the target is up', async () => {
  const { keepOnly, put, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Max', { expr: 'max_over_time(oom[15m]) > 0', for: '5m' });
  await load('Increase', { expr: 'increase(errors_total[5m]) > 0', for: '5m' });
  await put('metric', { metric: 'oom', fn: 'max', window: '15m', threshold: 0.5, for: '5m' });
  const { page } = add('node', 'pods', { oom: 1, errors_total: 1 }, { everyMs: 15_000 });
  await news(2 * MINUTE);
  delete page['oom'];
  delete page['errors_total'];
  assert.equal(await news(4 * MINUTE), ['Increase node firing', 'Max node firing', 'metric node firing']);
});

test('an alert with `for` fires if a series ends without a stale marker while its source reports', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Queue', { expr: 'queue > 100', for: '4m' });
  add('api', 'shop', { version: 1 }, { everyMs: 15_000, hasUp: false });
  const worker = add('api', 'shop', { queue: 500 }, { everyMs: 15_000, hasUp: false });
  await news(2 * MINUTE);
  worker.state = 'silent';
  assert.equal(await news(3 * MINUTE), ['Queue api firing']);
});

test('an alert with `for` fires if a batch job reports a failure and exits', async () => {
  const { keepOnly, put, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Last', { expr: 'last_over_time(failed[1d]) > 0', for: '5m' });
  await load('Max', { expr: 'max_over_time(failed[30m]) > 0', for: '5m' });
  await put('metric', { metric: 'failed', fn: 'last', window: '1h', threshold: 0.5, for: '5m' });
  const job = add('db', 'backup', { failed: 1 }, { everyMs: 15_000, hasUp: false });
  await news(2 * MINUTE);
  job.state = 'silent';
  assert.equal(await news(4.75 * MINUTE), ['Last db firing', 'Max db firing', 'metric db firing']);
});

test('alerts end if their Pushgateway group is deleted, but not if a few scrapes fail', async () => {
  const { news, api, ends } = await troubled({ hasUp: false });
  api.state = 'fails';
  assert.equal(await news(3 * MINUTE), []);
  api.state = 'works';
  assert.equal(await news(6 * MINUTE), []);
  api.state = 'removed';
  assert.equal(await news(11 * MINUTE), ends);
});

test('the alert of a pushed group stays while its Pushgateway is down', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Failed', { expr: 'failed > 0' });
  const gateway = add('gateway', 'pushgateway', {});
  const group = add('db', 'backup', { failed: 1 }, { hasUp: false });
  assert.equal(await news(2 * MINUTE), ['Failed db firing']);
  gateway.state = group.state = 'fails';
  assert.equal(await news(70 * MINUTE), []);
  gateway.state = 'works';
  assert.equal(await news(7 * MINUTE), ['Failed db ended']);
});

test('alerts end after a single push, a federated result of a rule, and a stale marker of long ago', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Once', { expr: 'crashed > 0' });
  await load('Federated', { expr: 'instance:errors:rate > 0' });
  await load('Last', { expr: 'last_over_time(failed[15m]) > 0' });
  add('cron', 'report', { crashed: 1 }, { hasUp: false }).state = 'silent';
  const federated = add('api', '', { 'instance:errors:rate': 1 }, { hasUp: false });
  const group = add('db', 'backup', { failed: 1 }, { hasUp: false });
  assert.is((await news(2 * MINUTE)).length, 3);
  federated.state = group.state = 'removed';
  assert.equal(await news(21 * MINUTE), ['Federated api ended']);
  assert.equal(await news(50 * MINUTE), ['Last db ended', 'Once cron ended']);
});

test('an alert ends if its rule remembers a deleted group for longer than the list of hosts does', async () => {
  const { keepOnly, load, add, news } = await scrapedBroker();
  await keepOnly();
  await load('Last', { expr: 'last_over_time(failed[130m]) > 0' });
  const group = add('db', 'backup', { failed: 1 }, { hasUp: false });
  assert.equal(await news(2 * MINUTE), ['Last db firing']);
  group.state = 'removed';
  assert.equal(await news(137 * MINUTE), ['Last db ended']);
});

test.run();
