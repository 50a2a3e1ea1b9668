// Assembles the alerts of a broker. Every broker answers requests from the control group's state. Only the leader of this group evaluates
// rules and sends their notifications. Problems that keep it from doing so are reported by unrecorded-alarm.ts.
import type { Alert } from '../../core/alerts/alert-log.ts';
import { createDispatch, type Dispatch } from '../../core/alerts/dispatch.ts';
import type { ControlChange } from '../../core/control/control-state.ts';
import { describeError } from '../../core/errors.ts';
import type { BrokerId, Millis } from '../../core/ids.ts';
import { labelsOfHost } from '../../core/labels.ts';
import { limits } from '../../core/limits.ts';
import type { TokenHosts } from '../../core/spare-room.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { Random } from '../../streams/random.ts';
import { createProblemLog, LASTING_MS } from '../agent/problem-log.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { ControlGroup } from '../control/control-group.ts';
import type { AskRuleErrors } from '../promql/rule-errors.ts';
import type { RuleRuns } from '../promql/rule-runs.ts';
import { createActiveAlerts } from './active-alerts.ts';
import type { Alerts } from './alerts.ts';
import { type AlertDocuments, type AlertStores, createAlertDocuments, openAlertStores } from './documents.ts';
import { createDrill, readyRoutes } from './drill-request.ts';
import { createEvaluator } from './evaluator.ts';
import { createEvidence, type EvidencePorts } from './evidence.ts';
import { type ClusterTrouble, createExcuses } from './excuses.ts';
import { createExplainer, type ExplainerPorts } from './explainer.ts';
import { createExternalLabels, lastKnown, withExternalLabels } from './external-labels.ts';
import type { HostList } from './host-list.ts';
import { createInhibitions } from './inhibitions.ts';
import { createKnownNames } from './known-names.ts';
import { createNotifier } from './notifier.ts';
import { createOverloadAlarm } from './overload-alarm.ts';
import { createReadings, type ReadingsPorts } from './readings.ts';
import { createReceivers } from './receivers.ts';
import { createRouter, type Router } from './routing-fields.ts';
import { createRules } from './rules.ts';
import type { SendMessage } from './send-message.ts';
import { createSender } from './sender.ts';
import { createSilences } from './silences.ts';
import { createTestMessage } from './test-message.ts';
import { createSurroundings, type SurroundingsPorts } from './surroundings.ts';
import {
  createUnrecordedAlarm,
  NO_WRITES,
  type UnrecordedAlarmPorts,
  type UnrecordedProblem,
} from './unrecorded-alarm.ts';
import { createWaits } from './waits.ts';

/** Within this time, a healthy broker always acknowledges some batch. */
const UNACKED_MS: Millis = 5_000;

export interface AlertsPorts
  extends Pick<ReadingsPorts, 'followerProblems' | 'leaderlessShards' | 'others' | 'promql' | 'verdicts' | 'upkeep'> {
  /** The time for which agents have been sending batches to this broker, but none was acknowledged. */
  readonly unackedForMs: () => Millis;
  readonly slackMs: () => Millis;
  readonly checks: SurroundingsPorts['checks'];
  readonly trouble: () => ClusterTrouble;
  readonly tokenHosts: TokenHosts;
  readonly recordingRules: EvidencePorts['recordingRules'];
  readonly ruleErrors: AskRuleErrors;
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'raft' | 'state' | 'features' | 'work'>;
  /** Makes a change to the control group's state. Rejects with a VedetteError. */
  readonly change: (change: ControlChange) => Promise<number>;
  /** Resolves when this broker knows everything that was agreed on before. */
  readonly caughtUp: () => Promise<void>;
  readonly pool: QueryPool;
  readonly explain: ExplainerPorts['explain'];
  /** True if the leader of the control group has a quorum, and answers this broker or another one. */
  readonly reachesLeader: () => Promise<boolean>;
  /** True if this broker has the lowest id among those that it reaches, so that only one of them notifies. */
  readonly hasLowestId: () => boolean;
  readonly send: SendMessage;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

/** Returns a function that resolves to false if a change was not made, or may not have been. Its callers try again. */
function createRecord(ports: AlertsPorts): (change: ControlChange) => Promise<boolean> {
  const report = createProblemLog('recording alerts', ports, LASTING_MS);
  return async (changed) => {
    const problem = await ports.change(changed).then(() => null, describeError);
    report(problem ?? '');
    return problem === null;
  };
}

/** The alarms about problems in which nothing can be recorded. */
function createOutageAlarms(
  ports: AlertsPorts,
  alarmPorts: UnrecordedAlarmPorts,
  record: (change: ControlChange) => Promise<boolean>,
  isOverloadToBlame: () => boolean,
) {
  const hasLeader = () => ports.control.raft.status.leader !== null;
  // Only its disk can keep the only voter from leading.
  const isAlone = () => ports.control.raft.status.configuration.configuration.voters.join() === ports.self;
  // The alert about an overload is only a warning, so it must not hide these for long.
  const isDue = (hasFired: boolean, lastedMs: number) =>
    hasFired || lastedMs >= limits.alerts.inhibitions.outageMs || !isOverloadToBlame();
  const noQuorum: UnrecordedProblem = {
    rule: 'no-quorum',
    text: 'The cluster has no quorum',
    why: 'Too few brokers answer each other. Hosts keep their rows until the quorum is back.',
    isSeen: () => !hasLeader() && !isAlone(),
    // If only the link to the leader is broken, there is a quorum.
    isConfirmed: async (hasFired, lastedMs) => isDue(hasFired, lastedMs) && !(await ports.reachesLeader()),
  };
  const noWrites: UnrecordedProblem = {
    ...NO_WRITES,
    isSeen: () => (hasLeader() ? ports.unackedForMs() > UNACKED_MS : isAlone()),
    // If an empty change can be recorded, only some shards are affected, and the rules report the cause.
    isConfirmed: async (hasFired, lastedMs) =>
      isDue(hasFired, lastedMs) && !(hasLeader() && (await record({ alertsChanged: { alerts: [] } }))),
  };
  return [noQuorum, noWrites].map((problem) => createUnrecordedAlarm(problem, alarmPorts));
}

/** Returns the functions that make a dispatch and a router from the current state. */
function createDispatching(ports: AlertsPorts, documents: AlertDocuments, stores: AlertStores, list: HostList) {
  const { control, clock } = ports;
  const surroundings = createSurroundings({ ...ports, list, term: () => control.raft.status.term });
  const alertTiesOf = (of: Dispatch) => (control.features.has('release-0.4') ? surroundings(of) : undefined);
  const labelsOf = (id: string) => (list.hosts().has(id) ? labelsOfHost(list.hosts().get(id)) : undefined);
  const dispatch = (): Dispatch =>
    createDispatch({
      alerts: control.state.alerts,
      rules: documents.rules(),
      receivers: documents.receivers(),
      silences: documents.silences(),
      inhibitions: stores.inhibitions.all(),
      foresee: (of, causes) => alertTiesOf(of)?.prospectsUnder(causes) ?? [],
      versionOf: stores.receivers.versionOf,
      now: clock.now(),
    });
  function router(): Router {
    const current = dispatch();
    return createRouter(current, { labelsOf, alertTies: alertTiesOf(current) });
  }
  return { dispatch, router };
}

export function createAlerts(ports: AlertsPorts): Alerts {
  const { self, control, change, caughtUp, pool, promql, clock, warn, inspector } = ports;
  const [{ state }, externalLabels] = [control, createExternalLabels(promql, clock)];
  const send = withExternalLabels(createSender(ports.send, clock), externalLabels);
  const stores = openAlertStores({ ...ports, state });
  const documents = createAlertDocuments(stores, (feature) => control.features.has(feature), lastKnown(externalLabels));
  const readings = createReadings({
    ...ports,
    state,
    externalLabels,
    rules: documents.rules,
    alerts: () => state.alerts,
    overloadedBrokers: () => ports.trouble().overloaded.length,
    clocks: () => ports.trouble(),
    runs: (): RuleRuns[] => [evaluator.runs, ports.recordingRules.runs],
    receivers: documents.allReceivers,
    outcomes: () => notifier.outcomes(),
  });
  const names = createKnownNames({ pool, state, clock, warn });
  const isLeading = () => control.raft.status.serving && state.cluster !== null;
  const record = createRecord(ports);
  const common = { state, isLeading, record, clock, warn, rules: documents.rules, recorded: () => state.alerts.active };
  const { dispatch, router } = createDispatching(ports, documents, stores, readings.list);
  const linesOf = (alert: Alert) => state.excerpts.linesOf(alert);
  const silences = () => [...documents.silences().values()];
  const explainer = createExplainer({
    ...common,
    isOn: isLeading,
    hosts: readings.hosts,
    explain: ports.explain,
    waits: createWaits(ports, readings.hosts),
  });
  const evaluator = createEvaluator({
    ...common,
    record: (changed) => record(changed).finally(() => explainer.wake()),
    self,
    readings,
    tokenHosts: ports.tokenHosts,
    excuses: createExcuses({ ...ports, rules: documents.rules }),
    router,
    evidence: createEvidence({ ...ports, list: readings.list }),
    recordsUnknown: () => control.features.has('release-0.5'),
    recordedMs: () => state.alerts.changedMs,
    inspector,
  });
  const notifier = createNotifier({
    ...common,
    dispatch,
    hosts: readings.hosts,
    receivers: documents.allReceivers,
    self,
    inspector,
    hasFeature: (feature) => control.features.has(feature),
    isAnnounced: (alert) => overloadAlarm.hasAnnounced(alert),
    isExplaining: (alert) => explainer.isExplaining(alert),
    linesOf,
    send,
    random: ports.random,
  });
  control.work.add(notifier.pause);

  const alarmPorts = { hasLowestId: ports.hasLowestId, silences, receivers: documents.receivers, send, clock, warn };
  const overloadAlarm = createOverloadAlarm({
    ...alarmPorts,
    self,
    hasLeader: () => control.raft.status.leader !== null,
    trouble: ports.trouble,
    rules: documents.rules,
    recorded: () => state.alerts,
  });
  const alarms = [overloadAlarm, ...createOutageAlarms(ports, alarmPorts, record, overloadAlarm.explainsOutage)];

  const silenceStore = createSilences({
    ...{ ...common, documents, store: stores.silences },
    ...{ readNames: names.read, random: ports.random },
  });

  return {
    ...createActiveAlerts({ dispatch, linesOf, features: control.features, change, caughtUp }),
    ...silenceStore,
    ...createRules({ ...ports, documents, store: stores.rules, names }),
    ...createReceivers({ state, documents, store: stores.receivers, readNames: names.read, clock }),
    inhibitions: createInhibitions({ state, documents, store: stores.inhibitions, readNames: names.read }),
    routes: stores.routes,
    completeness: stores.rules.completeness,
    runs: evaluator.runs,
    ruleHealth: () => ports.ruleErrors('alert'),
    isAnnouncingOverload: () => overloadAlarm.hasFired(),
    testReceiver: createTestMessage({ caughtUp, documents, send, clock }),
    drill: createDrill(ports, dispatch, stores.rules.completeness, () => readyRoutes(documents, externalLabels)),
    stop() {
      evaluator.stop();
      explainer.stop();
      notifier.stop();
      silenceStore.stop();
      for (const alarm of alarms) alarm.stop();
    },
  };
}
