// level: slow
// The journal's lines in alerts: whole brokers and agents on virtual time, with a journal in memory.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { startLastWords } from '../../../src/actors/agent/watch/last-words.ts';
import { watchLogFailures } from '../../../src/actors/agent/watch/log-failures/watch-log-failures.ts';
import { NotSent } from '../../../src/actors/alerts/send/send-message.ts';
import { type Caller, localCaller } from '../../../src/actors/base/api/caller.ts';
import { poolOf } from '../../support/listed-pool.ts';
import { clusterRoutes } from '../../../src/actors/dashboard/cluster-routes.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createFailureCounter } from '../../../src/core/host/log-failures/failure-counter.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { own } from '../../support/changing-host.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('log lines');
const FIRST = 'broker-1' as BrokerId;
const UNIT = 'backup.service';
const MINUTE = 60_000;
const SERIES = [
  own('systemd.unit.failed'),
  own('systemd.unit.state', { 'systemd.unit.active_state': 'failed', 'systemd.unit.name': UNIT }),
  own('system.memory.oom_kills'),
];

async function started(options: Partial<WorldOptions> = {}): Promise<World> {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, startMs: 1_700_000_000_000, ...options });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  await switchOffRulesWithoutData(cluster, ['log.failing', ...SERIES.map(({ metric }) => metric)]);
  return cluster;
}

function startHost(cluster: World, { seed = 1, hasJournal = true, isFailed = false } = {}) {
  const { clock } = cluster;
  const host = { isFailed, kills: 0, readMs: 0, warnings: [] as string[] };
  const journal: string[] = [];
  const { agent } = startAgent(cluster, 'db-1', seed, 1_000, {
    collector: {
      collect: (timestamp) => ({
        timestamp,
        series: SERIES,
        values: Float64Array.of(Number(host.isFailed), Number(host.isFailed), host.kills),
      }),
    },
    ...(hasJournal && {
      startLastWords: (broker) =>
        startLastWords({
          ...{ hostId: 'db-1' as HostId, broker, brokers: cluster.addresses, clients: cluster.client, clock },
          random: createRandom(seed),
          warn: (message) => host.warnings.push(message),
          journalctl: () => new Promise((resolve) => clock.after(host.readMs, () => resolve(journal.join('\n')))),
        }),
    }),
  });
  const log = (MESSAGE: string, fields = {}) =>
    journal.unshift(JSON.stringify({ MESSAGE, __REALTIME_TIMESTAMP: String(clock.now() * 1000), ...fields }));
  return Object.assign(host, { agent, log });
}

function linesAt(cluster: World, id: BrokerId = FIRST) {
  const { alerts, past } = cluster.broker(id).alerts.list({ id: null, withLogLines: true });
  const shown = (list: typeof past) =>
    list
      .filter(({ rule }) => /^(unit-failed|oom-kill)$/.test(rule))
      .map(({ logLines = [] }) => logLines.map(({ text }) => text));
  return { active: shown(alerts), past: shown(past) };
}

const untilFiring = (cluster: World) =>
  cluster.until(
    'an alert fires',
    () =>
      cluster
        .broker(FIRST)
        .alerts.list()
        .alerts.some(({ rule, state }) => state === 'firing' && /^(unit|oom)/.test(rule)),
    3 * MINUTE,
  );
const untilCalm = (cluster: World) =>
  cluster.until('the alert ends', () => linesAt(cluster).active.length === 0, 10 * MINUTE);
const leaderOf = (cluster: World) => cluster.broker(FIRST).view.status().leader as BrokerId;

test('the lines outlive the host, the leader, and a restart of all brokers from their snapshots', async () => {
  const cluster = await started({ brokers: 3, replicas: 3 });
  const host = startHost(cluster);
  await cluster.advance(5_000);
  const leader = leaderOf(cluster);
  host.log('dump failed');
  host.isFailed = true;
  cluster.crash(leader);
  await cluster.advance(6_000);
  host.agent.stop();
  cluster.start(leader);
  await cluster.until('all brokers are ready again', allReady(cluster));
  await cluster.until('the alert begins', () => linesAt(cluster).active.length > 0, MINUTE);
  assert.equal(linesAt(cluster).active, [['dump failed']]);

  for (const id of cluster.ids) await answerOf(cluster, 'a snapshot', cluster.broker(id).admin.snapshot('control'));
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.advance(90_000);
  for (const id of cluster.ids) assert.equal(linesAt(cluster, id).active, [['dump failed']]);
  assert.equal(host.warnings, []);
});

test('a new kind of failure explains an alert of its host at once, and later has its own', async () => {
  const cluster = await started();
  const { clock } = cluster;
  const { alerts } = cluster.broker(FIRST);
  const text = 'job 7 failed: connection refused';
  const counter = createFailureCounter({ withText: true });
  const file = { load: () => '', save() {} };
  const watcher = watchLogFailures({
    totals: () => ({ run: '', round: clock.now(), readMs: 0, counts: counter.counts(0) }),
    file,
    clock,
  });
  const series = [own('system.cpu.load_average.1m'), own('log.failing', { 'container.name': 'worker' })];
  let isBroken = false;
  function collect(timestamp: number) {
    if (isBroken)
      counter.take({ source: { unit: '', container: 'worker', file: '' }, text, priority: null, weight: 1, readMs: 0 });
    const values = Float64Array.of(Number(isBroken), 0);
    watcher.addTo({ add: (_, __, value) => void (values[1] = value) }, clock.monotonic());
    return { timestamp, series, values };
  }
  startAgent(cluster, 'db-1', 1, 1_000, {
    collector: { collect },
    startLastWords: (broker) =>
      startLastWords({
        hostId: 'db-1' as HostId,
        broker,
        brokers: cluster.addresses,
        clients: cluster.client,
        clock,
        random: createRandom(1),
        warn: assert.unreachable,
        journalctl: async () => '',
        failingThings: watcher.failingThings,
      }),
  });
  const busy = { metric: 'system.cpu.load_average.1m', fn: 'last', threshold: 0.5 };
  await answerOf(cluster, 'a rule', alerts.putRule('busy', busy, undefined));
  const firing = (name: string) =>
    alerts.list({ id: null, withLogLines: true }).alerts.find(({ rule, state }) => rule === name && state === 'firing');
  const linesOf = (name: string) => firing(name)?.logLines?.map((line) => `${line.unit}: ${line.text}`);
  await cluster.advance(30_000);
  isBroken = true;
  await cluster.advance(15_000);
  assert.equal(linesOf('busy'), [`container/worker: ${text}`]);
  assert.not.ok(firing('logs-failures'));
  await cluster.advance(MINUTE);
  assert.is(firing('logs-failures')?.text, 'The log of worker on db-1 repeats a new error');
  assert.equal(linesOf('logs-failures'), [`container/worker: ${text}`]);
});

test('each failure has its own lines, or none', async () => {
  const cluster = await started();
  let host = startHost(cluster);
  for (const line of ['first', 'second', null]) {
    if (line === null) {
      host.agent.stop();
      host = startHost(cluster, { seed: 2, hasJournal: false });
    } else host.log(line);
    host.isFailed = true;
    await untilFiring(cluster);
    assert.equal(linesAt(cluster).active, [line === null ? [] : [line]]);
    host.isFailed = false;
    await untilCalm(cluster);
  }
  assert.equal(linesAt(cluster).past, [[], ['second'], ['first']]);
});

test('lines whose failure had no alert are not shown for the next, though journalctl then hangs', async () => {
  const cluster = await started();
  const { alerts } = cluster.broker(FIRST);
  await answerOf(cluster, 'off', alerts.putRule('unit-failed', { off: true }, undefined));
  const host = startHost(cluster, { isFailed: true });
  host.log('first');
  await cluster.advance(10_000);
  Object.assign(host, { isFailed: false, readMs: 60 * MINUTE });
  await answerOf(cluster, 'on', alerts.deleteRule('unit-failed'));
  await cluster.advance(30_000);
  host.log('second');
  host.isFailed = true;
  await untilFiring(cluster);
  await cluster.advance(2 * MINUTE);
  assert.equal(linesAt(cluster).active, [[]]);
  assert.equal(
    host.warnings.map((text) => text.split('.')[0]),
    ['alerts get no log lines: journalctl does not answer within 10 s'],
  );
  host.readMs = 0;
  await cluster.advance(80_000);
  assert.equal(linesAt(cluster).active, [['second']]);
});

test('a repeat of the lines or a restart of the agent changes nothing', async () => {
  const cluster = await started();
  const host = startHost(cluster, { isFailed: true });
  host.log('dump failed');
  await untilFiring(cluster);
  await cluster.advance(30_000);
  assert.equal(linesAt(cluster).active, [['dump failed']]);
  await cluster.advance(limits.logLines.repeatMs);
  host.agent.stop();
  // The journal has lost the lines.
  startHost(cluster, { seed: 2, isFailed: true });
  await cluster.advance(10_000);
  assert.equal(linesAt(cluster).active, [['dump failed']]);
});

test('the first message about an OOM kill has the lines if its receiver asks, and goes without them if it is refused', async () => {
  const sent: Record<string, string[]> = { asks: [], plain: [], filter: [], crashes: [] };
  const cluster = await started({
    async sendMessage({ url }, { body }) {
      if (url.endsWith('filter') && body.includes('java'))
        throw new NotSent({ fault: 'message', reason: body, afterMs: null });
      if (url.endsWith('crashes') && body.includes('java'))
        throw new NotSent({ fault: 'passing', reason: 'HTTP 500', afterMs: null });
      sent[url.split('/').at(-1) ?? '']?.push(body);
    },
  });
  const { alerts } = cluster.broker(FIRST);
  for (const name of Object.keys(sent))
    await answerOf(
      cluster,
      name,
      alerts.putReceiver(name, { url: `https://hook/${name}`, logLines: name !== 'plain' }),
    );
  // With this window, the alert fires before the lines arrive.
  await answerOf(cluster, 'the rule', alerts.putRule('oom-kill', { window: '30s' }, undefined));
  const host = startHost(cluster);
  host.log('Out of memory: Killed process 1 (earlier)');
  await cluster.advance(MINUTE);
  host.log('Out of memory: Killed process 7 (java)');
  host.log('eth0: link is up');
  Object.assign(host, { kills: 1, readMs: 4_500 });
  await cluster.advance(MINUTE);
  assert.equal(linesAt(cluster).past, [['Out of memory: Killed process 7 (java)']]);
  const hasLines = Object.values(sent).map((bodies) => bodies.map((body) => body.includes('java')));
  assert.equal(hasLines, [
    [true, false],
    [false, false],
    [false, false],
    [false, false],
  ]);
  assert.not.match(cluster.warnings.join(), 'java');
});

test('an OOM kill gets its lines although the journal has them late', async () => {
  const cluster = await started();
  const host = startHost(cluster);
  await cluster.advance(MINUTE);
  host.kills = 1;
  await cluster.advance(8_000);
  host.log('Out of memory: Killed process 7 (java)');
  await cluster.advance(MINUTE);
  assert.equal(linesAt(cluster).active, [['Out of memory: Killed process 7 (java)']]);
});

test("a unit gets the lines of its program although the journal has systemd's first", async () => {
  const cluster = await started();
  const host = startHost(cluster);
  await cluster.advance(MINUTE);
  host.log('Failed to start backup.service', { _PID: '1', INVOCATION_ID: 'first' });
  host.isFailed = true;
  await cluster.advance(8_000);
  host.log('the disk is missing');
  await cluster.advance(MINUTE);
  assert.equal(linesAt(cluster).active, [['Failed to start backup.service', 'the disk is missing']]);
});

test('a silent unit that is started again at once does not get the lines of its next run', async () => {
  const cluster = await started();
  const host = startHost(cluster);
  await cluster.advance(MINUTE);
  host.log('Failed to start backup.service', { _PID: '1', INVOCATION_ID: 'first' });
  host.isFailed = true;
  await cluster.advance(8_000);
  host.log('copying files', { _SYSTEMD_UNIT: UNIT, _SYSTEMD_INVOCATION_ID: 'second' });
  await cluster.advance(MINUTE);
  assert.equal(linesAt(cluster).active, [['Failed to start backup.service']]);
  assert.equal(host.warnings, []);
});

test('a failure about which the journal has nothing gets one warning', async () => {
  const cluster = await started();
  const host = startHost(cluster, { isFailed: true });
  for (let kills = 0; kills < 4; kills++) {
    host.kills = kills;
    await cluster.advance(MINUTE);
  }
  assert.equal(
    host.warnings.map((text) => text.split('. ')[0]),
    [
      `an alert gets no log lines: the journal has none about ${UNIT}`,
      'an alert gets no log lines: the journal has none about the OOM kill',
    ],
  );
});

test('after a refusal, later lines go to the broker of the session again', async () => {
  const { clock, advance } = await started();
  const asked: string[] = [];
  const lastWords = startLastWords({
    hostId: 'db-1' as HostId,
    broker: () => 'session',
    brokers: ['seed'],
    clients: (address) => ({
      async sendLogLines() {
        if (asked.push(address) === 1) throw new Error('no leader');
        return vedette.v1.SendLogLinesResponse.create();
      },
    }),
    clock,
    random: createRandom(1),
    warn() {},
    journalctl: async () => JSON.stringify({ MESSAGE: 'failed', __REALTIME_TIMESTAMP: String(clock.now() * 1000) }),
  });
  for (const failed of [1, 0]) {
    lastWords.observe({ timestamp: clock.now(), series: SERIES, values: Float64Array.of(failed, failed, 0) });
    await advance(30_000);
  }
  assert.equal(asked, ['session', 'seed', 'session']);
});

test('a host that floods is cut and slowed, and costs no other host its lines', async () => {
  const cluster = await started();
  const send = (hostId: string, units: readonly string[], hosts = [hostId]) => {
    const lines = Array.from({ length: 500 }, () => ({ atMs: 2 ** 52, text: `\x1b[31m${'数'.repeat(5_000)}` }));
    const call = vedette.v1.HostExcerpts.create({ hostId, excerpts: units.map((unit) => ({ unit, lines })) });
    const answer = cluster.broker(FIRST).service.sendLogLines(call, { forwarded: false, remoteAddress: '', hosts });
    return answerOf(
      cluster,
      'the call',
      answer.then(({ refused }) => `${refused} refused`, describeError),
    );
  };
  const units = (name: string) => Array.from({ length: limits.logLines.perHostMax }, (_, at) => `${name}${at}.service`);
  assert.is(await send('loud', units('a')), '0 refused');
  assert.match(await send('loud', units('b')), 'too many log lines');
  await cluster.advance(1_000);
  assert.is(await send('loud', units('b')), '20 refused');
  assert.match(await send('db-1', [UNIT], ['loud']), 'db-1');
  assert.match(await send('odd', ['a\n.service']), 'printable characters');
  assert.is(await send('db-1', [UNIT]), '0 refused');
  startHost(cluster, { hasJournal: false, isFailed: true });
  await untilFiring(cluster);
  assert.equal(linesAt(cluster).active, [[`${'数'.repeat(999)}…`]]);
});

test('a dashboard that its broker takes for an admin gives a guest no lines', async () => {
  const cluster = await started();
  startHost(cluster, { isFailed: true }).log('a secret');
  await untilFiring(cluster);
  const pool = poolOf([{ id: FIRST, httpAddress: 'http-broker-1:1' }]);
  const route = clusterRoutes(pool, cluster.clock, cluster.fetchJson).find(({ path }) => path === '/api/v1/alerts');
  const ask = async (caller: Caller, query: string) =>
    JSON.stringify(
      await route?.handle({ params: {}, query: new URLSearchParams(query), headers: {}, body: undefined, caller }),
    );
  const answer = (caller: Caller, query: string) => answerOf(cluster, query, ask(caller, query).catch(describeError));
  const guest: Caller = { ...localCaller, role: 'guest' };
  assert.match(await answer(localCaller, 'logLines=true'), 'a secret');
  assert.match(await answer(guest, 'logLines=true'), 'only admins');
  assert.match(await answer(guest, 'logLines=1'), 'must be true or false');
  for (const query of ['', 'logLines=false&logLines=true']) assert.not.match(await answer(guest, query), 'a secret');
});

test.run();
