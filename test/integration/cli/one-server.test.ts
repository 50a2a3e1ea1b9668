// level: slow
// watchdog: 300s
// The recipe of docs/install.md: one server grows to three. The services are real processes, started by this test instead of systemd.
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { readIdentity } from '../../../src/actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { type Command, parseFlags } from '../../../src/cli/common/flags.ts';
import { followFlags } from '../../../src/cli/install/agent-token.ts';
import type { Settings } from '../../../src/cli/install/installed.ts';
import { type Role, ROLES } from '../../../src/cli/install/roles.ts';
import { planServer } from '../../../src/cli/install/server-plan.ts';
import { serverCommand, valuesFrom } from '../../../src/cli/install/server.ts';
import { openService } from '../../../src/cli/install/service.ts';
import { setUpServer } from '../../../src/cli/install/set-up-server.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('one server');
const WAIT_MS = 90_000;
/**
 * Nine processes share this machine. By default, a broker that gets no processor for half a second loses its shards by an election. That is
 * right for users, but here leaders must move only when they are told to.
 */
const PATIENT = ['--election-min', '5s', '--election-max', '8s'];
const base = await freePortBase(3);
const commands = new Map<Role, Command>();
for (const role of ROLES) commands.set(role, (await openService(role)).command);

/** A server at its own address of the loopback network. */
function createServer(number: number) {
  const [hostname, address, home] = [`server-${number}`, `127.0.0.${number}`, tempDirectory('server')];
  const [grpc, http, listen] = [`${address}:${base + 1}`, `${address}:${base + 2}`, `${address}:${base + 3}`];
  const [certs, data] = [join(home, 'certs'), join(home, 'broker')];
  const running = new Map<Role, VedetteProcess>();
  const configOf = (role: Role) => join(home, `${role}.yaml`);
  const isInstalled = (role: Role) => existsSync(configOf(role));

  function valuesOf(role: Role, flags: Settings) {
    const { config: _, ...command } = commands.get(role) as Command;
    const own = role === 'agent' ? { data: join(home, 'agent') } : {};
    return valuesFrom({ ...command, ...(isInstalled(role) ? { config: configOf(role) } : {}) }, { ...flags, ...own });
  }

  async function stop(role: Role): Promise<void> {
    running.get(role)?.child.kill();
    await running.get(role)?.closed;
  }

  async function install(role: Role, flags: Settings): Promise<void> {
    const values = valuesOf(role, flags);
    const names = Object.keys(commands.get(role)?.flags ?? {});
    writeFileSync(
      configOf(role),
      JSON.stringify(Object.fromEntries(names.map((name) => [name, values.optional(name)]))),
    );
    await stop(role);
    const started = startVedette(role, '--config', configOf(role), ...(role === 'broker' ? PATIENT : []));
    running.set(role, started);
    await until(
      `the ${role} of ${hostname}`,
      () => / ready/.test(started.output()) || started.child.exitCode !== null,
      WAIT_MS,
    );
    assert.is(started.child.exitCode, null, started.output());
  }

  async function installServer(...args: string[]): Promise<string> {
    const ports = ['--grpc', grpc, '--http', http, '--listen', listen, '--quic', 'off'];
    // The agents must not connect to the servers of other tests.
    const first = isInstalled('broker') ? [] : [...ports, '--data', data, '--host-id', hostname, '--services', 'find'];
    const installed = Object.fromEntries(ROLES.filter(isInstalled).map((role) => [role, valuesOf(role, {})]));
    const identity = readIdentity(createNodeDisk(), data);
    const facts = { hostname, address, certificateDirectory: certs, installed, data, identity };
    const plan = planServer(parseFlags(await serverCommand(), [...first, ...args], {}), facts);
    return setUpServer(plan, facts, { valuesOf, install, report() {} });
  }

  return {
    hostname,
    address,
    grpc,
    http,
    listen,
    certs,
    valuesOf,
    install,
    installServer,
    stop: () => Promise.all(ROLES.map(stop)),
  };
}

const [one, two, three] = [createServer(1), createServer(2), createServer(3)];
let token = '';
let firstTimes: readonly number[] = [];

async function get<T>({ listen }: Pick<typeof one, 'listen'>, path: string): Promise<T | null> {
  const options = { ca: readFileSync(join(one.certs, 'ca.crt')), headers: { Authorization: `Bearer ${token}` } };
  const sent = request(`https://${listen}${path}`, { ...options, agent: false }).end();
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const body = await json(response);
  return response.statusCode === 200 ? (body as T) : null;
}

async function vedette(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.is(await closed, 0, output());
  return output();
}

const cluster = (...args: string[]) => vedette('cluster', ...args, '--brokers', two.grpc, '--certs', two.certs);
const startedMs = Date.now();
const rowsOf = (server: typeof one, endMs: number) =>
  get<Json<'HostMetrics'>>(
    server,
    `/api/v1/hosts/server-1/metrics?metrics=system.uptime&start=${startedMs}&end=${endMs}`,
  );
const timesIn = (rows: Json<'HostMetrics'> | null) => rows?.timestamps ?? [];

/** Asks the broker that the commands ask. Another one may learn of a change sooner. */
async function untilStatus(what: string, isWanted: (status: Json<'ClusterStatus'>) => boolean): Promise<void> {
  const isMet = async () => {
    const status = await get<Json<'ClusterStatus'>>({ listen: two.http }, '/api/v1/cluster/status');
    return status !== null && isWanted(status);
  };
  await until(what, isMet, WAIT_MS);
}

test('one command gives a dashboard, a token for it, and a host that reports', async () => {
  const text = await one.installServer('--shards', '4', '--retention', '30d');
  assert.ok(one.valuesOf('agent', {}).switch('run-checks'));
  assert.match(text, `https://${one.listen}/`);
  assert.match(text, /history may take 50% of the disk.*--retention-bytes/);
  token = /vedette_\S+/.exec(text)?.[0] ?? '';
  await until('rows of the server', async () => timesIn(await rowsOf(one, Date.now())).length >= 3, WAIT_MS);
  firstTimes = timesIn(await rowsOf(one, Date.now()));
});

test('running it again keeps the flags, the certificates and the tokens', async () => {
  const kept = () => [readFileSync(join(one.certs, 'broker.crt'), 'utf8'), one.valuesOf('agent', {}).text('token')];
  const before = kept();
  assert.match(await one.installServer(), 'Log in with your token');
  assert.equal(kept(), before);
  assert.is(one.valuesOf('broker', {}).text('retention'), '30d');
  await until('the token works', async () => (await get(one, '/api/v1/hosts')) !== null, WAIT_MS);
});

const agentTokens = async () =>
  (await get<Json<'TokenList'>>({ listen: one.http }, '/api/v1/tokens'))?.tokens.filter(({ role }) => role === 'agent');

test("the token of the server's agent is bound to it, and follows its flags", async () => {
  assert.equal(
    (await agentTokens())?.map(({ hosts }) => hosts.slice(0, 2)),
    [['server-1', 'server-1:*']],
  );
  await one.installServer('--label', 'zone=a');
  assert.equal(
    (await agentTokens())?.map(({ labels }) => labels?.['zone']),
    ['a'],
  );

  // As `vedette install agent --scrape-config` does.
  const flags = { 'scrape-config': join(one.certs, '../prometheus.yml') };
  writeFileSync(flags['scrape-config'], 'scrape_configs: []');
  const renewal = await followFlags(one.valuesOf('agent', {}), one.valuesOf('agent', flags), {
    certs: one.certs,
    grpc: one.grpc,
  });
  assert.is(renewal.flags['host-id'], 'server-1', 'the name must outlast a change of the hostname');
  await one.install('agent', { ...flags, ...renewal.flags });
  await renewal.revokeOld();
  assert.equal(
    (await agentTokens())?.map(({ hosts }) => hosts),
    [['server-1', '*']],
  );
  const sinceMs = Date.now();
  await until('a later row', async () => (timesIn(await rowsOf(one, Date.now())).at(-1) ?? 0) > sinceMs, WAIT_MS);
});

test('two more servers join, and every shard gets three replicas', async () => {
  await vedette('certs', 'init', '--dir', one.certs, '--hosts', `${two.address},${three.address}`);
  for (const server of [two, three]) {
    cpSync(one.certs, server.certs, { recursive: true, filter: (path) => !path.endsWith('ca.key') });
    assert.match(await server.installServer('--join', one.grpc, '--certs', server.certs), 'Log in with your token');
  }
  await untilStatus('three replicas', ({ shards }) =>
    shards.every(({ replicas, moving }) => replicas.length === 3 && moving === undefined),
  );
});

test('rebalance gives the new servers their share of the leaders', async () => {
  // The first server leads all shards. But a minute after the others have joined, the cluster moves them by itself, to the same brokers. So
  // this does not depend on who has moved a shard.
  const { moved, leads } = JSON.parse(await cluster('rebalance', '--json')) as {
    moved: { shard: number; to: string }[];
    leads: Record<string, number>;
  };
  assert.equal(Object.values(leads).sort(), [1, 1, 2]);
  await untilStatus('the printed leaders lead', ({ shards }) => {
    const countOf = (broker: string) => shards.filter(({ leader }) => leader === broker).length;
    const haveMoved = moved.every(({ shard, to }) => shards[shard]?.leader === to);
    return haveMoved && Object.entries(leads).every(([broker, count]) => countOf(broker) === count);
  });
  assert.match(await cluster('rebalance'), /^nothing to move/);
});

test('the first server learns of the others, and no row is lost when it fails', async () => {
  await one.installServer();
  const broker = one.valuesOf('broker', {});
  assert.equal([broker.optional('peers'), broker.optional('join')], [undefined, `${two.grpc},${three.grpc}`]);
  assert.is(one.valuesOf('agent', {}).text('brokers'), [one.grpc, two.grpc, three.grpc].join());

  const endMs = Date.now();
  await until('a later row', async () => (timesIn(await rowsOf(one, Date.now())).at(-1) ?? 0) > endMs, WAIT_MS);
  const before = await rowsOf(one, endMs);
  assert.equal(timesIn(before).slice(0, firstTimes.length), firstTimes);
  await one.stop();
  await until('the others answer', async () => (await rowsOf(three, endMs))?.complete === true, WAIT_MS);
  assert.equal(await rowsOf(three, endMs), before);
});

test.after(async () => void (await Promise.all([one, two, three].map((server) => server.stop()))));
test.run();
