// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// An admin adds a colleague, at a broker with two dashboards. The first has a base path.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { launchBrowser, systemMenu } from '../support/browser.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette, type VedetteProcess } from '../support/vedette-process.ts';

const test = suite('settings');
const data = tempDirectory('settings');
const certs = ['--certs', join(data, 'certs')] as const;
const processes: VedetteProcess[] = [];
const NAME = 'Ben <b>Ode</b>';
let [grpc, first, second] = ['', '', ''];
let browser: Browser;
let admin: Page;
let adminToken = '';
let ben: Page;

async function start(...args: string[]) {
  const started = startVedette(...args, ...certs);
  processes.push(started);
  await until(`the ${args[0]} is ready`, () => / ready/.test(started.output()), 60_000);
}

async function tokens(...args: string[]) {
  const { closed, output } = startVedette('tokens', ...args, '--brokers', grpc, ...certs);
  assert.is(await closed, 0, output());
  return output().trim();
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const ask = (page: Page, method: string, path: string, body?: object) =>
  page.request.fetch(`${first}/api/v1/${path}`, { method, data: body });

async function logIn(url: string, token?: string) {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.on('dialog', (dialog) => void dialog.accept());
  await page.goto(url);
  if (token !== undefined) await page.getByLabel('Token').fill(token);
  await button(page, 'Log in').click();
  return page;
}

async function openStream(token: string) {
  const socket = new WebSocket(`${second}/api/v1/stream`, {
    ca: readFileSync(join(certs[1], 'ca.crt')),
    headers: { Authorization: `Bearer ${token}` },
  });
  await once(socket, 'open');
  return { closed: once(socket, 'close').then(String) };
}

test.before(async () => {
  const base = await freePortBase(4);
  const at = (offset: number) => `127.0.0.1:${base + offset}`;
  [grpc, first, second] = [at(1), `https://${at(3)}/v`, `https://${at(4)}`];
  await startVedette('certs', 'init', '--dir', certs[1], '--hosts', 'b1.example').closed;
  const dashboard = ['dashboard', '--brokers', grpc, '--quic', 'off', '--listen'];
  [browser] = await Promise.all([
    launchBrowser(),
    start(
      ...`broker --id b --grpc ${grpc} --http ${at(2)} --peers b=${grpc} --shards 1 --data`.split(' '),
      join(data, 'b'),
    ),
    start(...dashboard, at(3), '--base-path', '/v'),
    start(...dashboard, at(4)),
  ]);
  const token = await tokens('create', '--role', 'admin', '--name', 'Anna', '--expires', '30d');
  await until(
    'the dashboard knows the token',
    async () => {
      admin ??= await browser.newPage({ ignoreHTTPSErrors: true });
      const headers = { Authorization: `Bearer ${token}` };
      const answers = await Promise.all(
        [first, second].map((url) => admin.request.get(`${url}/api/v1/session`, { headers })),
      );
      return answers.every((answer) => answer.ok());
    },
    30_000,
  );
  adminToken = token;
  admin = await logIn(`${first}/settings`, token);
});
test.after(async () => {
  await browser.close();
  for (const { child, closed } of processes) {
    child.kill('SIGTERM');
    await closed;
  }
});

test('the link in a message leads to the page of its alert after a login', async () => {
  const address = `${first}/alerts/gone?check=shop&at=1700000000000`;
  const page = await logIn(address, adminToken);
  await page.getByRole('link', { name: 'Open shop' }).waitFor();
  assert.match(page.url(), address);
  await page.close();
});

test('a link outlives a preview, logs a colleague in, and is then used up at every dashboard', async () => {
  await button(admin, 'Add a colleague').click();
  await admin.getByLabel('Name').fill(NAME);
  await button(admin, 'Create link').click();
  const link = await admin.locator('.new-secret code').innerText();
  await admin.getByText('unused link').waitFor();
  const preview = await browser.newPage({ ignoreHTTPSErrors: true });
  await preview.goto(link);
  await preview.close();
  ben = await logIn(link);
  await (await systemMenu(ben)).locator('.session', { hasText: NAME }).getByText('operator').waitFor();
  const late = await logIn(link.replace(first, second));
  await late.getByText('This link is used').waitFor();
  assert.equal(await late.context().cookies(), []);
  await late.close();
});

test('an operator silences under their own name, and reads the audit log, but no secret', async () => {
  const url = 'http://127.0.0.1:9/';
  assert.ok(
    (
      await ask(admin, 'PUT', 'alerts/receivers/chat', {
        url: `${url}hush`,
        secret: 'hush',
        match: { hosts: ['none'] },
      })
    ).ok(),
  );
  assert.ok((await ask(admin, 'PUT', 'checks/shop', { url, headers: { Authorization: 'hush' } })).ok());
  assert.ok((await ask(ben, 'POST', 'silences', { hosts: ['db-1'], for: '1h', by: 'Anna' })).ok());
  assert.is((await (await ask(admin, 'GET', 'silences')).json()).silences[0].by, NAME);
  assert.ok((await ask(ben, 'POST', 'annotations', { text: 'new disks' })).ok());
  assert.is((await ask(ben, 'GET', 'tokens')).status(), 403);

  await (await systemMenu(ben)).getByRole('link', { name: 'Settings' }).click();
  await ben.getByText('saved the silence').waitFor();
  await ben.getByLabel('Search the audit log').fill('ben silence');
  assert.match(await ben.locator('.audit-log li').innerText(), `(${NAME})`);
  assert.is(await button(ben, 'Tokens').count(), 0);
  for (const path of ['audit', 'checks', 'checks/shop', 'alerts/receivers']) {
    const text = await (await ask(ben, 'GET', path)).text();
    assert.ok(/shop|chat/.test(text) && !text.includes('hush'), text);
  }
  await ben.getByRole('link', { name: 'Checks' }).click();
  await ben.locator('[data-check=shop]').waitFor();
  assert.is(await button(ben, 'Add check').count(), 0);
  await ben.getByRole('link', { name: 'Explore', exact: true }).click();
  await ben.getByRole('link', { name: 'Dashboards' }).click();
  await button(ben, 'Import files').waitFor();
});

test('an admin sees the last use of a login; logging out ends it, also for a stream at another dashboard', async () => {
  await admin.locator('.settings-list li', { hasText: /Ben.*Last used\d{4}-/ }).waitFor();
  assert.match(await tokens('list'), /operator +Ben.*( +\d{4}-\S+ \S+){3} +link/);
  const [cookie] = await ben.context().cookies();
  const { closed } = await openStream(cookie?.value ?? '');
  await systemMenu(ben);
  await button(ben, 'Log out').click();
  assert.is(await closed, '1008,the token was revoked');
  await ben.close();
});

test('a viewer is offered no change, and is sent to the login page when an admin revokes the token', async () => {
  await button(admin, 'Tokens').click();
  await button(admin, 'New token').click();
  await admin.getByLabel('Name').fill('wall');
  await button(admin, 'Create token').click();
  const wall = await logIn(`${second}/dashboards`, await admin.locator('.new-secret code').innerText());
  await systemMenu(wall);
  await button(wall, 'Log out').waitFor();
  await wall.getByText('No dashboard is saved yet').waitFor();
  assert.is(
    await button(wall, 'Import files')
      .or(wall.getByRole('link', { name: 'Settings' }))
      .count(),
    0,
  );
  await button(admin, 'Revoke wall').click();
  await button(wall, 'Log in').waitFor();
  await wall.close();
});

test('a stream ends when its token expires', async () => {
  const { token } = await (await ask(admin, 'POST', 'tokens', { role: 'operator', expires: '5s' })).json();
  assert.match(await (await openStream(token)).closed, /^1008,the token \w+ expired/);
});

test.run();
