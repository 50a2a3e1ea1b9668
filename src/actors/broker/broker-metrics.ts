// The metrics of a broker: process, connections, log, Raft, rows, queries. `/metrics` shows them, and the broker reports them as a
// host (own-rows.ts), with the same names.
import { PAUSE_CAUSES, type PauseTotals } from '../../core/data/cluster/pauses.ts';
import type { BrokerFigures } from './broker-figures.ts';
import type { Broker } from './broker.ts';
import {
  histogramText,
  type Metric,
  metricsText,
  type MetricType,
  type ProcessFigures,
  processMetrics,
} from '../base/api/metrics-text.ts';
import type { HistoryFigures } from '../storage/history/broker-history.ts';
import { storageMetrics } from './storage-metrics.ts';
import type { StepCacheFigures } from '../query/promql/step-cache.ts';
import { failingRules } from '../query/promql/rule-runs.ts';
import type { RaftGroup, RaftStatus } from '../cluster/raft/raft-group.ts';
import type { ReadFigures } from '../query/reader/reader.ts';

export interface BrokerProcessFigures extends ProcessFigures {
  /** Free space for the data directory. */
  readonly diskFreeBytes: number;
  /** A simulated process has none. */
  readonly pauses?: PauseTotals;
  readonly pulses?: number;
  readonly version?: string;
}

const ownProcessMetrics = ({
  diskFreeBytes,
  pauses,
  pulses = 0,
  version,
  ...process
}: BrokerProcessFigures): readonly Metric[] => [
  ...processMetrics(process),
  ['vedette_build_info', 'gauge', 'Always 1. Label: version.', version === undefined ? [] : [[{ version }, 1]]],
  ['vedette_disk_free_bytes', 'gauge', 'Free disk space for the data directory.', diskFreeBytes],
  ['vedette_pulses_received_total', 'counter', 'Pulses of other brokers; usually up to ten a second each.', pulses],
  [
    'vedette_pauses_total',
    'counter',
    'Pauses of more than 100 ms, in which the broker answered nobody. Label: cause.',
    PAUSE_CAUSES.map((cause) => [{ cause }, pauses?.get(cause)?.count ?? 0] as const),
  ],
  [
    'vedette_pause_seconds_total',
    'counter',
    'Duration of these pauses. Label: cause.',
    PAUSE_CAUSES.map((cause) => [{ cause }, (pauses?.get(cause)?.ms ?? 0) / 1000] as const),
  ],
];

const sessionMetrics = ({ sessions, sessionsWaiting, paceMs }: BrokerFigures): readonly Metric[] => [
  ['vedette_sessions', 'gauge', 'Sessions of agents.', sessions],
  ['vedette_sessions_waiting', 'gauge', 'Agents that wait for their turn to send.', sessionsWaiting],
  [
    'vedette_agent_pace_seconds',
    'gauge',
    'Mean time between two batches of an agent while this broker is behind and slows its agents; 0 otherwise.',
    paceMs / 1000,
  ],
];

export function brokerMetrics(broker: Broker, process: BrokerProcessFigures): readonly Metric[] {
  const figures = broker.figures();
  const leaderless = broker.groups.filter(({ status }) => status.leader === null).length;
  return [
    ...ownProcessMetrics(process),
    ['vedette_raft_groups', 'gauge', 'Raft groups with a member on this broker.', figures.groups],
    ['vedette_raft_groups_led', 'gauge', 'Raft groups that this broker leads.', figures.groupsLed],
    ['vedette_raft_leaderless_groups', 'gauge', 'Raft groups on this broker without a known leader.', leaderless],
    ['vedette_peers_up', 'gauge', 'Connected brokers.', figures.peersUp],
    ['vedette_peers_lost', 'gauge', 'Brokers that others can reach, but this one cannot.', figures.peersLost],
    [
      'vedette_peer_latency_seconds',
      'gauge',
      'Time until another broker answers. Label: peer.',
      broker.view
        .links()
        .flatMap(({ to, latencyMs }) => (latencyMs === null ? [] : [[{ peer: to }, latencyMs / 1000] as const])),
    ],
    [
      'vedette_raft_dropped_messages_total',
      'counter',
      'Messages to other brokers that were dropped because the send queue was full. They are sent again.',
      figures.raftDropped,
    ],
    ['vedette_log_pending_bytes', 'gauge', 'Bytes that wait to be written and synced.', figures.logPendingBytes],
    ['vedette_window_bytes', 'gauge', 'Bytes of rows in memory.', figures.windowBytes],
    ['vedette_series_active', 'gauge', 'Active series of other programs on this broker.', figures.series.active],
    ['vedette_series_active_limit', 'gauge', 'The limit on active series of this broker.', figures.series.activeMax],
    [
      'vedette_series_in_memory',
      'gauge',
      'Series of other programs in memory, active or ended.',
      figures.series.inMemory,
    ],
    [
      'vedette_series_bytes',
      'gauge',
      'Estimated bytes of these series: their samples, labels, indexes and caches.',
      figures.series.bytes,
    ],
    ...refusalMetrics(broker, figures),
    ...historyMetrics(figures.history),
    ...readMetrics(figures.read),
    ['vedette_compute_threads', 'gauge', 'Threads that compute aggregates.', figures.compute.threads],
    [
      'vedette_compute_running',
      'gauge',
      'Aggregates being computed, or waiting for a thread.',
      figures.compute.running,
    ],
    [
      'vedette_query_cache_hits_total',
      'counter',
      'Aggregates and top k answered with the result of an equal query.',
      figures.sharedResults.hits,
    ],
    [
      'vedette_query_cache_misses_total',
      'counter',
      'Aggregates and top k that had to be computed.',
      figures.sharedResults.misses,
    ],
    ['vedette_compute_done_total', 'counter', 'Aggregates computed.', figures.compute.done],
    ['vedette_compute_failed_total', 'counter', 'Aggregates that failed.', figures.compute.failed],
    [
      'vedette_compute_refused_total',
      'counter',
      'Aggregates that were refused because too many were waiting.',
      figures.compute.refused,
    ],
    [
      'vedette_compute_seconds_total',
      'counter',
      'Duration of aggregates in seconds, with the time in the queue.',
      figures.compute.seconds,
    ],
    ['vedette_hosts', 'gauge', 'Hosts known to the replicas on this broker.', figures.hosts],
    ['vedette_rows_applied_total', 'counter', 'Rows applied to the replicas on this broker.', figures.rowsApplied],
    [
      'vedette_samples_applied_total',
      'counter',
      'Samples applied to the replicas on this broker.',
      figures.samplesApplied,
    ],
    [
      'vedette_duplicate_rows_total',
      'counter',
      'Rows that this broker skipped because they were already stored.',
      figures.duplicates,
    ],
    [
      'vedette_conflicting_samples_total',
      'counter',
      'Samples with a different value than the one stored for the same time.',
      figures.conflicts,
    ],
    ...sessionMetrics(figures),
    ['vedette_subscriptions', 'gauge', 'Open subscriptions.', figures.subscriptions],
    ['vedette_acked_rows_total', 'counter', 'Rows acknowledged to agents.', figures.ackedRows],
    ['vedette_queries_total', 'counter', 'Queries of clients.', broker.durations.queries.count],
    ['vedette_queries_failed_total', 'counter', 'Queries of clients that failed.', figures.queriesFailed],
    [
      'vedette_failed_operations_total',
      'counter',
      'Queries of clients and commands to Redis that timed out or failed. Label: operation.',
      [
        [{ operation: 'query' }, figures.queriesFailed],
        [{ operation: 'redis' }, broker.storage()?.failedCommands ?? 0],
      ],
    ],
    ...stepCacheMetrics(figures.stepCache),
    ...ruleMetrics(broker),
    ...remoteWriteMetrics(broker),
    ...storageMetrics(broker),
  ];
}

export function prometheusText(broker: Broker, process: BrokerProcessFigures): string {
  const { writes, queries } = broker.durations;
  return [
    metricsText([...brokerMetrics(broker, process), ...groupMetrics(broker.groups)]),
    histogramText('vedette_write_duration_seconds', 'Time from a batch of an agent to its acknowledgement.', writes),
    histogramText('vedette_query_duration_seconds', 'Time that queries of clients took.', queries),
  ].join('');
}

const refusalMetrics = ({ refused }: Broker, { refusedSamples, repeatedDeltas }: BrokerFigures): Metric[] => [
  [
    'vedette_refusals_total',
    'counter',
    'Samples that came to this broker and were not stored. With the cause `request`, whole requests. Label: cause.',
    Array.from(refused, ([cause, count]) => [{ cause }, count] as const),
  ],
  [
    'vedette_refused_samples_total',
    'counter',
    'Samples that this broker refused because of a limit on series.',
    refusedSamples,
  ],
  [
    'vedette_repeated_deltas_total',
    'counter',
    'Deltas of OTLP that this broker skipped because it took them for repeats.',
    repeatedDeltas,
  ],
];

const stepCacheMetrics = ({ bytes, hits, misses }: StepCacheFigures): Metric[] => [
  [
    'vedette_step_cache_bytes',
    'gauge',
    'Estimated bytes of the steps that are kept for repeated range queries.',
    bytes,
  ],
  ['vedette_step_cache_hits_total', 'counter', 'Steps of selectors in range queries that were reused.', hits],
  ['vedette_step_cache_misses_total', 'counter', 'Steps of selectors in range queries that had to be read.', misses],
];

function ruleMetrics({ alerts, recordingRules }: Broker): Metric[] {
  const kinds = Object.entries({ alert: alerts.runs, recording: recordingRules.runs });
  return [
    [
      'vedette_rules_failing',
      'gauge',
      'Rules whose last evaluation failed. Only the leader of the control group evaluates them. Label: kind.',
      kinds.map(([kind, runs]) => [{ kind }, failingRules(runs).length] as const),
    ],
    [
      'vedette_rule_failures_total',
      'counter',
      'Evaluations of rules that failed. Label: kind.',
      kinds.map(([kind, runs]) => [{ kind }, runs.failures()] as const),
    ],
  ];
}

const readMetrics = ({ fileSamples, memorySamples }: ReadFigures): readonly Metric[] => [
  ['vedette_promql_file_samples_total', 'counter', 'Samples that PromQL has read from the history.', fileSamples],
  ['vedette_promql_memory_samples_total', 'counter', 'Samples that PromQL has read from memory.', memorySamples],
];

function historyMetrics(figures: HistoryFigures): readonly Metric[] {
  const { isFailing, waitingParts, damagedFiles, acceptedFiles, copyingShards, daysUntilFull } = figures;
  return [
    [
      'vedette_history_failing',
      'gauge',
      '1 while history files cannot be written, merged or removed.',
      Number(isFailing),
    ],
    ['vedette_history_unwritten_files', 'gauge', 'History files that are due, but not written yet.', waitingParts],
    [
      'vedette_history_complete',
      'gauge',
      '1 if this broker has all history of its shards, except for accepted losses.',
      Number(damagedFiles + copyingShards === 0),
    ],
    [
      'vedette_history_damaged_files',
      'gauge',
      'History files that are damaged or lost, and neither replaced by a copy nor accepted as lost.',
      damagedFiles,
    ],
    ['vedette_history_accepted_files', 'gauge', 'History files whose loss an admin has accepted.', acceptedFiles],
    [
      'vedette_history_copying_shards',
      'gauge',
      'Shards whose history has not all been copied here yet.',
      copyingShards,
    ],
    [
      'vedette_history_days_until_full',
      'gauge',
      'Days until the history fills its disk, if it grows as in the last day. At most 30.',
      daysUntilFull,
    ],
    [
      'vedette_history_removed_early',
      'gauge',
      '1 if --retention-bytes has removed files before their time in the last 25 hours, and was not raised since.',
      Number(figures.isRemovingEarly),
    ],
  ];
}

function remoteWriteMetrics(broker: Broker): readonly Metric[] {
  const figures = broker.remoteWrite();
  if (figures === null) return [];
  return [
    ['vedette_remote_write_rows_total', 'counter', 'Rows sent on by remote write.', figures.rowsSent],
    [
      'vedette_remote_write_lag_seconds',
      'gauge',
      'Age of the oldest log entry that is not sent yet; NaN if it is not known.',
      figures.lagMs / 1000,
    ],
    [
      'vedette_remote_write_failing',
      'gauge',
      '1 while requests fail, and for a minute after one was refused.',
      Number(figures.isFailing),
    ],
  ];
}

function groupMetrics(groups: readonly RaftGroup[]): Metric[] {
  const metrics: [name: string, type: MetricType, help: string, of: (status: RaftStatus) => number][] = [
    [
      'vedette_raft_term',
      'gauge',
      "The group's term, as far as its member here knows. Label: group.",
      ({ term }) => term,
    ],
    [
      'vedette_raft_commit_index',
      'gauge',
      'The last entry known to be committed. Label: group.',
      ({ commit }) => commit,
    ],
    [
      'vedette_raft_applied_index',
      'gauge',
      'The last entry that was applied here. Label: group.',
      ({ applied }) => applied,
    ],
    [
      'vedette_raft_leader',
      'gauge',
      '1 while this broker leads the group. Label: group.',
      ({ role }) => (role === 'leader' ? 1 : 0),
    ],
  ];
  return metrics.map(([name, type, help, of]) => [
    name,
    type,
    help,
    groups.map(({ id, status }) => [{ group: id }, of(status)] as const),
  ]);
}
