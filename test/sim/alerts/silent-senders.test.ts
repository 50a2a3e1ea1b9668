// level: slow
// watchdog: 240s
// A sender of OTLP may end, be replaced or be idle. The loss of a machine or of a service is told all the same.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { orders, requestOf, span } from '../../support/deltas.ts';
import { listHosts } from '../../support/scenes.ts';
import { scrapedBroker } from '../../support/scraped-broker.ts';

const test = suite('silent senders');
const MINUTE = 60_000;
const SDK = { 'telemetry.sdk.language': 'nodejs' };

async function scene() {
  const broker = await scrapedBroker(undefined, { heartbeatMs: 1_000 });
  await broker.keepOnly('job-silent', 'host-offline', 'target-down', 'rule-blind', 'samples-refused');
  const { cluster } = broker;
  const { clock } = cluster;

  /** A process that exports until it is killed or shut down. */
  function run(resource: Record<string, string>, metricsOf = counted, { everyMs = 30_000, sinceMs = 0 } = {}) {
    const startMs = Math.floor(clock.now()) - sinceMs;
    function send(): void {
      const metrics = metricsOf(startMs, Math.floor(clock.now()));
      if (metrics.length === 0 || !cluster.isRunning(cluster.ids[0] as BrokerId)) return;
      const client = cluster.client(cluster.addresses[0] ?? '');
      client.write(requestOf(metrics, undefined, resource)).catch(() => {});
    }
    const timer = repeat(clock, everyMs, send);
    const kill = () => timer.cancel();
    const shutDownAfter = (ms: number) => clock.after(ms, () => [kill(), send()]);
    return { kill, shutDownAfter };
  }
  return { ...broker, clock, run };
}

const total =
  (name: string, unit: string) =>
  (startMs: number, timeMs: number): object[] => {
    const dataPoints = [{ ...span(startMs, timeMs), asDouble: (timeMs - startMs) / 1_000 }];
    return [{ name, unit, sum: { aggregationTemporality: 2, isMonotonic: true, dataPoints } }];
  };
const counted = total('work.done', '');
const cpu = total('system.cpu.time', 's');
const gauge = (_: number, timeMs: number) => [
  { name: 'queue.size', gauge: { dataPoints: [{ ...span(0, timeMs), asInt: 1 }] } },
];
const instance = (job: string, id: string) => ({ ...SDK, 'service.name': job, 'service.instance.id': id });
const container = (name: string) => ({ 'service.name': 'api', 'host.name': name, 'container.id': `id-of-${name}` });

test('short runs, replaced containers, fewer workers and idle times raise no alert, also after a restart', async () => {
  const { cluster, clock, run, put, news, crash, start } = await scene();
  await put('gone', { metric: 'vedette.host.offline', threshold: 0.5, hosts: ['import', 'cron', 'quiet', 'batch'] });
  run({ 'service.name': 'import' }, counted, { everyMs: 5_000 }).shutDownAfter(25_000);
  const cron = repeat(clock, 2 * MINUTE, () => run({ 'service.name': 'cron' }).shutDownAfter(10_000));
  run({ 'service.name': 'batch' }).shutDownAfter(17 * MINUTE + 12_000);
  const quiet = run({ ...SDK, 'service.name': 'quiet' }, (_, timeMs) => [orders(timeMs - 30_000, timeMs, 1)]);
  const old = run(container('api-1'), cpu, { sinceMs: 90 * MINUTE });
  const workers = ['w-1', 'w-2'].map((id) => run(instance('worker', id), counted, { sinceMs: 90 * MINUTE }));
  assert.equal(await news(18 * MINUTE), []);
  for (const process of [quiet, old, workers[1]]) process?.kill();
  cron.cancel();
  run(container('api-2'), cpu);
  await cluster.advance(MINUTE);
  crash();
  await start();
  assert.equal(await news(8 * MINUTE), []);
  assert.equal(
    (await listHosts(cluster)).filter(({ kind }) => kind === 'host'),
    [],
  );
});

test('a rule on a rare delta neither fires for its idle time, nor goes blind, and one on too little growth fires', async () => {
  const { cluster, clock, run, put, news } = await scene();
  const rate = { metric: 'orders_total', fn: 'rate', window: '5m' };
  await put('many', { ...rate, threshold: 0.05 });
  await put('none', { ...rate, when: 'below', threshold: 0.001 });
  run({ 'service.name': 'shop' }, gauge);
  const client = cluster.client(cluster.addresses[0] ?? '');
  for (let n = 0; n < 6; n++) {
    await cluster.advance(30_000);
    const now = Math.floor(clock.now());
    void client.write(requestOf([orders(now - 30_000, now, 1)]));
  }
  assert.equal(await news(4 * MINUTE), []);
  assert.equal(await news(7 * MINUTE), ['none shop firing']);
});

test('an alert about a short run or an idle sender of deltas ends, but one about a lost service waits', async () => {
  const { run, put, news } = await scene();
  await put('work', { metric: 'work.done', fn: 'increase', window: '2m', threshold: 1 });
  await put('orders', { promql: 'increase(orders_total[2m]) > 0' });
  run({ 'service.name': 'import' }).shutDownAfter(70_000);
  const quiet = run({ 'service.name': 'quiet' }, (_, timeMs) => [orders(timeMs - 30_000, timeMs, 1)]);
  const service = run({ 'service.name': 'shop' }, counted, { sinceMs: 90 * MINUTE });
  assert.equal((await news(2 * MINUTE)).sort(), ['orders quiet firing', 'work import firing', 'work shop firing']);
  for (const process of [quiet, service]) process.kill();
  assert.equal((await news(12 * MINUTE)).sort(), [
    'job-silent job=shop firing',
    'orders quiet ended',
    'work import ended',
  ]);
});

test('the loss of a machine, of a Prometheus and of a service is told, also after a restart', async () => {
  const { cluster, alerts, run, add, news, crash, start } = await scene();
  const machine = run({ 'host.name': 'db-1' }, cpu, { sinceMs: 90 * MINUTE });
  const script = run({ 'service.name': 'backup', 'host.name': 'db-1' }, gauge, { everyMs: 4 * MINUTE });
  const scraped = add('web:9100', 'web', {});
  const service = run(instance('shop', 's-1'));
  const gauges = run(instance('queue', 'q-1'), gauge);
  const replaced = run(instance('mail', 'm-1'), counted, { sinceMs: 90 * MINUTE });
  assert.equal(await news(12 * MINUTE), []);
  replaced.kill();
  const successor = run(instance('mail', 'm-2'));
  assert.equal(await news(5 * MINUTE), []);
  for (const process of [machine, script, service, gauges, successor]) process.kill();
  scraped.state = 'silent';
  await cluster.advance(5_000);
  crash();
  await start();
  assert.equal(await news(8 * MINUTE), ['host-offline db-1 firing', 'job-silent job=mail firing']);
  assert.match(JSON.stringify(alerts().list()), /the jobs mail, queue, shop(,| and) web/);
});

test.run();
