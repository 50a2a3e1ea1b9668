// What `vedette alerts check` says about an alertmanager.yml, and the messages of its integrations.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { planReceivers } from '../../../src/actors/features/provisioning/receiver-names.ts';
import { emptyRuleFile } from '../../../src/actors/features/provisioning/rule-file.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { EXACT_NAMES } from '../../../src/core/alerts/alert-log.ts';
import { parseRouteTree, routeTreeKind } from '../../../src/core/alerts/alertmanager/route-tree.ts';
import { createRouted } from '../../../src/core/alerts/alertmanager/routed.ts';
import { contains, parseTimeInterval } from '../../../src/core/alerts/alertmanager/time-intervals.ts';
import { receiverKind } from '../../../src/core/alerts/kinds.ts';
import { payloadOf } from '../../../src/core/alerts/messages/payloads.ts';
import { ABOUT_CLUSTER, type NotifiedAlert } from '../../../src/core/alerts/messages/notification.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import type { DocumentKind, Fields } from '../../../src/core/features/control/document-kind.ts';
import { CASE_LABELS, MESSAGE_CASES } from '../../support/message-cases.ts';
import { tempDirectory } from '../../support/temp.ts';
import type { Payload } from '../../../src/core/alerts/receivers/kind.ts';

const test = suite('alertmanager.yml');
const directory = tempDirectory('alertmanager-file');
const PATH = join(directory, 'alertmanager.yml');
const read = (text: string) => parseRuleFile(text, 'am.yml', { ...emptyRuleFile(), localZone: 'Asia/Shanghai' }, PATH);
const ROUTE = 'route: { receiver: ops }\n';

test('each part that is not kept is named with its line, and without its secret', () => {
  const { problems, ignored, alertmanager } = read(`global:
  http_config: { tls_config: { insecure_skip_verify: true } }
templates: [none/*.tmpl]
route: { receiver: ops, labels: { a: b } }
receivers:
- name: ops
  opsgenie_configs: [{ api_key: hunter2 }]
  slack_configs:
  - api_url: <hunter2>
  - api_url: https://chat.example.com/hunter2
    titel: a
    text: '{{ template "mine" . }}'
  webhook_configs:
  - url_file: missing
  - url: http://example.com/
    http_config: { oauth2: { client_secret: hunter2 } }
`);
  assert.equal(problems, []);
  const expected = [
    /:7: ops: opsgenie_configs is not supported/,
    /:9: ops: this item of slack_configs is left out: api_url must begin with https/,
    /:2: the certificate is always checked/,
    /:11: titel is not supported; did you mean title/,
    /:14: ops: this item of webhook_configs is left out: .*missing does not exist/,
    /:16: oauth2 is not supported/,
    /:4: the labels of a route/,
    /:12: text gets its default.*no template "mine"/,
    // This one is no loss.
    /:3: no file on this host matches none/,
  ];
  for (const [at, pattern] of expected.entries()) assert.match(ignored[at] ?? '', pattern);
  assert.equal([ignored.length, alertmanager?.losses.length], [expected.length, expected.length - 1]);
  assert.not.match(ignored.join(), 'hunter2');
});

const lossesOf = (field: string, config: object) =>
  read(
    JSON.stringify({ route: { receiver: 'ops' }, receivers: [{ name: 'ops', labels: { a: 'b' }, [field]: [config] }] }),
  ).alertmanager?.losses;

test('what costs a message or makes it wrong is a loss, and other differences are not', () => {
  const url = 'http://a/';
  const mail = { smarthost: 'a:25', from: 'a@b', to: 'c@d' };
  const lost: readonly [string, object, RegExp][] = [
    ...['opsgenie', 'jira', 'incidentio', 'rocketchat'].map((name): [string, object, RegExp] => [
      `${name}_configs`,
      {},
      /do not get there/,
    ]),
    ['webhook_configs', { url, payload: { a: 'b' } }, /payload is not supported/],
    ['webhook_configs', { url, http_config: { http_headers: { A: { values: ['b'] } } } }, /http_headers is not/],
    ['webhook_configs', { url: 'http://a/…' }, /left out: url has … in place of a secret/],
    ['slack_configs', { api_url: url, update_message: true }, /each change of a group is a new message/],
    ['slack_configs', { api_url: url, text: '{{ range .Alerts }}{{ .StartsAt.ISOWeek }}{{ end }}' }, /field ISOWeek/],
    ['slack_configs', { api_url: url, text: '{{ range .Alerts.Resolved }}{{ .Label.a }}{{ end }}' }, /field Label/],
    ['pagerduty_configs', { routing_key: 'k', http_config: { bearer_token: 't' } }, /bearer token cannot be sent/],
    ['email_configs', { ...mail, to: '{{ template "owner" . }}' }, /no template "owner"/],
    ['email_configs', { ...mail, threading: { enabled: true } }, /threading is not supported/],
    ['email_configs', { ...mail, html: 'a'.repeat(200_000) }, /left out: it has \d+ characters/],
  ];
  for (const [field, config, pattern] of lost) assert.match(lossesOf(field, config)?.join() ?? '', pattern);
  const kept: readonly [string, object][] = [
    ['webhook_configs', { url, timeout: '5s' }],
    ['slack_configs', { api_url: url, app_url: url, update_message: false, timeout: '0s' }],
    ['slack_configs', { api_url: url, text: '{{ (index .Alerts 3).Status }} {{ .NotificationReason }}' }],
    ['mattermost_configs', { webhook_url: url, text: '{{ template "mattermost.default.title" . }}' }],
    ['email_configs', { ...mail, headers: { To: 'c@d' }, threading: { enabled: false } }],
  ];
  for (const [field, config] of kept) assert.equal(lossesOf(field, config), []);
});

test('a mistake that could misroute alerts is an error with its line', () => {
  const problemOf = (route: string, rest = '') =>
    read(
      `receivers: [{ name: ops }]\nroute:\n  receiver: ops\n  routes:\n  - continue: yes\n  - ${route}\n${rest}`,
    ).problems.join();
  assert.match(problemOf('receiver: opps'), /:6: there is no receiver "opps"; did you mean ops/);
  assert.match(problemOf('matcher: [a=b]'), /:6: a route has no field "matcher"/);
  assert.match(problemOf('match_re: { a: "*b" }'), /:6: .*write \.\* for any text/);
  assert.match(problemOf('group_wait: 30'), /:6: group_wait is "30"/);
  assert.match(problemOf('mute_time_intervals: [night]'), /:6: there is no time interval "night"/);
  const night = 'time_intervals:\n- name: a\n  time_intervals:\n  - times: [{ start_time: 22:00, end_time: 06:00 }]';
  assert.match(problemOf('{}', night), /:10: end_time must be after start_time/);
  assert.match(problemOf('{}', 'inhibit_rules:\n- source_matchers: [a]'), /:8: .*write a label/);
});

test('secrets come from files and from global, and answers hide them', () => {
  writeFileSync(join(directory, 'password'), '\ufeffp@ss/wörd\r\n');
  const { ignored, alertmanager } = read(`${ROUTE}global:
  smtp_smarthost: mail.example.com:465
  smtp_from: Alerts <a@example.com>
  smtp_auth_username: a@example.com
  smtp_auth_password_file: password
receivers:
- name: ops
  email_configs: [{ to: 'b+x@example.com, c@example.com' }]
  webhook_configs: [{ url: 'http://example.com/', http_config: { basic_auth: { username: u, password: 007 } } }]
  telegram_configs: [{ bot_token: '1:abc', chat_id: -1001234567890123456 }]
`);
  assert.equal(ignored, []);
  const receivers = alertmanager?.integrations.map(({ body }) => parseReceiver(body)) ?? [];
  assert.equal(
    receivers.map(({ url }) => decodeURIComponent(url)),
    [
      'smtps://a@example.com:p@ss/wörd@mail.example.com:465/?from=Alerts <a@example.com>&to=b+x@example.com, c@example.com',
      'http://u:007@example.com/',
      'https://api.telegram.org/bot1:abc/sendMessage?chat_id=-1001234567890123456',
    ],
  );
  assert.not.match(JSON.stringify(receivers.map((one) => receiverKind.shown(one))), /p%40ss|007|abc/);
});

test('answers hide the secrets in settings and templates, and saving an answer keeps them', () => {
  const { alertmanager } = read(`${ROUTE}receivers:
- name: ops
  email_configs: [{ to: a@b, from: a@b, smarthost: 'mail:25', headers: { X-Api-Key: hunter2, Subject: Look } }]
  pagerduty_configs: [{ routing_key: key, details: { api_token: hunter2 }, links: [{ href: 'https://a/hunter2' }] }]
  slack_configs:
  - api_url: https://slack/
    text: 'Look at <https://u:hunter2@a/?x={{ .Status }}&key=hunter2|this>'
    actions: [{ type: button, text: Look, url: 'https://a/?token=hunter2' }]
`);
  const tree = { route: { receiver: 'ops' }, templates: ['{{ define "a" }}https://a/?token=hunter2{{ end }}'] };
  function check<Value>(kind: DocumentKind<Value>, before: Value): void {
    const answer = JSON.parse(JSON.stringify(kind.shown(before))) as Fields;
    assert.not.match(JSON.stringify(answer), 'hunter2');
    const saved = kind.parse('alertmanager', kind.secrets?.restore(answer, before, true) ?? {}, { now: 0 });
    assert.equal(JSON.stringify(saved).match(/hunter2/g), JSON.stringify(before).match(/hunter2/g));
    const withUrl = 'url' in answer ? { ...answer, url: 'https://new/', secret: '' } : answer;
    assert.throws(() => kind.secrets?.restore(withUrl, undefined, false), /write it in full/);
  }
  assert.is(alertmanager?.integrations.length, 3);
  for (const { body } of alertmanager?.integrations ?? []) check(receiverKind, parseReceiver(body));
  check(routeTreeKind, parseRouteTree(tree));
});

test('an integration keeps its name, replaces no other receiver, and stays if its secret cannot be read', () => {
  const plan = (receivers: string, stored: ReadonlyMap<string, Readonly<Record<string, unknown>>>) =>
    planReceivers(read(`${ROUTE}receivers: [${receivers}]`).alertmanager?.integrations ?? [], stored, new Map(), '');
  const hook = 'webhook_configs: [{ url: "http://a/" }]';
  const own = new Map([['ops', { kind: 'slack' }]]);
  const first = plan(
    `{ name: ops, ${hook} }, { name: a b, ${hook} }, { name: a/b, ${hook} }, { name: 库, ${hook} }`,
    own,
  );
  assert.equal([...first.named.keys()], ['ops-webhook', 'a-b', 'a-b-webhook', 'receiver']);
  const second = plan(
    `{ name: ops, webhook_configs: [{ url_file: no }] }, { name: a/b, ${hook} }`,
    new Map([...own, ...first.named]),
  );
  assert.equal([[...second.named.keys()], second.leftOver], [['a-b-webhook'], ['a-b', 'receiver']]);
});

test('the file is skipped in a folder, where Alertmanager may still use it', () => {
  const folder = join(directory, 'etc');
  mkdirSync(folder);
  writeFileSync(join(folder, 'alertmanager.yml'), `${ROUTE}receivers: [{ name: ops }]`);
  assert.match(readRuleFiles([folder]).ignored.join(), 'name the file itself');
  assert.is(readRuleFiles([join(folder, 'alertmanager.yml')]).routes.size, 1);
});

test('time intervals know zones, the ends of months, and years', () => {
  const has = (interval: object, time: string) => contains(parseTimeInterval(interval), Date.parse(time));
  const office = {
    times: [{ start_time: '09:00', end_time: '17:00' }],
    weekdays: ['Monday:friday'],
    location: 'Australia/Sydney',
  };
  const times = [
    '2027-01-03T21:59Z',
    '2027-01-03T22:00Z',
    '2027-01-04T06:00Z',
    '2027-07-04T22:30Z',
    '2027-01-08T23:00Z',
  ];
  assert.equal(
    times.map((time) => has(office, time)),
    [false, true, false, false, false],
  );
  const last = { days_of_month: ['-2:-1'], months: ['february:3'], years: ['2028:2029'] };
  const days = ['2028-02-27', '2028-02-28', '2029-02-27', '2029-03-31', '2029-04-30', '2030-02-28'];
  assert.equal(
    days.map((day) => has(last, day)),
    [false, true, true, true, false, false],
  );
});

const ALERT: NotifiedAlert = {
  ...ABOUT_CLUSTER,
  id: 'Full/a/1',
  rule: 'Full',
  severity: 'critical',
  value: 1,
  text: 'The disk <b> is full',
  why: '',
  firedMs: Date.parse('2027-07-01T10:00:00.120Z'),
  endedMs: null,
  labels: { alertname: 'Full', owner: 'x+y@example.com' },
  annotations: { summary: 'a < b' },
};

function messageOf(field: string, config: object, templates = '', alerts = [ALERT]): Payload {
  writeFileSync(join(directory, 'own.tmpl'), templates);
  const file = read(
    JSON.stringify({
      templates: ['own.tmpl'],
      route: { receiver: 'ops' },
      receivers: [{ name: 'ops', [field]: [config] }],
    }),
  );
  const routed = createRouted(parseRouteTree(file.routes.get('alertmanager')), () => ({}));
  const receiver = { ...parseReceiver(file.alertmanager?.integrations[0]?.body), routed };
  return payloadOf(receiver, alerts, ALERT.firedMs + 90_000);
}

function slackText(text: string, templates = '', alerts = [ALERT]): string {
  const { body } = messageOf('slack_configs', { api_url: 'http://a/', text }, templates, alerts);
  return (JSON.parse(body) as { attachments: { text: string }[] }).attachments[0]?.text ?? '';
}

test('templates have the functions of newer versions of Alertmanager', () => {
  const cases = {
    '{{ .StartsAt | tz "Europe/Berlin" | date "2.1.06 15:04 MST Z07:00" }}': '1.7.27 12:00 CEST +02:00',
    '{{ .StartsAt.Local }} {{ .StartsAt | tz "Local" | date "15" }}': '2027-07-01 18:00:00.12 +0800 CST 18',
    '{{ since .StartsAt }} {{ since .StartsAt | humanizeDuration }}': '1m30s 1m 30s',
    '{{ dict "a" (append (list 1) .Annotations) | toJson }}': '{"a":[1,{"summary":"a < b"}]}',
    '{{ " ü? " | trimSpace | base64encode }} {{ "w7w_" | base64decode }} {{ "a+%26" | urlUnescape }}': 'w7w_ ü? a &',
    '{{ .Labels.Names.Join "+" }}{{ block "b" .Status }} {{ $ }}{{ end }}': 'alertname+owner firing',
  };
  for (const [source, text] of Object.entries(cases))
    assert.is(slackText(`{{ range .Alerts }}${source}{{ end }}`), text);
});

test("a template that fails gives vedette's own text, and the reason", () => {
  const endless = '{{ define "a" }}{{ template "a" . }}{{ end }}';
  assert.match(slackText('{{ index .Alerts 5 }}'), /The disk &lt;b&gt; is full.*text has failed: index out of range/s);
  assert.match(slackText('{{ template "a" . }}', endless), /is full.*too deeply/s);
  const nesting = '{{ $l := list }}{{ range 9999 }}{{ $l = list $l }}{{ end }}{{ $l }}';
  assert.match(slackText(nesting), /is full.*nested too deeply/s);
});

test('a mail has the recipients, subject and HTML of its templates, with values escaped', () => {
  const config = {
    smarthost: 'a:25',
    from: 'a@b',
    to: '{{ .CommonLabels.owner }}',
    headers: { subject: 'Oh: {{ .Status }}', 'Reply-To': 'c@d' },
  };
  const html = '{{ define "email.default.html" }}<p>{{ .CommonAnnotations.summary }}{{ "<br>" | safeHtml }}{{ end }}';
  const { url, subject, body, mail } = messageOf('email_configs', config, html);
  assert.equal([new URL(url).searchParams.get('to'), subject], ['x+y@example.com', 'Oh: firing']);
  assert.equal(mail, { html: '<p>a &lt; b<br>', headers: { 'Reply-To': 'c@d' }, requiresTls: true });
  assert.match(body, 'The disk <b> is full');
});

test('without templates, each service gets the usual title and the text of vedette', () => {
  for (const field of ['discord_configs', 'msteams_configs', 'msteamsv2_configs', 'mattermost_configs'])
    assert.match(
      messageOf(field, { webhook_url: 'http://a/' }).body,
      /\[FIRING:1\] {2}\(Full x\+y@example.com\).*The disk/,
    );
  const { url, body } = messageOf('pagerduty_configs', { service_key: 'k' });
  assert.match(`${url} ${body}`, /create_event.json {"service_key":"k".*"event_type":"trigger".*"summary":"a < b"/);
});

test("Mattermost has its own default templates, and not Slack's", () => {
  const templates = '{{ define "slack.default.title" }}A{{ end }}{{ define "mattermost.default.text" }}B{{ end }}';
  const { body } = messageOf('mattermost_configs', { webhook_url: 'http://a/' }, templates);
  assert.match(body, /"title":"\[FIRING:1\].*"text":"B"/);
});

const BUILT_IN: NotifiedAlert = {
  ...ALERT,
  rule: 'check-down',
  text: 'Check shop is down: <!channel> @everyone',
  why: 'Look.',
  labels: { check: 'shop', reason: '<!here>' },
  annotations: {},
};

test('a built-in alert says once what is broken, whatever the template reads', () => {
  const fields = ['summary', 'description', 'message', 'title', 'other'].map((name) => `.Annotations.${name}`);
  for (const field of [...fields, '.Labels.instance', '.Annotations.summary | toUpper'])
    assert.is(
      slackText(`{{ range .Alerts }}{{ ${field} }}{{ end }}`, '', [BUILT_IN]).match(/shop is down/gi)?.length,
      1,
      field,
    );
  assert.match(slackText('{{ .CommonAnnotations.summary }}', '', [ALERT, BUILT_IN]), /is full\nCheck shop is down/);
});

test("the words of a plugin call nobody, but those of a user's rule do", () => {
  const text = '{{ .CommonAnnotations.summary }}';
  assert.not.match(messageOf('slack_configs', { api_url: 'http://a/', text }, '', [BUILT_IN]).body, /<!|@everyone/);
  assert.not.match(
    messageOf('discord_configs', { webhook_url: 'http://a/', content: text }, '', [BUILT_IN]).body,
    '@everyone',
  );
  assert.is(slackText(text, '', [{ ...ALERT, annotations: { summary: '<!here>' } }]), '<!here>');
});

test("PagerDuty's details have lists and numbers, and are left out if they are too long", () => {
  const detailsOf = (details: object, alerts = [ALERT]) =>
    JSON.parse(messageOf('pagerduty_configs', { routing_key: 'k', details }, '', alerts).body).payload.custom_details;
  const texts = ['Disk: full', '[FIRING] a', '007', '12345678901234567890', '- a: b'];
  const { firing, ...others } = detailsOf({
    nested: { list: ['{{ .Status }}', '{{ len .Alerts }}', 'true', '', '[a, 2]', '- a\n- 1.5'] },
    json: '{{ .CommonAnnotations | toJson }}',
    texts,
  });
  assert.equal([firing.length, firing[0].labels], [1, ALERT.labels]);
  assert.equal(others, {
    resolved: [],
    num_firing: 1,
    num_resolved: 0,
    nested: { list: ['firing', 1, true, null, ['a', 2], ['a', 1.5]] },
    json: ALERT.annotations,
    texts,
  });
  const long = { ...ALERT, annotations: { summary: 'a'.repeat(600_000) } };
  assert.equal(Object.keys(detailsOf({}, [long])), ['num_firing', 'num_resolved', 'error']);
});

test('templates find a label by its UTF-8 name, and by the one with underscores', () => {
  const alert = { ...ALERT, labels: { alertname: 'Full', 'team.name': 'shop', 团队: '店' }, seriesLabels: EXACT_NAMES };
  const source = '{{ with .CommonLabels }}{{ index . "team.name" }} {{ .team_name }} {{ .团队 }} {{ .Names }}{{ end }}';
  assert.is(slackText(source, '', [alert]), 'shop shop 店 [alertname team.name 团队]');
});

test('an alert that fired before the upgrade keeps its names, but is routed by the exact ones', () => {
  const routes = [{ matchers: ['"team.name"="shop"'], receiver: 'shop' }];
  const routed = createRouted(parseRouteTree({ route: { receiver: 'ops', routes } }), () => ({}));
  const old = { ...ALERT, labels: { alertname: 'Full', 'team.name': 'shop' }, hostLabels: {} };
  assert.is(routed.routesOf(old)[0]?.receiver, 'shop');
  assert.equal(routed.labelsOf(old), { alertname: 'Full', team_name: 'shop' });
  assert.equal(routed.labelsOf({ ...old, seriesLabels: EXACT_NAMES }), old.labels);
  const outside = parseReceiver({ url: 'http://a/api/v2/alerts' });
  assert.match(payloadOf(outside, [old], 0).body, '"labels":{"alertname":"Full","team_name":"shop"}');
});

test('templates, time intervals and the file itself have limits', () => {
  const lists = `{{ $l := 1 }}${`{{ $l = list ${'$l '.repeat(30)}}}`.repeat(3)}`;
  assert.match(
    slackText(`${lists}{{ range 1000 }}{{ $m := list ${'$l '.repeat(30)}}}{{ end }}`),
    /is full.*takes too long/s,
  );
  const fields = Array.from({ length: 20 }, () => ({ title: 'a', value: '{{ range 8000 }}{{ "" }}{{ end }}' }));
  assert.match(messageOf('slack_configs', { api_url: 'http://a/', fields }).body, /is full.*too long together/);
  const routes = Array.from({ length: 100 }, () => ({ mute_time_intervals: ['a'] }));
  const intervals = [{ name: 'a', time_intervals: Array.from({ length: 1_000 }, () => ({})) }];
  const tree = { route: { receiver: 'ops', routes }, time_intervals: intervals };
  assert.throws(() => parseRouteTree(tree), /characters of time intervals/);
  assert.is(routeTreeKind.read('alertmanager', tree, 1).root.routes.length, 100);
  assert.match(
    read(`${ROUTE}receivers:\n${'- name: a\n'.repeat(200_000)}`).problems.join(),
    /may have 1048576 characters/,
  );
});

test('titles, labels and links are as in Alertmanager', () => {
  for (const [html, text] of MESSAGE_CASES) {
    const config = { smarthost: 'a:25', from: 'a@b', to: 'a@b', html };
    assert.is(messageOf('email_configs', config, '', [{ ...ALERT, labels: CASE_LABELS }]).mail?.html, text);
  }
});

test.run();
