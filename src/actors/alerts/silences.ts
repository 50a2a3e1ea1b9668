// Lists, stores and deletes silences. The leader of the control group deletes those that are over.
import { hostOrSubject } from '../../core/alerts/alert-log.ts';
import { builtInAlerts } from '../../core/alerts/built-in.ts';
import { checkName } from '../../core/alerts/rule.ts';
import { selectAlerts } from '../../core/alerts/selection.ts';
import { isInEffect, NEW_SILENCE_FIELDS, parseSilence, type Silence, windowOf } from '../../core/alerts/silence.ts';
import { type KnownNames, namesakeWarnings, silenceWarnings } from '../../core/alerts/warnings.ts';
import type { ControlChange, ControlState } from '../../core/control/control-state.ts';
import { needsNewFormats } from '../../core/control/features.ts';
import type { Millis } from '../../core/ids.ts';
import { compileGlob } from '../../core/names.ts';
import { type Clock, timeRange } from '../../streams/clock.ts';
import type { Random } from '../../streams/random.ts';
import { repeat } from '../../streams/repeat.ts';
import type { StoredDocuments } from '../control/stored-documents.ts';
import type { Alerts, SilenceAnswer } from './alerts.ts';
import type { AlertDocuments } from './documents.ts';

const CLEAN_EVERY_MS: Millis = 10_000;
const CLEANED_AT_ONCE = 20;

export interface SilencesPorts {
  readonly state: Pick<ControlState, 'alerts' | 'brokers'>;
  readonly documents: AlertDocuments;
  readonly stored: StoredDocuments;
  readonly readNames: () => Promise<KnownNames | null>;
  readonly isLeading: () => boolean;
  readonly hasNewFormats: () => boolean;
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly clock: Clock;
  readonly random: Random;
}

export function createSilences(
  ports: SilencesPorts,
): Pick<Alerts, 'silences' | 'putSilence' | 'deleteSilence' | 'stop'> {
  const { state, documents, stored, clock } = ports;
  const versionOf = (id: string): number => stored.versionOf('silence', id);

  function answerOf(id: string, silence: Silence, version: number): SilenceAnswer {
    const now = clock.now();
    return { id, version, ...silence, active: isInEffect(silence, now), window: windowOf(silence, now) };
  }

  // Passing the version protects a silence that somebody has just extended.
  const cleaning = repeat(clock, CLEAN_EVERY_MS, () => {
    if (!ports.isLeading()) return;
    const { earliestMs } = timeRange(clock);
    const expired = [...documents.silences()].filter(([, { until }]) => until <= earliestMs);
    for (const [name] of expired.slice(0, CLEANED_AT_ONCE))
      void ports.record({ documentChanged: { kind: 'silence', name, version: versionOf(name), body: '' } });
  });

  async function warningsAbout(silence: Silence): Promise<string[]> {
    const never = windowOf(silence, clock.now()) === null ? ['the silence ends before its first weekly time'] : [];
    const { hosts, labels } = (await ports.readNames()) ?? {};
    if (hosts === undefined) return never;
    const alerts = [...state.alerts.active.values()];
    const unknown = Object.entries(silence.labels ?? {}).filter(
      ([name, value]) =>
        !['severity', 'alertname', 'instance'].includes(name) &&
        ![...(labels?.get(name) ?? [])].some(compileGlob(value)) &&
        !alerts.some(selectAlerts([], { [name]: value })),
    );
    return [
      ...never,
      ...silenceWarnings(silence, {
        // Alerts are also about brokers, receivers and sets of labels.
        hosts: [...hosts, ...state.brokers.keys(), ...alerts.map(hostOrSubject), 'cluster'],
        rules: [...documents.rules().keys(), ...builtInAlerts],
      }),
      ...namesakeWarnings(silence, [...documents.rules().values()]),
      ...unknown.map(([name, value]) => `no host and no active alert has the label ${name}=${value}`),
    ];
  }

  return {
    silences: () =>
      [...documents.silences()]
        .filter(([, { until }]) => until > clock.now())
        .map(([id, silence]) => answerOf(id, silence, versionOf(id))),
    async putSilence(requestedId, written, version) {
      const silence = parseSilence(written, clock.now());
      const newField = NEW_SILENCE_FIELDS.find((field) => field in silence);
      if (newField !== undefined && !ports.hasNewFormats()) throw needsNewFormats(newField);
      const id = checkName(requestedId ?? `s${ports.random.integer(0, 0xffff_ffff).toString(36)}`, 'id');
      const newVersion = await stored.put('silence', id, silence, requestedId === null ? 0 : version);
      return { ...answerOf(id, silence, newVersion), warnings: await warningsAbout(silence) };
    },
    deleteSilence: (id) => stored.remove('silence', id),
    stop: () => cleaning.cancel(),
  };
}
