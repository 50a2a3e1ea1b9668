// Searches in the logs of hosts, and counted patterns: whole brokers and agents on virtual time. The journal in memory ignores the arguments
// of `journalctl`, so the agent's own tests decide what is found.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { ContainerLog } from '../../../src/actors/agent/watch/containers/engine.ts';
import { answerSearches } from '../../../src/actors/agent/watch/logs/answer-searches.ts';
import { countPatterns } from '../../../src/actors/agent/watch/logs/count-patterns.ts';
import type { LogPorts } from '../../../src/actors/agent/watch/logs/read-logs.ts';
import { type Caller, localCaller } from '../../../src/actors/base/api/caller.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { logRoutes } from '../../../src/actors/features/logs/log-routes.ts';
import { logAgentHandlers, searchLogs } from '../../../src/actors/features/logs/log-search.ts';
import { createLocalPool } from '../../../src/actors/base/api/query-client.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { Container } from '../../../src/core/host/containers/container.ts';
import { createAuditLog, SEARCHED } from '../../../src/core/features/control/audit-log.ts';
import { describeError, VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { parsePatterns } from '../../../src/core/host/log-search/patterns.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('log search');
const FIRST = 'broker-1' as BrokerId;

async function started(brokers = 1): Promise<World> {
  const cluster = createWorld({ brokers, shards: 1, replicas: brokers, seed: 1, startMs: 1_700_000_000_000 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

async function* inPieces(bytes: Uint8Array, size: number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

function createLogs({ clock }: World, allowed: readonly string[]) {
  const entries: Record<string, string>[] = [];
  const frames: Buffer[] = [];
  const container = { id: 'c'.repeat(64), name: 'shop', state: 'running', createdMs: 0 } as Container;
  const shop: ContainerLog = { container, open: async ({ tail }) => inPieces(Buffer.concat(frames.slice(-tail)), 7) };
  const logs = {
    hangs: false,
    log(unit: string, MESSAGE: string, more: Record<string, string> = {}): void {
      entries.unshift({ MESSAGE, _SYSTEMD_UNIT: unit, __REALTIME_TIMESTAMP: String(clock.now() * 1000), ...more });
    },
    print(stream: 1 | 2, line: string, end = '\n'): void {
      const text = Buffer.from(`${new Date(clock.now()).toISOString()} ${line}${end}`);
      frames.push(Buffer.concat([Buffer.from([stream, 0, 0, 0, 0, 0, text.length >> 8, text.length]), text]));
    },
  };
  const ports: LogPorts = {
    clock,
    allowed,
    containerLogs: async () => [shop],
    async *streamJournal([first = ''], signal) {
      const [, field] = /^--field=(.*)/.exec(first) ?? [];
      const lines = entries.flatMap((entry) => (field === undefined ? JSON.stringify(entry) : (entry[field] ?? [])));
      yield* inPieces(Buffer.from(lines.map((line) => `${line}\n`).join('')), 1_000);
      if (logs.hangs) await new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    },
  };
  return Object.assign(logs, { ports });
}

function startHost(cluster: World, name: string, allowed = ['*'], broker = 0) {
  const logs = createLogs(cluster, allowed);
  const { agent } = startAgent(cluster, name, 1, 1_000, {
    brokers: [cluster.addresses[broker] ?? ''],
    searchLogs: allowed.length === 0 ? undefined : answerSearches(logs.ports),
  });
  return Object.assign(logs, { agent });
}

/** Its searches go to the first broker, whose routes last as long as it does. */
function searcher(cluster: World, search = cluster.broker(FIRST).searchLogs) {
  const [route] = logRoutes({ search, record: cluster.broker(FIRST).access.record, clock: cluster.clock });
  return (query: string, caller: Caller = localCaller) => {
    const answer = route?.handle({
      params: {},
      query: new URLSearchParams(query),
      headers: {},
      body: undefined,
      caller,
    });
    return answerOf(cluster, query, answer as Promise<Json<'LogLines'>>);
  };
}

const texts = ({ lines }: Json<'LogLines'>) => lines.map(({ text }) => text);
const reasons = ({ problems }: Json<'LogLines'>) => problems.map(({ host, reason }) => `${host}: ${reason}`);

test('lines of hosts at several brokers are merged by time, and the hosts without an answer are named', async () => {
  const cluster = await started(3);
  const web = startHost(cluster, 'web-1', ['*'], 1);
  const db = startHost(cluster, 'db-1', ['*'], 2);
  startHost(cluster, 'private', []).log('app.service', 'a secret');
  const gone = startHost(cluster, 'gone');
  await cluster.advance(3_000);
  gone.agent.stop();
  await cluster.advance(60_000);
  for (const write of [
    () => web.log('nginx.service', 'GET \x1b[31m/Größe\x1b[0m <b>\x07'),
    () => db.log('mariadb.service', 'Lock wait', { PRIORITY: '4' }),
    () => web.print(2, 'no größe'),
    () => db.log('init.scope', 'Stopped', { UNIT: 'mariadb.service', _PID: '1' }),
  ]) {
    write();
    await cluster.advance(10);
  }
  const search = searcher(cluster);
  const all = await search('');
  assert.equal(
    all.lines.map(({ atMs: _, ...line }) => Object.values(line)),
    [
      ['web-1', 'nginx.service', '', 6, 'GET /Größe <b>\ufffd'],
      ['db-1', 'mariadb.service', '', 4, 'Lock wait'],
      ['web-1', '', 'shop', 3, 'no größe'],
      ['db-1', 'mariadb.service', '', 6, 'Stopped'],
    ],
  );
  assert.equal([all.complete, all.missingHosts], [false, ['gone', 'private']]);
  assert.equal(reasons(all), ['gone: it is offline', 'private: its agent has no --logs']);
  assert.ok((await search('host=web-*,db-1')).complete);
  assert.equal(reasons(await search('host=nobody')), ['nobody: there is no such host']);
  assert.equal(texts(await search('text=get /GRÖ')), ['GET /Größe <b>\ufffd']);
  assert.equal(texts(await search('text=.*')), []);
  assert.equal(texts(await search('unit=mariadb')), ['Lock wait', 'Stopped']);
  assert.equal(texts(await search('container=sh*')), ['no größe']);
  assert.equal(texts(await search('priority=warning')), ['Lock wait', 'no größe']);
  assert.equal(texts(await search(`from=${all.lines[1]?.atMs}&to=${all.lines[2]?.atMs}`)), ['Lock wait', 'no größe']);
  const cut = await search('host=web-1,db-1&limit=3');
  assert.equal([texts(cut), cut.complete, cut.hasMore], [texts(all).slice(1), false, true]);
  for (const wrong of ['priority=loud', 'limit=0', 'from=soon', 'follow=x', 'unit=a%00', 'to=5&from=6'])
    assert.match(await search(wrong).then(JSON.stringify, describeError), wrong.split('=')[0] ?? '');
});

test('no question widens what --logs allows', async () => {
  const cluster = await started();
  const host = createLogs(cluster, ['app', 'docker.service']);
  host.log('app.service', 'allowed');
  host.log('ssh.service', 'a secret');
  host.log('ssh.service', 'a secret', {
    UNIT: 'app.service',
    OBJECT_SYSTEMD_UNIT: 'app.service',
    _UID: '7',
    _PID: '9',
  });
  host.log('docker.service', 'a secret', { _UID: '0', CONTAINER_NAME: 'vault', CONTAINER_ID: 'abc' });
  host.log('', 'a secret', { _TRANSPORT: 'kernel' });
  host.print(1, 'a secret');
  const ask = (question: object) =>
    answerOf(cluster, 'the agent', answerSearches(host.ports)({ priority: 7, limit: 9, ...question }));
  assert.equal(
    (await ask({})).lines?.map(({ text }) => text),
    ['allowed'],
  );
  for (const names of [['*'], ['ssh'], ['app', 'ssh.service', 'shop', 'vault', 'kernel'], ['+'], [''], ['--merge']])
    assert.not.match(JSON.stringify(await ask({ units: names, containers: names })), 'secret');
  assert.is((await ask({ units: ['ssh'] })).refusal, 'the --logs of its agent does not allow ssh');
});

test("a user's lines are not those of a container, even if its engine says so", async () => {
  const cluster = await started();
  const host = createLogs(cluster, ['shop']);
  const asShop = { CONTAINER_NAME: 'shop', CONTAINER_ID: 'cccccccccccc' };
  const [shop] = (await host.ports.containerLogs?.()) ?? [];
  Object.assign(shop?.container ?? {}, { logsToJournal: true });
  host.log('docker.service', 'true', { ...asShop, _UID: '0' });
  host.log('session-1.scope', 'false', { ...asShop, _UID: '1000' });
  host.print(1, 'false');
  async function found(...containers: string[]): Promise<string[]> {
    const { lines } = await answerOf(
      cluster,
      'the agent',
      answerSearches(host.ports)({ priority: 7, limit: 9, containers }),
    );
    return (lines ?? []).map(({ container, text }) => `${container}: ${text}`);
  }
  for (const name of ['shop', 'sh*']) assert.equal(await found(name), ['shop: true']);
  for (const name of ['shop@1000', 'sh*@*']) assert.equal(await found(name), ['shop@1000: false']);
  assert.equal(await found(), ['shop: true', 'shop@1000: false']);
});

test('following shows each line once, and is one entry of the audit log', async () => {
  const cluster = await started();
  const host = startHost(cluster, 'web-1');
  await cluster.advance(3_000);
  const search = searcher(cluster);
  const anna: Caller = { ...localCaller, name: 'Anna' };
  const shown: string[] = [];
  let next = 'start';
  for (const line of ['same', 'same', 'other', null, null, null]) {
    if (line !== null) host.log('app.service', line);
    const answer = await search(`unit=app&follow=${next}`, anna);
    shown.push(...texts(answer));
    next = answer.next ?? '';
    await cluster.advance(700);
  }
  assert.equal(shown, ['same', 'same', 'other']);
  await search('unit=app&from=-1d', anna);
  await search('host=web-1&text=token', anna);
  await cluster.advance(1_000);
  assert.equal(
    cluster
      .broker(FIRST)
      .access.audit()
      .map(({ who, what }) => `${who} ${what.replace(/T\S+/, '')}`),
    [
      'Anna searched the logs from 2023-11-14 on web-1, text "token"',
      'Anna searched the logs from 2023-11-13 on all hosts, unit app',
      'Anna searched the logs from 2023-11-14 on all hosts, unit app',
    ],
  );
});

test('searches push no change out of the audit log', () => {
  const audit = createAuditLog();
  const features = new Set(['people', 'release-0.4']);
  audit.add(1, 0, { what: 'deleted a rule' }, features);
  for (let index = 2; index < 2_100; index++) audit.add(index, 0, { what: SEARCHED }, features);
  assert.equal([audit.all[0]?.what, audit.all.length], ['deleted a rule', 1 + limits.access.audit.searches]);
});

test('a journal that hangs costs the rest of its lines, and no sample', async () => {
  const cluster = await started();
  const host = startHost(cluster, 'web-1');
  await cluster.advance(3_000);
  host.log('app.service', 'found');
  host.hangs = true;
  const answer = await searcher(cluster)('');
  assert.equal([texts(answer), answer.complete, answer.missingHosts], [['found'], false, []]);
  assert.match(answer.incompleteReason ?? '', 'the journal: the search has stopped after 5s');
  assert.ok(host.agent.status.ackedRows >= 7);
});

test('a host without a journal answers a search in its containers completely', async () => {
  const cluster = await started();
  const host = createLogs(cluster, ['*']);
  host.print(1, 'found');
  const streamJournal = (): never => {
    throw new Error('this host has no journal');
  };
  const ask = (question: object) =>
    answerOf(cluster, 'the agent', answerSearches({ ...host.ports, streamJournal })({ priority: 7, ...question }));
  const { lines, problems } = await ask({ containers: ['shop'] });
  assert.equal([lines?.length, problems], [1, []]);
  assert.equal((await ask({})).problems, ['the journal: this host has no journal']);
});

test('a search has limits of hosts and bytes, and finds a rare line far from the end of a log', async () => {
  const cluster = await started();
  const hosts = Array.from({ length: 21 }, (_, at) => startHost(cluster, `web-${10 + at}`));
  await cluster.advance(2_000);
  const search = searcher(cluster);
  assert.equal(reasons(await search('')), ['web-30: a search asks at most 20 hosts']);
  hosts[0]?.print(1, 'rare');
  for (let line = 0; line < 400; line++) hosts[0]?.print(1, 'usual');
  assert.equal(texts(await search('host=web-10&text=rare')), ['rare']);
  for (let line = 0; line < 200; line++) hosts[1]?.log('app.service', `${line} ${'x'.repeat(5_000)}`);
  const large = await search('host=web-11');
  assert.ok(large.hasMore && large.lines.length < 140);
  assert.match(texts(large).at(-1) ?? '', /^199 x{3995}…$/);
});

test('an agent without --logs is named, and so is a broker that does not answer', async () => {
  const cluster = await started();
  startHost(cluster, 'behind-b2');
  await cluster.advance(2_000);
  const bare = { hostId: 'web', access: 0, isOverdue: false, ask: () => assert.unreachable() as never };
  const pool = createLocalPool({ ...cluster.broker(FIRST).service, ...logAgentHandlers(() => [bare]) });
  const silent = { findLogAgents: () => Promise.reject(new VedetteError('UNAVAILABLE', '')) };
  const directory = {
    self: FIRST,
    brokers: [FIRST, 'b2' as BrokerId].map((id) => ({ id, state: 'up', grpcAddress: '', httpAddress: '', zone: '' })),
    client: () => silent as unknown as MonitorClient,
    slackMs: () => 0,
  };
  assert.equal(reasons(await searcher(cluster, (search) => searchLogs({ directory, pool }, search))('')), [
    'behind-b2: it may report to b2, which does not answer',
    'web: its agent has no --logs',
  ]);
});

test('patterns count each new line once, from 0', async () => {
  const cluster = await started();
  const host = createLogs(cluster, ['app', 'shop']);
  const file = { timeouts: '(?i)timed? ?out', panics: { pattern: '^panic', container: 'shop' } };
  const warnings: string[] = [];
  host.log('app.service', 'an old timeout');
  const counter = countPatterns(
    { ...host.ports, warn: (text) => warnings.push(text) },
    parsePatterns(file, ['app', 'shop']),
  );
  async function countsAfter(seconds: number): Promise<number[]> {
    const values: number[] = [];
    for (let second = 0; second < seconds; second++) {
      await cluster.advance(1_000);
      values.length = 0;
      counter.addTo({ add: (_metric, _labels, value) => void values.push(value) }, cluster.clock.monotonic());
    }
    return values;
  }
  assert.equal(await countsAfter(1), [0, 0, 1]);
  host.log('app.service', 'panic: Timed out');
  host.log('ssh.service', 'timeout');
  host.print(2, 'panic: timeout');
  assert.equal(await countsAfter(35), [2, 1, 1]);
  host.hangs = true;
  assert.equal(await countsAfter(20), [2, 1, 0]);
  assert.match(warnings.join(), 'The counts are too low');

  const refused = (document: unknown) =>
    Promise.resolve()
      .then(() => JSON.stringify(parsePatterns(document, ['app'])))
      .catch(describeError);
  assert.match(await refused({ a: '(' }), /^"a": .*missing closing \)/);
  assert.match(await refused({ a: { pattern: 'x', unit: 'ssh' } }), 'Add --logs ssh');
  assert.match(await refused({ a: { patern: 'x' } }), 'is not one of pattern');
});

test('a long line is searched and counted as its program wrote it, and shown around the text', async () => {
  const cluster = await started();
  const web = startHost(cluster, 'web-1');
  const counter = countPatterns(
    { ...web.ports, warn: assert.unreachable },
    parsePatterns({ orders: 'order-123' }, ['*']),
  );
  await cluster.advance(3_000);
  web.print(1, `${'x'.repeat(16_378)}order-`, '');
  web.print(2, 'between the parts');
  web.print(1, '123 paid');
  web.log('app.service', `${'x'.repeat(6_000)}order-123 paid${'y'.repeat(6_000)}`);
  await cluster.advance(10_000);
  const found = texts(await searcher(cluster)('text=ORDER-123'));
  assert.equal(found.map((text) => text.replace(/([xy])\1+/g, '$1')).sort(), [
    '…xorder-123 paid',
    '…xorder-123 paidy…',
  ]);
  await cluster.until('both lines are counted', () => {
    let count = 0;
    counter.addTo(
      { add: (metric, _, value) => void (metric === 'log.matches' && (count = value)) },
      cluster.clock.monotonic(),
    );
    return count === 2;
  });
});

test.run();
