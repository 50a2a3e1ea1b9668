// Agents, subscribers and queries for tests with a cluster in memory.
import * as assert from 'uvu/assert';
import { type Agent, type AgentPorts, createAgent } from '../../src/actors/agent/agent.ts';
import { openSchemaTable } from '../../src/actors/agent/schema-table.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { HostRows, SampleRecord, SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { AgentId, BrokerId, HostId } from '../../src/core/base/ids.ts';
import { limits, type SnapshotLimits } from '../../src/core/base/limits.ts';
import { shardOf } from '../../src/core/data/cluster/placement.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { World } from '../../scenarios/engine/world/world.ts';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';

const SERIES: readonly SeriesDefinition[] = [
  { metric: 'test.counter', labels: {}, unit: '1', kind: 'counter' },
  { metric: 'test.gauge', labels: { part: 'a' }, unit: '1', kind: 'gauge' },
];

/** An agent with a simulated host. */
export function startAgent(
  cluster: World,
  host: string,
  seed: number,
  intervalMs = 1_000,
  more: Partial<AgentPorts> = {},
) {
  const { clock } = cluster;
  const sampling = { works: true };
  const warnings: string[] = [];
  const agent = createAgent({
    hostId: host as HostId,
    agentId: `agent-${host}-${seed}` as AgentId,
    labels: { zone: 'z1' },
    version: 'test',
    intervalMs,
    brokers: cluster.addresses,
    clients: cluster.client,
    clock,
    random: createRandom(`${seed}/${host}`),
    inspector: createInspector({ clock }),
    collector: {
      collect(timestamp) {
        if (!sampling.works) throw new Error('/proc is hidden');
        return { timestamp, series: SERIES, values: Float64Array.of(timestamp / 1000, Math.sin(timestamp)) };
      },
    },
    queue: openQueue({
      disk: createMemoryDisk(clock),
      directory: '/queue',
      clock,
      crc32c,
      warn: () => {},
      limits: limits.agent,
    }),
    schemas: openSchemaTable(createMemoryDisk(clock), '/agent', () => {}),
    say: () => {},
    warn: (message) => warnings.push(message),
    ...more,
  });
  return { agent, sampling, warnings };
}

/** A subscriber. If its stream breaks, it continues from its last cursor at another broker. */
export function startSubscriber(cluster: World, delivery: vedette.v1.Delivery, backfillMs = 0) {
  const rows: string[] = [];
  const events: string[] = [];
  const gaps: string[] = [];
  let cursor = '';
  let turn = 0;
  const open = () => {
    const names = new Map<number, string>();
    const source = cluster
      .client(cluster.addresses[turn++ % cluster.addresses.length] ?? '')
      .subscribe({ delivery, cursor, backfillMs, hostIds: ['*'], metrics: ['test.counter'], events: true });
    source.inbox.subscribe({
      next(response) {
        for (const { schemaId, hostId } of response.schemas) names.set(schemaId ?? 0, hostId ?? '');
        for (const frame of response.frames) {
          const view = new DataView(Uint8Array.from(frame.packed ?? []).buffer);
          frame.timestampsMs?.forEach((time, at) => {
            assert.is(view.getFloat64(at * 8, true), time / 1000, 'a row holds what was recorded');
            rows.push(`${frame.hostId || names.get(frame.schemaId ?? 0)}@${time}`);
          });
        }
        for (const { message } of response.events) events.push(message ?? '');
        if (response.gap) gaps.push(response.gap.reason ?? '');
        if (response.cursor !== '') cursor = response.cursor;
      },
      error: () => cluster.clock.after(20, open),
      complete: () => cluster.clock.after(20, open),
    });
  };
  open();
  return { rows, gaps, events };
}

export const allReady = (cluster: World) => () =>
  cluster.ids.every((id) => cluster.isRunning(id) && cluster.broker(id).health().ready);

export async function started(
  seed: number,
  brokers = 3,
  shards = 4,
  snapshots?: Partial<SnapshotLimits>,
): Promise<World> {
  const cluster = createWorld({
    brokers,
    shards,
    replicas: 3,
    seed,
    ...(snapshots === undefined ? {} : { snapshots }),
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

/** Stops the agents when all their rows are acknowledged. Returns the number of rows of each agent. */
export async function stopSettled(cluster: World, agents: readonly Agent[]): Promise<number[]> {
  const counts: number[] = [];
  for (const agent of agents) {
    await cluster.until('everything is acknowledged', () => agent.status.ackedRows === agent.status.sampledRows);
    counts.push(agent.status.sampledRows);
    agent.stop();
  }
  await cluster.advance(500);
  return counts;
}

/** Returns the timestamps of a host's rows. @param broker the id of a broker, or the index of a founder. */
export async function readRows(
  cluster: World,
  host: string,
  broker: number | BrokerId,
  metric = 'test.counter',
): Promise<number[]> {
  const client = cluster.client(addressOf(cluster, broker));
  const request = { hostId: host, startTime: { seconds: 0 }, metrics: [metric] };
  const found = await answerOf(cluster, `rows of ${host}`, client.getMetrics(request));
  assert.ok(found.complete);
  return found.frame?.timestampsMs ?? [];
}

/** @param hostIds names or globs. Empty for all. */
export async function listHosts(
  cluster: World,
  broker: number | BrokerId = 0,
  hostIds: string[] = [],
): Promise<vedette.v1.IHost[]> {
  const answer = await answerOf(
    cluster,
    'the hosts',
    cluster.client(addressOf(cluster, broker)).listHosts({ hostIds }),
  );
  assert.ok(answer.complete, answer.incompleteReason);
  return answer.hosts;
}

/** Commits rows at the leaders of their shards. During an election it waits for the next leader. */
export async function commit(cluster: World, ...rows: readonly (HostRows | SampleRecord)[]): Promise<void> {
  const waiting = new Set(rows);
  function propose(hostRows: HostRows | SampleRecord): void {
    if (!waiting.has(hostRows)) return;
    // The broker may die before it answers.
    const retry = cluster.clock.after(1_000, () => propose(hostRows));
    for (const id of cluster.ids) {
      if (!cluster.isRunning(id)) continue;
      const { shards, view } = cluster.broker(id);
      const shard = shards.get(shardOf(hostRows.host, view.status().shards.length));
      if (shard?.raft.status.serving !== true) continue;
      const records = 'packed' in hostRows ? { rows: [hostRows] } : { rows: [], samples: [hostRows] };
      const proposal = { ...records, hosts: [{ host: hostRows.host, labels: {} }] };
      cluster.clockOf(id).enter(() =>
        shard.propose(proposal, ({ outcome }) => {
          retry.cancel();
          if (outcome === 'done') waiting.delete(hostRows);
          else cluster.clock.after(20, () => propose(hostRows));
        }),
      );
      return;
    }
    retry.cancel();
    cluster.clock.after(20, () => propose(hostRows));
  }
  rows.forEach(propose);
  await cluster.until('the rows are committed', () => waiting.size === 0);
}

const addressOf = ({ addresses }: World, broker: number | BrokerId): string =>
  (typeof broker === 'number' ? addresses[broker % addresses.length] : `mem-${broker}:1`) ?? '';

/** Advances the virtual time until the promise has settled. */
export async function answerOf<T>(cluster: World, what: string, promise: Promise<T>): Promise<T> {
  let settled = false;
  const settle = () => {
    settled = true;
  };
  promise.then(settle, settle);
  await cluster.until(what, () => settled);
  return promise;
}
