// Opens a broker's two ports, gRPC and HTTP, behind one check of tokens.
import type { Route } from '../../../actors/base/api/http-route.ts';
import { route } from '../../../actors/base/api/route.ts';
import { withOpenApi } from '../../../actors/base/api/served-routes.ts';
import { brokerRoutes } from '../../../actors/broker/broker-routes.ts';
import type { Broker } from '../../../actors/broker/broker.ts';
import { auditedRoutes } from '../../../actors/cluster/access/audited-routes.ts';
import { signOnRoutes } from '../../../actors/dashboard/sign-on/sign-on-routes.ts';
import { createGate } from '../../../actors/transports/access.ts';
import type { createGrpcPeers } from '../../../actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../../actors/transports/grpc/grpc-server.ts';
import type { createGrpcSnapshots } from '../../../actors/transports/grpc/grpc-snapshots.ts';
import { startHttpServer } from '../../../actors/transports/http/http-server.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Settings } from './broker-flags.ts';
import { warn } from '../../common/process/log.ts';
import { programVersion } from '../../common/process/process.ts';

interface ServerPorts {
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly peers: ReturnType<typeof createGrpcPeers>;
  readonly snapshots: ReturnType<typeof createGrpcSnapshots>;
  readonly metrics: () => string;
  readonly faultRoutes: readonly Route[];
}

const loadOpenId = async () => (await import('../../../actors/transports/sign-on/openid.ts')).openId;

export async function startServers(
  broker: Broker,
  { grpcAddress, httpAddress, publicHosts, localUsers, credentials: { certificates } }: Settings,
  { clock, inspector, peers, snapshots, metrics, faultRoutes }: ServerPorts,
) {
  const { tokens } = broker.access;
  const needsTokens = certificates !== null;
  const gate = createGate({ tokens, noteUse: tokens.noteUse, clock, needsTokens, localUsers, warn });
  const grpc = await startGrpcServer({
    address: grpcAddress,
    service: broker.service,
    admin: broker.admin,
    peers,
    snapshots,
    certificates,
    gate,
    audit: broker.access.audited,
  });
  const routes = withOpenApi('broker', programVersion(), [
    ...brokerRoutes(broker, clock, inspector, metrics),
    ...signOnRoutes({
      documents: broker.documents,
      access: broker.access,
      loadOpenId,
      hasCertificates: certificates !== null,
    }),
    ...faultRoutes,
    // `vedette doctor` reads the version and the clock here.
    route('GET /api/v1/version', () => ({ version: programVersion(), nowMs: clock.now() })),
  ]);
  const http = await startHttpServer({
    address: httpAddress,
    routes: auditedRoutes(routes, broker.access),
    publicHosts,
    certificates,
    gate,
  });
  return { grpc, http };
}
