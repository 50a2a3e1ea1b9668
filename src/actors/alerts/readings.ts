// The input of alert rules: samples of the hosts, reduced by host, and metrics that the brokers compute (core/alerts/built-in.ts).
import { isBuiltInMetric, BUILT_IN_METRICS, type BuiltInMetric } from '../../core/alerts/built-in.ts';
import { levelOf, worseOf } from '../../core/alerts/level.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { TREND_STEPS, valueAhead } from '../../core/alerts/trend.ts';
import type { KnownNames } from '../../core/alerts/warnings.ts';
import type { ControlState } from '../../core/control/control-state.ts';
import type { BrokerId, Millis } from '../../core/ids.ts';
import { formerHostId } from '../../core/instances.ts';
import { limits } from '../../core/limits.ts';
import { labelOf, matchNames } from '../../core/names.ts';
import { isOwnHost, matchHosts, NO_HOST, ownHostOf, shownName } from '../../core/own-hosts.ts';
import { vedette } from '../../core/proto.ts';
import { each, type Work } from '../../core/work.ts';
import type { Clock } from '../../streams/clock.ts';
import { runWork } from '../../streams/run-work.ts';
import { createFetchHosts, type HostAnswer, type HostsAnswer } from '../queries/fetch-hosts.ts';
import type { CallOptions, MonitorClient } from '../api/monitor-client.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';
import type { ClusterTrouble } from './excuses.ts';
import { createPrometheusReading } from './prometheus-reading.ts';
import { promqlValues, type RuleQueries } from './promql-values.ts';
import { isReadBySeries, screenedSamples, seriesSamples, subjectSeries } from './rule-samples.ts';
import { lastPoint, type SeriesByHost, seriesByHost, withoutExempt, withRelated } from './series-values.ts';

export interface Reading {
  /** The value of each subject. A subject is what an alert is about: a host, a broker, a receiver, a set of labels, or `cluster`. */
  readonly values: ReadonlyMap<string, number>;
  /** Known reasons, for the placeholder {reason} of messages. */
  readonly reasons?: ReadonlyMap<string, string>;
  /** The series behind the value of a subject. They may be missing if the value is normal. */
  readonly series?: SeriesByHost;
  /** True if the rows of some shards are missing from the values. */
  readonly isPartial?: boolean;
  /** The rule fails for this reason, but the values count. */
  readonly problem?: string;
  /** True if the alert of a subject without a value is over: the host or the series no longer exists. */
  isGone(subject: string): boolean;
  /**
   * The time up to which the rows of a subject have arrived; null if some are missing. Late or missing rows look like a recovery, or like a
   * deleted series. Readings that do not depend on rows leave this out.
   */
  readonly arrivedUntil?: (subject: string, firedMs: Millis) => Millis | null;
}

export interface Readings {
  /** Rejects with a VedetteError if nothing can be read now. @param alerted the hosts for which the rule has alerts. */
  read(rule: Rule, alerted?: ReadonlySet<string>): Promise<Reading>;
  /** Fetches the list of hosts. Call it before each round of `read`. */
  refresh(): Promise<void>;
  /** The hosts, as they were at the start of this round. */
  hosts(): ReadonlyMap<string, HostAnswer>;
  /** The names that rules can use now; null if they cannot be read. */
  names(): Promise<KnownNames | null>;
}

export interface ReadingsPorts {
  readonly pool: QueryPool;
  readonly promql: RuleQueries;
  readonly clock: Clock;
  readonly state: Pick<ControlState, 'brokers' | 'events'>;
  /** The number of shards whose leader this broker does not know. */
  readonly leaderlessShards: () => number;
  readonly overloadedBrokers: () => number;
  readonly clocks: () => Pick<ClusterTrouble, 'heard' | 'doubtedClocks'>;
  /** Clients of the brokers to which this one is connected. */
  readonly others: () => readonly MonitorClient[];
  /** The time to add to the timeout of a call to one of them, because the links are slow. */
  readonly slackMs?: (() => Millis) | undefined;
  readonly receivers: () => ReadonlyMap<string, unknown>;
  /** The outcome of the last message to each receiver (notifier.ts). */
  readonly outcomes: () => ReadonlyMap<string, string | null>;
}

const ELECTIONS_WITHIN_MS: Millis = 10 * 60 * 1000;
const NAMES_WITHIN_MS: Millis = 5 * 60 * 1000;
/** The period for usual values: twelve times five minutes. */
const USUAL_STEPS = 12;
const USUAL_STEP_MS: Millis = 5 * 60 * 1000;
const OWN_HOSTS = 'vedette/*';
const { usualRateMin, rowsLateMs } = limits.alerts;
const { deadlineMs } = limits.queries;
const NO_HOSTS: HostsAnswer = { hosts: [], complete: false, reason: '' };

export function createReadings(ports: ReadingsPorts): Readings {
  const { pool, clock, state, leaderlessShards } = ports;
  const fetchHosts = createFetchHosts(pool);
  const prometheusReading = createPrometheusReading(ports.promql, clock);
  /** The hosts, as they were at the start of this round. Targets that Prometheus has removed count as deleted. */
  let hosts: ReadonlyMap<string, HostAnswer> = new Map();
  let hasAllHosts = false;

  function hostReading(rule: Rule, valueOf: (host: HostAnswer) => number | null): Reading {
    const isNamed = matchHosts(rule.hosts);
    const labels = Object.entries(rule.labels).map(([name, value]) => [name, matchNames([value])] as const);
    const isWanted = (host: HostAnswer) =>
      isNamed(host.hostId) && labels.every(([name, matches]) => matches(labelOf(host.labels, name) ?? ''));
    const values = new Map<string, number>();
    for (const host of hosts.values()) {
      const value = host.current && isWanted(host) ? valueOf(host) : null;
      if (value !== null) values.set(host.hostId, value);
    }
    return {
      values,
      isGone(subject) {
        const host = hosts.get(subject);
        return host === undefined ? isDeleted(subject) : !isWanted(host);
      },
    };
  }

  /** @param hasValue false if the rows have no value for the subject. */
  function arrivedUntil(subject: string, hasValue: boolean): Millis | null {
    const surelyArrived = clock.now() - rowsLateMs;
    if (isOwnHost(subject))
      return (state.events.observed?.away ?? []).some((id) => ownHostOf(id) === subject) ? null : surelyArrived;
    const host = hosts.get(subject);
    if (host === undefined) return hasAllHosts ? surelyArrived : null;
    // A host that has never sent a heartbeat is `unseen` even while it sends rows.
    if (!host.current || !['online', 'unseen'].includes(host.state) || host.lastSeen === null) return null;
    // A heartbeat also counts as seen, and may arrive before the rows.
    return hasValue ? host.lastSeen : Math.min(host.lastSeen, surelyArrived);
  }

  /** Like `arrivedUntil`, for all hosts of a rule that have reported since its alert fired. */
  function allArrivedUntil(rule: Rule, firedMs: Millis): Millis | null {
    const isNamed = matchHosts(rule.hosts);
    const labels = Object.entries(rule.labels).map(([name, value]) => [name, matchNames([value])] as const);
    let until = clock.now() - rowsLateMs;
    for (const host of hosts.values()) {
      // If a host does not have a label, its series may have it.
      const isOther = labels.some(
        ([name, matches]) => Object.hasOwn(host.labels, name) && !matches(host.labels[name] ?? ''),
      );
      if (isOther || !isNamed(host.hostId) || (host.lastSeen ?? 0) < firedMs) continue;
      const arrived = arrivedUntil(host.hostId, true);
      if (arrived === null) return null;
      until = Math.min(until, arrived);
    }
    return until;
  }

  const isDeleted = (subject: string): boolean =>
    isOwnHost(subject)
      ? ![...state.brokers.keys()].some((id) => id === shownName(subject))
      : hasAllHosts && !hosts.has(subject);

  /** The answers of the brokers to which this one is connected. Calls that fail are left out. */
  async function askOthers<T>(ask: (client: MonitorClient, options: CallOptions) => Promise<T>): Promise<T[]> {
    const options = { deadlineMs: deadlineMs + (ports.slackMs?.() ?? 0) };
    const answers = await Promise.allSettled(ports.others().map((client) => ask(client, options)));
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }

  /** If another broker is connected to one that this broker cannot reach, only a link is broken. */
  async function brokerReading(): Promise<Reading> {
    const ids = [...state.brokers.keys()];
    const away = state.events.observed?.away ?? [];
    const answers = away.length === 0 ? [] : await askOthers((client, options) => client.listBrokers(options));
    const isUp = (id: BrokerId) =>
      answers.some(({ brokers }) => brokers.some((broker) => broker.brokerId === id && broker.state === 'up'));
    return {
      values: new Map(ids.map((id) => [id, Number(away.includes(id) && !isUp(id))])),
      isGone: (subject) => !ids.some((id) => id === subject),
    };
  }

  /** This broker may not be connected to the leader of a shard. If another one can read the shard, it has a leader. */
  async function shardReading(): Promise<Reading> {
    const leaderless = leaderlessShards();
    if (leaderless === 0) return clusterReading(0);
    const answers = await askOthers((client, options) => client.listHosts({ limit: 1 }, options));
    return clusterReading(Math.min(leaderless, ...answers.map(({ missingShards }) => missingShards.length)));
  }

  /** A broker that is not heard has no value, so its alert stays as it is. */
  function clockReading(): Reading {
    const { heard, doubtedClocks } = ports.clocks();
    return {
      values: new Map(heard.map((id) => [id, Number(doubtedClocks.includes(id))])),
      isGone: (subject) => ![...state.brokers.keys()].some((id) => id === subject),
    };
  }

  function receiverReading(): Reading {
    const receivers = ports.receivers();
    const outcomes = [...ports.outcomes()].filter(([name]) => receivers.has(name));
    return {
      values: new Map(outcomes.map(([name, reason]) => [name, Number(reason !== null)])),
      reasons: new Map(outcomes.flatMap(([name, reason]) => (reason === null ? [] : [[name, reason]]))),
      isGone: (subject) => !receivers.has(subject),
    };
  }

  const clusterReading = (value: number): Reading => ({ values: new Map([['cluster', value]]), isGone: () => false });

  /**
   * Compares the latest rate with the rates of the last hour. Returns its ratio to the highest one if it is higher, or to the lowest one if
   * it is lower. Returns 1 if it is in between, or if the rates are too low to compare. Returns null if some rates are missing.
   */
  async function rateChange(counter: string, now: Millis): Promise<number | null> {
    const endMs = Math.floor(now / USUAL_STEP_MS) * USUAL_STEP_MS;
    const request = {
      metric: counter,
      function: 'rate',
      hostIds: [OWN_HOSTS],
      startTime: toTimestamp(endMs - (USUAL_STEPS + 1) * USUAL_STEP_MS),
      endTime: toTimestamp(endMs - 1),
      stepMs: USUAL_STEP_MS,
      consistency: vedette.v1.Consistency.EVENTUAL,
    };
    const { series, complete } = await pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs }));
    const rates = series[0]?.values ?? [];
    if (!complete || rates.length <= USUAL_STEPS) return null;
    const rate = rates.at(-1) ?? 0;
    const usual = rates.slice(0, -1);
    const [least, most] = [Math.min(...usual), Math.max(...usual, usualRateMin)];
    if (rate > most) return rate / most;
    return rate < least && least >= usualRateMin ? rate / least : 1;
  }

  const changeReading = async (counter: string): Promise<Reading> => {
    const value = await rateChange(counter, clock.now());
    return value === null ? { values: new Map(), isGone: () => false } : clusterReading(value);
  };

  function builtInReading(metric: BuiltInMetric, rule: Rule): Reading | Promise<Reading> {
    switch (metric) {
      case 'vedette.host.offline': {
        // A host that release 0.1.0 named differently goes on under its new id.
        const renamed = new Set<string>([...hosts.keys()].filter((id) => id.includes('~')).map(formerHostId));
        return hostReading(rule, ({ hostId, state: now }) =>
          now === 'unseen' ? null : Number(now === 'offline' && !renamed.has(hostId)),
        );
      }
      case 'vedette.host.clock_skew':
        return hostReading(rule, (host) => (host.state === 'online' ? Math.abs(host.clockSkewMs) / 1000 : null));
      case 'vedette.host.agents':
        return hostReading(rule, ({ duplicates }) => Math.max(1, duplicates.length));
      case 'vedette.host.rejected':
        return {
          ...hostReading(rule, ({ rejection }) => Number(rejection !== '')),
          reasons: new Map(
            [...hosts.values()].flatMap(({ hostId, rejection }) => (rejection ? [[hostId, rejection]] : [])),
          ),
        };
      case 'vedette.broker.down':
        return brokerReading();
      case 'vedette.broker.clock_in_doubt':
        return clockReading();
      case 'vedette.receiver.failing':
        return receiverReading();
      case 'vedette.cluster.elections': {
        const since = clock.now() - ELECTIONS_WITHIN_MS;
        return clusterReading(
          state.events.all.filter((event) => event.state === 'leader' && event.atMs >= since).length,
        );
      }
      case 'vedette.cluster.leaderless_shards':
        return shardReading();
      case 'vedette.cluster.overloaded_brokers':
        return clusterReading(ports.overloadedBrokers());
      case 'vedette.cluster.rows_change':
        return changeReading('vedette_acked_rows_total');
      case 'vedette.cluster.queries_change':
        return changeReading('vedette_queries_total');
    }
  }

  async function queryReading(rule: Rule): Promise<Reading> {
    const now = clock.now();
    const range = { startMs: now, endMs: now, stepMs: 1_000 };
    const answer = await ports.promql.query(rule.promql, range, { isRule: true });
    const { values, series, complete } = await runWork(promqlValues(answer, rule), clock);
    return {
      values,
      series,
      isPartial: !complete,
      // Only a host can be gone. The other subjects are `cluster`, and sets of labels.
      isGone: (subject) => subject !== 'cluster' && !subject.includes('=') && isDeleted(subject),
      arrivedUntil: (subject) => (complete ? arrivedUntil(subject, values.has(subject)) : null),
    };
  }

  async function sampleReading(rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> {
    const { windowMs, aheadMs } = rule;
    const now = clock.now();
    const stepMs = aheadMs === 0 ? 0 : Math.ceil(windowMs / TREND_STEPS);
    const range = { startMs: now - windowMs, endMs: now, stepMs };
    const values = new Map<string, number>();
    const withSamples = new Set<string>();
    const valueOf = (entry: vedette.v1.IAggregateSeries): number | null =>
      aheadMs === 0 ? lastPoint(entry) : valueAhead(entry.timestampsMs ?? [], entry.values ?? [], windowMs, aheadMs);
    const isSuspect = (entry: vedette.v1.IAggregateSeries): boolean =>
      alerted.has(subjectSeries(rule, entry).subject) || levelOf(rule, valueOf(entry) ?? rule.recover) !== 'normal';
    const { series, complete } = await screenedSamples(pool, rule, range, isSuspect);
    const add = (entry: vedette.v1.IAggregateSeries) => {
      const [{ subject }, value] = [subjectSeries(rule, entry), valueOf(entry)];
      if (value !== null) values.set(subject, worseOf(rule, value, values.get(subject)));
      withSamples.add(subject);
    };
    const run = <T>(work: Work<T>): Promise<T> => runWork(work, clock);
    await run(each(series, 300, add));
    if (rule.together) {
      // The leader reports its own rows. So if no broker has the series, it no longer exists. For example, Redis is no longer used.
      const isSeriesGone = complete && series.length === 0 && rule.hosts.some(isOwnHost);
      return {
        values,
        isPartial: !complete,
        isGone: (subject) => subject !== 'cluster' || isSeriesGone,
        arrivedUntil: (_, firedMs) => (complete ? allArrivedUntil(rule, firedMs) : null),
      };
    }
    const failing = [...values].flatMap(([host, value]) => (levelOf(rule, value) === 'normal' ? [] : [host]));
    const detailed = isReadBySeries(rule)
      ? series
      : failing.length === 0
        ? []
        : await seriesSamples(pool, rule, failing, range);
    const isNamed = matchHosts(rule.hosts);
    const byHost = await withRelated({ pool, run }, rule, await run(seriesByHost(detailed, valueOf)), failing, now);
    return {
      ...withoutExempt(rule, failing, values, byHost),
      isGone: (subject) => !withSamples.has(subject),
      arrivedUntil(subject) {
        if (isDeleted(subject) || !isNamed(subject)) return Number.POSITIVE_INFINITY;
        return complete || values.has(subject) ? arrivedUntil(subject, values.has(subject)) : null;
      },
    };
  }

  async function names(): Promise<KnownNames> {
    const startTime = toTimestamp(clock.now() - NAMES_WITHIN_MS);
    const request = { metric: '*', function: 'count', groupBy: ['series'], startTime };
    const [{ series }, { hosts: all }] = await Promise.all([
      pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })),
      fetchHosts(['*', OWN_HOSTS]),
    ]);
    const [metrics, counters] = [new Set<string>(), new Set<string>()];
    const labels = new Map<string, Set<string>>();
    const addLabels = (named: Readonly<Record<string, string>>) => {
      for (const [label, value] of Object.entries(named))
        labels.set(label, (labels.get(label) ?? new Set()).add(value));
    };
    const add = ({ group, kind }: vedette.v1.IAggregateSeries) => {
      const metric = group?.['metric'] ?? '';
      metrics.add(metric);
      if (kind === vedette.v1.MetricKind.COUNTER) counters.add(metric);
      addLabels(group ?? {});
    };
    await runWork(each(series, 200, add), clock);
    for (const host of all) addLabels(host.labels);
    return {
      metrics: [...new Set([...metrics, ...BUILT_IN_METRICS])],
      counters: [...counters],
      hosts: [...all.map(({ hostId }) => hostId), ...[...state.brokers.keys()].map(ownHostOf), NO_HOST],
      labels,
    };
  }

  return {
    hosts: () => hosts,
    names: () => names().catch(() => null),
    async refresh() {
      const answer = await fetchHosts([]).catch(() => NO_HOSTS);
      hosts = new Map(answer.hosts.flatMap((host) => (host.state === 'removed' ? [] : [[host.hostId, host]])));
      hasAllHosts = answer.complete;
    },
    async read(rule, alerted = new Set()) {
      if (isBuiltInMetric(rule.metric)) return builtInReading(rule.metric, rule);
      if (rule.prometheus !== null) return prometheusReading(rule, rule.prometheus);
      return rule.promql === '' ? sampleReading(rule, alerted) : queryReading(rule);
    },
  };
}
