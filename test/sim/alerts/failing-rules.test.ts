// level: slow
// A rule that cannot be evaluated says so at every broker, and somebody is told.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createReadings } from '../../../src/actors/alerts/read/readings.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { readRuleObject } from '../../../src/actors/features/provisioning/cluster-rules.ts';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { present } from '../../../src/core/base/assert.ts';
import { createControlState } from '../../../src/core/features/control/control-state.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { FOLLOWER_HOST, sourceOf } from '../../../src/core/host/kubernetes/rule-source.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { joinProblems } from '../../../src/core/host/scrape-targets/problem-lines.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { answerOf, started } from '../../support/scenes.ts';

const test = suite('failing rules');

const IDS = ['broker-1', 'broker-2', 'broker-3'] as BrokerId[];
const seriesOf = (value: string) => `label_replace(vector(1), "a", "${value}", "", "")`;
const BROKEN = `${seriesOf('1')} / on () (${seriesOf('1')} or ${seriesOf('2')})`;
const PATHS = ['alerts/rules/own', 'alerts/rules/imported', 'recording-rules/recorded'];

test('every kind of rule shows its error at every broker, and has one alert across a failover, until it is repaired', async () => {
  const cluster = await started(1, 3, 1);
  let ids = IDS;
  const broker = () => cluster.broker(present(ids[0], () => 'a broker runs'));
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is done', call);
  const errorAt = async (id: BrokerId, path: string) =>
    ((await done(cluster.fetchJson(`http-${id}:1`, `/api/v1/${path}`))).body as Json<'RuleAnswer'>).error;
  const alerts = () =>
    broker()
      .alerts.list()
      .alerts.filter(({ rule }) => rule === 'rule-failing');
  await done(broker().alerts.putRule('own', { promql: BROKEN, threshold: 5, window: '1h' }, undefined));
  await done(broker().alerts.putRule('imported', { promql: BROKEN, prometheus: { name: 'Imported' } }, undefined));
  await done(broker().recordingRules.put('recorded', { promql: BROKEN, every: '1h' }));
  await cluster.until('three alerts fire', () => alerts().filter(({ firedMs }) => firedMs > 0).length === 3, 75_000);
  for (const id of ids)
    for (const path of PATHS) assert.match((await errorAt(id, path)) ?? '', 'duplicate series', path);
  assert.is(await errorAt(IDS[0] as BrokerId, 'alerts/rules/host-offline'), undefined);
  assert.match(alerts().find(({ hostId }) => hostId === 'own')?.text ?? '', /^Rule own fails: .*duplicate series/);

  const before = alerts().map(({ id, state }) => `${id} ${state}`);
  const leader = present(
    IDS.find((id) => cluster.broker(id).alerts.runs.failures() > 0),
    () => 'one evaluates',
  );
  cluster.crash(leader);
  ids = IDS.filter((id) => id !== leader);
  await cluster.advance(15_000);
  assert.equal(
    alerts().map(({ id, state }) => `${id} ${state}`),
    before,
  );

  await done(broker().alerts.putRule('own', { promql: 'vector(1)', threshold: 5 }, undefined));
  await done(broker().alerts.putRule('imported', { promql: BROKEN, off: true }, undefined));
  await done(broker().recordingRules.put('recorded', { promql: 'vector(1)', every: '1h' }));
  for (const id of ids) for (const path of PATHS) assert.is(await errorAt(id, path), undefined, path);
  await cluster.until('the alerts end', () => alerts().length === 0, 75_000);

  cluster.crash(present(ids[1], () => 'two brokers run'));
  await cluster.advance(10_000);
  const { body } = await done(cluster.fetchJson(`http-${ids[0]}:1`, '/api/v1/alerts/rules/own'));
  assert.match((body as Json<'RuleAnswer'>).errorUnknown ?? '', 'leader');
});

test('a PrometheusRule with a mistake and a dead follower are told, but not a warning or a restart', async () => {
  const cluster = await started(1, 1, 1);
  const broker = cluster.broker('broker-1' as BrokerId);
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is done', call);
  const firing = () =>
    broker.alerts.list().alerts.filter(({ rule, firedMs }) => rule === 'rule-failing' && firedMs > 0);
  const told = () => firing().map(({ text }) => text);
  const problemOf = (name: string, expr: string, more = {}) => {
    const spec = { groups: [{ name, rules: [{ alert: 'A', expr }] }], ...more };
    return readRuleObject({ metadata: { namespace: 'shop', name }, spec }, 30_000).problem;
  };
  let sequence = 0;
  async function follows(seconds: number, ...problems: string[]): Promise<void> {
    for (let at = 0; at < seconds; at += 10) {
      const call = { hostId: FOLLOWER_HOST, agentId: 'a', sequence: ++sequence, problem: joinProblems('', problems) };
      const request = vedette.v1.SyncTargetsRequest.create(call);
      await done(broker.service.syncTargets(request, { forwarded: false, remoteAddress: '' }));
      await cluster.advance(10_000);
    }
  }
  await follows(10);
  const stored = { promql: 'up == 2', prometheus: { name: 'A', file: sourceOf('shop/good') } };
  await done(broker.alerts.putRule('A', stored, undefined));
  await cluster.advance(60_000);
  assert.equal(told(), []);
  await follows(70, problemOf('odd', 'up', { unknown: 1 }));
  assert.equal(told(), []);

  const bad = problemOf('bad', 'up ==');
  await follows(70, bad);
  assert.match(told().join(), /^Rule shop\/bad fails: PrometheusRule shop\/bad is not applied: spec.groups\[0\]/);
  const id = firing()[0]?.id;
  // A new follower reports before it has read the objects.
  await follows(10);
  await follows(70, bad, problemOf('worse', 'up >'));
  assert.is(told().length, 2);
  assert.ok(firing().some((alert) => alert.id === id));
  await follows(70);
  assert.equal(told(), []);

  await cluster.advance(100_000);
  assert.match(told().join(), /^Rule prometheus-rules fails: "vedette alerts follow" is silent/);
  await done(broker.alerts.deleteRule('A'));
  await cluster.until('the alert ends', () => told().length === 0, 75_000);
});

test('if the hosts cannot be listed, the rules about them fail, and the log says why', async () => {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const warnings: string[] = [];
  const fail = () => Promise.reject(new Error('broken'));
  const readings = createReadings({
    acceptances: () => new Map(),
    clock,
    pool: { call: fail } as never,
    promql: { query: fail, run: fail },
    warn: (text) => warnings.push(text),
    state: { ...createControlState(), brokers: new Map() },
    externalLabels: () => Promise.resolve({}),
    recordingRules: { all: () => [] },
    followerProblems: () => null,
    refusals: () => [],
    ...{ leaderlessShards: () => 0, overloadedBrokers: () => 0, clocks: () => ({ heard: [], doubtedClocks: [] }) },
    ...{ others: () => [], runs: () => [], receivers: () => new Map(), outcomes: () => new Map() },
    ...{
      verdicts: () => new Map(),
      checks: () => new Map(),
      upkeep: {} as never,
      rules: () => builtInRules,
      alerts: () => ({ active: new Map(), past: [] }),
    },
  });
  await readings.refresh();
  const offline = present(builtInRules.get('host-offline'), () => 'it is built in');
  assert.match(await readings.read(offline).then(String, String), 'the hosts cannot be listed: broken');
  clock.advance(30_000);
  await readings.refresh();
  assert.equal(warnings, ['listing the hosts for alerts: broken']);
});

test.run();
