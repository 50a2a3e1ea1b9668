// level: full
// What a deleted receiver leaves in the rotations and rules that named it.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('deleted receivers');
const CHAT = { kind: 'slack', url: 'https://chat.test/' };

async function started(members: readonly string[]) {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, heartbeatMs: 500 });
  const id = world.ids[0] as BrokerId;
  world.start(id);
  await world.until('it is ready', allReady(world));
  async function call<Body>(method: 'GET' | 'PUT' | 'DELETE', path: string, body?: object): Promise<Body> {
    const asked = world.fetchJson(`http-${id}:1`, `/api/v1/alerts/${path}`, { method, body });
    const answer = await answerOf(world, path, asked);
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    return answer.body as Body;
  }
  for (const name of members) await call('PUT', `receivers/${name}`, CHAT);
  const rotation = { receivers: members, start: Math.floor(world.clock.now()), shift: '1h', zone: 'UTC' };
  return { call, rotation, pager: () => call<Json<'Receiver'>>('GET', 'receivers/pager') };
}

test('a new receiver gets no shift or override of a deleted one, and the others keep their shifts', async () => {
  const { call, rotation, pager } = await started(['ana', 'ben', 'cy']);
  const overrides = [{ receiver: 'ana', from: rotation.start, until: rotation.start + 60_000 }];
  await call('PUT', 'receivers/pager', { rotation: { ...rotation, overrides } });
  await call('DELETE', 'receivers/ana');
  await call('PUT', 'receivers/ana', CHAT);
  assert.equal((await pager()).duty?.now, 'ben');
  assert.deepEqual((await pager()).rotation, { ...rotation, receivers: ['ben', 'ben', 'cy'] });
  await call('DELETE', 'receivers/cy');
  assert.deepEqual((await pager()).rotation?.receivers, ['ben']);
});

test('a rule loses the name of a deleted receiver, and keeps its other fields', async () => {
  const { call } = await started(['ana', 'ben']);
  const ruleOf = async (name: string) => (await call<{ rule: object }>('GET', `rules/${name}`)).rule;
  await call('PUT', 'rules/busy', { metric: 'test.counter', threshold: 1, to: ['ana', 'ben'] });
  await call('PUT', 'rules/cpu-high', { to: ['ana', 'ben'] });
  const before = [await ruleOf('busy'), await ruleOf('cpu-high')];
  await call('DELETE', 'receivers/ana');
  assert.deepEqual(
    [await ruleOf('busy'), await ruleOf('cpu-high')],
    before.map((rule) => ({ ...rule, to: ['ben'] })),
  );
});

test('a rotation or a rule that names nobody else keeps the name, and the answer says so', async () => {
  const { call, rotation, pager } = await started(['ana']);
  await call('PUT', 'receivers/pager', { rotation });
  await call('PUT', 'rules/cpu-high', { to: ['ana'] });
  const { warnings = [] } = await call<Json<'DeletedName'>>('DELETE', 'receivers/ana');
  assert.match(warnings.join('\n'), /keep its name.*: the rotation pager, the rule cpu-high$/m);
  assert.deepEqual((await pager()).rotation, rotation);
});

test.run();
