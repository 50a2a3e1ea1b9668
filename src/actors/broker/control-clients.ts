// The features that keep their settings or their progress in the state of the control group: alerts, checks, recording rules, access and remote write.
import { merge } from 'rxjs';
import { FOLLOWER_HOST } from '../../core/host/kubernetes/rule-source.ts';
import type { TokenHosts } from '../../core/data/cluster/spare-room.ts';
import { consume } from '../../streams/channel.ts';
import type { Stops } from '../../streams/stops.ts';
import type { BrokerPorts } from './broker.ts';
import { createClusterAccess } from '../cluster/access/cluster-access.ts';
import { createAlerts } from '../alerts/create-alerts.ts';
import { createLogLineIntake } from '../alerts/causes/log-line-intake.ts';
import { spreadAggregates } from '../alerts/read/spread-queries.ts';
import { createAnnouncementIntake } from '../features/annotations/announcement-intake.ts';
import { createHostChangeIntake } from '../features/annotations/host-change-intake.ts';
import { createLocalPool, type QueryPool } from '../base/api/query-client.ts';
import { savedTimeIn } from '../base/stores/clock-file.ts';
import { createChecks } from '../features/checks/checks.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import type { ControlChanges } from '../cluster/control/create-admin-service.ts';
import type { DocumentPorts } from '../cluster/control/document-store.ts';
import { logAgentHandlers, type LogSearchPorts, type SearchLogs, searchLogs } from '../features/logs/log-search.ts';
import { forgetHandler, type ForgetService, forgetService } from '../features/services/forget.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import { createRecordingRules } from '../query/promql/recording-rules.ts';
import { createRuleErrors, type RunsByKind } from '../query/promql/rule-errors.ts';
import { createRemoteWrite } from '../features/remote-write/remote-writers.ts';
import { createTargets } from '../features/targets/targets.ts';
import { createUpkeep } from '../features/upkeep/upkeep.ts';
import type { BrokerService, ControlHandlers } from './broker-service.ts';
import type { Directory } from '../cluster/shard/directory.ts';
import { joinTwins } from '../features/targets/join-twins.ts';
import type { ClusterTrouble } from '../alerts/context.ts';

export interface ControlClientPorts {
  readonly broker: BrokerPorts;
  readonly stops: Stops;
  readonly control: ControlGroup;
  readonly admin: ControlChanges;
  readonly parts: BrokerService;
  readonly directory: Directory;
  readonly peers: Pick<Peers, 'views'>;
  readonly leaderlessShards: () => number;
  readonly refusal: () => unknown;
  readonly trouble: () => ClusterTrouble;
}

const isBehind = ({ leader, applied, commit }: ControlGroup['raft']['status']): boolean =>
  leader === null || applied < commit;

function startRemoteWrite({ broker, directory, parts }: ControlClientPorts, documents: DocumentPorts) {
  if (broker.remoteWrite === undefined) return null;
  return createRemoteWrite({
    target: broker.remoteWrite,
    directory,
    readers: parts.readers,
    history: parts.history,
    ...documents,
    inspector: broker.inspector,
    random: broker.random.fork('remote-write'),
  });
}

function poolOfRules({ broker: { clock }, directory, parts: { service } }: ControlClientPorts): QueryPool {
  const aggregate = spreadAggregates((...call) => service.aggregate(...call), { directory, clock });
  return createLocalPool({ ...service, aggregate });
}

function startUpkeep({ broker, control, directory, parts }: ControlClientPorts, documents: DocumentPorts) {
  const { id, noteFile, hostSleeps = false, identity, say } = broker;
  return createUpkeep({
    ...documents,
    state: control.state,
    self: id,
    ranUntilMs: savedTimeIn(noteFile)?.clockMs,
    hostSleeps,
    isLeading: parts.leader.isLeading,
    hasLeader: () => control.raft.status.leader !== null,
    noteFile,
    shards: directory.shards,
    changes: merge(control.changes, directory.changes),
    cluster: () => identity.identity.cluster,
    reporting: () => parts.ingest.logAgents().map(({ hostId }) => hostId),
    pool: createLocalPool(parts.service),
    audit: (what) => documents.change({ audited: { who: id, what } }),
    say,
  });
}

export function createControlClients(ports: ControlClientPorts) {
  const { broker, control, admin, parts, directory, peers, stops } = ports;
  const { id, clock, random, inspector, warn } = broker;
  const { change, caughtUp, reachesLeader } = admin;
  const documents = { state: control.state, change, caughtUp, clock, warn, slackMs: () => directory.slackMs() };
  const { leader } = parts;
  const { isLeading } = leader;
  // A broker that stops still leads for a moment, but refuses its own queries.
  const evaluates = () => isLeading() && ports.refusal() === null;
  const tokenHosts: TokenHosts = () => access.tokens.all.map(({ hosts }) => hosts);

  const remoteWrite = startRemoteWrite(ports, documents);
  stops.add(remoteWrite);
  const ruleErrors = createRuleErrors(leader, (): RunsByKind => ({ alerts, recordingRules }));
  const recordingRules = createRecordingRules({
    ...documents,
    ruleErrors,
    promql: parts.promql,
    samples: parts.samples,
    isLeading: evaluates,
  });
  stops.add(recordingRules);
  stops.add(joinTwins({ isLeading, promql: parts.promql, samples: parts.samples, clock, warn }));
  const checks = createChecks({
    ...documents,
    newSecret: broker.newSecret,
    isLeading,
    leader,
    tokenHosts,
    pool: createLocalPool(parts.service),
    samples: parts.samples,
  });
  stops.add(checks);
  const targets = createTargets({ isLeading, tokenHosts, clock });
  const leaderChanges = merge(control.raft.statusChanges, control.changes);
  for (const { noteLeader } of [checks.votes, targets]) stops.add(consume(leaderChanges, noteLeader));
  const upkeep = stops.add(startUpkeep(ports, documents));
  const alerts = createAlerts({
    self: id,
    control,
    ...documents,
    inspector,
    pool: poolOfRules(ports),
    explain: parts.explain,
    evaluates,
    tokenHosts,
    verdicts: () => checks.verdicts(),
    checks: checks.all,
    upkeep,
    ruleErrors,
    recordingRules,
    followerProblems: () => targets.objectProblemsOf(FOLLOWER_HOST),
    promql: parts.promql,
    reachesLeader,
    others: () =>
      directory.brokers.flatMap((broker) => (broker.state === 'up' ? (directory.client(broker.id) ?? []) : [])),
    leaderlessShards: ports.leaderlessShards,
    trouble: ports.trouble,
    unackedForMs: () => parts.ingest.unackedForMs,
    hasLowestId: () => !peers.views.some((peer) => peer.state === 'up' && peer.id < id),
    sendMessage: broker.sendMessage,
    alarmTwin: broker.alarmTwin,
    noteFile: broker.noteFile,
    random: random.fork('alerts'),
  });
  stops.add(alerts);
  const access = createClusterAccess({
    ...documents,
    changes: control.changes,
    index: () => control.raft.status.applied,
    isBehind: () => isBehind(control.raft.status),
    isLeading,
    newSecret: broker.newSecret,
  });
  stops.add(access);
  const handlers: ControlHandlers = {
    sendLogLines: createLogLineIntake({ ...documents, tokenHosts }),
    sendHostChange: createHostChangeIntake(documents),
    announceChange: createAnnouncementIntake(documents),
    ...logAgentHandlers(parts.ingest.logAgents),
    forgetService: forgetHandler(parts.ingest.logAgents),
    ...leader.serve({
      syncChecks: checks.votes.syncChecks,
      readVotes: checks.votes.readVotes,
      syncTargets: targets.syncTargets,
    }),
  };

  const toAgents = callsToAgents({ directory, pool: createLocalPool(parts.service) });
  const followed = { ...documents, applied: control.applied };
  const members = { alerts, checks, upkeep, access, recordingRules, documents: followed, ...toAgents };
  return { ...members, members, handlers, remoteWrite, targets, tokenHosts };
}

const callsToAgents = (ports: LogSearchPorts): { searchLogs: SearchLogs; forgetService: ForgetService } => ({
  searchLogs: (search, signal) => searchLogs(ports, search, signal),
  forgetService: (service) => forgetService(ports, service),
});
