// The gRPC methods of a broker: for each one, its name, request, response and access. The server, the access check and all clients follow from
// this table. docs/recipes.md shows how to add a method.
import { limits } from '../../../core/base/limits.ts';
import { grpc, opentelemetry, vedette } from '../../../core/data/proto/proto.ts';
import { bytes, bytesOf, type Codec, type Entry, method, serverStream, twoWayStream } from './grpc-method.ts';

const { v1 } = vedette;
/** Its handlers also take the plain objects that HTTP routes make. */
const WriteRequest: Codec<vedette.v1.IWriteRequest, vedette.v1.IWriteRequest> = v1.WriteRequest;

/** Any broker answers these. broker/broker-service.ts names their handlers. */
const DATA_CALLS = {
  /** Stores the body of a remote write or an OTLP export. */
  write: method('MonitorService/Write', WriteRequest, v1.WriteResponse, 'samples'),
  import: method('MonitorService/Import', WriteRequest, v1.WriteResponse, 'admin'),
  getMetrics: method('MonitorService/GetMetrics', v1.MetricsRequest, v1.MetricsResponse, 'viewer'),
  batchGetMetrics: method('MonitorService/BatchGetMetrics', v1.BatchMetricsRequest, v1.BatchMetricsResponse, 'viewer'),
  aggregate: method('MonitorService/Aggregate', v1.AggregateRequest, v1.AggregateResponse, 'viewer'),
  topK: method('MonitorService/TopK', v1.TopKRequest, v1.TopKResponse, 'viewer'),
  explain: method('MonitorService/Explain', v1.ExplainRequest, v1.ExplainResponse, 'viewer'),
  /** A request to Prometheus's HTTP API. Its handler passes the paths about rules and targets on to the leader. */
  prometheus: method('MonitorService/Prometheus', v1.PrometheusRequest, v1.PrometheusResponse, 'viewer'),
  listHosts: method('MonitorService/ListHosts', v1.ListHostsRequest, v1.ListHostsResponse, 'viewer'),
  listBrokers: method('MonitorService/ListBrokers', v1.ListBrokersRequest, v1.ListBrokersResponse, 'any-token'),
  /** The part of an aggregate for shards on this broker (core/data/compute/codec.ts). */
  reduce: method('ComputeService/Reduce', bytesOf(v1.ReduceRequest), bytes, 'broker'),
  /** Like `reduce`, for a selector of a PromQL query (core/data/promql/codec.ts). */
  select: method('ComputeService/Select', bytesOf(v1.SelectRequest), bytes, 'broker'),
  /** Like `reduce`, for `explain` (core/features/explain/codec.ts). */
  compare: method('ComputeService/Compare', bytesOf(v1.CompareRequest), bytes, 'broker'),
  /** Copies history files between brokers (storage/history/files/file-exchange.ts). */
  readHistory: method('HistoryService/ReadHistory', bytesOf(v1.HistoryRequest), bytes, 'broker', {
    deadlineMs: limits.history.copyMs,
  }),
};

/** Any broker answers these, with the state of the control group. broker/layers/alerts.ts names their handlers. */
export const CONTROL_CALLS = {
  sendLogLines: method('LogLineService/SendLogLines', v1.HostExcerpts, v1.SendLogLinesResponse, 'agent'),
  sendHostChange: method('HostChangeService/SendHostChange', v1.SentHostChange, v1.SendHostChangeResponse, 'agent'),
  findLogAgents: method('LogSearchService/FindLogAgents', v1.FindLogAgentsRequest, v1.FindLogAgentsResponse, 'broker'),
  askLogAgent: method('LogSearchService/AskLogAgent', v1.AskLogAgentRequest, v1.LogAnswer, 'broker'),
  forgetService: method('LogSearchService/ForgetService', v1.ForgetServiceRequest, v1.ForgetAnswer, 'broker'),
  renameHost: method('HostChangeService/RenameHost', v1.HostRenaming, v1.RenameHostResponse, 'agent'),
  announceChange: method('HostChangeService/AnnounceChange', v1.AnnouncedChange, v1.SendHostChangeResponse, 'agent'),
};

/** The leader of the control group answers these, and other brokers pass them on (leader.ts). broker/layers/alerts.ts names their handlers. */
export const LEADER_CALLS = {
  syncChecks: method('CheckService/SyncChecks', v1.SyncChecksRequest, v1.SyncChecksResponse, 'agent', {
    deadlineMs: limits.checks.syncTimeoutMs,
  }),
  readVotes: method('CheckService/ReadVotes', v1.VotesRequest, v1.VotesResponse, 'broker'),
  syncTargets: method('TargetService/SyncTargets', v1.SyncTargetsRequest, v1.SyncTargetsResponse, 'targets', {
    deadlineMs: limits.targets.syncTimeoutMs,
  }),
};

/** The server and the clients have code for each of these streams. */
export const STREAMS = {
  reportMetrics: twoWayStream('MonitorService/ReportMetrics', v1.ReportRequest, v1.ReportResponse, 'samples'),
  streamMetrics: serverStream('MonitorService/StreamMetrics', v1.MetricsRequest, v1.MetricsResponse, 'viewer'),
  subscribe: serverStream('MonitorService/Subscribe', v1.SubscribeRequest, v1.SubscribeResponse, 'viewer'),
};

// The methods below are not in MonitorService or MonitorClient, and the simulator has none of them.

/** transports/grpc/admin-codec.ts has the handlers. */
export const ADMIN = {
  GetStatus: method('AdminService/GetStatus', v1.GetStatusRequest, v1.ClusterStatus, 'viewer'),
  ListNodes: method('AdminService/ListNodes', v1.ListNodesRequest, v1.ListNodesResponse, 'viewer'),
  GetConfig: method('AdminService/GetConfig', v1.GetConfigRequest, v1.ClusterConfig, 'viewer'),
  OpenSession: method('AdminService/OpenSession', v1.OpenSessionRequest, v1.OpenSessionResponse, 'join'),
  AddBroker: method('AdminService/AddBroker', v1.AddBrokerRequest, v1.AddBrokerResponse, 'join'),
  SetConfig: method('AdminService/SetConfig', v1.SetConfigRequest, v1.ClusterConfig, 'admin'),
  RemoveBroker: method('AdminService/RemoveBroker', v1.RemoveBrokerRequest, v1.RemoveBrokerResponse, 'admin'),
  TransferLeadership: method(
    'AdminService/TransferLeadership',
    v1.TransferLeadershipRequest,
    v1.TransferLeadershipResponse,
    'admin',
  ),
  ForgetHost: method('AdminService/ForgetHost', v1.ForgetHostRequest, v1.ForgetHostResponse, 'admin'),
  AcceptLoss: method('AdminService/AcceptLoss', v1.AcceptLossRequest, v1.AcceptLossResponse, 'admin'),
  TakeSnapshot: method('AdminService/TakeSnapshot', v1.TakeSnapshotRequest, v1.TakeSnapshotResponse, 'admin'),
};

export const RAFT = {
  Peer: twoWayStream('RaftService/Peer', v1.PeerFrame, v1.PeerFrame, 'broker'),
  InstallSnapshot: twoWayStream('RaftService/InstallSnapshot', v1.SnapshotFrame, v1.SnapshotFrame, 'broker'),
  SendPulses: twoWayStream('RaftService/SendPulses', v1.Pulse, v1.Pulse, 'broker'),
};

const { ExportMetricsServiceResponse } = opentelemetry.proto.collector.metrics.v1;
const OTLP_EXPORT = 'opentelemetry.proto.collector.metrics.v1.MetricsService/Export';

export const OTLP = {
  /** The request stays encoded, because protocols/sample-intake.ts decodes it in parts. */
  Export: method(OTLP_EXPORT, bytes, ExportMetricsServiceResponse, 'samples'),
};

const { HealthCheckRequest, HealthCheckResponse, HealthListRequest, HealthListResponse } = grpc.health.v1;

export const HEALTH = {
  Check: method('grpc.health.v1.Health/Check', HealthCheckRequest, HealthCheckResponse, 'anyone'),
  List: method('grpc.health.v1.Health/List', HealthListRequest, HealthListResponse, 'anyone'),
  Watch: serverStream('grpc.health.v1.Health/Watch', HealthCheckRequest, HealthCheckResponse, 'anyone'),
};

/** The methods with one request and one response. */
export const CALLS = { ...DATA_CALLS, ...CONTROL_CALLS, ...LEADER_CALLS };
const ALL = { ...CALLS, ...STREAMS, ...ADMIN, ...RAFT, ...OTLP, ...HEALTH };

export type CallName = keyof typeof CALLS;
export type MethodName = keyof typeof ALL;
/** The request of a method as its sender writes it, and as its receiver gets it; likewise its response. */
export type Request<Name extends MethodName> = Parameters<(typeof ALL)[Name]['request']['encode']>[0];
export type FullRequest<Name extends MethodName> = ReturnType<(typeof ALL)[Name]['request']['decode']> & Request<Name>;
export type Response<Name extends MethodName> = Parameters<(typeof ALL)[Name]['response']['encode']>[0];
export type FullResponse<Name extends MethodName> = ReturnType<(typeof ALL)[Name]['response']['decode']> &
  Response<Name>;

/** With this type, code for any `name` can pass the messages of `METHODS[name]` to the handler of that name. */
export const METHODS: {
  readonly [Name in MethodName]: Entry<Request<Name>, FullRequest<Name>, Response<Name>, FullResponse<Name>>;
} = ALL;
