// level: slow
// An agent that scrapes a service, and whole brokers, on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { createMemoryProbe } from '../../../scenarios/engine/world/memory-probes.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { withLosses } from '../../../src/actors/agent/losses.ts';
import { createSampleBuilder } from '../../../src/actors/agent/sample-builder.ts';
import { startCheckRunner } from '../../../src/actors/agent/watch/checks/runner.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { present } from '../../../src/core/base/assert.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { answerOf, listHosts, readRows, startAgent, started } from '../../support/scenes.ts';
import { hostOf, valuesOf } from '../../support/scraping-host.ts';

const test = suite('scraper');

const states = async (cluster: World) => (await listHosts(cluster)).map(({ hostId, state }) => `${hostId} ${state}`);

test('a large page is stored whole, its series end with the service, and the host ends with its agent', async () => {
  const cluster = await started(1, 1, 1);
  const line = (n: number) => `container_tasks{id="/pods/${String(n).padStart(200, 'c')}"} ${n}\n`;
  const host = hostOf(cluster, `${Array.from({ length: 2_100 }, (_, n) => line(n)).join('')}idle NaN\n`);
  const agent = host.start();
  await cluster.advance(7_000);
  assert.equal(await valuesOf(cluster, 'sum(container_tasks{instance="web-1",job="shop"})'), ['2203950']);
  assert.equal(await valuesOf(cluster, 'idle'), ['NaN']);
  host.service.page = '';
  await cluster.advance(5_000);
  assert.equal(await valuesOf(cluster, 'up{job="shop"}'), ['0']);
  assert.equal(await valuesOf(cluster, 'container_tasks or idle'), []);
  assert.equal(host.warnings, ['http://shop/metrics: connection refused']);
  await cluster.advance(6_000);
  const { alerts } = cluster.broker(present(cluster.ids[0], () => 'there is a broker')).alerts.list();
  assert.equal(
    alerts.map(({ text }) => text),
    ['A scrape of web-1 fails (job shop): connection refused'],
  );
  agent.stop();
  await cluster.advance(30_000);
  assert.equal(await states(cluster), ['web-1 offline']);
});

test('scrapes wait on disk while the brokers do not store them, also over a restart without services', async () => {
  const cluster = await started(2, 1, 1);
  const host = hostOf(cluster, 'orders_total 3\n');
  const first = host.start(host.failingWith(unavailable('no quorum')));
  await cluster.advance(21_000);
  assert.equal((await readRows(cluster, 'web-1', 0)).length >= 19, true, 'the rows of the host do not wait for them');
  assert.match(host.warnings.join(), /sending scraped samples: they wait in the queue .*no quorum/);
  first.stop();
  const second = host.start({ targets: [] });
  await cluster.advance(2_000);
  assert.is((await readRows(cluster, 'web-1', 0, 'orders_total')).length, 4);
  await cluster.until('nothing waits', () => second.status.queuedRows === 0);
});

test('a new scrape waits for those of its service that release 0.2.0 has queued', async () => {
  const cluster = await started(4, 1, 1);
  const { clock } = cluster;
  const disk = createMemoryDisk(clock);
  const queue = openQueue({ disk, directory: '/scrapes', clock, crc32c, warn() {}, limits: limits.agent });
  const old = { hostId: 'web-1', job: 'shop', bodies: [Buffer.from('old')], target: '', showsLife: false };
  queue.append(vedette.v1.QueuedScrape.encode(old).finish(), 1, clock.now());
  let answerOld = () => {};
  const isAnswered = new Promise<void>((resolve) => (answerOld = resolve));
  const agent = hostOf(cluster, 'orders_total 3\n').start({
    queue,
    clients: (address) => ({
      ...cluster.client(address),
      write: (request, options) =>
        String(Buffer.from(request.body ?? [])) === 'old'
          ? isAnswered.then(() => vedette.v1.WriteResponse.create())
          : cluster.client(address).write(request, options),
    }),
  });
  await cluster.advance(7_000);
  assert.equal(await valuesOf(cluster, 'orders_total'), []);
  answerOld();
  await cluster.advance(1_000);
  assert.equal(await valuesOf(cluster, 'orders_total'), ['3']);
  agent.stop();
});

const firing = (cluster: World) =>
  cluster
    .broker(present(cluster.ids[0], () => 'there is a broker'))
    .alerts.list()
    .alerts.flatMap(({ state, text }) => (state === 'firing' ? text : []));

test('whatever is left out of a page raises an alert, and a repeated sample does not', async () => {
  const cluster = await started(5, 1, 1);
  const host = hostOf(cluster, '');
  const agent = host.start({ options: { samplesMax: 3, pageSizeMax: 5_000 } });
  for (const [page, reason] of [
    ['a 1\nb 1\nc 1\ndisk_broken 1\n', /all after the first 3 are left out/],
    [`a 1\n# ${'x'.repeat(5_000)}\ndisk_broken 1\n`, /the rest is left out/],
    ['a 1\ndisk_broken yes\n', /1 line cannot be read: "disk_broken yes"/],
    ['disk_broken 0\ndisk_broken 1\n', /an earlier one has the same series/],
    ['disk_broken 1 1395066363000\n', /stored with the time of the scrape.*correct the clock/],
    [`disk_broken{a="${'x'.repeat(4_097)}"} 1\n`, /the broker refused 1 of them/],
  ] as const) {
    host.service.page = page;
    await cluster.advance(50_000);
    assert.match(firing(cluster).join(), /^The agent of web-1 drops samples: http:\/\/shop\/metrics: /);
    assert.match(firing(cluster).join(), reason);
    host.service.page = 'a 1\na 1\n';
    await cluster.advance(80_000);
    // The brokers' own alert lasts for ten minutes.
    assert.equal(
      firing(cluster).filter((text) => !text.startsWith('The brokers have refused 1 sample')),
      [],
    );
  }
  agent.stop();
});

test('a queue that overflows in an outage raises an alert afterwards, and one that has room does not', async () => {
  const cluster = await started(6, 1, 1);
  const { clock } = cluster;
  function queueOf(queueAgeMaxMs: number, first?: Uint8Array) {
    const disk = createMemoryDisk(clock);
    const queue = openQueue({
      disk,
      directory: '/q',
      clock,
      crc32c,
      warn() {},
      limits: { ...limits.agent, queueAgeMaxMs },
    });
    if (first !== undefined) queue.append(first, 1, clock.now());
    return queue;
  }
  // A queue drops whole files, and these records fill one.
  const filling = new Uint8Array(4 * 2 ** 20);
  const row = vedette.v1.QueuedRow.encode({ packed: filling }).finish();
  const scrape = vedette.v1.QueuedScrape.encode({ bodies: [filling] }).finish();
  const away = { isAway: true };
  const clients = (address: string) => cluster.client(away.isAway ? 'nowhere:1' : address);
  const agents = [
    startAgent(cluster, 'rows', 1, 1_000, { clients, queue: queueOf(20_000, row) }).agent,
    startAgent(cluster, 'roomy', 1, 1_000, { clients, queue: queueOf(3_600_000) }).agent,
    hostOf(cluster, 'a 1\n').start({ broker: () => null, queue: queueOf(20_000, scrape) }),
  ];
  await cluster.advance(100_000);
  away.isAway = false;
  await cluster.advance(90_000);
  assert.equal(firing(cluster).sort(), [
    'The agent of rows drops samples: unsent rows are lost: they are too old',
    'The agent of web-1 drops samples: unsent scrapes are lost: they are too old',
  ]);
  await cluster.advance(330_000);
  assert.equal(firing(cluster), []);
  for (const agent of agents) agent.stop();
});

test('a queue that was damaged while the agent was stopped raises an alert, even if the rows are full', async () => {
  const cluster = await started(7, 1, 1);
  const { clock } = cluster;
  const disk = createMemoryDisk(clock);
  const open = () => openQueue({ disk, directory: '/q', clock, crc32c, warn() {}, limits: limits.agent });
  const earlier = open();
  earlier.append(new Uint8Array(10_000).fill(1), 1, clock.now());
  earlier.close();
  const name = disk.list('/q').find((one) => /^\d/.test(one));
  const file = disk.open(`/q/${name}`, 'readWrite');
  file.writeSync(Uint8Array.of(2), 100);
  file.close();
  const series = Array.from({ length: limits.frames.seriesPerHostMax }, (_, n) => ({
    metric: `m${n}`,
    labels: {},
    unit: '',
    kind: 'gauge' as const,
  }));
  const collector = {
    collect: (timestamp: number) => ({ timestamp, series, values: new Float64Array(series.length) }),
  };
  const { agent } = startAgent(cluster, 'full', 1, 5_000, { queue: open(), collector });
  await cluster.advance(55_000);
  assert.equal(firing(cluster), [`The agent of full drops samples: unsent rows are lost: /q/${name} is damaged`]);
  agent.stop();
});

test('series that the rows lack for long are a loss, and a burst of containers is none', () => {
  const clock = createVirtualClock();
  const builder = createSampleBuilder(3, () => {});
  let interfaces = 0;
  function collect(timestamp: number) {
    for (let n = 0; n < interfaces; n++) builder.add('system.network.io', { 'network.interface.name': `tap${n}` }, 1);
    return builder.finish(timestamp);
  }
  const collector = withLosses({ collect }, clock, () => []);
  function lossesWithin(minutes: number, count: number): string {
    const reasons = new Set<string | undefined>();
    interfaces = count;
    for (let minute = 0; minute < minutes; minute++) {
      clock.advance(60_000);
      const { series, values } = collector.collect(clock.now());
      for (const [at, { labels }] of series.entries()) if (values[at] === 1) reasons.add(labels['reason']);
    }
    return [...reasons].join('');
  }
  assert.equal([lossesWithin(10, 5), lossesWithin(1, 3), lossesWithin(10, 5)], ['', '', '']);
  assert.match(lossesWithin(7, 5), /^2 series left out.*tap3.*--programs off$/);
  assert.is(lossesWithin(1, 3), '');
});

test('samples of checks that the brokers refuse raise an alert', async () => {
  const cluster = await started(9, 1, 1);
  const { clock } = cluster;
  const check = { url: 'https://shop.test/', every: '1m' };
  await answerOf(
    cluster,
    'the check',
    cluster.broker(present(cluster.ids[0], () => 'a broker')).checks.put('shop', check, undefined),
  );
  let isRefusing = true;
  const refusal = vedette.v1.WriteResponse.create({ rejected: 2, reason: 'raise series.perHostMax' });
  const common = { clock, warn() {} };
  const { agent } = startAgent(cluster, 'web-1', 1, 1_000, {
    startChecks: (broker) =>
      startCheckRunner({
        ...common,
        hostId: 'web-1' as HostId,
        agentId: 'agent-web-1-1' as AgentId,
        labels: {},
        broker,
        brokers: cluster.addresses,
        random: createRandom('checks'),
        clients: (address) => ({ ...cluster.client(address), ...(isRefusing && { write: async () => refusal }) }),
        queue: openQueue({ ...common, disk: createMemoryDisk(clock), directory: '/q', crc32c, limits: limits.agent }),
        probe: createMemoryProbe(clock, () => ({
          answers: 'yes',
          status: 200,
          body: '',
          certificateEndMs: clock.now() + 1e10,
        })),
      }),
  });
  await cluster.advance(130_000);
  assert.equal(firing(cluster), [
    'The agent of web-1 drops samples: the results of checks were sent, but the broker refused 2 of them: raise series.perHostMax',
  ]);
  isRefusing = false;
  await cluster.advance(400_000);
  assert.equal(firing(cluster), []);
  agent.stop();
});

test.run();
