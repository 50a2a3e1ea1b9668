// Samples that go on to another system by remote write: whole brokers on virtual time, and a receiver that is as strict as Prometheus.
import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { remoteWriteFlags, remoteWriteOf } from '../../../src/cli/run/broker/remote-write.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { invalidArgument, unavailable } from '../../../src/core/base/errors.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { WriteFilter } from '../../../src/core/data/protocols/encode-write-request.ts';
import type { NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { histogramFromMessage } from '../../../src/core/data/protocols/histogram-message.ts';
import { STALE, timeAt } from '../../../src/core/data/series/sample-record.ts';
import { HISTOGRAM_SERIES } from '../../support/histogram-chunks.ts';
import { histogramOf, sentAt } from '../../support/native-histograms.ts';
import { reportFromRemoteWrite } from '../../support/remote-write.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { allReady, commit } from '../../support/scenes.ts';
import { tempDirectory } from '../../support/temp.ts';

const gauge = (metric: string): SeriesDefinition => ({ metric, labels: {}, unit: '', kind: 'gauge' });
const [A, B] = [gauge('a'), gauge('b')];

type Sent = readonly [time: number, value: number | NativeHistogram | null];

/** The record that a broker makes of a remote write with these samples of one series. */
function recordsOf(name: string, samples: readonly Sent[], job = 'shop') {
  const labels = Object.entries({ __name__: name, instance: 'h', job }).map(([label, value]) => ({
    name: label,
    value,
  }));
  const timeseries = samples.map(([timestamp, value]) =>
    typeof value === 'number'
      ? { labels, samples: [{ timestamp, value }] }
      : { labels, histograms: [sentAt(timestamp, value)] },
  );
  return reportFromRemoteWrite(prometheus.WriteRequest.encode({ timeseries }).finish()).records;
}

/** What the receiver has got of each series, in the order of arrival. */
function received({ bodies }: { readonly bodies: readonly Buffer[] }): Record<string, unknown[]> {
  const all: Record<string, unknown[]> = {};
  for (const { labels, samples, histograms } of bodies.flatMap(
    (body) => prometheus.WriteRequest.decode(body).timeseries,
  ))
    (all[labels?.map(({ value }) => value).join(' ') ?? ''] ??= []).push(
      ...(samples ?? []).map(({ timestamp, value }) => [timestamp, value]),
      ...((histograms ?? []) as prometheus.INativeHistogram[]).map((one) => [
        one.timestamp,
        Number.isNaN(one.sum) ? null : histogramFromMessage(one),
      ]),
    );
  return all;
}

async function open(options: Partial<WorldOptions> = {}, filter?: WriteFilter) {
  const stored = new Map<string, [time: number, value: number][]>();
  const receiver = {
    stored,
    bodies: [] as Buffer[],
    calls: 0,
    refused: 0,
    error: null as Error | null,
    takesHistograms: true,
  };
  async function send(body: Uint8Array): Promise<void> {
    receiver.calls++;
    if (receiver.error !== null) throw receiver.error;
    const hasHistograms = prometheus.WriteRequest.decode(body).timeseries.some(({ histograms }) => histograms?.length);
    if (hasHistograms && !receiver.takesHistograms) throw invalidArgument('body', 'native histograms are disabled');
    receiver.bodies.push(Buffer.from(body));
    if (hasHistograms) return;
    const samples = reportFromRemoteWrite(body).records.flatMap((record) =>
      Array.from(record.values, (value, at) => {
        const name = `${record.host} ${record.schema.series[record.columns[at] ?? 0]?.metric}`;
        return { known: cached(stored, name, () => []), time: timeAt(record, at), value };
      }),
    );
    if (samples.some(({ known, time }) => time <= (known.at(-1)?.[0] ?? 0))) {
      receiver.refused++;
      throw invalidArgument('body', 'out of order sample');
    }
    for (const { known, time, value } of samples) known.push([time, value]);
  }
  const remoteWrite = { name: 'prometheus', send, ...(filter && { filter }) };
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, remoteWrite, ...options });
  for (const id of world.ids) world.start(id);
  await world.until('the broker is ready', allReady(world));
  return { world, receiver, now: world.clock.now() };
}

test('NaN and stale markers go on with the bits that Prometheus uses', async () => {
  const { world, receiver, now } = await open();
  const samples = [1, Number.NaN, STALE].map((value, at) => [0, now + at, value] as const);
  await commit(world, sampleRecord('h', [A, B], samples));
  await world.until('they are sent', () => receiver.stored.size > 0);
  assert.deepEqual([...receiver.stored], [['h a', samples.map(([, time, value]) => [time, value])]]);
  assert.ok(receiver.bodies[0]?.includes(Buffer.from('020000000000f07f', 'hex')));
});

test('a series that leaves the rows of its host gets a marker, and the others do not', async () => {
  const { world, receiver, now } = await open();
  await commit(world, hostRows('h', [A, B], [now - 30_000, now - 29_000], [1, 2, 3, 4]));
  await commit(world, hostRows('h', [A], [now - 28_000, now], [5, 6]));
  await world.until('they are sent', () => receiver.stored.size > 0);
  assert.deepEqual(receiver.stored.get('h b')?.at(-1), [now - 28_999, STALE]);
  assert.deepEqual(receiver.stored.get('h a')?.at(-1), [now, 6]);
});

test('native histograms go on whole and with their stale markers, and their parts do not', async () => {
  const { world, receiver, now } = await open();
  const all = HISTOGRAM_SERIES.map(
    ({ name, histograms }) => [name, histograms.map((one, at): Sent => [now + at, one])] as const,
  );
  const part = { ...A, labels: { __histogram__: 'sum' } };
  await commit(world, sampleRecord('h', [part], [[0, now, 1]]), hostRows('agent', [part], [now], [1]));
  await commit(world, ...all.flatMap(([name, samples]) => recordsOf(name, samples)));
  await world.advance(5_000);
  assert.deepEqual(received(receiver), Object.fromEntries(all.map(([name, samples]) => [`${name} h shop`, samples])));
  assert.ok(receiver.bodies[0]?.includes(Buffer.from('19020000000000f07f', 'hex')));
});

test('a series that changes between numbers and histograms arrives in order, and ends once', async () => {
  const { world, receiver, now } = await open();
  const samples: Sent[] = [
    [now, 1],
    [now + 1, histogramOf([2])],
    [now + 2, null],
    [now + 3, 4],
  ];
  await commit(world, ...recordsOf('x', samples));
  await commit(world, sampleRecord('h', [{ ...gauge('x'), labels: { job: 'shop' } }], [[0, now + 2, STALE]]));
  await world.advance(5_000);
  assert.deepEqual(received(receiver), { 'x h shop': samples });
});

test('a receiver without native histograms gets all other samples, and one warning says why it lacks these', async () => {
  const { world, receiver, now } = await open();
  receiver.takesHistograms = false;
  for (const time of [now, now + 5_000]) {
    await commit(world, ...recordsOf('x', [[time, histogramOf([1])]]), ...recordsOf('y', [[time, 1]]));
    await world.advance(5_000);
  }
  assert.deepEqual(received(receiver), {
    'y h shop': [
      [now, 1],
      [now + 5_000, 1],
    ],
  });
  assert.equal(world.warnings.filter((text) => /were refused: native histograms are disabled/.test(text)).length, 1);
});

test('no shard sends before the time that the receiver has named', async () => {
  const { world, receiver, now } = await open({ shards: 2 });
  receiver.error = unavailable('HTTP 429', 20_000);
  await commit(world, hostRows('a', [A], [now], [1]));
  await world.until('it is refused', () => receiver.calls > 0);
  receiver.error = null;
  await commit(world, ...['b', 'c', 'd'].map((host) => hostRows(host, [A], [now], [1])));
  await world.advance(19_000);
  assert.equal(receiver.calls, 1);
  await world.until('all are sent', () => receiver.stored.size === 4);
});

test('what leaves the log during an outage comes from the files, in order and once', async () => {
  // The outage lasts beyond the full hour, at which a file is written.
  const startMs = Date.UTC(2026, 11, 17, 12, 59, 30);
  const snapshots = { everyBytes: 200, tailBytesMin: 0, tailBytesMax: 200, horizonMs: 0 };
  const { world, receiver } = await open({ history: true, startMs, snapshots });
  const times: number[] = [];
  const histograms: Sent[] = [];
  async function report(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      const time = world.clock.now() - 3_000;
      times.push(time);
      await commit(world, hostRows('agent', [A], [time], [1]), sampleRecord('exporter', [A], [[0, time, 1]]));
      // It gets new buckets, and ends once during the outage.
      histograms.push([time, times.length === 5 ? null : histogramOf(times.map((_, at) => at))]);
      await commit(world, ...recordsOf('x', histograms.slice(-1)));
      // Readers that keep up have the newest megabyte in memory.
      const wide = Array.from({ length: 2_000 }, (_, at) => gauge(`m${at}`));
      const rows = [0, 1, 2, 3, 4, 5, 6, 7].map((at) => time + at);
      await commit(world, hostRows('wide', wide, rows, Array(16_000).fill(Number.NaN).fill(1, 0, 8)));
      await world.advance(4_000);
    }
  }
  await report(2);
  receiver.error = unavailable('no route to host');
  await report(18);
  receiver.error = null;
  await report(2);
  await world.advance(5_000);
  assert.match(world.warnings.join('\n'), /have left the log, and are sent from the history files/);
  assert.equal(receiver.refused, 0);
  assert.deepEqual(
    Object.entries(received(receiver)).filter(([name]) => name.includes('shop')),
    [['x h shop', histograms]],
  );
  for (const name of ['agent a', 'exporter a'])
    assert.deepEqual(
      receiver.stored.get(name)?.flatMap(([time, value]) => (value === STALE ? [] : time)),
      times,
    );
});

const PROMETHEUS_YML = `global: { external_labels: { site: eu, job: other } }
remote_write:
- url: http://backup/write
- url: http://me:secret@partner/write
  queue_config: { capacity: 10 }
  write_relabel_configs:
  - { source_labels: [job, site], regex: "public;eu", action: keep }
  - { source_labels: [instance], target_label: instance, replacement: shop-$1 }
  - { source_labels: [__name__], regex: nameless, target_label: __name__, replacement: "" }`;

async function filterOf(text: string, url: string) {
  const path = `${tempDirectory('filter')}/filter.yml`;
  writeFileSync(path, text);
  const command = { name: 'broker', summary: '', flags: remoteWriteFlags, run: () => Promise.resolve(0) };
  const values = parseFlags(command, ['--remote-write', url, '--remote-write-filter', path], {});
  return (await remoteWriteOf(values)).remoteWrite?.filter;
}

test('a filter sends only the series that it keeps, with the labels that it gives them', async () => {
  const { world, receiver, now } = await open({}, await filterOf(PROMETHEUS_YML, 'http://partner/write'));
  const of = (metric: string, job: string) => ({ ...gauge(metric), labels: { job } });
  await commit(world, hostRows('h', [A, of('b', 'private')], [now], [1, 2]));
  await world.advance(5_000);
  assert.equal(receiver.calls, 0);
  const series = [of('a', 'public'), of('b', 'private'), of('nameless', 'public')];
  await commit(
    world,
    sampleRecord(
      'h',
      series,
      [0, 1, 2].map((column) => [column, now + 5_000, 3] as const),
    ),
  );
  await world.until('it is sent', () => receiver.stored.size > 0);
  assert.deepEqual([...receiver.stored], [['shop-h a', [[now + 5_000, 3]]]]);
  assert.ok(receiver.bodies[0]?.includes('site'));
  assert.match(world.warnings.join(), /a series of "nameless" is not sent: the filter has removed its name/);
});

test('a filter sees a native histogram with its own labels', async () => {
  const seen: string[] = [];
  const { world, receiver, now } = await open({}, (labels) => {
    seen.push([...labels.keys()].sort().join());
    return labels.set('site', 'eu').get('job') === 'public';
  });
  const samples: Sent[] = [[now, histogramOf([1, 2])]];
  await commit(world, ...recordsOf('x', samples, 'public'), ...recordsOf('x', samples, 'private'));
  await world.advance(5_000);
  assert.deepEqual(received(receiver), { 'x h public eu': samples });
  assert.deepEqual(seen, ['__name__,instance,job', '__name__,instance,job']);
});

test('a filter without rules for the receiver is refused, so that it does not get all series', async () => {
  for (const [text, url, refusal] of [
    [PROMETHEUS_YML, 'http://backup/write', /:3: write_relabel_configs is missing/],
    [PROMETHEUS_YML, 'http://stranger/write', /:2: no item of remote_write has the url of stranger\/write/],
    ['', 'http://a/', /write_relabel_configs is missing/],
    ['write_relabel_config: []', 'http://a/', /write_relabel_configs is missing/],
    ['write_relabel_configs: [{ action: keep, regexp: a }]', 'http://a/', /no field "regexp"/],
  ] as const)
    await assert.rejects(filterOf(text, url), refusal);
  const own = await filterOf('write_relabel_configs: [{ source_labels: [a], regex: b, action: drop }]', 'http://a/');
  assert.deepEqual([own?.(new Map([['a', 'b']])), own?.(new Map())], [false, true]);
});

test.run();
