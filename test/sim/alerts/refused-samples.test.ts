// level: slow
// Each sample that the brokers refuse is told, with one message for each cause.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';
import { remoteWrite, write } from '../../support/stored-samples.ts';

const test = suite('refused samples');

const ONE = 'broker-1' as BrokerId;
const HOUR = 3_600_000;
const sample = (timestamp: number, labels = {}): Parameters<typeof remoteWrite>[0] => [
  { __name__: 'm', ...labels },
  { samples: [{ timestamp, value: 1 }] },
];

async function started(brokers: number) {
  const told: string[] = [];
  const cluster = createWorld({
    brokers,
    shards: 1,
    replicas: brokers,
    seed: 1,
    heartbeatMs: 1_000,
    ownRows: brokers === 1,
    async sendMessage(_, { body }) {
      const { alerts } = JSON.parse(body) as { alerts: { rule: string; state: string; text: string }[] };
      for (const { rule, state, text } of alerts) told.push(`${rule} ${state}: ${text}`);
    },
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('they are ready', allReady(cluster));
  const request = { method: 'PUT', body: { url: 'https://ops/' } } as const;
  await answerOf(cluster, 'the receiver', cluster.fetchJson(`http-${ONE}:1`, '/api/v1/alerts/receivers/ops', request));
  await switchOffRulesWithoutData(cluster, ['vedette_refused', 'vedette.agent.dropping']);
  await cluster.advance(6_000);
  /** Lets so many seconds pass. Returns the alerts in the messages since the last call. */
  async function news(seconds: number): Promise<string[]> {
    await cluster.advance(1_000 * seconds);
    return told.splice(0).sort();
  }
  return { cluster, news };
}

function assertTold(told: readonly string[], ...expected: readonly RegExp[]): void {
  assert.is(told.length, expected.length, told.join('\n'));
  expected.forEach((pattern, at) => assert.match(told[at] ?? '', pattern, told[at]));
}

/** An agent with one series that is 1. @param timeOf gives the time of its row. */
function report(cluster: World, series: SeriesDefinition, timeOf = (timestamp: number) => timestamp): void {
  const collect = (timestamp: number) => ({
    timestamp: timeOf(timestamp),
    series: [series],
    values: Float64Array.of(1),
  });
  startAgent(cluster, 'web-1', 1, 5_000, { collector: { collect } });
}

test('each cause has one alert for all brokers, which says how many, of what and why, and ends by itself', async () => {
  const { cluster, news } = await started(3);
  const now = cluster.clock.now();
  for (const id of cluster.ids) await write(cluster, id, remoteWrite(sample(now - 30 * HOUR)));
  const wrongHistogram = { histograms: [{ timestamp: now, schema: 99, countInt: 1 }] };
  await write(cluster, ONE, remoteWrite(sample(now + HOUR), sample(now, { __histogram__: 'x' })));
  await write(cluster, ONE, remoteWrite([{ __name__: 'latency' }, wrongHistogram]));
  await write(cluster, ONE, { format: vedette.v1.WriteFormat.OTLP_JSON, body: Buffer.from('{') }).catch(() => {});
  assertTold(
    await news(60),
    /^samples-refused firing: The brokers have refused 1 sample of remote write.*: a histogram of latency has the schema/,
    /refused 1 sample of remote write.*: m has the label __histogram__/,
    /refused 1 sample of remote write.*: timestamp \d+ is .*The series is m of "h"/,
    /refused 1 whole request of OTLP: the body is not an ExportMetricsServiceRequest/,
    /refused 3 samples, for example of remote write.*: timestamp \d+ is 3\d h old.*The series is m of "h"/,
  );
  assertTold(await news(600), ...Array.from({ length: 5 }, () => /^samples-refused ended/));
});

test('repeated samples, a request that has to be sent again, and an import stay quiet', async () => {
  const { cluster, news } = await started(3);
  const now = cluster.clock.now();
  for (const id of cluster.ids) await write(cluster, id, remoteWrite(sample(now)));
  const others = cluster.ids.filter((id) => id !== ONE);
  for (const id of others) cluster.cut(ONE, id);
  const waiting = remoteWrite(sample(now + 1), sample(now - 30 * HOUR));
  assert.is(await write(cluster, ONE, waiting).catch((error: { code: string }) => error.code), 'UNAVAILABLE');
  for (const id of others) cluster.heal(ONE, id);
  assertTold((await news(30)).filter((text) => text.startsWith('samples-refused')));

  const alone = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true });
  alone.start(ONE);
  await alone.until('it is ready', allReady(alone));
  const imported = alone
    .broker(ONE)
    .service.import(remoteWrite(sample(now + HOUR)), { forwarded: false, remoteAddress: '' });
  assert.is((await answerOf(alone, 'the import', imported)).rejected, 1);
  assert.equal(new Set(alone.broker(ONE).refused.values()), new Set([0]));
});

test('a limit on series has one message, although the agent whose scrapes are refused reports it, too', async () => {
  const { cluster, news } = await started(1);
  await answerOf(cluster, 'the limit', cluster.broker(ONE).admin.setConfig(0, { 'series.perHostMax': 1 }));
  const now = cluster.clock.now();
  await write(cluster, ONE, remoteWrite(sample(now), sample(now, { a: '1' }), sample(now, { a: '2' })));
  const reason = 'http://db/metrics: its samples were sent, but the broker refused 2 of them: new series';
  report(cluster, { metric: 'vedette.agent.dropping', labels: { reason }, unit: '', kind: 'gauge' });
  assertTold(
    await news(120),
    /^too-many-series firing: The brokers have refused 2 samples,.* of "h" .* may have 1 active/,
  );
  assert.match(JSON.stringify(cluster.broker(ONE).alerts.list()), 'samples-dropped');
});

const GAUGE = { metric: 'test.gauge', labels: {}, unit: '', kind: 'gauge' } as const;

test('a single row that is rejected is told', async () => {
  const { cluster, news } = await started(1);
  let rows = 0;
  report(cluster, GAUGE, (timestamp) => (++rows === 2 ? timestamp - 30 * HOUR : timestamp));
  assertTold(
    await news(150),
    /^samples-refused firing: The brokers have refused 1 sample in rows of "web-1": timestamp/,
  );
});

test('rows that are rejected for minutes are told once, with their host', async () => {
  const { cluster, news } = await started(1);
  const endMs = cluster.clock.now() + 120_000;
  report(cluster, GAUGE, (timestamp) => (timestamp < endMs ? timestamp - 30 * HOUR : timestamp));
  assertTold(
    (await news(900)).filter((text) => /^(?:rows-rejected|samples-refused)/.test(text)),
    /^rows-rejected ended/,
    /^rows-rejected firing/,
  );
});

test('the refused results of a recording rule are told once', async () => {
  const { cluster, news } = await started(1);
  const promql = 'label_replace(vector(1), "__histogram__", "x", "", "")';
  await answerOf(cluster, 'the rule', cluster.broker(ONE).recordingRules.put('wrong', { promql, every: '5s' }));
  await cluster.advance(10_000);
  await answerOf(cluster, 'the repair', cluster.broker(ONE).recordingRules.put('wrong', { promql: 'vector(1)' }));
  assertTold(await news(150), /^samples-refused firing: .* refused \d sample.* recording rule.*: wrong has the label/);
});

test.run();
