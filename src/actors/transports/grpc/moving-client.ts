// A gRPC client for a name that may move to another address, as that of a pod does.
import { isIP } from 'node:net';
import { type ChannelOptions, connectivityState } from '@grpc/grpc-js';
import { type Observable, Subject } from 'rxjs';
import { splitAddress } from '../../../core/base/text/units.ts';
import { createGrpcClient, type Credentials, type GrpcClient } from '../credentials.ts';

/** Longer than a connection takes on the slowest link that is supported. */
const CONNECT_MAX_MS = 15_000;

export interface MovingClient {
  /** The client for the next call. */
  current(): GrpcClient;
  /** Emits whenever TCP has connected, and the TLS handshake begins. */
  readonly handshakes: Observable<void>;
  /**
   * Stops a channel that has failed to connect from trying again before the next call. Otherwise every agent would connect to every broker
   * that returns, although it needs only one.
   */
  rest(): void;
  close(): void;
}

/**
 * grpc-js looks a name up again only after a connection has failed, and it has no timeout for connecting. If the old address drops packets,
 * that takes minutes. So a channel that stays without a connection is replaced.
 */
export function createMovingClient(address: string, credentials: Credentials, settings: ChannelOptions): MovingClient {
  const mayMove = isIP(splitAddress(address).host) === 0;
  const handshakes = new Subject<void>();
  const newClient = () => createGrpcClient(address, credentials, settings, () => handshakes.next());
  let client = newClient();
  let unconnectedSince: number | null = null;
  const stateNow = () => client.client.getChannel().getConnectivityState(false);

  function renew(): void {
    client.client.close();
    client = newClient();
    unconnectedSince = null;
  }

  return {
    handshakes,
    current() {
      if (!mayMove) return client;
      const state = stateNow();
      if (state !== connectivityState.CONNECTING && state !== connectivityState.TRANSIENT_FAILURE)
        unconnectedSince = null;
      else if (performance.now() - (unconnectedSince ??= performance.now()) > CONNECT_MAX_MS) renew();
      return client;
    },
    rest() {
      if (stateNow() === connectivityState.TRANSIENT_FAILURE) renew();
    },
    close: () => client.client.close(),
  };
}
