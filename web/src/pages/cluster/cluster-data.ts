// Reads the state of the cluster: `GET /api/v1/cluster/status` and `nodes` in docs/protocol.md, and the connections between brokers.
import { batch, createSignal } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { type Json, isTransient, messageOf, request } from '../../parts/api.ts';
import type { Host } from '../../store/host.ts';
import { poll } from '../../parts/poll.ts';
import { fetchHosts } from '../../store/long-lists.ts';

export type Broker = Json<'NodeStatus'>;
export type Shard = Json<'ShardStatus'>;
type Status = Json<'ClusterStatus'>;

/** One side's view of the connection between two brokers. */
export type Link = Json<'LinkStatus'>;

export interface ClusterData {
  readonly brokers: readonly Broker[];
  readonly links: readonly Link[];
  readonly hosts: readonly Host[];
  readonly status: Status | null;
}

const EVERY_MS = 1_000;

/** Polls the state of the cluster. If a request fails, the last known state remains. */
export function createClusterData() {
  const [data, setData] = createStore<{ -readonly [Key in keyof ClusterData]: ClusterData[Key] }>({
    brokers: [],
    links: [],
    hosts: [],
    status: null,
  });
  const [problem, setProblem] = createSignal<string | null>(null);

  async function load(): Promise<void> {
    try {
      const [status, { nodes }, { links }, { hosts }] = await Promise.all([
        request('GET /api/v1/cluster/status'),
        request('GET /api/v1/cluster/nodes'),
        request('GET /api/v1/cluster/links'),
        fetchHosts(),
      ]);
      batch(() => {
        setData('status', reconcile(status));
        setData('brokers', reconcile(nodes, { key: 'id' }));
        setData('links', links);
        setData('hosts', hosts);
        setProblem(null);
      });
    } catch (error) {
      if (!isTransient(error)) setProblem(messageOf(error));
    }
  }

  poll(() => EVERY_MS, load);
  return { data: data as ClusterData, problem };
}
