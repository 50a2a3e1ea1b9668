// level: slow
// Gives the same alertmanager.yml to Alertmanager and to a broker, and compares their routes and their messages.
// needs: alertmanager amtool
// watchdog: 600s
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { stringify } from 'yaml';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { managedBroker } from '../support/managed-broker.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { fc } from '../support/fast-check.ts';
import { CASE_LABELS, MESSAGE_CASES } from '../support/message-cases.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

const test = suite('the same messages as Alertmanager');
const directory = tempDirectory('same-messages');
const children: ChildProcess[] = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
test.after(() => children.forEach((child) => child.kill('SIGKILL')));

function fileWith(name: string, content: string | object): string {
  writeFileSync(join(directory, name), typeof content === 'string' ? content : stringify(content, { version: '1.1' }));
  return join(directory, name);
}

const NAMES = ['ops', 'null', 'team X', 'team-X', '数据库', 'a/b'];
/** `match` and `match_re` take no other names. */
const classicName = fc.constantFrom('severity', 'team', 'alertname', 'instance');
/** The last two pairs are the same with underscores. */
const name = fc.oneof(classicName, fc.constantFrom('team.name', 'team name', '团队', '环境'));
const written = (label: string): string => (label.includes(' ') ? `"${label}"` : label);
const value = fc.constantFrom('warning', 'db', 'db-1', 'web', 'drill');
const pattern = fc.constantFrom('db|web', 'db.*', '.+', '.*', '^w.*$', '(?i)DB', 'd', String.raw`db-\\d`, '|db');
const matcher = fc.oneof(
  fc
    .tuple(name.map(written), fc.constantFrom('=', '!=', ' = '), fc.oneof(value, fc.constant('""')))
    .map((parts) => parts.join('')),
  fc
    .tuple(name.map(written), fc.constantFrom('=~', '!~'), pattern)
    .map(([label, op, text]) => `${label}${op}"${text}"`),
  classicName.map((label) => String.raw`${label}=~"db-\d"`),
);

const routeOf = (depth: number): fc.Arbitrary<object> =>
  fc
    .tuple(
      fc.oneof(
        fc.record({ match: fc.dictionary(classicName, value, { maxKeys: 1 }) }),
        fc.record({ match_re: fc.dictionary(classicName, pattern, { minKeys: 1, maxKeys: 1 }) }),
        fc.record({ matchers: fc.array(matcher, { minLength: 1, maxLength: 2 }) }),
      ),
      fc.record({ receiver: fc.constantFrom(...NAMES), continue: fc.boolean() }, { requiredKeys: [] }),
      depth === 0 ? fc.constant([]) : fc.array(routeOf(depth - 1), { maxLength: 3 }),
    )
    .map(([conditions, fields, routes]) => ({ ...conditions, ...fields, routes }));

test('a drill names the receivers that amtool names, in random trees', async () => {
  const broker = await managedBroker();
  const hook = { url: 'http://hook.invalid/' };
  const receivers = NAMES.map((each, at) => ({ name: each, webhook_configs: [[hook], [], [hook, hook]][at % 3] }));
  const labelSets = fc.array(fc.dictionary(name, value, { minKeys: 1 }), { minLength: 6, maxLength: 6 });
  const property = fc.asyncProperty(
    fc.array(routeOf(2), { minLength: 2, maxLength: 4 }),
    labelSets,
    async (routes, all) => {
      const file = { route: { receiver: 'ops', routes }, receivers };
      const path = fileWith('tree.yml', file);
      await broker.apply(file);
      for (const labels of all) {
        const words = Object.entries(labels).map(([label, text]) => `${written(label)}=${text}`);
        const printed = execFileSync(
          peerProgram('amtool'),
          ['config', 'routes', 'test', `--config.file=${path}`, ...words],
          {
            encoding: 'utf8',
            stdio: 'pipe',
          },
        );
        const told = (await broker.drill({ labels })).receivers.map((one) => one.name);
        // amtool prints its warnings first.
        assert.equal(told, [...new Set(printed.trim().split('\n').at(-1)?.split(','))], words.join());
      }
    },
  );
  await fc.assert(property, { numRuns: 40, endOnFailure: true });
});

const TEMPLATES = `
{{ define "slack.default.username" }}bot of {{ .Receiver }}{{ end }}
{{ define "line" }}{{ .Labels.alertname | toUpper }} {{ .Status | title }} {{ (.StartsAt.Add 28800e9).Format "Mon Jan _2 2006 03:04:05.000pm -07:00 MST" }}
{{- if not .EndsAt.IsZero }} for {{ .EndsAt.Sub .StartsAt }}{{ end }} {{ .StartsAt }} {{ .StartsAt.Unix }} {{ .Fingerprint }}
{{ range (.Labels.Remove (stringSlice "site")).SortedPairs }}{{ .Name }}: {{ .Value }}; {{ end }}{{ .Annotations.missing }}{{ end }}
{{ define "all" }}{{ len .Alerts.Firing }}/{{ .Alerts.Resolved | len }} {{ range .Alerts }}{{ template "line" . }}{{ end }}{{ end }}`;

function configuration(url: string): object {
  const text = '{{ template "all" . }}';
  const slack = {
    api_url: `${url}/slack`,
    channel: '#{{ .CommonLabels.team }}-{{ index .CommonLabels "cost center" }}',
    send_resolved: true,
    title_link: '{{ .ExternalURL }}',
    fallback: '{{ .CommonLabels.Names | join "," }}',
    text,
    fields: [{ title: 'first', value: '{{ (index .Alerts 0).Annotations.summary }}', short: true }],
  };
  const details = {
    names: '{{ .CommonLabels.Names | toJson }}',
    texts: ['{{ .Status }}', '{{ len .Alerts }}', '1.5', 'yes', '', '[a, 2]', '- a\n- b', '{{ .CommonLabels.team }}'],
  };
  const pagerduty = { url: `${url}/pagerduty`, routing_key: 'key', severity: 'critical', source: 'here', details };
  return {
    templates: ['*.tmpl'],
    route: {
      receiver: 'all (others)',
      group_by: ['site', '团队', '2', '10'],
      // Alertmanager sends an alert that is older than this at once, even before it has read the source that inhibits it.
      group_wait: '10s',
      group_interval: '2s',
      routes: [
        { matchers: ['team_name="shop"'], receiver: 'null' },
        { matchers: ['team.name=shop', String.raw`"cost center"=~"\u00fc.*"`], group_by: ['team.name'] },
        { match_re: { team: 'db|cache' }, matchers: ['site!="a\\"b"'], receiver: 'db', continue: true },
        { match: { team: 'db' }, receiver: 'db', group_by: ['...'], continue: true },
        { matchers: ['team=~".+"'], routes: [{ match: { severity: 'info' }, receiver: 'null' }] },
      ],
    },
    inhibit_rules: [
      { source_match: { severity: 'critical' }, target_match_re: { severity: 'warn.*' }, equal: ['site', 'team'] },
      { source_matchers: ['级别=高'], target_matchers: ['"级别"="低"'], equal: ['team.name'] },
      // Alerts that fit both sides do not hold each other back.
      { source_matchers: ['team="cache"'], target_matchers: ['team="cache"'] },
    ],
    receivers: [
      { name: 'null' },
      { name: 'all (others)', webhook_configs: [{ url: `${url}/all` }, { url: `${url}/few`, max_alerts: 1 }] },
      { name: 'db', webhook_configs: [{ url: `${url}/db` }], slack_configs: [slack], pagerduty_configs: [pagerduty] },
    ],
  };
}

const ALERTS = {
  Down: { team: 'db', site: 'a', severity: 'critical', 'cost center': '7' },
  Slow: { team: 'db', site: 'a', severity: 'warning' },
  SlowElsewhere: { team: 'db', site: 'b "ü"\t', severity: 'warning' },
  Cold: { team: 'cache', site: 'a', job: 'z' },
  Colder: { team: 'cache', site: 'a', job: 'y', severity: 'page' },
  Note: { team: 'web', severity: 'info' },
  Lone: {},
  Shop: { 'team.name': 'shop', 'cost center': 'ü\t1', 级别: '高' },
  Held: { 'team.name': 'shop', 级别: '低' },
  Pay: { 'team.name': 'pay', 级别: '低', 团队: '付', 环境: '测', 2: 'a', 10: 'b' },
};

type Body = Readonly<Record<string, unknown>>;

/** vedette writes its own texts where a file has no template. */
function comparable(path: string, body: Body): readonly [key: unknown, content: unknown] {
  if (path === 'slack') {
    const [attachment] = body['attachments'] as Body[];
    const set = Object.entries(attachment ?? {}).filter(([, one]) => one !== '');
    return [
      // Only the group may count, because an early message of it has other common labels.
      `${attachment?.['title']}`.replace(/\[.*\] | \(.*/gs, '').trim(),
      { ...body, attachments: Object.fromEntries(set) },
    ];
  }
  // An early message, before all alerts have fired, changes the reason of the next one.
  const reason = `${body['notification_reason']}`.replace('new alerts added', 'first notification');
  if (path !== 'pagerduty') return [body['groupKey'], { ...body, notification_reason: reason }];
  return [body['dedup_key'], [body['routing_key'], body['event_action'], body['payload']]];
}

/** An export changes nothing, a smaller file deletes the rest, and `check` fails for a service that vedette lacks. */
async function replacesTheFile(alerts: (...words: string[]) => Promise<string>, http: string, dashboard: string) {
  const exported = await alerts('export');
  assert.not.match(exported, /\/ours\/|: key/);
  const again = await alerts('apply', fileWith('export.yml', exported));
  assert.not.match(again, /is stored\n|reach nobody/);
  const smaller = fileWith('ours.yml', {
    route: { receiver: 'db' },
    receivers: [{ name: 'db', webhook_configs: [{ url: dashboard }] }],
  });
  const deleted = [...(await alerts('apply', smaller)).matchAll(/^(\S+) is deleted$/gm)].map((found) => found[1]);
  assert.equal(deleted.sort(), [
    'alertmanager-1',
    'alertmanager-2',
    'alertmanager-3',
    'all-others',
    'all-others-webhook',
    'db-pagerduty',
    'db-slack',
  ]);
  const deaf = fileWith('ours.yml', {
    route: { receiver: 'null' },
    receivers: [{ name: 'null' }, { name: 'tickets', jira_configs: [{ project: 'OPS' }] }],
  });
  await fetch(`http://${http}/api/v1/alerts/receivers/feed`, { method: 'DELETE' });
  const checked = startVedette('alerts', 'check', deaf);
  const applied = await alerts('apply', deaf);
  assert.match(applied, /host-offline, reach nobody.*cpu-high, reach nobody/s);
  assert.is(await checked.closed, 1);
  for (const output of [checked.output(), applied])
    assert.match(output, /jira_configs is not supported.*1 part of Alertmanager's file cannot be kept/s);
}

test('webhooks, Slack and PagerDuty get what Alertmanager sends them', async () => {
  const base = await freePortBase(4);
  const [grpc = '', http = '', manager = '', hooks = ''] = [1, 2, 3, 4].map((at) => `127.0.0.1:${base + at}`);
  const last: Readonly<Record<string, Record<string, unknown>>> = { ours: {}, theirs: {} };
  const named = new Set<string>();
  /** vedette adds an annotation, and a line after a text. */
  function withoutHeld(key: string, value: unknown): unknown {
    if (key === 'holds_back') return void named.add(`${value}`);
    return typeof value === 'string' ? value.replace(/\n\nH(?:olds|eld) back .*/s, '') : value;
  }
  const server = createServer(async (request, response) => {
    const [, side = '', path = ''] = request.url?.split('/') ?? [];
    const [key, content] = comparable(path, JSON.parse(await textOf(request), withoutHeld) as Body);
    Object.assign(last[side] ?? {}, { [`${path} ${key}`]: content });
    response.end('ok');
  }).unref();
  await once(server.listen(base + 4, '127.0.0.1'), 'listening');
  fileWith('a.tmpl', TEMPLATES);
  const flags = [
    `--config.file=${fileWith('theirs.yml', configuration(`http://${hooks}/theirs`))}`,
    `--storage.path=${join(directory, 'manager')}`,
    `--web.listen-address=${manager}`,
    `--web.external-url=http://${manager}`,
    '--cluster.listen-address=',
  ];
  children.push(spawn(peerProgram('alertmanager'), flags, { stdio: 'ignore' }));
  const place = ['--grpc', grpc, '--http', http, '--data', join(directory, 'b1')];
  children.push(startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1').child);
  for (const url of [`${http}/readyz`, `${manager}/-/ready`])
    await until(`${url} answers`, async () => (await fetch(`http://${url}`).catch(() => null))?.ok === true, 60_000);

  async function alerts(...words: string[]): Promise<string> {
    const { closed, output } = startVedette('alerts', ...words, '--brokers', grpc);
    assert.is(await closed, 0, output());
    return output();
  }
  const rulesOf = (names: readonly string[]): string => {
    const rules = Object.entries(ALERTS).map(([alert, labels]) => ({
      alert,
      expr: `vector(1) > ${names.includes(alert) ? 0 : 1}`,
      labels,
      annotations: { summary: `<${alert}>`, shared: 'yes' },
    }));
    return fileWith('rules.yml', { groups: [{ name: 'g', rules }] });
  };
  async function bothHaveSent(isDone: (sent: string) => boolean): Promise<void> {
    await until('Alertmanager has sent', () => isDone(JSON.stringify(last['theirs'])), 60_000);
    await until('vedette has sent the same', () => isDeepStrictEqual(last['ours'], last['theirs']), 30_000).catch(
      () => {},
    );
    assert.equal(last['ours'], last['theirs']);
  }

  // Alertmanager gets its alerts from vedette, so they have the same times.
  const dashboard = `http://${manager}`;
  const feed = fileWith('feed.yml', { receivers: { feed: { url: `${dashboard}/api/v2/alerts`, dashboard } } });
  const ours = fileWith('ours.yml', configuration(`http://${hooks}/ours`));
  await alerts('apply', ours, feed, '--dashboard-url', dashboard);
  await alerts('apply', rulesOf(Object.keys(ALERTS)));
  await bothHaveSent((sent) =>
    ['Lone', 'SlowElsewhere', 'Colder', 'Shop', 'Pay'].every((alert) => sent.includes(`<${alert}>`)),
  );
  assert.not.match(JSON.stringify(last), /<Slow>|<Note>|<Held>/);
  assert.match([...named].join(), /Holds back 1 alert: .*Slow/);

  const staying = ['Cold', 'Note', 'Lone', 'Shop', 'Held', 'Pay'];
  await alerts('apply', rulesOf(['Down', 'Slow', ...staying]));
  await bothHaveSent((sent) => sent.includes('"resolve"') && sent.includes('COLDER Resolved'));

  // vedette gives a target some seconds to end with its source, so only the group that has nothing else is the same.
  await alerts('apply', rulesOf(['Slow', ...staying]));
  const key = 'db {}/{team="db"}:{alertname="Slow", severity="warning", site="a", team="db"}';
  await until('both have sent the target', () => Boolean(last['ours']?.[key] && last['theirs']?.[key]), 60_000);
  assert.equal(last['ours']?.[key], last['theirs']?.[key]);

  await replacesTheFile(alerts, http, dashboard);
});

test('amtool fills in templates as the unit tests expect', () => {
  const amtool = (...words: string[]) => spawnSync(peerProgram('amtool'), words, { encoding: 'utf8' });
  const flags = [
    `--template.glob=${fileWith('none.txt', '')}`,
    `--template.data=${fileWith('data.json', JSON.stringify({ commonLabels: CASE_LABELS }))}`,
    '--template.type=html',
  ];
  assert.equal(
    MESSAGE_CASES.map(([source]) => amtool('template', 'render', ...flags, `--template.text=${source}`).stdout),
    MESSAGE_CASES.map(([, text]) => text),
  );
});

test.run();
