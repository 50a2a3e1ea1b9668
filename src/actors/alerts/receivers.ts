// Lists, stores and deletes receivers.
import { type Receiver, warningsAboutReceiver } from '../../core/alerts/receiver.ts';
import { hostWarnings, type KnownNames } from '../../core/alerts/warnings.ts';
import type { Feature } from '../../core/control/features.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { instanceName } from '../../core/instances.ts';
import { matchNames } from '../../core/names.ts';
import { shownName } from '../../core/own-hosts.ts';
import type { Entry } from '../control/document-store.ts';
import type { Alerts, ReceiverAnswer } from './alerts.ts';
import type { AlertDocuments, AlertStores } from './documents.ts';

export interface ReceiversPorts {
  readonly documents: AlertDocuments;
  readonly store: AlertStores['receivers'];
  readonly readNames: () => Promise<KnownNames | null>;
  readonly features: Pick<ReadonlySet<Feature>, 'has'>;
}

const NOT_MOVED =
  'the open incidents stay at the former key of PagerDuty, because the format "pagerduty-keys" is off: resolve them yourself. The new key gets only new alerts';

export function createReceivers(ports: ReceiversPorts): Pick<Alerts, 'receivers' | 'putReceiver' | 'deleteReceiver'> {
  const { documents, store } = ports;

  function warningsAbout({ match }: Receiver): string[] {
    if (match?.severity === undefined) return [];
    const rules = [...documents.rules().values()];
    // A template can give any severity.
    if (rules.some(({ prometheus }) => prometheus?.labels['severity']?.includes('{{'))) return [];
    const known = [...new Set(rules.map(({ severity }) => severity.toLowerCase()))];
    return match.severity
      .filter((word) => !known.some(matchNames([word.toLowerCase()])))
      .map((word) => `no rule has the severity ${JSON.stringify(word)}${didYouMean(word, known, '')}`);
  }

  async function warningsAboutHosts({ match }: Receiver): Promise<string[]> {
    const hosts = match?.hosts && (await ports.readNames())?.hosts;
    if (match?.hosts === undefined || hosts === undefined) return [];
    // Alerts are also about brokers and receivers.
    const others = [...hosts.flatMap((id) => [shownName(id), instanceName(id)]), ...documents.allReceivers().keys()];
    return hostWarnings(match.hosts, [...new Set([...hosts, ...others, 'cluster'])]);
  }

  const answerOf = (entry: Entry<Receiver>): ReceiverAnswer => ({
    ...store.answerOf(entry),
    warnings: [...warningsAboutReceiver(entry.value), ...warningsAbout(entry.value)],
  });

  return {
    receivers: () => store.entries().map(answerOf),
    async putReceiver(name, written, version) {
      const saved = await store.save(name, written, version);
      const { warnings, ...answer } = answerOf(saved);
      const unmoved = saved.value.former === undefined || ports.features.has('pagerduty-keys') ? [] : [NOT_MOVED];
      return { ...answer, warnings: [...warnings, ...unmoved, ...(await warningsAboutHosts(saved.value))] };
    },
    deleteReceiver: store.remove,
  };
}
