// level: slow
// watchdog: 240s
// The silence of jobs, targets and hosts is judged by the rhythm that they have.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { listHosts } from '../../support/scenes.ts';
import { scrapedBroker, startScrapingAgent } from '../../support/scraped-broker.ts';

const test = suite('rare reports');
const MINUTE = 60_000;
const MACHINE = { node_memory_MemTotal_bytes: 1000, node_memory_MemAvailable_bytes: 500 };
const ABOUT_SILENCE = ['job-silent', 'host-offline', 'target-down'];

test('a job in prometheus.yml with a scrape_interval of 6m is not silent', async () => {
  const { cluster, keepOnly, news } = await scrapedBroker();
  await keepOnly(...ABOUT_SILENCE);
  startScrapingAgent(cluster, 1, 6 * MINUTE);
  assert.equal(await news(20 * MINUTE), []);
});

test('remote write once an hour raises no alert, also after a restart, until a report is overdue', async () => {
  const { cluster, keepOnly, add, put, news, crash, start } = await scrapedBroker();
  await keepOnly(...ABOUT_SILENCE);
  await put('gone', { metric: 'vedette.host.offline', threshold: 0.5, hosts: ['speed'] });
  await put('slow', { promql: 'megabits < 10', prometheus: { name: 'slow', interval: '1m' } });
  const everyMs = 60 * MINUTE;
  const all = [
    add('speed', 'speedtest', { megabits: 5 }, { everyMs }),
    add('nas', 'node', MACHINE, { everyMs }),
    add('meter', 'power', { watts: 1 }, { everyMs: 30 * MINUTE, hasUp: false }),
  ];
  assert.equal(await news(61 * MINUTE), ['slow speed firing']);
  crash();
  await start();
  assert.equal(await news(50 * MINUTE), []);
  assert.equal(
    (await listHosts(cluster)).map(({ state }) => state),
    ['online', 'online', 'online'],
  );
  for (const target of all) target.state = 'silent';
  assert.equal(await news(9 * MINUTE), []);
  assert.equal(await news(6 * MINUTE), [
    'gone speed firing',
    'job-silent job=node firing',
    'job-silent job=power firing',
  ]);
});

test('an outage does not pass for the interval of a job', async () => {
  const { cluster, keepOnly, add, news } = await scrapedBroker();
  await keepOnly(...ABOUT_SILENCE);
  const api = add('api', 'shop', {});
  await news(2 * MINUTE);
  api.state = 'silent';
  assert.equal(await news(12 * MINUTE), ['job-silent job=shop firing']);
  api.state = 'works';
  await cluster.advance(30_000);
  api.state = 'silent';
  assert.equal(await news(6 * MINUTE), ['job-silent job=shop ended', 'job-silent job=shop firing']);
});

test.run();
