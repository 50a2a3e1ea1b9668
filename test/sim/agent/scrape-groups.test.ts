// level: slow
// Agents that list their targets and share them, and whole brokers, on virtual time. scenarios/scraper-dies.yaml adds their samples.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { startGroupScraper } from '../../../scenarios/engine/run/scraped.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import {
  type Sharing,
  type TargetSyncPorts,
  withTargetSync,
} from '../../../src/actors/agent/watch/scrape/target-sync.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { unavailable, VedetteError } from '../../../src/core/base/errors.ts';
import type { AgentId, BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { DroppedTarget, TargetState } from '../../../src/core/host/scrape-targets/target-state.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { answerOf, started } from '../../support/scenes.ts';

const test = suite('groups of scrapers');

const targetOf = (instance: string, more: Partial<TargetState> = {}): TargetState => ({
  ...{ key: instance, job: 'node', url: `http://${instance}/metrics`, isLoopback: false, isOwned: true },
  ...{ labels: { instance, job: 'node' }, discoveredLabels: { __address__: instance } },
  ...{ intervalMs: 90_000, timeoutMs: 10_000, health: 'unknown', lastError: '' },
  ...{ lastScrapeMs: 0, durationMs: 0, samples: 0, ...more },
});
const some = (count: number, prefix = 'db') => Array.from({ length: count }, (_, at) => targetOf(`${prefix}-${at}`));

function agentOf(cluster: World, name: string, targets: TargetState[], more: Partial<TargetSyncPorts> = {}) {
  const clock = createClockView(cluster.clock);
  const warnings: string[] = [];
  const has = { targets, dropped: [] as DroppedTarget[], problem: '' };
  let sharing: Sharing;
  const ports = {
    ...{ hostId: name as HostId, agentId: `${name}-${clock.monotonic()}` as AgentId, group: 'main', clock },
    ...{ brokers: cluster.addresses, broker: () => null, clients: cluster.clientsOf({ name, clock }) },
    ...{ warn: (text: string) => void warnings.push(text), ...more },
  };
  withTargetSync(ports, (given) => {
    sharing = given;
    const counts = { sampledRows: 0, queuedRows: 0, droppedRows: 0, ackedRows: 0, rejectedFrames: 0 };
    return {
      counts,
      stop() {},
      targets: () => has.targets,
      dropped: () => has.dropped,
      configProblem: () => has.problem,
    };
  });
  const owned = () => has.targets.filter((target) => sharing.owns(target, 0)).map(({ key }) => key);
  return { name, has, warnings, owned, crash: () => clock.revoke() };
}
type Agent = ReturnType<typeof agentOf>;

const ownedBy = (...agents: Agent[]) => agents.flatMap((agent) => agent.owned()).sort();
const keysOf = (targets: readonly TargetState[]) => targets.map(({ key }) => key).sort();
const leaderOf = (cluster: World) =>
  cluster.ids.find(
    (id) =>
      cluster.isRunning(id) && cluster.broker(id).groups.find((one) => one.id === 'control')?.status.leader === id,
  );

/** Asks a broker that does not lead, if there is one. */
async function listed(cluster: World, parameters = ''): Promise<Json<'PrometheusTargets'>> {
  const id = cluster.ids.find((one) => cluster.isRunning(one) && one !== leaderOf(cluster)) ?? leaderOf(cluster);
  const answer = cluster.fetchJson(`http-${id}:1`, `/prometheus/api/v1/targets?${parameters}`);
  const { body } = await answerOf(cluster, 'the targets', answer);
  return (body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body) as Json<'PrometheusTargets'>;
}

/** Lets time pass, and fails if a target has no owner at any moment. */
async function alwaysScraped(cluster: World, ms: number, agents: Agent[]): Promise<void> {
  for (let passed = 0; passed < ms; passed += 100) {
    await cluster.advance(100);
    assert.deepEqual(new Set(ownedBy(...agents)), new Set(keysOf(agents.flatMap(({ has }) => has.targets))));
  }
}

test('agents that join take a share, and that of a dead one moves even if the leader dies with it', async () => {
  const cluster = await started(1, 3, 1);
  const [shared, local] = [some(60), targetOf('localhost:9100', { isLoopback: true })];
  const [a, b] = [agentOf(cluster, 'a', [...shared, local]), agentOf(cluster, 'b', [...shared, local])];
  await alwaysScraped(cluster, 5_000, [a, b]);
  const before = a.owned();
  const c = agentOf(cluster, 'c', [...shared, local]);
  await alwaysScraped(cluster, 5_000, [a, b, c]);
  assert.deepEqual(ownedBy(a, b, c), keysOf([...shared, local, local, local]));
  assert.ok([a, b, c].every((agent) => agent.owned().length > 10));
  assert.ok(a.owned().every((key) => before.includes(key)));
  const { activeTargets } = (await listed(cluster)).data;
  for (const { name, owned } of [a, b, c])
    assert.deepEqual(
      activeTargets.flatMap(({ agent, labels }) => (agent === name ? labels['instance'] : [])).sort(),
      owned().sort(),
    );
  c.crash();
  cluster.crash(leaderOf(cluster) as BrokerId);
  await cluster.advance(10_000);
  assert.deepEqual(ownedBy(a, b), keysOf([...shared, local, local]));
  assert.match((await listed(cluster)).warnings?.join() ?? '', /may be incomplete: the brokers have a new leader/);
  await cluster.advance(5_000);
  assert.equal((await listed(cluster)).warnings, undefined);
  assert.deepEqual([a.warnings, b.warnings], [[], []]);
});

test('a target stays with the agents that have it, while their files differ; other groups take nothing', async () => {
  const cluster = await started(2, 1, 1);
  const [common, ofA, ofB] = [some(20), some(20, 'web'), some(20, 'mail')];
  const [a, b] = [agentOf(cluster, 'a', [...common, ...ofA]), agentOf(cluster, 'b', [...common, ...ofB])];
  const others = [agentOf(cluster, 'c', common, { group: 'test' }), agentOf(cluster, 'd', common, { group: '' })];
  await alwaysScraped(cluster, 6_000, [a, b]);
  assert.deepEqual(ownedBy(a, b), keysOf([...common, ...ofA, ...ofB]));
  assert.deepEqual(ownedBy(...others), keysOf([...common, ...common]));
  b.has.targets = [...common, ...ofA, ...ofB];
  await alwaysScraped(cluster, 5_000, [a, b]);
  assert.deepEqual(ownedBy(a, b), keysOf([...common, ...ofA, ...ofB]));
  b.has.targets = ofB;
  await cluster.advance(4_500);
  assert.deepEqual(ownedBy(a), keysOf([...common, ...ofA]));
  assert.equal((await listed(cluster)).data.activeTargets.length, 100);
});

test('without brokers nothing moves, and an agent that starts then scrapes all; a new leader moves nothing', async () => {
  const cluster = await started(3, 1, 1);
  const [a, b] = [agentOf(cluster, 'a', some(30)), agentOf(cluster, 'b', some(30))];
  await cluster.advance(6_000);
  const shares = [a.owned(), b.owned()];
  cluster.crash('broker-1' as BrokerId);
  const c = agentOf(cluster, 'c', some(30));
  await cluster.advance(60_000);
  assert.equal(c.owned().length, 30);
  assert.match(a.warnings.join(), /^sharing the targets of main: .*this agent scrapes only the targets that it had$/);
  c.crash();
  cluster.start('broker-1' as BrokerId);
  for (let passed = 0; passed < 10_000; passed += 100) {
    assert.deepEqual([a.owned(), b.owned()], shares);
    await cluster.advance(100);
  }
  assert.equal(a.warnings.at(-1), 'sharing the targets of main works again');
});

for (const workedMs of [20_000, 0])
  test(`an agent that loses its network after ${workedMs} ms does not replace the samples of its peer when it returns`, async () => {
    const cluster = await started(8, 1, 1);
    const failing = new Set<string>();
    for (const name of ['a', 'b']) {
      const [clock, warn] = [createClockView(cluster.clock), () => {}];
      const ports = {
        ...{
          hostId: name as HostId,
          agentId: name as AgentId,
          version: 'test',
          clock,
          warn,
          random: createRandom(name),
        },
        ...{ brokers: cluster.addresses, broker: () => cluster.addresses[0] ?? null },
        clients: cluster.clientsOf({ name, clock }),
        queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
      };
      startGroupScraper(ports, { scraped: 8, everyMs: 5_000 }, async function* () {
        if (!failing.has(name)) return yield 'orders 1\n';
        await sleep(clock, 4_000);
        throw new Error('timeout');
      });
    }
    async function valueOf(query: string): Promise<string | undefined> {
      const call = cluster
        .client(cluster.addresses[0] ?? '')
        .prometheus({ path: 'query', parameters: `query=${query}` });
      const { body } = await answerOf(cluster, query, call);
      return /"value":\[[\d.]+,"(.*?)"/.exec(new TextDecoder().decode(body))?.[1];
    }
    if (workedMs > 0) await cluster.advance(workedMs);
    const cut = cluster.links.inject('a', '*', { cut: true });
    failing.add('a');
    await cluster.advance(60_000);
    cut.lift();
    failing.clear();
    await cluster.advance(30_000);
    assert.equal(await valueOf('min(min_over_time(up[5m]))'), '1');
    assert.equal(await valueOf('min(count_over_time(orders[80s:1s]))'), '80');
    failing.add('a').add('b');
    await cluster.advance(10_000);
    assert.equal(await valueOf('max(up)'), '0', 'with brokers, a failure is recorded');
  });

test('if the brokers refuse the call, an agent of a group scrapes all and says so', async () => {
  const cluster = await started(4, 1, 1);
  let refuses = false;
  const clients: TargetSyncPorts['clients'] = (address) =>
    refuses
      ? { syncTargets: () => Promise.reject(new VedetteError('PERMISSION_DENIED', 'wrong role')) }
      : cluster.client(address);
  const [a, b] = [agentOf(cluster, 'a', some(30), { clients }), agentOf(cluster, 'b', some(30), { clients })];
  await cluster.advance(6_000);
  assert.equal(ownedBy(a, b).length, 30);
  refuses = true;
  await cluster.advance(30_000);
  assert.equal(ownedBy(a, b).length, 60);
  assert.deepEqual(a.warnings, [
    'sharing the targets of main: wrong role; meanwhile this agent scrapes all of its targets',
  ]);
});

test('a token for some hosts takes no target of another host, not even with its key', async () => {
  const cluster = await started(5, 3, 1);
  const { service } = cluster.broker(cluster.ids.find((id) => id !== leaderOf(cluster)) as BrokerId);
  const { SyncTargetsRequest: Request, SyncTargetsResponse: Response } = vedette.v1;
  const context = { forwarded: false, remoteAddress: 'test', hosts: ['web-*'] };
  const clients: TargetSyncPorts['clients'] = () => ({
    syncTargets: async (call) => Response.create(await service.syncTargets(Request.create(call), context)),
  });
  const all = [...some(20), ...some(20, 'web')];
  const a = agentOf(cluster, 'a', all);
  const relabelled = some(20).map(({ key }) => targetOf('web-1', { key }));
  const limited = [agentOf(cluster, 'web-a', all, { clients }), agentOf(cluster, 'web-b', relabelled, { clients })];
  const impostor = agentOf(cluster, 'db-1', all, { clients });
  await cluster.advance(14_000);
  assert.equal(a.owned().filter((key) => key.startsWith('db')).length, 20);
  assert.equal(ownedBy(a, ...limited).filter((key) => key.startsWith('web')).length, 20);
  assert.match((await listed(cluster)).warnings?.join() ?? '', /^The list lacks targets: 20 of web-a\. /);
  assert.match(impostor.warnings.join(), /this token reports for web-\*, not for db-1/);
});

test('5,000 targets reach the list in pieces, although answers are lost, and later calls have only changes', async () => {
  const cluster = await started(6, 1, 1);
  const sizes: number[] = [];
  const clients: TargetSyncPorts['clients'] = (address) => ({
    async syncTargets(call) {
      sizes.push(vedette.v1.SyncTargetsRequest.encode(call).finish().length);
      const answer = await cluster.client(address).syncTargets(call);
      if (sizes.length % 3 !== 0) return answer;
      // The agent does not learn that the leader has these.
      const lost = new Set(call.added?.slice(0, 10).map(({ url }) => url));
      if (sizes.length === 3) a.has.targets = a.has.targets.filter(({ url }) => !lost.has(url));
      throw unavailable('the answer is lost');
    },
  });
  const a: Agent = agentOf(cluster, 'a', some(5_010), { clients });
  await cluster.advance(14_000);
  const { data, warnings } = await listed(cluster);
  assert.deepEqual(data.activeTargets.map(({ labels }) => labels['instance']).sort(), keysOf(a.has.targets));
  assert.deepEqual([data.activeTargets.length, warnings], [5_000, undefined]);
  assert.ok(Math.max(...sizes) < 300_000 && (sizes.at(-1) ?? 0) < 100, sizes.join());
});

test('the list has the last scrapes, dropped targets and problems, no secrets, and the silence of an agent', async () => {
  const cluster = await started(7, 1, 1);
  const url =
    'http://probe/p?module=http&api-key=hunter21&pass=x1&target=https%3A%2F%2Fme%3Ahunter22%40shop%2F%3Fsig%3Dhunter23';
  const discoveredLabels = {
    ...{ __address__: 'me:hunter24@probe', __meta_copy: 'hunter21', __meta_db_password: 'hunter25' },
    ...{ __meta_image: 'shop:1@sha256:ab', __meta_owner: 'ann@example.com', __param_module: 'http' },
  };
  const scraped = { lastScrapeMs: Date.UTC(2026, 0, 1), durationMs: 250, samples: 7 };
  const probe = targetOf('shop', { job: 'probe', url, discoveredLabels });
  const a = agentOf(cluster, 'a', [probe, targetOf('db')], { group: '' });
  a.has.dropped = [1, 2].map(() => ({ job: 'node', discoveredLabels: { __address__: 'old', token: 'hunter26' } }));
  await cluster.advance(3_000);
  a.has.targets = [{ ...probe, ...scraped, health: 'down', lastError: 'hunter21 is refused' }, targetOf('db')];
  a.has.problem = 'line 3: consul_sd_configs is not supported';
  await cluster.advance(3_000);
  const { data } = await listed(cluster);
  const shownUrl =
    'http://probe/p?module=http&api-key=…&pass=…&target=https%3A%2F%2F%E2%80%A6%40shop%2F%3Fsig%3D%E2%80%A6';
  assert.deepEqual(data.activeTargets[1], {
    discoveredLabels: { ...discoveredLabels, __address__: '…@probe', __meta_copy: '…', __meta_db_password: '…' },
    ...{ labels: probe.labels, scrapePool: 'probe', scrapeUrl: shownUrl, globalUrl: shownUrl },
    ...{ health: 'down', lastError: '… is refused', lastScrape: '2026-01-01T00:00:00.000Z', lastScrapeDuration: 0.25 },
    ...{ scrapeInterval: '1m30s', scrapeTimeout: '10s', agent: 'a', scrapeGroup: '', lastScrapeSamples: 7 },
  });
  assert.doesNotMatch(JSON.stringify(data), /hunter/);
  assert.deepEqual([data.droppedTargetCounts, data.problems], [{ node: 2 }, [{ agent: 'a', text: a.has.problem }]]);
  const lengths = async (parameters: string) => {
    const { activeTargets, droppedTargets } = (await listed(cluster, parameters)).data;
    return [activeTargets.length, droppedTargets.length].join();
  };
  const expected = { 'state=Active': '2,0', 'state=dropped': '0,2', 'state=x': '0,0', 'scrapePool=node': '1,2' };
  for (const [parameters, counts] of Object.entries(expected)) assert.equal(await lengths(parameters), counts);
  a.crash();
  await cluster.advance(35_000);
  const [, silent] = (await listed(cluster)).data.activeTargets;
  assert.match(`${silent?.health}: ${silent?.lastError}`, /^unknown: the agent a has been silent for 3\d s$/);
  await cluster.advance(300_000);
  assert.equal(await lengths(''), '0,0');
});

test.run();
