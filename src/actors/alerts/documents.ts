// Rules, silences and receivers as they are stored now.
import { builtInRules } from '../../core/alerts/built-in.ts';
import { parseReceiver, type Receiver } from '../../core/alerts/receiver.ts';
import { parseStoredRule, type Rule } from '../../core/alerts/rule.ts';
import { parseSilence, type Silence } from '../../core/alerts/silence.ts';
import type { StoredDocuments } from '../control/stored-documents.ts';

export interface AlertDocuments {
  /** Includes built-in rules that are not replaced. */
  rules(): ReadonlyMap<string, Rule>;
  silences(): ReadonlyMap<string, Silence>;
  /** The receivers of alerts. */
  receivers(): ReadonlyMap<string, Receiver>;
  /** Includes those of heartbeats, which get no alerts. */
  allReceivers(): ReadonlyMap<string, Receiver>;
}

/** A broker of release 0.1.0 that became the leader would end the alerts of single series, and begin those of their hosts. */
const builtInByHost: ReadonlyMap<string, Rule> = new Map(
  [...builtInRules].map(([name, rule]) => [name, { ...rule, each: 'host' }]),
);

/** @param hasNewFormats true once the cluster has the feature `alerts`. */
export function createAlertDocuments(
  { parsed }: Pick<StoredDocuments, 'parsed'>,
  hasNewFormats: () => boolean,
): AlertDocuments {
  const storedRules = parsed('rule', parseStoredRule);
  let before: readonly unknown[] = [];
  let all = builtInRules;
  const allReceivers = parsed('receiver', (_, written) => parseReceiver(written));
  return {
    rules() {
      const [builtIn, stored] = [hasNewFormats() ? builtInRules : builtInByHost, storedRules()];
      if (builtIn !== before[0] || stored !== before[1])
        [before, all] = [[builtIn, stored], new Map([...builtIn, ...stored])];
      return all;
    },
    silences: parsed('silence', (_, written) => parseSilence(written, null)),
    receivers: () => new Map([...allReceivers()].filter(([, { kind }]) => kind !== 'heartbeat')),
    allReceivers,
  };
}
