// level: full
// Hours, rotations and drills in a complete broker on virtual time. unit/on-call has the stories that last for weeks.
import { rejects } from 'node:assert/strict';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('on call');

const BROKER = 'broker-1' as BrokerId;
/** Fires for every host that reports. */
const REPORTS = { metric: 'test.counter', fn: 'count', window: '5m', threshold: 0 };
const OFFICE = [{ days: ['mon-fri'], from: '09:00', to: '17:00', zone: 'UTC' }];
const WEEKLY = { receivers: ['ana', 'ben'], start: '2026-12-28T09:00', shift: '7d', zone: 'UTC' };

/** The broker starts a minute before the office opens on a Monday, and Ana hands over to Ben. */
async function alone(receivers: Readonly<Record<string, object>>) {
  const messages: string[] = [];
  const sendMessage: SendMessage = async ({ url }, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: Record<string, string>[] };
    for (const { rule, state } of alerts) messages.push(`${new URL(url).hostname}: ${rule} ${state}`);
  };
  const startMs = Date.parse('2027-01-04T08:59Z');
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage, startMs });
  cluster.start(BROKER);
  await cluster.until('the broker is ready', allReady(cluster));
  const alerts = () => cluster.broker(BROKER).alerts;
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is done', call);
  const put = (name: string, fields: object) =>
    done(alerts().putReceiver(name, { ...(!('rotation' in fields) && { url: `https://${name}/secret` }), ...fields }));
  for (const [name, fields] of Object.entries(receivers)) await put(name, fields);
  const drill = (request: Json<'NewDrill'>) => done(alerts().drill(request));
  return { cluster, messages, alerts, done, put, drill };
}

const whoAndWhen = (told: Json<'Drill'>['receivers']) => told.map(({ name, afterMs }) => [name, afterMs]);

test('at a handover the next person gets the alert, also after a restart, and both hear of its end', async () => {
  const { cluster, messages, alerts, done } = await alone({ ana: {}, ben: {}, pager: { rotation: WEEKLY } });
  startAgent(cluster, 'web', 0, 2_000);
  await done(alerts().putRule('reports', { ...REPORTS, to: ['pager'] }, undefined));
  await cluster.advance(30_000);
  assert.equal(messages, ['ana: reports firing']);
  cluster.crash(BROKER);
  await cluster.advance(35_000);
  cluster.start(BROKER);
  await cluster.advance(20_000);
  assert.equal(messages.splice(0), ['ana: reports firing', 'ben: reports firing']);
  await done(alerts().deleteRule('reports'));
  await cluster.advance(15_000);
  assert.equal(messages.splice(0).sort(), ['ana: reports ended', 'ben: reports ended']);
  await done(alerts().testReceiver('pager'));
  assert.equal(messages, ['ben: notify-test firing']);
});

test('a drill follows hours, rotations, escalations and silences, and leaves no trace', async () => {
  const { cluster, messages, alerts, done, drill } = await alone({
    ana: {},
    ben: {},
    office: { during: OFFICE, match: { severity: 'warning' } },
    pager: { rotation: WEEKLY, match: { labels: { role: 'db' }, severity: 'critical' }, repeat: '30m' },
    manager: { match: { severity: 'critical' }, after: '15m' },
    rest: { fallback: true },
  });
  startAgent(cluster, 'db-1', 0, 2_000, { labels: { role: 'db' } });
  await cluster.advance(6_000);

  const night = await drill({ host: 'db-1', at: 'sun 03:00' });
  assert.equal(night.receivers, [
    { name: 'ben', afterMs: 0, via: ['pager'], repeatMs: 30 * MINUTE_MS },
    { name: 'manager', afterMs: 15 * MINUTE_MS, via: [], repeatMs: 0 },
  ]);
  assert.equal([whoAndWhen(night.later), night.warnings], [[['ana', 30 * HOUR_MS]], []]);

  const imagined = await drill({ host: 'db-1', rule: 'NoSuchRule', at: 'sat 10:00', zone: 'Europe/Berlin' });
  assert.equal(whoAndWhen(imagined.receivers), [['rest', 0]]);
  assert.equal(whoAndWhen(imagined.later), [['office', 48 * HOUR_MS]]);
  assert.is(imagined.others.find(({ name }) => name === 'office')?.why, 'it is off duty');
  assert.match(imagined.warnings.join(), 'there is no rule "NoSuchRule"');

  await done(alerts().putSilence('disks', { hosts: ['db-*'], from: '2027-01-05T10:00Z', for: '2h' }, undefined));
  const silenced = await drill({ host: 'db-1', at: 'tue 11:00' });
  assert.equal([silenced.receivers, silenced.why], [[], 'it is silenced by disks']);
  assert.equal(whoAndWhen(silenced.later), [
    ['ben', HOUR_MS],
    ['manager', HOUR_MS + 15 * MINUTE_MS],
  ]);

  await rejects(drill({ at: 'someday' }), /at is "someday"; it must be a time such as "sun 03:00"/);
  await cluster.advance(10_000);
  assert.equal([messages, alerts().list()], [[], { alerts: [], past: [] }]);
});

test('a change of a rotation says whose alerts it changes', async () => {
  const rotation = (...receivers: string[]) => ({ rotation: { ...WEEKLY, start: '2026-12-14T09:00', receivers } });
  const { alerts, put } = await alone({ ana: {}, ben: {}, cleo: {}, pager: rotation('ana', 'ben') });
  const warnings = async (name: string, fields: object) => (await put(name, fields)).warnings;
  assert.equal(await warnings('pager', { ...rotation('ana', 'ben'), repeat: '1h' }), []);
  assert.equal(await warnings('pager', rotation('ana', 'ben', 'cleo')), [
    'cleo now gets only the alerts of its shifts in pager. A match gives it others, too',
    'cleo is on duty for pager at once, in place of ana, until mon 2027-01-04 09:00 (UTC)',
  ]);
  assert.equal(await warnings('pager', rotation('cleo', 'ben')), [
    'ana now gets every alert, at all hours, because it is in no rotation. Delete it, or give it a match',
    'the next handover of pager changes: to ben, on mon 2027-01-04 09:00 (UTC)',
  ]);
  const critical = { match: { severity: 'critical' } };
  assert.equal(await warnings('ben', critical), [
    'ben now gets the alerts of its match outside its shifts in pager, too',
  ]);
  assert.match(alerts().usesOfReceiver('pager').join(), /^cleo now gets every alert/);
  await put('pager', { ...rotation('cleo', 'ben'), ...critical });
  assert.match(alerts().usesOfReceiver('ana').join(), 'now reaches nobody');
});

test.run();
