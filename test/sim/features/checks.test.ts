// level: slow
// watchdog: 180s
// Checks from their documents to their alerts: whole brokers and agents on virtual time. scenarios/alerts/checks.yaml adds dying leaders.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { createMemoryProbe, type MemoryService } from '../../../scenarios/engine/world/memory-probes.ts';
import { settlePromises } from '../../../scenarios/engine/world/promises.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { startCheckRunner } from '../../../src/actors/agent/watch/checks/runner.ts';
import { createRuns } from '../../../src/actors/agent/watch/checks/runs.ts';
import { poolOf } from '../../support/listed-pool.ts';
import { clusterRoutes } from '../../../src/actors/dashboard/cluster-routes.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import type { ProbeInput } from '../../../src/core/features/checks/probe.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('checks');
const NOW = Date.UTC(2026, 0, 1, 12);
const SHOP = { url: 'https://shop.test/health', every: '2s', timeout: '1s' };
const HEALTHY: MemoryService = { answers: 'yes', status: 200, body: '', certificateEndMs: NOW + 90 * DAY_MS };

async function started(brokers = 1, options: Parameters<World['start']>[1] = {}, shards = 1) {
  /** The messages of alerts, as `RECEIVER STATE: TEXT`. */
  const told: string[] = [];
  const sendMessage: WorldOptions['sendMessage'] = async ({ url }, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: { state: string; text: string }[] };
    told.push(...alerts.map(({ state, text }) => `${new URL(url).hostname} ${state}: ${text}`));
  };
  const cluster = createWorld({
    brokers,
    shards,
    replicas: brokers,
    seed: 1,
    heartbeatMs: 200,
    startMs: NOW,
    sendMessage,
  });
  for (const id of cluster.ids) cluster.start(id, options);
  await cluster.until('the brokers are ready', allReady(cluster));
  await switchOffRulesWithoutData(cluster);
  const leader = () => cluster.ids.find((id) => cluster.isRunning(id) && leaderSeenBy(id) === id) as BrokerId;
  const leaderSeenBy = (id: BrokerId) => cluster.broker(id).groups.find((one) => one.id === 'control')?.status.leader;

  /** Asks a broker that does not lead, if there is one. @throws Error with the message of a refusal. */
  async function call<Answer>(path: string, method?: 'PUT' | 'POST' | 'DELETE', body?: object): Promise<Answer> {
    const id = cluster.ids.find((one) => cluster.isRunning(one) && one !== leader()) ?? leader();
    const answer = await answerOf(cluster, path, cluster.fetchJson(`http-${id}:1`, path, method && { method, body }));
    if (answer.status === 200) return answer.body as Answer;
    throw new Error((answer.body as Json<'Failure'>).error.message);
  }
  const put = (name: string, body: object) => call<Json<'Check'>>(`/api/v1/checks/${name}`, 'PUT', body);
  const get = (name = 'shop') => call<Json<'Check'>>(`/api/v1/checks/${name}`);

  /** The service as all agents see it, unless an agent has a view of its own. */
  const service = { ...HEALTHY };
  function agent(name: string, labels: Record<string, string> = {}) {
    const clock = createClockView(cluster.clock);
    const runs: (ProbeInput & { at: number })[] = [];
    const sees: { -readonly [Field in keyof MemoryService]?: MemoryService[Field] } = {};
    const warn = () => {};
    const delay = { ms: 0 };
    const probe = createMemoryProbe(clock, (input) => {
      runs.push({ ...input, at: clock.now() });
      return { ...service, ...sees };
    });
    startCheckRunner({
      ...{ hostId: name as HostId, agentId: name as AgentId, version: 'test', labels, clock, warn },
      ...{ brokers: cluster.addresses, clients: cluster.clientsOf({ name, clock }), random: createRandom(name) },
      broker: () => cluster.addresses[cluster.ids.findIndex((id) => cluster.isRunning(id))] ?? null,
      queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
      probe: (input, signal) =>
        probe(input, signal).then((result) => ({ ...result, durationMs: result.durationMs + delay.ms })),
    });
    const cutOff = () => cluster.links.inject(name, '*', { cut: true });
    return { name, runs, sees, delay, cutOff, crash: () => clock.revoke() };
  }

  /** Returns the values of a PromQL query by their labels. */
  async function query(promql: string): Promise<Record<string, number>> {
    type Vector = { data: { result: { metric: object; value: [number, string] }[] } };
    const request = { path: 'query', parameters: `query=${encodeURIComponent(promql)}` };
    const { body } = await answerOf(cluster, promql, cluster.client(`mem-${leader()}:1`).prometheus(request));
    const { result } = (JSON.parse(Buffer.from(body).toString()) as Vector).data;
    return Object.fromEntries(result.map(({ metric, value }) => [Object.values(metric).join(' '), Number(value[1])]));
  }

  /** Returns each state that the check has within this time. */
  async function statesWithin(ms: number): Promise<string[]> {
    const states = new Set<string>();
    const end = cluster.clock.monotonic() + ms;
    await cluster.until(
      'time passes',
      () => {
        if (leader() !== undefined) states.add(cluster.broker(leader()).checks.verdicts().get('shop')?.state ?? '');
        return cluster.clock.monotonic() >= end;
      },
      ms + 1_000,
    );
    return [...states];
  }

  const receive = (name: string, fields = {}) =>
    call(`/api/v1/alerts/receivers/${name}`, 'PUT', { url: `https://${name}/`, ...fields });
  return { cluster, told, service, leader, call, put, get, agent, query, statesWithin, receive };
}

const hostsOf = ({ agents }: Json<'Check'>): string[] => agents.map(({ hostId }) => hostId);

test('three agents from three zones run a check; they keep it when the leader dies, and a dead one is replaced', async () => {
  const { cluster, leader, put, get, agent, statesWithin } = await started(3);
  const agents = 'a1 a2 a3 a4 b1 b2 c1 c2'.split(' ').map((name) => agent(name, { zone: name.charAt(0), team: 'web' }));
  const other = agent('d1', { zone: 'd' });
  await put('shop', { ...SHOP, from: { team: 'w*' } });
  await cluster.advance(8_000);
  const before = await get();
  assert.deepEqual([before.state, before.agents.map(({ zone }) => zone)], ['up', ['a', 'b', 'c']]);

  cluster.crash(leader());
  await cluster.advance(4_000);
  assert.deepEqual(await statesWithin(16_000), ['up']);
  const runners = [...agents, other].filter(({ runs }) => runs.length > 0);
  assert.deepEqual(
    runners.map(({ name }) => name),
    hostsOf(before),
  );

  runners[1]?.crash();
  assert.deepEqual(await statesWithin(20_000), ['up']);
  const [a, b, c] = hostsOf(before);
  assert.deepEqual(hostsOf(await get()), [a, b === 'b1' ? 'b2' : 'b1', c]);
});

test('a leader that is elected again has forgotten the votes of its last term', async () => {
  const { cluster, leader, put, agent } = await started(3);
  const runner = agent('a');
  await put('shop', SHOP);
  await cluster.advance(8_000);
  const first = leader();
  const state = () => cluster.broker(first).checks.verdicts().get('shop')?.state;
  assert.equal(state(), 'up');

  runner.crash();
  for (const to of [cluster.ids.find((id) => id !== first) as BrokerId, first])
    await answerOf(cluster, `${to} leads`, cluster.broker(leader()).admin.transfer('control', to));
  assert.deepEqual([leader(), state()], [first, 'unknown']);
});

test('a minority is named, a tie is up, a silent agent has no vote, and a majority is one alert with its reason', async () => {
  const { cluster, told, service, call, put, get, agent, statesWithin, receive } = await started();
  const [a, b, c] = [agent('a', { region: 'eu' }), agent('b'), agent('c')];
  await receive('web', { match: { labels: { check: 'shop' } } });
  await receive('db', { match: { hosts: ['db'] } });
  a.sees.answers = 'refusal';
  await put('shop', SHOP);
  assert.deepEqual(await statesWithin(8_000), ['unknown', 'up']);
  assert.equal((await get()).reason, 'fails from a (eu): connection refused');

  c.crash();
  assert.ok(!(await statesWithin(20_000)).includes('down'));
  assert.deepEqual([(await get()).state, hostsOf(await get()), told], ['up', ['a', 'b'], []]);

  delete a.sees.answers;
  await cluster.advance(3_000);
  service.status = 502;
  await cluster.advance(15_000);
  assert.deepEqual(told, ['web firing: Check shop is down: status 502 (https://shop.test/health)']);
  for (const one of [a, b]) one.crash();
  await cluster.advance(25_000);
  assert.deepEqual([(await get()).reason, told.length], ['no agent with --run-checks is online', 1]);
  await call('/api/v1/checks/shop', 'DELETE');
  await cluster.advance(10_000);
  assert.match(told[1] ?? '', /^web ended: Check shop is down/);
});

test('one bad answer is a sample and no alert, unless the check has no retries', async () => {
  const { cluster, told, put, agent, query, receive } = await started();
  const { sees } = agent('a');
  await receive('web');
  async function answer(statuses: number[], fields = {}): Promise<string[]> {
    await put('shop', { ...SHOP, every: '10s', ...fields });
    await cluster.advance(15_000);
    Object.defineProperty(sees, 'status', { enumerable: true, configurable: true, get: () => statuses.shift() ?? 200 });
    await cluster.advance(70_000);
    return told.splice(0).filter((text) => text.includes('firing'));
  }
  assert.deepEqual(await answer([502, 200, 200, 502]), []);
  assert.deepEqual(await query('count_over_time(check_up[5m]) - sum_over_time(check_up[5m])'), { 'shop a': 2 });
  const alert = ['web firing: Check shop is down: status 502 (https://shop.test/health)'];
  assert.deepEqual(await answer([502, 502]), alert);
  assert.deepEqual(await answer([502], { retries: 0 }), alert);
  assert.deepEqual(await answer([502, 502, 502], { retries: '3' }), []);
});

for (const [what, pattern, names] of [
  ['request', [502, 200], 'a'],
  ['request of two agents', [502, 200], 'ab'],
  ['request of three agents', [502, 200], 'abc'],
  ['run', [502, 200, 200], 'a'],
] as const)
  test(`a site that fails every second ${what} is one alert, which ends when it is steady`, async () => {
    const { cluster, told, service, put, agent, receive } = await started();
    for (const name of names) agent(name);
    await receive('web');
    await put('shop', { ...SHOP, every: '10s' });
    await cluster.advance(15_000);
    let requests = 0;
    let isMended = false;
    Object.defineProperty(service, 'status', { get: () => (isMended ? 200 : pattern[requests++ % pattern.length]) });
    await cluster.advance(150_000);
    assert.match(told.at(-1) ?? '', /^web firing: Check shop is down: status 502/);
    assert.equal(told.length, 1, told.join());
    isMended = true;
    await cluster.advance(80_000);
    assert.match(told.at(-1) ?? '', /^web ended/);
  });

test('agents that lose the brokers together never leave one to decide, and their queued results are samples, not votes', async () => {
  const { cluster, service, put, agent, statesWithin, query } = await started();
  const [a, b, c] = [agent('a'), agent('b'), agent('c')];
  a.sees.answers = 'refusal';
  await put('shop', SHOP);
  await cluster.advance(8_000);
  const others = [b.cutOff(), c.cutOff()];
  const states = await statesWithin(3_000);
  const own = a.cutOff();
  service.status = 500;
  states.push(...(await statesWithin(30_000)));
  service.status = 200;
  own.lift();
  states.push(...(await statesWithin(8_000)));
  for (const fault of others) fault.lift();
  states.push(...(await statesWithin(40_000)));
  assert.deepEqual([[...new Set(states)], states.at(-1)], [['up', 'unknown'], 'up']);
  assert.deepEqual(await query('count_over_time(check_up{instance="b"}[5m] offset 5s)'), {
    'shop b': b.runs.filter(({ at }) => at <= cluster.clock.now() - 5_000).length,
  });
  assert.deepEqual(await query('min_over_time(check_up{instance="b"}[5m])'), { 'shop b': 0 });
});

test('results are series of the agent, which end with the check', async () => {
  const { cluster, call, put, get, agent, query } = await started();
  agent('a');
  await put('shop', SHOP);
  await cluster.advance(12_000);
  const { 'check_certificate_remaining_seconds shop a': remaining = 0, ...others } = await query('{check="shop"}');
  assert.equal(Math.round(remaining / 86_400), 90);
  assert.deepEqual(others, {
    ...{ 'check_available shop': 1, 'check_up shop a': 1, 'check_duration_seconds shop a': 0.02 },
    ...Object.fromEntries(
      ['connect', 'tls', 'wait', 'transfer'].map((phase) => [`check_phase_duration_seconds shop a ${phase}`, 0.005]),
    ),
  });
  const { series } = await call<Json<'Aggregate'>>('/api/v1/aggregate?metric=check.up&by=host,check');
  assert.deepEqual(
    series.map(({ group }) => group),
    [{ host: 'a', check: 'shop' }],
  );
  const { durationMs, certificateEndMs } = await get();
  assert.deepEqual([durationMs, certificateEndMs], [20, HEALTHY.certificateEndMs]);
  await call('/api/v1/checks/shop', 'DELETE');
  await cluster.advance(15_000);
  assert.deepEqual(await query('{check="shop"}'), {});
});

test('availability follows the vote, and says how much of its range is known', async () => {
  const { cluster, service, call, put, agent } = await started(1, {}, 2);
  for (const name of ['a', 'b']) agent(name);
  agent('c').sees.answers = 'refusal';
  await put('shop', { ...SHOP, retries: 0 });
  await put('nowhere', { ...SHOP, from: { zone: 'moon' } });
  await cluster.advance(95_000);
  service.answers = 'refusal';
  await cluster.advance(30_000);
  const day = await call<Json<'Availability'>>('/api/v1/availability');
  assert.deepEqual(day.checks[0], { name: 'nowhere', up: null, known: 0, steps: Array(24).fill(null) });
  assert.deepEqual(day.checks[1], {
    ...{ name: 'shop', up: 0.75, known: 12 / (23 * 360 + 12) },
    steps: [...Array<null>(23).fill(null), 0.75],
  });
  const month = await call<Json<'Availability'>>('/api/v1/availability?over=month');
  assert.deepEqual([month.checks[1]?.up, month.checks[1]?.steps.length, month.complete], [0.75, 30, true]);
  const { checks } = await call<Json<'CheckList'>>('/api/v1/checks');
  assert.deepEqual([checks[0]?.state, checks[0]?.reason], ['unknown', 'no agent with --run-checks matches zone=moon']);
});

test('a check that nobody can run is one alert, until an agent runs it; a job that is not due yet is none', async () => {
  const { cluster, told, call, put, agent, receive } = await started();
  await receive('web');
  await call('/api/v1/alerts/rules/check-not-run', 'PUT', { for: '5s' });
  agent('a');
  await put('home', SHOP);
  await put('shop', { ...SHOP, from: { zone: 'moon' } });
  await put('backup', { heartbeat: '1h' });
  await cluster.advance(20_000);
  const text = 'Check shop does not run: no agent with --run-checks matches zone=moon (https://shop.test/health)';
  assert.deepEqual(told, [`web firing: ${text}`]);
  agent('b', { zone: 'moon' });
  await cluster.advance(15_000);
  assert.deepEqual(told, [`web firing: ${text}`, `web ended: ${text}`]);
});

test('the alert about a certificate outlasts an outage, and ends with a new certificate; a silence holds back the outage', async () => {
  const { cluster, told, service, call, put, agent, receive } = await started();
  agent('a');
  await receive('web');
  service.certificateEndMs = NOW + 9.5 * DAY_MS;
  await put('shop', SHOP);
  const silence = { hosts: ['shop'], rules: ['check-down'], for: '1h' };
  assert.deepEqual((await call<Json<'SavedSilence'>>('/api/v1/silences', 'POST', silence)).warnings, []);
  await cluster.advance(15_000);
  service.answers = 'refusal';
  await cluster.advance(15_000);
  assert.deepEqual(told, [
    'web firing: The certificate of shop expires in 9 days, on 2026-01-11 00:00 UTC (https://shop.test/health)',
  ]);
  Object.assign(service, HEALTHY);
  await cluster.advance(75_000);
  assert.deepEqual(
    told.map((text) => text.split(':')[0]),
    ['web firing', 'web ended'],
  );
});

test('the alert about a certificate does not end while the agent that sees it is awaited', async () => {
  const { cluster, told, put, agent, receive } = await started();
  const [a] = [agent('a'), agent('b'), agent('c')];
  a.sees.certificateEndMs = NOW + 9.5 * DAY_MS;
  await receive('web');
  await put('shop', SHOP);
  await cluster.advance(15_000);
  const cut = a.cutOff();
  await cluster.advance(11_000);
  cut.lift();
  await cluster.advance(12_000);
  assert.deepEqual(told, [
    'web firing: The certificate of shop expires in 9 days, on 2026-01-11 00:00 UTC (https://shop.test/health)',
  ]);
});

test('servers that are renewed one by one cause one alert, which ends when the old certificate stays away', async () => {
  const { cluster, told, service, put, agent, receive } = await started();
  agent('a');
  await receive('web');
  await put('shop', SHOP);
  for (const absentMs of [10_000, 20_000, 80_000]) {
    service.certificateEndMs = NOW + 9.5 * DAY_MS;
    await cluster.advance(10_000);
    Object.assign(service, HEALTHY);
    await cluster.advance(absentMs);
  }
  const text = 'The certificate of shop expires in 9 days, on 2026-01-11 00:00 UTC (https://shop.test/health)';
  assert.deepEqual(told, [`web firing: ${text}`]);
  await cluster.advance(45_000);
  assert.deepEqual(told, [`web firing: ${text}`, `web ended: ${text}`]);
});

test('a renewal at the last moment is no alert, and a short certificate alerts only while it is overdue', async () => {
  const { cluster, told, service, put, agent, receive } = await started();
  agent('a');
  await receive('web');
  await put('shop', SHOP);
  async function serve(from: number, to: number, forMs: number): Promise<number> {
    Object.assign(service, { certificateFromMs: NOW + from * DAY_MS, certificateEndMs: NOW + to * DAY_MS + 30_000 });
    await cluster.advance(forMs);
    return told.length;
  }
  assert.deepEqual(
    [await serve(-76, 14, 15_000), await serve(0, 6, 40_000), await serve(-5, 1, 15_000), await serve(0, 6, 75_000)],
    [0, 0, 1, 2],
  );
  assert.equal(told[1], told[0]?.replace('firing', 'ended'));
});

test('escalations, reminders and the end give the reason of the first message', async () => {
  const { cluster, told, service, put, agent, receive } = await started();
  agent('a');
  await receive('web', { repeat: '1m' });
  await receive('boss', { after: '30s' });
  await put('shop', SHOP);
  for (const status of [502, 503, 504, 200]) {
    service.status = status;
    await cluster.advance(30_000);
  }
  const messages = ['boss ended', 'boss firing', 'web ended', 'web firing', 'web firing'];
  assert.deepEqual(
    told.sort(),
    messages.map((start) => `${start}: Check shop is down: status 502 (https://shop.test/health)`),
  );
});

test('the list of alerts has the current reason beside the first', async () => {
  const { cluster, told, service, put, agent, receive } = await started();
  agent('a');
  await receive('web');
  await put('shop', SHOP);
  const seen = [];
  for (const status of [502, 503, 502]) {
    service.status = status;
    await cluster.advance(20_000);
    const [alert] = cluster.ids.flatMap((id) => cluster.broker(id).alerts.list().alerts);
    seen.push([alert?.text, alert?.textNow]);
  }
  const first = 'Check shop is down: status 502 (https://shop.test/health)';
  assert.deepEqual(seen, [
    [first, undefined],
    [first, 'Check shop is down: status 503 (https://shop.test/health)'],
    [first, undefined],
  ]);
  assert.equal(told.length, 1);
});

test('after an outage of the brokers, a job has time for its next call', async () => {
  const { cluster, told, call, put, receive } = await started();
  const ping = (name: string) => call(`/api/v1/checks/${name}/ping`, 'POST');
  await receive('ops');
  for (const name of ['alive', 'dead']) await put(name, { heartbeat: '20s' }).then(() => ping(name));
  for (const id of cluster.ids) cluster.crash(id);
  await cluster.advance(30_000);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  await cluster.advance(15_000);
  await ping('alive');
  await cluster.advance(15_000);
  assert.deepEqual(
    told.map((text) => text.split(': the scheduled job')[0]),
    ['ops firing: Check dead is down'],
  );
});

test("a job's last call outlives all brokers, and a late job is one alert", async () => {
  const { cluster, told, call, put, get, receive } = await started(3);
  const ping = (name: string) => call<Json<'Ping'>>(`/api/v1/checks/${name}/ping`, 'POST');
  await receive('ops');
  assert.equal((await put('backup', { heartbeat: '15s' })).state, 'unknown');
  const [{ atMs }] = await Promise.all([ping('backup'), ping('backup')]);
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the brokers are ready', allReady(cluster));
  const { state, lastPingMs } = await put('backup', { heartbeat: '15s' });
  assert.ok(state === 'up' && Math.abs((lastPingMs ?? 0) - atMs) < 100);
  await cluster.advance(22_000);
  const reason = 'the scheduled job is late: no call within 15s, the last was at 2026-01-01 12:00 UTC';
  assert.deepEqual(told, [`ops firing: Check backup is down: ${reason}`]);
  await ping('backup');
  await cluster.advance(7_000);
  assert.deepEqual([(await get('backup')).state, told.length], ['up', 2]);

  await call('/api/v1/checks/backup', 'DELETE');
  await assert.rejects(ping('backup'), /there is no check "backup"/);
  assert.equal((await put('backup', { heartbeat: '1h' })).lastPingMs, null);
  await put('shop', SHOP);
  await assert.rejects(ping('shop'), /only one with heartbeat or cron takes calls/);
});

test('a job with a schedule is late after its grace time, and down from a failure until a success', async () => {
  const { cluster, told, call, put, get, receive } = await started();
  await receive('ops');
  const { pingUrl = '', dueMs } = await put('backup', { cron: '1 13 * * *', zone: 'Europe/Berlin', grace: '10s' });
  assert.equal(dueMs, NOW + 70_000);
  await cluster.advance(80_000);
  assert.deepEqual(told, [
    'ops firing: Check backup is down: the scheduled job has never called, and was due within 10s of 2026-01-01 12:01 UTC',
  ]);
  const after = (end: string) => call(pingUrl + end).then(() => get('backup'));
  assert.equal((await after('')).dueMs, NOW + DAY_MS + 70_000);
  assert.equal((await after('/2')).reason, 'the scheduled job has failed with exit code 2 at 2026-01-01 12:01 UTC');
  assert.deepEqual([(await after('/0')).state, (await after('/fail')).state], ['up', 'down']);
  await assert.rejects(after('/start'), /only the end of a scheduled job is recorded/);
  assert.equal((await put('backup', { heartbeat: '1h' })).pingUrl, pingUrl);
  await call('/api/v1/checks/backup', 'DELETE');
  await cluster.advance(10);
  await put('backup', { heartbeat: '1h' });
  await assert.rejects(after(''), /no scheduled job has this URL/);
});

for (const hasElection of [false, true])
  test(`a failure that a success replaces at once is told once${hasElection ? ', also by the next leader' : ''}`, async () => {
    const { cluster, told, leader, call, put, get, receive } = await started(3);
    await receive('ops');
    const { pingUrl = '' } = await put('backup', { heartbeat: '1h' });
    await cluster.advance(4_000);
    for (const end of ['/3', '/0', '/0']) await call(pingUrl + end);
    assert.equal((await get('backup')).state, 'up');
    const first = leader();
    if (hasElection) cluster.crash(first);
    await cluster.advance(20_000);
    const ofJob = () => told.filter((text) => text.includes('backup'));
    const text = 'Check backup is down: the scheduled job has failed with exit code 3 at 2026-01-01 12:00 UTC';
    assert.deepEqual(ofJob(), [`ops firing: ${text}`, `ops ended: ${text}`]);

    if (hasElection) cluster.start(first);
    await cluster.until('the brokers are ready', allReady(cluster));
    cluster.crash(leader());
    await cluster.advance(20_000);
    assert.equal(ofJob().length, 2);
  });

test('a replaced failure that no rule wants is forgotten', async () => {
  const { cluster, told, call, put, receive } = await started();
  await receive('ops');
  await call('/api/v1/alerts/rules/check-down', 'PUT', { off: true });
  const { pingUrl = '' } = await put('backup', { heartbeat: '1h' });
  for (const end of ['/fail', '']) await call(pingUrl + end);
  await cluster.advance(limits.checks.untoldMaxMs + 5_000);
  await call('/api/v1/alerts/rules/check-down', 'DELETE');
  await cluster.advance(10_000);
  assert.deepEqual(told, []);
});

test('a zone that can mean several is refused, and one that may mean another gets a warning', async () => {
  const { call, put } = await started();
  const job = (zone: string) => put('backup', { cron: '0 3 15 7 *', zone });
  const silence = (zone: string) =>
    call<Json<'SavedSilence'>>('/api/v1/silences', 'POST', { hosts: ['*'], weekly: { days: ['sat'], zone } });
  for (const save of [job, silence]) {
    await assert.rejects(save('BST'), /"BST" can mean several time zones: write Europe\/London/);
    for (const zone of ['ist', 'CST', 'EST', 'AST', 'ART', 'CEST', '+02:00', 'UTC+2'])
      await assert.rejects(save(zone), /write \w+\/\w+/, zone);
    assert.match(String((await save('Etc/GMT+2')).warnings), /2 hours behind UTC/);
    assert.match(String((await save('GMT')).warnings), /no summer time.*Europe\/London/);
    for (const zone of ['UTC', 'CET', 'JST', 'Europe/London', 'EST5EDT'])
      assert.doesNotMatch(String((await save(zone)).warnings), /zone/, zone);
  }
  await assert.rejects(call('/api/v1/silences', 'POST', { hosts: ['*'], until: '2026-01-02 12:00 CST' }), /RFC 3339/);
});

test('a stored zone that can mean several keeps working, with a warning', async () => {
  const { cluster, call, put, get } = await started();
  const job = { cron: '0 3 * * *', zone: 'BST' };
  const silence = { hosts: ['*'], until: NOW + 30 * DAY_MS, weekly: { days: ['sat'], zone: 'BST' } };
  const { documents } = cluster.broker(cluster.ids[0] as BrokerId);
  for (const [kind, body] of Object.entries({ check: { ...job, createdMs: NOW }, silence })) {
    const documentChanged = { kind, name: 'old', version: 0, body: JSON.stringify(body) };
    await answerOf(cluster, kind, documents.change({ documentChanged }));
  }
  const { silences } = await call<Json<'SilenceList'>>('/api/v1/silences');
  const saved = await call<Json<'SavedSilence'>>('/api/v1/silences/old', 'PUT', silence);
  for (const answer of [await get('old'), await put('old', job), silences[0], saved])
    assert.match(String(answer?.warnings), /"BST" can mean several time zones, and is taken for Asia\/Dhaka/);
});

test('during an outage, the URL of a job tells a stranger nothing about the brokers', async () => {
  const { cluster, call } = await started(3);
  const pool = poolOf(cluster.ids.map((id) => ({ id, httpAddress: `http-${id}:1` })));
  const route = clusterRoutes(pool, cluster.clock, cluster.fetchJson).find(({ path }) => path.startsWith('/ping/'));
  const request = { params: { name: 'a', secret: 'b' }, query: new URLSearchParams(), headers: {}, body: undefined };
  const refusal = { message: 'the call cannot be recorded now: try again' };
  for (const id of cluster.ids) cluster.crash(id);
  await assert.rejects(answerOf(cluster, 'the call', Promise.resolve(route?.handle(request))), refusal);
  cluster.start(cluster.ids[0] as BrokerId);
  await cluster.advance(3_000);
  await assert.rejects(call('/ping/a/b'), refusal);
});

test('a paused check does not run and has no alert, and a resumed job has time for its next call', async () => {
  const { cluster, told, service, call, put, agent, receive } = await started();
  const act = (path: string) => call<Json<'Check'>>(`/api/v1/checks/${path}`, 'POST', { url: 'https://other.test' });
  const { runs } = agent('a');
  await receive('ops');
  service.status = 502;
  await put('shop', SHOP);
  await put('backup', { heartbeat: '10s' });
  await cluster.advance(20_000);
  for (const name of ['shop', 'backup']) assert.equal((await act(`${name}/pause`)).reason, 'paused');
  await assert.rejects(act('other/pause'), /there is no check "other"/);
  await cluster.advance(5_000);
  const before = runs.length;
  await cluster.advance(15_000);
  assert.deepEqual([runs.length, told.filter((text) => text.includes('ended')).length], [before, 2]);
  assert.equal((await act('shop/resume')).url, SHOP.url);
  assert.equal((await act('backup/resume')).state, 'unknown');
  await cluster.advance(25_000);
  assert.equal(told.filter((text) => text.includes('firing')).length, 4);
});

test('a message has the title and the URL without secrets, and outages keep their reasons under a new title', async () => {
  const { cluster, told, service, call, put, agent, receive } = await started();
  const history = () => call<Json<'CheckHistory'>>('/api/v1/checks/shop/history');
  agent('a');
  await receive('ops');
  await put('shop', { url: 'https://ops:secret@shop.test/hooks/secret?secret', every: '10s', title: 'Web {shop}' });
  await cluster.advance(70_000);
  assert.deepEqual((await history()).outages, []);
  service.status = 502;
  await cluster.advance(120_000);
  assert.deepEqual(told, ['ops firing: Check Web {shop} is down: status 502 (https://…@shop.test/hooks/…?…)']);
  await put('shop', { title: 'Shop' });
  await cluster.advance(10_000);
  service.status = 200;
  await cluster.advance(7 * 60_000);
  assert.equal(told.length, 2);
  service.status = 500;
  await cluster.advance(16_000);
  const { outages, complete, moreOutages } = await history();
  assert.deepEqual([complete, moreOutages], [true, false]);
  assert.deepEqual(
    outages.map(({ startMs, endMs, reason }) => [(startMs - NOW) / 60_000 >= 10, endMs && endMs - startMs, reason]),
    [
      [true, null, 'status 500'],
      [false, 180_000, 'status 502'],
    ],
  );
  assert.ok(Math.abs((outages[1]?.downMs ?? 0) - 130_000) <= 20_000);
});

test('a job lists its last runs, with a duration only if the start is clear', async () => {
  const { cluster, call, put } = await started();
  const history = () => call<Json<'CheckHistory'>>('/api/v1/checks/backup/history');
  async function callAt(seconds: number, result: number): Promise<void> {
    await cluster.advance(NOW + seconds * 1_000 - cluster.clock.now());
    await call(`/api/v1/checks/backup/ping/${result}`);
  }
  await put('backup', { cron: '* * * * *', grace: '30s' });
  await callAt(72, 0);
  // By hand, then after a missed start, then too late.
  await callAt(80, 0);
  await callAt(185, 3);
  await callAt(280, 0);
  const { runs, moreRuns } = await history();
  assert.deepEqual(
    [moreRuns, runs.map(({ durationMs, failure }) => [durationMs && Math.round(durationMs / 1_000), failure])],
    [
      false,
      [
        [undefined, undefined],
        [5, 'the scheduled job has failed with exit code 3'],
        [undefined, undefined],
        [12, undefined],
      ],
    ],
  );
  for (let run = 0; run < limits.checks.runsKept; run++) await callAt(282 + 2 * run, 0);
  const cut = await history();
  assert.deepEqual([cut.runs.length, cut.moreRuns], [limits.checks.runsKept, true]);
  await call('/api/v1/checks/backup', 'DELETE');
  await put('backup', { heartbeat: '1h' });
  assert.deepEqual((await history()).runs, []);
});

test('a title can be changed alone', async () => {
  const { put } = await started();
  await put('shop', { ...SHOP, title: ' Web shop ' });
  assert.equal((await put('shop', { paused: true })).title, 'Web shop');
  const { title, every, paused } = await put('shop', { title: 'Läden' });
  assert.deepEqual([title, every, paused], ['Läden', '2s', true]);
  assert.equal((await put('shop', { title: '' })).title, undefined);
  await assert.rejects(put('shop', { title: 'a\nb' }), /title is "a\\nb"; it must be one line/);
  await assert.rejects(put('shop', { title: 'a'.repeat(101) }), /title has 101 characters; at most 100/);
});

test('only the agents get the secrets of a check, and a change need not repeat them', async () => {
  const { cluster, told, service, call, put, get, agent, query, receive } = await started();
  const { runs } = agent('a');
  await receive('web');
  service.status = 403;
  const url = 'https://me:SECRET-1@shop.test/v2/SECRET-2/health?key=SECRET-3';
  const headers = { Authorization: 'Bearer SECRET-4' };
  const saved = await put('shop', { ...SHOP, url, headers });
  assert.deepEqual([saved.url, saved.headers], ['https://…@shop.test/v2/…/health?…', { Authorization: '…' }]);
  assert.equal((await put('shop', { ...SHOP, url, headers })).version, saved.version);
  await put('shop', { ...(await get()), every: '3s' });
  await put('shop', { every: '1s' });
  await cluster.advance(15_000);
  assert.deepEqual([runs.at(-1)?.url, runs.at(-1)?.headers, told.length], [url, headers, 1]);
  const seen = [
    told,
    cluster.warnings,
    await query('{check="shop"}'),
    await call('/api/v1/checks'),
    await call('/api/v1/alerts'),
  ];
  assert.doesNotMatch(JSON.stringify(seen), /SECRET/);

  await assert.rejects(
    put('shop', { url: 'https://other.test', headers: saved.headers }),
    /not stored for this server/,
  );
  await assert.rejects(put('copy', { url: saved.url }), /write the whole URL/);
  await assert.rejects(put('shop', saved), /has changed meanwhile/);
  const asked = vedette.v1.SyncChecksRequest.create({ hostId: 'a' });
  const caller = { forwarded: false, remoteAddress: 'test', hosts: ['db-*'] };
  await assert.rejects(cluster.broker('broker-1' as BrokerId).service.syncChecks(asked, caller), /not for a/);
});

test('a body is a secret, which is kept only for its server', async () => {
  const { cluster, call, put, get, agent } = await started();
  const { runs } = agent('a');
  assert.equal((await put('shop', { ...SHOP, method: 'PUT', body: 'key=SECRET' })).body, '…');
  await cluster.advance(8_000);
  await put('shop', { ...(await get()), every: '3s' });
  await put('shop', { every: '1s' });
  await cluster.advance(5_000);
  assert.deepEqual([runs.at(-1)?.method, runs.at(-1)?.body], ['PUT', 'key=SECRET']);
  assert.doesNotMatch(JSON.stringify(await call('/api/v1/checks')), /SECRET/);
  await assert.rejects(put('shop', { url: 'https://other.test', body: '…' }), /no body is stored/);
  await assert.rejects(put('shop', { ...SHOP, body: '...' }), /what is left of the character/);
  assert.equal((await put('shop', SHOP)).body, undefined);
});

test('an address that means another one gets a warning', async () => {
  const { put } = await started();
  const warning = async (url: string) => (await put('shop', { url })).warnings?.join() ?? '';
  assert.match(await warning('http://ops:a@127.0.0.010/'), /^the host 127.0.0.010 in url means 127.0.0.8/);
  assert.match(await warning('ping://127.1.2'), /means 127.1.0.2/);
  for (const url of ['http://127.0.0.1:81/@a', 'ping://[::1]', 'https://Shop.test'])
    assert.equal(await warning(url), '');
});

test('the defaults of a request are not stored', async () => {
  const { put } = await started(1);
  const { method, body, expect } = await put('shop', { ...SHOP, method: 'GET', body: '', expect: { absent: '' } });
  assert.deepEqual([method, body, expect], [undefined, undefined, {}]);
});

test('a wrong check is refused with its field', async () => {
  const { put } = await started();
  const wrong: [object, RegExp][] = [
    [{}, /url is missing/],
    [{ url: 'shop.test' }, /must begin with http:/],
    [{ url: 'tcp://db.test' }, /needs a port/],
    [{ url: 'dns://10.0.0.1' }, /no name to look up/],
    [{ ...SHOP, every: '500ms' }, /every is "500ms"; it must be 1s to 1d/],
    [{ ...SHOP, every: 30 }, /every is 30; it must be a duration/],
    [{ ...SHOP, evry: '1m' }, /did you mean every/],
    [{ ...SHOP, expect: { status: 'ok' } }, /expect.status is "ok"/],
    [{ ...SHOP, headers: { Key: 'a\nSECRET' } }, /^Error: the header Key must be one line of ASCII text$/],
    [{ url: 'tls://shop.test', expect: { text: 'a' } }, /leave it out for tls/],
    [{ ...SHOP, expect: { status: '299-200' } }, /a range such as "200-399"/],
    [{ ...SHOP, expect: { text: 'no error', absent: 'error' } }, /could never be up/],
    [{ ...SHOP, method: 'POTS' }, /method is "POTS"; it must be one of GET/],
    [{ ...SHOP, method: 'HEAD', expect: { absent: 'error' } }, /gets no body/],
    [{ ...SHOP, body: { key: 'SECRET' } }, /^Error: body must be a string: put JSON in quotes$/],
    [{ url: 'smtp://mail.test?hello=a%0D%0AQUIT' }, /takes only \?hello=/],
    [{ url: 'ping://db.test:22' }, /takes no port/],
    [{ url: 'smtp://mail.test:465' }, /write smtps:\/\/HOST/],
    [{ url: 'smtps://mail.test:587' }, /write smtp:\/\/HOST:587/],
    [{ ...SHOP, retries: 1.5 }, /retries is 1.5; it must be a whole number from 0 to 10/],
    [{ ...SHOP, retries: 11 }, /retries is 11/],
    [{ heartbeat: '1h', retries: 1 }, /leave out retries/],
    [{ ...SHOP, heartbeat: '1h' }, /leave out url/],
  ];
  for (const [body, message] of wrong) await assert.rejects(put('shop', body), message);
  await assert.rejects(put('a b', SHOP), /name "a b"/);
});

test('an agent spreads its checks over the interval, and runs only so many at a time', async () => {
  const clock = createVirtualClock({ startMs: NOW });
  const service = { ...HEALTHY };
  const probe = createMemoryProbe(clock, () => {
    begun++;
    return service;
  });
  let begun = 0;
  async function startedEachSecond(seconds: number): Promise<number[]> {
    const counts: number[] = [];
    while (counts.length < seconds) {
      begun = 0;
      for (let step = 0; step < 10; step++) {
        clock.advance(100);
        await settlePromises();
      }
      counts.push(begun);
    }
    return counts;
  }
  const sum = (counts: number[]) => counts.reduce((a, b) => a + b);
  const runs = createRuns({ clock, probe, record() {}, changed() {} });
  const definition = JSON.stringify({ url: 'tcp://db.test:1', every: '10s', timeout: '1m' });
  runs.assign(Array.from({ length: 500 }, (_, at) => ({ name: `c${at}`, version: 1, definition })));
  assert.ok(Math.max(...(await startedEachSecond(25))) < 125);
  const counts = await startedEachSecond(10);
  assert.ok(sum(counts) === 500 && Math.max(...counts) < 75, counts.join());
  service.answers = 'never';
  assert.equal(sum(await startedEachSecond(30)), limits.checks.runsAtOnce);
});

test('a check that is slow for most of its agents is told, and one that is slow for one of them is not', async () => {
  const { cluster, told, put, agent, receive } = await started();
  const first = agent('a');
  const second = agent('b');
  await receive('web');
  await put('shop', { ...SHOP, every: '5s' });
  await cluster.advance(25_000);
  first.delay.ms = 780;
  await cluster.advance(120_000);
  assert.deepEqual(told, []);

  second.delay.ms = 780;
  await cluster.until('it is told', () => told.length > 0, 200_000);
  assert.deepEqual(told, [
    'web firing: Check shop is slow: it takes 800 ms instead of 20 ms (https://shop.test/health)',
  ]);
  second.delay.ms = 0;
  await cluster.until('its end is told', () => told.length > 1, 200_000);
});

test('an accepted duration is quiet, also after one far longer run, and a much longer one is told', async () => {
  const { cluster, told, put, call, agent, receive } = await started();
  const { delay } = agent('a');
  await receive('web');
  await put('shop', { ...SHOP, every: '60s' });
  await cluster.advance(200_000);
  delay.ms = 780;
  await cluster.until('it is told', () => told.length > 0, 300_000);
  const [alert] = (await call<Json<'AlertList'>>('/api/v1/alerts')).alerts;
  const { hostId, parts } = await call<Json<'Acceptance'>>('/api/v1/alerts/accept', 'POST', { id: alert?.id });
  assert.deepEqual([hostId, parts[0]?.level], ['shop', 0.8]);

  for (const ms of [3_000, 3_000, 9_000, 3_000, 3_000]) {
    delay.ms = ms;
    await cluster.advance(60_000);
  }
  assert.match(told.splice(1).join(), /^web ended: [^,]*has accepted this as normal\)$/);
  delay.ms = 3_980;
  await cluster.until('it is told again', () => told.length > 1, 300_000);
  assert.match(told[1] ?? '', /^web firing: Check shop is slow: it takes 4 s/);
});

test('an agent without checks does not ask for any, runs a new one within two seconds, and rests again when that is deleted', async () => {
  const { cluster, put, get, call } = await started();
  const { clock } = cluster;
  let calls = 0;
  let runs = 0;
  let isSlow = false;
  const clients = (address: string) => {
    const client = cluster.client(address);
    const syncChecks: typeof client.syncChecks = (request, options) => {
      calls++;
      return client.syncChecks(request, options);
    };
    return { ...client, syncChecks };
  };
  const probe = createMemoryProbe(clock, () => {
    runs++;
    return isSlow ? { ...HEALTHY, answers: 'never' } : HEALTHY;
  });
  const warn = () => {};
  const queue = openQueue({
    disk: createMemoryDisk(clock),
    directory: '/q',
    clock,
    crc32c,
    warn,
    limits: limits.agent,
  });
  const identity = { hostId: 'a' as HostId, agentId: 'agent-a-1' as AgentId, labels: {} };
  const ports = {
    ...identity,
    clock,
    warn,
    clients,
    probe,
    queue,
    brokers: cluster.addresses,
    random: createRandom('a'),
  };
  const { agent } = startAgent(cluster, 'a', 1, 1_000, {
    startChecks: (broker) => startCheckRunner({ ...ports, broker }),
  });
  async function callsInAMinute(): Promise<number> {
    await cluster.advance(6_000);
    calls = 0;
    await cluster.advance(60_000);
    return calls;
  }

  for (const offsetMs of [0, 300, 700]) {
    assert.equal(await callsInAMinute(), 0);
    await cluster.advance(offsetMs);
    runs = 0;
    await put('shop', SHOP);
    await cluster.advance(2_000);
    assert.ok(runs > 0);
    assert.equal((await get()).state, 'up');
    await call('/api/v1/checks/shop', 'DELETE');
  }

  // The check is deleted before the agent has reported that it has it.
  await callsInAMinute();
  calls = 0;
  await put('shop', { ...SHOP, timeout: '2s' });
  isSlow = true;
  await cluster.until('the agent asks', () => calls > 0);
  await cluster.advance(100);
  await call('/api/v1/checks/shop', 'DELETE');
  await callsInAMinute();
  runs = 0;
  await cluster.advance(10_000);
  assert.equal(runs, 0);

  // A new leader learns of the agent without being told to.
  await callsInAMinute();
  const [id] = cluster.ids as [BrokerId];
  cluster.crash(id);
  cluster.start(id, {});
  await cluster.until('the broker is ready', allReady(cluster));
  assert.equal(await callsInAMinute(), 0);

  // An agent that has died while it rested is forgotten as soon as any other.
  agent.stop();
  await cluster.advance(limits.checks.silentMs + 1_000);
  assert.equal((await put('shop', SHOP)).agents.length, 0);
  assert.match((await get()).reason, /no agent with --run-checks is online/);
});

test('a probe that throws gives no vote, and its report says why', async () => {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const runs = createRuns({ clock, probe: () => Promise.reject(new Error('broken')), record() {}, changed() {} });
  runs.assign([{ name: 'db', version: 1, definition: JSON.stringify({ url: 'tcp://db.test:1' }) }]);
  clock.advance(1);
  await new Promise(setImmediate);
  assert.equal(runs.reports()[0]?.reason, 'the agent failed to run it: broken');
  runs.stop();
});

test('an agent has no vote and no sample if it may not ping, or does not know a field', async () => {
  const clock = createVirtualClock({ startMs: NOW });
  const refused = { up: false, reason: 'may not ping', durationMs: 1, phases: {}, cannotRun: true } as const;
  const probe = async () => ({ ...refused, certificateEndMs: null, renewalEndMs: null });
  const runs = createRuns({ clock, probe, record: (_, __, result) => assert.equal(result, null), changed() {} });
  const checks = [{ url: 'ping://db.test' }, { ...SHOP, expect: { later: 'a' } }];
  runs.assign(checks.map((check, at) => ({ name: `c${at}`, version: 1, definition: JSON.stringify(check) })));
  clock.advance(100);
  await settlePromises();
  assert.deepEqual(
    runs.reports().map(({ outcome, reason }) => outcome === vedette.v1.CheckOutcome.CHECK_SKIPPED && reason),
    ['may not ping', 'the agent is too old for this check'],
  );
  runs.stop();
});

test.run();
