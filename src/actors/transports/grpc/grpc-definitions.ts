// The service definitions for grpc-js, with the generated encoders and decoders.
import type { VedetteError } from '../../../core/errors.ts';
import { grpc, opentelemetry, vedette } from '../../../core/proto.ts';
import type { Decoder } from '../../../core/proto-size.ts';
import { refusalOf } from './grpc-sizes.ts';
import { encodePeerFrame } from './raft-frame-encoder.ts';

interface Codec<Plain, Full extends Plain> {
  encode(message: Plain): { finish(shared?: boolean): Uint8Array };
  decode(bytes: Uint8Array): Full;
  /** If `decode` leaves the message encoded: the type that it is measured as, or null if its reader measures it. */
  readonly measuredAs?: Decoder | null;
}

/** Like the MethodDefinition of grpc-js, but with different types for encoding and decoding. */
export interface Method<Request, FullRequest extends Request, Response, FullResponse extends Response> {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (message: Request) => Buffer;
  /** grpc-js answers every exception with INTERNAL. So a refusal is returned, and grpc-sizes.ts sends it before any handler sees it. */
  readonly requestDeserialize: (encoded: Buffer) => FullRequest | VedetteError;
  readonly responseSerialize: (message: Response) => Buffer;
  readonly responseDeserialize: (encoded: Buffer) => FullResponse;
}

function method<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  path: string,
  request: Codec<Request, FullRequest>,
  response: Codec<Response, FullResponse>,
  streams: { readonly request?: boolean; readonly response?: boolean } = {},
): Method<Request, FullRequest, Response, FullResponse> {
  const bytes = (encoded: Uint8Array) => Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength);
  const { measuredAs = request } = request;
  return {
    path,
    requestStream: streams.request === true,
    responseStream: streams.response === true,
    requestSerialize: (message) => bytes(request.encode(message).finish(true)),
    requestDeserialize: (encoded) => refusalOf(measuredAs, encoded) ?? request.decode(encoded),
    responseSerialize: (message) => bytes(response.encode(message).finish(true)),
    responseDeserialize: (encoded) => response.decode(encoded),
  };
}

const { v1 } = vedette;
const monitor = (name: string) => `/vedette.v1.MonitorService/${name}`;

export const monitorDefinition = {
  ReportMetrics: method(monitor('ReportMetrics'), v1.ReportRequest, v1.ReportResponse, {
    request: true,
    response: true,
  }),
  Write: method(monitor('Write'), v1.WriteRequest, v1.WriteResponse),
  Import: method(monitor('Import'), v1.WriteRequest, v1.WriteResponse),
  GetMetrics: method(monitor('GetMetrics'), v1.MetricsRequest, v1.MetricsResponse),
  StreamMetrics: method(monitor('StreamMetrics'), v1.MetricsRequest, v1.MetricsResponse, { response: true }),
  BatchGetMetrics: method(monitor('BatchGetMetrics'), v1.BatchMetricsRequest, v1.BatchMetricsResponse),
  Aggregate: method(monitor('Aggregate'), v1.AggregateRequest, v1.AggregateResponse),
  TopK: method(monitor('TopK'), v1.TopKRequest, v1.TopKResponse),
  Explain: method(monitor('Explain'), v1.ExplainRequest, v1.ExplainResponse),
  Prometheus: method(monitor('Prometheus'), v1.PrometheusRequest, v1.PrometheusResponse),
  ListHosts: method(monitor('ListHosts'), v1.ListHostsRequest, v1.ListHostsResponse),
  ListBrokers: method(monitor('ListBrokers'), v1.ListBrokersRequest, v1.ListBrokersResponse),
  Subscribe: method(monitor('Subscribe'), v1.SubscribeRequest, v1.SubscribeResponse, { response: true }),
};

export const checkDefinition = {
  SyncChecks: method('/vedette.v1.CheckService/SyncChecks', v1.SyncChecksRequest, v1.SyncChecksResponse),
  ReadVotes: method('/vedette.v1.CheckService/ReadVotes', v1.VotesRequest, v1.VotesResponse),
};

export const logLineDefinition = {
  SendLogLines: method('/vedette.v1.LogLineService/SendLogLines', v1.HostExcerpts, v1.SendLogLinesResponse),
};

export const targetDefinition = {
  SyncTargets: method('/vedette.v1.TargetService/SyncTargets', v1.SyncTargetsRequest, v1.SyncTargetsResponse),
};

/** For messages that are encoded elsewhere: in core/compute/codec.ts, core/promql/codec.ts and history/file-exchange.ts. */
const bytes: Codec<Uint8Array, Uint8Array> = {
  encode: (message) => ({ finish: () => message }),
  decode: (encoded) => encoded,
  measuredAs: null,
};
const bytesOf = (measuredAs: Decoder): typeof bytes => ({ ...bytes, measuredAs });
/** Aggregate with an answer that aggregate-codec.ts encodes. */
export const aggregateAsBytes = method(monitor('Aggregate'), v1.AggregateRequest, bytes);
export const historyDefinition = {
  ReadHistory: method('/vedette.v1.HistoryService/ReadHistory', bytesOf(v1.HistoryRequest), bytes),
};
export const computeDefinition = {
  Reduce: method('/vedette.v1.ComputeService/Reduce', bytesOf(v1.ReduceRequest), bytes),
  Select: method('/vedette.v1.ComputeService/Select', bytesOf(v1.SelectRequest), bytes),
  Compare: method('/vedette.v1.ComputeService/Compare', bytesOf(v1.CompareRequest), bytes),
};

const admin = (name: string) => `/vedette.v1.AdminService/${name}`;

export const adminDefinition = {
  GetStatus: method(admin('GetStatus'), v1.GetStatusRequest, v1.ClusterStatus),
  ListNodes: method(admin('ListNodes'), v1.ListNodesRequest, v1.ListNodesResponse),
  GetConfig: method(admin('GetConfig'), v1.GetConfigRequest, v1.ClusterConfig),
  OpenSession: method(admin('OpenSession'), v1.OpenSessionRequest, v1.OpenSessionResponse),
  SetConfig: method(admin('SetConfig'), v1.SetConfigRequest, v1.ClusterConfig),
  AddBroker: method(admin('AddBroker'), v1.AddBrokerRequest, v1.AddBrokerResponse),
  RemoveBroker: method(admin('RemoveBroker'), v1.RemoveBrokerRequest, v1.RemoveBrokerResponse),
  TransferLeadership: method(admin('TransferLeadership'), v1.TransferLeadershipRequest, v1.TransferLeadershipResponse),
  ForgetHost: method(admin('ForgetHost'), v1.ForgetHostRequest, v1.ForgetHostResponse),
  AcceptLoss: method(admin('AcceptLoss'), v1.AcceptLossRequest, v1.AcceptLossResponse),
  TakeSnapshot: method(admin('TakeSnapshot'), v1.TakeSnapshotRequest, v1.TakeSnapshotResponse),
};

export const raftDefinition = {
  InstallSnapshot: method('/vedette.v1.RaftService/InstallSnapshot', v1.SnapshotFrame, v1.SnapshotFrame, {
    request: true,
    response: true,
  }),
  Peer: {
    ...method('/vedette.v1.RaftService/Peer', v1.PeerFrame, v1.PeerFrame, { request: true, response: true }),
    requestSerialize: encodePeerFrame,
    responseSerialize: encodePeerFrame,
  },
};

const otlp = opentelemetry.proto.collector.metrics.v1;
/** The request stays encoded, because protocols/sample-intake.ts decodes it in parts. */
export const otlpDefinition = {
  Export: method(
    '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export',
    bytes,
    otlp.ExportMetricsServiceResponse,
  ),
};

const health = (name: string) => `/grpc.health.v1.Health/${name}`;
const { HealthCheckRequest, HealthCheckResponse, HealthListRequest, HealthListResponse } = grpc.health.v1;

export const healthDefinition = {
  Check: method(health('Check'), HealthCheckRequest, HealthCheckResponse),
  Watch: method(health('Watch'), HealthCheckRequest, HealthCheckResponse, { response: true }),
  List: method(health('List'), HealthListRequest, HealthListResponse),
};
