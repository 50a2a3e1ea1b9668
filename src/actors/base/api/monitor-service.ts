// The public API of a broker, independent of the transport. Called by the gRPC server and by the simulator.

import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Sink } from '../../../streams/sink.ts';
import type { Observable } from 'rxjs';
import { forEachMethod } from './grpc-method.ts';
import type { CallName, FullRequest, Response } from './grpc-methods.ts';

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
  /** Set if that token is bound (cluster/access/agent-rights.ts). */
  readonly runsChecks?: boolean | undefined;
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

/** A handler for each of these calls in grpc-methods.ts. */
export type Handlers<Names extends CallName = CallName> = {
  [Name in Names]: (request: FullRequest<Name>, context: CallContext) => Promise<Response<Name>>;
};

/** Builds the handlers of a table from one function that can answer any of its calls. */
export const handlersOf = <Names extends CallName>(
  table: Readonly<Record<Names, unknown>>,
  handle: <Name extends Names>(name: Name, request: FullRequest<Name>, context: CallContext) => Promise<Response<Name>>,
) =>
  forEachMethod(
    table,
    (name) => (request: never, context: CallContext) => handle(name, request, context),
  ) as Handlers<Names>;

/** All promises reject with a VedetteError. */
export interface MonitorService extends Handlers {
  reportMetrics(call: ReportCall, context: CallContext): void;
  /** Sends all rows, in several messages if necessary. */
  streamMetrics(
    request: vedette.v1.MetricsRequest,
    sink: Sink<vedette.v1.IMetricsResponse>,
    context: CallContext,
  ): void;
  subscribe(
    request: vedette.v1.SubscribeRequest,
    sink: Sink<vedette.v1.ISubscribeResponse>,
    context: CallContext,
  ): void;
}
