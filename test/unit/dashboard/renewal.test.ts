import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AskLater, keepRenewed } from '../../../src/actors/dashboard/renewal.ts';
import { createKey, orderCertificate } from '../../../src/actors/transports/acme/order.ts';
import { parseDomain } from '../../../src/cli/manage/access/domain.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { startTalking } from '../../support/probe-servers.ts';

const HOUR = 3_600_000;

function renewing() {
  const clock = createVirtualClock();
  const authority = { isUp: true, isHeld: false, orders: 0, error: new Error('port 80 is closed') };
  async function renew() {
    authority.orders++;
    if (!authority.isUp) throw authority.error;
    return { fromMs: clock.now(), toMs: clock.now() + 90 * 24 * HOUR };
  }
  const renewal = keepRenewed({
    domain: 'mon.example',
    stored: null,
    renew,
    isHeld: async () => authority.isHeld,
    clock,
    say() {},
    warn() {},
  });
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

test('a restored cluster renews its certificate when its hold ends, and gets a first one at once', async () => {
  const { authority, pass, problem } = renewing();
  authority.isHeld = true;
  await pass(65 * 24);
  assert.equal([authority.orders, problem()], [1, '']);
  authority.isHeld = false;
  await pass(1);
  assert.is(authority.orders, 2);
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

test('after weeks of failures, there is one attempt a day', async () => {
  const { authority, pass } = renewing();
  authority.isUp = false;
  await pass(20 * 24);
  authority.orders = 0;
  await pass(10 * 24);
  assert.is(authority.orders, 10);
});

test("the authority's Retry-After is obeyed, and a long one is reported at once", async () => {
  const answer = 'HTTP/1.0 429 -\r\nRetry-After: 36000\r\n\r\n{"detail": "too many orders"}';
  const port = await startTalking((socket) => socket.once('data', () => socket.end(answer)));
  const order = { domain: 'mon.example', directoryUrl: `http://127.0.0.1:${port}/`, challenges: new Map() };
  const error = await orderCertificate({ ...order, accountKey: await createKey() }).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof AskLater);
  const { authority, pass, problem } = renewing();
  Object.assign(authority, { isUp: false, error });
  await pass(9);
  assert.equal([authority.orders, problem()], [1, 'cannot be issued for mon.example: too many orders']);
  await pass(3);
  assert.is(authority.orders, 2);
});

test.run();
