// level: slow
// Dashboards and annotations over HTTP. Complete brokers run on virtual time.
import { rejects } from 'node:assert/strict';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { annotationRoutes } from '../../../src/actors/features/annotations/annotation-routes.ts';
import { localCaller } from '../../../src/actors/base/api/caller.ts';
import { fillPath } from '../../../src/actors/base/api/http-path.ts';
import { createLocalPool } from '../../../src/actors/base/api/query-client.ts';
import type { Answer, CallArguments, Json } from '../../../src/actors/base/api/table/json.ts';
import { type RouteKey, splitKey } from '../../../src/actors/base/api/table/routes.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { allReady, answerOf, startAgent, started } from '../../support/scenes.ts';

const test = suite('dashboards and annotations');

const [FIRST, SECOND, THIRD] = [1, 2, 3].map((n) => `broker-${n}`) as [BrokerId, BrokerId, BrokerId];
const UP = { queries: ['up{instance=~"$hosts"}'] };

type Texts = Readonly<Record<string, string>>;

function clientOf(cluster: World, id = FIRST) {
  async function call<Key extends RouteKey>(key: Key, ...[parts]: CallArguments<Key>): Promise<Answer<Key>> {
    const { params, query, body } = (parts ?? {}) as { params?: Texts; query?: Texts; body?: object };
    const [method, path] = splitKey(key);
    const sent = cluster.fetchJson(`http-${id}:1`, fillPath(path, params, query), { method, body });
    const answer = await answerOf(cluster, key, sent);
    if (answer.status === 200) return answer.body as Answer<Key>;
    const { code, message } = (answer.body as Json<'Failure'>).error;
    throw new Error(`${code}: ${message}`);
  }
  return {
    call,
    save: (name: string, body: object) => call('PUT /api/v1/dashboards/{name}', { params: { name }, body }),
    read: (name: string) => call('GET /api/v1/dashboards/{name}', { params: { name } }),
    annotate: (body: object) => call('POST /api/v1/annotations', { body: body as Json<'NewAnnotation'> }),
    texts: async (query: Texts = {}) =>
      (await call('GET /api/v1/annotations', { query })).annotations.map(({ text }) => text),
  };
}

async function restart(cluster: World, ids = cluster.ids): Promise<void> {
  for (const id of ids) cluster.crash(id);
  for (const id of ids) cluster.start(id);
  await cluster.until('the brokers are back', allReady(cluster));
}

test('every broker has a dashboard at once, and nobody overwrites an unseen change', async () => {
  const cluster = await started(1, 3, 1);
  const [anna, ben] = [clientOf(cluster, FIRST), clientOf(cluster, SECOND)];
  const name = 'Bases de données #1';
  const saved = await anna.save(name, { hosts: 'db-*, web-1', panels: [{ query: 'up' }], version: 0 });
  assert.equal(await ben.read(name), {
    ...{ name, version: saved.version, description: '', hosts: ['db-*', 'web-1'], window: '1h' },
    panels: [{ title: '', kind: 'chart', queries: [{ promql: 'up' }] }],
  });
  await ben.save(name, { ...saved, window: '6h' });
  await rejects(anna.save(name, { ...saved, panels: [] }), /ABORTED: .* has changed meanwhile/);
  await rejects(anna.save(name, { version: 0 }), /ABORTED/);
  assert.is((await anna.read(name)).panels.length, 1);
  await rejects(anna.read('Bases de donnees #1'), /NOT_FOUND: .*did you mean Bases de données #1/);

  // Without a quorum, people need their dashboards most.
  cluster.crash(SECOND);
  cluster.crash(THIRD);
  await cluster.advance(5_000);
  const { dashboards, complete } = await anna.call('GET /api/v1/dashboards');
  assert.equal([dashboards.map(({ panelCount }) => panelCount), complete], [[1], false]);
  assert.is((await anna.read(name)).window, '6h');
  await rejects(anna.read('other'), /UNAVAILABLE/);
});

test('a mistake is refused with its place and what would be right', async () => {
  const cluster = await started(1, 1, 1);
  const { save, annotate, call } = clientOf(cluster);
  const second = (query: string) => ({ panels: [UP, { queries: ['1', query] }] });
  for (const [body, message] of [
    [{ panel: [] }, /has no field "panel"; did you mean panels/],
    [{ window: 60 }, /window is 60; it must be a duration/],
    [{ panels: [{ ...UP, kind: 'map' }] }, /panels\[0\]: kind is "map"; it must be one of "chart"/],
    [{ panels: [{ ...UP, unit: 'byte' }] }, /unit is "byte"; it must be one of .*"By"/],
    [{ panels: [{ title: 'a' }] }, /panels\[0\]: it has 0 queries/],
    [{ panels: Array(2_001).fill(UP) }, /at most 2000/],
    [second('sum(up'), /panels\[1\].queries\[1\]: .*unexpected end of input/],
    [second('up{instance="$hosts"}'), /needs =~ or !~/],
    [second('up{instance=~"$node"}'), /there is no variable \$node/],
    [second('rate(up[$interval])'), /there is no variable \$interval/],
    [{ panels: [{ ...UP, place: { x: 20, y: 0, width: 8, height: 8 } }] }, /panels\[0\].place: x is 20 and width is 8/],
    [{ panels: [{ ...UP, overrides: [{ regex: '(' }] }] }, /panels\[0\].overrides\[0\]: regex is "\("; it must be/],
    [{ panels: [{ ...UP, repeat: 'job' }] }, /repeat is "job"; it must be the name of a variable/],
    [{ panels: [{ ...UP, min: 'low' }] }, /min is "low"; it must be a number/],
    [{ variables: [{ name: 'a', kind: 'query' }] }, /variables\[0\]: query is missing/],
    [{ panels: [{ kind: 'text', text: 'é'.repeat(500_000) }] }, /bytes as JSON; the limit is 983040/],
  ] as const)
    await rejects(save('a', body), message);
  for (const name of ['a/b', ' a', 'a\n', 'a'.repeat(101)]) await rejects(save(name, {}), /must have 1 to 100/);
  await save('a', second('rate(up[step()])'));
  await save('a', second('label_replace(up{service="MSSQL$EXPRESS"}, "a", "$name", "b", "(?P<name>.*)") # $why'));

  const seconds = Math.floor(cluster.clock.now() / 1000);
  await rejects(annotate({ text: ' ' }), /text is missing/);
  await rejects(annotate({ text: 'a', host: 'b' }), /did you mean hosts/);
  await rejects(annotate({ text: 'a', atMs: seconds }), new RegExp(`looks like seconds; use ${seconds}000`));
  await rejects(annotate({ text: 'a', atMs: seconds * 1e6 }), /until a year from now/);
  await rejects(annotate({ text: 'a'.repeat(2_001) }), /the limit is 2000/);
  await rejects(call('GET /api/v1/annotations', { query: { limit: '0' } }), /limit is "0"/);
});

test('annotations are found by time and by host, and a repeated request adds nothing', async () => {
  const cluster = await started(1, 1, 1);
  const { annotate, texts, call } = clientOf(cluster);
  startAgent(cluster, 'web-1', 0, 1_000);
  await cluster.advance(3_000);
  const earlier = { text: 'web', hosts: ['web-*'], atMs: cluster.clock.now() - 3_600_000 };
  const { id, warnings } = await annotate(earlier);
  assert.equal([(await annotate(earlier)).id, warnings], [id, []]);
  await annotate({ text: 'all\r\n' });
  await cluster.advance(10);
  assert.equal((await annotate({ text: 'typo', hosts: 'wbe-1' })).warnings, [
    'no host matches "wbe-1"; did you mean web-1?',
  ]);
  assert.equal(await texts(), ['typo', 'all', 'web']);
  assert.equal(await texts({ hosts: 'web-1' }), ['all', 'web']);
  assert.equal(await texts({ hosts: 'wbe-1:9100' }), ['typo', 'all']);
  assert.equal(await texts({ hosts: 'wb*,db-1' }), ['typo', 'all']);
  assert.equal(await texts({ start: '-2h', end: '-30m' }), ['web']);
  const some = await call('GET /api/v1/annotations', { query: { limit: '1' } });
  assert.is(some.incompleteReason, 'these are the newest 1 of 3 annotations');
  await call('DELETE /api/v1/annotations/{id}', { params: { id } });
  assert.equal(await texts(), ['typo', 'all']);
  await rejects(call('DELETE /api/v1/annotations/{id}', { params: { id } }), /NOT_FOUND/);
});

test("an agent's token annotates only its own hosts", async () => {
  const cluster = await started(1, 1, 1);
  const { documents, service } = cluster.broker(FIRST);
  const post = annotationRoutes(documents, createLocalPool(service)).find(({ method }) => method === 'POST');
  const caller = { ...localCaller, hosts: ['web-*', 'db-?'] };
  const request = { params: {}, query: new URLSearchParams(), headers: {}, caller };
  const annotate = (...hosts: string[]) =>
    answerOf(cluster, 'an answer', Promise.resolve(post?.handle({ ...request, body: { text: 'a', hosts } })));
  await annotate('web-1', 'web-eu-*', 'db-1', 'db-?');
  await rejects(annotate('web-1', 'db-*'), /cannot annotate "db-\*"/);
  await rejects(annotate(), /cannot annotate all hosts/);
});

test('a limited token pushes out only its own annotations, also through several brokers at once', async () => {
  const cluster = await started(3, 3, 1);
  const posts = cluster.ids.map((id) => {
    const { documents, service } = cluster.broker(id);
    return annotationRoutes(documents, createLocalPool(service)).find(({ method }) => method === 'POST');
  });
  const post = async (tokenId: string, at: number, body: object) => {
    const caller = { ...localCaller, role: 'agent', tokenId, hosts: [`${tokenId}-*`] } as const;
    const request = { params: {}, query: new URLSearchParams(), headers: {}, caller, body };
    return (await posts[at % posts.length]?.handle(request)) as { id: string; warnings: string[] };
  };
  const ofDb = { text: 'of db', hosts: ['db-1'], atMs: Math.round(cluster.clock.now()) };
  const first = await answerOf(cluster, 'an answer', post('db', 0, ofDb));
  await clientOf(cluster).annotate({ text: 'of an admin' });

  // Together they are larger than the whole room, and later than the others.
  const hosts = Array.from({ length: 30 }, (_, at) => `web-${at}-${'x'.repeat(990)}`);
  const flood = Array.from({ length: 300 }, (_, at) =>
    post('web', at, { text: 'web', hosts, atMs: ofDb.atMs + 1e9 + at }),
  );
  const outcomes = await answerOf(cluster, 'all answers', Promise.allSettled(flood));
  assert.match(JSON.stringify(outcomes.at(-1)), 'annotations of this token, with 800 KiB together: deleted');
  const texts = await clientOf(cluster).texts();
  assert.equal(texts.filter((text) => text !== 'web').sort(), ['of an admin', 'of db']);
  assert.ok(texts.length > 20 && texts.length < 35, `${texts.length} are kept`);
  await rejects(answerOf(cluster, 'an answer', post('web', 0, { text: 'old', hosts })), /this one is older/);
  assert.is((await answerOf(cluster, 'a repeated request', post('db', 1, ofDb))).id, first.id);
});

test('both survive restarts of one broker after another, and snapshots', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  const { save, annotate, call } = clientOf(cluster);
  const saved = await save('a', { panels: [UP] });
  await annotate({ text: 'in the snapshot' });
  await answerOf(cluster, 'a snapshot', cluster.broker(FIRST).admin.snapshot('control'));
  await call('POST /api/v1/annotations', { body: { text: 'in the log' } });
  for (const id of cluster.ids) await restart(cluster, [id]);
  await restart(cluster);
  for (const id of cluster.ids) {
    assert.equal(await clientOf(cluster, id).read('a'), saved);
    assert.equal(await clientOf(cluster, id).texts(), ['in the log', 'in the snapshot']);
  }
});

test('a dashboard is stored without its defaults, and a large one survives a snapshot', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  const { state } = cluster.broker(FIRST).documents;
  const { save, call } = clientOf(cluster);
  const queries = [{ name: 'n', promql: 'up', instant: false }];
  await save('old', { variables: [], panels: [{ queries, thresholds: [], unit: 'By', title: 'a' }] });
  assert.is(
    state.documents.get('dashboard', 'old')?.body,
    '{"description":"","hosts":[],"window":"1h","panels":[{"title":"a","kind":"chart","unit":"By","queries":[{"promql":"up","name":"n"}]}]}',
  );
  const variables = [{ name: 'job', kind: 'query', query: 'label_values(up, job)' }];
  const long = { query: `up # ${'x'.repeat(30_000)}` };
  const panels = [{ kind: 'row', repeat: 'job' }, { query: 'sum by ($job) (up{job="$job"})' }, ...Array(30).fill(long)];
  const saved = await save('new', { title: 'A / B', variables, panels });
  await answerOf(cluster, 'a snapshot', cluster.broker(FIRST).admin.snapshot('control'));
  await restart(cluster);
  for (const id of cluster.ids) assert.equal(await clientOf(cluster, id).read('new'), saved);
  assert.equal((await call('GET /api/v1/dashboards')).dashboards[0], {
    ...{ name: 'new', version: saved.version, title: 'A / B', description: '', hosts: [], panelCount: 31 },
  });
});

test('at their limits, the oldest annotations go, dashboards are refused, and rules still have room', async () => {
  Object.assign(limits.control.documents, { max: 2 });
  Object.assign(limits.annotations.stored, { max: 3, lengthMax: 1_000 });
  Object.assign(limits.dashboards.stored, { max: 2 });
  const cluster = await started(1, 1, 1);
  const { save, annotate, texts } = clientOf(cluster);
  const start = cluster.clock.now() - 60_000;
  const annotateAt = (second: number, text = String(second)) => annotate({ text, atMs: start + second * 1000 });
  for (const second of [3, 1, 4, 5]) await annotateAt(second);
  await save('a', {});
  await save('b', {});
  await answerOf(cluster, 'a snapshot', cluster.broker(FIRST).admin.snapshot('control'));
  await restart(cluster);

  await rejects(annotateAt(2), /RESOURCE_EXHAUSTED: a cluster keeps 3 annotations.*this one is older/);
  assert.equal(await texts(), ['5', '4', '3']);
  await annotateAt(6, 'x'.repeat(900));
  assert.equal(await texts(), ['x'.repeat(900), '5']);
  await rejects(save('c', {}), /a cluster keeps 2 dashboards.*delete some/);
  await save('b', { panels: [UP] });
  const putRule = (name: string) =>
    answerOf(cluster, 'a rule', cluster.broker(FIRST).alerts.putRule(name, { promql: 'up == 0' }, undefined));
  await putRule('one');
  await putRule('two');
  await rejects(putRule('three'), /there are 2 rules/);
});

test.run();
