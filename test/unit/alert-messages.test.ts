// Messages about alerts, in the form and length that each service accepts.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { alertId, createAlertLog } from '../../src/core/alerts/alert-log.ts';
import { builtInRules } from '../../src/core/alerts/built-in.ts';
import { type NotifiedAlert, payloadOf, toNotification } from '../../src/core/alerts/payloads.ts';
import { parseReceiver } from '../../src/core/alerts/receiver.ts';
import { parseRule } from '../../src/core/alerts/rule.ts';
import { ruleQuery } from '../../src/core/alerts/rule-query.ts';
import { alertText } from '../../src/core/alerts/text.ts';
import { parsePromql } from '../../src/core/promql/parse.ts';

const test = suite('messages about alerts');

const WHY = 'It takes <all> the *memory*.';
const alert = (number: number, text = `web_${number} is *busy* & <slow>`, why = WHY): NotifiedAlert => ({
  id: `busy/web_${number}/1`,
  rule: 'busy',
  subject: `web_${number}`,
  value: 0.95,
  text,
  why,
  labels: {},
  firedMs: Date.UTC(2026, 0, 31),
  endedMs: null,
});

const URLS = {
  slack: 'https://hooks.slack.com/services/T/B/x',
  telegram: 'https://api.telegram.org/bot1:x/sendMessage?chat_id=-5',
  discord: 'https://discord.com/api/webhooks/1/x',
  teams: 'https://x.webhook.office.com/webhookb2/1',
  dingtalk: 'https://oapi.dingtalk.com/robot/send?access_token=x',
  feishu: 'https://open.feishu.cn/open-apis/bot/v2/hook/x',
  wecom: 'https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=x',
} as const;
type Kind = keyof typeof URLS;

interface Body {
  readonly text?: string | { readonly content: string };
  readonly content?: string | { readonly text: string };
  readonly markdown?: { readonly text: string };
  readonly attachments?: readonly { readonly content: { readonly body: readonly { readonly text: string }[] } }[];
}

function textFor(kind: Kind, alerts: readonly NotifiedAlert[]): string {
  const receiver = parseReceiver({ url: URLS[kind], dashboard: 'https://vedette.example' });
  assert.is(receiver.kind, kind);
  const { text, content, markdown, attachments } = JSON.parse(payloadOf(receiver, alerts).body) as Body;
  if (typeof text === 'string') return text;
  if (typeof content === 'string') return content;
  return text?.content ?? content?.text ?? markdown?.text ?? attachments?.[0]?.content.body[0]?.text ?? '';
}

const CHART = 'https://vedette.example/hosts/web_1?from=1769816700000&to=1769817900000';
const TEXTS: Readonly<Record<Kind, string>> = {
  slack: `🔴 *web_1 is *busy* &amp; &lt;slow&gt;*\nIt takes &lt;all&gt; the *memory*.\n<${CHART}|Chart>`,
  telegram: `🔴 <b>web_1 is *busy* &amp; &lt;slow&gt;</b>\nIt takes &lt;all&gt; the *memory*.\n<a href="${CHART.replace('&', '&amp;')}">Chart</a>`,
  discord: `🔴 **web\\_1 is \\*busy\\* & \\<slow\\>**\n\nIt takes \\<all\\> the \\*memory\\*.\n\n[Chart](${CHART})`,
  teams: `🔴 **web\\_1 is \\*busy\\* & \\<slow\\>**\n\nIt takes \\<all\\> the \\*memory\\*.\n\n[Chart](${CHART})`,
  dingtalk: `🔴 **web\\_1 is \\*busy\\* & <slow>**\n\nIt takes <all> the \\*memory\\*.\n\n[Chart](${CHART})`,
  feishu: `🔴 web_1 is *busy* & <slow>\nIt takes <all> the *memory*.\nChart: ${CHART}`,
  wecom: `🔴 web_1 is *busy* & <slow>\nIt takes <all> the *memory*.\nChart: ${CHART}`,
};

test('each service gets its own markup, and characters that mean something in it are escaped', () => {
  for (const [kind, text] of Object.entries(TEXTS)) assert.is(textFor(kind as Kind, [alert(1)]), text, kind);
});

test('a message that would be too long names fewer alerts, and says how many there are', () => {
  const limits: Readonly<Partial<Record<Kind, number>>> = { discord: 2_000, wecom: 2_048, telegram: 4_096 };
  const many = Array.from({ length: 30 }, (_, number) =>
    alert(number, `主机 ${number} 的磁盘将在一天内写满`.repeat(3)),
  );
  const longest = [alert(1, '满'.repeat(400), '满'.repeat(400))];
  for (const [kind, bytesMax] of Object.entries(limits)) {
    const text = textFor(kind as Kind, many);
    const named = text.split('🔴').length - 1;
    assert.ok(Buffer.byteLength(text) <= bytesMax, `${kind}: ${Buffer.byteLength(text)} bytes`);
    assert.ok(named > 1, `${kind} names ${named}`);
    assert.ok(text.endsWith(`… and ${30 - named} more`), kind);
    assert.ok(Buffer.byteLength(textFor(kind as Kind, longest)) <= bytesMax, `${kind}, one long alert`);
  }
  assert.throws(() => parseRule('x', { metric: 'a', threshold: 1, why: 'x'.repeat(401) }), /at most 400 are allowed/);
});

test('the text of a PromQL rule says which series it is about', () => {
  const labels = { instance: 'web-1', device: 'sda1', job: 'node' };
  const textOf = (fields: object, host = 'web-1') =>
    alertText(parseRule('DiskFull', { promql: 'free < 0.1', ...fields }), host, 0.03, { labels });
  assert.is(textOf({}), 'DiskFull of web-1: 0.03 (device=sda1, job=node)');
  assert.is(textOf({ message: '{host} is full' }), 'web-1 is full (device=sda1, job=node)');
  assert.is(textOf({ message: '{labels.device} of {host} is full{labels.none}' }), 'sda1 of web-1 is full');
  assert.is(textOf({}, 'device=sda1 job=node'), 'DiskFull of device=sda1 job=node: 0.03');
  const receiver = parseReceiver({ kind: 'alertmanager', url: 'http://x/api/v2/alerts' });
  const [sent] = JSON.parse(payloadOf(receiver, [{ ...alert(1), labels }]).body) as { labels: object }[];
  assert.equal(sent?.labels, { ...labels, alertname: 'busy' });
});

test('the message about the end of an alert has the value that ended it', () => {
  const log = createAlertLog();
  const end = (fields: object, value: number) => {
    const rule = parseRule('busy', { metric: 'system.cpu.utilization', threshold: 0.2, ...fields });
    const fired = {
      rule: 'busy',
      subject: 'api-1',
      host: 'api-1',
      severity: 'warning',
      annotations: {},
      hostLabels: {},
      raisedMs: 0,
      beganMs: 1,
      sinceMs: 1,
      firedMs: 1,
      value: 0.204,
      labels: {},
      to: [],
    };
    log.change(1, [{ ...fired, state: 'firing', text: alertText(rule, 'api-1', fired.value) }]);
    log.recordNotified('ops', [alertId(fired)], []);
    log.change(2, [{ ...fired, state: 'ended', value, text: '' }]);
    const [alert] = log.past.slice(-1).map((past) => toNotification('ops', past, rule));
    assert.is(alert?.value, value);
    return payloadOf(parseReceiver({ url: 'smtp://x/?from=a@b&to=c@d' }), alert === undefined ? [] : [alert]).subject;
  };
  assert.is(end({}, 0.177), 'Resolved: CPU of api-1 is 17.7 %');
  assert.is(end({ message: '{host} is at {value}' }, 0.177), 'Resolved: api-1 is at 17.7 %');
  assert.is(end({}, 0.204), 'Resolved: CPU of api-1 is above 20 % (it is no longer watched)');
  assert.is(end({ off: true }, 0.204), 'Resolved: CPU of api-1 is above 20 % (its rule was switched off)');
});

test('when very many alerts end at once, a receiver is told of each', () => {
  const log = createAlertLog();
  const alerts = Array.from({ length: 500 }, (_, n) => ({
    ...{ rule: 'busy', subject: `web-${n}`, beganMs: 1, sinceMs: 1, firedMs: 1, value: 1, text: '', labels: {} },
    ...{ host: `web-${n}`, severity: 'warning', annotations: {}, hostLabels: {}, raisedMs: 0 },
    state: 'firing' as const,
    to: ['ops'],
  }));
  const ids = alerts.map(alertId);
  log.change(1, alerts);
  log.recordNotified('ops', ids, []);
  log.change(
    2,
    alerts.map((each) => ({ ...each, state: 'ended' })),
  );
  assert.equal(log.past.map(alertId), ids);
  log.recordNotified('ops', [], ids);
  log.change(3, []);
  assert.equal(log.past.map(alertId), ids.slice(-200));
});

test('if a problem came back, the end of the earlier alert comes first, but the title names the alert that fires', () => {
  const alerts = [alert(1, 'now'), { ...alert(1, 'earlier'), firedMs: 1, endedMs: 2 }];
  for (const url of ['http://x/api/v2/alerts', 'http://x/hook', URLS.slack]) {
    const { body, subject } = payloadOf(parseReceiver({ url }), alerts);
    assert.match(body, /earlier.*now/);
    assert.is(subject, 'now (and 1 more)');
  }
});

test('a small share is not rounded to zero', () => {
  const rule = parseRule('steal', { metric: 'system.cpu.utilization{cpu.mode=steal}', threshold: '0.02 %' });
  assert.is(alertText(rule, 'web-1', 0.1), 'CPU of web-1 is above 0.02 %');
});

test('built-in rules say what is wrong in words', () => {
  const textOf = (rule: string, host: string, value: number) => alertText(builtInRules.get(rule) as never, host, value);
  assert.is(textOf('broker-disk-full', 'vedette/b1', 9e8), 'The disk of broker b1 has only 858.3 MiB left');
  assert.is(textOf('slow-writes', 'vedette/broker-1', 2), 'broker-1 takes 2 s to acknowledge rows');
  assert.is(textOf('slow-writes', 'vedette/b1', 1.234), 'Broker b1 takes 1.234 s to acknowledge rows');
  assert.is(textOf('fewer-rows', 'cluster', 0.31), 'The cluster receives rows at 31 % of the usual rate');
  assert.is(textOf('redis-full', 'cluster', 0.93), 'Redis uses 93 % of its memory');
});

test('the PromQL of a rule selects the labels of the rule, on hosts or on series', () => {
  const queryOf = (rule: object) => ruleQuery(parseRule('r', { labels: { role: 'db' }, ...rule }));
  const load = { metric: 'load', window: '1m', threshold: 2 };
  const selected =
    'avg_over_time(load[1m]) and on (instance) target_info{role="db"} or avg_over_time(load{role="db"}[1m])';
  assert.is(queryOf(load), `(${selected}) > 2`);
  assert.is(queryOf({ ...load, together: true }), `avg(${selected}) > 2`);
  parsePromql(queryOf(load));
});

test('a rule with an unknown function does not keep the others from being listed as PromQL', () => {
  assert.is(
    ruleQuery(parseRule('r', { metric: 'load', fn: 'avrg', window: '1m', threshold: 1 })),
    'avrg_over_time(load[1m]) > 1',
  );
});

test.run();
