// A client of MonitorService. Used by agents, by the dashboard, and by brokers for data on other brokers. It uses gRPC in production, and works
// in memory in the simulator.
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Source } from '../../../streams/sink.ts';
import type { Wire } from '../../../streams/wire.ts';
import { forEachMethod } from './grpc-method.ts';
import { type CallName, CALLS, type FullResponse, type Request } from './grpc-methods.ts';

export interface CallOptions {
  /** Default: the method's deadline in grpc-methods.ts. */
  readonly deadlineMs?: number;
  /** Set if a broker forwards a call. The receiver must not forward it again. */
  readonly forwarded?: boolean;
  /** Cancels the call, so that the broker stops working on it. The call fails with the reason. */
  readonly signal?: AbortSignal | undefined;
}

/** A function for each call in grpc-methods.ts. A broker of a release that lacks the method fails with UNIMPLEMENTED. */
export type CallClient = {
  readonly [Name in CallName]: (request: Request<Name>, options?: CallOptions) => Promise<FullResponse<Name>>;
};

/** Builds a client from one function that can make any call. */
export const clientOf = (
  call: <Name extends CallName>(
    name: Name,
    request: Request<Name>,
    options?: CallOptions,
  ) => Promise<FullResponse<Name>>,
) =>
  forEachMethod(CALLS, (name) => (request: never, options?: CallOptions) => call(name, request, options)) as CallClient;

/** All promises and streams fail with a VedetteError. */
export interface MonitorClient extends CallClient {
  readonly address: string;
  /**
   * Opens the session of an agent. The wire's inbox fails if the call ends with an error.
   * @param reached is called if the session needs a new connection, once that waits for its TLS handshake.
   */
  reportMetrics(reached?: () => void): Wire<vedette.v1.ReportResponse, vedette.v1.IReportRequest>;
  /** Starts the call. `close` cancels it. */
  subscribe(request: vedette.v1.ISubscribeRequest, options?: CallOptions): Source<vedette.v1.SubscribeResponse>;
  close(): void;
}
