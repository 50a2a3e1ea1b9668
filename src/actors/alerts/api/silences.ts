// Lists, stores and deletes silences. The leader of the control group deletes those that are over.
import { hostOrSubject } from '../../../core/alerts/alert-log.ts';
import { builtInAlerts } from '../../../core/alerts/rules/built-in.ts';
import { silenceKind } from '../../../core/alerts/kinds.ts';
import { selectorWarnings } from '../../../core/alerts/send/selection-warnings.ts';
import { isInEffect, selectionOf, type Silence, windowOf } from '../../../core/alerts/send/silence.ts';
import { zoneWarnings } from '../../../core/alerts/send/unclear-zones.ts';
import { namesakeWarnings, NOT_CHECKED, silenceWarnings } from '../../../core/alerts/rules/warnings.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { timeRange } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Entry } from '../../cluster/control/document-store.ts';
import type { Alerts, SilenceAnswer } from '../alerts.ts';
import type { AlertContext } from '../context.ts';
import { matching } from './matching.ts';

const CLEAN_EVERY_MS: Millis = 10_000;
const CLEANED_AT_ONCE = 20;

export function createSilences(
  ports: AlertContext,
): Pick<Alerts, 'silences' | 'putSilence' | 'deleteSilence' | 'stop'> {
  const { state, clock } = ports;
  const store = ports.stores.silences;

  function answerOf({ name: id, version, value: silence }: Entry<Silence>): SilenceAnswer {
    const now = clock.now();
    const warnings = zoneWarnings(silence.weekly?.zone, 'weekly.zone');
    const answer = { id, version, ...silence, active: isInEffect(silence, now), window: windowOf(silence, now) };
    return { ...answer, ...(warnings.length > 0 && { warnings }) };
  }

  // Passing the version protects a silence that somebody has just extended.
  const cleaning = repeat(clock, CLEAN_EVERY_MS, () => {
    if (!ports.isLeading()) return;
    const { earliestMs } = timeRange(clock);
    const expired = store.entries().filter(({ value }) => value.until <= earliestMs);
    for (const { name, version } of expired.slice(0, CLEANED_AT_ONCE))
      void ports.record({ documentChanged: { kind: silenceKind.name, name, version, body: '' } });
  });

  async function warningsAbout(silence: Silence): Promise<string[]> {
    const never = windowOf(silence, clock.now()) === null ? ['the silence ends before its first weekly time'] : [];
    const [alerts, rules] = [[...state.alerts.active.values()], [...ports.rules().values()]];
    const subjects = alerts.map(hostOrSubject);
    // Reading the names goes through every series. A silence for hosts that have alerts must not wait for that.
    const hasSelectors = (silence.labels ?? silence.matchers) !== undefined;
    const needsNames = hasSelectors || silence.hosts.some((host) => !subjects.includes(host));
    const names = needsNames ? await ports.names.readBriefly() : null;
    // Alerts are also about brokers, receivers and sets of labels.
    const listed = needsNames ? names?.hosts : [];
    const hosts = listed && [...listed, ...state.brokers.keys(), ...subjects, 'cluster'];
    return [
      ...never,
      ...zoneWarnings(silence.weekly?.zone, 'weekly.zone'),
      ...(needsNames && names === null ? [NOT_CHECKED] : []),
      ...silenceWarnings(silence, { hosts, rules: [...ports.rules().keys(), ...builtInAlerts] }),
      ...namesakeWarnings(silence, rules),
      ...selectorWarnings(silence, { names, rules, alerts }),
    ];
  }

  return {
    silences: () =>
      store
        .entries()
        .filter(({ value }) => value.until > clock.now())
        .map(answerOf),
    async putSilence(requestedId, written, version) {
      const id = requestedId ?? `s${ports.random.integer(0, 0xffff_ffff).toString(36)}`;
      const saved = await store.save(id, written, requestedId === null ? 0 : version);
      return {
        ...answerOf(saved),
        warnings: await warningsAbout(saved.value),
        matching: matching([...state.alerts.active.values()], selectionOf(saved.value)),
      };
    },
    deleteSilence: store.remove,
    stop: () => cleaning.cancel(),
  };
}
