// Gives access to the sockets of a channel. grpc-js hands them only to its credentials.
import type { Socket } from 'node:net';
import { type CallCredentials, ChannelCredentials, type ChannelOptions, type experimental } from '@grpc/grpc-js';

export interface SocketHooks {
  /** Called when TCP has connected, before the TLS handshake. */
  readonly reached?: () => void;
  /** Returns the socket that HTTP/2 uses instead. */
  readonly wrap?: (socket: Socket) => Socket;
}

export class SocketChannel extends ChannelCredentials {
  readonly #inner: ChannelCredentials;
  readonly #hooks: SocketHooks;

  constructor(inner: ChannelCredentials, hooks: SocketHooks) {
    super();
    this.#inner = inner;
    this.#hooks = hooks;
  }

  _isSecure(): boolean {
    return this.#inner._isSecure();
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(
    target: experimental.GrpcUri,
    options: ChannelOptions,
    callCredentials?: CallCredentials,
  ): experimental.SecureConnector {
    const connector = this.#inner._createSecureConnector(target, options, callCredentials);
    const { reached, wrap } = this.#hooks;
    return {
      async connect(tcp) {
        reached?.();
        const { socket, secure } = await connector.connect(tcp);
        return { socket: wrap?.(socket) ?? socket, secure };
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    };
  }
}
