// level: slow
// Gives the same rule file and the same samples to Prometheus and to a broker, and compares what their Alertmanagers hold.
// needs: prometheus promtool alertmanager
// watchdog: 300s
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { peerProgram, QUICK_DISCOVERY } from '../support/peer-programs.ts';
import { DISKS, TEMPLATE_CASES, TEMPLATE_LABELS, TEMPLATE_VALUE } from '../support/template-cases.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

type Texts = Readonly<Record<string, string>>;

const test = suite('the same alerts as Prometheus');
const directory = tempDirectory('same-alerts');
const base = await freePortBase(5);
const [grpc = '', broker = '', reference = '', ourManager = '', theirManager = ''] = [1, 2, 3, 4, 5].map(
  (at) => `127.0.0.1:${base + at}`,
);
const children: ChildProcess[] = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));

function fileWith(name: string, content: object): string {
  writeFileSync(join(directory, name), JSON.stringify(content));
  return join(directory, name);
}

const TEMPLATES = Object.fromEntries(TEMPLATE_CASES.map(([template], at) => [`t${at}`, template]));
const RULES = [
  {
    ...{
      alert: 'DiskLow',
      expr: '# a share\nfree < 0.1',
      labels: { severity: 'critical', job: '', on: '{{ $labels.mount }}' },
    },
    annotations: {
      summary: '{{ $labels.mount }} has {{ $value | humanizePercentage }}',
      runbook_url: 'https://example.com/a',
    },
  },
  { alert: 'DiskLow', expr: 'free < 0.05', for: '6s', labels: { severity: 'page' } },
  { alert: '磁盘 满', expr: 'free < 0.1', keep_firing_for: '1h' },
  { alert: 'Waiting', expr: 'free < 0.1', for: '1h' },
  { record: 'free:min', expr: 'min(free)', labels: { of: 'all' } },
  { record: 'free:min', expr: 'min(free{mount="/"})', labels: { of: 'root' } },
  { alert: 'Recorded', expr: 'free:min < 0.1' },
  { alert: 'Absent', expr: 'absent(none{job="a"})' },
  { alert: 'NotANumber', expr: 'vector(0) / 0', annotations: { summary: '{{ $value }}' } },
  { alert: 'Templates', expr: 'm', annotations: TEMPLATES },
];
const rules = fileWith('rules.yml', { groups: [{ name: 'disks', interval: '6s', rules: RULES }] });

async function json<T>(url: string): Promise<T> {
  return (await (await fetch(`http://${url}`)).json()) as T;
}

async function send(...samples: readonly (readonly [Texts, number])[]): Promise<void> {
  const timeseries = samples.map(([labels, value]) => ({
    labels: Object.entries(labels)
      .map(([name, text]) => ({ name, value: text }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    samples: [{ value, timestamp: Date.now() }],
  }));
  const body = new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
  const headers = { 'Content-Type': 'application/x-protobuf', 'Content-Encoding': 'snappy' };
  for (const url of [reference, `${broker}/prometheus`])
    assert.ok((await fetch(`http://${url}/api/v1/write`, { method: 'POST', headers, body })).ok);
}

const free = (mount: string, value: number) =>
  [{ __name__: 'free', instance: 'db-1:9100', job: 'node', mount }, value] as const;

interface Alert {
  readonly labels: Texts;
  readonly annotations: Texts;
  readonly state?: string;
  readonly value?: string;
}

/** Only the alerts of the rule file, in a fixed order. */
const comparable = (alerts: readonly Alert[]) =>
  alerts
    .filter(({ labels }) => RULES.some(({ alert }) => alert === labels['alertname']))
    .map(({ labels, annotations, state, value }) => ({
      key: Object.entries(labels).map(String).sort().join(),
      annotations,
      state,
      value,
    }))
    .sort((a, b) => (a.key < b.key ? -1 : 1));

async function bothHold(count: number): Promise<void> {
  const held = async (manager: string) => comparable(await json<Alert[]>(`${manager}/api/v2/alerts`));
  await until(`Prometheus has sent ${count} alerts`, async () => (await held(theirManager)).length === count, 90_000);
  const expected = await held(theirManager);
  await until(
    'vedette has sent the same',
    async () => isDeepStrictEqual(await held(ourManager), expected),
    60_000,
  ).catch(() => {});
  assert.equal(await held(ourManager), expected);
}

test.before(async () => {
  const start = (program: string, ...flags: string[]) => children.push(spawn(program, flags, { stdio: 'ignore' }));
  const routes = fileWith('alertmanager.yml', { route: { receiver: 'none' }, receivers: [{ name: 'none' }] });
  for (const [at, address] of [ourManager, theirManager].entries()) {
    const flags = [`--config.file=${routes}`, `--storage.path=${join(directory, `manager-${at}`)}`];
    start(peerProgram('alertmanager'), ...flags, `--web.listen-address=${address}`, '--cluster.listen-address=');
  }
  const alerting = { alertmanagers: [{ static_configs: [{ targets: [theirManager] }] }] };
  start(
    peerProgram('prometheus'),
    `--config.file=${fileWith('prometheus.yml', { rule_files: [rules], alerting })}`,
    ...[`--storage.tsdb.path=${join(directory, 'tsdb')}`, `--web.listen-address=${reference}`],
    ...['--web.enable-remote-write-receiver', '--rules.alert.resend-delay=1s', QUICK_DISCOVERY],
  );
  const place = ['--grpc', grpc, '--http', broker, '--data', join(directory, 'b1')];
  children.push(startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1').child);
  for (const url of [
    `${broker}/readyz`,
    ...[reference, ourManager, theirManager].map((address) => `${address}/-/ready`),
  ])
    await until(`${url} answers`, async () => (await fetch(`http://${url}`).catch(() => null))?.ok === true, 60_000);
  const receivers = fileWith('receivers.yml', {
    receivers: { manager: { url: `http://${ourManager}/api/v2/alerts` } },
  });
  const { closed, output } = startVedette('alerts', 'apply', rules, receivers, '--brokers', grpc);
  assert.is(await closed, 0, output());
});
test.after(() => children.forEach((child) => child.kill('SIGKILL')));

test('promtool gives the texts that the unit tests of templates expect', () => {
  const labels = Object.entries(TEMPLATE_LABELS).map(([name, value]) => `${name}="${value}"`);
  const input = [
    { series: `m{${labels.join()}}`, values: `${TEMPLATE_VALUE}` },
    ...DISKS.map(([{ device }, value]) => ({ series: `disk{device="${device}"}`, values: `${value}` })),
  ];
  const texts = Object.fromEntries(TEMPLATE_CASES.map(([, text], at) => [`t${at}`, text]));
  const expected = {
    eval_time: '0s',
    alertname: 'Templates',
    exp_alerts: [{ exp_labels: TEMPLATE_LABELS, exp_annotations: texts }],
  };
  const tests = [{ interval: '1m', input_series: input, alert_rule_test: [expected] }];
  const { status, stdout, stderr } = spawnSync(peerProgram('promtool'), [
    'test',
    'rules',
    fileWith('test.yml', { rule_files: [rules], tests }),
  ]);
  assert.is(status, 0, `${String(stdout)}${String(stderr)}`);
});

test('both Alertmanagers get the same labels and annotations, for each series', async () => {
  await send(
    ...DISKS,
    [{ __name__: 'm', ...TEMPLATE_LABELS }, TEMPLATE_VALUE],
    free('/boot', 0.09),
    free('/data', 0.001),
    free('/', 0.5),
  );
  await bothHold(9);
});

test('/api/v1/alerts and /api/v1/rules are the same', async () => {
  const both = async <T>(path: string) =>
    Promise.all(
      [reference, `${broker}/prometheus`].map(async (url) => (await json<{ data: T }>(`${url}/api/v1/${path}`)).data),
    );
  const [theirs, ours] = (await both<{ alerts: Alert[] }>('alerts')).map(({ alerts }) => comparable(alerts));
  assert.equal(ours, theirs);
  const kept = ['name', 'file', 'interval', 'limit', 'rules', 'type', 'state', 'health', 'duration', 'keepFiringFor'];
  const [expected, actual] = (await both<{ groups: object[] }>('rules')).map(({ groups }) =>
    JSON.stringify(groups.at(-1), kept).replaceAll(',"keepFiringFor":0', ''),
  );
  assert.is(actual, expected);
});

test('alerts end alike, and keep_firing_for keeps its own', async () => {
  await send(free('/data', 0.5), free('/boot', 0.5));
  await bothHold(5);
});

test.run();
