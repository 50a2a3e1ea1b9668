// level: slow
// A broker that falls behind slows its agents, and admits new ones in turns. Complete brokers and agents run on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { AgentPorts } from '../../../src/actors/agent/agent.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, listHosts, startAgent } from '../../support/scenes.ts';

const test = suite('pacing');

/** Brokers with agents. `seen` counts what they send. */
async function withAgents(count: number, brokers = 1, shards = 1) {
  const cluster = createWorld({ brokers, shards, replicas: brokers, seed: 1 });
  const id = cluster.ids[0] as BrokerId;
  for (const each of cluster.ids) cluster.start(each);
  await cluster.until('the brokers are ready', allReady(cluster));
  const seen = { sessions: 0, batches: 0 };
  const clients: AgentPorts['clients'] = (address) => ({
    ...cluster.client(address),
    reportMetrics() {
      const { inbox, outbox } = cluster.client(address).reportMetrics();
      return {
        inbox,
        outbox: {
          error: (error) => outbox.error(error),
          complete: () => outbox.complete(),
          next(request) {
            if (request.hello) seen.sessions++;
            if (request.batch) seen.batches++;
            outbox.next(request);
          },
        },
      };
    },
  });
  const agents = Array.from({ length: count }, (_, n) => startAgent(cluster, `web-${n}`, n, 1_000, { clients }).agent);
  await cluster.advance(3_000);
  return {
    cluster,
    id,
    seen,
    agents,
    paceMs: () => cluster.broker(id).figures().paceMs,
    queuedRows: () => agents.reduce((sum, { status }) => sum + status.queuedRows, 0),
    async starve(forMs: number): Promise<void> {
      for (let at = 0; at < forMs; at += 400) {
        for (const each of cluster.ids) cluster.pause(each);
        await cluster.advance(398);
        for (const each of cluster.ids) cluster.resume(each);
        await cluster.advance(2);
      }
    },
  };
}

test('a broker that falls behind gets fewer and larger batches, blames no host, and takes it back when it has caught up', async () => {
  const { cluster, id, seen, paceMs, queuedRows, starve } = await withAgents(40);
  const states = new Set<string>();
  const { transitions } = cluster.inspector(id).follow(`${id}/host/web-1`);
  transitions.subscribe(({ to }) => states.add(String(to)));
  const slowDisk = cluster.diskFaults(id).inject({ kind: 'slow', delayMs: 500 });
  await starve(8_000);
  assert.ok(paceMs() >= 2_000);
  const before = { ...seen };
  await starve(20_000);
  assert.ok(seen.batches - before.batches < (20 * 40) / 2, `${seen.batches - before.batches} batches`);
  assert.is(seen.sessions, before.sessions);
  assert.equal([...states], ['online']);
  slowDisk.lift();
  await cluster.until('the agents send at will', () => paceMs() === 0, 45_000);
  await cluster.until('the queues are empty', () => queuedRows() === 0, 3_000);
  const { batches } = seen;
  await cluster.advance(5_000);
  assert.is(seen.batches - batches, 5 * 40);
  assert.match(cluster.warnings.join('\n'), /slows its agents[^]*no longer slows its agents/);
});

test('while brokers slow their agents, no leader changes and no agent leaves, although a broker stalls for seconds', async () => {
  const { cluster, id, seen, paceMs, starve } = await withAgents(48, 3, 1);
  const terms = () => cluster.broker(id).groups.map(({ status }) => status.term);
  const slowDisks = cluster.ids.map((each) => cluster.diskFaults(each).inject({ kind: 'slow', delayMs: 500 }));
  await starve(15_000);
  assert.ok(cluster.ids.every((each) => cluster.broker(each).figures().paceMs > 0));
  const before = { terms: terms(), sessions: seen.sessions };
  // Meanwhile, the time comes at which a new cluster gives the shard to its preferred leader.
  for (const stalled of [...cluster.ids, ...cluster.ids]) {
    cluster.pause(stalled);
    await cluster.advance(2_500);
    await starve(8_000);
  }
  assert.equal({ terms: terms(), sessions: seen.sessions }, before);
  for (const disk of slowDisks) disk.lift();
  await cluster.until('the agents send at will', () => paceMs() === 0, 60_000);
  await cluster.until('the preferred leader takes over', () => String(terms()) !== String(before.terms), 30_000);
});

test('agents that take turns stay with their broker while a write takes many seconds, and their hosts stay online', async () => {
  const { cluster, id, seen, starve } = await withAgents(20);
  const slowDisk = cluster.diskFaults(id).inject({ kind: 'slow', delayMs: 500 });
  await starve(8_000);
  const state = () => ({ sessions: seen.sessions, terms: cluster.broker(id).groups.map(({ status }) => status.term) });
  const before = state();
  slowDisk.lift();
  const slower = cluster.diskFaults(id).inject({ kind: 'slow', delayMs: 3_000 });
  await starve(30_000);
  assert.equal(state(), before);
  slower.lift();
  assert.ok((await listHosts(cluster)).every((host) => host.state === 'online'));
});

test('a slow disk alone slows no agent', async () => {
  const { cluster, id, agents } = await withAgents(20);
  cluster.diskFaults(id).inject({ kind: 'slow', delayMs: 900 });
  await cluster.advance(10_000);
  assert.not.match(cluster.warnings.join('\n'), /slows its agents/);
  assert.ok(agents.every(({ status }) => status.ackedRows > 5));
});

test('after a restart, all hosts are online at once, and their agents send what they have kept in turns', async () => {
  const { cluster, id, seen, queuedRows } = await withAgents(100);
  cluster.crash(id);
  await cluster.advance(5_000);
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  cluster.diskFaults(id).inject({ kind: 'slow', delayMs: 400 });
  await cluster.until('all agents have a session', () => cluster.broker(id).figures().sessions === 100, 2_500);
  assert.ok(cluster.broker(id).figures().sessionsWaiting > 0);
  assert.ok((await listHosts(cluster)).every(({ state }) => state === 'online'));
  const { sessions } = seen;
  await cluster.until('the agents have caught up', () => queuedRows() <= 100, 10_000);
  assert.is(seen.sessions, sessions);
});

test.run();
