// A client of MonitorService. Used by agents, by the dashboard, and by brokers for data on other brokers. It uses gRPC in production, and works
// in memory in the simulator.
import type { vedette } from '../../core/proto.ts';
import type { Source } from '../../streams/sink.ts';
import type { Wire } from '../../streams/wire.ts';

export interface CallOptions {
  readonly deadlineMs?: number;
  /** Set if a broker forwards a call. The receiver must not forward it again. */
  readonly forwarded?: boolean;
  /** Cancels the call, so that the broker stops working on it. The call fails with the reason. */
  readonly signal?: AbortSignal | undefined;
}

/** All promises and streams fail with a VedetteError. */
export interface MonitorClient {
  readonly address: string;
  /** Opens the session of an agent. The wire's inbox fails if the call ends with an error. */
  reportMetrics(): Wire<vedette.v1.ReportResponse, vedette.v1.IReportRequest>;
  /** Stores the body of a remote write or an OTLP export. A broker of release 0.1.0 fails with UNIMPLEMENTED. */
  write(request: vedette.v1.IWriteRequest, options?: CallOptions): Promise<vedette.v1.WriteResponse>;
  getMetrics(request: vedette.v1.IMetricsRequest, options?: CallOptions): Promise<vedette.v1.MetricsResponse>;
  aggregate(request: vedette.v1.IAggregateRequest, options?: CallOptions): Promise<vedette.v1.AggregateResponse>;
  topK(request: vedette.v1.ITopKRequest, options?: CallOptions): Promise<vedette.v1.TopKResponse>;
  /** A broker of release 0.1.0 fails with UNIMPLEMENTED, also in `compare`. */
  explain(request: vedette.v1.IExplainRequest, options?: CallOptions): Promise<vedette.v1.ExplainResponse>;
  prometheus(request: vedette.v1.IPrometheusRequest, options?: CallOptions): Promise<vedette.v1.PrometheusResponse>;
  /** Only for brokers; see MonitorService. */
  reduce(request: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
  select(request: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
  compare(request: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
  readHistory(request: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
  /** See checks.proto. A broker of release 0.1.0 fails with UNIMPLEMENTED. */
  syncChecks(request: vedette.v1.ISyncChecksRequest, options?: CallOptions): Promise<vedette.v1.SyncChecksResponse>;
  readVotes(request: vedette.v1.IVotesRequest, options?: CallOptions): Promise<vedette.v1.VotesResponse>;
  /** See targets.proto. A broker before release 0.3.0 fails with UNIMPLEMENTED. */
  syncTargets(request: vedette.v1.ISyncTargetsRequest, options?: CallOptions): Promise<vedette.v1.SyncTargetsResponse>;
  /** See log-lines.proto. A broker before release 0.3.0 fails with UNIMPLEMENTED. */
  sendLogLines(request: vedette.v1.IHostExcerpts, options?: CallOptions): Promise<vedette.v1.SendLogLinesResponse>;
  listHosts(request: vedette.v1.IListHostsRequest, options?: CallOptions): Promise<vedette.v1.ListHostsResponse>;
  listBrokers(options?: CallOptions): Promise<vedette.v1.ListBrokersResponse>;
  /** Starts the call. `close` cancels it. */
  subscribe(request: vedette.v1.ISubscribeRequest, options?: CallOptions): Source<vedette.v1.SubscribeResponse>;
  close(): void;
}
