// level: slow
// watchdog: 180s
// Agents that return under another name, and their clones: whole brokers and agents on virtual time.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import type { Json } from '../../../../src/actors/base/api/table/json.ts';
import { job, MINUTE, watchedWorld, writeOf } from '../../../support/machines.ts';
import { startAgent } from '../../../support/scenes.ts';

const test = suite('renamed hosts');
const jobs = [job('shop', ['localhost:8080']), job('node', ['localhost:9100'])];
const RATES = 'rate(orders_total[20s])';

test('a host is renamed twice and back again without an alert, and keeps its local names and its exporter', async () => {
  const { machine, advance, hosts, host, news, values } = await watchedWorld();
  const notebook = machine('notebook.home', { jobs });
  notebook.start();
  await advance(30_000);
  for (const name of ['notebook.office', 'notebook.train', 'notebook.home']) {
    notebook.stop();
    notebook.state.hostname = name;
    notebook.start(name);
    await advance(MINUTE);
    assert.deepEqual(await hosts(), [`${name} online`]);
    assert.deepEqual(await values('up{job=""}'), { [name]: 1 });
  }
  const { formerNames, exporters } = await host('notebook.home');
  assert.deepEqual([formerNames, exporters], [['notebook.train', 'notebook.office'], ['localhost:9100']]);
  const { state, sameAs } = await host('notebook.office');
  assert.deepEqual([state, sameAs], ['removed', 'notebook.home']);
  assert.deepEqual(await values('rate(orders_total[3m])'), { 'localhost:8080': 1 });
  await advance(6 * MINUTE);
  assert.deepEqual(news(), []);
  notebook.stop();
  await advance(MINUTE);
  assert.match(news().join('|'), /^notebook.home is offline[^|]*$/);
});

test('the alert of the former name ends, also after two renamings without brokers, whose queued rows arrive', async () => {
  const { cluster, machine, advance, hosts, news, values, ask, broker } = await watchedWorld();
  const web = machine('web-1', { jobs });
  web.start();
  await advance(30_000);
  web.stop();
  await advance(MINUTE);
  assert.match(news().join('|'), /^web-1 is offline[^|]*$/);
  for (const id of cluster.ids) cluster.crash(id);
  web.start('web-2');
  await advance(20_000);
  web.stop();
  web.start('web-3');
  for (const id of cluster.ids) cluster.start(id);
  await advance(MINUTE);
  assert.deepEqual(await hosts(), ['web-3 online']);
  assert.match(news().join('|'), /^over: web-1[^|]*$/);
  assert.deepEqual(await values('count_over_time(system_uptime_seconds[75s])'), { 'web-3': 15 });
  await ask(broker().admin.forgetHost('web-1'));
  await advance(30_000);
  assert.deepEqual(await values(RATES), { 'localhost:8080': 1 }, 'deleting the former name frees nothing');
});

test("a host's local targets end with its former name and raise no alert, unless another machine scrapes them", async () => {
  const { machine, advance, get, news } = await watchedWorld();
  const rare = { scrape_interval: '1m' };
  const local = jobs.map((one) => ({ ...one, ...rare }));
  const second = machine('web-2', { jobs: local });
  function start(name: string): void {
    second.state.hostname = name;
    second.start(name);
    // An exporter with another hostname is not joined with the agent, so its silence would raise host-offline.
    second.state.hostname = 'other';
  }
  machine('web-1', { jobs: [...local, job('mail', ['web-2:25'], {}, rare)] }).start();
  await advance(MINUTE);
  start('web-2');
  await advance(3 * MINUTE);
  second.stop();
  start('shop-2');
  await advance(2 * MINUTE);
  const { data } = await get<{ data: { activeTargets: { agent: string }[] } }>('/prometheus/api/v1/targets');
  assert.deepEqual(new Set(data.activeTargets.map(({ agent }) => agent)), new Set(['web-1', 'shop-2']));
  await advance(5 * MINUTE);
  assert.deepEqual(news(), []);
  const { hosts } = await get<Json<'HostList'>>('/api/v1/hosts');
  assert.deepEqual(
    hosts.map(({ hostId }) => hostId),
    ['localhost:8080', 'localhost:9100', 'shop-2', 'shop-2:8080', 'shop-2:9100', 'web-1', 'web-2:25'],
  );
});

test('a pending alert fires under the new name only', async () => {
  const { machine, advance, news, ask, broker } = await watchedWorld();
  await ask(broker().alerts.putRule('memory-high', { window: '5m', for: '2m', message: '{host} is full' }, undefined));
  const web = machine('web-1');
  web.state.memory = 0.99;
  web.start();
  await advance(MINUTE);
  web.stop();
  web.start('shop-1');
  await advance(8 * MINUTE);
  assert.deepEqual(news(), ['shop-1 is full']);
});

for (const original of ['lives', 'is briefly off'])
  test(`a clone that starts while its original ${original} is a host of its own, and the original's outage is told`, async () => {
    const { machine, advance, hosts, host, news, values } = await watchedWorld();
    const web = machine('web-1', { jobs: jobs.slice(0, 1) });
    const clone = machine('web-2', { jobs: jobs.slice(0, 1), rate: 3 });
    web.start();
    await advance(30_000);
    clone.state.saved = web.state.saved;
    if (original !== 'lives') web.stop();
    clone.start();
    await advance(40_000);
    if (original !== 'lives') web.start();
    await advance(MINUTE);
    assert.deepEqual(await hosts(), ['web-1 online', 'web-2 online']);
    assert.deepEqual(await values(RATES), { 'localhost:8080': 1, 'web-2:8080': 3 });
    assert.equal((await host('web-2')).formerNames, undefined);
    web.stop();
    await advance(MINUTE);
    assert.match(news().join('|'), /^web-1 is offline[^|]*$/);
    clone.stop();
    clone.start('web-3');
    await advance(MINUTE);
    assert.deepEqual(await hosts(), ['web-1 offline', 'web-3 online']);
    assert.deepEqual(news(), []);
  });

test('a clone with a machine id of its own never takes the place of an original that is off', async () => {
  const { machine, advance, hosts, values } = await watchedWorld();
  const web = machine('web-1', { jobs, machineId: 'a' });
  const clone = machine('web-2', { jobs, machineId: 'b', rate: 3 });
  web.start();
  await advance(20_000);
  web.stop();
  clone.state.saved = web.state.saved;
  clone.start();
  await advance(MINUTE);
  assert.deepEqual(await hosts(), ['web-1 offline', 'web-2 online']);
  assert.deepEqual(await values(RATES), { 'web-2:8080': 3 });
});

test('a Prometheus that still has the token of the former name does not undo the renaming', async () => {
  const { cluster, machine, advance, news, values, write } = await watchedWorld();
  const web = machine('web-1', { jobs, machineId: 'a' });
  web.start();
  await advance(20_000);
  web.stop();
  web.start('shop-1');
  await advance(30_000);
  const request = writeOf({ instance: 'localhost:9090', job: 'prometheus' }, { up: 1 }, [cluster.clock.now()]);
  await write(request, { hosts: ['web-1', 'web-1:*'] });
  await advance(MINUTE);
  assert.deepEqual(news(), []);
  assert.deepEqual(await values(RATES), { 'localhost:8080': 1 });
});

test('a directory proves its former name with a token for the new one, and no other host can', async () => {
  const { cluster, machine, advance, hosts } = await watchedWorld();
  const web = machine('web-1');
  const other = machine('db-1');
  web.start();
  await advance(20_000);
  web.stop();
  Object.assign(other.state, { token: ['db-1'], saved: JSON.stringify({ name: 'web-1', key: 'guessed', former: [] }) });
  other.start();
  await advance(30_000);
  assert.deepEqual(await hosts(), ['db-1 online', 'web-1 offline']);
  assert.match(other.said.join(), /do not know this directory as that of web-1.*hosts delete web-1/);
  web.state.token = ['web-1'];
  web.start('shop-1');
  await cluster.advance(5_000);
  assert.match(web.said.join(), /does not allow the name shop-1.*"Add a host".*--host-id web-1/);
  web.stop();
  web.state.token = ['shop-1'];
  web.start('shop-1');
  await advance(30_000);
  assert.deepEqual(await hosts(), ['db-1 online', 'shop-1 online']);
});

test('a directory of release 0.7.0 is that of the host that fell silent when it was last used', async () => {
  const { cluster, machine, advance, hosts } = await watchedWorld();
  const [old, dead, same] = ['web-1', 'dead', 'same'].map((name) => startAgent(cluster, name, 1).agent);
  startAgent(cluster, 'living', 1);
  await advance(20_000);
  dead?.stop();
  same?.stop();
  const upgraded = machine('same');
  upgraded.state.lastUsedMs = cluster.clock.now();
  upgraded.start();
  await advance(20_000);
  old?.stop();
  const renamed = machine('web-2');
  renamed.state.lastUsedMs = cluster.clock.now();
  renamed.start();
  await advance(30_000);
  assert.deepEqual(await hosts(), ['dead offline', 'living online', 'same online', 'web-2 online']);
});

test.run();
