// The storage layer of a broker. It brings samples into the shards, and copies them from there to files and to Redis.
//
//   agents ───────────────────────▶ sessions ─┐                 ┌─▶ history: files
//   remote write, OTLP, imports ──▶ intakes ──┴─▶ shards ─▶ log ┴─▶ Redis
import { createShardReaders, type ShardReaders } from '../../cluster/shard/shard-readers.ts';
import { createBrokerSteps } from '../../query/follow/broker-steps.ts';
import { type BrokerHistory, createBrokerHistory } from '../../storage/history/broker-history.ts';
import { createHostHeartbeats } from '../../storage/ingest/host-heartbeats.ts';
import { createIngest, type Ingest, type IngestPorts } from '../../storage/ingest/ingest.ts';
import { createPacing } from '../../storage/ingest/pacing.ts';
import { createRefusalLog, type RefusalLog } from '../../storage/ingest/refusal-log.ts';
import { type BrokerIntakePorts, createBrokerIntake } from '../../storage/protocols/broker-intake.ts';
import { createImportIntake } from '../../storage/protocols/import-intake.ts';
import type { WriterPorts } from '../../storage/protocols/writers.ts';
import { type BrokerStorage, createBrokerStorage } from '../../storage/redis/broker-storage.ts';
import { later } from '../later.ts';
import type { BaseLayer } from './base.ts';
import type { ClusterLayer } from './cluster.ts';
import type { Upcalls } from './upcalls.ts';

interface Below {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
}

export type StorageLayer = ReturnType<typeof startStorage>;

export function startStorage(below: Below, above: Upcalls) {
  const { broker, stops } = below.base;
  const { clock, inspector } = broker;
  const { directory, peers, messages, heartbeats, seriesMemory } = below.cluster;
  // `steps` shows the way of one row to a user. It asks the Redis writer about the last step, but the sessions need it before that exists.
  const laterRedis = later<BrokerStorage>('the storage in Redis');

  const readers = createShardReaders(directory, clock);
  const steps = stops.add(createBrokerSteps({ directory, clock, inspector, storage: laterRedis }));
  const refusals = createRefusalLog(clock);
  const { ingest, pacing } = startSessions(below, steps, refusals, above);
  const history = stops.add(startHistory(below, readers));
  const { samples, imports } = startIntakes(below, ingest, history, refusals, above);
  const isHeld = () => above.alerts().upkeep.isHeld();
  const redis = createBrokerStorage({ ...broker, redis: broker.redis ?? null, directory, readers, isHeld });
  stops.add(laterRedis.set(redis));
  seriesMemory.intake = samples.known;

  const hostHeartbeats = createHostHeartbeats({
    directory,
    peers,
    clock,
    fromPeers: messages.open('hostHeartbeats'),
    toShards: heartbeats,
    takeHeartbeats: () => [...ingest.takeHeartbeats(), ...samples.takeHeartbeats()],
    warnOfDuplicates: (hosts) => ingest.warnOfDuplicates(hosts),
  });
  stops.add(hostHeartbeats);

  return { readers, steps, ingest, pacing, history, samples, imports, refusals, redis };
}

/** The sessions of agents, and the pacing that slows them when the brokers are busy. */
function startSessions(
  { base, cluster }: Below,
  steps: Required<IngestPorts>['steps'],
  refusals: RefusalLog,
  above: Upcalls,
) {
  const { id, clock, random, inspector, warn } = base.broker;
  const { directory, control, schemas, rowQueue } = cluster;
  const common = { directory, clock, inspector, warn };
  const pacing = createPacing({
    ...common,
    self: id,
    isStrained: () => above.status().overload.isStrained(),
    random: random.fork('pacing'),
  });
  base.stops.add(pacing);
  const ingest = createIngest({
    ...common,
    schemas,
    queue: rowQueue,
    pacing,
    steps,
    refused: refusals.note,
    config: () => control.config,
    recentWaitMs: () => above.status().overload.recentWaitMs(),
    keepsDirectories: () => control.features.has('release-0.8'),
    hasNoChecks: (host, agent) => above.alerts().checks.votes.hearIdle(host, agent),
    random: random.fork('ingest'),
  });
  base.stops.add(ingest);
  return { ingest, pacing };
}

/** Null if the broker keeps no files. */
function startHistory({ base, cluster }: Below, readers: ShardReaders): BrokerHistory | null {
  const { id, clock, random, inspector, warn, history: store } = base.broker;
  if (store === undefined) return null;
  return createBrokerHistory({
    directory: cluster.directory,
    clock,
    inspector,
    warn,
    readers,
    store,
    isPlanned: (shard) => cluster.layouts.current.replicas[shard]?.includes(id) === true,
    random: random.fork('history'),
  });
}

/** The intakes for samples that do not come in rows: `samples` takes live ones, and `imports` takes old ones. */
function startIntakes(
  { base, cluster }: Below,
  router: Pick<Ingest, 'submit' | 'hostAt'>,
  room: BrokerIntakePorts['room'],
  refusals: RefusalLog,
  above: Upcalls,
) {
  const { broker, stops } = base;
  const { directory, control, schemas, rowQueue } = cluster;
  const common: BrokerIntakePorts = {
    router,
    queue: rowQueue,
    config: () => control.config,
    clock: broker.clock,
    heapBytes: broker.heapBytes,
    room,
    refused: refusals.note,
    address: broker.grpcAddress,
    shardOf: (host) => directory.shardOf(host),
    intern: schemas.intern,
    random: broker.random.fork('protocols'),
    holdsHostLabels: () => !control.features.has('release-0.8'),
  };
  const writers: WriterPorts = { hostAt: router.hostAt, place: (...asked) => above.alerts().names.place(...asked) };
  const namesSenders = () => control.features.has('release-0.8');
  return {
    samples: stops.add(createBrokerIntake({ ...common, writers, definitions: schemas.definitions, namesSenders })),
    imports: stops.add(createImportIntake({ ...common, history: broker.history })),
  };
}
