// level: slow
// watchdog: 120s
// needs: node-exporter
// The agent in place of Debian's node_exporter, and beside it, on this host.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('node_exporter');
const directory = tempDirectory('node-exporter');
const base = await freePortBase(4);
const [grpc, http, REAL, SERVED] = [1, 2, 3, 4].map((offset) => `127.0.0.1:${base + offset}`) as [
  string,
  string,
  string,
  string,
];
const WAIT_MS = 30_000;

const program = process.env['VEDETTE_NODE_EXPORTER'] ?? 'prometheus-node-exporter';
const startExporter = () => spawn(program, [`--web.listen-address=${REAL}`], { stdio: 'ignore' });
let exporter = startExporter();
process.on('exit', () => exporter.kill());
const place = ['--grpc', grpc, '--http', http, '--data', join(directory, 'b1')];
const broker = startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1');
const agents: VedetteProcess[] = [];

function startAgent(...flags: string[]): VedetteProcess {
  const own = ['--host-id=web-1', `--data=${join(directory, 'agent')}`, '--scrape-interval=1s'];
  const agent = startVedette('agent', '--brokers', grpc, ...own, ...flags);
  agents.push(agent);
  return agent;
}

async function stopAgents(): Promise<void> {
  for (const { child } of agents) child.kill();
  await Promise.all(agents.splice(0).map(({ closed }) => closed));
}

const pageAt = (address: string): Promise<string> =>
  fetch(`http://${address}/metrics`).then(
    (response) => response.text(),
    () => '',
  );

/** The values by `TYPE NAME LABELS`. Empty labels do not count. */
function seriesOf(page: string): Map<string, number> {
  const types = new Map(Array.from(page.matchAll(/^# TYPE (\S+) (\w+)/gm), ([, name, type]) => [name, type]));
  return new Map(
    Array.from(page.matchAll(/^(node_\w+)(\{.*\})? (\S+)$/gm), ([, name, labels = '', value]) => {
      const pairs = (labels.match(/\w+="(?:[^"\\]|\\.)*"/g) ?? []).filter((pair) => !pair.endsWith('=""'));
      return [`${types.get(name)} ${name} ${pairs.sort().join()}`, Number(value)];
    }),
  );
}

/** docs/node-metrics.md lists most of these. The others describe the exporter itself, or have files that only root may read. */
const LEFT_OUT =
  / node_(?:bcache|btrfs|fibrechannel|infiniband|ipvs|rapl|tape|power_supply|systemd|exporter|scrape|textfile|cpu_frequency_hertz)|mountpoint="\/var\/lib\//;

async function ask(query: string): Promise<string[]> {
  const response = await fetch(`http://${http}/prometheus/api/v1/query?${new URLSearchParams({ query }).toString()}`);
  const { data } = (await response.json()) as { data?: { result: { metric: Record<string, string> }[] } };
  return (data?.result ?? []).map(({ metric }) => `${metric['job']} ${metric['instance']}`).sort();
}

async function listed(): Promise<string> {
  const { hosts } = (await (await fetch(`http://${http}/api/v1/hosts`)).json()) as {
    hosts: { hostId: string; kind: string }[];
  };
  return hosts.flatMap(({ hostId, kind }) => (kind === 'host' && !hostId.startsWith('vedette/') ? hostId : [])).join();
}

test.before(() =>
  until('all are ready', async () => broker.output().includes('ready') && (await pageAt(REAL)) !== '', 60_000),
);
test.after.each(stopAgents);
test.after(() => {
  broker.child.kill('SIGKILL');
  exporter.kill();
});

test('each series of node_exporter is there, with its type, its labels, and a value between two of its own', async () => {
  startAgent('--node-metrics-listen', SERVED);
  await until('the agent serves', async () => (await pageAt(SERVED)) !== '', WAIT_MS);
  let wrong: Map<string, string> | undefined;
  // A gauge may go up and down between the pages, and devices come and go. So each series must be right in one of several tries.
  for (let tries = 0; tries < 40 && wrong?.size !== 0; tries++) {
    const before = seriesOf(await pageAt(REAL));
    const own = seriesOf(await pageAt(SERVED));
    const after = seriesOf(await pageAt(REAL));
    assert.ok(before.size > 200);
    const found = new Map<string, string>();
    for (const [series, first] of before) {
      const last = after.get(series);
      if (last === undefined || LEFT_OUT.test(series) || wrong?.has(series) === false) continue;
      const value = own.get(series) ?? Number.NaN;
      // Sizes and sensors are read at most every five seconds.
      const share = / node_(?:filesystem_(?:avail|free|files_free)|hwmon|thermal|cpu_scaling_frequency_hertz)/.test(
        series,
      )
        ? 0.1
        : 1e-12;
      // The agent's clock has milliseconds.
      const slack = share * Math.abs(first) + (series.includes('node_time_seconds') ? 0.002 : 0);
      if (!(value >= Math.min(first, last) - slack && value <= Math.max(first, last) + slack))
        found.set(series, `${value} is not between ${first} and ${last}`);
    }
    wrong = found;
  }
  assert.equal([...(wrong ?? [])], []);
  assert.equal(await ask('node_load1'), [], 'a page that is served is not reported');
});

test('beside node_exporter, the host is listed once and has each series once; without it, the agent takes over', async () => {
  const config = join(directory, 'prometheus.yml');
  writeFileSync(
    config,
    `scrape_configs: [{ job_name: old, scrape_interval: 1s, static_configs: [{ targets: ['${REAL}'] }] }]`,
  );
  startAgent('--scrape-config', config);
  await until('the exporter is a second host', async () => (await listed()) === `${REAL},web-1`, WAIT_MS);
  await stopAgents();

  startAgent('--scrape-config', config, '--node-metrics');
  const hasOnly = (source: string) => async () => (await ask('node_load1 and on () up{job="node"}')).join() === source;
  await until('the host is listed once', async () => (await listed()) === 'web-1', WAIT_MS);
  await until("only the exporter's series count", hasOnly(`old ${REAL}`), WAIT_MS);
  exporter.kill();
  await until("only the agent's series count", hasOnly('node web-1'), WAIT_MS);
  assert.is(await listed(), 'web-1');
});

test('the served page has the text files, in lines that Prometheus can read, and they are not reported twice', async () => {
  const files = tempDirectory('text-files');
  writeFileSync(
    join(files, 'a.prom'),
    '# TYPE backup_ok gauge\r\n# TYPE backup_age seconds\r\nbackup_ok 1\r\nbackup_age 7',
  );
  writeFileSync(join(files, 'b.prom'), 'half written');
  startAgent('--node-metrics-listen', SERVED, '--textfile', files, '--scrape', `served=http://${SERVED}/metrics`);
  await until('the file is stored', async () => (await ask('backup_ok')).length > 0, WAIT_MS);
  const page = await pageAt(SERVED);
  assert.ok(page.endsWith('\n# TYPE backup_ok gauge\nbackup_ok 1\nbackup_age 7\n'));
  assert.equal(page.match(/^node_textfile_scrape_error .*/gm), ['node_textfile_scrape_error 1']);
  assert.equal(await ask('backup_ok'), ['served web-1']);
  await stopAgents();

  startAgent();
  await until('the job of the flag has ended', async () => (await ask('up{job="served"}')).length === 0, WAIT_MS);
});

test('with --prefer-exporter, the agent measures the CPU and the memory only while the exporter does not', async () => {
  exporter = startExporter();
  startAgent('--prefer-exporter', '--scrape-config', join(directory, 'prometheus.yml'));
  const has = async (metric: string) => (await ask(`count_over_time(${metric}{instance="web-1"}[3s])`)).length > 0;
  const figures = async () =>
    `${await Promise.all(['system_uptime_seconds', 'system_cpu_utilization_ratio', 'system_memory_utilization_ratio'].map(has))}`;
  await until('the agent leaves them out', async () => (await figures()) === 'true,false,false', WAIT_MS);
  exporter.kill();
  await until('the agent measures again', async () => (await figures()) === 'true,true,true', WAIT_MS);
});

test.run();
