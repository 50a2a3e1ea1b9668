// level: slow
// watchdog: 300s
// systems: linux
// needs: opentelemetry
// retry: never
// Programs count with OpenTelemetry's real SDK, while the leader of their shard is killed. The totals equal what they have counted.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { connect } from '../../../src/client/node.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { until } from '../../support/until.ts';

type Labels = Record<string, string>;

const PROGRAM = fileURLToPath(new URL('test/support/sdk-program.cjs', packageRoot));

/** The programs of one temporality, and what each job has counted. */
function createPrograms(cluster: ClusterProcess, isDelta: boolean) {
  const counted = new Map<string, number>();
  const jobOf = (name: string) => `${name}-${isDelta ? 'delta' : 'cumulative'}`;
  const note = (name: string, amount: number) => counted.set(jobOf(name), (counted.get(jobOf(name)) ?? 0) + amount);

  function start(name: string, attributes: Labels, add?: number) {
    const resource = { 'service.name': jobOf(name), ...attributes };
    const settings = JSON.stringify({ resource, isDelta, url: `${cluster.url}/otlp/v1/metrics`, add });
    const child = spawn(process.execPath, [PROGRAM, settings], { stdio: ['pipe', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return {
      async add(amount: number, status = '200') {
        note(name, amount);
        child.stdin.write(`${amount} ${status}\n`);
        assert.is((await lines.next()).value, 'exported');
      },
      async end() {
        child.stdin.end();
        assert.is((await exited)[0], 0);
      },
    };
  }

  async function runScripts(): Promise<void> {
    note('script', 25);
    note('script-with-pid', 25);
    await Promise.all([start('script', {}, 25).end(), start('script-with-pid', { 'process.pid': '' }, 25).end()]);
  }

  return { counted, jobOf, start, runScripts };
}

async function query(cluster: ClusterProcess, promql: string, by: string): Promise<Record<string, number>> {
  const answer = await cluster.json(`/prometheus/api/v1/query?query=${encodeURIComponent(promql)}`);
  const { data } = answer as { data?: { result: { metric: Labels; value: [number, string] }[] } };
  assert.ok(data, JSON.stringify(answer));
  return Object.fromEntries(data?.result.map(({ metric, value }) => [metric[by], Number(value[1])]) ?? []);
}

/** @param halfway resolves when the leader is killed. The programs then go on at once, during the election. */
async function live(cluster: ClusterProcess, isDelta: boolean, halfway: () => Promise<void>) {
  const { counted, jobOf, start, runScripts } = createPrograms(cluster, isDelta);
  const instance = (id: string, version: string) => ({
    'host.name': 'app-2',
    'service.instance.id': id,
    'service.version': version,
  });
  const environment = (name: string) => ({ 'service.instance.id': 'web-0', 'deployment.environment.name': name });
  const first = start('workers', {});
  const second = start('workers', {});
  const production = start('web', environment('production'));
  const staging = start('web', environment('staging'));
  const old = start('deployed', instance('id-1', '1.2'));
  const idle = start('idle', {});
  const round = () => Promise.all([first.add(1), second.add(1), production.add(100), staging.add(1), idle.add(0)]);
  await Promise.all([first.add(5_000), second.add(1_000), old.add(10), idle.add(6), runScripts()]);
  for (let at = 0; at < 15; at++) await round();
  await halfway();
  const next = start('deployed', instance('id-2', '1.3'));
  await Promise.all([round(), runScripts(), old.add(2), next.add(30)]);
  await old.end();
  for (let at = 0; at < 14; at++) await round();
  await Promise.all([runScripts(), next.add(40, '500'), idle.add(6)]);
  await Promise.all([first, second, production, staging, next, idle].map(({ end }) => end()));
  return { counted, jobOf };
}

test('scripts, workers, deployments and idle services get the totals that they have counted', async () => {
  const cluster = await startCluster(['--shards', '1']);
  const vedette = connect(cluster.url);
  const status = () => vedette.request('GET /api/v1/cluster/status');
  try {
    await until(
      'the new formats are on',
      async () => (await status()).formats?.enabled?.includes('release-0.8') === true,
      60_000,
    );
    let waiting = 0;
    let resolve = () => {};
    const killed = new Promise<void>((done) => (resolve = done));
    async function halfway(): Promise<void> {
      if (++waiting < 2) return killed;
      process.kill(await cluster.pid((await status()).shards[0]?.leader ?? ''), 'SIGKILL');
      resolve();
    }
    const lives = await Promise.all([false, true].map((isDelta) => live(cluster, isDelta, halfway)));
    const expected = Object.fromEntries(lives.flatMap(({ counted }) => [...counted]));
    assert.equal([expected['script-cumulative'], expected['workers-delta']], [75, 6_060]);

    for (const metric of ['adds_total', 'size_count', 'size_bucket{le="10"}'])
      assert.equal(await query(cluster, `sum by (job) (increase(${metric}[10m] anchored))`, 'job'), expected, metric);
    assert.equal(await query(cluster, 'histogram_count(sum by (job) (increase(wait[10m] anchored)))', 'job'), expected);
    const { series } = await vedette.request('GET /api/v1/aggregate', {
      query: { metric: 'adds_total', fn: 'increase', by: 'job' },
    });
    assert.equal(Object.fromEntries(series.map(({ group, values }) => [group['job'], values[0]])), expected);

    const increases = await query(cluster, 'sum by (job) (increase(adds_total[10m]))', 'job');
    for (const { jobOf } of lives) {
      for (const job of ['script', 'script-with-pid', 'deployed', 'idle'].map(jobOf))
        assert.is(increases[job], expected[job], job);
      const joined = (job: string, label: string) => {
        const growth = `increase(adds_total{job="${jobOf(job)}"}[10m] anchored)`;
        return query(
          cluster,
          `sum by (${label}) (${growth} * on (instance, job) group_left (${label}) target_info)`,
          label,
        );
      };
      assert.equal(await joined('deployed', 'service_version'), { '1.2': 12, '1.3': 70 });
      assert.equal(await joined('web', 'deployment_environment_name'), { production: 3_000, staging: 30 });
      const levels = await query(cluster, `level{job="${jobOf('workers')}"}`, 'sender_hash');
      assert.equal(
        Object.values(levels).sort((a, b) => a - b),
        [1_030, 5_030],
      );
    }
  } finally {
    vedette.close();
    await cluster.stop();
  }
});

test.run();
