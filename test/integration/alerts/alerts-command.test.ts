// level: slow
// watchdog: 300s
// Mistakes in rules and receivers, as users see them over HTTP and with `vedette alerts`; and `vedette checks`.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { linkMark } from '../../../src/core/alerts/messages/link-mark.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { failJob } from '../../support/failed-job.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

interface Answer {
  readonly rule: Readonly<Record<string, unknown>>;
  readonly warnings: readonly string[];
  readonly error?: { readonly field: string; readonly message: string };
}

const test = suite<{ broker: ChildProcess }>('alerts command');
const directory = tempDirectory('alerts');
const base = await freePortBase(2);
const grpc = `127.0.0.1:${base + 1}`;
const http = `127.0.0.1:${base + 2}`;

async function alerts(...args: string[]): Promise<{ code: number | null; output: string }> {
  const { child, output } = startVedette('alerts', ...args);
  await once(child, 'close');
  return { code: child.exitCode, output: output() };
}

async function put(path: string, value: object): Promise<Answer> {
  const headers = { 'Content-Type': 'application/json' };
  const request = { method: 'PUT', headers, body: JSON.stringify(value) };
  return (await (await fetch(`http://${http}/api/v1/alerts/${path}`, request)).json()) as Answer;
}

const WRITES = 'vedette_write_duration_seconds';

test.before(async (context) => {
  const place = ['--grpc', grpc, '--http', http, '--data', join(directory, 'b1')];
  const { child, output } = startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1');
  context.broker = child;
  await until('the broker is ready', () => output().includes('ready'), 60_000);
  // Warnings compare with the names that the broker reports about itself. If it cannot read any names, there is no warning at all.
  await until(
    'the broker knows its own host and metrics',
    async () => {
      const { warnings } = await put('rules/ta', {
        metric: WRITES,
        hosts: ['vedette/b1', 'nobody'],
        threshold: 1,
        off: true,
      });
      return warnings.join() === 'no host matches "nobody"';
    },
    45_000,
  );
});
test.after(({ broker }) => void broker.kill('SIGKILL'));

test('a value of the wrong type is refused', async () => {
  const rule = { metric: 'system.cpu.utilization', threshold: '10 %' };
  const { error } = await put('rules/ta', { ...rule, off: 'true' });
  assert.is(error?.field, 'off');
  assert.is(error?.message, 'off is "true"; it must be true or false, without quotes');
  assert.is((await put('rules/ta', { ...rule, together: 1 })).error?.field, 'together');
  assert.is((await put('rules/ta', { ...rule, labels: { role: ['db'] } })).error?.field, 'labels');
  for (const field of ['for', 'window', 'ahead'])
    assert.is(
      (await put('rules/ta', { ...rule, [field]: 300 })).error?.message,
      `${field} is 300; it must be a duration such as 30s, 2m or 6h`,
    );
  assert.is((await put('rules/ta', { ...rule, off: true })).rule['off'], true);
});

test('hosts that do not exist cause a warning', async () => {
  const rule = { metric: 'system.cpu.utilization', threshold: '60 %', off: true };
  const { warnings } = await put('rules/ta', { ...rule, hosts: ['vedette/b1', 'vedette/b2', 'web-*'] });
  assert.equal(warnings.slice(-2), [
    'no host matches "vedette/b2"; did you mean vedette/b1?',
    'no host matches "web-*"',
  ]);
});

test('labels that do not exist cause a warning, also those of the metric', async () => {
  const about = async (metric: string, labels = {}) =>
    (await put('rules/ta', { metric, labels, hosts: ['vedette/*'], threshold: 1, off: true })).warnings;
  assert.equal(await about(WRITES), []);
  assert.equal(await about(WRITES, { 'vedette.proces': 'broker' }), [
    'no host has the label "vedette.proces"; did you mean vedette.process?',
  ]);
  assert.equal(await about(`${WRITES}{quantil=0.5}`), ['no host has the label "quantil"; did you mean quantile?']);
});

test('a built-in rule can be changed field by field', async () => {
  const { rule } = await put('rules/cpu-high', { off: true, threshold: '50 %' });
  assert.equal(
    [rule['metric'], rule['for'], rule['recover'], rule['off']],
    ['system.cpu.utilization', '15m', 0.45, true],
  );
});

test('a counter without a rate causes a warning, which stays in the list of rules', async () => {
  const { rule, warnings } = await put('rules/ta', { metric: 'vedette_queries_total', threshold: '4 KiB', off: true });
  assert.is(rule['threshold'], 4096);
  assert.match(warnings.join(), 'vedette_queries_total is a counter');
  const listed = (await (await fetch(`http://${http}/api/v1/alerts/rules/ta`)).json()) as Answer;
  assert.equal(listed.warnings, warnings);
});

test('a silence of a host or rule that does not exist causes a warning', async () => {
  const { warnings } = await put('../silences/all', { for: '2h', hosts: ['vedette/b2', 'b1'], rules: ['no-qorum'] });
  assert.equal(warnings, [
    'no host matches "vedette/b2"; did you mean vedette/b1?',
    'no rule matches "no-qorum"; did you mean no-quorum?',
  ]);
});

test('a silence of all hosts needs an explicit *', async () => {
  assert.is((await put('../silences/all', { for: '2h' })).error?.field, 'hosts');
  assert.is((await put('../silences/all', { for: '2h', hosts: ['*'] })).error, undefined);
});

test('an unknown receiver and a threshold in the wrong unit cause warnings', async () => {
  await put('receivers/ops', { url: 'http://127.0.0.1:1/' });
  const about = async (rule: object) =>
    (await put('rules/ta', { off: true, ...rule })).warnings.filter((text) => !text.startsWith('no host'));
  const cpu = { metric: 'system.cpu.utilization' };
  assert.equal(await about({ ...cpu, threshold: '60 %', to: ['ops'] }), []);
  assert.equal(await about({ ...cpu, threshold: 0.6, to: ['opps'] }), [
    'there is no receiver "opps"; did you mean ops?',
  ]);
  assert.equal(await about({ ...cpu, threshold: 60 }), [
    'system.cpu.utilization is a share from 0 to 1, so 60 means 6,000 %; write 60 % or 0.6',
  ]);
  const never = 'system.cpu.utilization is never above 100 %, so this rule never fires';
  for (const threshold of ['100 %', '150 %']) assert.equal(await about({ ...cpu, threshold }), [never]);
  assert.equal(await about({ metric: 'system.memory.usage', when: 'below', threshold: 0 }), [
    'system.memory.usage is never below 0, so this rule never fires',
  ]);
  assert.equal(await about({ metric: 'system.memory.usage', threshold: '90 %' }), [
    'system.memory.usage is in bytes, so 90 % means 0.9 bytes; write a number of bytes, or use system.memory.utilization',
  ]);
});

test('`alerts check` names the lines of such mistakes in a file', async () => {
  const file = join(directory, 'rules.yml');
  const lines = [
    'receivers: { ops: { url: "https://example.com" } }',
    'rules:',
    '  a: { metric: system.cpu.utilization, threshold: 60, to: opps }',
  ];
  writeFileSync(file, lines.join('\n'));
  const { code, output } = await alerts('check', file);
  assert.is(code, 0);
  assert.match(output, `${file}:3: a: system.cpu.utilization is a share from 0 to 1, so 60 means 6,000 %`);
  assert.match(output, `${file}:3: a: this file has no receiver "opps"; did you mean ops? (warning)`);
  writeFileSync(file, [...lines, '  b: { metric: system.cpu.utilization, threshold: 60 %, off: "yes" }'].join('\n'));
  const wrong = await alerts('check', file);
  assert.is(wrong.code, 1);
  assert.match(wrong.output, `${file}:4: b: off is "yes"; it must be true or false`);
});

test('silences are listed and ended, and rules printed and deleted', async () => {
  const run = async (...args: string[]) => (await alerts(...args, '--brokers', grpc)).output;
  assert.match(await run('silences'), /^all .* \* +all/m);
  assert.match(await run('unsilence', 'all'), 'the silence all has ended');
  assert.is(await run('silences'), 'Nothing is silenced.\n');
  assert.equal([...parseRuleFile(await run('rules'), 'rules.yml').rules.keys()], ['cpu-high', 'ta']);
  assert.match(await run('delete', 'ta'), 'ta is deleted');
  assert.match(await run('delete', 'ta'), 'there is no rule "ta"');
  assert.is(await run('delete', 'cpu-high'), 'cpu-high is the built-in rule again\n');
});

test('a change of a built-in rule whose name is misspelled gets the right name', async () => {
  const { error } = await put('rules/cpu-hihg', { for: '30m' });
  assert.match(error?.message ?? '', /^metric is missing.*did you mean cpu-high\?$/);
});

test('a duration among the words of a silence is refused, with the flag that was meant', async () => {
  const { code, output } = await alerts('silence', 'web-4', '2h', '--brokers', grpc);
  assert.is(code, 2);
  assert.match(output, 'did you mean --for 2h?');
});

test('a silence can select by label, and return every week', async () => {
  const flags = ['--label', 'role=db', '--weekly', 'sat,sun 23:00-04:00', '--zone', 'Europe/Berlin'];
  const { output } = await alerts('silence', ...flags, '--brokers', grpc);
  assert.match(output, 'everything with role=db is silenced every sat, sun 23:00-04:00 (Europe/Berlin)\n');
  assert.match(output, 'no host and no active alert has the label role=db');
});

test('--zone counts for every time of a silence that has no offset', async () => {
  const year = new Date().getFullYear() + 1;
  const silence = (...flags: string[]) => alerts('silence', 'db-9', ...flags, '--brokers', grpc);
  const once = await silence('--from', `${year}-01-31T22:00`, '--for', '2h', '--zone', 'Asia/Shanghai', '--json');
  assert.match(once.output, `"from":${Date.UTC(year, 0, 31, 14)}`);
  const times = ['--weekly', 'sat 22:00-23:00', '--zone', 'America/New_York'];
  const { output } = await silence(...times, '--from', `${year}-01-01T12:00Z`, '--until', `${year}-02-06T23:00`);
  assert.match(
    output,
    `from ${year}-01-01 07:00:00 in America/New_York until ${year}-02-06 23:00:00 in America/New_York`,
  );
  assert.match(output, /next: \S+ 22:00:00 in America\/New_York/);
});

test('an alert is acknowledged by its id, and programs still see it as firing', async () => {
  await put('rules/always', { promql: 'vector(1)', to: ['nobody'] });
  const listed = async () =>
    ((await (await fetch(`http://${http}/api/v1/alerts`)).json()) as Json<'AlertList'>).alerts.find(
      ({ rule }) => rule === 'always',
    );
  await until('it fires', async () => (await listed()) !== undefined, 20_000);
  const { output } = await alerts('acknowledge', (await listed())?.id ?? '', '--brokers', grpc);
  assert.match(output, `acknowledged by ${userInfo().username} at`);
  const { state, acknowledged } = (await listed()) ?? {};
  assert.equal([state, acknowledged?.by], ['firing', userInfo().username]);
  assert.match((await alerts('explain', 'always/cluster', '--brokers', grpc)).output, /Not sent: |no receivers/);
  const endOfItsAddress = linkMark((await listed())?.id ?? '');
  assert.match((await alerts('unacknowledge', endOfItsAddress, '--brokers', grpc)).output, 'not acknowledged: ');
  assert.is((await listed())?.acknowledged, null);
  const ended = await alerts('end', (await listed())?.id ?? '', '--brokers', grpc);
  assert.match(ended.output, 'if the problem lasts, the alert begins again and is sent again');
});

test('a failing job is accepted as normal, listed, and taken back', async () => {
  const run = (...args: string[]) => alerts(...args, '--brokers', grpc);
  const alert = await failJob(`http://${http}`, 'batch');
  const what = 'A systemd unit has failed on batch: report.service (exit code 1)';
  assert.match((await run('accept', alert)).output, `accepted as normal: ${what}`);
  const { accepted } = JSON.parse((await run('accepted', '--json')).output) as Json<'AcceptanceList'>;
  assert.equal(
    accepted.map((one) => [one.rule, one.hostId, one.what, one.by]),
    [['unit-failed', 'batch', what, userInfo().username]],
  );
  assert.match((await run('unaccept', accepted[0]?.id ?? '')).output, 'is undone');
  assert.match((await run('accepted')).output, 'Nothing is accepted as normal.');
  assert.match((await run('unaccept', 'unknown')).output, '"vedette alerts accepted" shows the ids');
  const withoutBraces = alert.replace(/[{}]/g, '');
  assert.match((await run('accept', withoutBraces)).output, 'put an id with braces in single quotes');
  const refused = await run('accept', 'always/cluster');
  assert.is(refused.code, 2);
  assert.match(refused.output, /cannot be accepted as normal: .*vedette alerts silence/, refused.output);
  // The alert has ended, so the end of its page's address names it.
  assert.match((await run('accept', linkMark(alert))).output, `accepted as normal: ${what}`);
});

test('a name that fits several alerts accepts none of them', async () => {
  const fail = (unit: string) => failJob(`http://${http}`, 'twins', unit);
  const ids = [await fail('a.service'), await fail('b.service')];
  const refused = await alerts('accept', 'unit-failed/twins', '--brokers', grpc);
  assert.is(refused.code, 2);
  for (const id of ids) assert.match(refused.output, `  '${id}'`);
  assert.not.match((await alerts('accepted', '--brokers', grpc)).output, 'twins');
});

test('a folder of Prometheus is applied, printed as a file that changes nothing, and pruned', async () => {
  const run = async (...args: string[]) => (await alerts(...args, '--brokers', grpc)).output;
  const folder = join(directory, 'prometheus');
  mkdirSync(folder);
  const write = (name: string, ...rules: object[]) =>
    writeFileSync(join(folder, `${name}.yml`), JSON.stringify({ groups: [{ name, rules }] }));
  write('db', { alert: '停止', expr: 'db == 0' }, { record: 'a:b', expr: 'a' }, { record: 'a:b', expr: 'b' });
  write('web', { alert: '停止', expr: 'web == 0', annotations: { summary: '{{ $value }}\n' } });
  assert.match(await run('apply', folder), 'Applied: 2 alert rules, 2 recording rules');
  const printed = join(directory, 'printed.yml');
  writeFileSync(printed, await run('rules'));
  const again = await run('apply', printed);
  assert.is(again.replaceAll(/.* is stored already\n/g, ''), '');
  for (const name of ['a:b', 'a:b-2', '停止', '停止-web']) assert.match(again, `${name} is stored already`);
  write('db', { record: 'a:b', expr: 'a' });
  assert.equal((await run('apply', folder, '--prune')).match(/.* is deleted/g), [
    'a:b-2 is deleted',
    '停止 is deleted',
  ]);
});

test('`alerts notify-test` tries every receiver, and exits with 1 if one fails', async () => {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  await put('receivers/pager', { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` });
  const { code, output } = await alerts('notify-test', '--brokers', grpc);
  server.close();
  assert.is(code, 1);
  assert.match(output, /^failed: ops \(http:\/\/127\.0\.0\.1:1\/…\) did not accept the message: .*\n/);
  assert.match(output, /\nsent a test message to pager\n$/);
});

test('the error for an e-mail address shows the URL to use instead', async () => {
  const { error } = await put('receivers/mail', { url: 'ops@example.com' });
  assert.match(error?.message ?? '', 'smtp://USER:PASSWORD@HOST:587/?from=vedette@example.com&to=ops@example.com');
});

async function checks(...args: string[]): Promise<{ code: number | null; output: string }> {
  const { closed, output } = startVedette('checks', ...args, '--brokers', grpc);
  return { code: await closed, output: output() };
}

test('a failing rule is named, and a silence says what it matches, or why it matches nothing', async () => {
  const run = (...args: string[]) => alerts(...args, '--brokers', grpc);
  const twice = 'label_replace(vector(1), "a", "1", "", "") or vector(1)';
  await put('rules/broken', { promql: `vector(1) / on () (${twice})` });
  await put('rules/hostile', { promql: 'vector(1)', message: 'a\x1b[31m\x9b\u202eb' });
  const isListed = (output: string) => output.includes('the rule broken fails: ') && output.includes('hostile/');
  await until('both rules have run', async () => isListed((await run('list')).output), 30_000);
  const { output } = await run('silence', '--matcher', '{alertname=~"host.*"}', '--matcher', 'a!=b', '--for', '1h30m');
  assert.match(output, /it matches 1 of \d+ active alerts?:\n {2}a\\u001b\[31m\\u009b\\u202eb\n/);
  const file = join(directory, 'team.yml');
  writeFileSync(
    file,
    'receivers: { team: { url: "http://127.0.0.1:1/", after: 1h, match: { matchers: [alertname=hostile] } } }',
  );
  assert.match((await run('apply', file)).output, /team matches 1 of \d+ active alert/);
  const weekly = await run('silence', '--label', 'instance=~web-.*', '--weekly', 'mon-fri 02:00-03:00');
  assert.match(weekly.output, /every mon, tue, wed, thu, fri 02:00-03:00.*it looks like a regular expression/s);
  assert.match((await run('silence', '--label', 'a=1', '--label', 'a=2')).output, 'has a twice');
  assert.match((await checks('add', '127.0.0.1:3', '--from', 'a=1', '--from', 'a=2')).output, 'has a twice');
  const printed = (await run('rules')).output;
  assert.match(printed, 'the rule broken fails: ');
  assert.not.match(printed, /[^\P{Cc}\n]|\u202e/u);
  assert.match((await checks('add', 'far', '127.0.0.1:3', '--from', 'zone=eu|us')).output, 'values are names or globs');
  await Promise.all([run('delete', 'broken'), run('delete', 'hostile'), checks('delete', 'far')]);
});

test('`checks` adds, applies, lists and deletes checks, and prints no secret', async () => {
  const headers = ['--header', 'Accept: a, b', '--header', 'X-Key: secret'];
  const more = ['--method', 'put', '--body', 'a=secret,b', '--absent', 'error'];
  const added = await checks('add', 'ops:secret@127.0.0.1:1/', '--status', '2xx,401', ...headers, ...more, '--json');
  const check = JSON.parse(added.output) as Json<'Check'>;
  assert.equal(
    [check.name, check.url, check.expect, check.headers],
    [
      '127.0.0.1-1',
      'http://…@127.0.0.1:1/',
      { status: ['200-299', 401], absent: 'error' },
      { Accept: '…', 'X-Key': '…' },
    ],
  );
  assert.equal([check.method, check.body], ['PUT', '…']);
  const file = join(directory, 'checks.yml');
  writeFileSync(file, 'checks:\n  backup: { heartbeat: 25h }\n  db: tcp://127.0.0.1:1\n');
  const advice = (await checks('add', 'backup', '--heartbeat', '25h')).output;
  assert.match(advice, `${(await checks('url', 'backup')).output.trim()}/$?`);
  assert.is((await checks('pause', check.name)).output, '127.0.0.1-1 is paused\n');
  assert.is(check.title, 'Web site on 127.0.0.1:1');
  assert.is((await checks('title', check.name, 'Echo')).output, '127.0.0.1-1 has the title "Echo"\n');
  assert.match((await checks('history', 'backup')).output, 'Nothing is recorded yet');
  assert.is((await checks('apply', file)).output, 'backup is stored already\ndb is stored\n');
  assert.is((await checks('add', 'db', '127.0.0.1:2')).code, 1);
  assert.is((await checks('delete', 'db')).output, 'db is deleted\n');
  const { output } = await checks();
  assert.match(
    output,
    /\nunknown +127.0.0.1-1 +Echo +http:\/\/…@127.*\nunknown +backup +– +scheduled job, due every 25h.*first call.*\n$/,
  );
  assert.not.match(output, 'secret');
});

test('hours and rotations are checked, applied, listed, drilled, and exported as they were written', async () => {
  const file = join(directory, 'on-call.yml');
  const team = (members: string) => `receivers:
  ana: { url: 'http://127.0.0.1:1/a' }
  ben: { url: 'http://127.0.0.1:1/b' }
  pager:
    match: { labels: { team: night } }
    during: [{ days: [sat, sun], zone: UTC }]
    rotation: { receivers: [${members}], start: 1704099600000, shift: 1w, zone: Europe/Berlin }
`;
  const { receivers } = JSON.parse(
    (await alerts('receivers', '--json', '--brokers', grpc)).output,
  ) as Json<'ReceiverList'>;
  for (const { name } of receivers) await fetch(`http://${http}/api/v1/alerts/receivers/${name}`, { method: 'DELETE' });
  writeFileSync(file, team('ana, pager'));
  assert.equal(await alerts('check', file), {
    code: 1,
    output: 'pager: the rotation contains itself: pager → pager. Take one of them out\n',
  });
  assert.match(
    (await put('receivers/own', { rotation: { receivers: 'own', start: 0, shift: '1d' } })).error?.message ?? '',
    'contains itself',
  );

  writeFileSync(file, team('ana, ben'));
  const gap = 'pager: nobody is on duty for its alerts: mon 00:00 to sat 00:00 (UTC). They wait';
  assert.match((await alerts('check', file)).output, gap);
  const applied = await alerts('apply', file, '--brokers', grpc);
  assert.match(applied.output, gap);
  assert.not.match(applied.output, 'the rotation names');
  assert.match(
    (await alerts('receivers', '--brokers', grpc)).output,
    /pager +rotation +team=night; ana, ben in shifts of 7d.* until .*, then /,
  );

  const drill = (...more: string[]) => alerts('drill', '--label', 'team=night', '--brokers', grpc, ...more);
  const sunday = JSON.parse((await drill('--at', '2024-01-14T03:00Z', '--json')).output) as Json<'Drill'>;
  assert.equal(sunday.receivers, [{ name: 'ben', afterMs: 0, via: ['pager'], repeatMs: 0 }]);
  assert.match((await drill('--at', 'wed 12:00')).output, 'nobody is told then: nobody is on duty');

  const exported = JSON.parse((await alerts('export', '--json', '--brokers', grpc)).output).receivers;
  assert.is(exported.pager.rotation.start, 1_704_099_600_000);
  writeFileSync(file, JSON.stringify({ receivers: exported }));
  assert.is((await alerts('apply', file, '--brokers', grpc)).output.match(/is stored already/g)?.length, 3);

  writeFileSync(file, `${team('ana')}  days: { rotation: { receivers: [ben], start: 0, shift: 1d } }`);
  assert.not.match((await alerts('apply', file, '--brokers', grpc)).output, 'now gets', 'ben only moves');
  writeFileSync(file, team('ben'));
  assert.match((await alerts('apply', file, '--brokers', grpc)).output, 'warning: ana now gets every alert');
});

test.run();
