// The bodies and answers of cluster.ts.
import { z } from 'zod';
import { count, text, texts, time, version } from './common-schemas.ts';
import { machineSchemas } from './machines-schemas.ts';

const BrokerStatus = z.object({
  id: text,
  state: text.describe('The state of the link to the broker.'),
  grpc: text,
  http: text,
  role: text.describe('The role in the control group: leader, follower, learner, storageUncertain, none …'),
  zone: text,
  membership: z
    .enum(['joining', 'member', 'away', 'leaving'])
    .describe(
      '`joining`: it has not announced itself yet. `away`: it was unreachable for so long that its shards are placed elsewhere.',
    ),
  storageUncertain: texts.describe(
    'The groups in which the broker may have lost acknowledged data, and does not vote until it is repaired.',
  ),
});

const NodeStatus = BrokerStatus.extend({
  leads: z.array(count).describe('The shards that it leads.'),
  replicas: z.array(count).describe('The shards that it has replicas of.'),
});

const StorageStatus = z.object({
  kind: text.describe('`embedded`, or `redis` if rows are also written there.'),
  state: z.enum(['ready', 'degraded']),
  reason: text.describe('The reason why the storage is degraded; empty if it is not.'),
  url: text.exactOptional().describe('The URL of the Redis that it writes to, without user and password.'),
});

const ShardMove = z.object({
  to: texts.describe('The brokers that will get a replica.'),
  from: texts.describe('The brokers whose replica will be removed.'),
  fetching: texts.describe('The brokers in `to` that are fetching the data.'),
});

const ShardStatus = z.object({
  id: count,
  leader: text.nullable(),
  replicas: texts,
  state: z.enum(['active', 'leaderless']),
  samplesPerSecond: z.number().describe('Averaged over the last few seconds.'),
  moving: ShardMove.exactOptional().describe('Set while replicas of the shard have to move.'),
});

const Retention = z.object({
  samplesMs: z.number(),
  minutesMs: z.number(),
  bytesMax: z.number().describe('The disk space for both; 0 if there is no limit.'),
  diskPercent: z.number().exactOptional().describe('The share of the disk from which `bytesMax` follows, if any.'),
  bytesUsed: z.number().exactOptional().describe('The size of the files. Missing if there are none.'),
  removedBeforeMs: time.exactOptional().describe('Samples before this time have been removed. Missing if none have.'),
});

const MissingHistory = z.object({
  broker: text,
  missingFiles: count.describe('History files that are damaged or lost.'),
  acceptedFiles: count.describe('Further such files, whose loss an admin has accepted.'),
  copyingShards: count.describe('Shards whose files have not all been copied from other brokers yet.'),
  fromMs: time.describe('The first row in the missing files, or else in the accepted ones; 0 if there are none.'),
  toMs: time.describe('Their last row.'),
});

const ClusterStatus = z.object({
  clusterId: text.nullable(),
  term: count.describe('The term of the control group.'),
  leader: text.nullable().describe('The leader of the control group.'),
  brokers: z.array(BrokerStatus),
  shards: z.array(ShardStatus),
  overloaded: z
    .array(text)
    .exactOptional()
    .describe('The brokers whose work keeps waiting for the processor. Missing if there are none.'),
  isHeld: z
    .boolean()
    .exactOptional()
    .describe('True while a restored cluster may be a trial, and writes to no other system.'),
  doubtedClocks: z
    .array(text)
    .exactOptional()
    .describe('The brokers that warn that their clock may be wrong. Missing if there are none.'),
  storage: StorageStatus.describe('The storage of the broker that responds.'),
  events: z
    .array(z.object({ atMs: time, subject: text, state: text, message: text }))
    .describe('Recent events of the brokers, oldest first.'),
  fullDisks: z.array(text).exactOptional().describe('The brokers whose disk is full. Missing if there are none.'),
  missingHistory: z
    .array(MissingHistory)
    .exactOptional()
    .describe('The brokers that lack history. Missing if there are none.'),
  ringVersion: count.describe('The version of the layout: which broker has which shards.'),
  formats: z
    .object({
      enabled: z.array(text).describe('The cluster uses these.'),
      pending: z.array(text).describe('The responding broker can read these, but the cluster does not use them yet.'),
      obstacles: z.array(text).describe('The reasons why it does not.'),
    })
    .exactOptional()
    .describe('The formats that older versions cannot read.'),
  retention: Retention.exactOptional().describe(
    'Says how long the responding broker keeps samples and one-minute rollups. Missing if it has no limit, or no history.',
  ),
  certificateExpiresMs: time
    .exactOptional()
    .describe('The time at which the certificate of the responding broker expires. Missing if it has none.'),
});

const LinkStatus = z.object({
  from: text,
  to: text,
  state: text,
  since: time,
  latencyMs: z.number().nullable().describe('The round-trip time; null if unknown.'),
});
const LinkList = z.object({ links: z.array(LinkStatus) });

const BrokerFigures = z.object({
  sessions: count,
  paceMs: count.describe(
    'The mean time between two batches of an agent while the broker slows its agents; 0 otherwise.',
  ),
  patienceMs: count
    .exactOptional()
    .describe(
      'The time for which a leader may be silent, while this broker has lately lacked processor time; 0 otherwise.',
    ),
  sessionsWaiting: count.describe('Agents that wait for their turn to send.'),
  subscriptions: count,
  ackedRows: count,
  rowsApplied: count,
  samplesApplied: count,
  duplicates: count,
  conflicts: count,
  hosts: count,
  windowBytes: z.number(),
  refusedSamples: count.describe('Samples that this broker refused because of a limit on series.'),
  repeatedDeltas: count.exactOptional().describe('Deltas of OTLP that this broker skipped as repeats.'),
  series: z
    .object({ active: count, activeMax: count, inMemory: count, bytes: z.number() })
    .describe('The series of other programs on this broker.'),
  compute: z.object({
    threads: count,
    running: count,
    done: count,
    failed: count,
    refused: count,
    seconds: z.number(),
    isNative: z.boolean().exactOptional().describe('True if C++ computes, and false if TypeScript does.'),
  }),
  sharedResults: z.object({ hits: count, misses: count }),
  stepCache: z
    .object({ bytes: z.number(), hits: count, misses: count })
    .describe('The kept steps of range queries: their size, and the steps that were reused or read.'),
  read: z
    .object({ fileSamples: z.number(), memorySamples: z.number() })
    .describe('The samples that PromQL has read from the history and from memory.'),
  logPendingBytes: z.number(),
  groups: count,
  groupsLed: count,
  peersUp: count,
  peersLost: count,
  history: z.object({
    isFailing: z.boolean(),
    waitingParts: count,
    damagedFiles: count,
    acceptedFiles: count,
    copyingShards: count,
    daysUntilFull: z.number(),
    isRemovingEarly: z.boolean(),
  }),
  queriesFailed: count,
  raftDropped: count,
  redis: z
    .object({ rowsWritten: count, lagMs: z.number().nullable() })
    .exactOptional()
    .describe('Missing without Redis. The lag is null while it is not known.'),
});

const Health = z.object({
  ready: z.boolean(),
  reasons: texts.describe('The reasons why the process is not ready; empty if it is.'),
});

const BrokerHealth = Health.extend({ storage: StorageStatus.describe('Its state does not affect `ready`.') });

const BrokerReport = z.object({
  atMs: time,
  state: text.describe('The state of its member of the control group.'),
  term: count,
  figures: BrokerFigures,
  health: BrokerHealth,
  redisLostAtMs: time.nullable().describe('Null if it is connected to Redis, or uses none.'),
  memory: text.exactOptional().describe('`ample`, `tight` or `short`.'),
});

const MapBroker = z.object({
  id: text,
  answeredAtMs: time.nullable().describe('The last time at which it is known to have answered.'),
  transitions: z.array(machineSchemas.Transition).describe('The latest ones in the control group, oldest first.'),
  report: BrokerReport.nullable().describe('Null if it does not answer.'),
});

const SystemMap = z.object({
  atMs: time,
  brokers: z.array(MapBroker),
  dashboard: z.object({
    browsers: count,
    subscriptions: count,
    streams: count,
    liveQueries: count,
    received: count.describe('The answers and the messages of streams from brokers.'),
    pushed: count.describe('The messages sent to subscribers.'),
  }),
});

const name = text.min(1);
const group = name.describe('`control`, or `shard-N`.');

export const clusterSchemas = {
  BrokerStatus,
  NodeStatus,
  StorageStatus,
  ShardMove,
  ShardStatus,
  Retention,
  ClusterStatus,
  NodeList: z.object({ nodes: z.array(NodeStatus) }),
  NewNode: z.object({ id: name, grpc: name, http: text.exactOptional(), zone: text.exactOptional() }),
  ChangedNode: z
    .union([NodeStatus, z.object({ id: text })])
    .describe('Has only the id if the responding broker does not list that broker.'),
  LinkStatus,
  LinkList,
  AllLinks: LinkList.extend({ complete: z.boolean().describe('False if a broker did not answer.') }),
  Ring: z.object({ version: count, shards: z.array(z.object({ id: count, replicas: texts })) }),
  BrokerFigures,
  Health,
  BrokerHealth,
  BrokerReport,
  MapBroker,
  SystemMap,
  Config: z.object({ version, config: z.record(text, z.number()).describe('The values of all keys.') }),
  NewConfig: z.object({
    version,
    // `checkConfig` checks the keys and values, as it does for gRPC.
    config: z.record(text, z.unknown().meta({ type: 'number' })).describe('Missing keys get their defaults.'),
  }),
  SnapshotRequest: z.object({ group }),
  Snapshot: z.object({ group: text, index: count.describe('The last entry in the snapshot.') }),
  AcceptLossRequest: z.object({ broker: name }),
  AcceptedLoss: z.object({ broker: text, files: count.describe('The files whose loss this request has accepted.') }),
  TransferRequest: z.object({ group, to: name }),
  Transfer: z.object({ group: text, leader: text }),
};
