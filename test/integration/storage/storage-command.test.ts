// level: slow
// `vedette up --storage` and `vedette storage`, with a real Redis.
// needs: redis-server
// watchdog: 150s
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Difference } from '../../../src/actors/storage/redis/compare.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { type RedisServer, startRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

interface Context {
  readonly cluster: ClusterProcess;
  readonly server: RedisServer;
  readonly url: string;
}
interface Report {
  readonly hosts: number;
  readonly repaired: number;
  readonly differences: readonly Difference[];
}

const test = suite<Context>('storage command');

async function run(...args: string[]): Promise<{ code: number | null; output: string }> {
  const { child, output } = startVedette(...args);
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
  return { code, output: output() };
}

test.before(async (context) => {
  const { server, url } = await startRedis('--requirepass', 'hunter2');
  const withPassword = url.replace('//', '//:hunter2@');
  Object.assign(context, { server, url: withPassword, cluster: await startCluster(['--storage', withPassword]) });
});
test.after(async ({ cluster, server }) => {
  await cluster.stop();
  await server.kill();
});

test('Redis also has the aggregates of earlier queries, for other programs', async ({ cluster, server }) => {
  const metric = 'system.cpu.utilization';
  const ask = (query: string) =>
    cluster.json(`/api/v1/${query}`) as Promise<{ rows?: { hostId: string; value: number }[] }>;
  let top: { hostId: string } | undefined;
  await until(
    'a host has reported',
    async () => {
      [top] = (await ask(`topk?metric=${metric}&fn=max`)).rows ?? [];
      return top !== undefined;
    },
    20_000,
  );
  const key = `monitor:aggregation:max:${top?.hostId}`;
  /** Repeats the query, because a broker skips aggregates that it cannot write at once. */
  const writtenBy = (query: string, field: string) => async (): Promise<boolean> => {
    await ask(query);
    return (await server.cli('hexists', key, field)) === '1';
  };
  await until('the aggregate is written', writtenBy(`topk?metric=${metric}&fn=max`, metric));
  const { v, n } = JSON.parse(await server.cli('hget', key, metric)) as { v: number[]; n: number[] };
  assert.ok(v.length === 1 && (n[0] ?? 0) > 0);
  assert.ok(Number(await server.cli('ttl', key)) > 0);
  const steps = `hosts/${top?.hostId}/metrics?metrics=${metric}&fn=max&step=10s`;
  await until('the aggregate with steps is written', writtenBy(steps, `${metric}@10000`));
});

test('storage verify finds a row that somebody changed in Redis, and storage repair corrects it', async (context) => {
  const { cluster, server, url } = context;
  const compare = async (action: string) => {
    const flags = ['--json', '--storage', url, '--brokers', cluster.brokers.join()];
    const { code, output } = await run('storage', action, ...flags);
    // Progress on stderr may be read before or after the report.
    return { code, report: JSON.parse(/^\{.*/m.exec(output)?.[0] ?? output) as Report };
  };
  const hosts = async () => (await server.cli('zrange', 'monitor:index:hosts', 0, -1)).split('\n').filter(Boolean);
  await until('Redis has this host', async () => (await hosts()).length === 1, 20_000);
  const [host = ''] = await hosts();
  const keys = async () => (await server.cli('zrange', `monitor:index:metrics:${host}`, 0, -1)).split('\n');
  await until('the first rows are old enough to be compared', async () => (await keys()).length > 8, 45_000);

  const [changed = '', deleted = ''] = await keys();
  await server.cli('hset', changed, 'data', '{"t":[1],"m":{}}');
  await server.cli('del', deleted);
  const secondOf = (key: string) => Number(key.split(':').at(-1));
  const wrong = { host, missing: [secondOf(deleted)], different: [secondOf(changed)], extra: [] };
  const verified = await compare('verify');
  assert.equal([verified.code, verified.report.differences], [1, [wrong]]);
  const repaired = await compare('repair');
  assert.equal([repaired.code, repaired.report.repaired, repaired.report.differences], [0, 1, []]);
  assert.is((await compare('verify')).code, 0);
});

test('the error names an empty Redis that is not the one of the brokers', async ({ cluster, url }) => {
  const verify = (...flags: string[]) => run('storage', 'verify', '--brokers', cluster.brokers.join(), ...flags);
  const place = url.replace(/:hunter2@/, '');
  const wrongPrefix = await verify('--storage', `${url}?prefix=team-a:`);
  assert.is(wrongPrefix.code, 2);
  assert.ok(
    wrongPrefix.output.includes(
      `?prefix=team-a: has no keys that start with team-a: (the brokers write to ${place})\n`,
    ),
  );
  const noPassword = await verify();
  assert.is(noPassword.code, 1);
  assert.ok(noPassword.output.includes(`${place}: the server refuses the login`), noPassword.output);
  assert.match(noPassword.output, /give it in --storage, as user:password@/);
});

test('the password is never shown', async ({ cluster }) => {
  const texts = await Promise.all(
    ['/api/v1/cluster/status', '/api/v1/machines?kind=storage', '/api/v1/machines/broker-1%2Fstorage'].map(
      async (path) => JSON.stringify(await cluster.json(path)),
    ),
  );
  assert.match(texts.join(), /"kind":"redis","state":"ready"/);
  assert.not.match([...texts, cluster.output()].join(), /hunter2/);
});

test('doctor says why the brokers cannot use their Redis', async ({ cluster, server }) => {
  await server.kill();
  const status = async () => JSON.stringify(await cluster.json('/api/v1/cluster/status'));
  await until('the broker misses Redis', async () => (await status()).includes('"state":"degraded"'), 20_000);
  const { output } = await run('doctor', '--brokers', cluster.brokers.join());
  assert.match(output, /✘ storage +broker-1 cannot use redis:\/\/127/);
});

for (const [storage, message] of [
  ['redis+sentinel://a:1', /name of the primary is missing/],
  ['redis://a:1?tll=1h', /unknown option "tll"; did you mean ttl/],
  ['rediss+clster://a:1', /unknown scheme rediss\+clster:; did you mean/],
] as const) {
  test(`vedette up refuses --storage ${storage}`, async () => {
    const { code, output } = await run('up', '--storage', storage);
    assert.is(code, 2);
    assert.match(output, message);
  });
}

test.run();
