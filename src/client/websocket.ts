import { ApiError } from './api-error.ts';
import type { Platform, Socket } from './platform.ts';
import type { GetToken } from './token.ts';
import type { Message, Transport, TransportEvents } from './transport.ts';

export function openWebSocket(url: string, getToken: GetToken, platform: Platform, events: TransportEvents): Transport {
  let socket: Socket | null = null;
  let isClosed = false;

  function close(): void {
    isClosed = true;
    if (socket === null) return;
    socket.onopen = socket.onclose = socket.onmessage = null;
    socket.close();
  }

  function open(token: string | undefined): void {
    if (isClosed) return;
    socket = platform.openSocket(`${url.replace(/^http/, 'ws')}/api/v1/stream`, 'vedette.v1.proto', token);
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => events.opened();
    // `close` follows. Without a listener, Node.js would end the process.
    socket.onerror = () => {};
    socket.onclose = ({ reason }) => events.closed(reason ? new ApiError('UNREACHABLE', reason) : undefined);
    socket.onmessage = ({ data }) => {
      try {
        if (typeof data === 'string') events.message(JSON.parse(data) as Message);
        else events.data(new Uint8Array(data), false);
      } catch (error) {
        close();
        events.closed(new ApiError('UNREACHABLE', `a message cannot be read: ${String(error)}`));
      }
    };
  }

  getToken()
    .then(open)
    .catch((error: unknown) => {
      if (!isClosed) events.closed(error instanceof ApiError ? error : new ApiError('UNREACHABLE', String(error)));
    });
  return { send: (message) => socket?.send(JSON.stringify(message)), close };
}
