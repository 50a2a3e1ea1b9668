// level: slow
// watchdog: 150s
// A broker and a dashboard with certificates and tokens: who may do what, and what happens when a token is revoked.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { connect, createSecureServer } from 'node:http2';
import { Agent, request } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { status } from '@grpc/grpc-js';
import { firstValueFrom, lastValueFrom, share } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import WebSocket from 'ws';
import { GRPC_ACCESS } from '../../../src/actors/cluster/access/rules.ts';
import { mayCall, type Role } from '../../../src/actors/base/api/caller.ts';
import { hostCheck, hostsOf } from '../../../src/actors/cluster/access/tokens.ts';
import { openCertificates } from '../../../src/actors/transports/certificates.ts';
import { type Credentials, noCredentials } from '../../../src/actors/transports/credentials.ts';
import { createAdminClient } from '../../../src/actors/transports/grpc/admin-client.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { adminDefinition } from '../../../src/actors/transports/grpc/grpc-definitions.ts';
import { createAuthority, createSelfSigned } from '../../../src/actors/transports/sign-certificates.ts';
import { createFetchJson } from '../../../src/cli/common/fetch-json.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { checkAgentToken } from '../../../src/cli/install/check-token.ts';
import { agentCommand } from '../../../src/cli/run/agent/agent.ts';
import { describeError, type VedetteError } from '../../../src/core/base/errors.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { rightsOfHost } from '../../../src/core/features/sign-on/host-token.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('security');
const data = tempDirectory('security');
const directory = join(data, 'certs');
const processes: VedetteProcess[] = [];
let [grpc, broker, dashboard, spare] = ['', '', '', ''];

async function start(readyLine: string, ...args: string[]): Promise<void> {
  const started = startVedette(...args);
  processes.push(started);
  await until(readyLine, () => started.output().includes(readyLine) || started.child.exitCode !== null, 60_000);
  assert.is(started.child.exitCode, null, started.output());
}

/** Runs a command to its end. @returns what it printed. */
async function run(...args: string[]): Promise<string> {
  const { child, output } = startVedette(...args);
  const [code] = (await once(child, 'close')) as [number | null];
  assert.is(code, 0, output());
  return output();
}

/** Runs a command that must fail. @returns what it printed. */
async function refused(...args: string[]): Promise<string> {
  const { child, output } = startVedette(...args);
  const [code] = (await once(child, 'close')) as [number | null];
  assert.ok(code === 1 || code === 2, `exit code ${code}: ${output()}`);
  return output();
}

const certificatesOf = (role: 'broker' | 'dashboard' | null) =>
  openCertificates({ directory, role, say() {}, warn() {} });
const withToken = (token: string | null): Credentials => ({ token, certificates: certificatesOf(null) });

async function ask(
  token: string | null,
  address: string,
  path: string,
  method: 'GET' | 'POST' | 'PUT' | 'DELETE' = 'GET',
  body?: object,
) {
  const headers = {
    'Content-Type': 'application/json',
    ...(token === null ? {} : { Authorization: `Bearer ${token}` }),
  };
  const sent = request(`https://${address}${path}`, { method, headers, ca: readFileSync(join(directory, 'ca.crt')) });
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return { status: response.statusCode, body: await json(response) };
}

interface Created {
  readonly id: string;
  readonly token: string;
}
let admin: Created;
const create = async (body: object): Promise<Created> =>
  (await ask(admin.token, broker, '/api/v1/tokens', 'POST', body)).body as Created;
const untilKnown = ({ token }: Created, address: string) =>
  until(`${address} knows the token`, async () => (await ask(token, address, '/api/v1/hosts')).status === 200, 30_000);

test.before(async () => {
  const base = await freePortBase(4);
  [grpc, broker, dashboard, spare] = [1, 2, 3, 4].map((at) => `127.0.0.1:${base + at}`) as [
    string,
    string,
    string,
    string,
  ];
  await run('certs', 'init', '--dir', directory, '--hosts', 'b1.example');
  const solo = ['--id', 'solo', '--grpc', grpc, '--http', broker, '--data', join(data, 'solo'), '--shards', '1'];
  await Promise.all([
    start('broker solo ready', 'broker', ...solo, '--peers', `solo=${grpc}`, '--certs', directory),
    start('dashboard ready', 'dashboard', '--brokers', grpc, '--listen', dashboard, '--certs', directory),
  ]);
  const made = await run(
    'tokens',
    'create',
    '--role',
    'admin',
    '--name',
    'Anna',
    '--json',
    '--brokers',
    grpc,
    '--certs',
    directory,
  );
  admin = JSON.parse(made) as Created;
  await untilKnown(admin, dashboard);
});
test.after(async () => {
  for (const { child } of processes.reverse()) {
    child.kill('SIGTERM');
    if (child.exitCode === null) await once(child, 'exit');
  }
});

test('without a token, only health checks answer', async () => {
  for (const address of [broker, dashboard]) {
    assert.is((await ask(null, address, '/healthz')).status, 200);
    for (const path of ['/api/v1/hosts', '/api/v1/cluster/status', '/metrics', '/api/v1/tokens/known'])
      assert.is(
        (await ask(null, address, path)).status,
        // At a dashboard, this path matches only DELETE /api/v1/tokens/{id}.
        path === '/api/v1/tokens/known' && address === dashboard ? 405 : 401,
        `${address}${path}`,
      );
  }
  const clients = createMonitorClients(withToken(null));
  const refusal = await clients
    .get(grpc)
    .listHosts({})
    .catch((error: VedetteError) => error);
  assert.is((refusal as VedetteError).code, 'UNAUTHENTICATED');
  clients.close();
});

test('a server with the certificate of a dashboard cannot pose as a broker, and is sent no token', async () => {
  const { cert, key } = certificatesOf('dashboard').current.own ?? {};
  let requests = 0;
  const server = createSecureServer({ cert, key, allowHTTP1: true }, (_, response) => {
    requests++;
    response.end('{}');
  }).listen(0, '127.0.0.1');
  server.unref().on('connection', (socket: Socket) => socket.unref());
  await once(server, 'listening');
  const clients = createMonitorClients(withToken(admin.token));
  for (const host of ['127.0.0.1', 'localhost']) {
    const address = `${host}:${(server.address() as AddressInfo).port}`;
    const calls = [clients.get(address).listHosts({}), createFetchJson(withToken(admin.token))(address, '/')];
    for (const result of await Promise.allSettled(calls)) assert.is(result.status, 'rejected');
  }
  assert.is(requests, 0);
  const refusal = await createFetchJson(withToken(null))(dashboard, '/healthz').catch((error: Error) => error.message);
  assert.is(refusal, "its certificate is not a broker's; is this the address of a dashboard?");
  clients.close();
  server.close();
});

test('a renewal keeps the names of the earlier certificates, and a public certificate of the dashboard', async () => {
  const renewed = join(data, 'renewed');
  await run('certs', 'init', '--dir', renewed, '--hosts', '10.0.0.1,b2.example');
  const { certificate, key } = await createSelfSigned(90);
  writeFileSync(join(renewed, 'dashboard.crt'), certificate);
  writeFileSync(join(renewed, 'dashboard.key'), key);
  const said = await run('certs', 'init', '--dir', renewed, '--hosts', '10.0.0.7');
  assert.match(said, 'Renewed the certificates for localhost, 127.0.0.1, ::1, 10.0.0.1, b2.example, 10.0.0.7 in');
  const { subjectAltName } = new X509Certificate(readFileSync(join(renewed, 'broker.crt')));
  assert.match(subjectAltName ?? '', /10\.0\.0\.1, DNS:b2\.example, IP Address:10\.0\.0\.7$/);
  assert.match(said, 'dashboard.crt is from another authority');
  assert.is(readFileSync(join(renewed, 'dashboard.crt'), 'utf8'), certificate);
  assert.is(readFileSync(join(renewed, 'dashboard.key'), 'utf8'), key);
  copyFileSync(join(directory, 'ca.key'), join(renewed, 'ca.key'));
  assert.match(await refused('certs', 'init', '--dir', renewed), 'it is not the key of');
  rmSync(join(renewed, 'ca.key'));
  assert.match(await refused('certs', 'init', '--dir', renewed), 'copy it back, or start a new authority');
});

test('a dashboard with a public certificate works with a token', async () => {
  const certs = join(data, 'public');
  const { certificate, key } = await (await createAuthority()).sign('dashboard', ['127.0.0.1']);
  mkdirSync(certs);
  copyFileSync(join(directory, 'ca.crt'), join(certs, 'ca.crt'));
  writeFileSync(join(certs, 'dashboard.crt'), certificate);
  writeFileSync(join(certs, 'dashboard.key'), key);
  const { token } = await create({ role: 'dashboard' });
  await start('dashboard ready', 'dashboard', '--brokers', grpc, '--listen', spare, '--certs', certs, '--token', token);
  await until(
    'it serves an admin',
    async () => {
      const headers = { Authorization: `Bearer ${admin.token}` };
      const sent = request(`https://${spare}/api/v1/hosts`, { headers, rejectUnauthorized: false }).end();
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      return response.resume().statusCode === 200;
    },
    60_000,
  );
});

test('install --print refuses what install would refuse', async () => {
  const flags = ['--id', 'b1', '--grpc', grpc, '--http', broker, '--peers', `b1=${grpc}`];
  assert.match(await refused('install', 'broker', '--print', ...flags, '--certs', join(data, 'none')), '--certs: ');
});

test('an agent is not installed with a token that the brokers refuse, but may be installed while they are down', async () => {
  const install = ['install', 'agent', '--print', '--certs', directory, '--brokers'];
  const [agent, viewer] = [await create({ role: 'agent' }), await create({ role: 'viewer' })];
  assert.match(await refused(...install, `${spare},${grpc}`, '--token', 'wrong'), 'the token is wrong');
  assert.match(await refused(...install, grpc, '--token', viewer.token), 'Nothing was changed');
  await run(...install, grpc, '--token', agent.token);
  await run(...install, spare, '--token', 'wrong');
});

test('a broker does not join if its certificate does not name its address', async () => {
  const flags = ['--id', 'b2', '--grpc', '127.0.0.2:1', '--http', '127.0.0.2:2', '--data', join(data, 'b2')];
  assert.match(await refused('broker', ...flags, '--join', grpc, '--certs', directory), 'does not name 127.0.0.2');
});

test('each role is refused every gRPC method that it does not need', async () => {
  const forAll = 'Check List Watch ServerReflectionInfo ListBrokers';
  const reads =
    'GetMetrics StreamMetrics BatchGetMetrics Aggregate TopK Explain Prometheus ListHosts Subscribe GetStatus ListNodes GetConfig';
  const reports = 'ReportMetrics Write Export';
  const changes =
    'OpenSession AddBroker SetConfig RemoveBroker TransferLeadership ForgetHost TakeSnapshot AcceptLoss Import';
  const allowed: Record<string, string> = {
    nobody: 'Check List Watch',
    viewer: `${forAll} ${reads}`,
    operator: `${forAll} ${reads}`,
    agent: `${forAll} ${reports} SyncChecks SyncTargets SendLogLines SendHostChange`,
    dashboard: `${forAll} ${reads} ${reports}`,
    admin: `${forAll} ${reads} ${reports} SyncChecks SyncTargets SendLogLines SendHostChange ${changes}`,
  };
  const isIn = (names: string, path: string) => names.split(' ').some((name) => path.endsWith(`/${name}`));
  // The rules of these methods must not change by accident. Any other one is refused as its entry in the table says.
  const fixed = `${allowed['admin']} Peer InstallSnapshot Reduce Select Compare ReadHistory ReadVotes FindLogAgents AskLogAgent ForgetService`;
  const session = connect(`https://${grpc}`, { ca: certificatesOf(null).current.ca });
  session.unref();
  for (const [role, names] of Object.entries(allowed)) {
    const token = role === 'nobody' ? {} : { authorization: `Bearer ${(await create({ role })).token}` };
    for (const [path, access] of Object.entries(GRPC_ACCESS)) {
      if (isIn(fixed, path) ? isIn(names, path) : role !== 'nobody' && mayCall(role as Role, access)) continue;
      const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...token });
      const [headers] = (await once(call.end(Buffer.alloc(5)), 'response')) as [IncomingHttpHeaders];
      const refusal = role === 'nobody' ? status.UNAUTHENTICATED : status.PERMISSION_DENIED;
      assert.is(Number(headers['grpc-status']), refusal, `${role}: ${path}`);
    }
  }
  session.destroy();
});

test('a request that began before its token was revoked changes nothing', async () => {
  const thief = await create({ role: 'admin' });
  const headers = {
    'Content-Type': 'application/json',
    Authorization: `Bearer ${thief.token}`,
    Expect: '100-continue',
  };
  const sent = request(`https://${broker}/api/v1/tokens`, {
    method: 'POST',
    headers,
    ca: certificatesOf(null).current.ca,
  });
  await once(sent, 'continue');
  await ask(admin.token, broker, `/api/v1/tokens/${thief.id}`, 'DELETE');
  const [response] = (await once(sent.end('{"role":"admin"}'), 'response')) as [IncomingMessage];
  assert.is(response.resume().statusCode, 401);
});

test('a wrong token is refused, and its sender is logged', async () => {
  assert.is((await ask(`${admin.token}x`, broker, '/api/v1/hosts')).status, 401);
  const line = 'refused a wrong or revoked token from 127.0.0.1';
  await until(line, () => processes.some(({ output }) => output().includes(line)));
});

test('errors explain a mix-up of encrypted and plain connections', async () => {
  const plain = createMonitorClients(noCredentials);
  const refusal = await plain
    .get(grpc)
    .listHosts({})
    .catch((error: VedetteError) => error.message);
  assert.is(refusal, 'it closed the connection; if it has certificates, use --certs');
  plain.close();
  const began = performance.now();
  const admin = createAdminClient({ addresses: [grpc], clock: createRealClock(), random: createRandom(1) });
  const reason = await admin.ask(adminDefinition.GetStatus, {}).catch((error: VedetteError) => error.message);
  assert.is(reason, `no broker could answer (${grpc}: it closed the connection; if it has certificates, use --certs)`);
  assert.ok(performance.now() - began < limits.control.clientDeadlineMs / 2, 'it gives up long before the deadline');
  admin.close();

  const response = await fetch(`http://${dashboard}/`);
  assert.is(response.status, 400);
  assert.match(await response.text(), /needs https:/);

  const server = createServer((socket) => socket.on('error', () => {}).end('HTTP/1.1 400 Bad Request\r\n\r\n')).listen(
    0,
    '127.0.0.1',
  );
  await once(server, 'listening');
  const encrypted = createMonitorClients(withToken(null));
  const failure = await encrypted
    .get(`127.0.0.1:${(server.address() as AddressInfo).port}`)
    .listHosts({})
    .catch((error: VedetteError) => error.message);
  assert.is(failure, 'it uses no certificates, but this process has --certs');
  const wrongPort = await encrypted
    .get(broker)
    .listHosts({})
    .catch((error: VedetteError) => error.message);
  assert.match(JSON.stringify(wrongPort), 'it does not speak gRPC; is this the HTTP port');
  encrypted.close();
  server.close();
});

test('a viewer reads; only an admin changes something, and the audit log says who', async () => {
  const viewer = await create({ role: 'viewer' });
  const snapshot = ['/api/v1/cluster/snapshot', 'POST', { group: 'control' }] as const;
  for (const address of [broker, dashboard]) {
    await untilKnown(viewer, address);
    assert.is((await ask(viewer.token, address, ...snapshot)).status, 403);
    assert.is((await ask(admin.token, address, ...snapshot)).status, 200);
  }
  const connection = ['--brokers', grpc, '--certs', directory, '--token', viewer.token];
  assert.match(
    await refused('cluster', 'config', 'set', 'agents.heartbeatMs=2000', ...connection),
    `this needs a token with the role admin, and ${viewer.id} has the role viewer`,
  );
  const audit = async () =>
    ((await ask(admin.token, broker, '/api/v1/audit')).body as { changes: { who: string; what: string }[] }).changes;
  // On a busy machine, a change may be answered before its entry is complete.
  await until(
    'both snapshots are in the audit log',
    async () => (await audit()).filter(({ what }) => what.includes('took a snapshot')).length >= 2,
  );
  const [last] = await audit();
  assert.equal([last?.who, last?.what], [`admin ${admin.id} (Anna)`, 'took a snapshot of control']);

  const asAdmin = ['--brokers', grpc, '--certs', directory, '--token', admin.token];
  await run('cluster', 'config', 'set', 'agents.heartbeatMs=6000', ...asAdmin);
  const path = '/api/v1/cluster/config';
  const { version } = (await ask(admin.token, broker, path)).body as { version: number };
  assert.is((await ask(admin.token, broker, path, 'PUT', { version, config: {} })).status, 200);
  const receiver = { url: 'https://127.0.0.1:9/secret' };
  assert.is((await ask(admin.token, broker, '/api/v1/alerts/receivers/own', 'PUT', receiver)).status, 200);
  await ask(admin.token, broker, '/api/v1/alerts/rules/always', 'PUT', { promql: 'vector(1)', to: ['nobody'] });
  const firing = async () =>
    ((await ask(admin.token, broker, '/api/v1/alerts')).body as Json<'AlertList'>).alerts.find(
      ({ rule }) => rule === 'always',
    );
  await until('an alert fires', async () => (await firing()) !== undefined, 20_000);
  const id = (await firing())?.id;
  await ask(admin.token, broker, '/api/v1/alerts/acknowledge', 'POST', { id, by: 'somebody else' });
  assert.is((await firing())?.acknowledged?.by, 'Anna');
  const wanted = [
    `acknowledged the alert ${id}`,
    'changed agents.heartbeatMs from 5000 to 6000',
    'changed agents.heartbeatMs from 6000 to 5000',
    'saved the receiver own',
  ];
  await until('all changes are in the audit log', async () => {
    const changes = await audit();
    return wanted.every((text) => changes.some(({ what }) => what === text));
  });
});

test('an agent reports only for the hosts of its token', async () => {
  const agent = await create({ role: 'agent', hosts: ['web-*'] });
  const clients = createMonitorClients(withToken(agent.token));
  const greet = (hostId: string) =>
    new Promise<string>((resolve) => {
      const { inbox, outbox } = clients.get(grpc).reportMetrics();
      inbox.subscribe({ next: () => resolve('accepted'), error: (error: VedetteError) => resolve(error.message) });
      outbox.next({ hello: { agentId: 'a', hostId } });
    });
  assert.is(await greet('web-1'), 'accepted');
  assert.is(await greet('db-1'), 'this token reports for web-*, not for db-1');
  clients.close();
});

test('a dashboard passes on the samples, annotations and calls of an agent, but its own token only reports samples', async () => {
  const [agent, own] = [await create({ role: 'agent' }), await create({ role: 'dashboard' })];
  await ask(admin.token, broker, '/api/v1/checks/backup', 'PUT', { heartbeat: '25h' });
  const statuses = async (token: string, address: string) => [
    (await ask(token, address, '/otlp/v1/metrics', 'POST', { resourceMetrics: [] })).status,
    (await ask(token, address, '/api/v1/annotations', 'POST', { text: 'deployed' })).status,
    (await ask(token, address, '/api/v1/checks/backup/ping', 'POST', {})).status,
  ];
  assert.equal(await statuses(agent.token, dashboard), [200, 200, 200]);
  for (const address of [broker, dashboard]) assert.equal(await statuses(own.token, address), [200, 403, 403]);
});

test('only admins see the secret URL of a job, which needs no token; a cookie never reports a job', async () => {
  const path = '/api/v1/checks/nightly';
  const operator = await create({ role: 'operator' });
  const read = async (token: string, address: string, what = path) => JSON.stringify(await ask(token, address, what));
  const statusOf = (url: string, method = 'GET', headers = {}, body = '') =>
    new Promise((resolve, reject) => {
      const options = { method, headers, ca: readFileSync(join(directory, 'ca.crt')) };
      request(url, options, (response) => resolve(response.resume().statusCode))
        .on('error', reject)
        .end(body);
    });
  await ask(admin.token, dashboard, path, 'PUT', { cron: '0 3 * * *' });
  for (const address of [broker, dashboard]) {
    const [url = ''] = /https:[^"]+/.exec(await read(admin.token, address)) ?? [];
    assert.match(url, `https://${address}/ping/nightly/`);
    assert.equal([await statusOf(url), await statusOf(`${url}/3`, 'HEAD')], [200, 200]);
    assert.match(await read(operator.token, address), 'exit code 3');
    for (const [end, body, reason] of [
      ['?status=down&msg=disk+full', '', 'a failure: disk full'],
      ['/TERM/', '', 'signal TERM'],
      ['', '{"exit_code": 7}', 'exit code 7'],
      ['', 'a long log\n'.repeat(300_000), 'up'],
    ] as const) {
      assert.is(await statusOf(url + end, 'POST', {}, body), 200);
      assert.match(await read(operator.token, address), reason === 'up' ? '"state":"up"' : reason);
    }
    assert.equal([await statusOf(`${url}/`), await statusOf(url.slice(0, -32))], [400, 404]);
    assert.is(await statusOf(url.replace('nightly', 'backup')), 404);
    for (const method of ['GET', 'HEAD', 'POST'])
      assert.is(
        await statusOf(`https://${address}${path}/ping`, method, { Cookie: `vedette-session=${admin.token}` }),
        401,
      );
    assert.is((await ask(operator.token, address, path, 'PUT', { title: 'Mine' })).status, 403);
    for (const action of ['pause', 'resume']) {
      const answer = await ask(operator.token, address, `${path}/${action}`, 'POST', {});
      assert.is(answer.status, 200);
      assert.not.match(JSON.stringify(answer), '/ping/');
      const isAudited = async () =>
        (await read(operator.token, address, '/api/v1/audit')).includes(`${action}d the check nightly`);
      await until('the audit log has it', isAudited);
    }
    assert.is((await ask(operator.token, address, `${path}/ping-url`, 'POST', {})).status, 403);
    await ask(admin.token, address, `${path}/ping-url`, 'POST', {});
    assert.is(await statusOf(url), 404);
    for (const what of [path, '/api/v1/checks', '/api/v1/audit'])
      assert.not.match(await read(operator.token, address, what), '/ping/');
  }
});

test('an agent gets the secrets of a check only for the labels that its token is bound to', async () => {
  const connection = ['--brokers', grpc, '--certs', directory, '--token', admin.token];
  const flags = ['--role', 'agent', '--hosts', 'web-*', '--label', 'region=eu-*', '--json'];
  const { token } = JSON.parse(await run('tokens', 'create', ...flags, ...connection)) as Created;
  assert.match(await run('tokens', 'list', ...connection), 'region=eu-*');
  const checks = { eu: { region: 'eu-1' }, us: { region: 'us' }, db: { role: 'db' }, any: {} };
  for (const [name, from] of Object.entries(checks))
    await ask(admin.token, broker, `/api/v1/checks/${name}`, 'PUT', { url: `http://127.0.0.1:9/?${name}`, from });
  const clients = createMonitorClients(withToken(token));
  let sequence = 0;
  const namesFor = (labels: Record<string, string>) =>
    clients
      .get(grpc)
      .syncChecks({ hostId: 'web-1', agentId: 'a', sequence: ++sequence, labels })
      .then(
        ({ checks }) => checks.map(({ name }) => name ?? '').toSorted((a, b) => a.localeCompare(b)),
        (error: VedetteError) => error.message,
      );
  const claimed = { region: 'eu-1', role: 'db' };
  await until('it has its checks', async () => (await namesFor(claimed)).length > 0, 30_000);
  assert.equal(await namesFor(claimed), ['any', 'eu']);
  const refusal = 'this token runs checks only for agents with --label region=eu-*, and this agent has';
  assert.is(await namesFor({ region: 'us' }), `${refusal} region=us`);
  assert.is(await namesFor({ role: 'db' }), `${refusal} no such label`);
  clients.close();
  for (const name of Object.keys(checks)) await ask(admin.token, broker, `/api/v1/checks/${name}`, 'DELETE');
  for (const wrong of [
    { role: 'viewer', labels: { region: 'eu' } },
    { role: 'agent', labels: { region: '' } },
    { role: 'agent', labels: { region: 'x'.repeat(5_000) } },
  ])
    assert.is((await ask(admin.token, broker, '/api/v1/tokens', 'POST', wrong)).status, 400);
});

const hostToken = (name: string, labels: Record<string, string> = {}, runsChecks = false) =>
  create({ role: 'agent', name: `agent of ${name}`, ...rightsOfHost({ name, labels, runsChecks }) });

test("a host's token gets checks only if it was made for that, and cannot choose labels or names to get more", async () => {
  const checks = { any: {}, named: { 'host.name': 'app-1' }, other: { 'host.name': 'db-9' }, vault: { zone: 'vault' } };
  for (const [name, from] of Object.entries(checks))
    await ask(admin.token, broker, `/api/v1/checks/${name}`, 'PUT', { url: 'http://me:secret@127.0.0.1:9/', from });
  let sequence = 0;
  async function namesFor({ token }: Created, labels: Record<string, string>, hostId = 'app-1'): Promise<string> {
    const clients = createMonitorClients(withToken(token));
    const asked = clients.get(grpc).syncChecks({ hostId, agentId: 'a', sequence: ++sequence, labels });
    const answer = await asked.catch((error: VedetteError) => error.message).finally(() => clients.close());
    if (typeof answer === 'string') return answer;
    return answer.checks
      .map(({ name }) => name ?? '')
      .toSorted((a, b) => a.localeCompare(b))
      .join();
  }
  for (const plain of [await hostToken('app-1', { zone: 'vault' }), await create({ role: 'agent', hosts: ['app-1'] })])
    assert.match(await namesFor(plain, { zone: 'vault' }), 'this token was not made for running checks');
  const runner = await hostToken('app-1', {}, true);
  for (const [name, wanted] of [
    ['db-9', 'any'],
    ['app-1', 'any,named'],
  ] as const) {
    const got = () => namesFor(runner, { zone: 'vault', 'host.name': name });
    await until('it has its checks', async () => (await got()) !== '', 30_000);
    assert.is(await got(), wanted);
  }
  for (const host of ['db-9', 'app-1:2', 'localhost:2'])
    assert.is(await namesFor(runner, {}, host), `this token runs checks for app-1, not for ${host}`);
  for (const name of Object.keys(checks)) await ask(admin.token, broker, `/api/v1/checks/${name}`, 'DELETE');
});

test("a host's token sends samples, annotations and the calls of scheduled jobs only for that host", async () => {
  const { token } = await hostToken('app-*');
  const sample = (host: string) => ({
    resourceMetrics: [
      {
        resource: { attributes: [{ key: 'host.name', value: { stringValue: host } }] },
        scopeMetrics: [
          { metrics: [{ name: 'x', gauge: { dataPoints: [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }] } }] },
        ],
      },
    ],
  });
  const own = await hostToken('app-2');
  for (const [name, host] of Object.entries({ own: 'app-2', foreign: 'db-9', loose: '' }))
    await ask(admin.token, broker, `/api/v1/checks/${name}`, 'PUT', { heartbeat: '1h', host });
  for (const address of [broker, dashboard]) {
    const post = async (path: string, body = {}) => (await ask(own.token, address, path, 'POST', body)).status;
    for (const [host, job, status] of [
      ['app-2', 'own', 200],
      ['db-9', 'foreign', 403],
      ['app-22', 'loose', 403],
    ] as const) {
      assert.is(await post('/otlp/v1/metrics', sample(host)), status, host);
      assert.is(await post('/api/v1/annotations', { text: 'deployed', hosts: [host] }), status, host);
      assert.is(await post(`/api/v1/checks/${job}/ping`), status, job);
    }
    assert.is(
      (await ask(token, address, '/otlp/v1/metrics', 'POST', sample('app-2'))).status,
      403,
      'a name is no glob',
    );
  }
});

test("with a host's token, an agent's own targets and checks arrive, and no other host's", async () => {
  const page = createHttpServer((_, response) => response.setHeader('Content-Type', 'text/plain').end('orders 7\n'));
  await once(page.listen(0, '127.0.0.1'), 'listening');
  const target = `127.0.0.1:${(page.address() as AddressInfo).port}`;
  const targets = [{}, { instance: 'app-3:9100' }, { instance: 'db-9:9100' }].map((labels) => ({
    targets: [target],
    labels,
  }));
  const config = { global: { scrape_interval: '1s' }, scrape_configs: [{ job_name: 'file', static_configs: targets }] };
  writeFileSync(join(data, 'prometheus.yml'), JSON.stringify(config));
  await ask(admin.token, broker, '/api/v1/checks/shop', 'PUT', {
    url: `http://${target}/`,
    from: { zone: 'a' },
    every: '1s',
  });
  const { token } = await hostToken('app-3', { zone: 'a' }, true);
  const agent = startVedette(
    ...['agent', '--brokers', grpc, '--certs', directory, '--token', token, '--data', join(data, 'app-3')],
    ...['--host-id', 'app-3', '--label', 'zone=a', '--run-checks', '--watch', 'basic', '--scrape-interval', '1s'],
    ...['--scrape', `flag=http://${target}/`, '--scrape-config', join(data, 'prometheus.yml')],
  );
  processes.push(agent);
  const read = async (path: string) => JSON.stringify((await ask(admin.token, broker, path)).body);
  const instances = async () =>
    (await read('/prometheus/api/v1/query?query=orders')).match(/(?<="instance":")[^"]+/g) ?? [];
  await until('its targets have arrived', async () => (await instances()).length >= 3, 30_000);
  await until('the check is up', async () => (await read('/api/v1/checks/shop')).includes('"state":"up"'), 30_000);
  await until('the agent tells of the refusal', () => agent.output().includes('not for db-9:9100'), 30_000);
  assert.equal(new Set(await instances()), new Set([target, 'app-3', 'app-3:9100']));
  agent.child.kill();
  await ask(admin.token, broker, '/api/v1/checks/shop', 'DELETE');
  page.close().closeAllConnections();
});

test('an agent is not installed with a name or with checks that its token does not allow', async () => {
  const { token } = await hostToken('app-5');
  const flags = ['--brokers', grpc, '--certs', directory, '--token', token, '--host-id'];
  const check = (...more: string[]) =>
    checkAgentToken(parseFlags(agentCommand, [...flags, ...more], {})).then(() => '', describeError);
  assert.is(await check('app-5'), '');
  assert.match(await check('app-6'), 'not for app-6. Nothing was changed');
  assert.match(await check('app-5', '--run-checks'), 'not made for running checks');
  assert.not.match(JSON.stringify(await ask(admin.token, broker, '/api/v1/hosts')), 'app-5');
});

test('doctor names the tokens that can do more than serve their hosts', async () => {
  const wide = await create({ role: 'agent', name: 'fleet' });
  const bound = await hostToken('app-4', {}, true);
  const doctor = startVedette('doctor', '--brokers', grpc, '--certs', directory, '--data', data);
  await doctor.closed;
  assert.match(
    doctor.output(),
    new RegExp(`report for every host, and get the secrets of every check: .*${wide.id} \\(fleet\\)`),
  );
  assert.not.match(doctor.output(), bound.id);
});

test('an agent whose token names no hosts cannot report for a broker', () => {
  const check = hostCheck(hostsOf({ role: 'agent', hosts: [] }));
  check('web-1');
  assert.throws(() => check('vedette/b1'), /not for vedette\/b1/);
});

test('other users of the machine cannot read the data of a broker', () => {
  assert.is(statSync(join(data, 'solo')).mode & 0o077, 0);
});

test('when a token is revoked, its open streams end within a second', async () => {
  const viewer = await create({ role: 'viewer' });
  const clients = createMonitorClients(withToken(viewer.token));
  const responses = clients
    .get(grpc)
    .subscribe({ hostIds: ['*'] })
    .inbox.pipe(share());
  const ended = lastValueFrom(responses).catch((error: unknown) => error) as Promise<VedetteError>;
  // The stream is open when it has responded. A call that arrives after the revocation is refused like a wrong token, with a delay.
  await firstValueFrom(responses);
  await untilKnown(viewer, dashboard);
  const socket = new WebSocket(`wss://${dashboard}/api/v1/stream`, {
    ca: certificatesOf(null).current.ca,
    headers: { Cookie: `vedette-session=${viewer.token}` },
  });
  await once(socket, 'open');
  const closed = once(socket, 'close');
  assert.is((await ask(admin.token, broker, `/api/v1/tokens/${viewer.id}`, 'DELETE')).status, 200);
  const revokedAt = performance.now();
  const { code, message } = await ended;
  assert.equal([code, message], ['UNAUTHENTICATED', 'the token was revoked']);
  assert.equal((await closed).map(String), ['1008', 'the token was revoked']);
  const tookMs = performance.now() - revokedAt;
  assert.ok(tookMs < 1_000, `it took ${tookMs} ms`);
  clients.close();
});

// This comes last, because it replaces the certificates.
test('after the authority was replaced, a stolen key is useless, also on open connections', async () => {
  const { current } = certificatesOf('broker');
  const identity = { ...current.own, ca: current.ca, rejectUnauthorized: false };
  // The agent also tries to resume its TLS session.
  const agent = new Agent({ ...identity, keepAlive: true });
  const listTokens = async () => {
    const [response] = (await once(request(`https://${broker}/api/v1/tokens`, { agent }).end(), 'response')) as [
      IncomingMessage,
    ];
    await json(response);
    return response.statusCode;
  };
  assert.is(await listTokens(), 200);
  const session = connect(`https://${grpc}`, identity).on('error', () => {});
  await once(session, 'remoteSettings');
  await run('certs', 'init', '--dir', directory, '--new-authority');
  await until('the key is refused', async () => (await listTokens().catch(() => 0)) === 401, 60_000);
  await until('the gRPC connection is closed', () => session.destroyed);
  agent.destroy();
});

test.run();
