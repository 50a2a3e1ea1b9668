// level: slow
// watchdog: 180s
// "This is normal", from the request to the messages: brokers and an agent on virtual time. features/checks.test.ts has a slow check.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { parseSelector, sortedLabels } from '../../../src/core/data/model/names.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const unitOf = (name: string) => `systemd.unit.active_state=failed,systemd.unit.name=${name}.service`;
const failed = (name: string) => `systemd.unit.state{${unitOf(name)}}`;
const part = (name: string, id: string) => `systemd.unit.state.part{${unitOf(name)},part=${id},what=way ${id}}`;
const TEXT = 'A systemd unit has failed on db: backup.service';

/** @param values by selector. Tests change them. */
async function watched(values: Record<string, number>, brokers = 1) {
  const told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => void told.push((JSON.parse(body) as { title: string }).title);
  const cluster = createWorld({ brokers, shards: 1, replicas: brokers, seed: 1, heartbeatMs: 500, sendMessage });
  const start = (id: BrokerId) => cluster.start(id);
  for (const id of cluster.ids) start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(cluster, ['systemd.', 'log.', 'site.']);
  const running = () => cluster.ids.filter((id) => cluster.isRunning(id));
  const leads = (id: BrokerId) => cluster.broker(id).groups.find((one) => one.id === 'control')?.status.leader === id;

  /** Asks a broker that does not lead, if there is one. @throws Error with the message of a refusal. */
  async function call<Answer>(path: string, method?: 'PUT' | 'POST' | 'DELETE', body?: object): Promise<Answer> {
    const id = running().find((one) => !leads(one)) ?? running()[0];
    const asked = cluster.fetchJson(`http-${id}:1`, `/api/v1/${path}`, method && { method, body });
    const answer = await answerOf(cluster, path, asked);
    if (answer.status === 200) return answer.body as Answer;
    throw new Error((answer.body as Json<'Failure'>).error.message);
  }

  function collect(timestamp: number) {
    const series = Object.keys(values).map((selector) => {
      const { name, labels } = parseSelector(selector);
      return { metric: name, labels: sortedLabels(Object.fromEntries(labels)), unit: '', kind: 'gauge' as const };
    });
    return { timestamp, series, values: Float64Array.from(Object.values(values)) };
  }
  if (Object.keys(values).some((selector) => selector.startsWith('systemd.unit.state')))
    values['systemd.unit.failed'] = 1;
  await call('alerts/receivers/ops', 'PUT', { url: 'https://ops/' });
  const { agent } = startAgent(cluster, 'db', 0, 5_000, { collector: { collect } });
  const list = () => call<Json<'AlertList'>>('alerts');
  /** The id of the newest alert with this in its id. */
  const idOf = (name: string) =>
    list().then(({ alerts, past }) => [...alerts, ...past].find(({ id }) => id.includes(name))?.id ?? '');
  return {
    agent,
    cluster,
    start,
    call,
    list,
    leader: () => running().find(leads) as BrokerId,
    accept: async (name = 'backup') =>
      call<Json<'Acceptance'>>('alerts/accept', 'POST', { id: await idOf(name), by: 'anna' }),
    acceptable: async (name = 'backup') =>
      call<Json<'Acceptable'>>(`alerts/acceptable?id=${encodeURIComponent(await idOf(name))}`),
    accepted: async () => (await call<Json<'AcceptanceList'>>('alerts/accepted')).accepted,
    /** Changes some values, and returns the titles of the messages within this time. */
    async news(seconds: number, changed: Record<string, number> = {}) {
      Object.assign(values, changed);
      await cluster.advance(1_000 * seconds);
      return told.splice(0).map((title) => title.replace(/ · lasted .*/, ''));
    },
  };
}

const FAILS = { [failed('backup')]: 1, [part('backup', 'a')]: 1 };
const WORKS = { [failed('backup')]: 0, [part('backup', 'a')]: 0 };

test('an accepted alert ends at once, stays quiet when its problem comes back, and fires again after the undo', async () => {
  const { news, accept, acceptable, accepted, call, list } = await watched({ ...FAILS });
  assert.deepEqual(await news(60), [TEXT]);
  assert.equal((await acceptable()).what, `${TEXT} (way a)`);

  const { id } = await accept();
  assert.deepEqual((await list()).alerts, []);
  assert.deepEqual(await news(120), [`Ended: ${TEXT} (anna has accepted this as normal)`]);
  assert.equal((await accept()).id, id);
  assert.deepEqual(
    (await accepted()).map(({ rule, hostId, what }) => [rule, hostId, what]),
    [['unit-failed', 'db', `${TEXT} (way a)`]],
  );
  assert.deepEqual(await news(90, WORKS), []);
  assert.deepEqual(await news(90, FAILS), []);
  assert.deepEqual((await list()).alerts, []);

  await call(`alerts/accepted/${id}`, 'DELETE');
  assert.deepEqual(await news(60), [TEXT]);
});

test('another part and another subject are told, and each acceptance is undone by itself', async () => {
  const { news, accept, call } = await watched({ ...FAILS });
  await news(60);
  const first = await accept();
  await news(30);
  const other = await news(60, { [failed('mail')]: 1, [part('mail', 'a')]: 1 });
  assert.deepEqual(other, ['A systemd unit has failed on db: mail.service']);

  assert.deepEqual(await news(60, { [part('backup', 'b')]: 1 }), [TEXT]);
  const ends = await news(90, { [part('backup', 'b')]: 0 });
  assert.deepEqual(ends, [`Ended: ${TEXT} (what is left is accepted as normal)`]);

  assert.deepEqual(await news(60, { [part('backup', 'b')]: 1 }), [TEXT]);
  assert.deepEqual((await accept()).parts, [{ part: 'b', what: 'way b', level: 1 }]);
  assert.equal((await news(60)).length, 1);
  await call(`alerts/accepted/${first.id}`, 'DELETE');
  assert.deepEqual(await news(60), [TEXT]);
});

test('a part is accepted at its highest level of the last minutes, and is told when it is much worse', async () => {
  const level = (value: number) => ({ [part('backup', 'a')]: value });
  const { news, accept } = await watched({ ...FAILS, ...level(10), [part('backup', 'over')]: 1 });
  await news(60);
  await news(30, { ...level(2), [part('backup', 'over')]: 0 });
  assert.deepEqual((await accept()).parts, [{ part: 'a', what: 'way a', level: 10 }]);
  await news(30);
  assert.deepEqual(await news(90, level(39)), []);
  assert.deepEqual(await news(60, level(41)), [TEXT]);
});

test('a missing page is accepted, and the outage of its site is still told at once', async () => {
  const of = (metric: string, problem: string, more = '') => `${metric}{site=shop,site.problem=${problem}${more}}`;
  const { news, accept } = await watched({
    [of('site.problem', 'refused')]: 0.2,
    [of('site.problem.age', 'refused')]: 60,
    [of('site.problem.part', 'refused', ',part=404-a,what=404 for one path')]: 4,
  });
  assert.deepEqual(await news(60), ['20 % of requests to shop on db are refused']);
  await accept('requests-refused');
  await news(60);
  const fails = {
    [of('site.problem', 'failing')]: 1,
    [of('site.problem.age', 'failing')]: 25,
    [of('site.problem.reason', 'failing', ',reason=fail with 502,value=unknown')]: 1,
    [of('site.problem.part', 'failing', ',part=other,what=many paths')]: 1,
  };
  assert.deepEqual(await news(18, fails), ['Far more requests to shop on db than usual fail with 502']);
  await assert.rejects(accept('requests-failing'), /many things are wrong/);
});

test('a site whose only path fails cannot be accepted', async () => {
  const { news, accept } = await watched({
    'site.problem{site=shop,site.problem=failing}': 1,
    'site.problem.part{site=shop,site.problem=failing,part=502-a,what=502 for one path}': 4,
  });
  await news(50);
  await assert.rejects(accept('requests-failing'), /many things are wrong/);
});

test('one acceptance of a kind of line also ends the alert about its flood', async () => {
  const { news, accept, list } = await watched({
    'log.failing{systemd.unit.name=mail.service}': 1,
    'systemd.unit.problem{systemd.unit.name=mail.service,systemd.unit.problem=errors}': 1,
    'log.failing.part{systemd.unit.name=mail.service,part=k1,what=one kind of line}': 60,
  });
  await news(90);
  await accept('logs-failures');
  assert.ok((await news(200)).every((title) => title.startsWith('Ended')));
  assert.deepEqual((await list()).alerts, []);
});

test('an alert that has ended is accepted from its samples', async () => {
  const { news, accept } = await watched({ ...FAILS });
  await news(60);
  assert.match((await news(180, WORKS)).join(), /^Resolved: /);
  await accept();
  assert.deepEqual(await news(90, FAILS), []);
});

test('a rule without a wait does not fire while an accepted problem comes and goes', async () => {
  const { news, accept, call, list } = await watched({ ...FAILS });
  await call('alerts/rules/unit-failed', 'PUT', { for: '0s' });
  await news(30);
  await accept();
  for (let turn = 0; turn < 20; turn++) await news(7, turn % 2 === 0 ? WORKS : FAILS);
  const { alerts, past } = await list();
  assert.deepEqual([alerts.length, past.length], [0, 1]);
});

test('an acceptance outlasts a new leader, and a restart of all brokers', async () => {
  const { news, accept, cluster, leader, start, list } = await watched({ ...FAILS }, 3);
  await news(60);
  await accept();
  const first = leader();
  cluster.crash(first);
  assert.deepEqual(await news(40), [`Ended: ${TEXT} (anna has accepted this as normal)`]);
  for (const id of cluster.ids) if (id !== first) cluster.crash(id);
  for (const id of cluster.ids) start(id);
  assert.deepEqual(
    (await news(90)).filter((title) => title.includes('backup')),
    [],
  );
  const { alerts, past } = await list();
  assert.deepEqual(alerts, []);
  assert.equal(past.find(({ rule }) => rule === 'unit-failed')?.endNote, 'anna has accepted this as normal');
  assert.deepEqual(await news(60, { [part('backup', 'b')]: 1 }), [TEXT]);
});

test('what cannot be normal is refused, with what to do instead', async () => {
  const values = { [failed('daemon')]: 1, [failed('many')]: 1, [part('many', 'other')]: 1, load: 9 };
  const { news, accept, acceptable, accepted, call, agent, cluster } = await watched(values);
  await call('alerts/rules/busy', 'PUT', { metric: 'load', threshold: 5 });
  await news(60);
  await assert.rejects(accept('daemon'), /Only a job can be normal.*vedette alerts silence/);
  await assert.rejects(accept('many'), /many things are wrong at once.*alerts silence/);
  await assert.rejects(accept('busy'), /alerts silence.*change its rule.*alerts end/);
  await assert.rejects(accept('nothing'), /there is no alert/);
  assert.equal((await acceptable('daemon')).acceptable, false);
  await answerOf(cluster, 'the stop', Promise.resolve(agent.stop()));
  await news(60);
  await assert.rejects(accept('host-offline'), /vedette hosts delete db/);
  assert.deepEqual(await accepted(), []);
});

test('an accepted problem is told again if its agent no longer reports parts', async () => {
  const values = { ...FAILS };
  const { news, accept } = await watched(values);
  await news(60);
  await accept();
  await news(30);
  delete values[part('backup', 'a')];
  assert.deepEqual(await news(120), [TEXT]);
});

test.run();
