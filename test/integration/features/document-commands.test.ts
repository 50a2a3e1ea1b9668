// level: slow
// watchdog: 180s
// What all kinds of documents have in common, with two real brokers: exports, their secrets, and a broker that is cut off.
import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const directory = tempDirectory('documents');
const base = await freePortBase(4);
const address = (offset: number): string => `127.0.0.1:${base + offset}`;
const brokers = [1, 2].map((n) =>
  startVedette(
    ...['broker', '--id', `b${n}`, '--grpc', address(n), '--http', address(n + 2), '--data', join(directory, `b${n}`)],
    ...['--peers', `b1=${address(1)},b2=${address(2)}`, '--shards', '1', '--replicas', '2'],
  ),
);

async function run(code: number, ...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args, '--brokers', address(1));
  assert.equal(await closed, code, output());
  return output();
}

async function call(method: string, path: string, body?: object) {
  const sent = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`http://${address(3)}/api/v1/${path}`, { method, ...sent });
  return { status: response.status, ...((await response.json()) as object) } as Record<string, unknown>;
}

function write(name: string, content: string): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

/** It has characters that begin an escape sequence, turn the direction of writing, or end a line for YAML 1.1. */
const TEXT = 'a\u009b2J \u001b[1m\n\u202eb\u0085 \u2028 \\u009b\r\tc';
const CHECK = { url: 'https://ops:SECRET@example.com/SECRET-path?SECRET', headers: { Key: 'SECRET' }, insecure: true };
const DOCUMENTS = {
  'alerts/rules/own': { promql: 'up == 0', why: TEXT },
  'recording-rules/own': { promql: 'up', labels: { note: TEXT } },
  'alerts/receivers/mail': { url: 'smtp://ops:SECRET@127.0.0.1:1/?from=a@b&to=c@d', match: { hosts: ['none'] } },
  'alerts/receivers/pager': {
    kind: 'pagerduty',
    url: 'http://127.0.0.1:1/',
    secret: 'SECRET',
    proxy: 'http://a:SECRET@127.0.0.1:1',
  },
  'alerts/inhibitions/own': { source: ['alertname="own"'], target: ['severity=~"warning|info"'], equal: ['site'] },
  'checks/shop': { ...CHECK, expect: { text: TEXT } },
  'checks/job': { heartbeat: '25h' },
  'checks/nightly': { cron: '*/5 3 * * *', zone: 'Europe/Berlin', paused: true },
  'status-pages/own': { title: 'Acme', checks: { 'Web shop': 'shop', Export: 'job' } },
  'dashboards/own': { description: TEXT, panels: [{ title: TEXT, query: 'up' }] },
  'silences/own': { hosts: ['*'], for: '1h' },
};
const COMMANDS = ['alerts', 'checks', 'dashboards', 'status-pages'];
const fileOf = (command: string): string => join(directory, `${command}.yml`);

test.before(async () => {
  const takesChanges = async () => (await call('PUT', 'checks/job', { heartbeat: '1h' }))['status'] === 200;
  await until('the brokers have the new formats', () => takesChanges().catch(() => false), 90_000);
});
test.after(() => void brokers.map(({ child }) => child.kill('SIGKILL')));

test('every kind takes back what GET has answered, and refuses a version that is gone', async () => {
  for (const [path, body] of Object.entries(DOCUMENTS)) {
    assert.equal((await call('PUT', path, body))['status'], 200, path);
    const { status: _, rule, ...read } = await call('GET', path);
    const again = rule === undefined ? read : { ...rule, version: read['version'] };
    assert.equal((await call('PUT', path, again))['status'], 200, path);
    assert.equal((await call('PUT', path, { ...again, version: 1 }))['status'], 409, path);
  }
  assert.doesNotMatch(JSON.stringify(await call('GET', 'audit')), /SECRET/);
});

test('an export has no secret and no control character, and means the same documents', async () => {
  for (const command of COMMANDS) {
    const exported = await run(0, command, 'export');
    assert.doesNotMatch(exported, /SECRET|[^\n -~…]/);
    await run(0, command, 'check', write(`${command}.yml`, exported));
    assert.match(await run(0, command, 'apply', fileOf(command)), /^(\w+ is stored already\n)+$/);
  }
});

test('a changed export keeps the stored secrets', async () => {
  const changed = (await run(0, 'checks', 'export', 'shop')).replace('every: 30s', 'every: 1m');
  assert.equal(await run(0, 'checks', 'apply', write('changed.yml', changed)), 'shop is stored\n');
  const whole = { checks: { shop: { ...DOCUMENTS['checks/shop'], every: '1m' } } };
  assert.equal(await run(0, 'checks', 'apply', write('whole.json', JSON.stringify(whole))), 'shop is stored already\n');
  assert.equal((await call('GET', 'alerts/receivers/pager'))['secret'], '…');
  // Without its key, a receiver of PagerDuty would be refused.
  const pager = write('pager.yml', 'receivers: { pager: { kind: pagerduty, url: "http://127.0.0.1:1/…", after: 5m } }');
  assert.match(await run(0, 'alerts', 'apply', pager), /^pager is stored\n/);
});

test('a hidden secret is refused if none is stored, or if it would go to another server', async () => {
  for (const [path, body, field] of [
    ['alerts/receivers/new', { url: 'https://hooks.slack.com/…' }, 'url'],
    ['alerts/receivers/new', { url: 'https://example.com/a', proxy: 'http://proxy/…' }, 'proxy'],
    ['alerts/receivers/new', { url: 'https://example.com/a', secret: '…' }, 'secret'],
    ['alerts/receivers/pager', { url: 'https://example.com/…' }, 'url'],
    ['alerts/receivers/pager', { url: 'https://example.com/a', secret: '…' }, 'secret'],
    ['alerts/receivers/mail', { url: 'smtp://127.0.0.1:1/…?from=a@b&to=new@d' }, 'url'],
    ['alerts/receivers/new', { url: 'https://example.com/a', ca: '…' }, 'ca'],
    ['alerts/receivers/pager', { url: 'http://127.0.0.1:1/...' }, 'url'],
    ['checks/shop', { url: 'https://example.com/ΓÇª/health' }, 'url'],
    ['checks/shop', { url: 'https://example.com/', headers: { Key: '...' } }, 'headers'],
    ['checks/new', { url: 'https://example.com/…' }, 'url'],
    ['checks/shop', { url: 'https://example.org', headers: { Key: '…' } }, 'headers'],
  ] as const) {
    const { status, error } = await call('PUT', path, body);
    assert.deepEqual([status, (error as { field?: string } | undefined)?.field], [400, field], JSON.stringify(body));
  }
});

test('an apply that stops halfway says what is stored and what is not', async () => {
  // Only the brokers know that no secret is stored for the second one.
  const urls = { first: 'http://127.0.0.1:1/', second: 'http://127.0.0.1:1/…', third: 'http://127.0.0.1:1/' };
  const three = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { url }]));
  for (const [command, section, more, untried] of [
    ['checks', 'checks', {}, ['third']],
    ['alerts', 'receivers', { rules: { later: { promql: 'up == 2' } } }, ['third', 'later']],
  ] as const) {
    const path = write('halfway.json', JSON.stringify({ [section]: three, ...more }));
    const said = await run(2, command, 'apply', path);
    assert.match(said, /first is stored\n/);
    assert.match(
      said,
      new RegExp(`stored 1 of ${2 + untried.length} .*\n.*not stored: second\n.*not tried: ${untried.join(', ')}\n`),
    );
    const json = JSON.parse(/^\{.*/m.exec(await run(2, command, 'apply', path, '--json'))?.[0] ?? '') as Record<
      string,
      { name: string; outcome: string }[]
    >;
    assert.deepEqual(
      [...(json[section] ?? []), ...(json['unfinished'] ?? [])].map(
        ({ name, outcome }) => `${name} ${outcome.replace(' already', '')}`,
      ),
      ['first stored', 'second not stored', ...untried.map((name) => `${name} not tried`)],
    );
  }
});

test('a broker that is cut off says so in each answer, and no command trusts it', async () => {
  brokers[1]?.child.kill('SIGKILL');
  await brokers[1]?.closed;
  const lists = [...Object.keys(DOCUMENTS).map((path) => path.replace(/\/\w+$/, '')), 'tokens', 'annotations'];
  for (const path of new Set([...lists, ...Object.keys(DOCUMENTS)]))
    assert.equal((await call('GET', path))['complete'], false, path);
  assert.equal((await call('GET', 'alerts/rules/missing'))['status'], 503);

  const refused = async (command: string) => {
    assert.match(await run(1, command, 'export'), /nothing is exported/);
    const said = await run(1, command, 'apply', fileOf(command));
    assert.doesNotMatch(said, /already/);
    assert.match(said, /apply has stored 0 of \d+ /);
  };
  await Promise.all(COMMANDS.map(refused));
  assert.match(await run(1, 'alerts', 'rules'), /nothing is exported/);
  assert.match(await run(0, 'alerts', 'silences'), /warning: this broker could not confirm/);
});

test.run();
