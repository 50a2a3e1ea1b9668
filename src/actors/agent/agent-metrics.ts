// The metrics that an agent, or a fleet, reports about itself.
import { type Metric, type ProcessFigures, processMetrics } from '../base/api/metrics-text.ts';
import type { AgentStatus } from './agent.ts';
import type { BrokerLinkStatus } from './link/broker-link.ts';

/** A fleet has no queue. */
export type ReporterStatus = BrokerLinkStatus & Partial<AgentStatus>;

export function agentMetrics(status: ReporterStatus, process: ProcessFigures): readonly Metric[] {
  const { broker, ackedRows, rejectedFrames, clockSkewMs, sampledRows, queuedRows, droppedRows } = status;
  return [
    ...processMetrics(process),
    ['vedette_agent_connected', 'gauge', '1 if a broker accepts the rows.', broker === null ? 0 : 1],
    ['vedette_agent_acked_rows_total', 'counter', 'Rows acknowledged by the brokers.', ackedRows],
    ['vedette_agent_rejected_frames_total', 'counter', 'Frames that the brokers rejected.', rejectedFrames],
    ['vedette_agent_clock_skew_seconds', 'gauge', "The brokers' clock minus this one.", (clockSkewMs ?? 0) / 1000],
    ['vedette_agent_sampled_rows_total', 'counter', 'Rows sampled since the start.', sampledRows ?? 0],
    ['vedette_agent_queued_rows', 'gauge', 'Rows that wait for their acknowledgement.', queuedRows ?? 0],
    [
      'vedette_agent_dropped_rows_total',
      'counter',
      'Rows dropped because the queue was full, or because their schema is no longer known.',
      droppedRows ?? 0,
    ],
  ];
}
