// The standard gRPC health service. All services of this server have the same status.
//
// Watchers get the current status and each change. A slow watcher may miss some changes, but always gets the latest status.
import type { sendUnaryData, ServerUnaryCall, ServerWritableStream, UntypedServiceImplementation } from '@grpc/grpc-js';
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { grpc } from '../../../core/data/proto/proto.ts';
import { toStatus } from './grpc-status.ts';

const { HealthCheckResponse } = grpc.health.v1;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = HealthCheckResponse.ServingStatus;

type CheckRequest = grpc.health.v1.IHealthCheckRequest;
type CheckResponse = grpc.health.v1.IHealthCheckResponse;
type ListResponse = grpc.health.v1.IHealthListResponse;

export interface Health {
  readonly handlers: UntypedServiceImplementation;
  serving(yes: boolean): void;
  /** Ends all watches. Open calls would delay the shutdown of the server. */
  stop(): void;
}

/** @param names the services; '' is the server as a whole. */
export function createHealthService(names: readonly string[]): Health {
  const watchers = new Map<ServerWritableStream<CheckRequest, CheckResponse>, () => void>();
  let status = NOT_SERVING;

  const statusOf = (name: string) => (names.includes(name) ? status : SERVICE_UNKNOWN);

  function check({ request }: ServerUnaryCall<CheckRequest, CheckResponse>, reply: sendUnaryData<CheckResponse>): void {
    const name = request.service ?? '';
    if (names.includes(name)) reply(null, { status });
    else
      reply(
        toStatus(
          new VedetteError(
            'NOT_FOUND',
            `there is no service ${name}; the services are ${names.filter((service) => service !== '').join(', ')}`,
          ),
        ),
      );
  }

  function watch(stream: ServerWritableStream<CheckRequest, CheckResponse>): void {
    if (watchers.size >= limits.health.watchersMax) {
      const message = `there are already ${watchers.size} watches; use Check instead`;
      stream.emit('error', toStatus(new VedetteError('RESOURCE_EXHAUSTED', message)));
      return;
    }
    const name = stream.request.service ?? '';
    let lastSent: number | null = null;
    const sendStatus = (): void => {
      if (stream.writableNeedDrain || lastSent === statusOf(name)) return;
      lastSent = statusOf(name);
      stream.write({ status: lastSent });
    };
    const forget = () => watchers.delete(stream);
    stream.on('drain', sendStatus);
    for (const end of ['cancelled', 'error', 'close']) stream.on(end, forget);
    watchers.set(stream, sendStatus);
    sendStatus();
  }

  function list(_call: ServerUnaryCall<object, ListResponse>, reply: sendUnaryData<ListResponse>): void {
    reply(null, { statuses: Object.fromEntries(names.map((name) => [name, { status }])) });
  }

  return {
    handlers: { Check: check, Watch: watch, List: list },
    serving(yes) {
      status = yes ? SERVING : NOT_SERVING;
      for (const notify of watchers.values()) notify();
    },
    stop() {
      for (const stream of watchers.keys()) stream.end();
    },
  };
}
