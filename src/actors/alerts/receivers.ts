// Lists, stores and deletes receivers. Answers hide the secrets of a receiver, so a change need not repeat them.
import {
  maskedUrl,
  newFieldOf,
  parseReceiver,
  type Receiver,
  warningsAboutReceiver,
} from '../../core/alerts/receiver.ts';
import { checkName, type RuleJson } from '../../core/alerts/rule.ts';
import { hostWarnings, type KnownNames } from '../../core/alerts/warnings.ts';
import { needsNewFormats } from '../../core/control/features.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { instanceName } from '../../core/instances.ts';
import { matchNames } from '../../core/names.ts';
import { shownName } from '../../core/own-hosts.ts';
import type { StoredDocuments } from '../control/stored-documents.ts';
import type { Alerts, ReceiverAnswer } from './alerts.ts';
import type { AlertDocuments } from './documents.ts';

export interface ReceiversPorts {
  readonly documents: AlertDocuments;
  readonly stored: StoredDocuments;
  readonly versionOf: (name: string) => number;
  readonly readNames: () => Promise<KnownNames | null>;
  readonly caughtUp: () => Promise<void>;
  readonly hasNewFormats: () => boolean;
}

export function createReceivers(ports: ReceiversPorts): Pick<Alerts, 'receivers' | 'putReceiver' | 'deleteReceiver'> {
  const { documents, stored, versionOf } = ports;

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

  function answerOf(name: string, receiver: Receiver, version: number): ReceiverAnswer {
    const { kind, url, dashboard, proxy, match, after, repeat } = receiver;
    return {
      ...{ name, version, kind, url: maskedUrl(url), dashboard },
      ...(proxy !== undefined && { proxy: maskedUrl(proxy) }),
      ...(match !== undefined && { match }),
      ...(after !== undefined && { after }),
      ...(repeat !== undefined && { repeat }),
      warnings: [...warningsAboutReceiver(receiver), ...warningsAbout(receiver)],
    };
  }

  /** @param isEdit true if the caller has read the receiver. Then a new URL keeps the other fields, but the secret only on the same server. */
  function withHidden(name: string, written: RuleJson, isEdit: boolean): RuleJson {
    const before = documents.allReceivers().get(name);
    if (before === undefined) return written;
    const { url = maskedUrl(before.url), warnings: _, ...given } = written;
    const keepsProxy = before.proxy !== undefined && given['proxy'] === maskedUrl(before.proxy);
    const rest = keepsProxy ? { ...given, proxy: before.proxy } : given;
    const { kind, dashboard: _dashboard, match: _match, after: _after, repeat: _repeat, ...hidden } = before;
    if (url === maskedUrl(before.url)) return { ...hidden, kind, ...rest };
    const isSameServer = typeof url === 'string' && URL.canParse(url) && maskedUrl(url) === maskedUrl(before.url);
    return { ...(isEdit && { ...hidden, secret: isSameServer ? hidden.secret : '' }), ...rest, url };
  }

  return {
    receivers: () => [...documents.allReceivers()].map(([name, receiver]) => answerOf(name, receiver, versionOf(name))),
    async putReceiver(name, written, version) {
      await ports.caughtUp();
      const receiver = parseReceiver(withHidden(name, written, version !== undefined));
      const newField = newFieldOf(receiver);
      if (newField !== undefined && !ports.hasNewFormats())
        throw needsNewFormats(newField, newField === 'kind' ? `the kind ${receiver.kind}` : newField);
      const newVersion = await stored.put('receiver', checkName(name), receiver, version ?? versionOf(name));
      const { warnings, ...answer } = answerOf(name, receiver, newVersion);
      return { ...answer, warnings: [...warnings, ...(await warningsAboutHosts(receiver))] };
    },
    deleteReceiver: (name) => stored.remove('receiver', name),
  };
}
