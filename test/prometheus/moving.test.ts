// level: slow
// watchdog: 240s
// needs: prometheus promtool node-exporter blackbox-exporter
// Moves a real Prometheus by the steps of docs/from-prometheus.md, and then plants differences.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import type { NativeHistogram } from '../../src/core/data/histograms/native-histogram.ts';
import { WriteRequestDraft } from '../../src/core/data/protocols/encode-write-request.ts';
import { NO_HOST } from '../../src/core/base/instances.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { createRandom } from '../../src/streams/random.ts';
import { type ClusterProcess, program, startCluster } from '../support/cluster-process.ts';
import { HISTOGRAM_SERIES, OFFSETS_MS } from '../support/histogram-chunks.ts';
import { histogramOf } from '../support/native-histograms.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette, type VedetteProcess } from '../support/vedette-process.ts';
import { store } from './reference.ts';

const test = suite('moving from Prometheus');
const directory = tempDirectory('moving');
const path = (name: string) => join(directory, name);
const base = await freePortBase(3);
const [PROMETHEUS, NODE, BLACKBOX] = [1, 2, 3].map((at) => `127.0.0.1:${base + at}`) as [string, string, string];
const OLD_MS = Math.floor(Date.now() / DAY_MS - 3) * DAY_MS + 7;
/** The native histograms of each kind begin here. */
const HISTOGRAMS_MS = Date.now() - 20 * MINUTE_MS;
process.env['XDG_STATE_HOME'] = path('state');

const CONFIG = `global: { scrape_interval: 1s, evaluation_interval: 1s, external_labels: { site: lab, env: prod } }
rule_files: [rules.yml]
scrape_configs:
  - { job_name: prometheus, static_configs: [{ targets: ['${PROMETHEUS}'] }] }
  - job_name: node
    file_sd_configs: [{ files: [targets.json] }]
  - job_name: probes
    metrics_path: /probe
    params: { module: [tcp] }
    static_configs: [{ targets: ['${NODE}', '127.0.0.1:1'] }]
    relabel_configs:
      - { source_labels: [__address__], target_label: __param_target }
      - { source_labels: [__param_target], target_label: instance }
      - { target_label: __address__, replacement: '${BLACKBOX}' }
`;
const RULES = `groups:
  - name: all
    rules:
      - { record: 'instance:cpu:rate', expr: 'sum by (instance) (rate(node_cpu_seconds_total[10s]))' }
      - { record: 'all:up:count', expr: count(up) }
      - { record: 'all:native:sum', expr: sum(native_seconds) }
      - { alert: ProbeFails, expr: probe_success == 0, labels: { severity: page } }
      - { alert: Load, expr: 'node_load1{job="node", env="prod"} > 1e3', for: 5m }
`;

/** Two days, with every kind of value and of distance between samples that a chunk can encode. */
function oldSamples(): string {
  const random = createRandom('old');
  const lines: string[] = [];
  const odd = ['NaN', '+Inf', '-Inf', '0', '1e300', '-2.5e-7', '4294967296'];
  for (let time = OLD_MS, round = 0; time < OLD_MS + 2 * DAY_MS; round++) {
    const add = (series: string, value: number | string) =>
      lines.push(`${series} ${value} ${(time / 1000).toFixed(3)}`);
    add('up{job="node",instance="dead:9100"}', 1);
    add('wild{job="node",instance="dead:9100",env="prod"}', odd[round % 40] ?? random.next() * 10 ** (round % 9));
    add('wild{job="node",instance="dead:9100"}', round % 7);
    for (const mode of ['idle', 'user'])
      add(
        `node_cpu_seconds_total{job="node",instance="dead:9100",cpu="0",mode="${mode}"}`,
        round * (mode === 'idle' ? 3 : 1),
      );
    time += 60_000 + random.integer(0, [0, 0, 5_000, 50_000, 400_000, 900_000][round % 50] ?? 0);
  }
  return `${lines.join('\n')}\n# EOF\n`;
}

function serve(command: string, ...flags: string[]): void {
  const child = spawn(command, flags, { stdio: 'ignore' });
  child.unref();
  process.on('exit', () => child.kill('SIGKILL'));
}

async function query(
  url: string,
  expression: string,
  timeMs = Date.now(),
): Promise<{ metric: object; value: [number, string] }[]> {
  const parameters = new URLSearchParams({ query: expression, time: `${timeMs / 1000}` });
  const answer = await fetch(`${url}/api/v1/query?${parameters}`).catch(() => null);
  return answer?.ok ? ((await answer.json()) as { data: { result: [] } }).data.result : [];
}

const send = (url: string, series: prometheus.ITimeSeries) =>
  store(
    `${url}/api/v1/write`,
    new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries: [series] }).finish())),
  );

/** @param histograms null is a stale marker. They have the distances of `OFFSETS_MS`. */
async function sendHistograms(url: string, metric: string, firstMs: number, ...histograms: (NativeHistogram | null)[]) {
  const draft = new WriteRequestDraft();
  const series = { host: NO_HOST, definition: { metric, labels: {}, unit: '', kind: 'gauge' } } as const;
  histograms.forEach((histogram, at) => draft.addHistogram(series, firstMs + (OFFSETS_MS[at] ?? 0), histogram));
  for (const { body } of draft.requests()) await store(`${url}/api/v1/write`, new Uint8Array(compressSnappy(body)));
}

let cluster: ClusterProcess;
let scraper: VedetteProcess | undefined;
const ask = (expression: string, timeMs?: number) => query(`${cluster.url}/prometheus`, expression, timeMs);
const brokers = () => ['--brokers', cluster.brokers[0] ?? ''];
const vedette = (...words: string[]) =>
  new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) =>
    execFile(process.execPath, [program, ...words], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    ),
  );
const move = (action: string, ...flags: string[]) =>
  vedette('prometheus', action, `http://${PROMETHEUS}`, ...brokers(), ...flags);

test.before(async () => {
  mkdirSync(path('tsdb'));
  writeFileSync(path('prometheus.yml'), CONFIG);
  writeFileSync(path('rules.yml'), RULES);
  writeFileSync(path('targets.json'), JSON.stringify([{ targets: [NODE], labels: { env: 'prod' } }]));
  writeFileSync(path('blackbox.yml'), 'modules: { tcp: { prober: tcp } }\n');
  writeFileSync(path('old.txt'), oldSamples());
  const backfill = [
    'tsdb',
    'create-blocks-from',
    'openmetrics',
    '--max-block-duration=54h',
    path('old.txt'),
    path('tsdb'),
  ];
  execFileSync(peerProgram('promtool'), backfill, { stdio: 'ignore' });
  const collectors = ['disable-defaults', 'cpu', 'meminfo', 'loadavg', 'filesystem'].map(
    (name) => `--collector.${name}`,
  );
  serve(
    process.env['VEDETTE_NODE_EXPORTER'] ?? 'prometheus-node-exporter',
    `--web.listen-address=${NODE}`,
    ...collectors,
  );
  serve(
    process.env['VEDETTE_BLACKBOX_EXPORTER'] ?? 'prometheus-blackbox-exporter',
    `--web.listen-address=${BLACKBOX}`,
    `--config.file=${path('blackbox.yml')}`,
  );
  serve(
    peerProgram('prometheus'),
    `--web.listen-address=${PROMETHEUS}`,
    ...[`--config.file=${path('prometheus.yml')}`, `--storage.tsdb.path=${path('tsdb')}`],
    ...['--web.enable-remote-write-receiver', '--enable-feature=native-histograms'],
  );
  process.env['VEDETTE_RETENTION'] = '2d';
  cluster = await startCluster(['--brokers', '1', '--shards', '2']);
  await until(
    'Prometheus has an alert',
    async () => (await query(`http://${PROMETHEUS}`, 'ALERTS')).length > 0,
    60_000,
  );
  await sendHistograms(`http://${PROMETHEUS}`, 'native_seconds', Date.now(), histogramOf([1, 2]));
  for (const { name, histograms } of HISTOGRAM_SERIES)
    await sendHistograms(`http://${PROMETHEUS}`, `native_${name}`, HISTOGRAMS_MS, ...histograms);
});
test.after(async () => {
  scraper?.child.kill('SIGKILL');
  await cluster.stop();
});

test('the import does not begin if retention would delete its samples', async () => {
  const { code, stderr } = await move('import');
  assert.is(code, 2, stderr);
  assert.match(stderr, /retention would delete .* --retention 4d .* --since 2d/);
  assert.equal(await ask('count_over_time(wild[9d])'), []);
  await cluster.stop();
  process.env['VEDETTE_RETENTION'] = '4d';
  cluster = await startCluster(['--brokers', '1', '--shards', '2', '--data', cluster.data]);
});

test('before the import, compare names the days that vedette lacks', async () => {
  const { lines } = await compare();
  const [, from = '', to = ''] = /job node: vedette lacks scrapes between (\S+) and (\S+)/.exec(lines) ?? [];
  assert.ok(Math.abs(Date.parse(from) - OLD_MS) < HOUR_MS && Date.parse(to) > OLD_MS + 47 * HOUR_MS, lines);
  assert.match(lines, /samples native_custom.* it is a native histogram in Prometheus, and missing in vedette/);
});

test('an import that was killed continues, and a further one changes nothing', async () => {
  const first = startVedette('prometheus', 'import', `http://${PROMETHEUS}`, ...brokers());
  mkdirSync(path('state/vedette'), { recursive: true });
  const isSaved = () => readdirSync(path('state/vedette')).some((name) => name.endsWith('.json'));
  while (!isSaved() && first.child.exitCode === null) await new Promise(setImmediate);
  first.child.kill('SIGKILL');
  await first.closed;
  for (const isResumed of [true, false]) {
    const { code, stdout, stderr } = await move('import', '--json', ...(isResumed ? [] : ['--skip-native-histograms']));
    assert.is(code, 0, stderr);
    const { resumedAtMs, histograms, leftOut } = JSON.parse(stdout) as {
      resumedAtMs: number | null;
      histograms: number;
      leftOut: { reason: string; samples: number }[];
    };
    assert.equal(
      [resumedAtMs !== null, leftOut.map(({ reason }) => reason)],
      [isResumed, isResumed ? [] : ['they are native histograms']],
      first.output(),
    );
    // Prometheus also has its own native histograms, and the results of a rule.
    assert.ok(isResumed ? histograms > 17 : histograms === 0 && (leftOut[0]?.samples ?? 0) > 17, stdout);
    const [theirs, ours] = await Promise.all([
      query(`http://${PROMETHEUS}`, 'count_over_time(wild[9d])'),
      ask('count_over_time(wild[9d])'),
    ]);
    const rows = (all: typeof ours) => all.map(({ metric, value }) => `${JSON.stringify(metric)} ${value[1]}`).sort();
    assert.is(ours.length, 2);
    assert.equal(rows(ours), rows(theirs), 'external labels are not added, and equal labels of a series stay');
  }
  const { retention } = (await cluster.json('/api/v1/cluster/status')) as { retention: { bytesUsed?: number } };
  assert.ok(retention.bytesUsed, 'the status has the size of the files');
  const busy = await ask(
    'avg_over_time(system_cpu_utilization_ratio{instance="dead:9100", vedette_derived_from!=""}[9d])',
  );
  assert.equal(
    busy.map(({ value }) => value[1]),
    ['0.25'],
  );
  const page = `/api/v1/hosts/dead:9100/metrics?metrics=system.cpu.utilization&start=${OLD_MS}&end=${OLD_MS + HOUR_MS}`;
  assert.match(JSON.stringify(await cluster.json(page)), '0.25');
  const { alerts } = (await cluster.json('/api/v1/alerts')) as { alerts: { hostId: string }[] };
  assert.equal(
    alerts.filter(({ hostId }) => hostId.includes(':')),
    [],
  );
});

test('the imported native histograms give the answers of Prometheus, and end where they end there', async () => {
  for (const { name } of HISTOGRAM_SERIES)
    for (const offsetMs of OFFSETS_MS) {
      const expression = `histogram_quantile(0.9, native_${name}) + histogram_sum(native_${name})`;
      const answers = [`http://${PROMETHEUS}`, `${cluster.url}/prometheus`].map(async (url) =>
        (await query(url, expression, HISTOGRAMS_MS + offsetMs + 1)).map(({ value }) =>
          Number(value[1]).toPrecision(9),
        ),
      );
      const [theirs = [], ours] = await Promise.all(answers);
      assert.equal([ours, theirs.length], [theirs, offsetMs === OFFSETS_MS.at(-1) ? 0 : 1], name);
    }
});

const compare = async () => {
  const { code, stdout, stderr } = await move('compare', '--json');
  assert.ok(code === 0 || code === 1, stderr);
  const result = JSON.parse(stdout) as {
    compared: Record<string, number>;
    differences: Record<string, string>[];
    notes: string[];
  };
  return {
    code,
    ...result,
    lines: result.differences.map(({ area, subject, text }) => `${area} ${subject}: ${text}`).join('\n'),
  };
};

test('after the steps of the guide, nothing differs', async () => {
  const check = await vedette('prometheus', 'check', path('prometheus.yml'));
  assert.is(check.code, 0);
  assert.match(check.stdout, /Prometheus 2 is assumed/);
  // The agent gets a copy, so that a difference can be planted in it.
  writeFileSync(path('agent.yml'), CONFIG);
  const agent = ['--host-id', 'scraper', '--data', path('agent'), '--scrape-config', path('agent.yml')];
  scraper = startVedette('agent', ...brokers(), ...agent, '--prometheus-version', '3');
  const scrapes = (who: string, url: string) => {
    const scraped = `timestamp(up{job=~"node|probes"}) > ${Date.now() / 1000}`;
    return until(`${who} scrapes`, async () => (await query(url, scraped)).length === 3, 30_000);
  };
  await scrapes('the agent', `${cluster.url}/prometheus`);
  // Only what Prometheus scrapes after the agent has begun is not needed.
  await scrapes('Prometheus', `http://${PROMETHEUS}`);
  assert.match((await move('import', '--since', '1h')).stdout, 'were not needed');
  const apply = /vedette (alerts apply .*)/.exec(check.stdout)?.[1] ?? '';
  assert.is((await vedette(...apply.split(' '), ...brokers())).code, 0);
  const { code, lines, compared } = await compare();
  assert.is(code, 0, lines);
  assert.equal([compared['targets'], compared['rules'], compared['alerts']], [3, 5, 1]);
  assert.ok((compared['series'] ?? 0) > 100 && (compared['samples'] ?? 0) > 5_000, JSON.stringify(compared));
});

test('compare finds a missing target, a dropped series, a changed rule, a lost alert, a changed old sample and other histograms', async () => {
  const drop = 'metric_relabel_configs: [{ source_labels: [__name__], regex: node_load5, action: drop }]';
  writeFileSync(
    path('agent.yml'),
    CONFIG.replace(", '127.0.0.1:1'", '').replace('job_name: node', `job_name: node\n    ${drop}`),
  );
  writeFileSync(path('rules.yml'), RULES.replace('1e3', '2e3'));
  assert.is((await vedette('alerts', 'apply', path('rules.yml'), ...brokers())).code, 0);
  await until(
    'the alert has ended',
    async () => !JSON.stringify(await cluster.json('/prometheus/api/v1/alerts')).includes('ProbeFails'),
    40_000,
  );
  await until('the series has ended', async () => (await ask('count_over_time(node_load5[5s])')).length === 0, 20_000);
  const set = await vedette('cluster', 'config', 'set', `frames.pastMaxMs=${9 * DAY_MS}`, ...brokers());
  assert.is(set.code, 0, set.stderr);
  const labels = Object.entries({ __name__: 'wild', instance: 'dead:9100', job: 'node' }).map(([name, value]) => ({
    name,
    value,
  }));
  await send(`${cluster.url}/prometheus`, { labels, samples: [{ timestamp: OLD_MS, value: 42 }] });
  const sent = Object.entries({ __name__: 'node_load1', env: 'prod', instance: NODE, job: 'node', site: 'lab' });
  // Prometheus's remote write adds the external labels.
  const samples = Array.from({ length: 120 }, (_, second) => ({ timestamp: Date.now() + 1000 * second, value: 0 }));
  await send(`${cluster.url}/prometheus`, { labels: sent.map(([name, value]) => ({ name, value })), samples });
  const now = Date.now();
  await sendHistograms(`http://${PROMETHEUS}`, 'native_seconds', now, histogramOf([1, 2, 2]));
  await sendHistograms(`${cluster.url}/prometheus`, 'native_seconds', now, histogramOf([1, 2, 4]));
  await sendHistograms(`http://${PROMETHEUS}`, 'took', now, histogramOf([1]));
  const classic = [
    { name: '__name__', value: 'took_bucket' },
    { name: 'le', value: '+Inf' },
  ];
  await send(`${cluster.url}/prometheus`, { labels: classic, samples: [{ timestamp: now, value: 1 }] });
  const { code, lines, notes } = await compare();
  assert.is(code, 1);
  assert.match(notes.join(), 'Sums count such a series twice');
  assert.match(lines, /rules record all:up:count: it runs every 1 s in Prometheus, and every 60 s in vedette/);
  assert.match(lines, /targets .*"127.0.0.1:1".*: only Prometheus scrapes it/);
  assert.match(lines, /series node_load5.*: only Prometheus has it/);
  assert.match(lines, /rules alert Load: its query is .*1000 in Prometheus, and .*2e3 in vedette/);
  assert.match(lines, /alerts .*ProbeFails.*: it fires only in Prometheus/);
  assert.match(lines, /series native_seconds.*: its bucket .* to 2 is 2 in Prometheus, and 1 in vedette/);
  assert.match(lines, /series took.*: it is a native histogram in Prometheus, and a classic histogram in vedette/);
  assert.match(notes.join(), /Prometheus has the version 3.* --prometheus-version 3/);
  assert.match(lines, /samples wild.*: at .* it is 0 in Prometheus, and 42 in vedette/);
});

test.run();
