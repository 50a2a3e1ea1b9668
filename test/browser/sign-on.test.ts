// level: slow
// watchdog: 360s
// needs: chromium nginx
// People log in at oidc-provider, and by the headers of nginx. There are three brokers, and two dashboards under /vedette.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { connect, type Json } from '../../src/client/node.ts';
import { launchBrowser, systemMenu } from '../support/browser.ts';
import { documentedServer, startNginx } from '../support/nginx.ts';
import { CLIENT, startRealProvider } from '../support/openid-providers.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette, type VedetteProcess } from '../support/vedette-process.ts';

const data = tempDirectory('sign-on');
const certs = join(data, 'certs');
const base = await freePortBase(10);
const at = (offset: number) => `127.0.0.1:${base + offset}`;
// The provider is at 127.0.0.1, which is another site than localhost.
const [direct = '', second = '', url = '', guarded = ''] = [7, 8, 9, 10].map(
  (offset) => `https://localhost:${base + offset}/vedette`,
);
const cluster = ['--brokers', [1, 2, 3].map(at).join(), '--certs', certs];
const provider = await startRealProvider([`${url}/login/done`], { anna: ['all', 'ops'], ben: ['sales'] });
const processes = new Map<string, VedetteProcess>();
let token = '';
let admin: ReturnType<typeof connect>;
let nginx: { stop(): void } | undefined;
let browser: Browser;

async function run(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.is(await closed, 0, output());
  return output();
}

const newPage = async (options: BrowserContextOptions = {}) =>
  (await browser.newContext({ ignoreHTTPSErrors: true, ...options })).newPage();
const says = (page: Page, text: string) => page.getByRole('alert').filter({ hasText: text }).waitFor();
const logs = (name: string, text: string) =>
  until(`${name} logs ${text}`, () => processes.get(name)?.output().includes(text) === true, 60_000);

async function roleOf(page: Page, address = url, headers = {}): Promise<string | number | undefined> {
  const response = await page.request.get(`${address}/api/v1/session`, { headers });
  return response.ok() ? ((await response.json()) as Json<'Session'>).token?.role : response.status();
}

async function enter(page: Page, name: string): Promise<void> {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Name').press('Enter');
  await page.waitForURL(({ href }) => href.startsWith(url), { waitUntil: 'commit' });
}

/** Ends at a small document, because the callers need only the cookie or the refusal. */
async function logIn(name: string): Promise<Page> {
  const page = await newPage();
  await page.goto(`${url}/login/start?next=/vedette/api/v1/session`);
  await enter(page, name);
  return page;
}

async function logInWithToken(page: Page, address: string): Promise<void> {
  await page.goto(`${address}/login`);
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.locator('.session').waitFor({ state: 'attached' });
}

async function clickInChat(page: Page, link: string): Promise<void> {
  await page.goto(`${provider.issuer}/chat?link=${encodeURIComponent(link)}`);
  await page.getByRole('link').click();
}

async function change(fields: Partial<Json<'NewProvider'>>) {
  const body = { ...(await admin.request('GET /api/v1/login/provider')), ...fields };
  return admin.request('PUT /api/v1/login/provider', { body });
}

test.before(async () => {
  await run('certs', 'init', '--dir', certs, '--hosts', 'localhost');
  const common = ['--peers', [1, 2, 3].map((n) => `b${n}=${at(n)}`).join(), '--shards', '1', '--certs', certs];
  for (const n of [1, 2, 3]) {
    const own = ['--id', `b${n}`, '--grpc', at(n), '--http', at(n + 3), '--data', join(data, `b${n}`)];
    processes.set(`b${n}`, startVedette('broker', ...own, ...common));
  }
  const dashboard = ['dashboard', ...cluster, '--base-path', '/vedette', '--quic', 'off'];
  const trust = ['--login-proxy', '127.0.0.2', '--login-groups-header', 'Remote-Groups'];
  processes.set('first', startVedette(...dashboard, '--listen', at(7), ...trust));
  processes.set('second', startVedette(...dashboard, '--listen', at(8)));
  browser = await launchBrowser();
  for (const n of [1, 2, 3]) await logs(`b${n}`, `b${n} ready`);
  ({ token } = JSON.parse(await run('tokens', 'create', '--role', 'admin', '--json', ...cluster)) as { token: string });

  writeFileSync(join(data, 'passwords'), 'jörg:{PLAIN}a\nben:{PLAIN}b\n');
  const documented = /```nginx\n(.*?)```/s.exec(readFileSync('docs/sign-on.md', 'utf8'))?.[1] ?? '';
  const server = (offset: number, more: string) =>
    documentedServer([
      ['listen 443', `listen ${at(offset)}`],
      ['127.0.0.1:8080;', `${at(7)}; ${more}`],
      ['/etc/ssl/example.com.crt', join(certs, 'dashboard.crt')],
      ['/etc/ssl/example.com.key', join(certs, 'dashboard.key')],
      ['/etc/ssl/vedette-ca.crt', join(certs, 'ca.crt')],
    ]);
  const servers = [
    // Every login starts at the first dashboard, and returns to the second.
    server(9, `location /vedette/login/done { proxy_pass https://${at(8)}; }`),
    'map $remote_user $groups { ben sales; default "all, ops"; }',
    server(
      10,
      `${documented.replace('/etc/nginx/vedette.', `${data}/`)} proxy_set_header Remote-Groups $groups; proxy_bind 127.0.0.2;
      location /vedette/api/v1/audit { auth_basic off; proxy_pass https://${at(7)}; }`,
    ),
  ];
  nginx = await startNginx(servers, base + 10);
  for (const address of [second, direct]) {
    admin = connect(address, { token, ca: readFileSync(join(certs, 'ca.crt'), 'utf8') });
    await until('the dashboard knows the token', () => admin.hosts().then(Boolean, () => false), 60_000);
  }
});

test.after.each(async () => void (await Promise.all(browser.contexts().map((context) => context.close()))));
test.after(async () => {
  await browser.close();
  nginx?.stop();
  provider.stop();
  for (const { child } of processes.values()) child.kill('SIGKILL');
});

test('single sign-on is off until a command sets it up, and nothing shows the secret', async () => {
  const page = await newPage();
  await page.goto(`${url}/login/start`);
  await says(page, 'not set up');
  writeFileSync(join(data, 'secret'), `${CLIENT.clientSecret}\r\n`);
  const client = ['--issuer', provider.issuer, '--client-id', 'vedette', '--client-secret-file', join(data, 'secret')];
  const output = await run(
    'sign-on',
    'provider',
    ...client,
    '--group',
    'all=viewer',
    '--group',
    'ops=operator',
    ...cluster,
  );
  assert.match(output, /group +ops=operator/);
  const shown = [output, await run('sign-on', '--json', ...cluster), await run('audit', ...cluster)];
  assert.not.match(shown.join(), /the-secret|warning/);
});

test('the link in a message leads through the provider to its page, and changes name the person', async () => {
  const [page, link] = [await newPage(), `${url}/checks?check=shop&a=b%26c`];
  await clickInChat(page, link);
  await page.getByRole('link', { name: 'single sign-on' }).click();
  await enter(page, 'anna');
  assert.is(page.url(), link);
  assert.is(await roleOf(page), 'operator');
  assert.is((await page.request.get(`${url}/api/v1/login/provider`)).status(), 403);
  await page.request.post(`${url}/api/v1/silences`, { data: { hosts: ['web-1'], for: '1h' } });
  await until(
    'the audit log names her',
    async () => /anna@example.test[^}]*silence/.test(JSON.stringify(await admin.request('GET /api/v1/audit'))),
    30_000,
  );
  const copy = await newPage({ storageState: await page.context().storageState() });
  await (await systemMenu(page)).getByRole('button', { name: 'Log out' }).click();
  await until('a copy of the cookie has ended, too', async () => (await roleOf(copy)) === 401, 30_000);
});

test('the link in a message opens its page for somebody who has logged in with a token', async () => {
  const page = await newPage();
  await logInWithToken(page, url);
  await clickInChat(page, `${url}/checks`);
  await page.waitForURL(`${url}/checks`);
});

test('somebody without a listed group, or who cancels, does not get in', async () => {
  const page = await logIn('ben');
  await says(page, 'none of your groups');
  assert.is(await roleOf(page), 401);
  await logs('second', '"ben@example.test" has no role: roles lists none of the groups sales');
  await says(await logIn(''), 'was cancelled');
});

test('a return address on another site is dropped, and a code counts once, in the browser that has asked for it', async () => {
  const page = await newPage();
  await page.goto(`${url}/login/start?next=${provider.issuer}/vedette/chat`);
  const copy = await newPage({ storageState: await page.context().storageState() });
  const [done] = await Promise.all([page.waitForRequest(/login\/done\?/), enter(page, 'anna')]);
  assert.is(page.url(), `${url}/`);
  await page.goto(done.url());
  await says(page, 'began in another browser');
  await copy.goto(done.url().replace('state=', 'state=x'));
  await says(copy, 'began in another browser');
  await copy.goto(done.url());
  await says(copy, 'cannot be accepted');
  await logs('second', 'invalid_grant');
  assert.is(await roleOf(copy), 401);
});

test('attempts in other tabs do not disturb a login, and their cookies do not pile up', async () => {
  const page = await newPage();
  const start = () => page.request.get(`${url}/login/start?next=/vedette/?${'a'.repeat(1_000)}`, { maxRedirects: 0 });
  for (let count = 0; count < 10; count++) assert.is((await start()).status(), 303);
  await page.goto(`${url}/login/start?next=/vedette/checks`);
  await start();
  await enter(page, 'anna');
  assert.is(page.url(), `${url}/checks`);
});

test('a login expires, and the next page says so', async () => {
  await change({ expires: '3s' });
  const page = await logIn('anna').finally(() => run('sign-on', 'provider', '--expires', 'default', ...cluster));
  await until('the login has expired', async () => (await roleOf(page)) === 401, 30_000);
  const tab = await page.context().newPage();
  await tab.goto(`${url}/`);
  await says(tab, 'expired');
  assert.is((await admin.request('GET /api/v1/login/provider')).expires, undefined);
});

test('a login ends when the settings take its role away, and outlasts other changes', async () => {
  const roles = { all: 'viewer', ops: 'operator' } as const;
  const anna = await logIn('anna');
  assert.equal((await change({ roles: { ...roles, sales: 'admin' } })).warnings, []);
  const ben = await logIn('ben');
  assert.is(await roleOf(ben), 'admin');
  assert.match((await change({ roles })).warnings.join(), 'ended 1 login');
  await until('his login has ended', async () => (await roleOf(ben)) === 401, 30_000);
  assert.is(await roleOf(anna), 'operator');
  await change({ groupsClaim: 'roles' });
  await change({ groupsClaim: 'groups' });
  await until('her login has ended', async () => (await roleOf(anna)) === 401, 30_000);
});

test('while the provider hangs, logins and tokens keep working, and a new login says why it fails', async () => {
  const [anna, late, other] = [await logIn('anna'), await newPage(), await newPage()];
  provider.hangs = true;
  const [saved, role] = await Promise.all([
    // A broker keeps the provider's addresses for a moment, but not across a change.
    change({}).finally(() => late.goto(`${url}/login/start`)),
    roleOf(anna),
    logInWithToken(other, url),
  ]).finally(() => (provider.hangs = false));
  assert.is(role, 'operator');
  assert.match(saved.warnings.join(), 'the provider does not answer');
  await says(late, 'provider does not answer');
});

test("a proxy's headers count only if the cluster allows it, from a listed address, and up to the highest role", async () => {
  const page = await newPage({ httpCredentials: { username: 'jörg', password: 'a' } });
  await page.goto(guarded);
  await says(page, 'not set up');
  assert.match(await run('sign-on', 'proxy', '--group', 'ops=admin', ...cluster), 'ops gets the role operator');
  await page.goto(guarded);
  await page.locator('.corner[data-transport="websocket"]').waitFor();
  assert.is(await roleOf(page, guarded), 'operator');
  const { tokens } = await admin.request('GET /api/v1/tokens');
  assert.is(tokens.filter(({ name }) => name === 'jörg').length, 1);

  const headers = { 'Remote-User': 'anna', 'Remote-Groups': 'ops', 'X-Forwarded-For': '127.0.0.2' };
  for (const address of [direct, second, url]) assert.is(await roleOf(page, address, headers), 401);
  const unchecked = { headers: { Authorization: `Basic ${btoa('anna:wrong')}` } };
  assert.is((await (await newPage()).request.get(`${guarded}/api/v1/audit`, unchecked)).status(), 401, 'an open path');
  const ben = await newPage({ httpCredentials: { username: 'ben', password: 'b' }, extraHTTPHeaders: headers });
  await ben.goto(guarded);
  await says(ben, 'none of your groups');
  await logInWithToken(ben, guarded);
  assert.is(await roleOf(ben, guarded), 'admin');

  await run('sign-on', 'proxy', '--max-role', 'viewer', ...cluster);
  await until('the lower role applies', async () => (await roleOf(page, guarded)) === 'viewer');
  // A page whose request has ended with the former login is sent here.
  const tab = await page.context().newPage();
  await tab.goto(`${guarded}/login?next=/vedette/checks#wrong`, { waitUntil: 'commit' });
  await tab.waitForURL(`${guarded}/checks`);
  await run('sign-on', 'delete', 'proxy', ...cluster);
  await until('the login has ended', async () => (await roleOf(page, guarded)) === 401);
});

test('on the page Settings, an admin changes roles without the secret, but not the issuer, and turns sign-on off and on', async () => {
  // Closing only the page has no timeout, and can hang while it navigates.
  await (await logIn('anna')).context().close();
  const page = await newPage();
  await logInWithToken(page, url);
  await page.goto(`${url}/settings?tab=provider`);
  const card = page.getByRole('region', { name: 'OpenID Connect' });
  async function save(fields: Record<string, string>): Promise<void> {
    for (const [label, text] of Object.entries(fields)) await page.getByLabel(label).fill(text);
    await page.getByRole('button', { name: 'Save' }).click();
  }
  await card.getByRole('button', { name: 'Edit' }).click();
  await save({ Issuer: `${provider.issuer}/other` });
  await says(page, 'The client secret is missing');
  await save({ Issuer: provider.issuer, Roles: 'sales = viewer\n\ncn=a,dc=b = admin' });
  await says(page, 'whose role may have changed');
  await page.getByRole('button', { name: 'Close' }).click();
  await card.getByText('cn=a,dc=b → admin').waitFor();
  const ben = await logIn('ben');
  assert.is(await roleOf(ben), 'viewer');

  page.once('dialog', (question) => void question.accept());
  await card.getByRole('button', { name: 'Turn off' }).click();
  await until('his login has ended', async () => (await roleOf(ben)) === 401);
  await card.getByRole('button', { name: 'Set up' }).click();
  await save({
    Issuer: provider.issuer,
    'Client ID': 'vedette',
    'Client secret': CLIENT.clientSecret,
    Roles: 'ops=operator',
  });
  await card.getByText('ops → operator').waitFor();
});

test('a login outlasts a leader that freezes while the person is at the provider', async () => {
  const page = await newPage();
  // Dashboards ask the first broker first.
  await admin.request('POST /api/v1/cluster/transfer', { body: { group: 'control', to: 'b1' } });
  await page.goto(`${url}/login/start`);
  processes.get('b1')?.child.kill('SIGSTOP');
  try {
    await enter(page, 'anna');
    assert.is(page.url(), `${url}/`);
    assert.is(await roleOf(page), 'operator');
  } finally {
    processes.get('b1')?.child.kill('SIGKILL');
  }
});

test.run();
