// level: full
// Logins, links and tokens that expire, in a simulated cluster.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';

// Modules read their limits when they are loaded.
Object.assign(limits.access, { loginsPerPerson: 4, linkMs: 20_000, keepExpiredMs: 120_000 });
Object.assign(limits.access.logins, { max: 6 });
Object.assign(limits.access.audit, { changes: 3, logins: 3, acknowledgements: 2 });
const { createGate } = await import('../../../src/actors/transports/access.ts');
const { createAuditLog } = await import('../../../src/core/features/control/audit-log.ts');
const { answerOf, started } = await import('../../support/scenes.ts');

const ONE = 'broker-1' as BrokerId;
const accessOf = (world: World, at = 0) => world.broker(world.ids[at % world.ids.length] ?? ONE).access;
const names = (world: World) =>
  accessOf(world)
    .tokens.list()
    .map(({ name }) => name)
    .sort();
const login = (name: string) => ({
  person: { issuer: 'https://sso.example', subject: name },
  name,
  role: 'viewer' as const,
});
const logIn = (world: World, name: string) => answerOf(world, 'a login', accessOf(world).logins.issue(login(name)));
const create = (world: World, token: Json<'NewToken'>) =>
  answerOf(world, 'a token', accessOf(world).tokens.create(token));

function admit(world: World, token: string) {
  const { tokens } = accessOf(world);
  const gate = createGate({ tokens, needsTokens: true, noteUse: tokens.noteUse, clock: world.clockOf(ONE) });
  const call = { certificate: () => null, headers: { authorization: `Bearer ${token}` } };
  return gate.admit('viewer', call).then((caller) => ({ gate, caller }));
}

test('a token and a login end on time, also for open streams, and are swept later', async () => {
  const world = await started(1, 1, 1);
  const both = [
    await create(world, { role: 'viewer', name: 'script', expires: '10s' }),
    await answerOf(world, 'a login', accessOf(world).logins.issue({ ...login('anna'), lifetimeMs: 10_000 })),
  ];
  const ended: string[] = [];
  for (const { token } of both) {
    const { gate, caller } = await admit(world, token);
    gate.whenRevoked(caller, ({ message }) => ended.push(message));
  }
  await world.advance(9_000);
  assert.equal(ended.length, 0);
  await world.advance(1_000);
  assert.match(ended.join(), /^the token \w+ expired at .*,the login \w+ expired at /);
  for (const { token } of both) await assert.rejects(admit(world, token), { code: 'UNAUTHENTICATED' });
  await world.advance(60_000);
  assert.deepEqual(names(world), ['script']);
  await world.advance(120_000);
  assert.deepEqual(names(world), []);
  for (const expires of ['', '30', '0s', '-1d', '99999999d'])
    await assert.rejects(create(world, { role: 'viewer', expires }), { field: 'expires' });
});

test('a person who logs in again and again crowds out no other login, no token and no change', async () => {
  const world = await started(1, 3, 1);
  void accessOf(world).record('admin', 'removed a broker');
  await logIn(world, 'ben');
  const oldest = await logIn(world, 'anna');
  const atOnce = [0, 1, 2, 3].map((at) => accessOf(world, at).logins.issue(login('anna')));
  await answerOf(world, 'logins at all brokers', Promise.all(atOnce));
  await logIn(world, 'cleo');
  await assert.rejects(logIn(world, 'dora'), { code: 'RESOURCE_EXHAUSTED' });
  await create(world, { role: 'agent', name: 'hosts' });
  await world.advance(1_000);
  assert.deepEqual(names(world), ['anna', 'anna', 'anna', 'anna', 'ben', 'cleo', 'hosts']);
  assert.ok(accessOf(world).tokens.all.every(({ id }) => id !== oldest.id));
  const audit = accessOf(world).audit();
  assert.deepEqual(
    audit.map(({ what, isLogin }) => isLogin ?? what),
    [true, true, true, 'removed a broker'],
  );
  assert.match(`${audit[0]?.who} ${audit[0]?.what}`, /^viewer \w+ \(cleo\) logged in as cleo of https:/);
  assert.deepEqual(createAuditLog(audit).all, audit, 'a snapshot keeps them apart');
});

test('a link that is used at three brokers at once gives one login, which outlives a restart of all', async () => {
  const world = await started(2, 3, 1);
  async function newLink() {
    const { id, path } = await answerOf(
      world,
      'a link',
      accessOf(world).logins.createLink({ role: 'admin', name: 'Anna' }),
    );
    return { id, code: path.split('#')[1] ?? '' };
  }
  const redeem = (code: string) => answerOf(world, 'its use', accessOf(world).logins.redeem(code));
  const [{ code }, revoked, late] = [await newLink(), await newLink(), await newLink()];
  assert.equal(accessOf(world).tokens.all.length, 0, 'a link is no token');
  const tries = await answerOf(
    world,
    'three uses',
    Promise.allSettled([0, 1, 2].map((at) => accessOf(world, at).logins.redeem(code))),
  );
  const [token = '', ...more] = tries.flatMap((tried) => (tried.status === 'fulfilled' ? tried.value.token : []));
  assert.deepEqual(more, []);
  await answerOf(world, 'revoked', accessOf(world, 1).tokens.remove(revoked.id));
  for (const wrong of [code, token, revoked.code, `${late.code}x`])
    await assert.rejects(redeem(wrong), { code: 'NOT_FOUND' });
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.advance(20_000);
  await assert.rejects(redeem(late.code), { code: 'NOT_FOUND' });
  assert.equal((await admit(world, token)).caller.tokenName, 'Anna');
});

test('many requests cause one write, and every broker then knows the last use', async () => {
  const world = await started(1, 3, 1);
  const { token } = await create(world, { role: 'viewer' });
  await world.advance(10_000);
  const [before, began] = [accessOf(world).tokens.index(), world.clock.now()];
  for (let request = 0; request < 100; request++) await admit(world, token).then(() => world.advance(200));
  assert.equal(accessOf(world).tokens.index() - before, 1);
  assert.ok((accessOf(world, 2).tokens.list()[0]?.lastUsedMs ?? 0) >= began);
});

test('acknowledgements push no change out of the audit log', async () => {
  const world = await started(1, 1, 1);
  for (const what of ['removed a broker', ...[1, 2, 3, 4].map((id) => `acknowledged the alert ${id}`)]) {
    void accessOf(world).record('admin', what);
    await world.advance(100);
  }
  assert.deepEqual(
    accessOf(world)
      .audit()
      .map(({ what }) => what),
    ['acknowledged the alert 4', 'acknowledged the alert 3', 'removed a broker'],
  );
});

test.run();
