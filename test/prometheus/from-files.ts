// Sends untidy samples to Prometheus and to a real broker with little memory, and compares their answers.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette, type VedetteProcess } from '../support/vedette-process.ts';
import { type Answer, ask, difference } from './answers.ts';
import { startPrometheus, store } from './reference.ts';
import { drawRequests } from './untidy-samples.ts';

const HOUR = 3_600_000;
const LIMITS = new URL('dist/src/core/base/limits.js', packageRoot);
const BUNDLED_LIMITS = new URL('dist/bundle/limits.cjs', packageRoot);

export interface Comparison {
  readonly hours: number;
  readonly hosts: number;
  /** Replaces some of `limits.history`, so that few samples make many files. */
  readonly limits: Readonly<Record<string, number>>;
}

type Request = readonly [path: string, parameters: Readonly<Record<string, string>>];

function questionsAbout(startMs: number, hours: number) {
  const at = (share: number) => String(Math.floor((startMs + share * hours * HOUR) / 60_000) * 60);
  const instant = (query: string, share = 1): Request => ['query', { query, time: at(share) }];
  const range = (query: string, step: number, from = 0): Request => [
    'query_range',
    { query, start: at(from), end: at(1), step: String(step) },
  ];
  const minutes = (share: number) => `${Math.round(share * hours * 60)}m`;
  const [long, step] = [minutes(0.9), 15 * hours];
  const overTime = ['min', 'max', 'sum', 'count', 'avg', 'last'].map((fn) => `${fn}_over_time`);
  const requests: readonly Request[] = [
    ...['increase', 'resets'].map((fn) => instant(`${fn}(jobs_total[${long}])`)),
    ...['changes', 'deriv', 'stddev_over_time'].map((fn) => instant(`${fn}(queue_length[${long}])`)),
    ...overTime.map((fn) => instant(`${fn}(wait_seconds[${long}])`)),
    ...overTime.map((fn) => instant(`${fn}(pressure[${long}])`)),
    range('rate(ticks_total[5m])', step),
    range('max_over_time(pressure[1h])', 3_600),
    range('avg_over_time(queue_length[20m])', 1_200),
    range('max_over_time(wait_seconds{quantile="0.9"}[2m])', step),
    instant(`quantile_over_time(0.9, queue_length[${long}])`),
    instant('irate(jobs_total[1m])', 0.2),
    instant('{job="shop"}', 0.1),
    instant('wait_seconds{queue=~"gr.*|.*\'.*"}[10m]', 0.3),
    instant(`max_over_time(rate(jobs_total[5m])[${long}:5m])`),
    instant(`sum by (pod) (increase(pod_cpu_seconds_total[${long}]))`),
    range('queue_length{instance=~"web-[01]:9100"}', 60),
    range('timestamp(jobs_total)', 1_800),
    range('count by (__name__) ({job="shop"})', step),
    range('sum by (queue) (rate(jobs_total[5m]))', step),
    range('sum(irate(pod_cpu_seconds_total[1m]))', step),
    range(`delta(queue_length{queue="a\\\\b\\nc"}[3m] offset ${minutes(0.4)})`, 600),
    range(`jobs_total - jobs_total @ ${at(0.25)}`, 900),
  ];
  return { at, instant, range, minutes, long, step, requests };
}

/** Creates the suite; call `.run()` on it. */
export function answersFromFiles({ hours, hosts, limits }: Comparison): Test {
  const test = suite(`the answers of Prometheus for ${hours} hours, from files`);
  const endMs = Math.floor(Date.now() / 60_000) * 60_000;
  const startMs = endMs - hours * HOUR;
  const data = tempDirectory('from-files');
  const { at, instant, range, minutes, long, step, requests } = questionsAbout(startMs, hours);
  let reference: Awaited<ReturnType<typeof startPrometheus>>;
  let broker: VedetteProcess;
  let [port, url] = [0, ''];
  const expected = new Map<Request, Answer>();

  async function start(...flags: string[]): Promise<void> {
    const [grpc, http] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
    const code = `import * as own from '${LIMITS.href}'; import bundled from '${BUNDLED_LIMITS.href}';
      for (const { limits } of [own, bundled]) Object.assign(limits.history, ${JSON.stringify(limits)});`;
    const { NODE_OPTIONS = '' } = process.env;
    process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} --import=data:text/javascript,${encodeURIComponent(code)}`;
    broker = startVedette(
      ...['broker', '--id', 'b1', '--grpc', grpc, '--http', http, '--data', data, '--peers', `b1=${grpc}`],
      ...['--shards', '4', '--memory', '256K', ...flags],
    );
    process.env['NODE_OPTIONS'] = NODE_OPTIONS;
    url = `http://${http}/prometheus`;
    await until(
      'the broker is ready',
      () => broker.output().includes('ready') || broker.child.exitCode !== null,
      60_000,
    );
    assert.is(broker.child.exitCode, null, broker.output());
  }

  async function restart(...flags: string[]): Promise<void> {
    broker.child.kill('SIGTERM');
    await broker.closed;
    await start(...flags);
  }

  async function problemsOf(some: readonly Request[], { tolerance = 1e-9, warning = /^$/ } = {}): Promise<string> {
    const problems: string[] = [];
    for (const request of some) {
      const answer = await ask(url, ...request);
      const right = expected.get(request) ?? (await ask(reference.url, ...request));
      expected.set(request, right);
      const warnings = answer.warnings?.join() ?? '';
      const isEmpty = !(Array.isArray(right.data?.result) && right.data.result.length > 0);
      const problem = isEmpty ? `Prometheus has no result ${right.error ?? ''}` : difference(right, answer, tolerance);
      if (problem !== '' || !warning.test(warnings)) problems.push(`${request[1]['query']}: ${problem} [${warnings}]`);
    }
    return problems.join('\n');
  }

  test.before(async () => {
    port = (await freePortBase(2)) + 1;
    [reference] = await Promise.all([startPrometheus(''), start()]);
  });
  test.after(async () => {
    reference.process.kill('SIGKILL');
    broker.child.kill('SIGKILL');
    await broker.closed;
  });

  test('the answers are equal, and have no warnings', async () => {
    const { tidy, untidy } = drawRequests(Number(process.env['PROPERTY_SEED'] ?? 1), startMs, endMs, hosts);
    const sendAll = async (to: string, bodies: typeof tidy) => {
      for (const body of bodies) await store(`${to}/api/v1/write`, body);
    };
    await Promise.all([sendAll(reference.url, tidy), sendAll(url, untidy)]);
    const figures = async () => (await fetch(new URL('/metrics', url))).text();
    await until(
      'the files are written',
      async () => /^vedette_history_unwritten_files\S* 0$/m.test(await figures()),
      60_000,
    );
    assert.is(await problemsOf(requests.filter((_, at) => at % 4 === 0)), '');
  });

  test('so they are after a restart, and so are the lists of labels', async () => {
    await restart();
    assert.is(await problemsOf(requests), '');
    const span = new URLSearchParams({ 'match[]': '{job="shop"}', start: at(0), end: at(1) });
    for (const path of ['labels', 'label/pod/values', 'label/queue/values', 'label/instance/values']) {
      const [right, answer] = await Promise.all(
        [reference.url, url].map(async (of) => (await fetch(`${of}/api/v1/${path}?${span}`)).json()),
      );
      assert.equal(answer, right, path);
    }
  });

  test('beyond the retention, answers about dense series are close and say that they are estimates', async () => {
    // The broker's own rows are new, and keep the files of their shard. The others expire.
    await restart('--retention', minutes(0.3));
    // Memory may have begun with all samples of the other shards, and would answer exactly. These fill it.
    const samples = Array.from({ length: 100_000 }, (_, at) => ({
      timestamp: endMs - 100_000 + at,
      value: Math.sin(at),
    }));
    const timeseries = [{ labels: [{ name: '__name__', value: 'filler' }], samples }];
    const filler = compressSnappy(Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish()));
    await store(`${url}/api/v1/write`, filler);
    const old = instant(`avg(avg_over_time(pressure[${long}]) < 100)`);
    await until('samples have expired', async () => (await ask(url, ...old)).warnings !== undefined);
    const estimates = [
      instant(`sum(count_over_time(pressure[${long}]))`),
      instant(`sum(increase(ticks_total[${long}]))`),
      range('avg(avg_over_time(pressure[1h]))', 1_800, 0.4),
    ];
    assert.is(await problemsOf(estimates, { tolerance: 0.05, warning: /^[^,]* is an estimate: .*recent time$/ }), '');
    assert.is(await problemsOf([range('irate(ticks_total[1m])', step, 0.75)]), '');

    const put = { method: 'PUT', headers: { 'Content-Type': 'application/json' } };
    const body = JSON.stringify({ promql: `sum(increase(ticks_total[${long}]))` });
    const saved = await fetch(new URL('/api/v1/recording-rules/jobs:increase', url), { ...put, body });
    assert.match(await saved.text(), /is an estimate/);
    await until('the log names the rule', () => /the rule with the query .* is an estimate/.test(broker.output()));
    const tenSeconds = new URLSearchParams({
      metric: 'pressure',
      start: String(startMs + 610_000),
      end: String(startMs + 620_000),
    });
    assert.match(
      await (await fetch(new URL(`/api/v1/aggregate?${tenSeconds}`, url))).text(),
      /"estimateReason":"the samples/,
    );
  });

  test('the other series stay exact', async () => {
    const ofOthers = requests.filter(([, { query = '' }]) => !/pressure|ticks_total/.test(query));
    assert.is(await problemsOf(ofOthers), '');
  });

  test('the old samples did come from the files', async () => {
    const files = readdirSync(join(data, 'history'), { recursive: true, encoding: 'utf8' });
    for (const name of files) if (name.endsWith('.block')) rmSync(join(data, 'history', name), { force: true });
    assert.match(await problemsOf([instant(`increase(jobs_total[${long}])`)], { tolerance: 0.3 }), /should be.*\[.+\]/);
  });

  return test;
}
