// Larger HTTP/2 flow-control windows. With the default, a stream transfers only 64 KB per turn of the receiver's event loop.
import type { Http2Server, ServerHttp2Session } from 'node:http2';
import { limits } from '../../../core/base/limits.ts';

const { windowBytes } = limits.transport;

/** Options for clients that receive much data. */
export const wideWindow = { 'grpc-node.flow_control_window': windowBytes } as const;

/** Does for a server what `wideWindow` does for clients. grpc-js has no option for it (https://github.com/grpc/grpc-node/pull/3058). */
export function widenWindows(server: Http2Server): void {
  server.updateSettings({ initialWindowSize: windowBytes });
  server.on('session', (session: ServerHttp2Session) => session.setLocalWindowSize(windowBytes));
}
