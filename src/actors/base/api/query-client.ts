// The client that REST routes use for queries. A broker queries itself; the dashboard queries any broker.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { METHODS } from './grpc-methods.ts';
import { type CallClient, clientOf } from './monitor-client.ts';
import type { Handlers } from './monitor-service.ts';

export interface PoolCallOptions {
  /** Aborted when the caller has left. */
  readonly signal?: AbortSignal | undefined;
  /**
   * False if a slow answer is more likely caused by the query than by the broker. Then the next broker is asked only if this one fails,
   * hangs, or is cut off from its cluster.
   */
  readonly hedges?: boolean;
}

export interface QueryPool {
  /** @param timeoutFactor how many times longer than usual the call may take. @throws VedetteError from the broker that was asked. */
  call<T>(
    ask: (client: CallClient, deadlineMs: Millis, signal?: AbortSignal) => Promise<T>,
    timeoutFactor?: number,
    options?: PoolCallOptions,
  ): Promise<T>;
}

export function createLocalPool(service: Handlers): QueryPool {
  const client = clientOf(async (name, message, options) => {
    const { request, response } = METHODS[name];
    const context = { forwarded: false, remoteAddress: 'HTTP', signal: options?.signal };
    return response.create(await service[name](request.create(message), context));
  });
  return {
    call: (ask, timeoutFactor = 1, options = {}) =>
      ask(client, limits.dashboard.callDeadlineMs * timeoutFactor, options.signal),
  };
}
