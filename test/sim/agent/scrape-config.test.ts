// level: slow
// An agent that follows a prometheus.yml, and whole brokers, on virtual time. test/prometheus/scraping.test.ts compares its labels with Prometheus.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import { type Scraper, type ScraperPorts, startScraper } from '../../../src/actors/agent/watch/scrape/scraper.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { present } from '../../../src/core/base/assert.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { allReady, answerOf, listHosts, readRows, startAgent, started } from '../../support/scenes.ts';

const FILE = '/etc/prometheus.yml';
const job = (rest: string, name = 'shop') => `  - { job_name: ${name}, ${rest} }\n`;
const file = (...jobs: string[]) => `global: { scrape_interval: 5s }\nscrape_configs:\n${jobs.join('')}`;
const listed = (...targets: string[]) => `static_configs: [{ targets: ${JSON.stringify(targets)} }]`;

/** @param pages by URL; any other has one series. '' refuses the connection. */
function agentOf(
  cluster: World,
  files: Record<string, string | undefined>,
  pages: Record<string, string> = {},
  more: Partial<ScraperPorts> = {},
) {
  const { clock } = cluster;
  const { hostId = 'scraper-1' as HostId } = more;
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  async function* fetchPage(url: string) {
    if (pages[url] === '') throw new Error('connection refused');
    yield await Promise.resolve(pages[url] ?? 'orders_total 3\n');
  }
  const world = {
    clock,
    warn,
    say() {},
    fetchPage,
    files: memoryConfigFiles(files),
    resolveDns: () => Promise.resolve([]),
  };
  let scraper: Scraper | undefined;
  const { agent } = startAgent(cluster, hostId, 1, 5_000, {
    startScraper: (broker) =>
      (scraper = startScraper({
        ...{ clock, warn, broker, fetchPage, hostId, clients: cluster.client, random: createRandom('scraper') },
        ...{ agentId: hostId as string as AgentId, version: 'test', intervalMs: 5_000, targets: [] },
        queue: openQueue({
          disk: createMemoryDisk(clock),
          directory: '/scrapes',
          clock,
          crc32c,
          warn,
          limits: limits.agent,
        }),
        watchConfig: (changed) => watchConfig({ ...world, path: FILE, version: 2, environment: {} }, changed),
        ...more,
      })),
  });
  return { agent, warnings, scraper: present(scraper, () => 'the agent has started it') };
}

/** Each series of the answer, like `instance=a:1,job=shop 3`. */
async function ask(cluster: World, query: string): Promise<string[]> {
  const path = `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`;
  const { body } = await answerOf(cluster, query, cluster.fetchJson(`http-${cluster.ids[0]}:1`, path));
  const json: unknown = body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body;
  const { result } = (json as { data: { result: { metric: Record<string, string>; value: [number, string] }[] } }).data;
  const labels = ({ __name__: _, ...rest }: Record<string, string>) =>
    Object.entries(rest)
      .map((pair) => pair.join('='))
      .sort()
      .join();
  return result.map(({ metric, value }) => `${labels(metric)} ${value[1]}`).sort();
}

const brokerOf = (cluster: World) => cluster.broker(present(cluster.ids[0], () => 'there is a broker'));
const firing = (cluster: World) =>
  brokerOf(cluster)
    .alerts.list()
    .alerts.filter(({ state }) => state === 'firing')
    .map(({ text }) => text);
const states = async (cluster: World) =>
  (await listHosts(cluster)).map(({ hostId, state }) => `${hostId} ${state}`).sort();

test('targets follow the file, one that leaves it ends, and a broken file changes nothing but alerts', async () => {
  const cluster = await started(1, 1, 1);
  const files = { [FILE]: file(job(listed('a:1', 'b:1'))) };
  const { agent, scraper } = agentOf(cluster, files);
  await cluster.advance(12_000);
  assert.deepEqual(await ask(cluster, 'orders_total'), ['instance=a:1,job=shop 3', 'instance=b:1,job=shop 3']);
  assert.deepEqual(await states(cluster), ['a:1 online', 'b:1 online', 'scraper-1 online']);

  files[FILE] = file(job(listed('a:1', 'c:1')));
  await cluster.advance(12_000);
  assert.deepEqual(await ask(cluster, 'count by (instance) ({job="shop"})'), ['instance=a:1 6', 'instance=c:1 6']);
  assert.ok((await states(cluster)).includes('b:1 removed'));

  const good = files[FILE];
  files[FILE] = good.replace('static_configs', 'static_config');
  await cluster.advance(60_000);
  const problem = `${FILE}:3: Prometheus has no field "static_config" here; did you mean static_configs?`;
  assert.ok(scraper.configProblem().startsWith(problem), scraper.configProblem());
  assert.deepEqual(firing(cluster), [`Scraping on scraper-1 has a problem: ${scraper.configProblem()}`]);
  assert.deepEqual(await ask(cluster, 'sum(count_over_time(orders_total[20s]))'), [' 8']);
  files[FILE] = '\n';
  await cluster.advance(25_000);
  assert.match(scraper.configProblem(), /the file is empty/);
  assert.deepEqual(await ask(cluster, 'sum(count_over_time(orders_total[20s]))'), [' 8']);
  files[FILE] = good;
  await cluster.advance(100_000);
  assert.deepEqual([scraper.configProblem(), firing(cluster)], ['', []]);
  agent.stop();
});

test('a target that gets another path or other rules keeps the series that it still has', async () => {
  const cluster = await started(2, 1, 1);
  const files = { [FILE]: file(job(listed('a:1'))) };
  const pages = { 'http://a:1/metrics': 'kept 1\nold 2\n', 'http://a:1/new': 'kept 1\nold 2\n' };
  const { agent, scraper } = agentOf(cluster, files, pages);
  await cluster.advance(6_000);
  files[FILE] = file(
    job(
      `${listed('a:1')}, metrics_path: /new, metric_relabel_configs: [{ source_labels: [__name__], regex: old, action: drop }]`,
    ),
  );
  scraper.reload();
  for (let step = 0; step < 30; step++) {
    await cluster.advance(200);
    assert.deepEqual(await ask(cluster, 'count({__name__=~"kept|up",job="shop"})'), [' 2']);
  }
  assert.deepEqual([await ask(cluster, 'old'), scraper.targets().map(({ url }) => url)], [[], ['http://a:1/new']]);
  agent.stop();
});

test('a source that fails keeps its targets, and a broken file of targets costs no other', async () => {
  const cluster = await started(3, 1, 1);
  const sources =
    'file_sd_configs: [{ files: [sd/*] }], http_sd_configs: [{ url: "http://me:secret@sd/", refresh_interval: 5s }]';
  const files: Record<string, string | undefined> = {
    [FILE]: file(job(sources)),
    '/etc/sd/1.json': '[{"targets": ["a:1"]}]',
    '/etc/sd/2.yml': '- targets: [b:1]\n',
  };
  const pages = { 'http://me:secret@sd/': '[{"targets": ["c:1"], "labels": {"__param_token": "secret"}}]' };
  const { agent, scraper, warnings } = agentOf(cluster, files, pages);
  const instances = () =>
    scraper
      .targets()
      .map(({ labels }) => labels['instance'])
      .sort();
  await cluster.advance(1_000);
  assert.deepEqual(instances(), ['a:1', 'b:1', 'c:1']);
  Object.assign(files, {
    '/etc/sd/1.json': '[{"targets": "a:1"}]',
    '/etc/sd/2.yml': undefined,
    '/etc/sd/3.yml': '- targets: [d:1]',
  });
  pages['http://me:secret@sd/'] = '';
  await cluster.advance(6_000);
  assert.deepEqual(instances(), ['a:1', 'c:1', 'd:1']);
  assert.match(scraper.configProblem(), /^\/etc\/sd\/1.json:1: targets must be a list.*\(and 1 more problem\)$/);
  assert.doesNotMatch(JSON.stringify([scraper.targets(), warnings]), /secret/);
  agent.stop();
});

test('two agents give a target the same timestamps, and a handover or a stop writes no stale markers', async () => {
  const cluster = await started(4, 1, 1);
  const files = { [FILE]: file(job(listed('a:1'))) };
  let owners = ['one'];
  const start = (name: string) =>
    agentOf(cluster, files, {}, { hostId: name as HostId, owns: () => owners.includes(name) });
  const one = start('one');
  await cluster.advance(1_234);
  const two = start('two');
  for (owners of [['one'], ['one', 'two'], ['two']]) await cluster.advance(15_000);
  assert.deepEqual(
    [one, two].map(({ scraper }) => scraper.targets().map(({ isOwned, health }) => `${isOwned} ${health}`)),
    [['false unknown'], ['true up']],
  );
  one.agent.stop();
  two.agent.stop();
  await cluster.advance(10_000);
  const times = await readRows(cluster, 'a:1', 0, 'orders_total');
  assert.deepEqual([...new Set(times.slice(1).map((time, at) => time - (times[at] ?? 0)))], [5_000]);
  assert.deepEqual([times.length >= 9, await ask(cluster, 'up{job="shop"}')], [true, ['instance=a:1,job=shop 1']]);
});

test('100 targets do not wait for each other when an answer takes 300 ms, and each keeps its order', async () => {
  const cluster = await started(5, 1, 1);
  const targets = Array.from({ length: 100 }, (_, n) => `t${n}:1`);
  const fast = job(`${listed('fast:1')}, scrape_interval: 200ms`, 'fast');
  let open = 0;
  const slowly = (address: string) => ({
    ...cluster.client(address),
    async write(...[request, options]: Parameters<ReturnType<World['client']>['write']>) {
      const isFast = Buffer.from(request.body ?? []).includes('fast');
      if (isFast) assert.equal(open++, 0);
      await sleep(cluster.clock, isFast ? 150 * (1 + (cluster.clock.now() % 1_000 < 200 ? 1 : 0)) : 300);
      return cluster
        .client(address)
        .write(request, options)
        .finally(() => isFast && open--);
    },
  });
  const { agent, scraper, warnings } = agentOf(
    cluster,
    { [FILE]: file(job(listed(...targets)), fast) },
    {},
    { clients: slowly },
  );
  await cluster.advance(16_000);
  assert.ok(scraper.counts.queuedRows < 30, `${scraper.counts.queuedRows} scrapes wait`);
  assert.deepEqual(
    [await ask(cluster, 'min(count_over_time(up{job="shop"}[1m])) >= bool 3'), open <= 1, warnings],
    [[' 1'], true, []],
  );
  agent.stop();
});

test('a token that does not allow a target blocks no other, and is named', async () => {
  const cluster = await started(6, 1, 1);
  const clients: ScraperPorts['clients'] = (address) => ({
    ...cluster.client(address),
    write: (request, options) =>
      Buffer.from(request.body ?? []).includes('db:1')
        ? Promise.reject(new VedetteError('PERMISSION_DENIED', 'the token does not allow db:1'))
        : cluster.client(address).write(request, options),
  });
  const { agent, scraper } = agentOf(cluster, { [FILE]: file(job(listed('db:1', 'web:1'))) }, {}, { clients });
  await cluster.advance(16_000);
  assert.deepEqual(await ask(cluster, 'count_over_time(orders_total[10s])'), ['instance=web:1,job=shop 2']);
  assert.match(scraper.configProblem(), /^http:\/\/db:1\/metrics: .*the token does not allow db:1$/);
  agent.stop();
});

test('a page that is cut raises one alert, although its size changes at each scrape', async () => {
  const cluster = await started(8, 1, 1);
  const page = (count: number) =>
    `${Array.from({ length: count }, (_, n) => `a{n="${n}"} 1\n`).join('')}disk_broken 1\n`;
  const pages = { 'http://a:1/metrics': page(9) };
  const { agent } = agentOf(cluster, { [FILE]: file(job(listed('a:1'))) }, pages, { options: { samplesMax: 10 } });
  await cluster.advance(45_000);
  assert.deepEqual(firing(cluster), []);
  for (let count = 11; count < 23; count++) {
    pages['http://a:1/metrics'] = page(count);
    await cluster.advance(5_000);
  }
  assert.deepEqual(firing(cluster), [
    'Scraping on scraper-1 has a problem: http://a:1/metrics: it has 12 samples; all after the first 10 are left out',
  ]);
  pages['http://a:1/metrics'] = page(9);
  await cluster.advance(100_000);
  assert.deepEqual(firing(cluster), []);
  agent.stop();
});

test('a timestamp that is replaced raises an alert, and a current one does not', async () => {
  const cluster = await started(8, 1, 1);
  const pages = { 'http://a:1/metrics': `orders_total 3 ${Math.floor(cluster.clock.now())}\n` };
  const { agent } = agentOf(cluster, { [FILE]: file(job(listed('a:1'))) }, pages);
  await cluster.advance(60_000);
  assert.deepEqual(firing(cluster), []);
  pages['http://a:1/metrics'] = 'orders_total 4 1395066363000\n';
  await cluster.advance(60_000);
  assert.match(
    firing(cluster).join('|'),
    /^Scraping on scraper-1 [^|]* stored with the time of the scrape[^|]*honor_timestamps: false[^|]*$/,
  );
  assert.deepEqual(await ask(cluster, 'orders_total'), ['instance=a:1,job=shop 4']);
  pages['http://a:1/metrics'] = 'orders_total 5\n';
  await cluster.advance(100_000);
  assert.deepEqual(firing(cluster), []);
  agent.stop();
});

test('external labels reach templates and Alertmanager, but no series', async () => {
  const bodies: string[] = [];
  const sendMessage = (_: unknown, { body }: { readonly body: string }) => Promise.resolve(void bodies.push(body));
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 7, sendMessage });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  const text = file(job(listed('a:1'))).replace('5s', '5s, external_labels: { region: eu, job: other }');
  const { agent } = agentOf(cluster, { [FILE]: text });
  await cluster.advance(6_000);
  const { alerts } = brokerOf(cluster);
  const prometheus = { name: 'Orders', annotations: { summary: 'in {{ $externalLabels.region }}' } };
  await answerOf(
    cluster,
    'a receiver',
    alerts.putReceiver('am', { url: 'http://alertmanager:9093/api/v2/alerts' }, undefined),
  );
  await answerOf(cluster, 'a rule', alerts.putRule('Orders', { promql: 'orders_total > 1', prometheus }, undefined));
  await cluster.until('Alertmanager is told', () => bodies.length > 0);
  const [{ labels, annotations }] = JSON.parse(bodies[0] ?? '') as [{ labels: object; annotations: object }];
  assert.deepEqual(
    [labels, annotations],
    [{ alertname: 'Orders', instance: 'a:1', job: 'shop', region: 'eu' }, { summary: 'in eu' }],
  );
  assert.deepEqual(await ask(cluster, '{region="eu"}'), []);
  agent.stop();
});

test.run();
