// Nothing happens outside the audit log: whole brokers on virtual time, with the routes that their HTTP port has.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { brokerRoutes } from '../../../src/actors/broker/broker-routes.ts';
import { auditedRoutes } from '../../../src/actors/cluster/access/audited-routes.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createAuditLog } from '../../../src/core/features/control/audit-log.ts';
import { FEATURES } from '../../../src/core/features/control/features.ts';
import { allReady, answerOf, started } from '../../support/scenes.ts';

const test = suite('audit log');
const FIRST = 'broker-1' as BrokerId;
const SECOND = 'broker-2' as BrokerId;
const THIRD = 'broker-3' as BrokerId;

/** Each call resolves to `done`, or to the code of its error. */
function clientOf(world: World, id = FIRST) {
  const broker = world.broker(id);
  const routes = auditedRoutes(
    brokerRoutes(broker, world.clockOf(id), world.inspector(id), () => ''),
    broker.access,
  );
  async function call(
    key: string,
    { params = {}, query = '', body }: { params?: object; query?: string; body?: object },
  ) {
    const route = routes.find(({ method, path }) => `${method} ${path}` === key) ?? assert.fail(key);
    const request = { params: { ...params }, query: new URLSearchParams(query), headers: {}, body };
    return Promise.resolve()
      .then(() => route.handle(request))
      .then(
        () => 'done',
        ({ code }: VedetteError) => code,
      );
  }
  return {
    call,
    search: (text: string) => call('GET /api/v1/logs', { query: `text=${text}` }),
    silence: (why: string) => call('POST /api/v1/silences', { body: { rules: ['host-offline'], for: '1h', why } }),
  };
}

const entriesOf = (world: World): string[] =>
  world
    .broker(FIRST)
    .access.audit()
    .map(({ what }) => what);

test('in a burst, a search has its entry or is refused, and a silence does not wait for it', async () => {
  const world = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1, latency: { networkMs: 2, syncMs: 5 } });
  for (const id of world.ids) world.start(id);
  await world.until('all are ready', allReady(world));
  const { search, silence } = clientOf(world);
  const texts = Array.from({ length: 3 * limits.control.waitingMax }, (_, at) => `word-${at}`);
  let answered = 0;
  const searches = Promise.all(texts.map((text) => search(text).then((code) => (code === 'done' && answered++, code))));
  assert.equal(await answerOf(world, 'the silence', silence('deploy')), 'done');
  assert.ok(answered < limits.control.waitingMax / 2, `${answered} searches came first`);
  const codes = await answerOf(world, 'the searches', searches);
  assert.deepEqual(new Set(codes), new Set(['done', 'RESOURCE_EXHAUSTED']));
  assert.equal(await answerOf(world, 'a refused search, again', search(texts.at(-1) ?? '')), 'done');
  await world.advance(500);
  const logged = entriesOf(world).flatMap((what) => /text "(.*)"$/.exec(what)?.[1] ?? []);
  assert.deepEqual(logged.toReversed(), [...texts.filter((_, at) => codes[at] === 'done'), texts.at(-1)]);
});

test("a person's annotation has an entry", async () => {
  const world = await started(1, 3, 1);
  const annotating = clientOf(world).call('POST /api/v1/annotations', { body: { text: 'deployed' } });
  assert.equal(await answerOf(world, 'the annotation', annotating), 'done');
  assert.match(entriesOf(world).join(), /annotations.*deployed/);
});

test('without a majority, nothing is changed or searched, also not later', async () => {
  const world = await started(2, 3, 1);
  const { search, silence } = clientOf(world);
  assert.equal(await answerOf(world, 'the first silence', silence('before')), 'done');
  for (const id of [SECOND, THIRD]) world.crash(id);
  const codes = await answerOf(world, 'the refusals', Promise.all([silence('meanwhile'), search('word')]));
  assert.deepEqual(codes, ['UNAVAILABLE', 'UNAVAILABLE']);
  world.start(SECOND);
  await world.advance(20_000);
  assert.equal(world.broker(FIRST).alerts.silences().length, 1);
  assert.match(
    entriesOf(world)
      .filter((what) => what.includes('silence'))
      .join('\n'),
    /^saved the silence .*before.*$/,
  );
});

test('at whichever step its broker dies, a silence that takes effect has an entry', async () => {
  const world = await started(3, 3, 1);
  const seen = new Set<string>();
  for (let steps = 1; !seen.has('saved'); steps++) {
    const why = `step ${steps}.`;
    assert.equal(await answerOf(world, 'a first change', clientOf(world, THIRD).silence('opens the sessions')), 'done');
    void clientOf(world, THIRD).silence(why);
    for (let step = 0; step < steps; step++) await world.advance(1);
    world.crash(THIRD);
    world.start(THIRD);
    await world.until('all are ready', allReady(world));
    await world.advance(500);
    const isSet = JSON.stringify(world.broker(FIRST).alerts.silences()).includes(why);
    const [entry = '', ...others] = entriesOf(world).filter((what) => what.includes(why));
    assert.deepEqual(others, []);
    if (!isSet) assert.doesNotMatch(entry, /^saved/);
    else seen.add(/^saved|the outcome is not known/.exec(entry)?.[0] ?? assert.fail(`no entry after ${why}`));
  }
  assert.deepEqual([...seen], ['the outcome is not known', 'saved']);
});

test('a refused request leaves no entry, and one that only reads needs none', async () => {
  const world = await started(4, 1, 1);
  const { call } = clientOf(world);
  const codes = Promise.all([
    call('DELETE /api/v1/checks/{name}', { params: { name: 'none' } }),
    call('POST /api/v1/silences', { body: { deep: JSON.parse(`${'['.repeat(9_000)}${']'.repeat(9_000)}`) } }),
    call('POST /api/v1/alerts/test', { body: { promql: 'vector(1)', since: '1m' } }),
  ]);
  assert.deepEqual(await answerOf(world, 'the answers', codes), ['NOT_FOUND', 'INVALID_ARGUMENT', 'done']);
  assert.deepEqual(entriesOf(world), []);
});

test('open requests push out no change, and outlast a snapshot', () => {
  const features = new Set<string>(FEATURES);
  const log = createAuditLog();
  log.add(1, 0, { what: 'deleted a rule' }, features);
  for (let index = 2; index < 2_100; index++) log.add(index, 0, { what: 'requested', opens: `${index}` }, features);
  const restored = createAuditLog(log.all);
  for (const index of [3_000, 3_001]) restored.add(index, 0, { what: 'saved a rule', closes: '2099' }, features);
  assert.equal(restored.all.length, 1 + limits.access.audit.open);
  assert.deepEqual(
    restored.all.filter(({ openId }) => openId === undefined).map(({ what }) => what),
    ['deleted a rule', 'saved a rule'],
  );
});

test.run();
