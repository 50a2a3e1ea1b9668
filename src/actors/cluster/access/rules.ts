// The access rules. HTTP routes have their rule in api/table, gRPC methods in api/grpc-methods.ts, and WebSocket operations below.
// transports/access.ts enforces them.
import { type Access, isPrivileged } from '../../base/api/caller.ts';
import { METHODS } from '../../base/api/grpc-methods.ts';
import type { Route } from '../../base/api/http-route.ts';

export const GRPC_ACCESS: Readonly<Record<string, Access>> = {
  ...Object.fromEntries(Object.values(METHODS).map(({ path, access }) => [path, access])),
  // The codecs of reflection come from a package (transports/grpc/grpc-reflection.ts).
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': 'any-token',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': 'any-token',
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
