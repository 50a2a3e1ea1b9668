// The alerts layer of a broker: alerts, and the other features that keep their settings or their progress in the state of the control
// group. These are checks, targets, recording rules, remote write, tokens, and the watch over vedette itself.
import { merge } from 'rxjs';
import { namesIn } from '../../../core/features/names/host-names.ts';
import type { TokenHosts } from '../../../core/data/cluster/spare-room.ts';
import { FOLLOWER_HOST } from '../../../core/host/kubernetes/rule-source.ts';
import { consume } from '../../../streams/channel.ts';
import { createLogLineIntake } from '../../alerts/causes/log-line-intake.ts';
import { createAlerts } from '../../alerts/create-alerts.ts';
import { spreadAggregates } from '../../alerts/read/spread-queries.ts';
import { createLocalPool, type QueryPool } from '../../base/api/query-client.ts';
import { savedTimeIn } from '../../base/stores/clock-file.ts';
import { type ClusterAccess, createClusterAccess } from '../../cluster/access/cluster-access.ts';
import type { ControlGroup } from '../../cluster/control/control-group.ts';
import type { DocumentPorts } from '../../cluster/control/document-store.ts';
import { createAnnouncementIntake } from '../../features/annotations/announcement-intake.ts';
import { createHostChangeIntake } from '../../features/annotations/host-change-intake.ts';
import { createChecks } from '../../features/checks/checks.ts';
import { logAgentHandlers, type LogSearchPorts, type SearchLogs, searchLogs } from '../../features/logs/log-search.ts';
import { createRemoteWrite } from '../../features/remote-write/remote-writers.ts';
import { forgetHandler, type ForgetService, forgetService } from '../../features/services/forget.ts';
import { startNames } from '../../features/names/names.ts';
import { createTargets } from '../../features/targets/targets.ts';
import { createUpkeep } from '../../features/upkeep/upkeep.ts';
import { createRecordingRules } from '../../query/promql/recording-rules.ts';
import { createRuleErrors, type RunsByKind } from '../../query/promql/rule-errors.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import { overGaps } from '../../query/queries/over-gaps.ts';
import { hasExpired } from '../../storage/history/has-expired.ts';
import { later } from '../later.ts';
import type { BaseLayer } from './base.ts';
import type { ClusterLayer } from './cluster.ts';
import type { QueryLayer } from './query.ts';
import type { StatusLayer } from './status.ts';
import type { StorageLayer } from './storage.ts';
import type { ControlHandlers } from './upcalls.ts';

interface Below {
  readonly base: BaseLayer;
  readonly cluster: ClusterLayer;
  readonly storage: StorageLayer;
  readonly query: QueryLayer;
  readonly status: StatusLayer;
}

export type AlertsLayer = ReturnType<typeof startAlerts>;

export function startAlerts(below: Below) {
  const { base, cluster, storage, query, status } = below;
  const { stops } = base;
  const { id, random, inspector, sendMessage, alarmTwin, noteFile } = base.broker;
  const { control, directory, layouts, peers } = cluster;
  const { leader, promql } = query;
  const { isLeading } = leader;
  const { samples } = storage;
  const documents = documentsOf(below);
  // A broker that stops still leads for a moment, but refuses its own queries.
  const evaluates = () => isLeading() && base.lifecycle.refusal() === null;
  // Checks, targets and alerts share their room among the tokens.
  const laterAccess = later<ClusterAccess>('its tokens');
  const tokenHosts: TokenHosts = () => laterAccess().tokens.all.map(({ hosts }) => hosts);
  // Both kinds of rule show their errors through `ruleErrors`, which collects them from their runs.
  const laterRuns = later<RunsByKind>('its rules');

  const upkeep = stops.add(startUpkeep(below, documents));
  const remoteWrite = stops.add(startRemoteWrite(below, documents, upkeep.isHeld));
  const ruleErrors = createRuleErrors(leader, laterRuns);
  const recordingRules = createRecordingRules({ ...documents, ruleErrors, promql, samples, isLeading: evaluates });
  stops.add(recordingRules);
  const pool = createLocalPool(query.service);
  const listedHosts = (): Iterable<HostAnswer> => alerts.hosts().values();
  const names = stops.add(
    startNames({ ...documents, names: namesIn(control.state), isLeading: evaluates, promql, pool, listedHosts }),
  );
  const { checks, targets } = startChecksAndTargets(below, documents, tokenHosts);
  const alerts = createAlerts({
    self: id,
    control,
    ...documents,
    inspector,
    pool: overGaps(poolOfRules(below)),
    explain: query.explain,
    evaluates,
    tokenHosts,
    verdicts: () => checks.verdicts(),
    checks: checks.all,
    upkeep,
    ruleErrors,
    recordingRules,
    followerProblems: () => targets.objectProblemsOf(FOLLOWER_HOST),
    promql,
    reachesLeader: status.admin.reachesLeader,
    others: () =>
      directory.brokers.flatMap((broker) => (broker.state === 'up' ? (directory.client(broker.id) ?? []) : [])),
    leaderlessShards: () => layouts.current.replicas.filter((_, shard) => directory.leaderOf(shard) === null).length,
    trouble: () => status.overload.trouble(),
    refusals: () => status.overload.refusals(),
    unackedForMs: () => storage.ingest.unackedForMs,
    hasLowestId: () => !peers.views.some((peer) => peer.state === 'up' && peer.id < id),
    sendMessage,
    alarmTwin,
    noteFile,
    random: random.fork('alerts'),
  });
  stops.add(alerts);
  laterRuns.set({ alerts, recordingRules });
  const access = stops.add(laterAccess.set(startAccess(below, documents)));

  const handlers: ControlHandlers = {
    sendLogLines: createLogLineIntake({ ...documents, tokenHosts }),
    sendHostChange: createHostChangeIntake(documents),
    announceChange: createAnnouncementIntake(documents),
    renameHost: names.renameHost,
    ...logAgentHandlers(storage.ingest.logAgents),
    forgetService: forgetHandler(storage.ingest.logAgents),
    ...leader.serve({
      syncChecks: checks.votes.syncChecks,
      readVotes: checks.votes.readVotes,
      syncTargets: targets.syncTargets,
    }),
  };

  const toAgents = callsToAgents({ directory, pool });
  const followed = { ...documents, applied: control.applied };
  /** These become members of the `Broker`. */
  const members = { alerts, checks, upkeep, access, recordingRules, documents: followed, ...toAgents };
  return { ...members, members, handlers, remoteWrite, targets, names, tokenHosts };
}

type Documents = ReturnType<typeof documentsOf>;

/** What a feature needs to read and change its documents in the control group, such as rules or tokens. */
function documentsOf({ base, cluster, status }: Below) {
  const { clock, warn } = base.broker;
  const { change, caughtUp } = status.admin;
  return { state: cluster.control.state, change, caughtUp, clock, warn, slackMs: () => cluster.directory.slackMs() };
}

function startRemoteWrite(
  { base: { broker }, cluster, storage }: Below,
  documents: DocumentPorts,
  isHeld: () => boolean,
) {
  if (broker.remoteWrite === undefined) return null;
  return createRemoteWrite({
    target: broker.remoteWrite,
    directory: cluster.directory,
    readers: storage.readers,
    history: storage.history,
    isHeld,
    ...documents,
    inspector: broker.inspector,
    random: broker.random.fork('remote-write'),
  });
}

/** The leader of the control group hands both out to the agents. */
function startChecksAndTargets({ base, cluster, storage, query }: Below, documents: Documents, tokenHosts: TokenHosts) {
  const { broker, stops } = base;
  const { control } = cluster;
  const { leader } = query;
  const { isLeading } = leader;
  const checks = createChecks({
    ...documents,
    newSecret: broker.newSecret,
    isLeading,
    leader,
    tokenHosts,
    pool: createLocalPool(query.service),
    samples: storage.samples,
  });
  stops.add(checks);
  const targets = createTargets({ isLeading, tokenHosts, names: namesIn(control.state), clock: broker.clock });
  const leaderChanges = merge(control.raft.statusChanges, control.changes);
  for (const { noteLeader } of [checks.votes, targets]) stops.add(consume(leaderChanges, noteLeader));
  return { checks, targets };
}

function startUpkeep({ base, cluster, storage, query }: Below, documents: DocumentPorts) {
  const { id, noteFile, hostSleeps = false, identity, say, history, clock } = base.broker;
  const { control, directory } = cluster;
  return createUpkeep({
    ...documents,
    state: control.state,
    self: id,
    ranUntilMs: savedTimeIn(noteFile)?.clockMs,
    hostSleeps,
    isLeading: query.leader.isLeading,
    hasLeader: () => control.raft.status.leader !== null,
    noteFile,
    shards: directory.shards,
    hasExpired: (timeMs) => history !== undefined && hasExpired(history, timeMs, clock),
    changes: merge(control.changes, control.raft.statusChanges, directory.changes),
    cluster: () => identity.identity.cluster,
    reporting: () => storage.ingest.logAgents().map(({ hostId }) => hostId),
    pool: createLocalPool(query.service),
    audit: (what) => documents.change({ audited: { who: id, what } }),
    say,
  });
}

function poolOfRules({ base, cluster: { directory }, query: { service } }: Below): QueryPool {
  const aggregate = spreadAggregates((...call) => service.aggregate(...call), { directory, clock: base.broker.clock });
  return createLocalPool({ ...service, aggregate });
}

const isBehind = ({ leader, applied, commit }: ControlGroup['raft']['status']): boolean =>
  leader === null || applied < commit;

function startAccess({ base, cluster: { control }, query }: Below, documents: Documents) {
  return createClusterAccess({
    ...documents,
    changes: control.changes,
    index: () => control.raft.status.applied,
    isBehind: () => isBehind(control.raft.status),
    isLeading: query.leader.isLeading,
    newSecret: base.broker.newSecret,
  });
}

const callsToAgents = (ports: LogSearchPorts): { searchLogs: SearchLogs; forgetService: ForgetService } => ({
  searchLogs: (search, signal) => searchLogs(ports, search, signal),
  forgetService: (service) => forgetService(ports, service),
});
