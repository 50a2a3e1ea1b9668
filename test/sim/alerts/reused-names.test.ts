// level: full
// What people are told when somebody changes, pauses or deletes the things that an alert names.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { alertId } from '../../../src/core/alerts/alert-log.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { ControlState } from '../../../src/core/features/control/control-state.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('reused names');
const JOB = { heartbeat: '1h', title: 'Nightly backup' };
const CHAT = { kind: 'slack', url: 'https://chat.test/' };

async function started() {
  const told: string[] = [];
  const world = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 1,
    heartbeatMs: 500,
    async sendMessage(_, { body }) {
      const [headline = ''] = (JSON.parse(body) as { text: string }).text.split('\n');
      told.push(headline.replaceAll(/^\S+ |\*| · .*/g, ''));
    },
  });
  const id = world.ids[0] as BrokerId;
  world.start(id);
  await world.until('it is ready', allReady(world));
  async function call(method: 'GET' | 'PUT' | 'POST' | 'DELETE', path: string, body?: object) {
    const answer = await answerOf(world, path, world.fetchJson(`http-${id}:1`, `/api/v1/${path}`, { method, body }));
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    return answer.body;
  }
  async function next(): Promise<string> {
    await world.until('a message is sent', () => told.length > 0, 90_000);
    await world.advance(1_000);
    return told.splice(0).join('; ');
  }
  await call('PUT', 'alerts/receivers/ops', CHAT);
  return { world, id, call, next };
}

test('the end of a check’s alert has its title, and says if it was paused or deleted', async () => {
  const { call, next } = await started();
  async function fail(): Promise<string> {
    await call('POST', 'checks/job/ping/fail');
    return next();
  }
  await call('PUT', 'checks/job', JOB);
  const text = await fail();
  assert.match(text, /^Check Nightly backup is down/);
  await call('POST', 'checks/job/ping');
  assert.equal(await next(), 'Resolved: Check Nightly backup is up again');

  await fail();
  await call('POST', 'checks/job/pause');
  assert.equal(await next(), `Ended: ${text} (the check is paused)`);

  await call('POST', 'checks/job/resume');
  await fail();
  await call('DELETE', 'checks/job');
  await call('PUT', 'checks/job', JOB);
  await call('POST', 'checks/job/ping');
  assert.equal(await next(), `Ended: ${text} (the check was deleted)`);
});

test('no check depends on a new one that has the name of a deleted one', async () => {
  const { call } = await started();
  for (const name of ['db', 'queue']) await call('PUT', `checks/${name}`, JOB);
  const before = (await call('PUT', 'checks/job', { ...JOB, dependsOn: ['db', 'queue'] })) as Json<'Check'>;
  async function renew(name: string) {
    await call('DELETE', `checks/${name}`);
    await call('PUT', `checks/${name}`, JOB);
    const { dependsOn, createdMs } = (await call('GET', 'checks/job')) as Json<'Check'>;
    assert.equal(createdMs, before.createdMs);
    return dependsOn;
  }
  assert.deepEqual(await renew('db'), ['queue']);
  assert.equal(await renew('queue'), undefined);
});

test('a new receiver gets the alerts that a deleted one of its name was told', async () => {
  const { call, next } = await started();
  await call('PUT', 'checks/job', JOB);
  await call('POST', 'checks/job/ping/fail');
  const text = await next();
  await call('DELETE', 'alerts/receivers/ops');
  await call('PUT', 'alerts/receivers/ops', { ...CHAT, url: 'https://other.test/' });
  assert.equal(await next(), text);
});

test('an alert ends with its own words if its rule now watches something else, and goes on if only the threshold is new', async () => {
  const { world, call, next } = await started();
  startAgent(world, 'web-1', 1);
  const rule = { metric: 'test.counter', hosts: ['web-1'], threshold: -1, for: '0s' };
  for (const change of [{ metric: 'test.other' }, { hosts: ['web-2'] }]) {
    await call('PUT', 'alerts/rules/busy', rule);
    assert.equal(await next(), 'test.counter of web-1 is above -1');
    await call('PUT', 'alerts/rules/busy', { ...rule, threshold: -1, recover: -2 });
    await world.advance(10_000);
    await call('PUT', 'alerts/rules/busy', { ...rule, ...change, threshold: 1e12 });
    assert.equal(await next(), 'Ended: test.counter of web-1 is above -1 (its rule was changed)');
  }
});

test('what was accepted as normal goes with its check or host', async () => {
  const { world, id, call } = await started();
  const { agent } = startAgent(world, 'web-1', 1);
  await world.advance(5_000);
  agent.stop();
  await call('PUT', 'checks/job', JOB);
  for (const [name, host] of Object.entries({ job: '', 'web-1': 'web-1', 'web-2': 'web-2' })) {
    const documentChanged = { kind: 'acceptance', name, version: 0, body: JSON.stringify({ host, subject: name }) };
    await answerOf(world, name, world.broker(id).documents.change({ documentChanged }));
  }
  await world.advance(30_000);
  await call('DELETE', 'checks/job');
  await call('DELETE', 'hosts/web-1');
  const { accepted } = (await call('GET', 'alerts/accepted')) as { accepted: { id: string }[] };
  assert.deepEqual(
    accepted.map((one) => one.id),
    ['web-2'],
  );
});

test('a refused change of a receiver does not count as its deletion', async () => {
  const { world, id, call, next } = await started();
  await call('PUT', 'checks/job', JOB);
  await call('POST', 'checks/job/ping/fail');
  await next();
  const { change, state } = world.broker(id).documents;
  const { alerts } = state as ControlState;
  const told = () => [...alerts.active.values()].flatMap(({ notified }) => notified);
  const fired = [...alerts.active.values()].map(alertId);
  // A broker without the format `release-0.7` leaves such a name of a deleted receiver.
  await answerOf(world, 'the note', change({ alertsNotified: { receiver: 'gone', fired } }));
  const refused = change({ documentChanged: { kind: 'receiver', name: 'gone', version: 7, body: '{}' } });
  assert.match(String(await answerOf(world, 'the refusal', refused.catch(String))), /has changed meanwhile/);
  assert.deepEqual(told(), ['ops', 'gone']);
});

test.run();
