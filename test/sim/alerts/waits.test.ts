// level: slow
// watchdog: 120s
// A message names what its alert waits for: a whole broker, a check and four agents on virtual time.
//
//   check shop ─▶ nginx on lb ─▶ app.service on web-1 ─▶ MariaDB on db-1
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { createMemoryProbe } from '../../../scenarios/engine/world/memory-probes.ts';
import { createPeerSeries, type OwnedGroup } from '../../../src/actors/agent/watch/connections/peer-series.ts';
import { createSampleBuilder } from '../../../src/actors/agent/sample-builder.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { startCheckRunner } from '../../../src/actors/agent/watch/checks/runner.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { HostService } from '../../../src/core/data/model/host-service.ts';
import { SOCKETS, USER_NAME } from '../../../src/core/host/waits/series.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('waits');
const BROKER = 'broker-1' as BrokerId;
const HOSTS: Readonly<Record<string, { address: string; services: HostService[] }>> = {
  lb: { address: '10.0.0.1', services: [{ name: 'nginx', port: 80, state: 'found', unit: 'nginx.service' }] },
  'web-1': { address: '10.0.0.2', services: [] },
  'db-1': { address: '10.0.0.3', services: [{ name: 'mysql', port: 3306, state: 'found', unit: 'mariadb.service' }] },
};

/** @param address '' for the clients of a port. */
const sockets = (unit: string, address: string, port: number, waiting: OwnedGroup['waiting']): OwnedGroup => ({
  owner: { 'systemd.unit': `${unit}.service` },
  address,
  port,
  open: 3,
  waiting,
});
const NGINX_WAITS = [sockets('nginx', '', 80, { answer: 1 }), sockets('nginx', '10.0.0.2', 8000, { answer: 1 })];
const APP_IS_ASKED = sockets('app', '', 8000, { answer: 1 });
const APP_WAITS = sockets('app', '10.0.0.3', 3306, { answer: 1 });
const STOPPED_APP = { 'process.state': 'stopped', 'systemd.unit.name': 'app.service' };
const LONG_POLL = sockets('app', '10.0.0.9', 6379, { answer: 1 });

type Sockets = Readonly<Record<string, readonly OwnedGroup[]>>;
type Sent = Pick<Json<'Alert'>, 'rule' | 'text' | 'waitsFor'>;

/** Resolves when all has worked for two minutes. @param usual the sockets of each host in that time. */
async function started(usual: (second: number) => Sockets = () => ({})) {
  const sent: Sent[] = [];
  const sendMessage: SendMessage = async (_, { body }) =>
    void sent.push(...(JSON.parse(body) as { alerts: Sent[] }).alerts);
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, heartbeatMs: 1_000, sendMessage });
  const { clock } = cluster;
  cluster.start(BROKER);
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(cluster, ['process.stuck']);

  async function call<Answer>(path: string, body?: object): Promise<Answer> {
    const asked = cluster.fetchJson(`http-${BROKER}:1`, `/api/v1/${path}`, body && { method: 'PUT', body });
    const answer = await answerOf(cluster, path, asked);
    assert.is(answer.status, 200, JSON.stringify(answer.body));
    return answer.body as Answer;
  }

  const stopped = new Set<string>();
  let outage: { readonly sockets: Sockets; readonly answers: 'never' | 'refusal' } | null = null;
  for (const [seed, [name, { address, services }]] of Object.entries(HOSTS).entries()) {
    const series = createPeerSeries();
    const builder = createSampleBuilder(limits.frames.seriesPerHostMax, () => {});
    const collect = (timestamp: number) => {
      series.update(clock.monotonic(), (outage?.sockets ?? usual(timestamp / 1_000))[name] ?? []);
      builder.add(SOCKETS, {}, 10);
      builder.add('system.cpu.load_average.1m', {}, outage === null ? 0 : 1);
      if (stopped.has(name)) builder.add('process.stuck', STOPPED_APP, 1);
      series.addTo(builder);
      return builder.finish(timestamp);
    };
    startAgent(cluster, name, seed, 2_000, {
      collector: { collect },
      addresses: () => [address],
      services: { list: () => services, stop() {} },
    });
  }
  const warn = () => {};
  startCheckRunner({
    hostId: 'prober' as HostId,
    agentId: 'prober' as AgentId,
    labels: {},
    clock,
    warn,
    brokers: cluster.addresses,
    clients: cluster.client,
    random: createRandom('prober'),
    broker: () => cluster.addresses[0] ?? null,
    queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
    probe: createMemoryProbe(clock, () => ({
      answers: outage?.answers ?? 'yes',
      status: 200,
      body: '',
      certificateEndMs: 0,
    })),
  });
  await call('alerts/receivers/ops', { url: 'https://ops/' });
  await call('checks/shop', { url: 'http://lb/' });
  await cluster.advance(120_000);
  return {
    cluster,
    call,
    sent,
    /** The hosts on which the application is stopped by a signal. */
    stopped,
    /** Resolves to the message about the check. */
    async fail(during: Sockets, answers: 'never' | 'refusal' = 'never') {
      outage = { sockets: during, answers };
      const beganMs = clock.now();
      const isOfCheck = ({ rule }: Sent) => rule === 'check-down';
      while (!sent.some(isOfCheck) && clock.now() < beganMs + 120_000) await cluster.advance(5_000);
      const { text = '', waitsFor } = sent.find(isOfCheck) ?? {};
      assert.match(text, 'Check shop is down');
      return { text, waitsFor, beganMs };
    },
  };
}

test('the message and the API follow a check to the database, past a long poll', async () => {
  const { fail, call } = await started(() => ({ 'web-1': [LONG_POLL] }));
  const { text, waitsFor, beganMs } = await fail({ lb: NGINX_WAITS, 'web-1': [APP_IS_ASKED, APP_WAITS, LONG_POLL] });
  const [, since] = /\. Since (\S+) UTC, `app\.service` on web-1 waits for MariaDB on db-1\.$/.exec(text) ?? [];
  const times = [-1, 0, 1, 2, 3].map((second) => new Date(beganMs + 1_000 * second).toISOString().slice(11, 19));
  assert.ok(times.includes(since ?? ''), text);
  assert.equal(waitsFor, [
    { host: 'lb', program: 'nginx.service', address: '10.0.0.1:80' },
    { host: 'web-1', program: 'app.service', address: '10.0.0.2:8000' },
    { host: 'db-1', program: 'mariadb.service', address: '10.0.0.3:3306' },
  ]);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.equal(alerts.find(({ rule }) => rule === 'check-down')?.waitsFor, waitsFor);
});

test('a frozen application is the cause, although its long poll goes on and another program begins to wait', async () => {
  const { fail } = await started(() => ({ 'web-1': [LONG_POLL] }));
  const backup = sockets('backup', '10.0.0.3', 3306, { answer: 1 });
  const { text } = await fail({
    lb: NGINX_WAITS,
    'web-1': [sockets('app', '', 8000, { unread: 2 }), LONG_POLL, backup],
  });
  assert.match(text, '`nginx.service` on lb waits for `app.service` on web-1.');
});

test('a proxy that waits for the application on its own host is no cause', async () => {
  const { fail } = await started();
  const toApp = sockets('nginx', '127.0.0.1', 8000, { answer: 1 });
  const { text, waitsFor } = await fail({ lb: [...NGINX_WAITS.slice(0, 1), toApp, APP_IS_ASKED] });
  assert.not.match(text, 'waits for');
  assert.is(waitsFor?.at(-1)?.program, 'app.service');
});

test('a stopped application is the cause, although its idle connections look as if they waited', async () => {
  const { fail, stopped } = await started();
  stopped.add('web-1');
  const { waitsFor } = await fail({ lb: NGINX_WAITS, 'web-1': [sockets('app', '', 8000, { unread: 2 }), APP_WAITS] });
  assert.is(waitsFor?.at(-1)?.host, 'web-1');
});

test('a long poll that began shortly before is no cause, because the check has passed since', async () => {
  let firstSecond: number | undefined;
  const { fail } = await started((second) => (second - (firstSecond ??= second) > 80 ? { 'web-1': [LONG_POLL] } : {}));
  const { waitsFor } = await fail({ lb: NGINX_WAITS, 'web-1': [sockets('app', '', 8000, { unread: 2 }), LONG_POLL] });
  assert.is(waitsFor?.at(-1)?.host, 'web-1');
});

test('the chain ends where packets get lost, unless the queue of the server is full', async () => {
  const lb = [sockets('nginx', '', 80, { answer: 1 }), sockets('nginx', '10.0.0.2', 8000, { delivery: 1 })];
  const cutOff = await (await started()).fail({ lb, 'web-1': [sockets('app', '10.0.0.3', 3306, { delivery: 1 })] });
  assert.match(cutOff.text, 'on lb waits for port 8000 of web-1. Packets get lost on the way.');
  const full = await (await started()).fail({ lb, 'web-1': [sockets('app', '', 8000, { unread: 9 }), APP_WAITS] });
  assert.is(full.waitsFor?.at(-1)?.host, 'db-1');
});

test('a wait for an address outside the fleet is named by that address', async () => {
  const payments = sockets('app', '2001:db8::1', 443, { answer: 1 });
  const { text, waitsFor } = await (await started()).fail({ lb: NGINX_WAITS, 'web-1': [APP_IS_ASKED, payments] });
  assert.match(text, 'on web-1 waits for [2001:db8::1]:443.');
  assert.equal(waitsFor?.at(-1), { host: '', program: '', address: '[2001:db8::1]:443' });
});

const chainOf = (...ofApp: OwnedGroup[]): Sockets => ({ lb: NGINX_WAITS, 'web-1': [APP_IS_ASKED, ...ofApp] });
const IN_DOUBT: Readonly<Record<string, Sockets>> = {
  'the application waits for two servers': chainOf(APP_WAITS, LONG_POLL),
  'the application waits for two servers outside the fleet': chainOf(
    sockets('app', '192.0.2.1', 443, { answer: 1 }),
    sockets('app', '198.51.100.7', 443, { answer: 1 }),
  ),
  'the waits go round': chainOf(sockets('app', '10.0.0.1', 80, { answer: 1 })),
  'a program without a name waits beside it': chainOf({ ...APP_WAITS, owner: { 'user.name': 'www-data' } }),
  'nginx waits for something that has no TCP socket': { lb: NGINX_WAITS.slice(0, 1) },
  'more clients wait for nginx than it waits for over TCP': {
    ...chainOf(APP_WAITS),
    lb: [sockets('nginx', '', 80, { answer: 2 }), ...NGINX_WAITS.slice(1)],
  },
  'the host of the application sees no client, as with a container': { lb: NGINX_WAITS },
};
for (const [why, during] of Object.entries(IN_DOUBT))
  test(`no cause is named if ${why}`, async () => {
    assert.is((await (await started()).fail(during)).waitsFor, undefined);
  });

test('no cause is named if the idle connections of a pool often look as if they waited', async () => {
  const pool = (count: number) => sockets('app', '10.0.0.3', 3306, count === 0 ? {} : { answer: count });
  const { fail } = await started((second) => ({ 'web-1': [pool(Math.floor(second / 4) % 3)] }));
  assert.is((await fail(chainOf(pool(10)))).waitsFor, undefined);
});

test('the waits of an earlier outage are not taken for usual ones', async () => {
  let from = Number.POSITIVE_INFINITY;
  const { fail, cluster } = await started((second) => (second > from && second < from + 50 ? chainOf(APP_WAITS) : {}));
  from = cluster.clock.now() / 1_000;
  await cluster.advance(150_000);
  assert.is((await fail(chainOf(APP_WAITS))).waitsFor?.at(-1)?.program, 'mariadb.service');
});

test('a check that fails at once does not get the waits of other sites', async () => {
  assert.is((await (await started()).fail(chainOf(APP_WAITS), 'refusal')).waitsFor, undefined);
});

test('an alert about a program gets its waits, and one about the whole host does not', async () => {
  const { fail, call, sent } = await started();
  await call('alerts/rules/busy', {
    metric: 'system.cpu.load_average.1m',
    fn: 'last',
    threshold: 0.5,
    hosts: ['web-1'],
  });
  await call('alerts/rules/slow', { promql: 'system_network_port_waiting{port="8000"} > 0', for: '10s' });
  await fail(chainOf(APP_WAITS));
  const causesOf = (name: string) => sent.flatMap(({ rule, waitsFor }) => (rule === name ? [waitsFor] : []));
  assert.equal(causesOf('slow'), [[{ host: 'db-1', program: 'mariadb.service', address: '10.0.0.3:3306' }]]);
  assert.equal(causesOf('busy'), [undefined]);
});

test('an alert does not get the waits of Docker, which holds the ports of all containers', async () => {
  const { fail, call, sent } = await started();
  await call('alerts/rules/slow', { promql: 'system_network_port_waiting > 0', for: '10s' });
  const ofDocker = [sockets('docker', '', 80, { answer: 1 }), sockets('docker', '172.17.0.8', 80, { answer: 1 })];
  await fail({ 'web-1': ofDocker, lb: ofDocker.map((one) => ({ ...one, owner: { [USER_NAME]: 'root' } })) });
  assert.equal(
    sent.map(({ waitsFor }) => waitsFor),
    [undefined, undefined, undefined],
  );
});

test('an alert about a program does not get a wait that has ended', async () => {
  let slowUntil = 0;
  const { call, sent, cluster } = await started((second) => ({
    'web-1': second < slowUntil ? [APP_IS_ASKED, APP_WAITS] : slowUntil > 0 ? [APP_IS_ASKED] : [],
  }));
  await call('alerts/rules/slow', { promql: 'system_network_port_waiting{port="8000"} > 0', for: '30s' });
  slowUntil = cluster.clock.now() / 1_000 + 5;
  await cluster.advance(60_000);
  assert.equal(
    sent.flatMap(({ rule, waitsFor }) => (rule === 'slow' ? [waitsFor] : [])),
    [undefined],
  );
});

test.run();
