// The dashboard's copy of the tokens, when no broker can confirm in time that it is current, or the brokers refuse to give it.
import { strict as assert } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import { NEVER } from 'rxjs';
import { test } from 'uvu';
import { loginProblemOf, mintToken } from '../../../src/actors/cluster/access/tokens.ts';
import { createKnownTokens } from '../../../src/actors/dashboard/known-tokens.ts';
import { createGate } from '../../../src/actors/transports/access.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

test('a later entry revokes a token; a broker that is behind, or names no entry, does not bring it back', async () => {
  const clock = createVirtualClock();
  const withToken = { version: 'one', tokens: [{ id: 'guest' }], isCurrent: false };
  const answers = [
    { ...withToken, index: 10 },
    { version: 'none', tokens: [], isCurrent: false, index: 20 },
    { ...withToken, index: 15 },
    withToken,
  ];
  const tokens = createKnownTokens({
    pool: { brokers: [{ id: 'b1', grpcAddress: 'b1:1', httpAddress: 'b1:2' }] },
    fetchJson: () => Promise.resolve({ status: 200, body: answers.shift() }),
    clock,
    warn() {},
  });
  const counts: number[] = [];
  while (counts.length < 4) {
    await setImmediate();
    counts.push(tokens.all.length);
    if (answers.length > 0) clock.advance(limits.access.retryMs);
  }
  tokens.stop();
  assert.deepEqual(counts, [1, 0, 0, 0]);
});

test('if the brokers refuse the token of the dashboard itself, its callers are told so', async () => {
  const tokens = createKnownTokens({
    pool: { brokers: [{ id: 'b1', grpcAddress: 'b1:1', httpAddress: 'b1:2' }] },
    fetchJson: () => Promise.resolve({ status: 403, body: {} }),
    clock: createVirtualClock(),
    warn() {},
  });
  await setImmediate();
  tokens.stop();
  await assert.rejects(createGate({ tokens, needsTokens: true }).check('any', 'from here'), (error: VedetteError) => {
    assert.match(error.message, /the brokers refuse this dashboard.*without VEDETTE_TOKEN/);
    return loginProblemOf(error) === 'refused';
  });
});

test('a broker that may lack the newest tokens does not call an unknown one wrong', async () => {
  const tokens = { areLoaded: true, mayBeOld: true, all: [], changes: NEVER };
  await assert.rejects(createGate({ tokens, needsTokens: true }).check('new', 'from here'), { code: 'UNAVAILABLE' });
});

test('a dashboard whose broker hangs waits for a new token from the next broker, and calls it wrong only when a broker says so', async () => {
  const { token, hash } = mintToken('new', () => 'a'.repeat(20));
  async function outcomeIf(afterHang: object) {
    const clock = createVirtualClock();
    const answers = [{ version: 'old', tokens: [], isCurrent: true }, null];
    const tokens = createKnownTokens({
      pool: { brokers: ['b1', 'b2'].map((id) => ({ id, grpcAddress: `${id}:1`, httpAddress: `${id}:2` })) },
      async fetchJson() {
        const body = answers.length > 0 ? answers.shift() : afterHang;
        if (body !== afterHang && body !== null) return { status: 200, body };
        await sleep(clock, body === null ? 2_500 : 100);
        return { status: body === null ? 504 : 200, body };
      },
      clock,
      warn() {},
    });
    await setImmediate();
    let outcome = '';
    createGate({ tokens, needsTokens: true, clock })
      .check(token, 'from here')
      .then(
        ({ id }) => (outcome = id),
        ({ code }: VedetteError) => (outcome = code),
      );
    for (; outcome === ''; await setImmediate()) clock.advance(100);
    tokens.stop();
    return outcome;
  }
  assert.equal(await outcomeIf({ version: 'new', tokens: [{ id: 'new', hash }], isCurrent: true }), 'new');
  assert.equal(await outcomeIf({ version: 'old', tokens: [], isCurrent: true }), 'UNAUTHENTICATED');
  assert.equal(await outcomeIf({ version: 'old', tokens: [], isCurrent: false }), 'UNAVAILABLE');
});

test('a dashboard that has just started accepts a token as soon as it has found a broker', async () => {
  const { token, hash } = mintToken('first', () => 'a'.repeat(20));
  const clock = createVirtualClock();
  const pool = { brokers: [{ id: 'b1', grpcAddress: 'b1:1', httpAddress: '' }] };
  async function fetchJson() {
    await sleep(clock, 100);
    return { status: 200, body: { version: 'v', tokens: [{ id: 'first', hash }], isCurrent: true } };
  }
  const tokens = createKnownTokens({ pool, fetchJson, clock, warn() {} });
  const checked = createGate({ tokens, needsTokens: true, clock }).check(token, 'from here');
  pool.brokers = [{ id: 'b1', grpcAddress: 'b1:1', httpAddress: 'b1:2' }];
  for (let ms = 0; ms < 1_000; ms += 100) await setImmediate().then(() => clock.advance(100));
  assert.equal((await checked).id, 'first');
  tokens.stop();
});

test('only the single broker of its own host may keep a dashboard waiting long, because it has no other to ask', async () => {
  async function secondRequest(ids: readonly string[], isBrokerLocal: boolean) {
    const clock = createVirtualClock();
    const requests: [string, number | undefined][] = [];
    const tokens = createKnownTokens({
      pool: { brokers: ids.map((id) => ({ id, grpcAddress: `${id}:1`, httpAddress: `${id}:2` })) },
      fetchJson(_address, path, _change, waitMs) {
        requests.push([path, waitMs]);
        return Promise.resolve({ status: 200, body: { version: 'one', tokens: [], isCurrent: true } });
      },
      isBrokerLocal,
      clock,
      warn() {},
    });
    await setImmediate();
    clock.advance(1);
    tokens.stop();
    return requests[1];
  }
  const path = '/api/v1/tokens/known?version=one';
  assert.deepEqual(await secondRequest(['b1'], true), [`${path}&long=true`, limits.access.longestPollMs]);
  assert.deepEqual(await secondRequest(['b1'], false), [path, 0]);
  assert.deepEqual(await secondRequest(['b1', 'b2', 'b3'], true), [path, 0]);
});

test.run();
