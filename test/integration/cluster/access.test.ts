// level: slow
// watchdog: 90s
// Brokers and dashboards restrict pages of other sites, and clients on other hosts.
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { fromOutside, outsideAddress } from '../../support/outside.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('access');
const data = tempDirectory('access');
const json = { 'Content-Type': 'application/json' };

let base = 0;
const grpc = () => `127.0.0.1:${base + 1}`;
const broker = () => `127.0.0.1:${base + 2}`;
const dashboard = () => `127.0.0.1:${base + 3}`;
const processes: VedetteProcess[] = [];

async function start(said: string, ...args: string[]): Promise<void> {
  const started = startVedette(...args);
  processes.push(started);
  await until(said, () => started.output().includes(said) || started.child.exitCode !== null, 30_000);
  assert.is(started.child.exitCode, null, started.output());
}

test.before(async () => {
  base = await freePortBase(5);
  const solo = ['--id', 'solo', '--grpc', grpc(), '--http', broker(), '--data', join(data, 'solo')];
  await start('broker solo ready', 'broker', ...solo, '--peers', `solo=${grpc()}`, '--shards', '1');
  const open = ['--listen', `0.0.0.0:${base + 3}`, '--insecure', '--public-host', 'Vedette.example,other.example'];
  await start('dashboard ready', 'dashboard', '--brokers', grpc(), ...open);
  await until('the dashboard knows the broker', async () => (await ask(dashboard(), status)).status === 200);
});
test.after(async () => {
  for (const { child } of processes.reverse()) {
    child.kill('SIGTERM');
    if (child.exitCode === null) await once(child, 'exit');
  }
});

interface Asked {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
}
const status: Asked = { path: '/api/v1/cluster/status' };
const snapshot: Asked = {
  method: 'POST',
  path: '/api/v1/cluster/snapshot',
  headers: json,
  body: { group: 'control' },
};
const removal: Asked = { method: 'DELETE', path: '/api/v1/cluster/nodes/solo' };

/** Not `fetch`, because that sets Host and Origin itself. */
async function ask(address: string, { method = 'GET', path, headers = {}, body }: Asked) {
  const sent = httpRequest(`http://${address}${path}`, { method, headers, agent: false });
  sent.end(body === undefined ? undefined : JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [import('node:http').IncomingMessage];
  let text = '';
  for await (const chunk of response) text += String(chunk);
  const { error } = (text.startsWith('{') ? JSON.parse(text) : {}) as { error?: { message: string; field?: string } };
  return { status: response.statusCode, field: error?.field, message: error?.message ?? '' };
}

const withHeaders = (asked: Asked, headers: Record<string, string>): Asked => ({
  ...asked,
  headers: { ...asked.headers, ...headers },
});

test('pages of other sites cannot change anything at the dashboard or at a broker', async () => {
  for (const address of [dashboard(), broker()]) {
    const port = address.split(':')[1];
    for (const origin of [
      'http://evil.example',
      'null',
      '',
      'http://127.0.0.1',
      `http://localhost:${port}`,
      `http://127.0.0.1:${port}.evil.example`,
      `evil://${address}`,
    ])
      for (const change of [removal, snapshot]) {
        const refused = await ask(address, withHeaders(change, { Origin: origin }));
        assert.equal([refused.status, refused.field], [403, 'Origin'], `${change.method} from ${origin}`);
        assert.match(refused.message, `Origin ${JSON.stringify(origin)} does not match Host "${address}"`);
      }
    assert.is((await ask(address, withHeaders(snapshot, { Origin: `http://${address}` }))).status, 200, 'its own page');
  }
});

test('forms of other sites are refused because they are not JSON, even without an Origin header', async () => {
  for (const type of ['text/plain', 'text/plain; application/json', 'application/x-www-form-urlencoded']) {
    const refused = await ask(dashboard(), withHeaders(snapshot, { 'Content-Type': type }));
    assert.equal([refused.status, refused.field], [400, 'Content-Type'], type);
    assert.match(refused.message, `Content-Type is "${type}"; POST takes application/json`);
  }
  const untyped = await ask(dashboard(), { ...snapshot, headers: {} });
  assert.match(untyped.message, 'Content-Type is missing');
  const usual = withHeaders(snapshot, { 'Content-Type': 'Application/JSON; charset=utf-8' });
  assert.is((await ask(dashboard(), usual)).status, 200);
});

test('requests with an unknown host name are refused, even for the page (DNS rebinding)', async () => {
  for (const host of ['evil.example', 'localhost.evil.example:80', '127.0.0.1.evil.example', 'x@127.0.0.1', '[::1'])
    for (const path of ['/', '/api/v1/hosts', '/metrics']) {
      const refused = await ask(dashboard(), { path, headers: { Host: host } });
      assert.equal([refused.status, refused.field], [403, 'Host'], `${path} of ${JSON.stringify(host)}`);
    }
  const { message } = await ask(broker(), { ...status, headers: { Host: 'b1.example:7511' } });
  assert.match(message, 'Host "b1.example:7511" is not a name of this server');
  assert.match(message, /--public-host b1\.example$/);
});

test('the server accepts IP addresses, localhost, the hostname and each --public-host', async () => {
  const names = ['127.0.0.1', '10.1.2.3:8080', '[::1]:8080', '[::ffff:7f00:1]', 'localhost', 'LocalHost.:8080'];
  for (const host of [...names, hostname().toUpperCase(), 'vedette.example:443', 'OTHER.example.'])
    assert.is((await ask(dashboard(), { path: '/', headers: { Host: host } })).status, 200, host);
  const secured = { Host: 'vedette.example', Origin: 'https://vedette.example' };
  assert.is((await ask(dashboard(), withHeaders(snapshot, secured))).status, 200, 'behind a proxy that speaks TLS');
});

test('WebSockets are accepted from pages of this server, and from programs', async () => {
  const open = async (headers: Record<string, string>): Promise<number> => {
    const socket = new WebSocket(`ws://${dashboard()}/api/v1/stream`, { headers });
    return new Promise((resolve, reject) => {
      socket.on('unexpected-response', (request, response) => {
        request.destroy();
        resolve(response.statusCode ?? 0);
      });
      socket.on('open', () => {
        socket.terminate();
        resolve(101);
      });
      socket.on('error', reject);
    });
  };
  assert.is(await open({}), 101);
  assert.is(await open({ Origin: `http://${dashboard()}` }), 101);
  assert.is(await open({ Origin: 'http://evil.example' }), 403);
  assert.is(await open({ Origin: 'null' }), 403);
  assert.is(await open({ Origin: 'http://evil.example', Host: 'evil.example' }), 403);
});

test('requests through a proxy do not count as coming from this host', async () => {
  for (const headers of [{ 'X-Forwarded-For': '127.0.0.1' }, { Forwarded: 'for=192.0.2.60' }] as const)
    for (const address of [dashboard(), broker()]) {
      assert.is((await ask(address, withHeaders(status, headers))).status, 200);
      const refused = await ask(address, withHeaders(removal, headers));
      assert.is(refused.status, 403);
      assert.match(refused.message, /came through a proxy, for .*--certs, and log in as an admin/);
      const batch = { method: 'POST', path: '/api/v1/query/batch', headers: json, body: { requests: [] } };
      assert.is((await ask(address, withHeaders(batch, headers))).status, 200, 'a query changes nothing');
    }
});

/** Runs `vedette cluster`. Returns its exit code and output. */
async function cluster(...words: string[]): Promise<{ code: number | null; said: string }> {
  const { child, output } = startVedette('cluster', ...words);
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, said: output() };
}

// Without a network there are no other hosts.
const testOutside = outsideAddress === null ? test.skip : test;

testOutside('another host can read, but cannot change anything at the broker or through the dashboard', async () => {
  for (const address of [await fromOutside(base + 2), await fromOutside(base + 3)]) {
    assert.is((await ask(address, status)).status, 200);
    for (const change of [removal, snapshot]) {
      const refused = await ask(address, change);
      assert.is(refused.status, 403);
      assert.match(refused.message, `this request came from ${outsideAddress}; run "vedette" on a broker's host`);
    }
  }
  const outside = await fromOutside(base + 1);
  const read = await cluster('status', '--brokers', outside);
  assert.is(read.code, 0, read.said);
  for (const words of [
    ['remove', 'solo'],
    ['config', 'set', 'agents.heartbeatMs=2000'],
    ['transfer', 'control', 'solo'],
    ['snapshot', 'control'],
  ]) {
    const { code, said } = await cluster(...words, '--brokers', outside);
    assert.is(code, 2, said);
    assert.match(said, `this request came from ${outsideAddress}; run "vedette" on a broker's host`);
  }
});

testOutside('with several brokers, the one on the same host accepts the change', async () => {
  const { code, said } = await cluster('snapshot', 'control', '--brokers', `${await fromOutside(base + 1)},${grpc()}`);
  assert.is(code, 0, said);
});

testOutside('a broker on another host joins', async () => {
  const second = ['--id', 'second', '--grpc', `127.0.0.1:${base + 4}`, '--http', `127.0.0.1:${base + 5}`];
  const how = ['--data', join(data, 'second'), '--join', await fromOutside(base + 1)];
  await start('broker second ready', 'broker', ...second, ...how);
});

test.run();
