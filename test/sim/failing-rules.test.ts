// level: slow
// A rule that cannot be evaluated says so at every broker, and somebody is told.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createReadings } from '../../src/actors/alerts/readings.ts';
import type { Json } from '../../src/actors/api/table/json.ts';
import { builtInRules } from '../../src/core/alerts/built-in.ts';
import { present } from '../../src/core/assert.ts';
import { createClusterEvents } from '../../src/core/control/cluster-events.ts';
import type { BrokerId } from '../../src/core/ids.ts';
import { createVirtualClock } from '../../src/streams/virtual-clock.ts';
import { answerOf, started } from '../support/scenes.ts';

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

test('if the hosts cannot be listed, the rules about them fail, and the log says why', async () => {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const warnings: string[] = [];
  const fail = () => Promise.reject(new Error('broken'));
  const readings = createReadings({
    ...{ clock, pool: { call: fail } as never, promql: { query: fail }, warn: (text) => warnings.push(text) },
    state: { brokers: new Map(), events: createClusterEvents() },
    externalLabels: () => Promise.resolve({}),
    recordingRules: { all: () => [] },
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
