// level: slow
// watchdog: 240s
// Running brokers are saved, and restored at another address.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { failJob } from '../../support/failed-job.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const directory = tempDirectory('backup');
const at = (name: string) => join(directory, name);
const HOSTS = ['a', 'b', 'c', 'd', 'e', 'f'];

async function run(...args: string[]): Promise<{ code: number | null; output: string }> {
  const { child, output } = startVedette(...args);
  await once(child, 'close');
  return { code: child.exitCode, output: output() };
}

const flagsOf = (id: string, port: number) => [
  ...['--id', id, '--grpc', `127.0.0.1:${port}`, '--http', `127.0.0.1:${port + 1}`, '--data', at(id)],
];

async function ask(port: number, path: string, method = 'GET', value?: object): Promise<Response> {
  const body = value === undefined ? {} : { body: JSON.stringify(value) };
  return fetch(`http://127.0.0.1:${port}${path}`, { method, headers: { 'Content-Type': 'application/json' }, ...body });
}

interface Status {
  readonly shards: readonly { readonly id: number; readonly replicas: readonly [string] }[];
}

const filesIn = (path: string) => readdirSync(path, { recursive: true, encoding: 'utf8' });

/** The name has the checksum of the text 'rows'. Brokers ignore this folder. */
function writeHistory(data: string, shard: number, text: string): void {
  const checksum = crc32c(Buffer.from('rows')).toString(16).padStart(8, '0');
  const folder = join(data, `history/blocks/test/shard-${shard}`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `1-1.20260101T000000Z-20260101T010000Z.${checksum}.block`), text);
}

test('running brokers are saved, and one new broker has the shards of all of them', async () => {
  const base = await freePortBase(6);
  const [first, second, third] = [base + 1, base + 3, base + 5];
  const peers = ['--peers', `b1=127.0.0.1:${first},b2=127.0.0.1:${second}`, '--shards', '4', '--replicas', '1'];
  const before = [first, second].map((port, number) =>
    startVedette('broker', ...flagsOf(`b${number + 1}`, port), ...peers, '--retention', '30d'),
  );
  await until('the brokers are ready', () => before.every(({ output }) => output().includes('ready')), 60_000);
  const rule = { metric: 'system.cpu.utilization', when: 'above', threshold: 0.5, recover: 0.4, for: '1m' };
  assert.is((await ask(first + 1, '/api/v1/alerts/rules/kept', 'PUT', rule)).status, 200);
  assert.is((await ask(first + 1, '/api/v1/dashboards/kept', 'PUT', { panels: [{ query: 'up' }] })).status, 200);
  assert.is((await ask(first + 1, '/api/v1/annotations', 'POST', { text: 'kept' })).status, 200);
  const alert = await failJob(`http://127.0.0.1:${first + 1}`, 'batch');
  assert.is((await ask(first + 1, '/api/v1/alerts/accept', 'POST', { id: alert })).status, 200);
  const gauge = { dataPoints: [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }] };
  const resourceMetrics = HOSTS.map((host) => ({
    resource: { attributes: [{ key: 'host.name', value: { stringValue: host } }] },
    scopeMetrics: [{ metrics: [{ name: 'queue.length', gauge }] }],
  }));
  assert.is((await ask(first + 1, '/otlp/v1/metrics', 'POST', { resourceMetrics })).status, 200);

  // Brokers write history files only once an hour, so these are fake. The files and snapshots of both brokers must be restored.
  const { shards } = (await (await ask(first + 1, '/api/v1/cluster/status')).json()) as Status;
  for (const { id: shard, replicas } of shards) {
    assert.is((await ask(first + 1, '/api/v1/cluster/snapshot', 'POST', { group: `shard-${shard}` })).status, 200);
    writeHistory(at(replicas[0]), shard, 'rows');
  }
  const kept = ['b1', 'b2']
    .flatMap((id) => filesIn(at(id)))
    .filter((path) => /^snapshots\/shard-|\.20260101T.*\.block$/.test(path));
  assert.ok(kept.length >= 2 * shards.length, kept.join());

  for (const id of ['b1', 'b2']) {
    const { code, output } = await run('backup', at(`saved-${id}`), '--data', at(id));
    assert.is(code, 1, output);
    assert.match(output, new RegExp(`saved ${id} .*\\nThis backup lacks all or part of shard-`));
    assert.match(output, 'Add --partial to each backup of such a set');
  }
  const partial = await run('backup', at('partial'), '--data', at('b1'), '--partial');
  assert.is(partial.code, 0, partial.output);
  const nightly = ['backup', '--to', at('nightly'), '--keep', '2', '--data', at('b1')];
  const [oldest, older] = ['2020-01-01T030000Z-b1', '2020-01-02T030000Z-b1'];
  const ofOther = '2019-01-01T030000Z-b2';
  for (const name of [ofOther, oldest, older, '2020-01-03T030000Z-b1.part', 'notes'])
    mkdirSync(at(`nightly/${name}`), { recursive: true });
  const copied = await run(...nightly, '--after', 'test -e "$BACKUP/backup.json" && echo offline >&2; exit 3');
  assert.equal([copied.code, /has ended with 3: offline/.test(copied.output)], [1, true], copied.output);
  assert.match(readdirSync(at('nightly')).sort().join(), new RegExp(`^${ofOther},${older},[^,]+Z-b1,notes$`));
  mkdirSync(at('ahead/2099-01-01T030000Z-b1'), { recursive: true });
  await run('backup', '--to', at('ahead'), '--keep', '1', '--data', at('b1'));
  assert.not.match(readdirSync(at('ahead')).join(), /^2099|^$/, 'a wrong clock does not cost the new backup');

  const taken = await run('restore', at('saved-b1'), '--data', at('refused'));
  assert.match(taken.output, `(127.0.0.1:${first}) is in use; choose another with --grpc`);
  for (const { child } of before) child.kill('SIGKILL');
  await Promise.all(before.map(({ closed }) => closed));

  mkdirSync(at('restored/lost+found'), { recursive: true });
  const restored = ['--data', at('restored')];
  const restore = await run('restore', at('saved-b1'), at('saved-b2'), ...restored, '--grpc', `127.0.0.1:${third}`);
  assert.is(restore.code, 0, restore.output);
  assert.not.match(restore.output, 'lacks');
  assert.match(restore.output, 'It keeps --retention 30d');
  for (const path of kept) assert.ok(existsSync(join(at('restored'), path)), path);
  const after = startVedette('broker', ...flagsOf('b1', third), ...restored);
  await until('the restored broker is ready', () => after.output().includes('ready'), 60_000);
  const { retention } = (await (await ask(third + 1, '/api/v1/cluster/status')).json()) as Json<'ClusterStatus'>;
  assert.is(retention?.samplesMs, 30 * DAY_MS);
  assert.is((await ask(third + 1, '/api/v1/alerts/rules/kept')).status, 200);
  assert.is((await ask(third + 1, '/api/v1/dashboards/kept')).status, 200);
  assert.match(await (await ask(third + 1, '/api/v1/annotations')).text(), '"text":"kept"');
  assert.match(await (await ask(third + 1, '/api/v1/alerts/accepted')).text(), 'report.service');
  for (const host of HOSTS) {
    const answer = await (await ask(third + 1, `/api/v1/hosts/${host}/metrics`)).text();
    assert.match(answer, '"values":[1]', host);
    assert.match(answer, '"complete":true', host);
  }
  // Each shard lacks the time since its own backup.
  const { losses = [] } = await getJson<Json<'Upkeep'>>(third, '/api/v1/upkeep');
  const savedMs = (id: string) => Date.parse(JSON.parse(readFileSync(at(`saved-${id}/backup.json`), 'utf8')).savedAt);
  for (const { id, replicas } of shards)
    assert.equal(
      losses.flatMap(({ shards: lacking, fromMs }) => (lacking.includes(id) ? fromMs : [])),
      [savedMs(replicas[0])],
    );
  after.child.kill('SIGKILL');
});

const getJson = async <Answer>(port: number, path: string) => (await (await ask(port + 1, path)).json()) as Answer;

async function startBroker(id: string, port: number, ...flags: string[]) {
  const broker = startVedette('broker', ...flagsOf(id, port), ...flags);
  await until(`${id} is ready`, () => broker.output().includes('ready'), 60_000);
  return broker;
}

async function kill({ child, closed }: VedetteProcess): Promise<void> {
  child.kill('SIGKILL');
  await closed;
}

/** For each kind of query, whether it claims to have all rows of the last hour. */
async function claimsAt(port: number): Promise<boolean[]> {
  const isComplete = async (path: string) => (await getJson<{ complete: boolean }>(port, `/api/v1/${path}`)).complete;
  const hasNoWarning = async (path: string) =>
    !('warnings' in (await getJson<object>(port, `/prometheus/api/v1/${path}`)));
  const ofHosts = await Promise.all(HOSTS.map((host) => isComplete(`hosts/${host}/metrics?start=-1h`)));
  return [
    ofHosts.every((complete) => complete !== false),
    await isComplete('topk?metric=queue.length&start=-1h'),
    await hasNoWarning('query?query=count(last_over_time(queue_length[1h]))'),
    await hasNoWarning('series?match[]=queue_length'),
    await hasNoWarning('labels'),
  ];
}

test('sql and export fail without some shards, and work on the backups of both brokers', async () => {
  for (const command of [
    ['sql', 'select count(*) from samples'],
    ['export', at('exported')],
  ]) {
    const refused = await run(...command, '--data', at('b1'));
    assert.is(refused.code, 1, refused.output);
    assert.match(refused.output, /shard-.* not in .*a further --data/);
    const whole = await run(...command, '--data', at('b1'), '--data', at('saved-b2'));
    assert.is(whole.code, 0, whole.output);
  }
  const partial = await run('export', at('exported'), '--data', at('b1'), '--partial', '--json');
  assert.match(partial.output, /are left out[^]*"complete":false/);
});

test('a restore that lacks a shard fails, and an accepted loss stays in the answers of all later brokers', async () => {
  const base = await freePortBase(4);
  const port = base + 1;
  const other = base + 3;
  const restore = (from: string, to: string, ...flags: string[]) =>
    run('restore', at(from), '--data', at(to), '--grpc', `127.0.0.1:${port}`, ...flags);
  const refused = await restore('partial', 'lossy');
  assert.is(refused.code, 1, refused.output);
  assert.match(refused.output, /no backup has all of shard-.*Name the backups of more brokers.*--accept-loss/);
  assert.equal(readdirSync(at('lossy')), []);

  assert.match((await restore('partial', 'lossy', '--accept-loss')).output, /samples of shard-.* may be lost/);
  const first = await startBroker('b1', port, '--data', at('lossy'));
  const NONE = [false, false, false, false, false];
  assert.equal(await claimsAt(port), NONE);
  const later = await getJson<Json<'TopK'>>(port, `/api/v1/topk?metric=queue.length&start=${new Date().toISOString()}`);
  assert.ok(later.complete, 'nothing is lost of the time after the restore');
  // Some of these names fall into a lost shard, where they might be hosts.
  for (const number of [41, 42, 43, 44]) {
    const { output } = await run('query', `vector(${number} * 2)`, '--brokers', `127.0.0.1:${port}`);
    assert.match(output, `${number * 2}`);
  }
  assert.is((await ask(port + 1, '/api/v1/cluster/snapshot', 'POST', { group: 'control' })).status, 200);
  assert.match((await run('backup', at('saved-lossy'), '--data', at('lossy'))).output, /accepted: samples of shard-/);
  await kill(first);
  assert.match((await run('sql', 'select 1', '--data', at('saved-lossy'))).output, 'the result is incomplete');

  assert.is((await restore('saved-lossy', 'again')).code, 0);
  const second = await startBroker('b1', port, '--data', at('again'));
  const joined = await startBroker('b9', other, '--join', `127.0.0.1:${port}`);
  assert.equal([await claimsAt(port), await claimsAt(other)], [NONE, NONE]);
  const keptAt = async () => (await getJson<Json<'ClusterStatus'>>(other, '/api/v1/cluster/status')).retention;
  await until(
    'the new broker has the retention of its cluster',
    async () => (await keptAt())?.samplesMs === 30 * DAY_MS,
  );
  await Promise.all([second, joined].map(kill));
});

test('a restored cluster sends nothing until an agent of the backup reports, or an admin confirms', async () => {
  const port = (await freePortBase(2)) + 1;
  let heartbeats = 0;
  const receiver = createServer((_, response) => response.end(String(++heartbeats))).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  async function reportAs(host: string) {
    const sinceMs = Date.now();
    const flags = ['--host-id', host, '--watch', 'basic', '--data', at(`agent-${host}`)];
    const agent = startVedette('agent', '--brokers', `127.0.0.1:${port}`, ...flags);
    const rows = `/api/v1/hosts/${host}/metrics?metrics=system.uptime&start=${new Date(sinceMs).toISOString()}`;
    // The broker looks for agents every two seconds.
    await until(
      `${host} reports`,
      async () => /"values":\[([^,\]]+,){3}/.test(await (await ask(port + 1, rows)).text()),
      30_000,
    );
    return agent;
  }
  const isHeld = async () => (await getJson<Json<'Upkeep'>>(port, '/api/v1/upkeep')).holdsMessages;

  const real = await startBroker('b5', port, '--peers', `b5=127.0.0.1:${port}`, '--shards', '1');
  await ask(port + 1, '/api/v1/alerts/receivers/beat', 'PUT', { kind: 'heartbeat', url });
  await kill(await reportAs('old'));
  assert.is((await run('backup', at('saved-b5'), '--data', at('b5'))).code, 0);
  await kill(real);

  for (const release of [
    () => reportAs('old').then(kill),
    () => ask(port + 1, '/api/v1/upkeep/message-hold', 'DELETE'),
  ]) {
    const data = tempDirectory('trial');
    assert.match((await run('restore', at('saved-b5'), '--data', data)).output, 'It sends no messages until');
    heartbeats = 0;
    const trial = await startBroker('b5', port, '--data', data);
    await kill(await reportAs('new'));
    assert.equal([await isHeld(), heartbeats], [true, 0]);
    await release();
    await until('a heartbeat arrives', () => heartbeats > 0, 30_000);
    assert.not(await isHeld());
    await kill(trial);
  }
  receiver.close();
});

test('a backup fails if the data is old, or a history file is damaged', async () => {
  utimesSync(at('b2/log/00000001.log'), 0, new Date('2026-01-01T00:00:00Z'));
  writeHistory(at('b2'), 0, 'garbage');
  const { code, output } = await run('backup', at('old'), '--data', at('b2'));
  assert.is(code, 1, output);
  assert.match(output, 'b2 has written nothing since 2026-01-01T00:00:00.000Z');
  assert.match(output, '.block has the wrong checksum');

  const good = readdirSync(at('nightly'));
  assert.is((await run('backup', '--to', at('nightly'), '--keep', '1', '--data', at('b2'))).code, 1);
  const added = readdirSync(at('nightly')).filter((name) => !good.includes(name));
  assert.match(added.join(), /^[^,]+Z-b2\.incomplete$/);
  assert.is(readdirSync(at('nightly')).length, good.length + 1, 'it pushes no good one out');
});

test('a restore from the folder of all nightly backups names the newest good one', async () => {
  const { code, output } = await run('restore', at('nightly'), '--data', at('refused'));
  assert.is(code, 2, output);
  assert.match(output, /is a folder of backups\. Name one of them; the newest is \S+Z-b1\n/);
});

test('a damaged backup is refused, and nothing is written', async () => {
  writeFileSync(join(at('saved-b1'), 'identity.json'), '{}');
  const { code, output } = await run('restore', at('saved-b1'), '--data', at('refused'));
  assert.is(code, 1);
  assert.match(output, 'identity.json has changed since the backup. Use another backup');
  assert.not(existsSync(at('refused')));
});

test('a forged backup cannot reach files outside of its directory', async () => {
  const forged = at('forged/backup');
  mkdirSync(forged, { recursive: true });
  writeFileSync(at('forged/outside'), 'x');
  symlinkSync(at('forged'), join(forged, 'link'));
  const manifest = JSON.parse(readFileSync(at('saved-b2/backup.json'), 'utf8')) as object;
  const sha256 = createHash('sha256').update('x').digest('hex');
  for (const [path, message] of [
    ['../outside', 'backup.json is damaged: files.0.path'],
    ['link/outside', 'outside is in a linked directory'],
  ] as const) {
    writeFileSync(join(forged, 'backup.json'), JSON.stringify({ ...manifest, files: [{ path, bytes: 1, sha256 }] }));
    const { output } = await run('restore', forged, '--data', at('refused'));
    assert.not(existsSync(at('outside')));
    assert.match(output, message);
  }
});

test('a backup names the directory that is wrong', async () => {
  const refusals = [
    [['backup', at('new'), '--data', at('nowhere')], `--data: ${at('nowhere')} does not exist`],
    [['backup', at('b1/new'), '--data', at('b1')], `${at('b1/new')} is inside the data directory`],
    [['backup', at('saved-b1'), '--data', at('b1')], `${at('saved-b1')} is not empty`],
    [
      ['backup', at('new'), '--data', at('b1'), '--passphrase-file', at('phrase')],
      'is not encrypted, so none was made',
    ],
    [['restore', at('saved-b2'), '--data', at('b1')], `${at('b1')} is not empty`],
  ] as const;
  for (const [args, message] of refusals) {
    const { code, output } = await run(...args);
    assert.is(code, 2, output);
    assert.match(output, message);
  }
});

test('a target that is gone can be queried after a restore', async () => {
  const port = (await freePortBase(2)) + 1;
  const json = async <T>(path: string) => (await (await ask(port + 1, path)).json()) as T;
  const options = process.env['NODE_OPTIONS'] ?? '';
  process.env['NODE_OPTIONS'] = `${options} --require ./test/support/leaping-clock.cjs`;
  const before = startVedette('broker', ...flagsOf('b3', port), '--peers', `b3=127.0.0.1:${port}`, '--shards', '1');
  process.env['NODE_OPTIONS'] = options;
  await until('the broker is ready', () => before.output().includes('ready'), 60_000);
  const gauge = { dataPoints: [{ timeUnixNano: `${Date.now() - 86_400_000}000000`, asDouble: 7 }] };
  const attributes = Object.entries({
    'service.name': 'shop',
    'service.instance.id': 'pod-1',
    'service.version': 'v2',
  }).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  const resourceMetrics = [{ resource: { attributes }, scopeMetrics: [{ metrics: [{ name: 'waiting', gauge }] }] }];
  assert.is((await ask(port + 1, '/otlp/v1/metrics', 'POST', { resourceMetrics })).status, 200);
  const listed = async () => (await json<Json<'HostList'>>('/api/v1/hosts')).hosts.length;
  assert.is(await listed(), 1);
  // The leaps are small, so that a busy machine cannot use them up before the broker has done its work.
  await until(
    'the target is gone',
    async () => {
      // A leap would make a call to the history process time out.
      const { machines } = await json<Json<'MachineList'>>('/api/v1/machines?kind=process');
      if (machines.some(({ state }) => state === 'starting' || state === 'working')) return false;
      if ((await listed()) === 0) return before.child.kill('SIGURG');
      before.child.kill('SIGUSR2');
      return false;
    },
    90_000,
  );
  const saved = await run('backup', at('saved-b3'), '--data', at('b3'));
  assert.is(saved.code, 0, saved.output);
  before.child.kill('SIGKILL');
  await before.closed;

  const restored = ['--data', at('restored-b3')];
  assert.is((await run('restore', at('saved-b3'), ...restored)).code, 0);
  const after = startVedette('broker', ...flagsOf('b3', port), ...restored);
  await until('the restored broker is ready', () => after.output().includes('ready'), 60_000);
  assert.is(await listed(), 0);
  const { rows, complete } = await json<Json<'TopK'>>(
    '/api/v1/topk?metric=waiting&start=-2d&end=-12h&labels=service.version=v2',
  );
  assert.equal([rows.map(({ hostId, value }) => `${hostId} ${value}`), complete], [['pod-1 7'], true]);
  after.child.kill('SIGKILL');
});

test.run();
