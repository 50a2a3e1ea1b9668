// What happens to alerts when a service refuses them, is busy, or asks to wait.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { NotSent } from '../../../src/actors/alerts/send/send-message.ts';
import { createSender } from '../../../src/actors/alerts/send/sender.ts';
import { proxyFor } from '../../../src/actors/transports/notifications/proxy.ts';
import { EXACT_NAMES } from '../../../src/core/alerts/alert-log.ts';
import { failureOf } from '../../../src/core/alerts/messages/answers.ts';
import { warningsAboutReceiver } from '../../../src/core/alerts/receivers/receiver-fields.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import { mailAddresses } from '../../../src/core/alerts/receivers/email.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { notifiedAlert } from '../../support/notified-alert.ts';
import type { ReceiverKind } from '../../../src/core/alerts/receivers/kind-names.ts';
import type { Answer } from '../../../src/core/alerts/receivers/kind.ts';
import { payloadOf } from '../../../src/core/alerts/messages/payloads.ts';

const test = suite('delivery of alerts');
const NOW = Date.UTC(2026, 0, 31);

test('the answer of each service says whether another attempt is worth it, and when', () => {
  const teams = (status: number) =>
    `Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error ${status}`;
  const table: readonly [ReceiverKind, status: number, text: string, meaning: string, headers?: Answer['headers']][] = [
    ['webhook', 204, '{"code":7,"ok":false}', 'sent'],
    ['webhook', 400, '', 'message'],
    ['webhook', 413, '', 'message'],
    ['webhook', 401, '', 'receiver'],
    ['webhook', 302, '', 'receiver'],
    ['webhook', 500, '', 'passing'],
    ['webhook', 429, '', 'passing 60000', { 'retry-after': '60' }],
    ['webhook', 429, '', 'passing', { 'retry-after': 'soon 1' }],
    ['webhook', 503, '', 'passing 90000', { 'retry-after': 'Sat, 31 Jan 2026 00:01:30 GMT' }],
    ['webhook', 503, '', 'passing 90000', { 'retry-after': 'Sat Jan 31 00:01:30 2026' }],
    [
      'webhook',
      503,
      '',
      'passing 5000',
      { 'retry-after': 'Fri, 30 Jan 2026 12:00:05 GMT', date: 'Fri, 30 Jan 2026 12:00:00 GMT' },
    ],
    ['slack', 404, 'no_service', 'receiver'],
    ['slack', 200, '{"ok":false}', 'receiver'],
    ['discord', 429, '{"retry_after":1.5}', 'passing 1500'],
    ['telegram', 429, '{"ok":false,"parameters":{"retry_after":35}}', 'passing 35000'],
    ['telegram', 400, '{"description":"Bad Request: message is too long"}', 'message'],
    ['telegram', 400, '{"description":"Bad Request: chat not found"}', 'receiver'],
    ['teams', 200, '1', 'sent'],
    ['teams', 200, teams(413), 'message'],
    ['teams', 200, teams(429), 'passing'],
    ['dingtalk', 200, '{"errcode":0}', 'sent'],
    ['dingtalk', 200, '{"errcode":130101}', 'passing 60000'],
    ['dingtalk', 200, '{"errcode":310000}', 'receiver'],
    ['feishu', 400, '{"code":11232}', 'passing 60000'],
    ['feishu', 200, '{"code":9499,"msg":"too many request"}', 'passing 60000'],
    ['feishu', 400, '{"code":9499,"msg":"Bad Request"}', 'receiver'],
    ['dingtalk', 200, '{"errcode":660026}', 'passing 60000'],
    ['wecom', 200, '{"errcode":40058}', 'message'],
    ['wecom', 200, '{"errcode":-1}', 'passing'],
    ['heartbeat', 200, 'OK', 'sent'],
    ['heartbeat', 200, 'OK (not found)\n', 'receiver'],
    ['heartbeat', 200, 'OK (rate limited)', 'passing'],
    ['heartbeat', 200, '{"ok":false,"msg":"no such monitor"}', 'receiver'],
    ['pagerduty', 400, 'Invalid routing key', 'receiver'],
  ];
  for (const [kind, status, text, meaning, headers = {}] of table) {
    const failure = failureOf(kind, { status, text, headers }, NOW);
    assert.is(
      failure === null ? 'sent' : `${failure.fault} ${failure.afterMs ?? ''}`.trim(),
      meaning,
      `${kind} ${status} ${text}`,
    );
  }
});

function service(written: object, answerTo: (body: string) => Partial<Answer>) {
  const clock = createVirtualClock({ startMs: NOW });
  const receiver = parseReceiver(written);
  const seen = { requests: 0, hosts: [] as string[] };
  const sender = createSender(async ({ kind }, { body }) => {
    seen.requests++;
    const failure = failureOf(kind, { status: 200, headers: {}, text: '', ...answerTo(body) }, clock.now());
    if (failure !== null) throw new NotSent(failure);
    seen.hosts.push(...new Set(body.match(/web-\d+/g)));
  }, clock);
  return {
    clock,
    seen,
    send: (hosts: readonly string[]) =>
      sender(
        receiver,
        hosts.map((host) => notifiedAlert(host)),
      ),
  };
}

const HOOK = { url: 'http://x/hook' };
const HOSTS = Array.from({ length: 200 }, (_, n) => `web-${n}`);

for (const status of [400, 403])
  test(`an alert that is refused with ${status} is given up, and the others of its message arrive once`, async () => {
    const { send, seen } = service(HOOK, (body) => (body.includes('"web-7"') ? { status, text: 'no' } : {}));
    const { arrived: named = [], ...outcome } = (await send(HOSTS)) as { arrived?: readonly unknown[] };
    assert.equal([outcome, named.length], [{ type: 'refused', reason: `it answered ${status}: no` }, HOSTS.length - 1]);
    assert.equal(seen.hosts.toSorted(), HOSTS.filter((host) => host !== 'web-7').sort());
    assert.ok(seen.requests < 20, `${seen.requests} requests`);
  });

test('several refused alerts in one message cost only themselves', async () => {
  const isOdd = (text: string) => /"web-\d*7"/.test(text);
  const { send, seen } = service(HOOK, (body) => (isOdd(body) ? { status: 400 } : {}));
  assert.is((await send(HOSTS)).type, 'refused');
  assert.equal(seen.hosts.toSorted(), HOSTS.filter((host) => !isOdd(`"${host}"`)).sort());
});

test('a server that takes only small requests gets all alerts', async () => {
  const { send, seen } = service(HOOK, (body) => (body.length > 2_000 ? { status: 413 } : {}));
  assert.equal([await send(HOSTS), seen.hosts], [{ type: 'sent' }, HOSTS]);
});

test('a request lists at most a thousand alerts, and a chat gets one message however many there are', async () => {
  const hosts = Array.from({ length: 1_001 }, (_, n) => `web-${n}`);
  for (const [kind, requests] of Object.entries({ webhook: 2, alertmanager: 2, slack: 1 })) {
    const { send, seen } = service({ ...HOOK, kind }, () => ({}));
    assert.equal([await send(hosts), seen.requests], [{ type: 'sent' }, requests], kind);
  }
});

test('a service that refuses everything is not flooded', async () => {
  const { send, seen } = service(HOOK, () => ({ status: 400 }));
  assert.is((await send(HOSTS)).type, 'refused');
  assert.ok(seen.requests <= 33, `${seen.requests} requests`);
});

test('alerts are kept while the key of a receiver is wrong', async () => {
  let status = 401;
  const { send, seen } = service(HOOK, () => ({ status }));
  for (let attempt = 0; attempt < 3; attempt++) assert.is((await send(HOSTS)).type, 'retry');
  status = 200;
  assert.is((await send(HOSTS)).type, 'sent');
  assert.equal([seen.requests, seen.hosts], [5, HOSTS]);
});

test('PagerDuty gets an event for each alert, is left alone as long as it asks, and gets none twice', async () => {
  let allowed = 120;
  const { send, seen, clock } = service({ url: 'http://x/v2/enqueue?routing_key=k', kind: 'pagerduty' }, () =>
    allowed-- > 0 ? { status: 202 } : { status: 429, headers: { 'retry-after': '60' } },
  );
  const arrived = HOSTS.slice(0, 120).map((host) => notifiedAlert(host));
  assert.equal(await send(HOSTS), { type: 'retry', reason: 'it answered 429', afterMs: 60_000, arrived });
  allowed = 120;
  clock.advance(59_000);
  assert.equal(await send(HOSTS), { type: 'retry', reason: 'it answered 429', afterMs: 1_000 });
  clock.advance(1_000);
  assert.equal(await send(HOSTS), { type: 'sent' });
  assert.equal([seen.requests, seen.hosts], [201, HOSTS]);
});

test('a robot of DingTalk gets no 21st message in a minute, and gets it in the next one', async () => {
  const { send, seen, clock } = service({ url: 'https://oapi.dingtalk.com/robot/send?access_token=x' }, () => ({}));
  for (const host of HOSTS.slice(0, 20)) assert.is((await send([host])).type, 'sent');
  assert.equal([(await send(['web-20'])).type, seen.requests], ['retry', 20]);
  clock.advance(62_000);
  assert.equal([(await send(['web-20'])).type, seen.requests], ['sent', 21]);
});

test('a recipient whom the mail server keeps putting off is given up after half an hour', async () => {
  const clock = createVirtualClock({ startMs: NOW });
  const receiver = parseReceiver({ url: 'smtp://x/?from=a@b&to=full@b,ops@b' });
  const sentTo = new Set<string>();
  const send = createSender((_, { recipients = [`all ${clock.now()}`] }) => {
    sentTo.add(recipients.join());
    return Promise.reject(new NotSent({ fault: 'passing', reason: '452', afterMs: null }, ['full@b']));
  }, clock);
  for (;;) {
    const outcome = await send(receiver, [notifiedAlert('web-1')]);
    if (outcome.type !== 'retry') break;
    clock.advance(outcome.afterMs ?? 0);
  }
  assert.equal([Math.floor((clock.now() - NOW) / 60_000), [...sentTo]], [30, [`all ${NOW}`, 'full@b']]);
});

test('a recipient who is refused for good is named, even if another one gets the mail only later', async () => {
  const receiver = parseReceiver({ url: 'smtp://x/?from=a@b&to=gone@b,new@b,ops@b' });
  const refusal = new NotSent({ fault: 'receiver', reason: 'gone@b (550), new@b (451)', afterMs: null }, ['new@b']);
  const send = createSender(
    (_, { recipients }) => (recipients ? Promise.resolve() : Promise.reject(refusal)),
    createVirtualClock(),
  );
  assert.is((await send(receiver, [notifiedAlert('web-1')])).type, 'retry');
  assert.equal(await send(receiver, [notifiedAlert('web-1')]), {
    type: 'refused',
    reason: refusal.message,
    isPartial: true,
  });
});

test('a + belongs to an address, and is a space elsewhere', () => {
  const to = (query: string) => mailAddresses(new URL(`smtp://x/?${query}`), 'to');
  assert.is(
    to('to=ops+db@a.example&to=ops%2Bweb@a.example,+15550100@a.example'),
    'ops+db@a.example,ops+web@a.example,+15550100@a.example',
  );
  assert.is(
    to('to=On+Call+<ops+db@a.example>,+b@a.example+c@a.example'),
    'On Call <ops+db@a.example>,b@a.example,c@a.example',
  );
});

test('the field proxy decides, and otherwise the environment', () => {
  const env = {
    HTTPS_PROXY: 'secure:3128',
    http_proxy: 'http://plain:3128',
    NO_PROXY: '.corp.example, lan:9093,10.0.0.0/8,[fd00::1]',
  };
  const table: readonly [url: string, chosen: string, proxy?: string][] = [
    ['https://hooks.example/x', 'http://secure:3128'],
    ['http://hooks.example/x', 'http://plain:3128'],
    ['https://chat.corp.example/x', ''],
    ['https://corp.example/x', ''],
    ['https://notcorp.example/x', 'http://secure:3128'],
    ['http://am.lan:9093/x', ''],
    ['http://am.lan/x', 'http://plain:3128'],
    ['http://10.1.2.3/x', ''],
    ['http://[fd00::1]/x', ''],
    ['http://localhost:9093/x', ''],
    ['smtp://mail.example/?from=a@b&to=c@d', ''],
    ['https://hooks.example/x', '', 'none'],
    ['https://chat.corp.example/x', 'http://own:1', 'http://own:1'],
  ];
  for (const [url, chosen, proxy] of table) assert.is(proxyFor(parseReceiver({ url, proxy }), env), chosen, url);
  assert.throws(
    () => parseReceiver({ ...HOOK, proxy: 'socks5://ops:hunter2@x' }),
    ({ message }: Error) => message.includes('HTTP proxy') && !message.includes('hunter2'),
  );
});

test('a retired connector of Teams gets a warning, and a workflow does not', () => {
  const warnings = (url: string) => warningsAboutReceiver(parseReceiver({ url })).join();
  assert.match(warnings('https://x.webhook.office.com/webhookb2/1'), /retired/);
  assert.match(warnings('https://outlook.office.com/webhook/1'), /retired/);
  assert.is(warnings('https://x.environment.api.powerplatform.com/powerautomate/1'), '');
});

test('a field that a receiver does not use gets a warning, which shows no secret', () => {
  const mail = 'smtp://mail/?from=a@example.com&to=b@example.com';
  const ca = '-----BEGIN CERTIFICATE-----\nA';
  const table: readonly [written: object, warning: RegExp][] = [
    [{ ...HOOK, secret: 'hunter', dashboard: 'http://mon', repeat: '1h' }, /^$/],
    [{ url: `${mail}&hello=mon.example.com`, ca }, /^$/],
    [{ ...HOOK, kind: 'slack', secret: 'hunter' }, /secret is not used/],
    [{ url: mail, secret: 'hunter' }, /write the password into url/],
    [{ url: 'http://a:hunter@x/', secret: 'hunter' }, /sent in its place/],
    [{ ...HOOK, secret: 'hunter\nä' }, /only printable ASCII/],
    [{ url: 'https://a:hunter@ntfy.sh/ops', secret: 'hunter' }, /password in url are not used/],
    [{ url: 'https://events.pagerduty.com/?routing_key=hunter', secret: 'other' }, /routing_key in url is not used/],
    [{ url: `${mail}&cc=hunter@example.com` }, /knows only from, to, hello/],
    [{ url: `${mail}&hello=a%0D%0Ahunter` }, /hello in url is not used/],
    [{ ...HOOK, kind: 'heartbeat', logLines: true }, /logLines is not used/],
    [{ ...HOOK, kind: 'alertmanager', repeat: '1h' }, /repeat is not used/],
    [{ ...HOOK, ca }, /ca is not used/],
  ];
  for (const [written, warning] of table) {
    const warnings = warningsAboutReceiver(parseReceiver(written)).join();
    assert.match(warnings, warning);
    assert.not.match(warnings, 'hunter');
  }
});

test('Discord is asked to answer only when it has saved the message', () => {
  const url = 'https://discord.com/api/webhooks/1/x';
  const urlFor = (written: object) => payloadOf(parseReceiver(written), [notifiedAlert('web-1')], 0).url;
  assert.is(urlFor({ url }), `${url}?wait=true`);
  assert.is(urlFor({ url: `${url}?thread_id=5&wait=false` }), `${url}?thread_id=5&wait=true`);
  assert.is(urlFor({ url, alertmanager: { receiver: 'ops', type: 'discord' } }), `${url}?wait=true`);
});

test('an Alertmanager that refuses UTF-8 names gets them with underscores', async () => {
  const bodies: string[] = [];
  const send = createSender(async (_, { body }) => {
    bodies.push(body);
    const reason = 'it answered 400: "invalid label set: invalid name \\"team.name\\""';
    if (body.includes('team.name')) throw new NotSent({ fault: 'message', reason, afterMs: null });
  }, createVirtualClock());
  const alert = notifiedAlert('db-1', {
    labels: { alertname: 'Full', 'team.name': 'shop' },
    seriesLabels: EXACT_NAMES,
  });
  assert.equal(await send(parseReceiver({ url: 'http://a/api/v2/alerts' }), [alert]), { type: 'sent' });
  assert.match(bodies.join('\n'), /"team\.name":"shop".*\n.*"team_name":"shop"/);
});

test.run();
