// level: slow
// watchdog: 240s
// An agent and a single broker start on a real disk that is full, has no inodes, or is read-only. The disk is a tmpfs in a mount namespace
// of its own, which other processes reach through /proc.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('bad disk');
const WAIT_MS = 40_000;
const base = await freePortBase(2);
const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
const mayMount = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'disk', tempDirectory('disk')]).status === 0;
if (!mayMount)
  console.log('# this user cannot mount a small disk, so the tests of full and read-only disks are left out');

/** Each trouble as shell commands: one that begins it, and one that ends it. */
const TROUBLES = {
  full: ['mount -o remount,size=1m . && cat /dev/zero >filler 2>/dev/null; true', 'mount -o remount,size=1g .'],
  'without inodes': ['i=0; while true >"filler$i"; do i=$((i+1)); done 2>/dev/null; true', 'rm filler*'],
  'read-only': ['mount -o remount,ro .', 'mount -o remount,rw .'],
} as const;

async function mountDisk() {
  const point = tempDirectory('disk');
  const script = 'mount -t tmpfs -o size=1g,nr_inodes=200 disk "$0" && echo mounted && exec cat';
  const holder = spawn('unshare', ['--mount', 'sh', '-c', script, point]);
  started.push({ child: holder, output: () => '', timesWaiting: () => 0, closed: once(holder, 'close').then(() => 0) });
  await once(holder.stdout, 'data');
  return {
    path: `/proc/${holder.pid}/root${point}`,
    run: (command: string) =>
      execFileSync('nsenter', ['--mount', '--target', `${holder.pid}`, 'bash', '-c', `cd ${point} && ${command}`]),
  };
}

const started: VedetteProcess[] = [];
test.after.each(() => end(...started.splice(0)));

function start(...args: string[]): VedetteProcess {
  const process = startVedette(...args);
  started.push(process);
  return process;
}

const startBroker = (data: string) =>
  start('broker', '--id=b', `--peers=b=${grpc}`, '--shards=1', `--grpc=${grpc}`, `--http=${http}`, `--data=${data}`);
const startAgent = (host: string, data: string) =>
  start('agent', `--brokers=${grpc}`, `--host-id=${host}`, '--interval=200ms', `--data=${data}`);

async function end(...processes: VedetteProcess[]): Promise<void> {
  for (const { child } of processes) child.kill('SIGKILL');
  await Promise.all(processes.map(({ closed }) => closed));
}

async function rowsOf(host: string): Promise<number> {
  try {
    const response = await fetch(`http://${http}/api/v1/hosts/${host}/metrics?start=${Date.now() - 600_000}`);
    return ((await response.json()) as { timestamps?: number[] }).timestamps?.length ?? 0;
  } catch {
    return 0;
  }
}

const logs = (process: VedetteProcess, text: RegExp) => until(`${text}`, () => text.test(process.output()), WAIT_MS);
const hasRows = (host: string, least = 1) =>
  until(`rows of ${host}`, async () => (await rowsOf(host)) >= least, WAIT_MS);

for (const [trouble, [begin, mend]] of mayMount ? Object.entries(TROUBLES) : []) {
  test(`on a disk that is ${trouble}, agents report, and only one of two ever writes to their directory`, async () => {
    const disk = await mountDisk();
    disk.run(begin);
    startBroker(tempDirectory('broker'));
    const first = startAgent('first', `${disk.path}/agent`);
    await hasRows('first');
    assert.match(first.output(), /the disk is full|read-only/);
    const second = startAgent('second', `${disk.path}/agent`);
    await logs(second, /ready|in use/);
    disk.run(mend);
    const ended = await Promise.race([first, second].map((agent) => agent.closed.then(() => agent)));
    assert.match(ended.output(), /is in use by process/);
    await until(
      'a file of rows',
      () => readdirSync(`${disk.path}/agent/queue`).some((name) => name.endsWith('.q')),
      WAIT_MS,
    );
  });

  test(`on a disk that is ${trouble}, a single broker answers queries, and takes rows when the disk does`, async () => {
    const disk = await mountDisk();
    const broker = startBroker(`${disk.path}/broker`);
    const agent = startAgent('early', tempDirectory('agent'));
    await hasRows('early', 3);
    const rows = await rowsOf('early');
    await end(agent, broker);
    disk.run(trouble === 'full' ? begin.replace('size=1m', 'size=20m') : begin);

    startBroker(`${disk.path}/broker`);
    await hasRows('early', rows);
    await logs(startAgent('late', tempDirectory('agent')), /the disk is full or read-only/);
    assert.is(await rowsOf('late'), 0);
    disk.run(mend);
    await hasRows('late', 10);
  });
}

test('an agent sets the damaged files of its queues aside, and reports', async () => {
  const data = tempDirectory('agent');
  const files = ['schemas', 'counters', 'queue/acked', 'queue/0000000000000001.q', 'scrapes/0000000000000001.q'];
  for (const folder of ['queue', 'scrapes']) mkdirSync(`${data}/${folder}`);
  for (const file of files) writeFileSync(`${data}/${file}`, file === 'schemas' ? '' : 'nothing of use'.repeat(9));
  startBroker(tempDirectory('broker'));
  startAgent('h', data);
  await hasRows('h');
  const aside = () =>
    readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.damaged'));
  await until('all are set aside', () => aside().length === files.length, WAIT_MS);
  assert.equal(aside().sort(), files.map((file) => `${file}.damaged`).sort());
});

test.run();
