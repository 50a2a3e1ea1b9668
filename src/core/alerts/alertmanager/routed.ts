// Joins the tree of routes and the receivers of its integrations.
//
// Invariant: the tree sees the labels that PromQL shows. An Alertmanager gets the same, so nothing changes when that is switched off.
import { remembered } from '../../base/cached.ts';
import { filterValues } from '../../base/collections.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Labels, Selectable } from '../send/selection.ts';
import { askedForBy, cleaned, labelsText, managerLabels, ownLabels, withUnderscores } from './labels.ts';
import { allRoutes, isMuted, type RouteTree, routesFor, type TreeRoute } from './route-tree.ts';
import { sentLabels } from '../messages/sent-labels.ts';

export interface Routed {
  readonly tree: RouteTree;
  /** False until this broker has read the external labels, which routes may ask for. */
  isReady(): boolean;
  /** The labels with which the alert is sent. */
  labelsOf(alert: Selectable): Labels;
  routesOf(alert: Selectable): readonly TreeRoute[];
}

interface Known {
  /** What the labels depend on, besides the alert's own. */
  readonly inputs: readonly unknown[];
  readonly labels: Labels;
  readonly routes: readonly TreeRoute[];
}

const asSent = (alert: Selectable) => ({ ...alert, labels: sentLabels(alert), severityLabel: alert.severity });

/** The labels that the matchers of the file see, without the external ones. */
export const labelsOfAlert = remembered((alert: Selectable): Labels => ownLabels(asSent(alert)));

/** @param externalLabels returns null until they are read. */
export function createRouted(tree: RouteTree, externalLabels: () => Labels | null): Routed {
  // Every receiver asks about every alert in each round.
  const known = new WeakMap<Labels, Known>();
  const isAskedFor = askedForBy(allRoutes(tree.root).flatMap(({ matchers }) => matchers));

  function find(alert: Selectable): Known {
    const external = externalLabels();
    const inputs = [alert.rule, alert.subject, alert.severity, alert.seriesLabels, external];
    const before = known.get(alert.labels);
    if (before?.inputs.every((input, at) => input === inputs[at])) return before;
    const labels = cleaned({ ...external, ...managerLabels(asSent(alert)) });
    const routes = routesFor(tree.root, { ...external, ...withUnderscores(labelsOfAlert(alert), isAskedFor) });
    const found = { inputs, labels, routes };
    known.set(alert.labels, found);
    return found;
  }

  return {
    tree,
    isReady: () => externalLabels() !== null,
    labelsOf: (alert) => find(alert).labels,
    routesOf: (alert) => find(alert).routes,
  };
}

/**
 * The routes on which an alert reaches a receiver of the file. It can also get there without one, such as a test, or the cause of alerts
 * that are held back. Then the receiver's first route counts.
 */
export function routesTo(routed: Routed, receiver: string, alert: Selectable): readonly TreeRoute[] {
  const isTo = (route: TreeRoute): boolean => route.receiver === receiver;
  const own = routed.routesOf(alert).filter(isTo);
  return own.length > 0 ? own : [allRoutes(routed.tree.root).find(isTo) ?? routed.tree.root];
}

/** True if a message about the cause leaves for this receiver about as soon as one about the alert would. */
export function keepsUp(routed: Routed, receiver: string, cause: Selectable, alert: Selectable, now: Millis): boolean {
  // Only the deliveries on the first route record what they have named.
  const [route = routed.tree.root] = routesTo(routed, receiver, cause);
  const isAsFast = (own: TreeRoute): boolean =>
    Math.max(route.groupWaitMs - own.groupWaitMs, route.groupIntervalMs - own.groupIntervalMs) <=
    limits.alerts.inhibitions.updateMs;
  return !isMuted(route, now) && routesTo(routed, receiver, alert).every(isAsFast);
}

/** The alerts of a group share a message. */
export interface GroupName {
  readonly key: string;
  readonly labels: Labels;
  /** Why the group of a route is sent now. */
  readonly reason?: GroupReason;
}

/** Webhooks compare these words. */
export type GroupReason =
  | 'first notification'
  | 'new alerts added'
  | 'some alerts resolved'
  | 'all alerts resolved'
  | 'repeat interval elapsed';

export function groupAt({ key, groupBy }: Pick<TreeRoute, 'key' | 'groupBy'>, all: Labels): GroupName {
  const isNamed = (name: string): boolean => groupBy.includes(name) || groupBy.includes('...');
  const labels = filterValues(withUnderscores(all, isNamed), (_, name) => isNamed(name));
  return { key: `${key}:${labelsText(labels)}`, labels };
}
