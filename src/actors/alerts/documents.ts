// Rules, silences and receivers as they are stored now.
import { routeTreeKind, TREE_NAME } from '../../core/alerts/alertmanager/route-tree.ts';
import { createRouted, type Routed } from '../../core/alerts/alertmanager/routed.ts';
import { builtInRules } from '../../core/alerts/built-in.ts';
import { inhibitionKind } from '../../core/alerts/inhibitions/inhibition.ts';
import { receiverKind, ruleKind, silenceKind } from '../../core/alerts/kinds.ts';
import type { Receiver } from '../../core/alerts/receiver.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { SERVICE_RULES, withQueryOfRelease } from '../../core/alerts/service-rules.ts';
import type { Labels } from '../../core/alerts/selection.ts';
import type { Silence } from '../../core/alerts/silence.ts';
import { THING_RULES } from '../../core/alerts/things/all.ts';
import { cached } from '../../core/cached.ts';
import { type Feature, FEATURES } from '../../core/control/features.ts';
import { UPKEEP_RULES } from '../../core/upkeep/rules.ts';
import { type DocumentPorts, openDocuments } from '../control/document-store.ts';

export const openAlertStores = (ports: DocumentPorts) => ({
  rules: openDocuments(ruleKind, ports),
  silences: openDocuments(silenceKind, ports),
  receivers: openDocuments(receiverKind, ports),
  inhibitions: openDocuments(inhibitionKind, ports),
  routes: openDocuments(routeTreeKind, ports),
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
  /** The routes of alertmanager.yml. The receivers of its integrations have them, too. */
  routed(): Routed | undefined;
}

/** The rules about services that release 0.3.0 has. */
const OF_RELEASE_0_3 = [
  'postgresql-down',
  'postgresql-connections-full',
  'postgresql-replication-broken',
  'postgresql-replica-cut-off',
  'postgresql-replica-late',
  'postgresql-replica-behind',
  'postgresql-archiving-fails',
  'postgresql-ids-running-out',
  'redis-down',
  'redis-connections-full',
  'redis-memory-full',
  'redis-replication-broken',
  'redis-replica-late',
  'redis-saving-fails',
  'nginx-down',
  'nginx-connections-full',
];

/** An older broker that became the leader would end the alerts of a rule that it lacks. So each new built-in rule waits for a format. */
const FORMAT_OF_RULE: ReadonlyMap<string, Feature> = new Map(
  [
    ...[...SERVICE_RULES.keys()].filter((name) => !OF_RELEASE_0_3.includes(name)),
    ...THING_RULES.keys(),
    ...Object.keys(UPKEEP_RULES),
    'history-removed-early',
    'remote-write-failing',
    'rule-blind',
    'samples-dropped',
  ].map((name) => [name, 'release-0.4']),
);

function* usableBuiltIn(has: (feature: Feature) => boolean): Iterable<[string, Rule]> {
  for (const [name, rule] of builtInRules) {
    const format = FORMAT_OF_RULE.get(name);
    if (format === undefined || has(format)) yield [name, rule];
  }
}

export const getsAlerts = ([, { kind }]: readonly [string, Receiver]): boolean => kind !== 'heartbeat';
/** The rosters are cached for each map of receivers. */
const withoutHeartbeats = new WeakMap<ReadonlyMap<string, Receiver>, ReadonlyMap<string, Receiver>>();

/** A receiver stays the same object until it or the routes change, because senders remember things about it. */
function joinRoutes(stores: AlertStores, externalLabels: () => Labels | null) {
  const joined = new WeakMap<object, { readonly routed: Routed; readonly ofReceivers: WeakMap<Receiver, Receiver> }>();
  let last: { readonly inputs: readonly unknown[]; readonly all: ReadonlyMap<string, Receiver> } | undefined;

  function current() {
    const tree = stores.routes.all().get(TREE_NAME);
    return (
      tree && cached(joined, tree, () => ({ routed: createRouted(tree, externalLabels), ofReceivers: new WeakMap() }))
    );
  }

  function allReceivers(): ReadonlyMap<string, Receiver> {
    const stored = stores.receivers.all();
    const known = current();
    if (known === undefined) return stored;
    if (last?.inputs[0] === stored && last.inputs[1] === known) return last.all;
    const withRoutes = (receiver: Receiver): Receiver =>
      receiver.alertmanager
        ? cached(known.ofReceivers, receiver, () => ({ ...receiver, routed: known.routed }))
        : receiver;
    last = {
      inputs: [stored, known],
      all: new Map([...stored].map(([name, receiver]) => [name, withRoutes(receiver)])),
    };
    return last.all;
  }

  return { allReceivers, routed: () => current()?.routed };
}

export function createAlertDocuments(
  stores: AlertStores,
  has: (feature: Feature) => boolean,
  externalLabels: () => Labels | null = () => ({}),
): AlertDocuments {
  let before: readonly unknown[] = [];
  let builtIn: readonly [string, Rule][] = [];
  let all = builtInRules;
  const ofRelease = ([name, rule]: readonly [string, Rule]) =>
    [name, withQueryOfRelease(rule, has('release-0.4'))] as const;
  const { allReceivers, routed } = joinRoutes(stores, externalLabels);
  return {
    rules() {
      const [formats, stored] = [FEATURES.filter(has).length, stores.rules.all()];
      if (formats !== before[0]) builtIn = [...usableBuiltIn(has)];
      if (formats !== before[0] || stored !== before[1])
        [before, all] = [[formats, stored], new Map([...builtIn, ...stored].map(ofRelease))];
      return all;
    },
    silences: stores.silences.all,
    receivers: () => cached(withoutHeartbeats, allReceivers(), (map) => new Map([...map].filter(getsAlerts))),
    allReceivers,
    routed,
  };
}
