// level: slow
// watchdog: 240s
// needs: journalctl chromium
// An agent with --journal beside a real journald, a broker and a dashboard with tokens: who gets the lines, and who does not.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { SESSION_COOKIE } from '../../../src/actors/base/api/caller.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { routeKeys, splitKey } from '../../../src/actors/base/api/table/routes.ts';
import { openCertificates } from '../../../src/actors/transports/certificates.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { createJournalctl } from '../../../src/actors/transports/host/journalctl.ts';
import { createFetchJson } from '../../../src/cli/common/fetch-json.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { journalArguments, parseJournal } from '../../../src/core/host/log-lines/journal.ts';
import { launchBrowser } from '../../support/browser.ts';
import { startJournald } from '../../support/journald.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('journal');
const SECRET = 'hunter2-planted';
const JOURNALCTL = process.env['VEDETTE_JOURNALCTL'] ?? '/usr/bin/journalctl';
const data = tempDirectory('journal');
const certs = join(data, 'certs');
const journal = await startJournald();
const base = await freePortBase(3);
const [grpc, broker, dashboard] = [1, 2, 3].map((at) => `127.0.0.1:${base + at}`) as [string, string, string];
const processes: Pick<VedetteProcess, 'child' | 'output'>[] = [];
const tokens = { admin: '', operator: '', viewer: '', agent: '' };
const about = (unit: string, MESSAGE: string | Buffer, more = {}) => ({ OBJECT_SYSTEMD_UNIT: unit, MESSAGE, ...more });

/** The receiver `/echo` fails, and quotes the request as some servers do. */
const received: Record<string, string[]> = { '/asks': [], '/plain': [], '/echo': [] };
const hooks = createServer((call, response) => {
  void textOf(call).then((body) => {
    received[call.url ?? '']?.push(body);
    if (call.url === '/echo') response.writeHead(500).write(body.slice(Math.max(0, body.indexOf(SECRET))));
    response.end();
  });
});

async function run(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.is(await closed, 0, output());
  return output();
}

async function ask(token: string, address: string, path: string, method = 'GET', body?: object) {
  const headers = { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` };
  const sent = request(`https://${address}${path}`, { method, headers, ca: readFileSync(join(certs, 'ca.crt')) });
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return { status: response.statusCode, text: await textOf(response) };
}

async function alertsWithLines(address = dashboard) {
  const { text } = await ask(tokens.operator, address, '/api/v1/alerts?logLines=true');
  return (JSON.parse(text) as Json<'AlertList'>).alerts.filter(({ logLines, state }) => logLines && state === 'firing');
}

const credentials = (token: string | null, role: 'dashboard' | null = null) => ({
  token,
  certificates: openCertificates({ directory: certs, role, say() {}, warn() {} }),
});

/** Reads the lines of a unit, with this script in the place of `journalctl`; null for none. */
function readWith(script: string | null, unit = 'a.service', signal = new AbortController().signal) {
  const [bin, path] = [tempDirectory('bin'), process.env['PATH'] ?? ''];
  if (script !== null)
    writeFileSync(join(bin, 'journalctl'), `#!/bin/sh\nPATH='${path}'\n${script}\n`, { mode: 0o755 });
  process.env['PATH'] = bin;
  const output = createJournalctl()(journalArguments(unit), signal);
  process.env['PATH'] = path;
  return output.then((text) => parseJournal(unit, text, 0).lines.map((line) => line.text));
}
const real = (before = '') => `exec nsenter ${journal.enter.join(' ')} ${before} ${JOURNALCTL} "$@"`;

test.after(async () => {
  for (const { child } of processes.reverse()) if (child.kill('SIGTERM')) await once(child, 'exit');
  journal.stop();
  hooks.close();
  hooks.closeAllConnections();
});

test('lines stay text, and are those of the last run of exactly this unit', async () => {
  const odd = ['-.mount', 'a*.service', String.raw`dev-disk-by\x2duuid.swap`];
  journal.write(
    about('a.service', 'the run before', { INVOCATION_ID: '1' }),
    about('a.service', '\x1b[1;31mred\x1b[0m and \x1b]0;title\x07plain', { INVOCATION_ID: '2' }),
    about('a.service', Buffer.from([0x61, 0xff, 0x00, 0x62])),
    about('a.service', 'two\nlines, 数据'),
    about('a.service', 'x'.repeat(6_000), { INVOCATION_ID: '2' }),
    ...odd.map((unit) => about(unit, `of ${unit}`)),
  );
  await journal.has(`of ${odd.at(-1)}`);
  assert.equal(await readWith(real()), ['red and plain', 'a\ufffd\ufffdb', 'two lines, 数据', `${'x'.repeat(999)}…`]);
  for (const unit of odd) assert.equal(await readWith(real(), unit), [`of ${unit}`]);
  assert.equal(await readWith(real(), 'silent.service'), []);
});

test('a journalctl that is missing, may not read, hangs or never ends its output', async () => {
  const nobody = 'setpriv --reuid=65534 --regid=65534';
  assert.match(await readWith(null).then(String, describeError), 'leave out --journal');
  assert.match(
    await readWith(real(`${nobody} --clear-groups`)).then(String, describeError),
    'the group systemd-journal',
  );
  assert.is((await readWith(real(`${nobody} --groups=systemd-journal`))).length, 4);
  assert.match(
    await readWith('exec sleep 600', 'a.service', AbortSignal.timeout(50)).then(String, describeError),
    'SIGKILL',
  );
  assert.is((await readWith(`exec yes '{"MESSAGE":"again","__REALTIME_TIMESTAMP":"1000"}'`)).length, 20);
});

test('a journalctl that is older than namespaces gives its lines', async () => {
  const refusal = `case "$*" in *--namespace*) echo "journalctl: unrecognized option '--namespace=*'" >&2; exit 1;; esac`;
  assert.is((await readWith(`${refusal}\n${real()}`)).length, 4);
});

test('admins, and receivers that ask, get the lines about a failed unit and an OOM kill', async () => {
  await run('certs', 'init', '--dir', certs, '--hosts', 'b1.example');
  const solo = ['--id', 'solo', '--grpc', grpc, '--http', broker, '--data', join(data, 'solo'), '--shards', '1'];
  processes.push(
    startVedette('broker', ...solo, '--peers', `solo=${grpc}`, '--certs', certs),
    startVedette('dashboard', '--brokers', grpc, '--listen', dashboard, '--certs', certs),
  );
  await until('both are ready', () => processes.every(({ output }) => /(solo|dashboard) ready/.test(output())), 60_000);
  const tokenIn = (json: string) => (JSON.parse(json) as { token: string }).token;
  tokens.admin = tokenIn(
    await run('tokens', 'create', '--role', 'admin', '--json', '--brokers', grpc, '--certs', certs),
  );
  async function change(method: string, path: string, body: object): Promise<string> {
    const { status = 0, text } = await ask(tokens.admin, broker, `/api/v1/${path}`, method, body);
    assert.ok(status < 300, text);
    return text;
  }
  tokens.operator = tokenIn(await change('POST', 'tokens', { role: 'operator' }));
  tokens.viewer = tokenIn(await change('POST', 'tokens', { role: 'viewer' }));
  tokens.agent = tokenIn(await change('POST', 'tokens', { role: 'agent', hosts: ['db-1'] }));
  await once(hooks.listen(0, '127.0.0.1'), 'listening');
  for (const path of Object.keys(received)) {
    const url = `http://127.0.0.1:${(hooks.address() as AddressInfo).port}${path}`;
    await change('PUT', `alerts/receivers${path}`, { url, proxy: 'none', logLines: path !== '/plain' });
  }
  await change('PUT', 'alerts/rules/unit-failed', { for: '0s' });

  journal.write(about('backup.service', `dump failed: password ${SECRET} is wrong`));
  await journal.has(SECRET);
  journal.failUnits('backup.service');
  const flags = [
    '--watch=basic',
    '--journal',
    '--host-id',
    'db-1',
    '--brokers',
    grpc,
    '--certs',
    certs,
    '--data',
    join(data, 'agent'),
  ];
  const child = spawn('nsenter', [...journal.enter, process.execPath, 'bin/vedette.mjs', 'agent', ...flags], {
    env: { ...process.env, PATH: `${journal.bin}:${process.env['PATH']}`, VEDETTE_TOKEN: tokens.agent },
  });
  process.on('exit', () => child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += text.toString()));
  processes.push({ child, output: () => output });
  await until('the unit has an alert with lines', async () => (await alertsWithLines(broker)).length === 1, 60_000);

  const killed = `Out of memory: Killed process 4242 (${SECRET}) total-vm:8123456kB`;
  for (const line of ['eth0: link is up', killed]) {
    journal.writeKernel(line);
    await journal.has(line);
  }
  journal.countKill();
  await until(
    'both are sent',
    () => ['/asks', '/plain', '/echo'].every((path) => received[path]?.join().includes('oom-kill')),
    60_000,
  );
  assert.equal(
    (await alertsWithLines()).map(({ rule, logLines }) => [rule, logLines?.map(({ unit, text }) => [unit, text])]),
    [
      ['oom-kill', [['kernel', killed]]],
      ['unit-failed', [['backup.service', `dump failed: password ${SECRET} is wrong`]]],
    ],
  );
  for (const line of [killed, 'dump failed']) assert.match(received['/asks']?.join() ?? '', line);
  assert.not.match(received['/plain']?.join() ?? '', SECRET);
  const listed = await run('alerts', 'list', '--brokers', grpc, '--certs', certs, '--token', tokens.admin);
  assert.match(listed, `backup.service: dump failed: password ${SECRET}`);
  assert.not.match(output, 'log lines');
});

test('a viewer gets the secret by no route and no stream, and no log has it', async () => {
  const seen: Record<string, string> = {};
  const { viewer } = tokens;
  const ca = readFileSync(join(certs, 'ca.crt'));
  const socket = new WebSocket(`wss://${dashboard}/api/v1/stream`, {
    ca,
    headers: { Authorization: `Bearer ${viewer}` },
  });
  let pushed = '';
  socket.on('message', (message: Buffer) => (pushed += message.toString()));
  await once(socket, 'open');
  socket.send(JSON.stringify({ op: 'subscribe', id: 's', hosts: ['*'], backfillMs: 60_000, events: true }));
  const clients = createMonitorClients(credentials(viewer));
  const streamed: unknown[] = [];
  const source = clients.get(grpc).subscribe({ hostIds: ['*'], backfillMs: 60_000, events: true });
  source.inbox.subscribe({ next: (message) => streamed.push(message), error() {} });

  // New lines pass through the brokers while the inspector records, and the streams are open.
  await ask(viewer, broker, '/api/v1/messages');
  const excerpts = [{ unit: 'backup.service', lines: [{ atMs: 1, text: `<b>again</b> ${SECRET}` }] }];
  const agent = createMonitorClients(credentials(tokens.agent));
  await until('they are stored', () =>
    agent
      .get(grpc)
      .sendLogLines({ hostId: 'db-1', excerpts })
      .then(Boolean, () => false),
  );
  const asOther = await agent.get(grpc).sendLogLines({ hostId: 'db-2', excerpts }).then(String, describeError);
  assert.match(asOther, 'this token reports for db-1, not for db-2');
  agent.close();

  const id = (await alertsWithLines())[0]?.id ?? '';
  seen['messages'] = (await ask(viewer, broker, '/api/v1/messages')).text;
  seen['acknowledged'] = (await ask(tokens.admin, dashboard, '/api/v1/alerts/acknowledge', 'POST', { id })).text;
  const { machines } = JSON.parse((await ask(viewer, dashboard, '/api/v1/machines')).text) as {
    machines: { id: string }[];
  };
  const names = ['db-1', 'echo', 'unit-failed', id];
  const queries = [
    '',
    '?logLines=true',
    `?id=${encodeURIComponent(id)}`,
    '?query={__name__=~".%2B"}&match[]=ALERTS&hosts=db-1',
  ];
  for (const [method, pattern] of routeKeys.map(splitKey)) {
    const values = pattern.includes('machines') ? machines.map((machine) => machine.id) : names;
    const paths = new Set(values.map((name) => pattern.replace(/\{\w+\}/g, encodeURIComponent(name))));
    for (const address of method === 'GET' ? [broker, dashboard] : [])
      for (const path of paths)
        for (const query of paths.size > names.length ? [''] : queries)
          seen[`${address}${path}${query}`] = (await ask(viewer, address, path + query)).text;
  }
  assert.match(seen[`${dashboard}/api/v1/alerts`] ?? '', '"logLineCount":1');
  for (const address of [broker, dashboard])
    assert.match(seen[`${address}/api/v1/alerts?logLines=true`] ?? '', 'only admins');
  assert.match(seen[`${broker}/prometheus/api/v1/alerts`] ?? '', 'oom-kill');

  // What only admins may ask for must not have them either, because it is passed on or kept.
  seen['audit'] = (await ask(tokens.admin, broker, '/api/v1/audit')).text;
  assert.match(seen['audit'], 'unit-failed');
  seen['unasked'] = (await ask(tokens.admin, broker, '/api/v1/alerts')).text;
  await ask(tokens.admin, broker, '/api/v1/alerts/receivers/asks/test', 'POST', {});
  seen['test message'] = received['/asks']?.find((body) => body.includes('notify-test')) ?? SECRET;
  const asDashboard = await createFetchJson(credentials(null, 'dashboard'))(broker, '/api/v1/alerts?logLines=true');
  assert.is(asDashboard.status, 403);
  for (const path of ['alerts', 'rules']) {
    const { body } = await clients.get(grpc).prometheus({ path });
    seen[`gRPC ${path}`] = Buffer.from(body).toString();
  }
  seen['command'] = await run('alerts', 'list', '--brokers', grpc, '--certs', certs, '--token', viewer);
  assert.match(seen['command'], 'Only admins and operators see its log lines.');
  await until('both streams have an event of the alert', () =>
    [pushed, JSON.stringify(streamed)].every((text) => text.includes('acknowledged')),
  );
  socket.close();
  source.close();
  clients.close();
  const logs = processes.map(({ output }) => output()).join();
  assert.match(logs, 'it answered 500');
  Object.assign(seen, { pushed, streamed: JSON.stringify(streamed), logs });
  assert.equal(
    Object.keys(seen).filter((where) => seen[where]?.includes(SECRET)),
    [],
  );
});

test("MCP gives no lines, even for an admin's token", async () => {
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'alerts' } };
  const { text } = await ask(tokens.admin, dashboard, '/mcp', 'POST', call);
  assert.match(text, 'backup.service');
  assert.not.match(text, SECRET);
});

test("an alert's page shows the lines as text to an admin, and tells a viewer why not", async () => {
  const browser = await launchBrowser();
  try {
    for (const [value, text] of [
      [tokens.admin, `<b>again</b> ${SECRET}`],
      [tokens.viewer, 'Only admins and operators see its log lines'],
    ] as const) {
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      await page.context().addCookies([{ name: SESSION_COOKIE, value, url: `https://${dashboard}` }]);
      await page.goto(`https://${dashboard}/alerts?q=backup.service`);
      // After 30 s, the alert about the receiver `echo` names the unit, too.
      const card = page.locator('.alert', { has: page.locator('.alert-rule', { hasText: 'unit-failed' }) });
      await card.first().waitFor();
      assert.not.match(await page.content(), SECRET);
      await card.getByRole('link').first().click();
      await page.getByText(text).waitFor();
      assert.is((await page.content()).includes(SECRET), value === tokens.admin);
      await page.close();
    }
  } finally {
    await browser.close();
  }
});

test.run();
