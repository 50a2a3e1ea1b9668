// The metrics about hosts, brokers, receivers, rules, checks and the cluster that the leader computes for alert rules (core/alerts/rules/built-in.ts).
import type { BuiltInMetric } from '../../../core/alerts/rules/built-in.ts';
import { matters } from '../../../core/alerts/judge/level.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import type { ControlState } from '../../../core/features/control/control-state.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { OWN_HOSTS } from '../../../core/data/model/own-hosts.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { CallOptions, MonitorClient } from '../../base/api/monitor-client.ts';
import type { RuleRuns } from '../../query/promql/rule-runs.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';
import { createBlindReading } from './blind-rules.ts';
import { certificateReading, downReading, notRunReading, slowReading } from './check-readings.ts';
import type { AlertContext, ClusterTrouble } from '../context.ts';
import { followerErrors, type FollowerPorts } from './follower-errors.ts';
import type { HostList } from './host-list.ts';
import { problemReading } from './problem-reading.ts';
import { refusalReading } from './refusal-reading.ts';
import { createTargetReadings, selectorOf, type TargetReadingsPorts } from './target-readings.ts';
import { backupReading, dashboardCertificateReading, dashboardReading, outageReading } from './upkeep-readings.ts';
import type { Reading } from './reading.ts';

export interface BuiltInPorts
  extends TargetReadingsPorts,
    FollowerPorts,
    Pick<AlertContext, 'leaderlessShards' | 'others' | 'verdicts' | 'checks' | 'upkeep' | 'refusals'> {
  readonly state: Pick<ControlState, 'brokers' | 'events'>;
  readonly overloadedBrokers: () => number;
  readonly clocks: () => Pick<ClusterTrouble, 'heard' | 'doubtedClocks'>;
  /** The time to add to the timeout of a call to one of them, because the links are slow. */
  readonly slackMs?: (() => Millis) | undefined;
  readonly receivers: () => ReadonlyMap<string, unknown>;
  /** The outcome of the last message to each receiver (notifier.ts). */
  readonly outcomes: () => ReadonlyMap<string, string | null>;
  /** The runs of alert rules, and of recording rules. */
  readonly runs: () => readonly RuleRuns[];
}

const ELECTIONS_WITHIN_MS: Millis = 10 * 60 * 1000;
/** The period for usual values: twelve times five minutes. */
const USUAL_STEPS = 12;
const USUAL_STEP_MS: Millis = 5 * 60 * 1000;
const { usualRateMin } = limits.alerts;
const { deadlineMs } = limits.queries;

const skewOf = ({ state, clockSkewMs }: HostAnswer) => (state === 'online' ? Math.abs(clockSkewMs) / 1000 : null);
/** A host that is offline has neither agents nor rows, whatever is wrong with them. */
const agentsOf = ({ state, duplicates }: HostAnswer) => (state === 'offline' ? null : Math.max(1, duplicates.length));
const rejectionOf = ({ state, rejection }: HostAnswer) =>
  state === 'offline' && rejection === '' ? null : Number(rejection !== '');

const withChecks = (reading: Reading, { checks }: BuiltInPorts): Reading => ({
  ...reading,
  checkOf: (name) => checks().get(name),
});

const clusterReading = (value: number | null): Reading => ({
  values: new Map(value === null ? [] : [['cluster', value]]),
  isGone: () => false,
});

function electionReading({ clock, state }: BuiltInPorts): Reading {
  const since = clock.now() - ELECTIONS_WITHIN_MS;
  return clusterReading(state.events.all.filter((event) => event.state === 'leader' && event.atMs >= since).length);
}

function receiverReading(ports: BuiltInPorts): Reading {
  const outcomes = ports.outcomes();
  const problemOf = (name: string) => (outcomes.has(name) ? outcomes.get(name) || outcomes.get(name) === '' : null);
  return problemReading(Array.from(ports.receivers().keys(), (name) => [name, problemOf(name)]));
}

/** A rule that has not been evaluated yet has no value, so its alert outlasts a change of the leader. Rules with one name share an alert. */
function ruleReading(ports: BuiltInPorts, alerted: ReadonlySet<string>): Reading {
  const errors = followerErrors(ports, alerted);
  for (const [name, error] of ports.runs().flatMap((runs) => [...runs.errors()]))
    if (error || !errors.has(name) || errors.get(name) === '') errors.set(name, error);
  return problemReading(errors);
}

/**
 * Compares the latest rate with the rates of the last hour. Returns its ratio to the highest one if it is higher, or to the lowest one if
 * it is lower. Returns 1 if it is in between, or if the rates are too low to compare. Returns null if some rates are missing.
 */
async function rateChange({ pool, clock }: BuiltInPorts, counter: string): Promise<number | null> {
  const endMs = Math.floor(clock.now() / USUAL_STEP_MS) * USUAL_STEP_MS;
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

/** @param isDeleted false if the host may only be missing from an incomplete list. */
export function createBuiltInReading(
  ports: BuiltInPorts,
  list: HostList,
  isDeleted: (host: string) => boolean,
): Record<BuiltInMetric, (rule: Rule, alerted: ReadonlySet<string>) => Reading | Promise<Reading>> {
  const { clock, state, leaderlessShards } = ports;
  const hosts = list.current;
  const targets = createTargetReadings(ports, list);
  const blindReading = createBlindReading({ ...ports, list });

  function hostReading(
    rule: Rule,
    alerted: ReadonlySet<string>,
    valueOf: (host: HostAnswer) => number | null,
  ): Reading {
    const isWanted = selectorOf(rule);
    const values = new Map<string, number>();
    for (const host of hosts().values()) {
      const value = host.current && isWanted(host) ? valueOf(host) : null;
      if (value !== null && matters(rule, value, alerted, host.hostId)) values.set(host.hostId, value);
    }
    return {
      values,
      isGone(subject) {
        const host = hosts().get(subject);
        return host === undefined ? isDeleted(subject) : !isWanted(host);
      },
    };
  }

  /** The answers of the brokers to which this one is connected. Calls that fail are left out. */
  async function askOthers<T>(ask: (client: MonitorClient, options: CallOptions) => Promise<T>): Promise<T[]> {
    const options = { deadlineMs: deadlineMs + (ports.slackMs?.() ?? 0) };
    const answers = await Promise.allSettled(ports.others().map((client) => ask(client, options)));
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }

  /** If another broker is connected to one that this broker cannot reach, only a link is broken. */
  async function brokerReading(): Promise<Reading> {
    const away = state.events.observed?.away ?? [];
    const answers = away.length === 0 ? [] : await askOthers((client, options) => client.listBrokers({}, options));
    const isUp = (id: BrokerId) =>
      answers.some(({ brokers }) => brokers.some((broker) => broker.brokerId === id && broker.state === 'up'));
    return problemReading(Array.from(state.brokers.keys(), (id) => [id, away.includes(id) && !isUp(id)]));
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
    const isDoubted = (id: BrokerId) => (heard.includes(id) ? doubtedClocks.includes(id) : null);
    return problemReading(Array.from(state.brokers.keys(), (id) => [id, isDoubted(id)]));
  }

  return {
    'vedette.host.offline': targets.offline,
    'vedette.machine.offline': targets.offline,
    'vedette.target.down': targets.down,
    'vedette.job.silent': targets.silent,
    'vedette.host.clock_skew': (rule, alerted) => hostReading(rule, alerted, skewOf),
    'vedette.host.agents': (rule, alerted) => hostReading(rule, alerted, agentsOf),
    'vedette.host.rejected': (rule, alerted) => ({
      ...hostReading(rule, alerted, rejectionOf),
      reasons: new Map([...hosts().values()].filter((one) => one.rejection).map((one) => [one.hostId, one.rejection])),
    }),
    'vedette.broker.down': brokerReading,
    'vedette.broker.clock_in_doubt': clockReading,
    'vedette.receiver.failing': () => receiverReading(ports),
    'vedette.rule.failing': (_, alerted) => ruleReading(ports, alerted),
    'vedette.rule.blind': (_, alerted) => blindReading(alerted),
    'vedette.check.down': (rule) => withChecks(downReading(rule, ports.verdicts()), ports),
    'vedette.check.slow': (rule) => withChecks(slowReading(rule, ports.verdicts()), ports),
    'vedette.check.not_run': (rule) => withChecks(notRunReading(rule, ports.verdicts()), ports),
    'vedette.check.certificate_days': (rule) =>
      withChecks(certificateReading(rule, ports.verdicts(), clock.now()), ports),
    'vedette.cluster.elections': () => electionReading(ports),
    'vedette.cluster.leaderless_shards': shardReading,
    'vedette.cluster.overloaded_brokers': () => clusterReading(ports.overloadedBrokers()),
    'vedette.cluster.rows_change': () => rateChange(ports, 'vedette_acked_rows_total').then(clusterReading),
    'vedette.cluster.queries_change': () => rateChange(ports, 'vedette_queries_total').then(clusterReading),
    'vedette.cluster.refusing': () => refusalReading(ports.refusals()),
    'vedette.cluster.unwatched': () => outageReading(ports.upkeep, clock.now()),
    'vedette.dashboard.down': () => dashboardReading(ports.upkeep, clock.now()),
    'vedette.dashboard.certificate_failing': () => dashboardCertificateReading(ports.upkeep),
    'vedette.backup.failing': () => backupReading(ports.upkeep, clock.now()),
  };
}
