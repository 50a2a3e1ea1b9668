// Telegraf names its machine in the label `host`, and sends no `instance`. Such a series is stored with that host, so lists, rankings and
// rules see the machine. It keeps its label `host`, and gets a mark. PromQL and remote write show a marked series as it was sent:
//
//   sent                      stored                                             PromQL
//   mem_free{host="web-1"} ─▶ web-1: mem_free{host="web-1", __instance__="none"} ─▶ mem_free{host="web-1"}
//
// Invariant: the place of a series follows from its labels alone, so all brokers choose the same. Until the format release-0.8 is on, such
// a series belongs to no host. Queries join both parts (promql/join-moved.ts).
import { remembered } from '../../base/cached.ts';
import type { HostId } from '../../base/ids.ts';
import { hostIdFrom, isInstance } from '../../base/instances.ts';
import { isLocalName } from '../../base/net/local-name.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { sortedLabels } from '../model/names.ts';
import { isOwnHost } from '../model/own-hosts.ts';
import type { Labels } from '../promql/samples.ts';
import type { Matcher } from '../promql/syntax.ts';

/** Stored data depends on this name and its value. */
export const INSTANCE_MARK = '__instance__';
const NONE = 'none';

export const MARKED: Matcher = { label: INSTANCE_MARK, op: '=', value: NONE };
export const UNMARKED: Matcher = { label: INSTANCE_MARK, op: '=', value: '' };

export const isMarked = (labels: Labels): boolean => labels[INSTANCE_MARK] === NONE;

/** A selector that names the mark sees series as they are stored: with the mark, and with their host as `instance`. */
export const namesMark = (matchers: readonly Matcher[]): boolean =>
  matchers.some(({ label }) => label === INSTANCE_MARK);

/** The matchers for the marked series of a selector that accepts a missing `instance`. */
export const forMarked = (matchers: readonly Matcher[]): Matcher[] => [
  MARKED,
  ...matchers.filter(({ label }) => label !== 'instance'),
];

/** The labels of a marked series as they were sent. */
export const asSent = remembered(({ [INSTANCE_MARK]: _, instance: __, ...labels }: Labels): Labels => labels);

/** The results of rules may name any host, and do not show that it is alive. */
export const isResultOfRule = (metric: string): boolean => /:|^ALERTS/.test(metric);

/** For a series without `instance`: true if it belongs to the host in its label `host`. */
export function namesHost(metric: string, labels: Labels): boolean {
  const name = labels['host'];
  if (name === undefined || isResultOfRule(metric)) return false;
  // A name such as `localhost` does not say which machine it means.
  return isInstance(name) && !isOwnHost(name) && !isLocalName(name);
}

export interface PlacedSeries {
  readonly host: HostId;
  readonly series: SeriesDefinition;
}

/** Where a series without `instance` is stored; null if it belongs to no host. */
export function byHostLabel(series: SeriesDefinition): PlacedSeries | null {
  if (!namesHost(series.metric, series.labels)) return null;
  const labels = sortedLabels({ ...series.labels, [INSTANCE_MARK]: NONE });
  return { host: hostIdFrom(series.labels['host'] ?? ''), series: { ...series, labels } };
}
