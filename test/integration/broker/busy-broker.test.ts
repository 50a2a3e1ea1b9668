// level: slow
// watchdog: 120s
// The event loop of a real leader stands still, as in a long garbage collection. Its second thread still tells the others that it lives.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('a busy broker');
const WAIT_MS = 60_000;
const directory = tempDirectory('busy');
const base = await freePortBase(3);

// The brokers stand still on a signal: for a while, or for good.
const preload = join(directory, 'preload.cjs');
writeFileSync(
  preload,
  `const stand = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
if (require('node:worker_threads').isMainThread) {
  process.on('SIGUSR2', () => (stand(1200), console.log('stood still')));
  process.on('SIGWINCH', () => stand(Infinity));
}`,
);
process.env['NODE_OPTIONS'] = `--require ${preload}`;

const addresses = [1, 2, 3].map((n) => ({
  id: `b${n}`,
  grpc: `127.0.0.${n}:${base + 1}`,
  http: `127.0.0.${n}:${base + 2}`,
}));
const peers = addresses.map(({ id, grpc }) => `${id}=${grpc}`).join();
const brokers = addresses.map(({ id, grpc, http }) => ({
  http,
  ...startVedette(
    'broker',
    `--id=${id}`,
    `--grpc=${grpc}`,
    `--http=${http}`,
    `--peers=${peers}`,
    '--shards=1',
    `--data=${join(directory, id)}`,
  ),
}));
type Broker = (typeof brokers)[number];

async function metricOf({ http }: Broker, series: string): Promise<number> {
  const text = await (await fetch(`http://${http}/metrics`)).text();
  return Number(new RegExp(`^vedette_${series} (\\d+)`, 'm').exec(text)?.[1]);
}

const controlOf = (broker: Broker, metric: string) => metricOf(broker, `raft_${metric}{group="control"}`);

async function leaderAmong(some: readonly Broker[]): Promise<Broker> {
  let leader: Broker | undefined;
  async function isFound(): Promise<boolean> {
    for (const broker of some) if ((await controlOf(broker, 'leader')) === 1) leader = broker;
    return leader !== undefined;
  }
  await until('a leader', isFound, WAIT_MS);
  return leader as Broker;
}

test('a leader that stands still for over twice the longest election timeout keeps its group', async () => {
  await until('all are ready', () => brokers.every(({ output }) => / ready/.test(output())), WAIT_MS);
  // One that has started early may have had to wait two seconds for its next attempt to connect.
  for (const broker of brokers)
    await until('pulses arrive', async () => (await metricOf(broker, 'pulses_received_total')) > 60, WAIT_MS);
  const leader = await leaderAmong(brokers);
  const term = await controlOf(leader, 'term');
  leader.child.kill('SIGUSR2');
  await until('it runs again', () => leader.output().includes('stood still'), WAIT_MS);
  assert.equal(await Promise.all(brokers.map((broker) => controlOf(broker, 'term'))), [term, term, term]);
});

test('a leader that hangs is replaced, although its pulses go on', async () => {
  const leader = await leaderAmong(brokers);
  leader.child.kill('SIGWINCH');
  await leaderAmong(brokers.filter((broker) => broker !== leader));
});

test.after(() => brokers.forEach(({ child }) => child.kill('SIGKILL')));
test.run();
