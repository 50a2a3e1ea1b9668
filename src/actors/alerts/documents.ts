// Rules, silences and receivers as they are stored now.
import { builtInRules, withFormerMetric } from '../../core/alerts/built-in.ts';
import { receiverKind, ruleKind, silenceKind } from '../../core/alerts/kinds.ts';
import type { Receiver } from '../../core/alerts/receiver.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { SERVICE_RULES } from '../../core/alerts/service-rules.ts';
import type { Silence } from '../../core/alerts/silence.ts';
import type { Feature } from '../../core/control/features.ts';
import { type DocumentPorts, openDocuments } from '../control/document-store.ts';

export const openAlertStores = (ports: DocumentPorts) => ({
  rules: openDocuments(ruleKind, ports),
  silences: openDocuments(silenceKind, ports),
  receivers: openDocuments(receiverKind, ports),
});
export type AlertStores = ReturnType<typeof openAlertStores>;

export interface AlertDocuments {
  /** Includes built-in rules that are not replaced. */
  rules(): ReadonlyMap<string, Rule>;
  silences(): ReadonlyMap<string, Silence>;
  /** The receivers of alerts. */
  receivers(): ReadonlyMap<string, Receiver>;
  /** Includes those of heartbeats, which get no alerts. */
  allReceivers(): ReadonlyMap<string, Receiver>;
}

/** A broker of release 0.2.0 that became the leader would end the alerts about services. */
const builtInWithoutServices: ReadonlyMap<string, Rule> = new Map(
  [...builtInRules].filter(([name]) => !SERVICE_RULES.has(name)),
);

const builtInWithoutJobs: ReadonlyMap<string, Rule> = new Map(
  [...builtInWithoutServices].map(([name, rule]) => [name, withFormerMetric(rule)]),
);

/** A broker of release 0.1.0 that became the leader would end the alerts of single series, and begin those of their hosts. */
const builtInByHost: ReadonlyMap<string, Rule> = new Map(
  [...builtInWithoutJobs].map(([name, rule]) => [name, { ...rule, each: 'host' }]),
);

export function createAlertDocuments(stores: AlertStores, has: (feature: Feature) => boolean): AlertDocuments {
  let before: readonly unknown[] = [];
  let all = builtInRules;
  const allReceivers = stores.receivers.all;
  return {
    rules() {
      const withJobs = has('service-alerts') ? builtInRules : builtInWithoutServices;
      const builtIn = has('jobs') ? withJobs : has('alerts') ? builtInWithoutJobs : builtInByHost;
      const stored = stores.rules.all();
      if (builtIn !== before[0] || stored !== before[1])
        [before, all] = [[builtIn, stored], new Map([...builtIn, ...stored])];
      return all;
    },
    silences: stores.silences.all,
    receivers: () => new Map([...allReceivers()].filter(([, { kind }]) => kind !== 'heartbeat')),
    allReceivers,
  };
}
