// level: slow
// The annotations of agents, and the sentences about them: whole brokers on virtual time, and hosts whose files are in a directory.
import { lutimesSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { annotateChanges } from '../../../src/actors/agent/watch/changes/annotate-changes.ts';
import type { ListImages } from '../../../src/actors/agent/watch/changes/find-images.ts';
import { counterFileAt } from '../../../src/actors/agent/watch/host/counter-file.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Alert } from '../../../src/core/alerts/alert-log.ts';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { NO_TIES } from '../../../src/core/alerts/inhibitions/ties.ts';
import { announcedText, lastChangeText, recentChangeText } from '../../../src/core/alerts/causes/recent-change.ts';
import type { Rule } from '../../../src/core/alerts/rules/rule.ts';
import type { ChangeKind, StoredChange, Verb } from '../../../src/core/features/annotations/host-change.ts';
import { compareVersions } from '../../../src/core/features/annotations/packages.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { own, rowsOf, step } from '../../support/changing-host.ts';
import { allReady, answerOf, commit } from '../../support/scenes.ts';

const test = suite('changes of hosts');
const FIRST = 'broker-1' as BrokerId;
const NOW = 1_700_000_000_000;
const MINUTE = 60_000;
const directory = mkdtempSync(join(tmpdir(), 'vedette-changes-'));
test.after(() => rmSync(directory, { recursive: true }));

async function started(): Promise<World> {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, startMs: NOW });
  cluster.start(FIRST);
  await cluster.until('the broker is ready', allReady(cluster));
  return cluster;
}

async function listed(cluster: World, query = ''): Promise<Json<'Annotation'>[]> {
  const answer = await answerOf(
    cluster,
    'a list',
    cluster.fetchJson('http-broker-1:1', `/api/v1/annotations?${query}`),
  );
  return (answer.body as Json<'AnnotationList'>).annotations.toReversed();
}

const texts = async (cluster: World, query = '') => (await listed(cluster, query)).map(({ text }) => text);

function createHost(cluster: World) {
  const { clock } = cluster;
  const root = mkdtempSync(join(directory, 'host-'));
  const packages = new Map([['mariadb-server', '1:10.11.6-0']]);
  const containers: Awaited<ReturnType<ListImages>>[number][] = [];
  const seconds = () => clock.now() / 1_000;
  const reloads: Record<string, number> = {};
  let runs = 0;
  function write(path: string, text: string): void {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
    utimesSync(root + path, seconds(), seconds());
  }
  function install(...versions: [name: string, version: string][]): void {
    for (const [name, version] of versions) {
      packages.set(name, version);
      write(`/var/lib/dpkg/info/${name}.list`, '');
    }
    const paragraphs = [...packages].map(
      ([name, version]) => `Package: ${name}\nStatus: install ok installed\nVersion: ${version}\n`,
    );
    write('/var/lib/dpkg/status', paragraphs.join('\n'));
  }
  function run(unit: string, isRunning = true): void {
    const link = `${root}/run/systemd/units/invocation:${unit}`;
    rmSync(link, { force: true });
    mkdirSync(dirname(link), { recursive: true });
    if (isRunning) symlinkSync(`${++runs}`, link);
    if (isRunning) lutimesSync(link, seconds(), seconds());
    utimesSync(dirname(link), seconds(), seconds());
  }
  const start = () =>
    annotateChanges({
      hostId: 'db-1' as HostId,
      root,
      clock,
      broker: () => null,
      brokers: cluster.addresses,
      clients: cluster.client,
      random: createRandom(1),
      warn: () => {},
      fileOf: (name) => counterFileAt(`${root}/${name}`),
      systemctl: async (args) =>
        `Id=a\nUnitFileState=enabled\nType=${/backup|nftables/.test(args.join()) ? 'oneshot' : 'simple'}\nRemainAfterExit=${args.includes('nftables.service') ? 'yes' : 'no'}\nActiveState=${args.includes('crash.service') ? 'failed' : 'inactive'}\n`,
      reloads: () => reloads,
      rpm: async () => '',
      listContainers: async () => containers,
    });
  write('/proc/sys/kernel/random/boot_id', 'first\n');
  write('/proc/uptime', '40.00 1.00\n');
  install();
  run('mariadb.service');
  return { write, install, run, start, containers, reloads };
}

test('a run of 600 packages is one annotation, which grows, and names the server first', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  const libraries = (version: string) =>
    Array.from({ length: 599 }, (_, at): [string, string] => [`lib${at}`, version]);
  host.install(...libraries('1'));
  host.start();
  await cluster.advance(5_000);
  assert.equal(await texts(cluster), []);
  host.install(...libraries('2'));
  await cluster.advance(30_000);
  assert.equal(await texts(cluster), ['lib0, lib1, lib2 and 596 more packages were upgraded']);
  host.install(['mariadb-server', '1:10.11.11-0']);
  await cluster.advance(5_000);
  host.install(['mariadb-server', '1:10.11.6-0']);
  await cluster.advance(5_000);
  assert.equal(await texts(cluster), [
    'mariadb-server, lib0, lib1 and 597 more packages were upgraded',
    'mariadb-server was downgraded from 1:10.11.11-0 to 1:10.11.6-0',
  ]);
});

test('each change is annotated once, across restarts of the agent and an outage of the broker', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  const container = { name: 'web', image: 'shop:latest', use: 'service', createdMs: NOW } as const;
  host.containers.push({ ...container, id: 'a', imageId: 'aaa' });
  let agent = host.start();
  await cluster.advance(3_000);
  cluster.crash(FIRST);
  host.run('mariadb.service');
  host.containers[0] = { ...container, id: 'b', imageId: 'aaa' };
  await cluster.advance(3_000);
  agent.stop();
  const upgradedMs = cluster.clock.now();
  host.install(['mariadb-server', '1:11.4.2-1']);
  await cluster.advance(MINUTE);
  host.write('/proc/sys/kernel/random/boot_id', 'second\n');
  host.run('mariadb.service');
  host.containers[0] = { ...container, id: 'c', imageId: 'bbb', createdMs: cluster.clock.now() };
  for (const isUp of [false, true, true]) {
    agent = host.start();
    await cluster.advance(10_000);
    agent.stop();
    if (isUp) continue;
    cluster.start(FIRST);
    await cluster.until('the broker is back', allReady(cluster));
  }
  const all = await listed(cluster, 'hosts=db-1');
  assert.equal(
    all.map(({ change, text }) => `${change}: ${text}`),
    [
      'image: web was replaced (with the same image)',
      'restart: mariadb.service was restarted',
      'packages: mariadb-server was upgraded from 1:10.11.6-0 to 1:11.4.2-1',
      'boot: The host booted',
      'image: web got a new image (shop:latest, bbb)',
    ],
  );
  assert.is(all[2]?.atMs, Math.round(upgradedMs));
  assert.equal(await texts(cluster, 'hosts=db-2'), []);
});

test('a machine in a container has booted when its systemd has started anew', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  host.write('/run/systemd/system/shop.service', '');
  for (const ticks of [100, 100, 3_000]) {
    host.write('/proc/1/stat', `1 (systemd) ${'0 '.repeat(19)}${ticks} 0`);
    host.run('mariadb.service', ticks > 100);
    const agent = host.start();
    await cluster.advance(3_000);
    agent.stop();
  }
  assert.equal(await texts(cluster), ['The host booted']);
});

test('a loop gets four annotations, and jobs and logins none', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  host.start();
  const quiet = ['backup.service', 'user@1000.service', 'getty@tty1.service'];
  for (let turn = 0; turn < 40; turn++) {
    await cluster.advance(3_000);
    for (const unit of [...quiet, 'app.service']) host.run(unit, turn % 2 === 0);
  }
  const restarted = 'app.service was restarted';
  assert.equal(await texts(cluster), [
    'app.service was started',
    restarted,
    restarted,
    restarted,
    'app.service began to restart again and again',
  ]);
});

test('a stop is annotated, but not a crash or the end of a job', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  const units = ['redis.service', 'crash.service', 'backup.service'];
  for (const unit of units) host.run(unit);
  host.start();
  await cluster.advance(3_000);
  for (const unit of units) host.run(unit, false);
  await cluster.advance(10_000);
  assert.equal(await texts(cluster), ['redis.service was stopped']);
});

test('a reload and a first start are annotated, but not the starts of a boot', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  host.start().stop();
  host.write('/proc/sys/kernel/random/boot_id', 'second\n');
  host.start();
  await cluster.advance(10_000);
  host.run('late.service');
  await cluster.advance(2 * MINUTE);
  host.run('report.service');
  await cluster.advance(3_000);
  host.reloads['mariadb.service'] = cluster.clock.now();
  await cluster.advance(10_000);
  assert.equal(await texts(cluster), ['The host booted', 'report.service was started', 'mariadb.service was reloaded']);
});

test('the start of a firewall and a service that is made anew are annotated, but not the next run of a job', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  const made = (name: string, use: 'service' | 'job') => ({
    id: `${name}-${cluster.clock.now()}`,
    name,
    use,
    image: 'a',
    imageId: 'a1',
    createdMs: cluster.clock.now(),
  });
  host.containers.push(made('shop', 'service'), made('report', 'job'));
  host.start();
  await cluster.advance(10_000);
  for (const unit of ['nftables.service', 'backup.service']) host.run(unit);
  await cluster.advance(10_000);
  host.containers.splice(0, 2, made('shop', 'service'), made('report', 'job'));
  await cluster.advance(10_000);
  assert.equal((await texts(cluster)).slice(-2), [
    'nftables.service was started',
    'shop was replaced (with the same image)',
  ]);
});

test('an agent annotates only its own host, and pushes out only its own changes of the same kind', async () => {
  const cluster = await started();
  const { service } = cluster.broker(FIRST);
  function send(hostId: string, kind: string, key: number, hosts: string[] = []): Promise<string> {
    const things = [{ name: `thing-${key}`, verb: 'restarted', atMs: NOW + key }];
    const sent = vedette.v1.SentHostChange.create({ hostId, kind, key: `${key}`, atMs: NOW + key, things });
    const call = service.sendHostChange(sent, { forwarded: false, remoteAddress: '', hosts });
    return answerOf(
      cluster,
      'an answer',
      call.then(() => '', describeError),
    );
  }
  const body = { text: 'deployed', atMs: NOW - MINUTE };
  await answerOf(
    cluster,
    'a note',
    cluster.fetchJson('http-broker-1:1', '/api/v1/annotations', { method: 'POST', body }),
  );
  assert.match(await send('db-2', 'restart', 0, ['db-1']), 'db-2');
  assert.match(await send('db-1', 'reboot', 0), 'kind is "reboot"; it must be boot, packages');
  await send('db-1', 'boot', 0);
  for (let key = 0; key < 60; key++) await send('db-1', 'restart', key, ['db-1']);
  await send('db-1', 'restart', 59);
  const all = await listed(cluster);
  assert.equal([all.length, all[1]?.change], [2 + limits.hostChanges.perHostMax, 'boot']);
  assert.equal(await texts(cluster, 'limit=2'), ['deployed', 'thing-59 was restarted']);
  const deleting = cluster.fetchJson('http-broker-1:1', `/api/v1/annotations/${all[1]?.id}`, {
    method: 'DELETE',
    body: undefined,
  });
  await answerOf(cluster, 'it is deleted', deleting);
  assert.is((await listed(cluster)).length, all.length - 1);
});

test('an alert names the upgrade before it', async () => {
  const cluster = await started();
  const host = createHost(cluster);
  host.start();
  await cluster.advance(3_000);
  host.install(['mariadb-server', '1:11.4.2-1'], ['nano', '7']);
  await cluster.advance(3_000);
  const unit = { 'systemd.unit.name': 'mariadb.service', 'systemd.unit.problem': 'crashed' };
  await commit(
    cluster,
    rowsOf('db-1', cluster.clock.now(), [-9, 0], [[own('systemd.unit.problem', unit), step(1, 1)]]),
  );
  const said = () =>
    cluster
      .broker(FIRST)
      .alerts.list()
      .alerts.find(({ rule }) => rule === 'unit-crashed')?.cause;
  await cluster.until('the alert is explained', () => Boolean(said()), 30_000);
  assert.is(said()?.text, '`mariadb-server` was upgraded on db-1 at 22:13 UTC.');
});

test('a sentence names only a change that has touched the thing or what it needs, shortly before', () => {
  const change = (kind: ChangeKind, verb: Verb, names: string, agoMs = MINUTE, host = 'db-1'): StoredChange => {
    const things = names.split(' ').map((name) => ({ name, verb, detail: '', atMs: NOW - agoMs }));
    return { host, kind, atMs: NOW - agoMs, things, count: things.length };
  };
  const upgrade = (names: string, agoMs?: number, host?: string) => change('packages', 'upgraded', names, agoMs, host);
  const restart = (name: string, agoMs = 10_000) => change('restart', 'restarted', name, agoMs);
  const stop = change('restart', 'stopped', 'r@6380.service', 5_000);
  const services = [6380, 6383].map(
    (port) => ({ name: 'redis', port, state: 'read', unit: `r@${port}.service` }) as const,
  );
  function said(name: string, more: Partial<Alert>, changes: StoredChange[], waitsFor: string[] = []): string {
    const alert = { rule: name, host: 'db-1', labels: {}, beganMs: NOW, ...more } as Alert;
    const waited = waitsFor.map((host) => ({ host, program: 'mariadbd', address: '10.0.0.2:3306' }));
    const text = recentChangeText(alert, builtInRules.get(name) as Rule, null, waited, {
      changesOf: (host) => changes.filter((one) => one.host === host),
      annotationsIn: () => (changes.length === 0 ? [{ atMs: NOW, text: 'deployed Redis `1.4`', hosts: ['db-*'] }] : []),
      hostOf: () => ({ services, clockSkewMs: 0 }),
    });
    return text.replace(/ at \d\d:\d\d UTC\.$/, '');
  }
  const redis = { labels: { job: 'redis', port: '6380' } };
  const web = { labels: { 'container.name': 'web' } };
  const tmpfs = { labels: { 'system.filesystem.mountpoint': '/run' } };
  const check = { host: '', ties: { ...NO_TIES, host: 'db-1', needs: ['db-1 port 443'] } };
  const neighbours = [restart('r@6383.service'), change('image', 'replaced', 'db'), upgrade('mariadb-server')];
  assert.is(said('redis-down', redis, neighbours), '');
  assert.is(said('container-failed', web, [...neighbours, upgrade('libssl3')]), '');
  assert.is(said('disk-full', tmpfs, neighbours), '');
  assert.is(said('redis-down', redis, [upgrade('redis-server', 20 * MINUTE), restart('r@6380.service', -5_000)]), '');
  assert.is(said('redis-memory-full', redis, [upgrade('redis-server', -20_000)]), '');
  assert.is(said('redis-down', redis, [upgrade('redis-server', -20_000)]), '`redis-server` was upgraded on db-1');
  assert.is(said('redis-restarting', redis, [restart('r@6380.service')]), '');
  assert.is(said('redis-down', redis, [upgrade('redis-server', MINUTE, 'db-2')]), '');
  assert.is(
    said('redis-down', redis, [restart('r@6380.service'), upgrade('nano')]),
    '`r@6380.service` was restarted on db-1',
  );
  assert.is(said('redis-down', redis, [upgrade('libssl3 nano')]), '');
  assert.is(said('redis-down', redis, [upgrade('rabbitmq-server redis-tools redis-exporter')]), '');
  assert.is(said('redis-down', redis, [upgrade('libssl3', -40_000)]), '');
  for (const rule of ['clock-skew', 'clock-not-synchronized', 'duplicate-host', 'rows-rejected', 'job-silent'])
    assert.is(said(rule, {}, [restart('cups.service'), upgrade('nano')]), '', rule);
  assert.is(said('check-down', { ...check, ties: { ...check.ties, needs: ['db-1 port 9000'] } }, neighbours), '');
  const unit = { labels: { 'systemd.unit.name': 'prometheus.service' } };
  assert.is(said('unit-failed', unit, [upgrade('prometheus-node-exporter')]), '');
  assert.is(said('unit-failed', unit, [upgrade('nano prometheus')]), '`prometheus` was upgraded on db-1');
  assert.is(said('container-failed', web, [change('image', 'replaced', 'web')]), '`web` got a new image on db-1');
  const boot = (agoMs: number): StoredChange => ({ ...restart('x', agoMs), kind: 'boot', things: [] });
  assert.is(said('redis-down', redis, [boot(20_000)]), 'db-1 booted');
  assert.is(said('redis-down', redis, [boot(MINUTE), restart('r@6380.service', MINUTE)]), '');
  assert.is(said('redis-down', redis, []), "`deployed Redis '1.4'` was noted for db-1");
  assert.is(said('unit-failed', unit, []), '');
  assert.is(said('check-down', check, [restart('app.service'), upgrade('tree')]), '');
  const agent = { labels: { 'systemd.unit.name': 'vedette-agent.service' } };
  assert.is(said('unit-logs-errors', agent, [restart('vedette-agent.service')]), '');
  const client = { ...check, ties: { ...check.ties, host: 'web-1', needs: ['db-1 port 6380'] } };
  assert.is(said('check-down', client, [upgrade('redis-server'), stop]), '`r@6380.service` was stopped on db-1');
  assert.is(
    said('check-down', check, [upgrade('nano'), upgrade('curl mariadb-server', MINUTE, 'db-2')], ['db-2']),
    '`mariadb-server` was upgraded on db-2',
  );
});

test('a site and a check state the last change of their host before the first bad request, whatever it has touched', () => {
  const change = (kind: ChangeKind, verb: Verb, name: string, agoMs: number): StoredChange => {
    const things = kind === 'boot' ? [] : [{ name, verb, detail: '', atMs: NOW - agoMs }];
    return { host: 'web-1', kind, atMs: NOW - agoMs, things, count: 1 };
  };
  function said(changes: StoredChange[], more: Partial<Alert> = {}): string {
    const alert = { rule: 'requests-failing', host: 'web-1', beganMs: NOW + MINUTE, onsetMs: NOW, ...more } as Alert;
    const sources = { changesOf: () => changes, annotationsIn: () => [], hostOf: () => undefined };
    return lastChangeText(alert, sources);
  }
  const reload = change('restart', 'reloaded', 'cups.service', 40_000);
  const repair = change('restart', 'restarted', 'shop.service', -50_000);
  const own = change('restart', 'restarted', 'vedette-agent.service', 9_000);
  const boot = change('boot', 'started', '', 3 * 24 * 60 * MINUTE);
  assert.is(
    said([boot, reload, own, repair]),
    'Last change: `cups.service` was reloaded on web-1, 40 s before this began.',
  );
  assert.match(said([reload, change('restart', 'restarted', 'slow.service', -8_000)]), '`slow.service` was restarted');
  assert.is(said([boot]), 'Last change: web-1 booted 3 d before this began.');
  const upgrade = [
    change('packages', 'upgraded', 'docker.io', 10_000),
    change('restart', 'restarted', 'docker.service', 0),
  ];
  assert.match(said(upgrade), '`docker.io` was upgraded');
  const check = { rule: 'check-down', host: '', ties: { ...NO_TIES, host: 'web-1' }, beganMs: NOW, onsetMs: 0 };
  assert.match(said(upgrade.slice(1), check), '`docker.service` was restarted on web-1, as this began.');
  assert.equal([said([]), said([reload], { rule: 'disk-full' })], ['', '']);
});

test('a site that has waited for a change of packages says so once, by their names if it knows them', () => {
  const CHANGING = 'web-1 was changing packages at 03:11 UTC';
  const SHUT_DOWN = 'web-1 was shut down at 03:11 UTC and has not come back';
  function said(text: string, removedAgoMs: number, tellsLastChange = true): string {
    const atMs = NOW - removedAgoMs;
    const things = [{ name: 'php-redis', verb: 'removed' as const, detail: '', atMs }];
    const change: StoredChange = { host: 'web-1', kind: 'packages', atMs, things, count: 1 };
    const hold = { kind: 'planned', text, untilMs: 0 };
    const alert = { rule: 'requests-failing', host: 'web-1', beganMs: NOW, onsetMs: NOW, hold } as Alert;
    const sources = { changesOf: () => [change], annotationsIn: () => [], hostOf: () => undefined };
    return announcedText(alert, sources, tellsLastChange);
  }
  assert.is(said(CHANGING, 2_000), '');
  assert.is(said(CHANGING, 24 * 60 * MINUTE), `${CHANGING}.`);
  assert.is(said(CHANGING, 2_000, false), `${CHANGING}.`);
  assert.is(said(SHUT_DOWN, 2_000), `${SHUT_DOWN}.`);
});

test('versions are in the order of dpkg', () => {
  const ascending = [
    '1.0~rc1-1',
    '1.0-1',
    '1.0-1+deb12u2',
    '1.0-10',
    '1.0a-1',
    '1.0+git-1',
    '1.9-1',
    '1.10-1',
    '1:0.1',
  ];
  assert.equal(ascending.toReversed().sort(compareVersions), ascending);
});

test.run();
