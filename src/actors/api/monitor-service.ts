// The public API of a broker, independent of the transport. Called by the gRPC server and by the simulator.

import type { vedette } from '../../core/proto.ts';
import type { Sink } from '../../streams/sink.ts';
import type { Observable } from 'rxjs';

export interface CallContext {
  /** True if another broker forwarded the call. Then it must not be forwarded again. */
  readonly forwarded: boolean;
  /** For log messages. */
  readonly remoteAddress: string;
  /** The same for all calls on one connection: the caller's address and port. */
  readonly connection?: string | undefined;
  /** The hosts that the caller may report for: names and globs. Missing or empty: all. */
  readonly hosts?: readonly string[];
  /** The labels that the caller's token is bound to. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Set for the method `Import`, which is otherwise like `Write`. */
  readonly isImport?: true;
  /** Aborted when the caller has left. */
  readonly signal?: AbortSignal | undefined;
}

/** The open session of an agent. `requests` completes when the agent closes its side, and fails if the stream breaks. */
export interface ReportCall {
  readonly requests: Observable<vedette.v1.ReportRequest>;
  readonly responses: Sink<vedette.v1.IReportResponse>;
  /** Stops reading, so that flow control slows down the agent. */
  pause(): void;
  resume(): void;
}

/** All promises reject with a VedetteError. */
export interface MonitorService {
  reportMetrics(call: ReportCall, context: CallContext): void;
  write(request: vedette.v1.IWriteRequest, context: CallContext): Promise<vedette.v1.IWriteResponse>;
  getMetrics(request: vedette.v1.MetricsRequest, context: CallContext): Promise<vedette.v1.IMetricsResponse>;
  /** Sends all rows, in several messages if necessary. */
  streamMetrics(
    request: vedette.v1.MetricsRequest,
    sink: Sink<vedette.v1.IMetricsResponse>,
    context: CallContext,
  ): void;
  batchGetMetrics(
    request: vedette.v1.BatchMetricsRequest,
    context: CallContext,
  ): Promise<vedette.v1.IBatchMetricsResponse>;
  aggregate(request: vedette.v1.AggregateRequest, signal?: AbortSignal): Promise<vedette.v1.IAggregateResponse>;
  topK(request: vedette.v1.TopKRequest, signal?: AbortSignal): Promise<vedette.v1.ITopKResponse>;
  explain(request: vedette.v1.ExplainRequest, signal?: AbortSignal): Promise<vedette.v1.IExplainResponse>;
  /** Requests to Prometheus's HTTP API. */
  prometheus(request: vedette.v1.PrometheusRequest, context: CallContext): Promise<vedette.v1.IPrometheusResponse>;
  /** Only for brokers: takes a PartRequest for shards on this broker, and returns a Part (core/compute/codec.ts). */
  reduce(request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  /** Only for brokers: like `reduce`, for a selector of a PromQL query (core/promql/codec.ts). */
  select(request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  /** Only for brokers: like `reduce`, for `explain` (core/explain/codec.ts). */
  compare(request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  /** Only for brokers: copies history files between them (history/file-exchange.ts). */
  readHistory(request: Uint8Array): Promise<Uint8Array>;
  /** See checks.proto. */
  syncChecks(request: vedette.v1.SyncChecksRequest, context: CallContext): Promise<vedette.v1.ISyncChecksResponse>;
  readVotes(request: vedette.v1.VotesRequest): Promise<vedette.v1.IVotesResponse>;
  /** See targets.proto. */
  syncTargets(request: vedette.v1.SyncTargetsRequest, context: CallContext): Promise<vedette.v1.ISyncTargetsResponse>;
  /** See log-lines.proto. */
  sendLogLines(request: vedette.v1.HostExcerpts, context: CallContext): Promise<vedette.v1.ISendLogLinesResponse>;
  listHosts(request: vedette.v1.ListHostsRequest, context: CallContext): Promise<vedette.v1.IListHostsResponse>;
  listBrokers(context: CallContext): Promise<vedette.v1.IListBrokersResponse>;
  subscribe(
    request: vedette.v1.SubscribeRequest,
    sink: Sink<vedette.v1.ISubscribeResponse>,
    context: CallContext,
  ): void;
}
