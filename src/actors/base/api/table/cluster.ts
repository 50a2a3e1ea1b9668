// The routes for the brokers, their shards and their settings.
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const change = { at: 'forwarded', access: 'admin' } as const;
const params = { id: 'The id of the broker.' } as const;

export const cluster = {
  'GET /api/v1/cluster/status': {
    summary: 'Returns the brokers and shards as one broker knows them. Works without a quorum.',
    ...read,
    answer: 'ClusterStatus',
  },
  'GET /api/v1/cluster/nodes': { summary: 'Lists the brokers with their shards.', ...read, answer: 'NodeList' },
  'POST /api/v1/cluster/nodes': {
    summary: 'Makes a broker a member, so that it can be started. Repeating it is harmless.',
    ...change,
    body: 'NewNode',
    answer: 'ChangedNode',
    statuses: [202],
  },
  'GET /api/v1/cluster/nodes/{id}': { summary: 'Returns one broker.', ...read, params, answer: 'NodeStatus' },
  'DELETE /api/v1/cluster/nodes/{id}': {
    summary: 'Begins to remove a broker. When it has left, it is no longer in the status.',
    ...change,
    params,
    answer: 'ChangedNode',
    statuses: [202],
  },
  'GET /api/v1/cluster/links': {
    summary: "Lists a broker's connections to the others. A dashboard lists those of all brokers.",
    at: 'both',
    access: 'viewer',
    answer: 'LinkList',
    dashboardAnswer: 'AllLinks',
  },
  'GET /api/v1/cluster/map': {
    summary: 'Returns the states and counters of all brokers, and of this dashboard.',
    at: 'dashboard',
    access: 'viewer',
    answer: 'SystemMap',
  },
  'GET /api/v1/cluster/ring': { summary: 'Says which brokers should hold each shard.', ...read, answer: 'Ring' },
  'GET /api/v1/cluster/metrics': { summary: 'Returns the figures of one broker.', ...read, answer: 'BrokerFigures' },
  'GET /api/v1/cluster/health': { summary: 'Says whether one broker is ready.', ...read, answer: 'BrokerHealth' },
  'GET /api/v1/cluster/config': { summary: 'Returns the settings of the cluster.', ...read, answer: 'Config' },
  'PUT /api/v1/cluster/config': {
    summary: 'Replaces the settings. Fails with 409 if they have changed since `version`.',
    ...change,
    body: 'NewConfig',
    answer: 'Config',
  },
  'POST /api/v1/cluster/snapshot': {
    summary: 'Makes the leader of a group take a snapshot.',
    ...change,
    body: 'SnapshotRequest',
    answer: 'Snapshot',
  },
  'POST /api/v1/cluster/accept-loss': {
    summary:
      'Accepts the loss of the history files that a broker lacks. Answers still say that their rows are missing.',
    ...change,
    body: 'AcceptLossRequest',
    answer: 'AcceptedLoss',
  },
  'POST /api/v1/cluster/transfer': {
    summary: 'Makes a broker the leader of a group, and returns when it leads.',
    ...change,
    body: 'TransferRequest',
    answer: 'Transfer',
  },
} as const satisfies Entries;
