// Assembles the alerts of a broker. Every broker answers requests from the control group's state. Only the leader of this group evaluates
// rules and sends their notifications. Problems that keep it from doing so are reported by unrecorded-alarm.ts.
import { createDispatch } from '../../core/alerts/send/dispatch.ts';
import { describeError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { labelsOfHost } from '../../core/data/model/labels.ts';
import { limits } from '../../core/base/limits.ts';
import { createProblemLog, LASTING_MS } from '../../streams/problem-log.ts';
import type { RuleRuns } from '../query/promql/rule-runs.ts';
import { createAcceptances } from './api/acceptances.ts';
import { createActiveAlerts } from './api/active-alerts.ts';
import type { Alerts } from './alerts.ts';
import type { AlertContext, AlertsPorts } from './context.ts';
import { createAlertDocuments, openAlertStores } from './documents.ts';
import { answerDrill } from './api/drill-request.ts';
import { createEvaluator } from './judge/evaluator.ts';
import { createEvidence } from './judge/evidence.ts';
import { createExcuses } from './judge/excuses.ts';
import { followHostPlans, plannedOf } from './judge/host-plans.ts';
import { createPlannedHolds } from './judge/planned-holds.ts';
import { createExplainer } from './causes/explainer.ts';
import { createExternalLabels, lastKnown } from './send/external-labels.ts';
import { createInhibitions } from './api/inhibitions.ts';
import { createKnownNames } from './api/known-names.ts';
import { wantsExternalLabels, withExternalLabels } from './send/labelled-sender.ts';
import { createNotifier } from './send/notifier.ts';
import { createOverloadAlarm } from './send/overload-alarm.ts';
import { createReadings } from './read/readings.ts';
import { createReceivers } from './api/receivers.ts';
import { createRouter, type Router } from './judge/routing-fields.ts';
import { createRules } from './api/rules.ts';
import { createSender } from './send/sender.ts';
import { createSilences } from './api/silences.ts';
import { sendTestMessage } from './api/test-message.ts';
import { createSurroundings } from './causes/surroundings.ts';
import { followTraffic } from './causes/traffic.ts';
import { createUnrecordedAlarm, NO_WRITES, type UnrecordedProblem } from './send/unrecorded-alarm.ts';
import { createWaits } from './causes/waits.ts';

/** Within this time, a healthy broker always acknowledges some batch. */
const UNACKED_MS: Millis = 5_000;

function createRecord(ports: AlertsPorts): AlertContext['record'] {
  const report = createProblemLog('recording alerts', ports, LASTING_MS);
  return async (changed) => {
    const problem = await ports.change(changed).then(() => null, describeError);
    report(problem ?? '');
    return problem === null;
  };
}

/** While messages are held, those who send them see no receivers. So nothing counts as sent, or as failed. */
const unlessHeld =
  ({ upkeep }: AlertsPorts, receivers: AlertContext['receivers']): AlertContext['receivers'] =>
  () =>
    upkeep.isHeld() ? new Map() : receivers();

/** The alarms about problems in which nothing can be recorded. */
function createOutageAlarms(ports: AlertContext, isOverloadToBlame: () => boolean) {
  const { hasLeader, record } = ports;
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
    twin: ports.alarmTwin,
    isSeen: () => (hasLeader() ? ports.unackedForMs() > UNACKED_MS : isAlone()),
    // If an empty change can be recorded, only some shards are affected, and the rules report the cause.
    isConfirmed: async (hasFired, lastedMs) =>
      isDue(hasFired, lastedMs) && !(hasLeader() && (await record({ alertsChanged: { alerts: [] } }))),
  };
  // The alert about the overload may be off.
  const cause = () =>
    ports.trouble().overloaded.length > 0 ? 'The brokers are overloaded, which is the likely cause.' : '';
  return [noQuorum, noWrites].map((problem) => createUnrecordedAlarm({ ...problem, cause }, ports));
}

export function createAlerts(ports: AlertsPorts): Alerts {
  const { control, clock } = ports;
  const { state } = control;
  const externalLabels = createExternalLabels(ports.promql, clock);
  const stores = openAlertStores({ ...ports, state });
  const knownLabels = lastKnown(externalLabels);
  const documents = createAlertDocuments(stores, (feature) => control.features.has(feature), knownLabels);
  const base = { ...ports, ...documents, state, stores, externalLabels };
  const readings = createReadings({
    ...base,
    alerts: () => state.alerts,
    acceptances: stores.acceptances.all,
    overloadedBrokers: () => ports.trouble().overloaded.length,
    clocks: ports.trouble,
    runs: (): RuleRuns[] => [evaluator.runs, ports.recordingRules.runs],
    receivers: documents.allReceivers,
    outcomes: () => notifier.outcomes(),
  });
  const { hosts } = readings.list;
  const context: AlertContext = {
    ...base,
    list: readings.list,
    names: createKnownNames(base),
    hasLeader: () => control.raft.status.leader !== null,
    isLeading: () => control.raft.status.serving && state.cluster !== null,
    recorded: () => state.alerts.active,
    record: createRecord(ports),
    dispatch: () =>
      createDispatch({
        alerts: state.alerts,
        rules: documents.rules(),
        receivers: documents.receivers(),
        silences: documents.silences(),
        inhibitions: stores.inhibitions.all(),
        externalLabels: documents.routed() && knownLabels(),
        foresee: (of, causes) => alertTiesOf(of).prospectsUnder(causes),
        titleOf: (name) => ports.checks().get(name)?.check.title,
        versionOf: stores.receivers.versionOf,
        now: clock.now(),
      }),
    send: withExternalLabels(createSender(ports.sendMessage, clock), knownLabels, externalLabels),
  };
  const traffic = followTraffic(context);
  const alertTiesOf = createSurroundings(context, traffic.current);
  const labelsOf = (id: string) => (hosts().has(id) ? labelsOfHost(hosts().get(id)) : undefined);
  const explainer = createExplainer(context, createWaits(context));
  const plans = followHostPlans(context);
  const evaluator = createEvaluator({
    ...context,
    isLeading: ports.evaluates,
    plannedHold: createPlannedHolds(context, plans),
    record: (changed) => context.record(changed).finally(() => explainer.wake()),
    readings,
    excuses: createExcuses({ ...context, rules: readings.neededRules }),
    router(): Router {
      const current = context.dispatch();
      return createRouter(current, { labelsOf, alertTies: alertTiesOf(current) });
    },
    evidence: createEvidence(context),
    isStrained: () => ports.trouble().isLagging,
    recordedMs: () => state.alerts.changedMs,
  });
  const notifier = createNotifier({
    ...context,
    receivers: unlessHeld(ports, documents.allReceivers),
    isAnnounced: (alert) => overloadAlarm.hasAnnounced(alert),
    isExplaining: (alert) => explainer.isExplaining(alert),
    linesOf: (alert) => state.excerpts.linesOf(alert),
  });
  control.work.add(notifier.pause);
  const ofAlarms = { ...context, receivers: unlessHeld(ports, context.receivers) };
  const overloadAlarm = createOverloadAlarm(ofAlarms);
  const outageAlarms = createOutageAlarms(ofAlarms, overloadAlarm.explainsOutage);
  const silences = createSilences(context);

  return {
    ...createActiveAlerts(context),
    ...silences,
    ...createRules(context),
    ...createReceivers(context),
    acceptances: createAcceptances(context),
    inhibitions: createInhibitions(context),
    hosts,
    routes: stores.routes,
    externalLabels: () => ([...documents.receivers().values()].some(wantsExternalLabels) ? knownLabels() : null),
    completeness: stores.rules.completeness,
    runs: evaluator.runs,
    planned: (host) => plannedOf(plans, host, clock.now()),
    ruleHealth: () => ports.ruleErrors('alert'),
    isAnnouncingOverload: () => overloadAlarm.hasFired(),
    testReceiver: (name, draft) => sendTestMessage(context, name, draft),
    drill: (request, signal) => answerDrill(context, request, signal),
    stop() {
      for (const part of [evaluator, plans, traffic, explainer, notifier, silences, overloadAlarm, ...outageAlarms])
        part.stop();
    },
  };
}
