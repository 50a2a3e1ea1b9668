// level: slow
// watchdog: 180s
// needs: prometheus
// Two real agents share the targets of one prometheus.yml, beside a real Prometheus with the same file. A proxy plays the targets.
import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { peerProgram, QUICK_DISCOVERY } from '../../support/peer-programs.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

type Targets = Json<'PrometheusTargets'>['data'];

const dataOf = async <Data>(url: string): Promise<Data> => ((await (await fetch(url)).json()) as { data: Data }).data;

/** The fields that both know, without those that depend on the moment. */
function comparable({ activeTargets, droppedTargets }: Targets) {
  const active = activeTargets.map((target) => {
    const { scrapePool, scrapeUrl, labels, discoveredLabels, health, scrapeInterval, scrapeTimeout } = target;
    return { scrapePool, scrapeUrl, labels, discoveredLabels, health, scrapeInterval, scrapeTimeout };
  });
  return {
    active: active.sort((a, b) => a.scrapeUrl.localeCompare(b.scrapeUrl)),
    dropped: droppedTargets.map(({ discoveredLabels }) => discoveredLabels),
  };
}

function configOf(port: number): string {
  const targets = [...Array.from({ length: 12 }, (_, at) => `db-${at}.test:9100`), 'broken.test:9100', 'old.test:9100'];
  const shared = {
    ...{ job_name: 'db', proxy_url: `http://127.0.0.1:${port}`, params: { 'collect[]': ['cpu', 'a b'] } },
    static_configs: [{ targets, labels: { team: 'shop' } }],
    relabel_configs: [{ source_labels: ['__address__'], regex: 'old.*', action: 'drop' }],
  };
  const local = { job_name: 'local', static_configs: [{ targets: [`127.0.0.1:${port}`] }] };
  const file = `${tempDirectory('config')}/prometheus.yml`;
  writeFileSync(file, JSON.stringify({ global: { scrape_interval: '1500ms' }, scrape_configs: [shared, local] }));
  return file;
}

test('the list of targets is that of Prometheus, and one agent takes over when the other is killed', async () => {
  const server = createServer(({ url = '' }, response) => {
    response.writeHead(url.includes('broken') ? 500 : 200, { 'content-type': 'text/plain' }).end('orders 1\n');
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const file = configOf((server.address() as AddressInfo).port);
  const base = await freePortBase(3);
  const [grpc, http, web] = [1, 2, 3].map((port) => `127.0.0.1:${base + port}`) as [string, string, string];
  const shape = ['--peers', `b1=${grpc}`, '--replicas', '1', '--shards', '1', '--retention-bytes', '20G'];
  const broker = startVedette(
    'broker',
    '--id',
    'b1',
    '--grpc',
    grpc,
    '--http',
    http,
    '--data',
    tempDirectory('b1'),
    ...shape,
  );
  const [a, b] = ['a', 'b'].map((name) => {
    const flags = ['--scrape-config', file, '--scrape-group', 'main', '--data', tempDirectory(name)];
    return startVedette('agent', '--brokers', grpc, '--host-id', name, '--prometheus-version', '3', ...flags);
  });
  const flags = [
    `--config.file=${file}`,
    `--web.listen-address=${web}`,
    `--storage.tsdb.path=${tempDirectory('tsdb')}`,
    QUICK_DISCOVERY,
  ];
  const prometheus = spawn(peerProgram('prometheus'), flags, { stdio: 'ignore' });
  const ours = (parameters = '') => dataOf<Targets>(`http://${http}/prometheus/api/v1/targets?${parameters}`);
  const theirs = (parameters = '') => dataOf<Targets>(`http://${web}/api/v1/targets?${parameters}`);
  const scrapedBy = async (list: Promise<Targets>, agents: string) => {
    const known = (await list.catch(() => undefined))?.activeTargets.filter(({ health }) => health !== 'unknown') ?? [];
    return known.length === 13 && [...new Set(known.map(({ agent }) => agent))].sort().join() === agents;
  };
  try {
    await until('both agents scrape', () => scrapedBy(ours('scrapePool=db'), 'a,b'), 60_000);
    await until('Prometheus scrapes', () => scrapedBy(theirs('scrapePool=db'), ''), 60_000);
    for (const state of ['', 'any', 'active', 'Dropped', 'other']) {
      const parameters = `scrapePool=db&state=${state}`;
      assert.deepEqual(comparable(await ours(parameters)), comparable(await theirs(parameters)), parameters);
    }
    const agentsOf = async (job: string) => (await ours(`scrapePool=${job}`)).activeTargets.map(({ agent }) => agent);
    assert.deepEqual(await agentsOf('local'), ['a', 'b']);

    const query = async (call: string) =>
      (await dataOf<{ result: { values: [number, string][] }[] }>(`http://${http}/prometheus/api/v1/${call}`)).result;
    const haveSamplesAfter = async (time: number) =>
      (await query(`query?query=timestamp(orders{job="db"}) > ${time}`)).length === 12;
    await until('all have samples', () => haveSamplesAfter(0), 60_000);
    const killedAt = Date.now() / 1000;
    a?.child.kill('SIGKILL');
    await until('b has all targets', () => scrapedBy(ours('scrapePool=db'), 'b'), 60_000);
    assert.deepEqual(await agentsOf('local'), ['a', 'b']);
    await until('all have new samples', () => haveSamplesAfter(killedAt + 1), 60_000);
    const range = `start=${killedAt}&end=${Date.now() / 1000}&step=0.1`;
    const [counts] = await query(`query_range?query=count(orders{job="db"})&${range}`);
    assert.deepEqual([...new Set(counts?.values.map(([, count]) => count))], ['12'], 'no series has ended meanwhile');
  } finally {
    for (const child of [prometheus, broker.child, a?.child, b?.child]) child?.kill('SIGKILL');
    server.closeAllConnections();
  }
});

test('a group needs a file and a plain name', async () => {
  const refusal = async (...flags: string[]) => {
    const { closed, output } = startVedette(
      'agent',
      '--brokers',
      '127.0.0.1:1',
      '--data',
      tempDirectory('a'),
      ...flags,
    );
    assert.equal(await closed, 2);
    return output();
  };
  assert.match(await refusal('--scrape-group', 'main'), /--scrape-group shares the targets of --scrape-config/);
  assert.match(
    await refusal('--scrape-config', configOf(1), '--scrape-group', 'a b'),
    /--scrape-group must be .*"a b"/,
  );
});

test.run();
