// level: slow
// The messages about scripts and disks. An agent and a whole broker run on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { type OwnPage, type ScraperPorts, startScraper } from '../../../src/actors/agent/watch/scrape/scraper.ts';
import { startScripts } from '../../../src/actors/agent/watch/scripts/run-scripts.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { present } from '../../../src/core/base/assert.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { parseScripts } from '../../../src/core/host/scripts/script-file.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { ataDisk, fakeDisks, withPending, withReplaced } from '../../support/fake-disks.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('scripts and disks');
const MINUTE = 60_000;
const warn = () => {};
/** Of the pages, and of the scraper itself. */
const METRICS = ['script_', 'smartctl_', 'lvm_', 'disks_', 'node_', 'vedette_scrape_', 'vedette.agent.'];

async function scene() {
  const told: string[] = [];
  const sendMessage: SendMessage = (_, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: { text: string; state: string }[] };
    told.push(...alerts.map(({ text, state }) => `${state}: ${text}`));
    return Promise.resolve();
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const { clock } = cluster;
  const id = present(cluster.ids[0], () => 'there is a broker');
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  await switchOffRulesWithoutData(cluster, METRICS);
  await answerOf(cluster, 'a receiver', cluster.broker(id).alerts.putReceiver('ops', { url: 'https://example.com/' }));
  let agent: { stop(): void } | undefined;
  let life = 0;
  let savedTargets = '';
  return {
    clock,
    /** Stops the agent that runs, and starts one with this page. Without one, the scripts are switched off. */
    restart(start?: () => Omit<OwnPage, 'job'> & { stop?(): void }, flags: Partial<ScraperPorts> = {}): void {
      agent?.stop();
      ({ agent } = startAgent(cluster, 'web-1', ++life, 5_000, {
        startScraper: (broker) =>
          startScraper({
            clock,
            warn,
            broker,
            clients: cluster.client,
            random: createRandom('scraper'),
            hostId: 'web-1' as HostId,
            agentId: `agent-web-1-${life}` as AgentId,
            intervalMs: 15_000,
            targets: [],
            fetchPage: () => assert.unreachable() as never,
            queue: openQueue({
              disk: createMemoryDisk(clock),
              directory: '/',
              clock,
              crc32c,
              warn,
              limits: limits.agent,
            }),
            targetsFile: { load: () => savedTargets, save: (_, text) => (savedTargets = text) },
            ...flags,
            startPages(add) {
              const page = start?.();
              if (page) add({ ...page, job: 'own' });
              return () => page?.stop?.();
            },
          }),
      }));
    },
    async toldWithin(ms: number): Promise<string[]> {
      await cluster.advance(ms);
      return told.splice(0).sort();
    },
  };
}

/** Each run takes the next exit code of its script; the last one stays. Its words are never the same. */
async function withScripts(codes: Record<string, number[]>, every = '1m', retries = 1) {
  const { clock, restart, toldWithin } = await scene();
  let saved = '';
  let runs = 0;
  const start = () =>
    startScripts(
      parseScripts(Object.fromEntries(Object.keys(codes).map((name) => [name, { command: [name], every, retries }]))),
      {
        clock,
        warn,
        file: { load: () => saved, save: (_, text) => (saved = text) },
        run([name = '']) {
          const own = codes[name] ?? [];
          const code = (own.length > 1 ? own.shift() : own[0]) ?? 0;
          return Promise.resolve({
            code,
            stdout: `${name} says ${code} in run ${++runs}|n=${runs}`,
            stderr: '',
            isCut: false,
          });
        },
      },
    );
  restart(start);
  return {
    restart: () => restart(start),
    switchOff: () => restart(),
    toldWithin: async (ms: number) => (await toldWithin(ms)).map((text) => text.replace(/ in run \d+/, '')),
  };
}

test('an outage has one message and one end, through changing words, unknown results and a restart', async () => {
  const codes = { mail: [2, 2, 0, 2, 3], blip: [2, 0, 3, 0, 0, 0, 0, 1, 0] };
  const { restart, toldWithin } = await withScripts(codes);
  assert.equal(await toldWithin(4 * MINUTE), ['firing: Script mail on web-1 fails: mail says 2']);
  restart();
  assert.equal(await toldWithin(4 * MINUTE), []);
  codes.mail = [0];
  assert.equal(await toldWithin(2.5 * MINUTE), ['ended: Script mail on web-1 fails: mail says 2']);
});

test('a warning does not end when it gets worse, and a script that stays unknown is told', async () => {
  const codes: Record<string, number[]> = { disk: [1], ups: [3] };
  const { restart, toldWithin } = await withScripts(codes, '30s');
  assert.equal(await toldWithin(1.5 * MINUTE), [
    'firing: Script disk on web-1 warns: disk says 1',
    'firing: Script ups on web-1 warns: its result is unknown: ups says 3',
  ]);
  codes['disk'] = [2];
  assert.equal(await toldWithin(2 * MINUTE), ['firing: Script disk on web-1 fails: disk says 2']);
  delete codes['ups'];
  restart();
  assert.equal(await toldWithin(5 * MINUTE), [
    'ended: Script ups on web-1 warns: its result is unknown: ups says 3 (it is no longer watched)',
  ]);
});

test('a script that runs once a day is told soon, and switching scripts off only ends its alert', async () => {
  const { switchOff, toldWithin } = await withScripts({ backup: [2] }, '1d');
  assert.equal(await toldWithin(1.5 * MINUTE), ['firing: Script backup on web-1 fails: backup says 2']);
  switchOff();
  assert.equal(await toldWithin(8 * MINUTE), [
    'ended: Script backup on web-1 fails: backup says 2 (it is no longer watched)',
  ]);
});

test('without retries, each single failure of a frequent script is told', async () => {
  const codes = { log: [0, 2, 0] };
  const { toldWithin } = await withScripts(codes, '2s', 0);
  const told = ['ended: Script log on web-1 fails: log says 2', 'firing: Script log on web-1 fails: log says 2'];
  assert.equal(await toldWithin(1.5 * MINUTE), told);
  codes.log = [2, 0];
  assert.ok((await toldWithin(MINUTE)).includes('firing: Script log on web-1 fails: log says 2'));
});

async function* somePage() {
  yield await Promise.resolve('answers_total 1\n');
}

const service: ScrapedTarget = {
  key: 'web-1/redis:6379',
  job: 'redis',
  url: 'redis:6379',
  labels: { instance: 'web-1', job: 'redis', port: '6379' },
  discoveredLabels: {},
  isLoopback: true,
  intervalMs: 15_000,
  timeoutMs: 5_000,
  read: somePage,
};

const FLAGS: Partial<ScraperPorts> = {
  targets: [{ job: 'app', url: 'http://127.0.0.1:9187/metrics' }],
  fetchPage: somePage,
  nodeMetrics: { read: somePage, beside: (targets) => [...targets] },
  found: { targets: () => [service], follow() {}, leaveOut() {} },
};

test('switching --scrape, --node-metrics and --services off tells nobody, also after two quick restarts', async () => {
  const { restart, toldWithin } = await scene();
  restart(undefined, FLAGS);
  assert.equal(await toldWithin(2 * MINUTE), []);
  restart();
  assert.equal(await toldWithin(2_000), []);
  restart();
  assert.equal(await toldWithin(8 * MINUTE), []);
});

test('the alert of a failing --scrape outlasts a restart, and ends with its flag', async () => {
  const { restart, toldWithin } = await scene();
  const failing = { ...FLAGS, fetchPage: () => assert.unreachable('refused') as never };
  restart(undefined, failing);
  assert.equal(await toldWithin(MINUTE), ['firing: A scrape of web-1 fails (job app): refused']);
  restart(undefined, failing);
  assert.equal(await toldWithin(MINUTE), []);
  restart(undefined, { ...FLAGS, targets: [] });
  assert.match((await toldWithin(MINUTE)).join(), /^ended: A scrape of web-1 fails[^,]*$/);
  assert.equal(await toldWithin(7 * MINUTE), []);
});

const pageOf = (host: { read(): Promise<string> }) => ({
  url: 'disks.prom',
  intervalMs: limits.disks.pageEveryMs,
  async *read() {
    yield await host.read();
  },
});

test('a dying disk has one message, while its errors grow and its name changes', async () => {
  const { clock, restart, toldWithin } = await scene();
  const host = fakeDisks(clock);
  const start = () => pageOf(host);
  host.disks = { sda: withReplaced('OLD', 40), sdb: withPending('NEW', 0) };
  restart(start);
  assert.equal(await toldWithin(MINUTE), []);
  host.disks['sdb'] = withPending('NEW', 8);
  assert.equal(await toldWithin(MINUTE), [
    'firing: Disk Spinner 4TB with the serial number NEW on web-1 is failing: sdb has had new sectors that cannot be read now (0 before, 8 now)',
  ]);
  host.disks = { sda: withPending('NEW', 24), sdb: withReplaced('OLD', 40) };
  assert.equal(await toldWithin(2 * MINUTE), []);
});

test('the alerts of a disk and a pool outlast a restart and their own absence, until they are repaired', async () => {
  const { clock, restart, toldWithin } = await scene();
  const host = fakeDisks(clock);
  const start = () => pageOf(host);
  const poolWith = (used: number) => `vg-pool: 0 2048 thin-pool 7 1/100 ${used}/100 - rw`;
  const newsWithin = async (ms: number) => (await toldWithin(ms)).map((text) => text.split(' ', 2).join(' '));
  host.disks = { sda: ataDisk('BAD', [], { smart_status: { passed: false } }) };
  host.pools = poolWith(95);
  restart(start);
  assert.equal(await newsWithin(1.5 * MINUTE), ['firing: Disk', 'firing: Thin']);
  restart(start);
  assert.equal(await newsWithin(MINUTE), []);
  host.disks = {};
  host.pools = '';
  assert.equal(await newsWithin(7 * MINUTE), []);
  host.disks = { sda: withPending('NEW', 0) };
  host.pools = poolWith(50);
  assert.equal(await newsWithin(2 * MINUTE), ['ended: Disk', 'ended: Thin']);
});

test.run();
