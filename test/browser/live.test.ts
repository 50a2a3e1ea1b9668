// level: slow
// retry: never
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// The whole system as users see it: `vedette up`, the metrics of this host in a browser, and processes that are killed or frozen meanwhile.
//
// The length of an interruption is printed, but not checked, because it depends on the load of the machine. The tests check that rows continue
// and that none is missing. `vedette bench failover` measures how long a failover takes.
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as assert from 'uvu/assert';
import { suite } from 'uvu';
import type { Browser, Page } from 'playwright-core';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import { limits } from '../../src/core/base/limits.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { launchBrowser, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, program, startCluster } from '../support/cluster-process.ts';
import { tempDirectory } from '../support/temp.ts';

import { until } from '../support/until.ts';

interface Rows {
  readonly timestamps: number[];
  readonly complete: boolean;
}
interface Host {
  readonly hostId: string;
  readonly state: string;
  readonly owner: string;
}

interface Status {
  readonly brokers?: readonly { readonly state: string }[];
  readonly shards?: readonly { readonly leader: string | null }[];
}

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  page: Page;
  host: string;
  problems: readonly string[];
}

const test = suite<Context>('live');
const TIMEOUT = 40_000;

/** The time of the newest row on the page, in seconds. */
const newestOn = async (page: Page) => Number(await page.locator('.charts').getAttribute('data-newest'));

const allIsWell = (cluster: ClusterProcess) =>
  until(
    'all brokers are up, and all shards have a leader',
    async () => {
      const { brokers, shards } = (await cluster.json('/api/v1/cluster/status')) as Status;
      return (
        brokers?.every(({ state }) => state === 'up') === true &&
        shards?.every(({ leader }) => leader !== null) === true
      );
    },
    TIMEOUT,
  );

/** Waits for a complete answer that reaches `time`, and returns the times of its rows. During an election, answers are errors or incomplete. */
async function storedThrough(cluster: ClusterProcess, host: string, time: number): Promise<number[]> {
  let rows: Partial<Rows> = {};
  await until(
    `the rows up to ${time} are stored`,
    async () => {
      rows = (await cluster.json(`/api/v1/hosts/${host}/metrics?metrics=system.uptime&start=0`)) as Partial<Rows>;
      return rows.complete === true && (rows.timestamps?.at(-1) ?? 0) >= time;
    },
    TIMEOUT,
  );
  return rows.timestamps ?? [];
}

/** Waits until the host is online and its shard has a leader. Returns all hosts. */
async function hostsWhenOnline(cluster: ClusterProcess, host: string): Promise<Host[]> {
  let hosts: Host[] = [];
  await until(
    `${host} is online`,
    async () => {
      hosts = ((await cluster.json('/api/v1/hosts')) as { hosts?: Host[] }).hosts ?? [];
      return hosts.some(({ hostId, state, owner }) => hostId === host && state === 'online' && Boolean(owner));
    },
    TIMEOUT,
  );
  return hosts;
}

/** The times of all rows that an agent has written to its queue (test/support/record-queue.cjs). */
function recordedIn(data: string): number[] {
  const directory = tempDirectory('recorded');
  const origin = join(data, 'agent', 'recorded');
  for (const name of readdirSync(origin)) if (name.endsWith('.q')) cpSync(join(origin, name), join(directory, name));
  const warn = (message: string) => assert.unreachable(message);
  const ports = { disk: createNodeDisk(), directory, clock: createRealClock(), crc32c, warn, limits: limits.agent };
  const queue = openQueue(ports);
  const records = queue.readFrom(1, Number.MAX_SAFE_INTEGER);
  queue.close();
  return records.map(({ record }) => vedette.v1.QueuedRow.decode(record).timestampMs);
}

/** Reads what the agent has recorded so far. The agent is paused meanwhile, so that nothing changes. */
async function recordedSoFar(cluster: ClusterProcess): Promise<number[]> {
  const pid = await cluster.pid('agent');
  process.kill(pid, 'SIGSTOP');
  try {
    return recordedIn(cluster.data);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

async function assertNoRowIsMissing(cluster: ClusterProcess, host: string): Promise<void> {
  const recorded = await recordedSoFar(cluster);
  const last = recorded.at(-1) ?? 0;
  assert.ok(recorded.length > 5, `${recorded.length} rows recorded`);
  const stored = await storedThrough(cluster, host, last);
  assert.equal(
    stored.filter((time) => time <= last),
    recorded,
    'each recorded row, once',
  );
}

test.before(async (context) => {
  const recorder = fileURLToPath(new URL('test/support/record-queue.cjs', packageRoot));
  context.cluster = await startCluster(
    [],
    ['env', `NODE_OPTIONS=--require ${JSON.stringify(recorder)}`, process.execPath, program],
  );
  context.browser = await launchBrowser();
});

test.after(async (context) => {
  await context.browser.close();
  if (context.cluster.process.exitCode === null) await context.cluster.stop();
});

test('this host appears as online, with its CPU usage', async (context) => {
  const { cluster, browser } = context;
  const page = await browser.newPage();
  context.page = page;
  const problems = watchProblems(page);
  context.problems = problems;
  await page.goto(`${cluster.url}/hosts`);
  const card = page.locator('[data-host][data-state="online"]');
  await card.waitFor({ timeout: TIMEOUT });
  context.host = (await card.getAttribute('data-host')) ?? '';
  await until('the CPU is shown', async () => /CPU\s*\d+\s*%/.test(await card.innerText()), TIMEOUT);
  assert.equal(problems, []);
});

test('the charts of a host are drawn and move', async ({ page, host, problems }) => {
  await page.locator(`[data-host="${host}"]`).click();
  await page.locator('.charts canvas').first().waitFor({ timeout: TIMEOUT });
  for (const name of ['CPU', 'Memory', 'Load'])
    await page.locator('.charts').getByRole('heading', { name, exact: true }).waitFor();
  const before = await newestOn(page);
  await until('newer rows arrive', async () => (await newestOn(page)) >= before + 2);
  assert.equal(problems, []);
});

test('when brokers are killed one after another, the page stays live, and no row is missing', async ({
  cluster,
  page,
  host,
}) => {
  await page.evaluate(() => {
    const arrivals: number[] = [];
    const corner = document.querySelector('.corner');
    if (corner === null) throw new Error('no corner');
    new MutationObserver(() => arrivals.push(performance.now())).observe(corner, {
      attributeFilter: ['data-last-row'],
    });
    Object.assign(globalThis, { arrivals });
  });
  const arrivals = () => page.evaluate(() => (globalThis as unknown as { arrivals: number[] }).arrivals);
  for (const broker of ['broker-1', 'broker-2', 'broker-3']) {
    const pid = await cluster.pid(broker);
    const from = await newestOn(page);
    const count = (await arrivals()).length;
    process.kill(pid, 'SIGKILL');
    await until(`rows arrive after ${broker} was killed`, async () => (await newestOn(page)) >= from + 4, TIMEOUT);
    const since = (await arrivals()).slice(Math.max(0, count - 1));
    const gaps = since.slice(1).map((at, index) => at - (since[index] ?? at));
    process.stdout.write(
      `# ${broker} killed: largest gap between rows on the page ${Math.round(Math.max(...gaps))} ms\n`,
    );
    await until(`${broker} is back`, async () => (await cluster.pid(broker).catch(() => pid)) !== pid, TIMEOUT);
    await allIsWell(cluster);
  }
  await assertNoRowIsMissing(cluster, host);
});

test("when the leader of the host's shard freezes, the page stays live, and no row is missing", async (context) => {
  const { cluster, page, host } = context;
  const hosts = await hostsWhenOnline(cluster, host);
  const leader = hosts.find(({ hostId }) => hostId === host)?.owner ?? '';
  const pid = await cluster.pid(leader);
  const from = await newestOn(page);
  process.kill(pid, 'SIGSTOP');
  try {
    // When these rows are there, the process has been frozen for at least five seconds.
    await until(`rows arrive while ${leader} is frozen`, async () => (await newestOn(page)) >= from + 6, TIMEOUT);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  const resumed = await newestOn(page);
  await allIsWell(cluster);
  await until(`rows arrive after ${leader} has resumed`, async () => (await newestOn(page)) >= resumed + 2, TIMEOUT);
  assert.is(await cluster.pid(leader), pid, 'the frozen broker must not be restarted');
  await assertNoRowIsMissing(cluster, host);
});

test('after the dashboard was killed, the page reconnects by itself, without a gap', async ({ cluster, page }) => {
  const from = await newestOn(page);
  process.kill(await cluster.pid('dashboard'), 'SIGKILL');
  await until('rows arrive after the dashboard was killed', async () => (await newestOn(page)) >= from + 4, TIMEOUT);
  const rows = Number(await page.locator('.charts').getAttribute('data-rows'));
  assert.ok(rows > 5, 'the page must keep its rows');
});

test('after the agent was killed, new rows arrive, and everything it had recorded is there, each row once', async ({
  cluster,
  host,
}) => {
  const pid = await cluster.pid('agent');
  // The agent is paused while its files are read, so that nothing changes.
  process.kill(pid, 'SIGSTOP');
  const recorded = recordedIn(cluster.data);
  process.kill(pid, 'SIGKILL');
  const last = recorded.at(-1) ?? 0;
  assert.ok(recorded.length > 20, `${recorded.length} rows recorded`);
  const stored = await storedThrough(cluster, host, last + 3_000);
  assert.equal(
    stored.filter((time) => time <= last),
    recorded,
  );
  assert.is(new Set(stored).size, stored.length);
  assert.equal(
    (await hostsWhenOnline(cluster, host)).map(({ hostId }) => hostId),
    [host],
  );
});

test('SIGTERM ends all processes', async ({ cluster, browser }) => {
  const pids = await Promise.all(
    ['broker-1', 'broker-2', 'broker-3', 'agent', 'dashboard'].map((name) => cluster.pid(name)),
  );
  await browser.close();
  const code = await cluster.stop();
  assert.is(code, 0, cluster.output());
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), /ESRCH/);
});

test.run();
