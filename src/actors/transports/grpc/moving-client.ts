// A gRPC client for a name that may move to another address, as that of a pod does.
import { isIP } from 'node:net';
import { type ChannelOptions, connectivityState } from '@grpc/grpc-js';
import { splitAddress } from '../../../core/units.ts';
import { createGrpcClient, type Credentials, type GrpcClient } from '../credentials.ts';

/** Longer than a connection takes on the slowest link that is supported. */
const CONNECT_MAX_MS = 15_000;

export interface MovingClient {
  /** The client for the next call. */
  current(): GrpcClient;
  close(): void;
}

/**
 * grpc-js looks a name up again only after a connection has failed, and it has no timeout for connecting. If the old address drops packets,
 * that takes minutes. So a channel that stays without a connection is replaced.
 */
export function createMovingClient(address: string, credentials: Credentials, settings: ChannelOptions): MovingClient {
  const mayMove = isIP(splitAddress(address).host) === 0;
  let client = createGrpcClient(address, credentials, settings);
  let unconnectedSince: number | null = null;
  return {
    current() {
      if (!mayMove) return client;
      const state = client.client.getChannel().getConnectivityState(false);
      if (state !== connectivityState.CONNECTING && state !== connectivityState.TRANSIENT_FAILURE)
        unconnectedSince = null;
      else if (performance.now() - (unconnectedSince ??= performance.now()) > CONNECT_MAX_MS) {
        client.client.close();
        client = createGrpcClient(address, credentials, settings);
        unconnectedSince = null;
      }
      return client;
    },
    close: () => client.client.close(),
  };
}
