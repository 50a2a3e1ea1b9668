// level: full
// What an agent makes of a target that serves native histograms, on virtual time.
import { strict as assert } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import { type ScraperPorts, startScraper } from '../../../src/actors/agent/watch/scrape/scraper.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { uncompressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { CUSTOM_SCHEMA, type NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { histogramFromMessage } from '../../../src/core/data/protocols/histogram-message.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';
import { histogramOf } from '../../support/native-histograms.ts';
import { exposed, protobufPage } from '../../support/protobuf-pages.ts';
import { allReady, readRows } from '../../support/scenes.ts';
import { hostOf, valuesOf } from '../../support/scraping-host.ts';

const { COUNTER, GAUGE, SUMMARY, UNTYPED, HISTOGRAM, GAUGE_HISTOGRAM } = prometheus.exposition.Type;
const EVERY_MS = 10_000;
const FILE = '/etc/prometheus.yml';
const ON = { scrape_native_histograms: true };

const TOOK = histogramOf([0.2, 0.27, 0.3, 4]);
const SIZE = histogramOf([-3, 0, 140_000]);
/** `took` has both forms, and `size` no classic buckets. */
const FAMILIES = [
  { name: 'took', type: HISTOGRAM, metrics: [{ histogram: exposed(TOOK, { 1: 3 }) }] },
  { name: 'size', type: HISTOGRAM, metrics: [{ histogram: exposed(SIZE) }] },
];
const TOOK_CLASSIC = { 'took_bucket,le=1': 3, 'took_bucket,le=+Inf': 4, took_sum: TOOK.sum, took_count: 4 };
const CLASSIC = { ...TOOK_CLASSIC, 'size_bucket,le=+Inf': 3, size_sum: SIZE.sum, size_count: 3 };
const TEXT = `# TYPE took histogram\ntook_bucket{le="1"} 3\ntook_bucket{le="+Inf"} 4\ntook_sum ${TOOK.sum}\ntook_count 4
# TYPE size histogram\nsize_bucket{le="+Inf"} 3\nsize_sum ${SIZE.sum}\nsize_count 3\n`;

/** It answers in protobuf if that is asked for first, and if it has such a page. */
function application() {
  const app = { text: TEXT, protobuf: protobufPage(...FAMILIES) as Buffer | Error | null, asked: [] as string[] };
  const fetchPage: ScraperPorts['fetchPage'] = async function* (_url, _signal, { headers, decode } = {}) {
    const wantsProtobuf = headers?.['accept']?.startsWith('application/vnd.google.protobuf') === true;
    app.asked.push(wantsProtobuf ? 'protobuf' : 'text');
    const page = (wantsProtobuf && app.protobuf) || app.text;
    if (page instanceof Error || page === '') throw new Error('connection refused');
    async function* body() {
      yield* [Buffer.from(page as Buffer).subarray(0, 7), Buffer.from(page as Buffer).subarray(7)];
    }
    const isText = typeof page === 'string';
    yield* decode?.(isText ? 'text/plain' : 'application/vnd.google.protobuf; encoding=delimited', body()) ?? [
      String(page),
    ];
  };
  return { app, fetchPage };
}

type Stored = Record<string, number | NativeHistogram | string>;

/** Adds the samples by names like `took_bucket,le=1`. A NaN counts as a stale marker. */
function store(body: Uint8Array, stored: Stored, times: Record<string, number>): void {
  const { symbols, timeseries } = prometheus.v2.Request.decode(uncompressSnappy(body));
  for (const { labelsRefs, samples, histograms } of timeseries) {
    const texts = (labelsRefs ?? []).map((ref) => symbols[ref]);
    const labels = texts.flatMap((name, at) => (at % 2 === 0 ? [`${name}=${texts[at + 1]}`] : []));
    if (!labels.includes('job=shop')) continue;
    const own = labels.filter((label) => !/^(?:job|instance)=/.test(label));
    const series = own.join().replace('__name__=', '');
    for (const { value } of samples ?? []) stored[series] = Number.isNaN(value) ? 'stale' : (value ?? 0);
    for (const message of histograms ?? [])
      stored[series] = Number.isNaN(message.sum) ? 'stale histogram' : histogramFromMessage(message);
    times[series] = (samples?.[0] ?? histograms?.[0])?.timestamp ?? 0;
  }
}

/** An agent with one job, and a broker that only takes the requests. */
function scene(job: object = {}, global: object = {}, version: 2 | 3 = 2) {
  const clock = createVirtualClock();
  const { app, fetchPage } = application();
  const jobs = [{ job_name: 'shop', static_configs: [{ targets: ['shop:80'] }], ...job }];
  const files = { [FILE]: JSON.stringify({ global: { scrape_interval: '10s', ...global }, scrape_configs: jobs }) };
  const log: string[] = [];
  const ports = { clock, fetchPage, warn: (line: string) => void log.push(line) };
  let stored: Stored = {};
  const times: Record<string, number> = {};
  const scraper = startScraper({
    hostId: 'web-1' as HostId,
    agentId: 'agent-web-1-1' as AgentId,
    random: createRandom('scraper'),
    targets: [],
    intervalMs: EVERY_MS,
    queue: openQueue({ disk: createMemoryDisk(clock), directory: '/scrapes', crc32c, limits: limits.agent, ...ports }),
    broker: () => 'broker:1',
    clients: () => ({
      async write({ body, moreBodies }) {
        for (const one of [body ?? new Uint8Array(0), ...(moreBodies ?? [])]) store(one, stored, times);
        return new vedette.v1.WriteResponse();
      },
    }),
    watchConfig: (changed) =>
      watchConfig(
        {
          path: FILE,
          version,
          environment: {},
          files: memoryConfigFiles(files),
          say() {},
          resolveDns: async () => [],
          ...ports,
        },
        changed,
      ),
    ...ports,
  });
  /** Lets one interval pass. */
  async function scrape() {
    stored = {};
    app.asked.length = 0;
    for (let step = 0; step < 20; step++) {
      await setImmediate();
      await setImmediate(clock.advance(EVERY_MS / 20));
    }
    const entries = Object.entries(stored);
    const page = Object.fromEntries(entries.filter(([name]) => !/^(?:up$|scrape_)/.test(name)));
    const counts = ['samples_scraped', 'samples_post_metric_relabeling', 'series_added'];
    return {
      page,
      up: stored['up'],
      counts: counts.map((name) => stored[`scrape_${name}`]),
      asked: app.asked.join(),
      problem: scraper.targets()[0]?.lastError ?? '',
    };
  }
  return { app, clock, files, log, scrape, times };
}

const dropping = (regex: string) => ({
  metric_relabel_configs: [{ source_labels: ['__name__'], regex, action: 'drop' }],
});

test('a job that says nothing keeps the series of its text, and gets the native histograms, too', async () => {
  const { scrape } = scene();
  for (const added of [9, 0, 0]) {
    const { page, counts, asked, problem } = await scrape();
    assert.deepEqual(page, { ...CLASSIC, took: TOOK, size: SIZE });
    assert.deepEqual([counts, asked, problem], [[9, 9, added], 'text,protobuf', '']);
  }
});

test('a target without histograms gets no second request, and one with only classic ones rarely', async () => {
  const { app, scrape } = scene();
  app.text = '# TYPE pause summary\npause_count 1\n';
  app.protobuf = null;
  assert.equal((await scrape()).asked, 'text');
  app.text = TEXT;
  const { page, asked } = await scrape();
  assert.deepEqual([page, asked], [{ ...CLASSIC, pause_count: 'stale' }, 'text,protobuf']);
  app.protobuf = protobufPage(...FAMILIES);
  for (let waited = EVERY_MS; waited < limits.scrape.probeEveryMs; waited += EVERY_MS)
    assert.equal((await scrape()).asked, 'text');
  assert.deepEqual((await scrape()).page['took'], TOOK);
});

test('a target that was down is asked for native histograms at once', async () => {
  const { app, scrape } = scene();
  app.protobuf = null;
  await scrape();
  app.text = '';
  assert.equal((await scrape()).asked, 'text');
  Object.assign(app, { text: TEXT, protobuf: protobufPage(...FAMILIES) });
  assert.deepEqual((await scrape()).page['took'], TOOK);
});

test('native histograms that nobody has asked for never cost the classic series', async () => {
  const limited = await scene({ sample_limit: 8 }).scrape();
  assert.deepEqual([limited.page, limited.up, limited.counts], [CLASSIC, 1, [7, 7, 7]]);
  assert.match(limited.problem, /^its native histograms are left out: sample_limit exceeded: 9 is more than 8/);

  const { app, scrape } = scene();
  await scrape();
  app.protobuf = protobufPage(...FAMILIES).subarray(0, -3);
  const cut = await scrape();
  assert.deepEqual([cut.page, cut.up], [{ ...CLASSIC, took: 'stale histogram', size: 'stale histogram' }, 1]);
  assert.match(cut.problem, /^its native histograms are left out: its protobuf cannot be read/);

  const refusing = scene();
  refusing.app.protobuf = new Error();
  const refused = await refusing.scrape();
  assert.deepEqual([refused.page, refused.problem], [CLASSIC, '']);
  assert.deepEqual(refusing.log, ['asking http://shop:80/metrics for native histograms: connection refused']);
});

test('the settings of a job, or of `global`, choose the format and the forms', async () => {
  const { 'took_bucket,le=1': _, ...others } = TOOK_CLASSIC;
  const tookOfProtobuf = { ...others, 'took_bucket,le=1.0': 3 };
  const ofProtobuf = { ...tookOfProtobuf, 'size_bucket,le=+Inf': 3, size_sum: SIZE.sum, size_count: 3 };
  const native = { took: TOOK, size: SIZE };
  const protocols = { scrape_protocols: ['PrometheusProto', 'PrometheusText0.0.4'] };
  for (const [job, global, asked, page] of [
    [ON, {}, 'protobuf', native],
    [{}, ON, 'protobuf', native],
    [{ scrape_native_histograms: false }, ON, 'text', CLASSIC],
    [ON, { always_scrape_classic_histograms: true }, 'protobuf', { ...native, ...tookOfProtobuf }],
    [{ ...ON, scrape_classic_histograms: true }, {}, 'protobuf', { ...native, ...tookOfProtobuf }],
    [{ always_scrape_classic_histograms: false }, {}, 'text,protobuf', { ...native, ...CLASSIC }],
    [ON, { scrape_protocols: ['PrometheusText0.0.4'] }, 'text', CLASSIC],
    [{ scrape_protocols: ['PrometheusText0.0.4'] }, {}, 'text', CLASSIC],
    [protocols, {}, 'protobuf', { ...native, ...ofProtobuf }],
    [{ ...protocols, scrape_native_histograms: false }, {}, 'protobuf', ofProtobuf],
  ] as const) {
    const seen = await scene(job, global).scrape();
    assert.deepEqual([seen.asked, seen.page, seen.problem], [asked, page, ''], JSON.stringify([job, global]));
  }
});

test('protobuf has all types, timestamps, and any names', async () => {
  const { app, clock, scrape, times } = scene({ ...ON, body_size_limit: '400B' }, {}, 3);
  const labels = [{ name: 'http.route', value: '/"ä"\\n\n} #' }];
  const timestampMs = clock.now() - 1_234;
  const waiting = { ...histogramOf([2]), count: 0.5, positive: { indexes: [8], counts: [0.5] } };
  const quantiles = [0, 0.00001, 0.5].map((quantile) => ({ quantile, value: 7 }));
  app.protobuf = protobufPage(
    { name: 'shop.orders', type: COUNTER, metrics: [{ labels, counter: { value: 1e21 } }] },
    { name: 'free', type: GAUGE, metrics: [{ gauge: { value: -Infinity }, timestampMs }] },
    { name: 'odd', type: UNTYPED, metrics: [{ untyped: {} }] },
    { name: 'a_rather_long_name_of_a_summary', type: SUMMARY, metrics: [{ summary: { count: 2, sum: 9, quantiles } }] },
    {
      name: 'old',
      type: GAUGE_HISTOGRAM,
      metrics: [{ histogram: { countFloat: 1.5, sum: 2, buckets: [{ bound: Infinity, countFloat: 1.5 }] } }],
    },
    { name: 'waiting', type: GAUGE_HISTOGRAM, metrics: [{ labels, histogram: exposed(waiting), timestampMs }] },
  );
  const route = `http.route=${labels[0]?.value}`;
  const summary = 'a_rather_long_name_of_a_summary';
  assert.deepEqual((await scrape()).page, {
    [`shop.orders,${route}`]: 1e21,
    free: -Infinity,
    odd: 0,
    [`${summary}_count`]: 2,
    [`${summary}_sum`]: 9,
    [`${summary},quantile=0.0`]: 7,
    [`${summary},quantile=1e-05`]: 7,
    [`${summary},quantile=0.5`]: 7,
    old_count: 1.5,
    old_sum: 2,
    'old_bucket,le=+Inf': 1.5,
    [`waiting,${route}`]: { ...waiting, resetHint: 'gauge' },
  });
  assert.deepEqual([times['free'], times[`waiting,${route}`]], [timestampMs, timestampMs]);
  assert.equal(`waiting,${route}` in (await scrape()).page, false, 'a sample with a timestamp is sent once');
  app.protobuf = Buffer.concat([app.protobuf, app.protobuf]);
  assert.match((await scrape()).problem, /^body_size_limit exceeded/);
});

test('a native histogram is relabelled, counted and ended like any other sample', async () => {
  const { app, files, scrape } = scene({ ...ON, ...dropping('size'), sample_limit: 1 });
  const first = await scrape();
  assert.deepEqual([first.page, first.counts], [{ took: TOOK }, [2, 1, 1]]);
  const page = app.protobuf as Buffer;
  app.protobuf = Buffer.concat([page, protobufPage({ name: 'more', metrics: [{}] })]);
  const failed = await scrape();
  assert.deepEqual([failed.page, failed.up], [{ took: 'stale histogram' }, 0]);
  assert.equal(failed.problem, 'sample_limit exceeded: 2 is more than 1');
  app.protobuf = page;
  await scrape();
  files[FILE] = 'scrape_configs: []';
  assert.deepEqual((await scrape()).page, { took: 'stale histogram' });
});

test('buckets are joined down to the limits of the job, and a histogram that cannot get there fails the scrape', async () => {
  const took = async (job: object) => (await scene({ ...ON, ...dropping('size'), ...job }).scrape()).page['took'];
  const observed = [0.2, 0.27, 0.3, 4];
  assert.deepEqual(await took({ native_histogram_min_bucket_factor: 1.09 }), TOOK);
  assert.deepEqual(await took({ native_histogram_min_bucket_factor: 2 }), histogramOf(observed, 0));
  assert.deepEqual(await took({ native_histogram_bucket_limit: 3 }), histogramOf(observed, 1));
  const { up, problem } = await scene({ ...ON, ...dropping('took'), native_histogram_bucket_limit: 1 }).scrape();
  assert.equal(up, 0);
  assert.match(problem, /^1 native histogram .*"size": it has 2 buckets .* native_histogram_bucket_limit is 1$/);
});

test('classic histograms become native ones with custom buckets, unless they have a native form', async () => {
  const converting = { convert_classic_histograms_to_nhcb: true };
  const custom = (count: number, sum: number, bounds: number[], indexes: number[], counts: number[]) => ({
    ...histogramOf([], CUSTOM_SCHEMA),
    zeroThreshold: 0,
    count,
    sum,
    bounds,
    positive: { indexes, counts },
  });
  const { app, scrape } = scene(converting);
  app.protobuf = null;
  app.text = `# TYPE a histogram\na_bucket{x="1",le="2"} 1\na_bucket{le="0.5",x="1"} 1\na_bucket{x="2",le="1"} 5
a_count{x="1"} 3\na_count{x="2"} 4\na_sum{x="1"} 8\na_created{x="1"} 17\n# TYPE b summary\nb_count 1`;
  for (let round = 0; round < 3; round++) {
    const { page, up, problem } = await scrape();
    assert.deepEqual(
      [page, up],
      [{ 'a,x=1': custom(3, 8, [0.5, 2], [0, 2], [1, 2]), 'a_created,x=1': 17, b_count: 1 }, 1],
    );
    assert.match(problem, /^1 classic histogram cannot be converted: .*lower count than the bucket before it$/);
  }
  const both = scene({ ...converting, always_scrape_classic_histograms: true });
  const classic = { name: 'c', type: HISTOGRAM, metrics: [{ histogram: { countInt: 1, sum: 5 } }] };
  both.app.protobuf = protobufPage(...FAMILIES, classic);
  const { page, problem } = await both.scrape();
  assert.deepEqual([page['took'], page['c'], page['c_sum'], problem], [TOOK, custom(1, 5, [], [0], [1]), 5, '']);
});

test('--scrape stores a native histogram beside its classic series', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  const host = hostOf(cluster, '');
  host.start({ fetchPage: application().fetchPage });
  await cluster.advance(11_000);
  assert.deepEqual(await valuesOf(cluster, 'took_bucket{le="1"}'), ['3']);
  assert.notDeepEqual(await readRows(cluster, 'web-1', 0, 'took'), []);
  assert.deepEqual(host.warnings, []);
});

test.run();
