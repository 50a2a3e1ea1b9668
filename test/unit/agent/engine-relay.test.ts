// systems: linux
// The client of an engine's socket and the relay, with a server in Docker's place.
import { once } from 'node:events';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createJournalLog } from '../../../src/actors/agent/watch/containers/journal-log.ts';
import { lastLinesOf } from '../../../src/core/host/containers/last-lines.ts';
import { askEngine } from '../../../src/actors/transports/containers/docker-engine.ts';
import { findEngine, startOf } from '../../../src/actors/transports/containers/find-engine.ts';
import { askRelay, serveRelay } from '../../../src/actors/transports/containers/relay.ts';
import { socketHttp } from '../../../src/actors/transports/containers/socket-http.ts';
import { describeContainer, SECRET } from '../../support/memory-engine.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('engine relay');
const WEB = 'a'.repeat(64);
const UNLISTED = 'b'.repeat(64);
const { signal } = new AbortController();
const servers: ReturnType<typeof createServer>[] = [];

function framed(line: string): Buffer {
  const text = Buffer.from(`2023-11-14T22:13:20.000000001Z ${line}\n`);
  return Buffer.concat([Buffer.from([2, 0, 0, 0, 0, 0, 0, text.length]), text]);
}

async function startEngine() {
  const root = tempDirectory('engine');
  mkdirSync(`${root}/run`);
  const socket = `${root}/run/docker.sock`;
  const asked: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    asked.push(`${method} ${url.split('?')[0]}`);
    const event = { Action: 'die', Actor: { ID: WEB, Attributes: { exitCode: '3', secret: SECRET } }, timeNano: 5e6 };
    if (url.startsWith('/events')) response.end(`${JSON.stringify(event)}\n`);
    else if (url.includes('/logs')) response.end(Buffer.concat([framed('größer'), framed('\x1b[31mpanic')]));
    else if (url.startsWith('/containers/json')) response.end(JSON.stringify([{ Id: WEB, Command: SECRET }]));
    else response.end(JSON.stringify(describeContainer(WEB, 'web', 0)));
  });
  servers.push(server);
  await once(server.listen(socket), 'listening');
  return { root, socket, asked, server };
}

async function startRelay(hasLines: boolean, logs: readonly string[] = []) {
  const { root, socket, asked } = await startEngine();
  servers.push(await serveRelay(askEngine(socket, root), `${root}/relay.sock`, hasLines, logs));
  return { relay: askRelay(`${root}/relay.sock`, socket), http: socketHttp(`${root}/relay.sock`), asked };
}

test.after.each(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

test('the alert about a container that logs to the journal quotes only what root has written', async () => {
  const described = { ...describeContainer(WEB, 'web', 0), HostConfig: { LogConfig: { Type: 'journald' } } };
  assert.equal(lastLinesOf(described, framed('false')), []);
  const entry = (MESSAGE: string, _UID: string) => JSON.stringify({ CONTAINER_NAME: 'web', MESSAGE, _UID });
  const journalLog = createJournalLog(async () =>
    [entry('last', '0'), entry('false', '1000'), entry('first', '0')].join('\n'),
  );
  const lines = await journalLog({ id: WEB, name: 'web' }, signal);
  assert.equal(
    lines.map(({ text }) => text),
    ['first', 'last'],
  );
});

test('the relay passes on fixed fields, and log lines only if they are allowed', async () => {
  const { relay } = await startRelay(true);
  const events: unknown[] = [];
  await relay.follow(0, (event) => events.push(event), signal);
  assert.equal(events, [{ id: WEB, kind: 'died', atMs: 5, exitCode: 3 }]);
  const container = await relay.inspect(WEB, signal);
  assert.is(container?.name, 'web');
  assert.not.match(JSON.stringify([container, await relay.list(signal)]), SECRET);
  assert.equal(await relay.lastLines(WEB, signal), [
    { atMs: 1_700_000_000_000, text: 'größer' },
    { atMs: 1_700_000_000_000, text: 'panic' },
  ]);
  assert.equal(await (await startRelay(false)).relay.lastLines(WEB, signal), []);
});

test('the relay asks the engine about no container that it has not listed, and knows no other question', async () => {
  const { relay, http, asked } = await startRelay(true);
  assert.is(await relay.inspect(UNLISTED, signal), null);
  assert.equal(await relay.lastLines(UNLISTED, signal), []);
  for (const path of ['/containers/json', '/inspect/web', `/inspect/${WEB}/top`, '/events/now', '/list?size=1'])
    assert.is((await http.get(path, signal)).status, 404, path);
  assert.equal(asked, ['GET /containers/json']);
});

test('Docker gets no new connection while it shuts down or is stopped, because systemd would start it', async () => {
  const { root, socket, server } = await startEngine();
  let connections = 0;
  server.on('connection', () => connections++);
  mkdirSync(`${root}/proc/77`, { recursive: true });
  writeFileSync(`${root}/run/docker.pid`, '77');
  const engine = askEngine(socket, root);
  assert.is(await engine.status(signal), 'running');
  assert.is(await engine.status(signal), 'running');
  server.closeAllConnections();
  await until('it is leaving', async () => (await engine.status(signal)) === 'stopped');
  rmSync(`${root}/run/docker.pid`);
  assert.is(await engine.status(signal), 'stopped');
  mkdirSync(`${root}/run/systemd/system`, { recursive: true });
  mkdirSync(`${root}/lib/systemd/system`, { recursive: true });
  writeFileSync(`${root}/lib/systemd/system/docker.socket`, '');
  assert.is(await askEngine(socket, root).status(signal), 'stopped');
  assert.is(connections, 1);
  writeFileSync(`${root}/run/docker.pid`, '78');
  mkdirSync(`${root}/proc/78`);
  assert.is(await engine.status(signal), 'running');
  rmSync(`${root}/proc/78`, { recursive: true });
  assert.is(await engine.status(signal), 'crashed');
});

test('an engine is found at its usual socket or that of its variable, and only once if Podman stands in for Docker', async () => {
  const { root, socket } = await startEngine();
  const other = tempDirectory('host');
  const found = async (at: string, env = {}) =>
    [await findEngine('docker', at, env), await findEngine('podman', at, env)].map((engine) => engine !== null);
  assert.equal(await found(root), [true, false]);
  assert.equal(await found(other), [false, false]);
  assert.equal(await found(other, { DOCKER_HOST: `unix://${socket}` }), [true, false]);
  mkdirSync(`${other}/run/podman`, { recursive: true });
  for (const path of ['docker.sock', 'podman/podman.sock']) symlinkSync(socket, `${other}/run/${path}`);
  assert.equal(await found(other), [false, true]);
});

test('a missing relay is a failure while its engine has a socket', async () => {
  const { root, socket } = await startEngine();
  const relay = askRelay(`${root}/relay.sock`, socket);
  assert.match(await relay.status(signal).catch(String), 'its relay does not run');
  rmSync(socket);
  assert.is(await relay.status(signal), 'stopped');
});

test('the relay outlives connections that it cannot accept', async () => {
  await startRelay(false);
  for (const _ of [1, 2]) assert.ok(servers.at(-1)?.emit('error', new Error('accept EMFILE')));
});

test('the files of systemd tell whether an engine is enabled, disabled, masked or removed', () => {
  const root = tempDirectory('host');
  const etc = `${root}/etc/systemd/system`;
  const lib = `${root}/lib/systemd/system`;
  const start = () => startOf('docker', root, {});
  for (const path of [`${root}/run/systemd/system`, lib]) mkdirSync(path, { recursive: true });
  for (const unit of ['docker.service', 'docker.socket']) writeFileSync(`${lib}/${unit}`, '[Unit]');
  assert.is(start(), 'never');
  for (const [target, unit, expected] of [
    ['sockets', 'docker.socket', 'on demand'],
    ['multi-user', 'docker.service', 'at boot'],
  ]) {
    mkdirSync(`${etc}/${target}.target.wants`, { recursive: true });
    symlinkSync(`/lib/systemd/system/${unit}`, `${etc}/${target}.target.wants/${unit}`);
    assert.is(start(), expected);
  }
  symlinkSync('/dev/null', `${etc}/docker.service`);
  rmSync(`${lib}/docker.socket`);
  assert.is(start(), 'never');
});

test('the relay passes on the log of a container only if its own --logs allows that', async () => {
  async function logOf(id: string, logs: readonly string[]): Promise<string> {
    const { relay } = await startRelay(true, logs);
    return relay.openLog(id, { fromMs: 0, toMs: 0, tail: 9 }, signal).then(textOf, String);
  }
  assert.match(await logOf(WEB, ['w*']), 'größer');
  assert.match(await logOf(WEB, ['db']), 'does not allow it');
  assert.match(await logOf(WEB, []), 'does not allow it');
  assert.is(await logOf(UNLISTED, ['*']), '');
});

/** Returns a client that has pinged a server with these headers and answers. */
async function pinged(headers: Record<string, string>, answers: Record<string, unknown>) {
  const { root, socket, server, asked } = await startEngine();
  const connections = new Set<unknown>();
  server.removeAllListeners('request').on('request', ({ url = '', socket: connection }, response) => {
    asked.push(url);
    connections.add(connection);
    response.writeHead(200, headers).end(JSON.stringify(answers[url]));
  });
  const engine = askEngine(socket, root);
  await engine.status(signal);
  return { engine, asked, connections };
}

test('Podman is asked in its own versions, and each time on a new connection', async () => {
  const { engine, connections } = await pinged(
    { 'Api-Version': '1.41', 'Libpod-Api-Version': '5.4.2' },
    {
      [`/v1.41/containers/${WEB}/json`]: { Id: WEB, State: { Status: 'exited' } },
      [`/v5.4.2/libpod/containers/${WEB}/json`]: { State: { StoppedByUser: true } },
    },
  );
  assert.is((await engine.inspect(WEB, signal))?.isStoppedByUser, true);
  assert.equal(await engine.swarm(signal), null);
  assert.is(connections.size, 3);
});

test('only the managers of a Swarm are asked for its services', async () => {
  async function questions(Swarm: string, NodeID: string) {
    const nodes = [{ ID: 'a', ManagerStatus: { Leader: true } }, { ID: 'b' }];
    const info = { Swarm: { NodeID, ControlAvailable: true } };
    const { engine, asked } = await pinged(
      { Swarm },
      { '/info': info, '/nodes': nodes, '/services': [], '/tasks': [] },
    );
    await engine.swarm(signal);
    return asked.slice(1);
  }
  assert.equal(await questions('active/worker', 'c'), []);
  assert.equal(await questions('active/manager', 'b'), ['/info', '/nodes', '/services', '/tasks']);
  assert.equal(await questions('active/manager', 'a'), ['/info', '/nodes', '/services', '/tasks']);
});

test.run();
