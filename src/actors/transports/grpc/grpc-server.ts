// The gRPC server of a broker: MonitorService, AdminService, the streams of other brokers, health and reflection.
import type { Http2Server, Http2Stream } from 'node:http2';
import {
  experimental,
  logVerbosity,
  type Metadata,
  Server,
  type ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  setLogVerbosity,
  status,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { ReplaySubject, Subject } from 'rxjs';
import { cannotListen } from '../connection-problem.ts';
import { unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { callerLeft } from '../../../streams/run-work.ts';
import type { Sink } from '../../../streams/sink.ts';
import type { AdminService } from '../../base/api/admin-service.ts';
import type { Headers } from '../../cluster/access/token-header.ts';
import { forEachMethod } from '../../base/api/grpc-method.ts';
import type { CallContext, MonitorService } from '../../base/api/monitor-service.ts';
import { otlpAnswer } from '../../storage/protocols/protocol-routes.ts';
import type { Caller } from '../../base/api/caller.ts';
import type { AuditTrail } from '../../cluster/access/audit-trail.ts';
import { accessOfCall, type Gate, openGate } from '../access.ts';
import { PROXY_HEADERS } from '../proxy-headers.ts';
import { catchServerListeners } from '../boundary.ts';
import { runTransportWork } from '../transport-work.ts';
import { acceptMany } from './accept-many.ts';
import { encodeAggregate } from './aggregate-codec.ts';
import { adminAnswers, adminChanges } from './admin-codec.ts';
import { boundaryOf, callBoundaries, withBoundaries } from './grpc-boundary.ts';
import { type Certificates, disconnectOnNewAuthority, roleIn } from '../certificates.ts';
import {
  adminDefinition,
  aggregateAsBytes,
  callDefinition,
  healthDefinition,
  otlpDefinition,
  raftDefinition,
  streamDefinition,
} from './grpc-definitions.ts';
import { createHealthService } from './grpc-health.ts';
import type { GrpcPeers, PulseStream } from './grpc-peers.ts';
import { addReflection } from './grpc-reflection.ts';
import { sizeChecks } from './grpc-sizes.ts';
import type { GrpcSnapshots, SnapshotServerStream } from './grpc-snapshots.ts';
import { toStatus } from './grpc-status.ts';
import { widenWindows } from './grpc-windows.ts';
import { spaceHandshakes } from './handshake-line.ts';
import type { PeerServerStream } from './peer-lanes.ts';

export interface GrpcServer {
  /** Sets the status of the health service. */
  serving(yes: boolean): void;
  /** Stops the server. Open calls have a moment to end. */
  stop(done: () => void): void;
}

export interface GrpcServerOptions {
  /** host:port */
  readonly address: string;
  readonly service: MonitorService;
  readonly admin: AdminService;
  readonly peers: GrpcPeers;
  /** If it is missing, snapshots are refused with UNIMPLEMENTED. */
  readonly snapshots?: GrpcSnapshots;
  /** With certificates, connections are encrypted, and other brokers are identified by their certificates. */
  readonly certificates?: Certificates | null;
  /** Checks who may call what (../access.ts). By default, callers need no tokens. */
  readonly gate?: Gate;
  /** Called after an admin changed something. */
  readonly audit?: AuditTrail['audited'];
}

// Turn off the log of grpc-js. It also reports the same problems to us as errors.
setLogVerbosity(logVerbosity.NONE);

const MESSAGE_BYTES_MAX = 64 * 1024 * 1024;
const SERVICE_NAMES = ['', 'vedette.v1.MonitorService', 'vedette.v1.AdminService'];

/** @throws VedetteError FAILED_PRECONDITION if the server cannot listen on the address. */
export async function startGrpcServer({
  address,
  service,
  admin,
  peers,
  snapshots,
  certificates = null,
  gate = openGate,
  audit = ({ run }) => run(),
}: GrpcServerOptions): Promise<GrpcServer> {
  const server = new Server({
    'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
    'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
    'grpc.enable_channelz': 0,
    // The server pings its clients, and closes the connections of those that do not answer.
    'grpc.keepalive_time_ms': 30_000,
    'grpc.keepalive_timeout_ms': limits.transport.pingTimeoutMs,
    interceptors: [callBoundaries, sizeChecks, accessChecks(gate), unreadableSamples(service)],
  });
  const addService: Server['addService'] = (definition, handlers) =>
    server.addService(definition, withBoundaries(handlers));
  addService({ ...callDefinition, aggregate: aggregateAsBytes, ...streamDefinition }, monitorHandlers(service));
  addService(otlpDefinition, {
    Export: unary(async (body: Uint8Array, context) =>
      otlpAnswer(await service.write({ format: vedette.v1.WriteFormat.OTLP_PROTOBUF, body }, context)),
    ),
  });
  addService(adminDefinition, adminHandlers(admin, audit));
  addService(raftDefinition, {
    Peer: (stream: PeerServerStream) => peers.accept(stream),
    SendPulses: (stream: PulseStream) => peers.acceptPulses(stream),
    ...(snapshots === undefined ? {} : { InstallSnapshot: (stream: SnapshotServerStream) => snapshots.accept(stream) }),
  });
  const health = createHealthService(SERVICE_NAMES);
  addService(healthDefinition, health.handlers);
  addReflection({ addService });
  const closeLines: (() => void)[] = [];
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(address, serverCredentials(certificates), (error) => {
      if (error === null) {
        for (const http2 of http2ServersOf(server)) {
          catchServerListeners(http2);
          widenWindows(http2);
          if (certificates !== null) {
            disconnectOnNewAuthority(http2, certificates);
            closeLines.push(spaceHandshakes(http2, peers.isBroker));
          }
          acceptMany(http2);
        }
        resolve();
      } else reject(cannotListen(address, 'grpc', error));
    });
  });
  return {
    serving: health.serving,
    stop(done) {
      const force = setTimeout(() => server.forceShutdown(), limits.supervisor.callsMs);
      health.stop();
      peers.endPulses();
      for (const close of closeLines) close();
      server.tryShutdown(() => {
        clearTimeout(force);
        done();
      });
    },
  };
}

/** grpc-js does not expose its HTTP/2 servers. */
const http2ServersOf = (server: Server): Iterable<Http2Server> =>
  (server as unknown as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> }).http2Servers.keys();

function serverCredentials(certificates: Certificates | null): ServerCredentials {
  if (certificates === null) return ServerCredentials.createInsecure();
  const { provider } = certificates;
  const credentials = experimental.createCertificateProviderServerCredentials(provider, provider, false);
  // grpc-js creates its server before it asks the provider. Without `ca`, Node.js would then load all public authorities.
  Object.assign(credentials._getConstructorOptions() ?? {}, { ca: certificates.current.ca });
  return credentials;
}

/** Maps the metadata of a call to its caller. */
const callers = new WeakMap<object, Caller>();

/**
 * Checks each call before its handler gets it, and ends its stream when the token is revoked. It replaces `start` of the call, because a wrapper
 * around the whole call would add work for every message.
 */
const accessChecks =
  (gate: Gate): ServerInterceptor =>
  ({ path }, call) => {
    const access = accessOfCall(path);
    const start = call.start.bind(call);
    call.start = (listener) => {
      const pass = listener.onReceiveMetadata.bind(listener);
      const cancelled = listener.onCancel.bind(listener);
      let stopWatching = () => {};
      let isOver = false;
      listener.onCancel = () => {
        isOver = true;
        stopWatching();
        cancelled();
      };
      listener.onReceiveMetadata = (metadata) => {
        const { fail: refuse } = boundaryOf(metadata);
        gate
          .admit(access, {
            ...call.getConnectionInfo(),
            connection: sessionOf(call),
            certificate: () => certificateOf(call),
            headers: headersOf(metadata),
          })
          .then((caller) => {
            if (isOver) return;
            callers.set(metadata, caller);
            stopWatching = gate.whenRevoked(caller, refuse);
            pass(metadata);
          })
          .catch(refuse);
      };
      start(listener);
    };
    return call as ServerInterceptingCall;
  };

/** grpc-js itself refuses a message that is too large, or that it cannot unpack. If that had samples, the broker must raise its alert. */
const unreadableSamples =
  (service: MonitorService): ServerInterceptor =>
  ({ path }, call) => {
    const isOtlp = path.endsWith('.MetricsService/Export');
    if (!isOtlp && !path.endsWith('.MonitorService/Write')) return call as ServerInterceptingCall;
    const start = call.start.bind(call);
    const sendStatus = call.sendStatus.bind(call);
    let isAwaited = false;
    call.start = (listener) => {
      const admitted = listener.onReceiveMetadata.bind(listener);
      const receive = listener.onReceiveMessage.bind(listener);
      listener.onReceiveMetadata = (metadata) => {
        isAwaited = true;
        admitted(metadata);
      };
      listener.onReceiveMessage = (message: unknown) => {
        isAwaited = false;
        receive(message);
      };
      start(listener);
    };
    call.sendStatus = (sent) => {
      if (isAwaited && UNREADABLE_CODES.has(sent.code)) {
        const format = isOtlp ? vedette.v1.WriteFormat.OTLP_PROTOBUF : vedette.v1.WriteFormat.REMOTE_WRITE_1;
        service.write({ format, unreadable: sent.details }, { forwarded: false, remoteAddress: '' }).catch(() => {});
      }
      sendStatus(sent);
    };
    return call as ServerInterceptingCall;
  };

const UNREADABLE_CODES = new Set([
  status.RESOURCE_EXHAUSTED,
  status.UNIMPLEMENTED,
  status.INTERNAL,
  status.INVALID_ARGUMENT,
]);

function headersOf(metadata: Metadata): Headers {
  const valueOf = (name: string) => metadata.get(name)[0]?.toString();
  return Object.fromEntries(CHECKED_HEADERS.map((name) => [name, valueOf(name)]));
}

const CHECKED_HEADERS = ['authorization', ...PROXY_HEADERS];

/** grpc-js does not expose the connection of a call. */
const sessionOf = (call: ServerInterceptingCallInterface): object | undefined =>
  (call as unknown as { readonly stream: Http2Stream }).stream.session;

const certificateOf = (call: ServerInterceptingCallInterface) =>
  roleIn(call.getAuthContext().sslPeerCertificate?.subject);

function contextOf(call: { readonly metadata: { get(key: string): unknown[] }; getPeer(): string }): CallContext {
  return {
    forwarded: call.metadata.get('vedette-forwarded').includes('1'),
    remoteAddress: call.getPeer(),
    connection: call.getPeer(),
    hosts: callers.get(call.metadata)?.hosts ?? [],
    labels: callers.get(call.metadata)?.labels,
    runsChecks: callers.get(call.metadata)?.runsChecks,
  };
}

/** The boundary of the call answers an error. */
function unary<Request, Response>(
  answer: (request: Request, context: CallContext, caller?: Caller) => Promise<Response>,
) {
  return (call: ServerUnaryCall<Request, Response>, reply: sendUnaryData<Response>) => {
    // grpc-js cancels a call when its client leaves or its deadline has passed.
    const left = new AbortController();
    const abort = () => left.abort(callerLeft());
    call.once('cancelled', abort);
    return Promise.resolve()
      .then(() => answer(call.request, { ...contextOf(call), signal: left.signal }, callers.get(call.metadata)))
      .finally(() => call.off('cancelled', abort))
      .then((response) => reply(null, response));
  };
}

function adminHandlers(admin: AdminService, audit: AuditTrail['audited']): UntypedServiceImplementation {
  const answers = adminAnswers(admin);
  const changes = adminChanges(admin);
  return forEachMethod(adminDefinition, (name) =>
    // The definition of the same name has decoded the request.
    unary(async (request: unknown, _, caller) => {
      const what = await changes[name]?.(request as never);
      const run = async (): Promise<unknown> => answers[name](request as never);
      if (what === undefined || caller === undefined) return run();
      return audit({ who: caller.name, request: `${name} ${JSON.stringify(request)}`, run, describe: () => what });
    }),
  );
}

function monitorHandlers(service: MonitorService): UntypedServiceImplementation {
  return {
    ...forEachMethod(callDefinition, (name) =>
      unary(async (request: unknown, context) => service[name](request as never, context)),
    ),
    aggregate: unary(async (request: vedette.v1.AggregateRequest, context) =>
      runTransportWork(encodeAggregate(await service.aggregate(request, context)), context.signal),
    ),
    write: unary(async (request: vedette.v1.WriteRequest, context) =>
      // An ended call lives until the next full collection, and would keep the bodies.
      service.write(request, context).finally(() => Object.assign(request, { body: null, moreBodies: [] })),
    ),
    reportMetrics: (stream: ServerDuplexStream<vedette.v1.ReportRequest, vedette.v1.IReportResponse>) =>
      reportMetrics(service, stream),
    streamMetrics: (stream: ServerWritableStream<vedette.v1.MetricsRequest, vedette.v1.IMetricsResponse>) => {
      service.streamMetrics(stream.request, sinkOf(stream), contextOf(stream));
    },
    subscribe: (stream: ServerWritableStream<vedette.v1.SubscribeRequest, vedette.v1.ISubscribeResponse>) => {
      service.subscribe(stream.request, sinkOf(stream), contextOf(stream));
    },
  };
}

function reportMetrics(
  service: MonitorService,
  stream: ServerDuplexStream<vedette.v1.ReportRequest, vedette.v1.IReportResponse>,
): void {
  const requests = new Subject<vedette.v1.ReportRequest>();
  let isOpen = true;
  const broken = (error?: Error) => {
    if (isOpen) requests.error(unavailable(error?.message ?? 'the stream broke'));
    isOpen = false;
  };
  // The session subscribes before the first request can arrive, because a listener for 'data' starts the flow.
  service.reportMetrics(
    { requests, responses: sinkOf(stream), pause: () => stream.pause(), resume: () => stream.resume() },
    contextOf(stream),
  );
  stream.on('data', (request: vedette.v1.ReportRequest) => isOpen && requests.next(request));
  stream.on('end', () => {
    if (isOpen) requests.complete();
    isOpen = false;
  });
  stream.on('error', broken);
  stream.on('cancelled', () => broken());
}

interface Writable<T> {
  write(message: T): boolean;
  end(): unknown;
  emit(event: 'error', status: object): unknown;
  on(event: 'drain' | 'cancelled' | 'error' | 'close', listener: () => void): unknown;
}

function sinkOf<T>(stream: Writable<T>): Sink<T> {
  const drained = new Subject<void>();
  const closed = new ReplaySubject<void>(1);
  let isOpen = true;
  const markClosed = () => {
    if (!isOpen) return;
    isOpen = false;
    closed.next();
    closed.complete();
  };
  stream.on('drain', () => drained.next());
  stream.on('cancelled', markClosed);
  stream.on('error', markClosed);
  stream.on('close', markClosed);
  return {
    send: (message) => isOpen && stream.write(message),
    drained,
    closed,
    close(error) {
      if (!isOpen) return;
      markClosed();
      if (error === undefined) stream.end();
      else stream.emit('error', toStatus(error));
    },
  };
}
