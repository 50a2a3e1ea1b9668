// level: slow
// watchdog: 180s
// needs: chromium nginx
/// <reference lib="dom" />
// A dashboard with a login, under /vedette, behind nginx with the block of docs/proxy.md, and with the mistakes that people make in it.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { firstValueFrom } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { build, type Rolldown } from 'vite';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import type * as BrowserClient from '../../src/client/browser.ts';
import { type ApiError, connect, type Json } from '../../src/client/node.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, systemMenu, watchProblems } from '../support/browser.ts';
import { type Changes, documentedServer, startNginx } from '../support/nginx.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette, type VedetteProcess } from '../support/vedette-process.ts';

const PROXIES = {
  documented: [],
  stripping: [['127.0.0.1:8080;', '127.0.0.1:8080/;']],
  withoutUpgrade: [['proxy_set_header Upgrade $http_upgrade;', '']],
  withoutPort: [['Host $http_host', 'Host $host']],
  atOtherPath: [
    ['location /vedette/', 'location /other/'],
    ['127.0.0.1:8080;', '127.0.0.1:8080/;'],
  ],
} as const satisfies Record<string, Changes>;
type Proxy = keyof typeof PROXIES;

const data = tempDirectory('proxy');
const certs = join(data, 'certs');
const processes: VedetteProcess[] = [];
let base = 0;
let token = '';
let ca = '';
let nginx: { stop(): void } | undefined;
let browser: Browser;
let context: BrowserContext;

const portOf = (proxy: Proxy) => base + 4 + Object.keys(PROXIES).indexOf(proxy);
const urlOf = (proxy: Proxy) => `https://localhost:${portOf(proxy)}/vedette`;
const cornerSays = (page: Page, text: RegExp) => page.locator('.corner summary', { hasText: text }).waitFor();
const failureOf = (promise: Promise<unknown>) =>
  promise.then(
    () => assert.unreachable() as never,
    (error: ApiError) => error,
  );

async function run(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.is(await closed, 0, output());
  return output();
}

/** Adds the client to a page, as the global `vedette`. */
async function addClient(page: Page): Promise<void> {
  const lib = { entry: 'src/client/browser.ts', name: 'vedette', formats: ['iife' as const] };
  const built = await build({ configFile: false, logLevel: 'warn', build: { write: false, lib } });
  await page.addScriptTag({ content: (built as Rolldown.RolldownOutput[])[0]?.output[0].code ?? '' });
}

test.before(async () => {
  browser = await launchBrowser();
  context = await browser.newContext({ ignoreHTTPSErrors: true });
  base = await freePortBase(10);
  const [grpc = '', http = '', dashboard = ''] = [1, 2, 3].map((at) => `127.0.0.1:${base + at}`);
  await run('certs', 'init', '--dir', certs, '--hosts', 'example.com');
  ca = readFileSync(join(certs, 'ca.crt'), 'utf8');
  const own = ['--id', 'b1', '--grpc', grpc, '--http', http, '--peers', `b1=${grpc}`, '--shards', '2'];
  const cluster = ['--brokers', grpc, '--certs', certs];
  const allowed = ['--allow-origin', `http://localhost:${base + 9}`, '--allow-origin', 'https://shop.example'];
  processes.push(
    startVedette('broker', ...own, '--data', join(data, 'b1'), '--certs', certs),
    startVedette(
      'dashboard',
      ...cluster,
      '--listen',
      dashboard,
      '--base-path',
      '/vedette/',
      '--quic',
      'off',
      ...allowed,
    ),
  );
  await until('the broker is ready', () => processes[0]?.output().includes('b1 ready') === true, 60_000);
  ({ token } = JSON.parse(await run('tokens', 'create', '--role', 'admin', '--json', ...cluster)) as { token: string });
  processes.push(startVedette('agent', ...cluster, '--token', token, '--host-id', 'web-1', '--data', join(data, 'a')));
  const servers = Object.entries(PROXIES).map(([name, changes]) =>
    documentedServer([
      ...changes,
      ['listen 443', `listen 127.0.0.1:${portOf(name as Proxy)}`],
      ['127.0.0.1:8080', dashboard],
      ['/etc/ssl/example.com.crt', join(certs, 'dashboard.crt')],
      ['/etc/ssl/example.com.key', join(certs, 'dashboard.key')],
      ['/etc/ssl/vedette-ca.crt', join(certs, 'ca.crt')],
    ]),
  );
  nginx = await startNginx(servers, portOf('atOtherPath'));
  const client = connect(urlOf('documented'), { token, ca });
  const isOnline = async () => (await client.hosts()).hosts.some(({ hostId }) => hostId === 'web-1');
  await until('the host has reported', () => isOnline().catch(() => false), 60_000);
});

test.after(async () => {
  await browser.close();
  nginx?.stop();
  for (const { child } of processes) child.kill('SIGKILL');
});

test('a link leads through the login to its page, all pages are live, and nothing leaves the path', async () => {
  const url = urlOf('documented');
  const page = await context.newPage();
  const problems = watchProblems(page);
  const requested: string[] = [];
  page.on('request', (request) => requested.push(request.url()));
  await page.goto(`${url}/hosts/web-1?window=300`);
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.locator('.charts canvas').first().waitFor();
  assert.match(page.url(), `${url}/hosts/web-1?window=300`);
  await page.locator('.corner[data-transport="websocket"]:not([data-last-row="0"])').waitFor();
  assert.equal(
    (await context.cookies()).map(({ path, secure }) => ({ path, secure })),
    [{ path: '/vedette', secure: true }],
  );

  // The inspector's script and styles are loaded on demand.
  await (await systemMenu(page)).getByRole('link', { name: 'Inspector' }).click();
  await page.locator('.inspector').waitFor();
  await page.goBack();
  await page.locator('.brand').click();
  await page.locator('[data-host="web-1"]').waitFor();
  const links = await page.locator('a[href]').evaluateAll((all) => all.map((a) => (a as HTMLAnchorElement).href));
  assert.equal(
    [...requested, ...links].filter((address) => !address.startsWith(`${url}/`)),
    [],
  );
  assert.equal(problems, []);
  await page.close();
});

test('a proxy may remove the path, and a new receiver links to the dashboard under it', async () => {
  const url = urlOf('stripping');
  const page = await context.newPage();
  await page.goto(url);
  await cornerSays(page, /live/);
  await page.getByRole('link', { name: /^Alerts/ }).click();
  await page.getByRole('link', { name: 'Receivers' }).click();
  await page.getByLabel('Name of the receiver').fill('ops');
  await page.getByPlaceholder('Webhook URL').fill(`http://127.0.0.1:${base}/hook`);
  const [saved] = await Promise.all([
    page.waitForResponse((response) => response.request().method() === 'PUT'),
    page.getByPlaceholder('Webhook URL').press('Enter'),
  ]);
  assert.is(((await saved.json()) as Json<'Receiver'>).dashboard, url);
  await page.close();
});

test('without WebSockets, the page pulls its rows, and says so', async () => {
  const page = await context.newPage();
  await page.goto(`${urlOf('withoutUpgrade')}/hosts/web-1`);
  await cornerSays(page, /live · pulls every 2 s/);
  const newest = async () => Number(await page.locator('.charts').getAttribute('data-newest'));
  const before = await newest();
  await until('newer rows arrive', async () => (await newest()) > before);
  await page.locator('.corner summary').click();
  await page.locator('.corner dl', { hasText: 'a proxy must pass on the headers Upgrade and Connection' }).waitFor();
  await page.close();
});

test('the page says why its connection is refused, and why its script is missing', async () => {
  const page = await context.newPage();
  await page.goto(urlOf('withoutPort'));
  await cornerSays(page, /connection refused/);
  assert.match(await page.locator('.notice').innerText(), /does not match Host.*proxy_set_header Host \$http_host/);
  await page.goto(`${urlOf('withoutPort')}/login`);
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('alert').getByText('proxy_set_header Host $http_host').waitFor();
  await page.setExtraHTTPHeaders({ Authorization: `Bearer ${token}` });
  await page.goto(urlOf('atOtherPath').replace('/vedette', '/other/'));
  await page.getByText(/start the dashboard with that path in --base-path/).waitFor();
  await page.close();
});

test('after logging out, a page of the same site still reads with the client and a token', async () => {
  const url = urlOf('documented');
  const page = await context.newPage();
  await page.goto(url);
  await (await systemMenu(page)).getByRole('button', { name: 'Log out' }).click();
  await page.waitForURL(`${url}/login`);
  assert.equal(await context.cookies(), []);

  await addClient(page);
  const seen = await page.evaluate(
    async ([address = '', secret]) => {
      const { connect } = (globalThis as unknown as { vedette: typeof BrowserClient }).vedette;
      const client = connect(address, { token: secret, transport: 'websocket' });
      const updates = client.subscribe({ hosts: ['web-1'], backfillMs: 60_000 });
      const update = await new Promise<BrowserClient.Update>((resolve) => updates.subscribe(resolve));
      return [update.rows[0]?.hostId, (await client.rows('web-1')).hostId];
    },
    [url, token],
  );
  assert.equal(seen, ['web-1', 'web-1']);
  await page.close();
});

test('a page of an allowed origin reads with a token, and other pages learn what is in their way', async () => {
  // It serves an empty page, and plays a proxy whose dashboard is down.
  const shop = createServer(({ url }, response) =>
    response.writeHead(url === '/' ? 200 : 502, { 'Content-Type': 'text/html' }).end(),
  );
  await once(shop.listen(base + 9, '127.0.0.1'), 'listening');
  const page = await context.newPage();
  async function outcomesAt(origin: string, ...tries: [address: string, token?: string][]): Promise<string[]> {
    await page.goto(origin);
    await addClient(page);
    return page.evaluate((all) => {
      const { connect } = (globalThis as unknown as { vedette: typeof BrowserClient }).vedette;
      const outcomes = all.map(async ([address, secret]) => {
        const client = connect(address, { token: secret, transport: 'websocket' });
        await client.promql('1');
        await new Promise((next, error) => client.watchAlerts().subscribe({ next, error }));
        return 'works';
      });
      return Promise.all(
        outcomes.map((outcome) => outcome.catch((error: ApiError) => `${error.code}: ${error.message}`)),
      );
    }, tries);
  }
  const url = urlOf('documented');
  const allowed = `http://localhost:${base + 9}`;
  const other = `http://127.0.0.1:${base + 9}`;
  const [right, missing, wrong, proxy, down] = await outcomesAt(
    allowed,
    [url, token],
    [url],
    [url, `${token}x`],
    [other],
    [`http://127.0.0.1:${base + 10}`],
  );
  const [refused] = await outcomesAt(other, [url, token]);
  await page.close();
  shop.close();
  assert.is(right, 'works');
  assert.is(missing, 'UNAUTHENTICATED: a token is needed; pass it as the option token');
  assert.is(wrong, 'UNAUTHENTICATED: the token is wrong, or was revoked');
  assert.match(proxy ?? '', /^UNREACHABLE: .* is answered by a proxy/);
  assert.match(down ?? '', /^UNREACHABLE: .* does not answer$/);
  assert.match(refused ?? '', new RegExp(`^PERMISSION_DENIED: .* --allow-origin ${other}$`));
});

test('a program reads with a token and a private authority, and is told which of them is missing', async () => {
  const url = urlOf('documented');
  const client = connect(url, { token: `${token}\n`, ca, transport: 'websocket' });
  assert.equal((await client.request('GET /api/v1/openapi.json'))['servers'], [{ url: '/vedette' }]);
  const { rows } = await firstValueFrom(client.subscribe({ hosts: ['web-1'], backfillMs: 60_000 }));
  assert.is(rows[0]?.hostId, 'web-1');
  assert.match((await failureOf(firstValueFrom(connect(url, { token }).subscribe()))).message, 'the option ca');
  assert.is((await failureOf(firstValueFrom(connect(url, { ca }).subscribe()))).code, 'UNAUTHENTICATED');
  assert.match((await failureOf(connect(url, { ca }).hosts())).message, 'the option token');
  assert.match((await failureOf(connect(`http://127.0.0.1:${base + 3}`).hosts())).message, 'try https://');
  assert.match((await failureOf(connect(url.replace('https', 'http')).hosts())).message, 'try https://');
});

test('a revoked token loses the stream of alerts, which an admin goes on getting', async () => {
  const url = urlOf('documented');
  const admin = connect(url, { token, ca });
  const kept = admin.watchAlerts().subscribe();
  const viewer = await admin.request('POST /api/v1/tokens', { body: { role: 'viewer' } });
  const seen = new Map<string, string>();
  for (const transport of ['websocket', 'pull'] as const)
    connect(url, { token: viewer.token, ca, transport })
      .watchAlerts()
      .subscribe({
        next: () => seen.set(transport, 'alerts'),
        error: ({ code }: ApiError) => seen.set(transport, code),
      });
  const bothHave = (what: string) => until(`both have ${what}`, () => [...seen.values()].join() === `${what},${what}`);
  await bothHave('alerts');
  await admin.request('DELETE /api/v1/tokens/{id}', { params: { id: viewer.id } });
  await bothHave('UNAUTHENTICATED');
  assert.not(kept.closed);
  admin.close();
});

test('an admin publishes a status page with a note, and its own proxy exposes nothing else', async () => {
  await connect(urlOf('documented'), { token, ca }).request('PUT /api/v1/checks/{name}', {
    params: { name: 'backup' },
    body: { heartbeat: '1h' },
  });
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  await page.goto(`${urlOf('documented')}/checks`);
  await page.getByLabel('Token').fill(token);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  await press('Log in');
  await press('New status page');
  for (const [label, text] of Object.entries({ Title: 'Acme', 'Name, as in': 'acme' }))
    await page.getByRole('dialog').getByLabel(label).fill(text);
  await page.getByRole('checkbox', { name: 'backup' }).check();
  await page.getByLabel('Public name of backup').fill('Export');
  await expectAccessible(page);
  await press('Publish');
  await press('Add note');
  await page.getByLabel('Text for everybody').fill('<b>Slow</b>');
  await press('Publish');
  await press('End');
  await page.close();

  const port = base + 9;
  const changes: Changes = [
    ['listen 443', `listen 127.0.0.1:${port}`],
    ['127.0.0.1:8080', `127.0.0.1:${base + 3}`],
    ['/etc/ssl/example.com.crt', join(certs, 'dashboard.crt')],
    ['/etc/ssl/example.com.key', join(certs, 'dashboard.key')],
    ['/etc/ssl/vedette-ca.crt', join(certs, 'ca.crt')],
  ];
  const own = await startNginx([documentedServer(changes, 'docs/status-page.md')], port);
  const visitor = await browser.newPage({ ignoreHTTPSErrors: true, javaScriptEnabled: false });
  for (const url of [`https://localhost:${port}/`, `${urlOf('documented')}/status/acme/`]) {
    await visitor.goto(url);
    assert.match(await visitor.innerText('main'), '<b>Slow</b>');
    await visitor.getByRole('link', { name: 'JSON' }).click();
    await visitor.getByText('"title":"Acme"').waitFor();
  }
  assert.match((await (await visitor.goto(`https://localhost:${port}/`))?.text()) ?? '', / UTC<\/time>/);
  const abroad = await browser.newPage({ ignoreHTTPSErrors: true, timezoneId: 'Asia/Tokyo' });
  await abroad.clock.install();
  await abroad.goto(`https://localhost:${port}/`);
  await expectAccessible(abroad);
  const updated = abroad.locator('header time');
  const inTokyo = new Date(Date.parse((await updated.getAttribute('datetime')) ?? '') + 9 * 3_600_000);
  assert.match(await updated.innerText(), `${inTokyo.toISOString().slice(11, 16)} GMT+9`);
  await abroad.getByRole('link', { name: 'JSON' }).focus();
  await connect(urlOf('documented'), { token, ca }).request('POST /api/v1/status-pages/{name}/notes', {
    params: { name: 'acme' },
    body: { text: 'A second note' },
  });
  await abroad.clock.fastForward(60_000);
  await abroad.getByText('A second note').waitFor();
  assert.is(await abroad.locator(':focus').innerText(), 'JSON');
  for (const path of [
    '/healthz',
    '/status/../healthz',
    '/status/..\\healthz',
    '/status/%2e%2e/login',
    '/status/other',
  ]) {
    const status = new Promise((resolve) =>
      get({ host: 'localhost', port, path, ca }, (answer) => resolve(answer.resume().statusCode)),
    );
    assert.is(await status, 404, path);
  }
  own.stop();
  await abroad.context().setOffline(true);
  await abroad.clock.fastForward(60_000);
  await abroad.getByText('This page is out of date').waitFor();
});

test.run();
