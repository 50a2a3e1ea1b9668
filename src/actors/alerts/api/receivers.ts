// Lists, stores and deletes receivers.
import { type AgreedAlert, hostOrSubject } from '../../../core/alerts/alert-log.ts';
import { audienceWarnings, shiftWarnings } from '../../../core/alerts/on-call/changes.ts';
import { type Receivers, rostersOf } from '../../../core/alerts/on-call/roster.ts';
import { standingOf } from '../../../core/alerts/on-call/standing.ts';
import { deletionWarnings, onCallWarnings, refuseCycle } from '../../../core/alerts/on-call/warnings.ts';
import { isRotation, parseReceiver } from '../../../core/alerts/receivers/parse-receiver.ts';
import { isRoutedTo } from '../../../core/alerts/send/routing.ts';
import { selectorWarnings } from '../../../core/alerts/send/selection-warnings.ts';
import { foreignNameWarnings, hostWarnings, NOT_CHECKED, USE_MATCHERS } from '../../../core/alerts/rules/warnings.ts';
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { warningsAboutReceiver } from '../../../core/alerts/receivers/receiver-fields.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { foreignHint } from '../../../core/base/text/foreign-patterns.ts';
import { instanceName } from '../../../core/base/instances.ts';
import { matchNames } from '../../../core/data/model/names.ts';
import { shownName } from '../../../core/data/model/own-hosts.ts';
import type { Entry } from '../../cluster/control/document-store.ts';
import type { Alerts, ReceiverAnswer } from '../alerts.ts';
import type { AlertContext } from '../context.ts';
import { getsAlerts } from '../documents.ts';
import { matching } from './matching.ts';
import { removeReceiver } from './remove-receiver.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

const NO_ROUTES = 'it gets no alerts, because the cluster has no routes: apply alertmanager.yml again';

export function createReceivers(
  ports: AlertContext,
): Pick<Alerts, 'receivers' | 'putReceiver' | 'deleteReceiver' | 'usesOfReceiver'> {
  const { clock } = ports;
  const store = ports.stores.receivers;
  const activeAlerts = () => [...ports.recorded().values()];

  function warningsAbout({ match }: Receiver): string[] {
    if (match?.severity === undefined) return [];
    const rules = [...ports.rules().values()];
    // A template can give any severity.
    if (rules.some(({ prometheus }) => prometheus?.labels['severity']?.includes('{{')))
      return foreignNameWarnings('severity', match.severity, USE_MATCHERS);
    const known = [...new Set(rules.map(({ severity }) => severity.toLowerCase()))];
    return match.severity
      .filter((word) => !known.some(matchNames([word.toLowerCase()])))
      .map(
        (word) =>
          `no rule has the severity ${JSON.stringify(word)}${foreignHint(word) === '' ? didYouMean(word, known, '') : `: ${foreignHint(word, USE_MATCHERS)}`}`,
      );
  }

  async function selectionWarnings({ match = {} }: Receiver): Promise<string[]> {
    if ((match.hosts ?? match.labels ?? match.matchers) === undefined) return [];
    const names = await ports.names.readBriefly();
    const [alerts, rules] = [activeAlerts(), [...ports.rules().values()]];
    // Alerts are also about brokers, receivers and rules.
    const others = [...ports.allReceivers().keys(), ...alerts.map(hostOrSubject), 'cluster'];
    const hosts = names?.hosts?.flatMap((id) => [id, shownName(id), instanceName(id)]).concat(others);
    return [
      ...(names === null ? [NOT_CHECKED] : []),
      ...hostWarnings(match.hosts ?? [], hosts && [...new Set(hosts)], USE_MATCHERS),
      ...selectorWarnings(match, { names, rules, alerts }),
    ];
  }

  function fallbackWarnings({ fallback }: Receiver, all: Receivers): string[] {
    const { choosing } = rostersOf(all).at(clock.now());
    const takesAll = ({ fallback: isFallback, match, during, rotation, alertmanager }: Receiver) =>
      !(isFallback || match || during || rotation || alertmanager);
    const [name] = (fallback && [...choosing].find(([, other]) => takesAll(other))) || [];
    return name === undefined ? [] : [`the receiver ${name} has no match, so it leaves no alerts for a fallback`];
  }

  /** A receiver counts as on duty, because the answer is about its `match`. */
  function matchingOf({ name, value }: Entry<Receiver>, all: Receivers) {
    const rules = ports.rules();
    const rosters = rostersOf(all);
    const { onDuty, choosing } = rosters.at(clock.now());
    const routed = (value.alertmanager && ports.receivers().get(name)) ?? value;
    function isSelected(alert: AgreedAlert): boolean {
      const rule = rules.get(alert.rule);
      if (rosters.onlyMembers.has(name) && !rule?.to.includes(name)) return false;
      return isRoutedTo(alert, rule, [name, routed], rule?.to.length ? onDuty : choosing);
    }
    return matching(activeAlerts(), (alert) => !kindOf(value).isWatchdog && isSelected(alert));
  }

  const answerOf = (entry: Entry<Receiver>, all: Receivers): ReceiverAnswer => ({
    ...store.answerOf(entry),
    ...standingOf(entry.name, all, clock.now()),
    warnings: [
      ...warningsAboutReceiver(entry.value),
      ...warningsAbout(entry.value),
      ...fallbackWarnings(entry.value, all),
      ...onCallWarnings(entry.name, all, ports.rules().values(), clock.now()),
    ],
  });

  return {
    receivers: () =>
      store.entries().map((entry) => {
        const answer = answerOf(entry, ports.receivers());
        // Saving does not warn of this, because the routes are stored last.
        const isCutOff = entry.value.alertmanager !== undefined && ports.routed() === undefined;
        return isCutOff ? { ...answer, warnings: [...answer.warnings, NO_ROUTES] } : answer;
      }),
    async putReceiver(name, written, version) {
      const before = ports.receivers();
      if (isRotation(written)) refuseCycle(name, new Map(before).set(name, parseReceiver(written)));
      const saved = await store.save(name, written, version);
      // This broker may not have applied the change yet.
      const all = new Map([...ports.receivers(), [name, saved.value] as const].filter(getsAlerts));
      const { warnings, ...answer } = answerOf(saved, all);
      const effects = before.has(name)
        ? [...audienceWarnings(before, all), ...shiftWarnings(before, all, clock.now())]
        : [];
      return {
        ...answer,
        warnings: [...warnings, ...effects, ...(await selectionWarnings(saved.value))],
        matching: matchingOf(saved, all),
      };
    },
    deleteReceiver: (name) => removeReceiver(name, ports.stores),
    usesOfReceiver: (name) => deletionWarnings(name, ports.receivers(), ports.rules().values()),
  };
}
