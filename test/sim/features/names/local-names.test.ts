// level: slow
// watchdog: 180s
// Names that mean something else on each machine, such as localhost:9100: whole brokers and agents on virtual time.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import type { Json } from '../../../../src/actors/base/api/table/json.ts';
import { hostAllowed, hostsOf } from '../../../../src/actors/cluster/access/tokens.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { CALL } from '../../../support/calls.ts';
import { allReady } from '../../../support/scenes.ts';
import { job, MINUTE, watchedWorld, writeOf } from '../../../support/machines.ts';

const test = suite('local names');
const RATES = 'rate(orders_total[20s])';
const shop = [job('shop', ['localhost:8080'])];

test('of two machines with one prometheus.yml, the first keeps each local name, and the second gets its own', async () => {
  const { machine, advance, values, get, news } = await watchedWorld();
  const names = [
    '127.0.0.1:81',
    '[::1]:82',
    ':83',
    '0.0.0.0:84',
    'LOCALHOST:85',
    'host.docker.internal:86',
    '127.0.0.2:81',
  ];
  const jobs = [
    job('spelled', names),
    job('relabelled', ['localhost:87'], { instance: 'shop' }),
    job('bridge', ['172.17.0.2:88']),
    job('probe', ['localhost:9115'], { instance: 'example.com' }, { params: { target: ['example.com'] } }),
    job('remote', ['db-1:89']),
  ];
  const isNear = async (url: string) => url.includes('172.17.');
  machine('web-1', { jobs, isNear }).start();
  await advance(10_000);
  machine('web-2', { jobs, isNear, rate: 3 }).start();
  await advance(MINUTE);
  const own = ['81', '82', '83', '84', '85', '86', '127.0.0.2:81', 'shop', '172.17.0.2:88'].map(
    (end) => `web-2:${end}`,
  );
  assert.deepEqual(
    await values('rate(orders_total{job!~"probe|remote"}[20s])'),
    Object.fromEntries([
      ...[...names, 'shop', '172.17.0.2:88'].map((name) => [name, 1]),
      ...own.map((name) => [name, 3]),
    ]),
  );
  assert.deepEqual(
    await values('up{job=~"probe|remote"}'),
    { 'db-1:89': 1, 'example.com': 1 },
    'shared targets stay shared',
  );
  const { data } = await get<Json<'PrometheusTargets'>>('/prometheus/api/v1/targets');
  assert.deepEqual(
    data.activeTargets.flatMap(({ agent, labels }) => (agent === 'web-2' ? labels['instance'] : [])).sort(),
    [...own, 'db-1:89', 'example.com'].sort(),
  );
  assert.deepEqual(news(), []);
});

test('two first reports at once get two names, which outlast the leader, and the silence of the first', async () => {
  const { cluster, machine, advance, values } = await watchedWorld({ brokers: 3, replicas: 3 });
  const machines = [machine('web-1', { jobs: shop }), machine('web-2', { jobs: shop, rate: 3 })];
  for (const one of machines) one.start();
  await advance(30_000);
  const first = await values(RATES);
  const isFirst = first['localhost:8080'] === 1;
  assert.deepEqual(
    first,
    isFirst ? { 'localhost:8080': 1, 'web-2:8080': 3 } : { 'localhost:8080': 3, 'web-1:8080': 1 },
  );
  const holder = machines[isFirst ? 0 : 1];
  holder?.stop();
  for (const id of cluster.ids) cluster.crash(id);
  await advance(20_000);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are back', allReady(cluster));
  await advance(20_000);
  holder?.start();
  await advance(30_000);
  assert.deepEqual(await values(RATES), first);
  assert.deepEqual(Object.values(await values('resets(orders_total[5m])')), [0, 0]);
});

test('a dead machine is told once, and its deletion frees its name for a new machine, but not for the second', async () => {
  const { machine, advance, values, news, ask, broker } = await watchedWorld();
  const first = machine('web-1', { jobs: [...shop, job('mail', ['localhost:25'])] });
  first.start();
  await advance(10_000);
  machine('web-2', { jobs: shop, rate: 2 }).start();
  await advance(MINUTE);
  first.stop();
  await advance(7 * MINUTE);
  assert.match(news().join('|'), /^web-1 is offline[^|]*$/);
  await ask(broker().admin.forgetHost('web-1'));
  await advance(20_000);
  machine('web-3', { jobs: shop, rate: 3 }).start();
  await advance(30_000);
  assert.deepEqual(await values(RATES), { 'localhost:8080': 3, 'web-2:8080': 2 });
  assert.match(news().join('|'), /^over: web-1[^|]*$/, 'the job mail has ended with its machine');
});

test('the jobs of a deleted machine stay ended for a new leader', async () => {
  const { cluster, machine, advance, news, ask, broker } = await watchedWorld();
  const jobs = [job('mail', ['localhost:25']), job('shop', ['web-1:8080']), job('node', ['10.0.0.1:9100'])];
  const web = machine('web-1', { jobs });
  web.start();
  await advance(MINUTE);
  web.stop();
  await advance(MINUTE);
  await ask(broker().admin.forgetHost('web-1'));
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id);
  await advance(6 * MINUTE);
  assert.doesNotMatch(news().join('|'), /No samples arrive/);
});

test('a job that outlives the deleted agent of its machine is still watched', async () => {
  const { cluster, machine, advance, news, ask, broker, write } = await watchedWorld();
  const web = machine('web-1');
  web.start();
  for (let round = 0; round < 8; round++) {
    await write(writeOf({ instance: 'web-1:25', job: 'mail' }, { up: 1 }, [cluster.clock.now()]));
    await advance(30_000);
    if (round === 0) web.stop();
    if (round === 2) await ask(broker().admin.forgetHost('web-1'));
  }
  news();
  await advance(6 * MINUTE);
  assert.deepEqual(news(), ['No samples arrive from the job mail']);
});

test('a host that is called localhost does not write the series of another', async () => {
  const { machine, advance, values } = await watchedWorld();
  machine('web-1', { jobs: shop }).start();
  await advance(10_000);
  machine('localhost', { jobs: shop, rate: 3 }).start();
  await advance(30_000);
  assert.deepEqual(await values(RATES), { 'localhost:8080': 1, 'from-localhost:8080': 3 });
});

/** What an agent sends for a target on loopback with an instance of its own. */
const scrapeOf = (hostId: string, instance: string, atMs: number) => ({
  ...writeOf({ instance, job: 'shop' }, { up: 1 }, [atMs]),
  hostId,
  localNames: [instance],
});

test('both machines go on at another broker while the control group has no quorum', async () => {
  const { cluster, advance, ask, host } = await watchedWorld({ brokers: 3, shards: 1 });
  const send = (to: string, hostId: string) =>
    ask(cluster.broker(to as BrokerId).service.write(scrapeOf(hostId, 'shop', cluster.clock.now()), CALL));
  await send('broker-1', 'web-1');
  const { owner } = await host('shop');
  const [first = '', second = ''] = cluster.ids.filter((id) => id !== owner);
  await assert.rejects(send(first, 'web-2'), /not decided yet/);
  await advance(5_000);
  for (const hostId of ['web-1', 'web-2']) await send(first, hostId);
  for (const id of [first, second]) cluster.crash(id as BrokerId);
  await advance(10_000);
  for (const hostId of ['web-1', 'web-2']) assert.equal((await send(owner, hostId)).stored, 1);
});

test('a name is forgotten when no machine has samples for it, unless it is on loopback', async () => {
  const { cluster, advance, ask, broker, write } = await watchedWorld();
  const send = (hostId: string, instance: string) =>
    write({ ...scrapeOf(hostId, instance, cluster.clock.now()), noHeartbeats: true });
  for (const name of ['build-7', 'shop', 'localhost:25', 'localhost:80']) await send('web-1', name);
  await send('web-2', 'localhost:80');
  for (const name of ['build-7', 'localhost:80']) await ask(broker().admin.forgetHost(name));
  // A deletion is remembered for an hour.
  cluster.clock.jump(60 * MINUTE);
  for (const id of cluster.ids) cluster.clockOf(id).leap(60 * MINUTE);
  await advance(11 * MINUTE);
  const stored = broker().documents.state.documents.all('name');
  assert.deepEqual(
    stored.map(({ name }) => name),
    ['localhost:25', 'localhost:80', 'shop'],
  );
});

test('a job with an instance of its own moves to another machine with its series', async () => {
  const { machine, advance, values } = await watchedWorld();
  const jobs = [job('shop', ['localhost:8080'], { instance: 'shop' })];
  const first = machine('web-1', { jobs });
  first.start();
  await advance(20_000);
  first.stop();
  machine('web-2', { jobs, rate: 2 }).start();
  await advance(3 * MINUTE);
  assert.deepEqual(await values(RATES), { shop: 2 });
  assert.deepEqual(await values('count_over_time(up{job="shop"}[150s])'), { shop: 30 }, 'the scrapes have waited');
});

test("a host's token of release 0.7.0 writes only that host's series, whatever host it states", async () => {
  const { cluster, machine, advance, values, write } = await watchedWorld();
  machine('web-1', { jobs: shop }).start();
  await advance(10_000);
  const stored = ['web-2', 'web-2:*', 'localhost:*', '127.0.0.1:*', '[::1]:*'];
  const hosts = hostsOf({ role: 'agent', hosts: stored });
  const orders = (instance: string) => writeOf({ instance, job: 'shop' }, { refunds: 7 }, [cluster.clock.now()]);
  await write({ ...orders('localhost:8080'), hostId: 'web-1' }, { hosts });
  // A dashboard of 0.7.0 passes the token on as it is stored.
  await write({ ...orders('localhost:8080'), hosts: stored, senderAddress: '10.0.0.1' });
  assert.deepEqual(await values('refunds'), { 'web-2:8080': 7 });
  await assert.rejects(write({ ...orders('web-1:8080'), localNames: ['web-1:8080'] }, { hosts }), /not for web-1:8080/);
  assert.equal(hostAllowed(hosts)('localhost:8080'), false, 'nor can it send rows or heartbeats for the name');
});

test('two Prometheus servers stay apart, one keeps its series at a new address, and its agent continues them', async () => {
  const { cluster, advance, values, write } = await watchedWorld();
  async function scrape(load: number, from: object, caller = {}) {
    const request = writeOf({ instance: 'localhost:9100', job: 'node' }, { up: 1, load }, [cluster.clock.now()]);
    return write({ ...request, ...from }, caller).then(
      () => 'stored',
      ({ code }) => code,
    );
  }
  const [first, second, moved] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((senderAddress) => ({ senderAddress }));
  assert.equal(await scrape(1, first ?? {}), 'stored');
  assert.equal(await scrape(2, second ?? {}), 'UNAVAILABLE');
  await advance(15_000);
  await scrape(1, first ?? {});
  assert.equal(await scrape(2, second ?? {}), 'stored');
  assert.deepEqual(await values('load'), { 'localhost:9100': 1, '10.0.0.2:9100': 2 });
  assert.equal(await scrape(3, moved ?? {}), 'UNAVAILABLE');
  await advance(2 * MINUTE);
  await scrape(2, second ?? {});
  await scrape(3, moved ?? {});
  assert.deepEqual(await values('load'), { 'localhost:9100': 3, '10.0.0.2:9100': 2 });
  await advance(15_000);
  await scrape(4, { hostId: 'web-1' }, { connection: '::ffff:10.0.0.3:50000' });
  assert.deepEqual(await values('load'), { 'localhost:9100': 4, '10.0.0.2:9100': 2 });
});

test('while the formats are held, names stay as they are sent, and a single server keeps its series afterwards', async () => {
  const { cluster, machine, advance, values } = await watchedWorld({}, { holdsFormats: true });
  machine('web-1', { jobs: shop }).start();
  await advance(30_000);
  const id = cluster.ids[0] as BrokerId;
  assert.deepEqual(cluster.broker(id).documents.state.documents.all('name'), []);
  cluster.crash(id);
  cluster.start(id);
  await advance(30_000);
  assert.deepEqual(await values('rate(orders_total[55s])'), { 'localhost:8080': 1 });
  assert.equal(cluster.broker(id).documents.state.documents.all('name').length, 1);
});

test.run();
