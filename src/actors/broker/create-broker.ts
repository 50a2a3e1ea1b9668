// Assembles a broker from its parts. It does no I/O itself: the same code runs in production and in the simulator.
//
//   agents ─▶ ingest ─▶ shards on this broker, or rpc to another     peers ◀─▶ one link each: Raft of all groups, requests, heartbeats
//   clients ─▶ queries, subscriptions ─▶ shards, or other brokers    control group: the cluster's id and its members
import { BehaviorSubject, merge, ReplaySubject } from 'rxjs';
import {
  type BrokerId,
  type ClusterId,
  type GroupId,
  type Millis,
  groupNumber,
  type LogIndex,
  type ShardId,
  shardGroup,
} from '../../core/base/ids.ts';
import { checkLimits } from '../../core/base/limits.ts';
import type { TokenHosts } from '../../core/data/cluster/spare-room.ts';
import { Channel, consume, routeBy } from '../../streams/channel.ts';
import { assemble, type Stops } from '../../streams/stops.ts';
import { figuresOf } from './broker-figures.ts';
import type { Broker, BrokerHealth, BrokerPorts } from './broker.ts';
import { createStatusLog } from './status-log.ts';
import { createBrokerService } from './broker-service.ts';
import { createBrokerMemory } from './broker-memory.ts';
import { historyReport } from './history-reports.ts';
import { createOverloadWatch, type OverloadWatch } from './overload-watch.ts';
import { createHealth, createReadiness, watchHealth } from './broker-health.ts';
import { createBrokerSnapshots } from '../cluster/raft/snapshots/broker-snapshots.ts';
import { createClusterDirectory } from './create-directory.ts';
import { createClusterView } from '../cluster/control/cluster-view.ts';
import { createControlGroup } from '../cluster/control/control-group.ts';
import { createFeatureSwitch } from '../cluster/control/feature-switch.ts';
import { checkFounding } from '../cluster/control/founding-settings.ts';
import { filedCountersOf } from './filed-counters.ts';
import { handOver } from './handover.ts';
import { measureQueries } from './measured-service.ts';
import { createHostHeartbeats } from '../storage/ingest/host-heartbeats.ts';
import { createLayouts } from '../cluster/shard/placement/layout.ts';
import { openPeerInbox } from './peer-inbox.ts';
import { createBrokerLinks } from '../cluster/peers/broker-links.ts';
import { connectPeers } from './broker-peers.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import { splitPeerMessages } from '../cluster/peers/peer-messages.ts';
import { createRaftGroups } from '../cluster/peers/raft-groups.ts';
import { isLinked } from '../cluster/peers/relay.ts';
import { createRequestHandler } from './request-handler.ts';
import { createRpc } from '../cluster/peers/rpc.ts';
import { createShardReplicas } from '../cluster/shard/placement/shard-replicas.ts';
import { createShardLeaders } from '../cluster/shard/placement/shard-leaders.ts';
import { createLostDisks } from '../cluster/control/lost-disks.ts';
import { createAdminService } from '../cluster/control/create-admin-service.ts';
import { createSessionSpread } from '../storage/ingest/session-spread.ts';
import { createRowQueue } from '../storage/ingest/row-queue.ts';
import { createShard } from '../cluster/shard/create-shard.ts';
import type { ShardHeartbeats } from '../cluster/shard/hosts/host-states.ts';
import { createSeriesRoom } from './series-room.ts';
import { createSchemaCache } from '../cluster/shard/schemas.ts';
import { Tick } from '../cluster/shard/tick.ts';
import { createClusterEvents } from '../cluster/control/cluster-events.ts';
import { createLifecycle } from './lifecycle.ts';
import { startClusterUpkeep } from './cluster-upkeep.ts';
import { createControlClients } from './control-clients.ts';
import { createCheckedClock } from './checked-clock.ts';

const newestStamp = (...logs: { readonly stampMs: number }[]) => Math.max(...logs.map(({ stampMs }) => stampMs));

/** @throws VedetteError INVALID_ARGUMENT for invalid settings. */
export function createBroker(ports: BrokerPorts): Broker {
  checkLimits();
  return assemble((stops) => assembleBroker(ports, stops));
}

/** With other brokers, the history may be ahead of the log because its files were copied, and a leader fills the log. */
const storedIfAlone = ({ identity, history }: BrokerPorts, shard: ShardId): LogIndex =>
  Object.keys(identity.identity.memberList.members).length === 1 ? (history?.storedThrough(shard) ?? 0) : 0;

/** Each part that has something to stop is added to `stops` where it is created. They stop in the reverse order. */
function assembleBroker(given: BrokerPorts, stops: Stops): Broker {
  const clock = stops.add(createCheckedClock(given));
  const ports = { ...given, clock };
  const { id, grpcAddress, httpAddress, random, inspector, log, identity, say, warn } = ports;
  const { founding } = identity.identity;
  const founders = checkFounding(founding);
  const hasLeft = new ReplaySubject<void>(1);
  const cluster = new BehaviorSubject<ClusterId | null>(identity.identity.cluster || null);
  const lifecycle = createLifecycle({ id, clusterId: () => cluster.value, clock, inspector });
  const { fail, state } = lifecycle;
  const formats = { isHeld: ports.holdsFormats === true, readable: ports.readsFormats };
  const features = createFeatureSwitch({ self: id, identity, ...formats, peers: (): Peers => peers, say, fail });
  const { peers, oldCopies } = connectPeers(ports, stops, {
    features,
    member: (group): RaftGroup | undefined => raft.groups.get(group),
    refused: (error, isRemoved): void => (isRemoved ? upkeep.removed(error.message) : fail(error)),
  });
  const messages = stops.add(splitPeerMessages(peers.messages, warn));

  const snapshots = createBrokerSnapshots({
    ...ports.snapshots,
    self: id,
    clock,
    cluster: () => identity.identity.cluster,
    addressOf: (broker) => identity.identity.memberList.members[broker],
    hasGroup: (group) => raft.groups.has(group),
    warn,
  });
  stops.add(snapshots);
  const raft = createRaftGroups({
    self: id,
    clock,
    random,
    log,
    inspector,
    batches: messages.open('raft'),
    heartbeats: messages.open('brokerHeartbeat'),
    pulses: ports.peers.pulses,
    send: (to, envelope) => peers.sendRaft(to, envelope),
    sendHeartbeat: (to, heartbeat) => peers.send(to, heartbeat),
    peerCount: () => peers.views.length,
    patienceMs: () => parts.pacing.patienceMs(),
    oldCopies,
    options: ports.raft,
    snapshots,
    warn,
    failed: fail,
  });
  stops.add(raft);
  const control = createControlGroup({
    // A joining broker waits for the leader to add it to the group.
    raft: (machine) => raft.create('control', founders.includes(id) ? founders : [], machine),
    founding,
    features,
    clock,
    newClusterId: ports.newClusterId,
  });
  stops.add(control);
  const schemas = createSchemaCache();
  const memoryBytes = () => control.config['memory.windowBytes'] || ports.memoryBytes;
  const { budget, seriesMemory, guard } = createBrokerMemory(ports, stops, {
    memoryBytes,
    schemas,
    unstoredFromMs: (): Millis | null => history?.unstoredFromMs(replicas.keys()) ?? null,
  });
  const tokenHosts: TokenHosts = () => clients.tokenHosts();
  const seriesLimits = createSeriesRoom({ control, memoryBytes, shards: () => replicas.values(), tokenHosts, clock });
  const layouts = createLayouts(id, founding, control.state);
  const heartbeats = new Channel<ShardHeartbeats>();
  const heartbeatsByShard = stops.add(routeBy(heartbeats, ({ shard }) => shard));
  const tick = new Tick(clock, 'propose');
  const shards = createShardReplicas({
    self: id,
    clock,
    layouts,
    log,
    snapshots,
    knowsMembers: () => control.state.cluster !== null || identity.identity.cluster === '',
    create: (shard, founders) =>
      createShard({
        id: shard,
        self: id,
        raft: (machine) => raft.create(shardGroup(shard), founders, machine),
        log,
        clock,
        inspector,
        budget,
        seriesMemory,
        seriesLimits,
        filedHosts: async () => (history === null ? [] : history.allHosts(shard)),
        filedCounters: filedCountersOf(clock, () => ({ reader: parts.reader, shard: replicas.get(shard) })),
        schemas,
        tick,
        keepsLog: ports.history !== undefined,
        storedThrough: () => storedIfAlone(ports, shard),
        heartbeats: heartbeatsByShard.open(shard),
        heartbeatMs: () => control.config['agents.heartbeatMs'],
        lostTime: () => overload.lostTime(),
      }),
    remove: (group) => raft.remove(group),
    claimOf: (shard) => leads.claimOf(shard),
  });
  stops.add(shards);
  const { replicas, serving, changes: shardChanges } = shards;
  const leads = stops.add(createShardLeaders({ self: id, shards: replicas, layouts, shardChanges, peers, clock }));
  const directory = createClusterDirectory({
    self: id,
    grpcAddress,
    httpAddress,
    layouts,
    shardChanges,
    leads,
    peers,
    clients: ports.clients,
    shardCount: founding.shards,
    clusterId: () => cluster.value,
    announced: control.state.brokers,
    shards: serving,
    ask: (...request) => rpc.ask(...request),
    isDiskFull: raft.isDiskFull,
    roundTripMs: raft.roundTripMs,
  });
  stops.add(directory);
  const leaderOf = (group: GroupId) =>
    group === 'control' ? control.raft.status.leader : directory.leaderOf(groupNumber(group) - 1);
  const rowQueue = stops.add(createRowQueue(clock));
  const rpc = createRpc({
    self: id,
    peers,
    clock,
    leaderOf,
    roundTripMs: raft.roundTripMs,
    fitness: raft.fitness,
    handle: createRequestHandler({
      self: id,
      control,
      groups: raft.groups,
      shards: serving,
      schemas,
      queue: rowQueue,
      acceptLoss: async () => history?.acceptLoss() ?? 0,
    }),
  });
  stops.add(rpc);
  const clusterEvents = createClusterEvents(control);
  const parts = createBrokerService({
    broker: ports,
    stops,
    directory,
    clusterEvents,
    schemas,
    queue: rowQueue,
    recentWaitMs: () => overload.recentWaitMs(),
    isStrained: () => overload.isStrained(),
    budget,
    guard,
    refusal: lifecycle.refusal,
    config: () => control.config,
    isPlanned: (shard) => layouts.current.replicas[shard]?.includes(id) === true,
    control,
    controlClients: () => clients,
    alerts: () => control.state.alerts,
  });
  const { ingest, history, storage } = parts;
  seriesMemory.intake = parts.samples.known;
  const hostHeartbeats = createHostHeartbeats({
    directory,
    peers,
    clock,
    fromPeers: messages.open('hostHeartbeats'),
    toShards: heartbeats,
    takeHeartbeats: () => [...ingest.takeHeartbeats(), ...parts.samples.takeHeartbeats()],
    warnOfDuplicates: (hosts) => ingest.warnOfDuplicates(hosts),
  });
  stops.add(hostHeartbeats);
  const overload: OverloadWatch = createOverloadWatch({
    self: id,
    peers,
    queue: rowQueue,
    sessions: () => ingest.trouble,
    slowingForMs: parts.pacing.slowingForMs,
    isAnnouncing: () => clients.alerts.isAnnouncingOverload(),
    ownClock: () => ({ doubtsClock: clock.hasWarned(), countedMs: clock.countedMs() }),
    history: () => historyReport(history),
    storageProblem: () => storage.status().reason,
    heartbeatMs: () => control.config['agents.heartbeatMs'],
    clock,
    inspector,
    warn,
  });
  stops.add(overload);
  const statusLog = stops.add(createStatusLog({ self: id, events: clusterEvents, clock, say, warn }));
  const isFounded = () =>
    cluster.value !== null || peers.views.some((view) => view.cluster !== null && view.cluster !== '');
  const lostDisks = createLostDisks({
    self: id,
    groups: raft.groups,
    claimOf: (shard) => leads.claimOf(shard),
    changes: merge(control.raft.statusChanges, shardChanges),
    peers,
    isFounded,
    clock,
    warn,
  });
  stops.add(lostDisks);
  const links = stops.add(createBrokerLinks({ self: id, peers, ask: rpc.ask, clock }));
  const view = createClusterView({
    self: id,
    control,
    features,
    directory,
    layouts,
    claimOf: (shard) => leads.claimOf(shard),
    storage: storage.status,
    isDiskFull: raft.isDiskFull,
    events: clusterEvents.all,
    history: ports.history ?? null,
    certificateExpiresMs: ports.certificateExpiresMs ?? (() => null),
    lostDisks,
    links: links.status,
    overloaded: () => overload.trouble().overloaded,
    doubtedClocks: () => overload.trouble().doubtedClocks,
    historyStatus: overload.historyStatus,
  });
  const admin = createAdminService({
    control,
    leaderOf,
    shardOf: (host) => directory.shardOf(host),
    view,
    isDiskFull: raft.isDiskFull,
    ask: rpc.ask,
    clock,
    roundTripMs: raft.roundTripMs,
    random: random.fork('admin'),
  });
  stops.add(admin);
  const clients = createControlClients({
    broker: ports,
    stops,
    control,
    admin,
    parts,
    directory,
    peers,
    refusal: lifecycle.refusal,
    trouble: () => overload.trouble(),
    leaderlessShards: () => layouts.current.replicas.filter((_, shard) => directory.leaderOf(shard) === null).length,
  });
  const measured = measureQueries(parts.service, clock);
  const upkeep = startClusterUpkeep({
    broker: ports,
    stops,
    control,
    peers,
    raft,
    shards,
    leads,
    layouts,
    directory,
    history,
    cluster,
    fail,
    left: () => hasLeft.next(),
    storageProblems: () => overload.storageProblems(),
    isLagging: () => overload.trouble().isLagging,
  });
  stops.add(consume(merge(control.changes, leads.changes), () => shards.update()));
  const spread = stops.add(createSessionSpread({ peers, ingest, isOpen: () => state() === 'serving', clock }));
  stops.add(openPeerInbox({ peers, messages, raft, control, ingest, leads, lostDisks, spread, rpc }));

  const checkGroups = createHealth({
    state,
    cluster: () => cluster.value,
    control: control.raft,
    isLinked: (broker) => broker === id || isLinked(peers.views, broker),
    shards: shards.voting,
    log,
  });

  function health(): BrokerHealth {
    const reasons = [...checkGroups().reasons, ...lostDisks.reasons()];
    return { ready: reasons.length === 0, reasons, storage: storage.status() };
  }

  function handOverGroups(done: () => void): void {
    const transfers = { wanted: replicasIn(layouts), isLinked: (peer: BrokerId) => isLinked(peers.views, peer), clock };
    control.work.finish(() => handOver({ ...transfers, groups: raft.groups.values() }, done));
  }

  const healthTimer = watchHealth({ peers, clock }, merge(control.raft.statusChanges, shardChanges), () => {
    const { ready: isReady, reasons } = health();
    lifecycle.noteHealth(isReady);
    // A joining broker is ready with a part of the log. The entry that has added it is recent.
    if (isReady && control.state.brokers.has(id))
      clock.beginWith(overload.countedMs() || newestStamp(control.state, ...serving.values()));
    // Until the cluster is founded, founding.ts logs which brokers are missing.
    if (cluster.value !== null && !state().startsWith('stop')) statusLog.noteHealth(reasons);
    return isReady;
  });
  stops.add(healthTimer);
  lifecycle.begin({ halt: stops.stop, handOver: handOverGroups, closeLog: (done) => log.close(done) });

  return {
    agents: () => ingest.agents(),
    stepsOf: parts.steps.stepsOf,
    service: measured.service,
    durations: { writes: ingest.durations, queries: measured.queries.durations },
    view,
    admin,
    ...clients.members,
    health,
    readiness: createReadiness(health, { control: control.raft, shards: shards.voting }),
    storage: storage.figures,
    remoteWrite: () => clients.remoteWrite?.figures() ?? null,
    figures: () =>
      figuresOf({
        ...parts,
        shards,
        budget,
        seriesMemory,
        seriesLimits,
        compute: ports.compute,
        log,
        raft,
        peers,
        state: control.state,
        queries: measured.queries,
      }),
    get groups() {
      return [...raft.groups.values()];
    },
    shards: serving,
    ready: lifecycle.ready,
    failed: lifecycle.failed,
    left: hasLeft,
    fail,
    stop: lifecycle.stop,
  };
}

function replicasIn(layouts: ReturnType<typeof createLayouts>) {
  return (group: GroupId) => layouts.current.replicas[groupNumber(group) - 1] ?? [];
}
