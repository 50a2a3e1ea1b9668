// level: full
// A status page as its visitors see it: a whole broker with a history, on virtual time.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { HttpReply, Route } from '../../../src/actors/base/api/http-route.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { removeCheck } from '../../../src/actors/features/checks/remove-check.ts';
import { createPublicPages } from '../../../src/actors/features/status-pages/public-routes.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { allReady, answerOf } from '../../support/scenes.ts';
import { CALL } from '../../support/calls.ts';

const test = suite('status pages');
const TODAY = Date.UTC(2026, 5, 1);
const PAGE = { title: 'Acme <i>', checks: { 'Export & more': 'inner-job' } };

async function started() {
  const world = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 1,
    history: true,
    heartbeatMs: 500,
    startMs: TODAY + 12 * HOUR_MS,
  });
  const id = world.ids[0] as BrokerId;
  world.start(id);
  await world.until('it is ready', allReady(world));
  await world.advance(3_000);
  async function call(method: Route['method'], path: string, body?: object) {
    const answer = await answerOf(world, path, world.fetchJson(`http-${id}:1`, `/api/v1/${path}`, { method, body }));
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    return answer.body as Record<string, unknown>;
  }
  const asked: unknown[] = [];
  const counted = <T>(answer: T) => asked[asked.push(answer) - 1] as T;
  const { routes } = createPublicPages({
    ask: (_, path) => counted(world.fetchJson(`http-${id}:1`, path)),
    pool: { call: (ask) => counted(ask(world.client(`mem-${id}:1`), 5_000)) },
    clock: world.clock,
    warn() {},
  });
  async function open(end = '', name = 'acme') {
    const request = { params: { name }, query: new URLSearchParams(), headers: {}, body: undefined };
    const route = routes.find(({ path }) => path === `/status/{name}${end}`) as Route;
    return String(((await route.handle(request)) as HttpReply).body);
  }
  const visit = (end = '') => answerOf(world, 'the page', open(end));
  const json = async () => JSON.parse(await visit('/status.json')) as Json<'PublicStatus'>;
  /** Stores a document as an earlier day or release would have. */
  function store(kind: string, name: string, document: object) {
    const { state, change } = world.broker(id).documents;
    const version = state.documents.get(kind, name)?.version ?? 0;
    return answerOf(world, name, change({ documentChanged: { kind, name, version, body: JSON.stringify(document) } }));
  }
  await call('PUT', 'checks/inner-job', { heartbeat: '1h' });
  await call('POST', 'checks/inner-job/ping');
  return { world, id, call, store, asked, open, visit, json };
}

test('a page shows days and outages, leaves days without data empty, and has no inner name or reason', async () => {
  const { world, id, call, store, visit, json } = await started();
  const midnight = TODAY - 3 * DAY_MS;
  await store('check', 'inner-job', { heartbeat: '1h', createdMs: midnight - 5 * HOUR_MS - 1 });
  const samples = Array.from({ length: 720 }, (_, at) => ({
    timestamp: midnight - HOUR_MS + at * 10_000,
    value: Number(at < 270 || at >= 540),
  }));
  const labels = Object.entries({ __name__: 'check_available', check: 'inner-job' }).map(([name, value]) => ({
    name,
    value,
  }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries: [{ labels, samples }] }).finish());
  await answerOf(world, 'the import', world.broker(id).service.import({ body }, CALL));
  await assert.rejects(visit(), /no such status page/);
  await call('PUT', 'status-pages/acme', PAGE);
  await call('POST', 'checks/inner-job/ping/7');
  await world.advance(30_000);
  const { state, checks, outages } = await json();
  assert.deepEqual(
    checks[0]?.days.slice(0, -1).map(({ up }) => up),
    [...Array(85).fill(null), 0.75, 0.5, null, null],
  );
  assert.deepEqual([state, outages.length, outages[0]?.endMs], ['down', 2, null]);
  assert.deepEqual(outages[1], {
    name: 'Export & more',
    startMs: midnight - 15 * MINUTE_MS,
    endMs: midnight + 30 * MINUTE_MS,
    downMs: 45 * MINUTE_MS,
  });
  assert.match(await visit(), /Export &#38; more was down for 45 min/);
  for (const end of ['', '/status.json', '/badge.svg'])
    assert.doesNotMatch(await visit(end), /inner-job|exit code|Acme <i></);
});

test('visitors and unknown names cost the brokers nothing, and without them the page says how old it is', async () => {
  const { world, id, call, asked, open, visit, json } = await started();
  await call('PUT', 'status-pages/acme', PAGE);
  const crowd = () =>
    answerOf(
      world,
      'all',
      Promise.allSettled(Array.from({ length: 1_000 }, (_, at) => open('', at % 2 ? 'acme' : `n${at}`))),
    );
  await crowd();
  await crowd();
  assert.equal(asked.length, 2);
  assert.match(await visit(), /All systems operational/);
  world.crash(id);
  await world.advance(5 * MINUTE_MS);
  assert.match(await visit(), /out of date.*Updated 5 min ago.*Was operational/s);
  assert.match(await visit('/badge.svg'), /unknown/);
  world.start(id);
  await world.advance(20_000);
  assert.equal((await json()).state, 'up');
});

test('visitors get no notice about the gap of a restore, but do about a lost shard', async () => {
  const { world, call, store, json } = await started();
  await call('PUT', 'status-pages/acme', PAGE);
  async function isCompleteWithout(fromMs: number): Promise<boolean> {
    await store('loss', `${fromMs}`, { shards: [0], fromMs, toMs: Math.round(world.clock.now()) });
    await world.advance(150_000);
    return (await json()).complete;
  }
  assert.equal([await isCompleteWithout(TODAY), await isCompleteWithout(0)].join(), 'true,false');
});

test('a note outlasts a change of its page, moves to the history when it ends, and goes with the page', async () => {
  const { world, call, visit } = await started();
  const later = () => world.advance(11_000).then(() => visit());
  await call('PUT', 'status-pages/acme', PAGE);
  const { id } = await call('POST', 'status-pages/acme/notes', { text: 'Payments fail' });
  await assert.rejects(call('POST', 'status-pages/acme/notes', { text: 'a', end: '-1h' }), /after the start/);
  assert.equal(
    (await call('POST', 'status-pages/acme/notes', { text: 'Payments fail' }))['id'],
    id,
    'a repeated request',
  );
  await call('PUT', 'status-pages/acme', { ...PAGE, title: 'Acme' });
  assert.match(await later(), /open incident.*Payments fail.*History/s);
  await call('POST', `status-pages/acme/notes/${id}/end`);
  assert.match(await later(), /All systems operational.*History.*Payments fail/s);
  await call('DELETE', 'status-pages/acme');
  await assert.rejects(later(), /no such status page/);
  const { notes, warnings } = await call('PUT', 'status-pages/acme', { checks: { Shop: 'typo' } });
  assert.deepEqual([notes, warnings], [[], ['there is no check typo, so the page shows it as unknown']]);
  assert.match(await later(), /is unknown/);
});

test('a note that is sent again under its id is published once, with its last text', async () => {
  const { world, call } = await started();
  await call('PUT', 'status-pages/acme', PAGE);
  const first = await call('POST', 'status-pages/acme/notes', { id: '3', text: 'Paymnts fail' });
  await world.advance(1_000);
  await call('POST', 'status-pages/acme/notes', { id: '3', text: 'Payments fail' });
  const other = await call('POST', 'status-pages/acme/notes', { text: 'Mail is slow' });
  assert.notEqual(other['id'], '3');
  assert.deepEqual((await call('GET', 'status-pages/acme'))['notes'], [{ ...first, text: 'Payments fail' }, other]);
});

test('a short outage does not end in the future, and the headline tells of maintenance', async () => {
  const { world, call, visit, json } = await started();
  await call('POST', 'checks/inner-job/ping/fail');
  await world.advance(25_000);
  await call('POST', 'checks/inner-job/ping');
  await call('PUT', 'status-pages/acme', PAGE);
  await call('POST', 'status-pages/acme/notes', { kind: 'maintenance', text: 'New disks' });
  await world.advance(5_000);
  const { outages } = await json();
  assert.ok((outages[0]?.endMs ?? Number.POSITIVE_INFINITY) <= world.clock.now(), JSON.stringify(outages));
  assert.match(await visit(), /Under maintenance.*was down for a minute or less/s);
});

test('a new check inherits neither the outage nor the public place of a deleted one with its name', async () => {
  const { world, call, json } = await started();
  await call('PUT', 'status-pages/acme', PAGE);
  await call('POST', 'checks/inner-job/ping/fail');
  await world.advance(25_000);
  assert.equal((await json()).outages.length, 1);
  await call('DELETE', 'checks/inner-job');
  await call('PUT', 'checks/inner-job', { heartbeat: '1h' });
  await call('POST', 'checks/inner-job/ping');
  assert.deepEqual((await call('GET', 'status-pages/acme'))['checks'], {});
  await call('PUT', 'status-pages/acme', PAGE);
  await world.advance(25_000);
  const { outages, checks } = await json();
  assert.deepEqual([outages, checks[0]?.up], [[], 1]);
  assert.deepEqual((await call('GET', 'checks/inner-job/history'))['outages'], []);
  for (const over of ['day', 'month'])
    assert.equal(((await call('GET', `availability?over=${over}`)) as Json<'Availability'>).checks[0]?.up, 1, over);
});

test('a page of release 0.6.0 shows no address that was copied from a title, but an author may type one', async () => {
  const { world, call, store, json } = await started();
  const checks = { 'Web site on 10.0.0.1:81': '10.0.0.1-81', 'wiki.corp': 'wiki.corp', 'Web shop': 'inner-job' };
  const names = async () => (await world.advance(11_000).then(json)).checks.map(({ name }) => name);
  await store('status page', 'acme', { title: 'Acme', checks });
  assert.deepEqual(await names(), ['Web site', 'Web site 2', 'Web shop']);
  await call('PUT', 'status-pages/acme', { title: 'Acme', checks });
  assert.deepEqual(await names(), Object.keys(checks));
});

test('a failed deletion leaves the check on its page, or says that the next one completes it', async () => {
  const { world, id, call } = await started();
  await call('PUT', 'status-pages/acme', PAGE);
  const ports = world.broker(id).documents;
  function failAt(kind: string) {
    const change: typeof ports.change = (one) =>
      one.documentChanged?.kind === kind ? Promise.reject(unavailable('no leader')) : ports.change(one);
    return answerOf(
      world,
      'the deletion',
      removeCheck('inner-job', { ...ports, change }, async () => {}).then(() => '', String),
    );
  }
  const listed = async () => (await call('GET', 'status-pages/acme'))['checks'];
  assert.match(await failAt('check'), /no leader/);
  assert.deepEqual(await listed(), PAGE.checks);
  assert.match(await failAt('status page'), /is deleted, but .* Delete it again/);
  await call('DELETE', 'checks/inner-job');
  assert.deepEqual(await listed(), {});
  assert.match(await failAt(''), /there is no check "inner-job"/);
});

test.run();
