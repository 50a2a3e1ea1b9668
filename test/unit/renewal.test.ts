import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keepRenewed } from '../../src/actors/dashboard/renewal.ts';
import { parseDomain } from '../../src/cli/access/domain.ts';
import { createVirtualClock } from '../../src/streams/virtual-clock.ts';

const HOUR = 3_600_000;

function renewing() {
  const clock = createVirtualClock();
  const authority = { isUp: true, orders: 0 };
  async function renew() {
    authority.orders++;
    if (!authority.isUp) throw new Error('port 80 is closed');
    return { fromMs: clock.now(), toMs: clock.now() + 90 * 24 * HOUR };
  }
  const renewal = keepRenewed({ domain: 'mon.example', stored: null, renew, clock, say() {}, warn() {} });
  async function pass(hours: number, stepMs = HOUR): Promise<void> {
    for (let ms = 0; ms < hours * HOUR; ms += stepMs) {
      clock.advance(stepMs);
      await new Promise(setImmediate);
    }
  }
  return { authority, pass, problem: () => renewal.report().problem };
}

test('a certificate is renewed a month before its end, and only a lasting failure is reported', async () => {
  const { authority, pass, problem } = renewing();
  await pass(60 * 24 - 1);
  assert.is(authority.orders, 1);
  authority.isUp = false;
  await pass(2);
  assert.equal([authority.orders > 1, problem()], [true, '']);
  await pass(2);
  assert.is(problem(), 'expires in 30 d, and cannot be renewed: port 80 is closed');
  authority.isUp = true;
  await pass(1);
  assert.is(problem(), '');
});

test('without a first certificate, the problem is reported within minutes, and attempts become rare', async () => {
  const { authority, pass, problem } = renewing();
  authority.isUp = false;
  await pass(0.05, 10_000);
  assert.is(problem(), 'cannot be issued for mon.example: port 80 is closed');
  await pass(5, 60_000);
  assert.ok(authority.orders <= 12, `${authority.orders}`);
});

test('a domain is read as people write it, and anything else is refused', () => {
  assert.equal(['Mon.Example.com.', 'büro.example'].map(parseDomain), ['mon.example.com', 'xn--bro-hoa.example']);
  for (const text of [
    'https://mon.example',
    'mon.example:443',
    '*.example.com',
    '10.0.0.1',
    'mon',
    'a.de,b.de',
    '../a.b',
  ])
    assert.throws(() => parseDomain(text), /should be one name in the DNS/, text);
});

test.run();
