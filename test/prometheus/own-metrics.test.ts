// level: slow
// watchdog: 120s
// needs: promtool redis-server
// `promtool check metrics` judges the names, types, labels and help texts of vedette's own metrics.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { startRedis } from '../../scenarios/engine/live/redis-server.ts';
import { startCluster } from '../support/cluster-process.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { closedPort } from '../support/probe-servers.ts';
import { until } from '../support/until.ts';

const test = suite('own metrics');
/** A release has this name, so it stays. */
const EXCEPTION = 'vedette_history_days_until_full use base unit "seconds" instead of "days"';

function complaintsAbout(page: string): string[] {
  const { status, stdout, stderr, error } = spawnSync(peerProgram('promtool'), ['check', 'metrics'], {
    input: page,
    encoding: 'utf8',
  });
  if (error !== undefined) throw error;
  const complaints = `${stdout}${stderr}`.split('\n').filter(Boolean);
  assert.is(status === 0, complaints.length === 0, `promtool has ended with ${status}: ${stderr}`);
  return complaints;
}

/** The reference is made from the declarations in the code, so it also has the metrics that only some processes show. */
const [, reference = ''] = readFileSync('docs/reference/metrics.md', 'utf8').split("## vedette's own metrics");
const declared = [...reference.matchAll(/^\| `(\w+)` \| (\w+) \| (.*) \|$/gm)].map(([, name = '', type, help]) => {
  const sample = type === 'histogram' ? `${name}_bucket{le="+Inf"} 0` : `${name} 0`;
  return { name, text: `# HELP ${name} ${help?.replaceAll('\\', '')}\n# TYPE ${name} ${type}\n${sample}\n` };
});

test('promtool accepts every metric that the code declares, but one', () => {
  assert.equal(complaintsAbout(declared.map(({ text }) => text).join('')), [EXCEPTION]);
});

test('promtool accepts the pages of a dashboard, an agent, and a broker with a peer, Redis and remote write', async () => {
  const redis = await startRedis();
  const sendsOn = ['--remote-write', `http://127.0.0.1:${await closedPort()}/write`];
  const cluster = await startCluster([
    '--brokers',
    '2',
    '--replicas',
    '2',
    '--shards',
    '1',
    '--storage',
    redis.url,
    ...sendsOn,
  ]);
  try {
    const broker = new URL(`http://${cluster.http[0]}`);
    const agent = `http://127.0.0.1:${Number(broker.port) - 1}`;
    const pageOf = async (origin: string) => (await fetch(`${origin}/metrics`)).text();
    // promtool does not judge a metric without samples.
    const isComplete = (page: string) =>
      /^vedette_peer_latency_seconds{/m.test(page) && /^vedette_storage_connections{/m.test(page);
    await until('the broker knows its peer and Redis', async () => isComplete(await pageOf(broker.origin)), 30_000);
    const pages = await Promise.all([broker.origin, cluster.url, agent].map(pageOf));
    assert.equal(pages.map(complaintsAbout), [[EXCEPTION], [], []]);

    const served = [...pages.join('').matchAll(/^# TYPE (\w+)/gm)].map(([, name]) => name);
    for (const name of ['vedette_remote_write_rows_total', 'vedette_dashboard_brokers', 'vedette_agent_connected'])
      assert.ok(served.includes(name), name);
    assert.equal(
      served.filter((name) => !declared.some((each) => each.name === name)),
      [],
      'the first test has judged all of them',
    );
  } finally {
    await cluster.stop();
    await redis.stop();
  }
});

test.run();
