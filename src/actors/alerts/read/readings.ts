// The input of alert rules: samples of the hosts, results of queries, and metrics that the brokers compute (built-in-reading.ts). A reading
// also says whether a missing value means that a problem is over, or only that rows are late.
import { OVER_LIMIT_METRIC } from '../../../core/alerts/rules/broker-rules.ts';
import { isBuiltInMetric } from '../../../core/alerts/rules/built-in.ts';
import { levelOf, worseOf } from '../../../core/alerts/judge/level.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { TREND_STEPS, valueAhead } from '../../../core/alerts/judge/trend.ts';
import { SHARD_MISSING } from '../../../core/alerts/judge/verdict.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isOwnHost, matchHosts, ownHostOf, shownName } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { each } from '../../../core/base/work.ts';
import { namesIn } from '../../../core/features/names/host-names.ts';
import { runWork } from '../../../streams/run-work.ts';
import { type BuiltInPorts, createBuiltInReading } from './built-in-reading.ts';
import type { AlertContext } from '../context.ts';
import { type EarlierPorts, holdEarlierTroubles } from './earlier-troubles.ts';
import { mayBeSilent } from '../../../core/data/model/quiet-targets.ts';
import { createHostList, type HostList } from './host-list.ts';
import { type PartsPorts, withoutAccepted } from './parts.ts';
import { createPrometheusReading } from './prometheus-reading.ts';
import { promqlValues } from './promql-values.ts';
import { isReadBySeries, lastRange, ownerOf, screenedSamples, screenOf } from './rule-samples.ts';
import { createSeriesDetails, lastPoint, seriesByHost } from './series-values.ts';
import { createMetricPresence, type MetricPresence } from './metric-presence.ts';
import { failIfNativeIsMissed } from './missed-natives.ts';
import type { Reading } from './reading.ts';
import { refusalText } from './refusal-reading.ts';

export interface Readings extends Pick<MetricPresence, 'neededRules'> {
  /** Rejects with a VedetteError if nothing can be read now. @param alerted the hosts for which the rule has alerts. */
  read(rule: Rule, alerted?: ReadonlySet<string>): Promise<Reading>;
  /** Fetches the list of hosts. Call it before each round of `read`. @param withQueries false if the round reads no samples. */
  refresh(withQueries?: boolean): Promise<void>;
  readonly list: HostList;
}

const { rowsLateMs } = limits.alerts;

const valuesFor =
  ({ windowMs, aheadMs }: Rule) =>
  (entry: vedette.v1.IAggregateSeries): number | null =>
    aheadMs === 0 ? lastPoint(entry) : valueAhead(entry.timestampsMs ?? [], entry.values ?? [], windowMs, aheadMs);

/** Call this before a query. A list that is fetched while it runs would vouch for rows that it has not seen. */
function arrivalsBy(list: HostList, { clock, state }: BuiltInPorts) {
  const hosts = list.hosts();
  const isComplete = list.isComplete();
  /** @param hasValue false if the rows have no value for the subject. */
  return (subject: string, hasValue: boolean): Millis | string => {
    const surelyArrived = clock.now() - rowsLateMs;
    const isAway = state.events.observed?.away.some((id) => ownHostOf(id) === subject);
    if (isOwnHost(subject)) return isAway ? `${shownName(subject)} does not answer` : surelyArrived;
    const host = hosts.get(subject);
    if (host === undefined) return isComplete ? surelyArrived : SHARD_MISSING;
    if (!host.current) return SHARD_MISSING;
    // It may have ended or be idle, so no later sample need come.
    if (mayBeSilent(host)) return surelyArrived;
    if (host.state === 'offline') return `${subject} is offline`;
    // A host that has never sent a heartbeat is `unseen` even while it sends rows.
    if (!['online', 'unseen'].includes(host.state) || host.lastSeen === null) return `${subject} does not report`;
    // A heartbeat also counts as seen, and may arrive before the rows.
    return hasValue ? host.lastSeen : Math.min(host.lastSeen, surelyArrived);
  };
}

export function createReadings(
  ports: BuiltInPorts & EarlierPorts & PartsPorts & Pick<AlertContext, 'externalLabels'>,
): Readings {
  const { pool, clock, state } = ports;
  const list = createHostList(ports, namesIn(state));
  const presence = createMetricPresence(ports);
  const withDetails = createSeriesDetails(ports, list);
  const withHolds = holdEarlierTroubles(ports);
  const unlessNativeIsMissed = failIfNativeIsMissed(ports);
  const prometheusReading = createPrometheusReading(ports);

  const isDeleted = (subject: string): boolean =>
    isOwnHost(subject)
      ? ![...state.brokers.keys()].some((id) => id === shownName(subject))
      : list.isComplete() && !list.hosts().has(subject);
  const builtInReading = createBuiltInReading({ ...ports, rules: presence.neededRules }, list, isDeleted);

  async function queryReading(rule: Rule): Promise<Reading> {
    const now = clock.now();
    const arrivedUntil = arrivalsBy(list, ports);
    const answer = await ports.promql.query(rule.promql, { startMs: now, endMs: now, stepMs: 1_000 }, { isRule: true });
    const { values, series, complete } = await runWork(promqlValues(answer, rule), clock);
    return {
      values,
      series,
      isPartial: !complete,
      // Only a host can be gone. The other subjects are `cluster`, and sets of labels.
      isGone: (subject) => subject !== 'cluster' && !subject.includes('=') && isDeleted(subject),
      arrivedUntil: (subject) => (complete ? arrivedUntil(subject, values.has(subject)) : SHARD_MISSING),
    };
  }

  async function sampleReading(rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> {
    const range = lastRange(clock, rule.windowMs, rule.aheadMs === 0 ? 0 : Math.ceil(rule.windowMs / TREND_STEPS));
    const values = new Map<string, number>();
    const withSamples = new Set<string>();
    const valueOf = valuesFor(rule);
    const isSuspect = (entry: vedette.v1.IAggregateSeries): boolean =>
      alerted.has(ownerOf(rule, entry)) || levelOf(rule, valueOf(entry) ?? rule.recover) !== 'normal';
    const arrivedUntil = arrivalsBy(list, ports);
    const screen = screenOf(rule, alerted);
    const { series, complete } = await screenedSamples(pool, rule, { screen, ...range }, isSuspect);
    const add = (entry: vedette.v1.IAggregateSeries) => {
      const subject = ownerOf(rule, entry);
      if (list.isFormerName(subject)) return;
      const value = valueOf(entry);
      if (value !== null) values.set(subject, worseOf(rule, value, values.get(subject)));
      withSamples.add(subject);
    };
    await runWork(each(series, 300, add), clock);
    if (rule.together) {
      // The leader reports its own rows. So if no broker has the series, it no longer exists. For example, Redis is no longer used.
      const isSeriesGone = complete && series.length === 0 && rule.hosts.some(isOwnHost);
      const overLimit = rule.metric === OVER_LIMIT_METRIC ? refusalText(ports.refusals(), 'series-limit') : '';
      return {
        values,
        ...(overLimit && { reasons: new Map([['cluster', overLimit]]) }),
        isPartial: !complete,
        isGone: (subject) => subject !== 'cluster' || isSeriesGone,
        arrivedUntil: () => (complete ? clock.now() - rowsLateMs : SHARD_MISSING),
      };
    }
    const isNamed = matchHosts(rule.hosts);
    const byHost = isReadBySeries(rule) ? await runWork(seriesByHost(series, valueOf), clock) : new Map();
    return {
      values,
      series: await withDetails(rule, values, byHost, alerted),
      // The shards may have left out any other host.
      isGone: (subject) => alerted.has(subject) && !withSamples.has(subject),
      arrivedUntil(subject) {
        if (isDeleted(subject) || !isNamed(subject)) return undefined;
        return complete || values.has(subject) ? arrivedUntil(subject, values.has(subject)) : SHARD_MISSING;
      },
    };
  }

  async function plainReading(rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> {
    if (isBuiltInMetric(rule.metric)) return builtInReading[rule.metric](rule, alerted);
    if (rule.prometheus !== null) return prometheusReading(rule, rule.prometheus);
    if (alerted.size === 0 && (await presence.lacks(rule))) return { values: new Map(), isGone: () => false };
    return withHolds(rule, await (rule.promql === '' ? sampleReading(rule, alerted) : queryReading(rule)));
  }

  return {
    list,
    neededRules: presence.neededRules,
    refresh(withQueries = true) {
      if (withQueries) presence.refresh();
      return list.refresh();
    },
    read(rule, alerted = new Set()) {
      const reading = unlessNativeIsMissed(rule, alerted, plainReading(rule, alerted));
      return rule.parts === '' ? reading : reading.then((plain) => withoutAccepted(ports, rule, plain));
    },
  };
}
