// The access rules. HTTP routes have their rule in api/table; the tables below have those of all gRPC methods and WebSocket
// operations. transports/access.ts enforces them.
import { type Access, isPrivileged } from '../api/caller.ts';
import type { Route } from '../api/http-route.ts';

export const GRPC_ACCESS: Readonly<Record<string, Access>> = {
  '/grpc.health.v1.Health/Check': 'anyone',
  '/grpc.health.v1.Health/List': 'anyone',
  '/grpc.health.v1.Health/Watch': 'anyone',
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': 'any-token',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': 'any-token',

  '/vedette.v1.MonitorService/ReportMetrics': 'samples',
  '/vedette.v1.MonitorService/Write': 'samples',
  '/vedette.v1.MonitorService/Import': 'admin',
  '/vedette.v1.MonitorService/ListBrokers': 'any-token',
  '/vedette.v1.MonitorService/GetMetrics': 'viewer',
  '/vedette.v1.MonitorService/StreamMetrics': 'viewer',
  '/vedette.v1.MonitorService/BatchGetMetrics': 'viewer',
  '/vedette.v1.MonitorService/Aggregate': 'viewer',
  '/vedette.v1.MonitorService/TopK': 'viewer',
  '/vedette.v1.MonitorService/Explain': 'viewer',
  '/vedette.v1.MonitorService/Prometheus': 'viewer',
  '/vedette.v1.MonitorService/ListHosts': 'viewer',
  '/vedette.v1.MonitorService/Subscribe': 'viewer',

  '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export': 'samples',

  '/vedette.v1.RaftService/Peer': 'broker',
  '/vedette.v1.RaftService/InstallSnapshot': 'broker',
  '/vedette.v1.ComputeService/Reduce': 'broker',
  '/vedette.v1.ComputeService/Select': 'broker',
  '/vedette.v1.ComputeService/Compare': 'broker',
  '/vedette.v1.HistoryService/ReadHistory': 'broker',
  '/vedette.v1.CheckService/SyncChecks': 'agent',
  '/vedette.v1.CheckService/ReadVotes': 'broker',
  '/vedette.v1.TargetService/SyncTargets': 'agent',
  '/vedette.v1.LogLineService/SendLogLines': 'agent',

  '/vedette.v1.AdminService/GetStatus': 'viewer',
  '/vedette.v1.AdminService/ListNodes': 'viewer',
  '/vedette.v1.AdminService/GetConfig': 'viewer',
  '/vedette.v1.AdminService/OpenSession': 'join',
  '/vedette.v1.AdminService/AddBroker': 'join',
  '/vedette.v1.AdminService/SetConfig': 'admin',
  '/vedette.v1.AdminService/RemoveBroker': 'admin',
  '/vedette.v1.AdminService/TransferLeadership': 'admin',
  '/vedette.v1.AdminService/ForgetHost': 'admin',
  '/vedette.v1.AdminService/AcceptLoss': 'admin',
  '/vedette.v1.AdminService/TakeSnapshot': 'admin',
};

/** GET routes must need a token, and other routes must be for operators or admins, unless they say why not. Servers do not start with an unsafe route. */
export function hasSafeAccess({ method, access, whyOpen }: Omit<Route, 'handle'>): boolean {
  return whyOpen !== undefined || (method === 'GET' ? access !== 'anyone' : isPrivileged(access));
}

type BrowserOperation = 'subscribe' | 'update' | 'unsubscribe' | 'ack' | 'ping';

export const WEBSOCKET_ACCESS: Readonly<Record<BrowserOperation, Access>> = {
  subscribe: 'viewer',
  update: 'viewer',
  unsubscribe: 'viewer',
  ack: 'viewer',
  ping: 'viewer',
};
