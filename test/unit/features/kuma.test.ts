// A monitor of Uptime Kuma becomes a check with the same meaning, or says why not.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkJson } from '../../../src/core/features/checks/check.ts';
import { translateMonitors } from '../../../src/core/features/checks/kuma.ts';
import { KUMA_MONITORS, kumaMonitors } from '../../support/kuma-monitors.ts';

const translate = (monitors: object[]): Record<string, unknown>[] =>
  translateMonitors(monitors).map((one) =>
    'check' in one ? { name: one.name, ...checkJson(one.check), notes: one.notes } : one,
  );
const one = (fields: object) =>
  translate(kumaMonitors({ url: 'http://a.test', hostname: 'a.test', ...fields }))[0] ?? {};

test('a monitor keeps its request, and gets the title and the pause of its group', () => {
  const [group, page, job, dns, other] = translate(KUMA_MONITORS);
  assert.equal(page, {
    name: 'cafe-page',
    title: 'Shop / Café page',
    url: 'https://shop.test/',
    every: '1m',
    timeout: '48s',
    retries: 2,
    from: {},
    expect: { status: '200-299', absent: 'Fatal' },
    method: 'POST',
    body: '<a/>',
    headers: {
      'Content-Type': 'text/xml; charset=utf-8',
      Authorization: `Basic ${Buffer.from('ann:wörd').toString('base64')}`,
      'X-Key': 'SECRET',
    },
    insecure: true,
    paused: true,
    notes: ['Its description is left out.', 'Its retries end after 6s, not 2m.'],
  });
  assert.is(job?.['heartbeat'], '4201s');
  assert.is(dns?.['url'], 'dns://[::1]:53/shop.test?type=MX');
  assert.match(String(group?.['reason']), 'it is a group');
  assert.is(other?.['reason'], 'vedette has no check of the type "redis"');
});

test('a redirect is followed as in Kuma, even if its status is accepted', () => {
  const accepted_statuscodes = ['200-299', '300-399'];
  assert.equal(one({ accepted_statuscodes })['expect'], { status: ['200-300', '304-306', '309-399'] });
  assert.equal(one({ accepted_statuscodes, maxredirects: 0 })['expect'], { status: '200-399' });
  assert.equal(one({ maxredirects: 0 })['notes'], ['It follows each redirect whose status is not accepted.']);
});

test('ports, mail and DNS get the URL that asks the same', () => {
  const certificate = { type: 'port', expiryNotification: true };
  for (const [fields, url] of [
    [{ type: 'ping', hostname: '2001:db8::1' }, 'ping://[2001:db8::1]'],
    [{ type: 'port', port: 636, smtpSecurity: 'secure' }, 'tcp://a.test:636'],
    [{ ...certificate, port: 636, smtpSecurity: 'secure' }, 'tls://a.test:636'],
    [{ ...certificate, port: 143, smtpSecurity: 'starttls' }, 'imap://a.test:143'],
    [{ type: 'smtp', port: 465, smtpSecurity: 'secure' }, 'smtps://a.test:465'],
    [{ type: 'smtp', smtpSecurity: 'nostarttls' }, 'tcp://a.test:25'],
    [
      { type: 'dns', hostname: '10.0.0.9', dns_resolve_server: 'ns', dns_resolve_type: 'PTR' },
      'dns://ns:53/9.0.0.10.in-addr.arpa?type=PTR',
    ],
  ] as const)
    assert.is(one(fields)['url'], url);
  assert.match(String(one({ ...certificate, port: 636, smtpSecurity: 'secure' })['notes']), 'certificate is invalid');
  const dns = (operator: string) =>
    one({ type: 'dns', dns_resolve_server: 'ns', conditions: [{ operator, value: '10.0.0.9' }] });
  assert.equal(dns('equals')['expect'], { text: '10.0.0.9' });
  assert.equal(dns('not_equals')['notes'], ['Its conditions are left out: any record is enough.']);
});

test('what is beyond a limit is cut with a note, and what would mean something else is left out', () => {
  assert.equal(one({ interval: 604_800, timeout: 90 })['notes'], [
    'Its interval is 1d, not 7d.',
    'Its timeout is 1m, not 90s.',
  ]);
  for (const [fields, reason] of [
    [{ upsideDown: true }, 'upside down'],
    [{ authMethod: 'oauth2-cc' }, 'cannot log in by oauth2-cc'],
    [{ proxyId: 1 }, 'no proxy'],
    [{ headers: '{' }, '"headers" is not JSON'],
    [{ url: 'ftp://a.test' }, 'url must begin with'],
  ] as const)
    assert.match(String(one(fields)['reason']), reason);
});

test('each monitor gets a name of its own', () => {
  const monitors = kumaMonitors({ name: 'My site' }, { name: 'my SITE!' }, { name: '路由器' });
  assert.equal(
    translate(monitors.reverse()).map(({ name }) => name),
    ['my-site', 'my-site-2', 'monitor-3'],
  );
});

test('a monitor of which Kuma told nobody gets a note', () => {
  assert.match(String(one({ notificationIDList: {} })['notes']), 'but here it alerts');
  assert.equal(one({ notificationIDList: { 1: true } })['notes'], []);
});

test('deep groups and long lists of statuses are left out', () => {
  const groups = Array.from({ length: 30 }, (_, parent) => ({ type: 'group', parent }));
  assert.is(translate(kumaMonitors(...groups, { parent: 30 })).at(-1)?.['reason'], 'it is inside more than 20 groups');
  assert.is(one({ accepted_statuscodes: Array(100_000).fill('200') })['reason'], 'it lists more than 500 statuses');
});

test.run();
