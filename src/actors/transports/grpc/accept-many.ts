// Accepts all connections that wait. Node.js accepts one in each turn of its event loop, which is only a few a second in a busy broker.
import { type Server, Socket } from 'node:net';
import { limits } from '../../../core/base/limits.ts';
import { nativeAccept } from '../../base/stores/native-functions.ts';

/** Node.js does not expose the descriptor of a server. */
const descriptorOf = (server: Server): number => (server as { _handle?: { fd?: number } })._handle?.fd ?? -1;

export function acceptMany(server: Server): void {
  let isAccepting = false;
  server.on('connection', () => {
    if (isAccepting) return;
    isAccepting = true;
    for (let count = 1; count < limits.pacing.acceptsPerTurn; count++) {
      const fd = nativeAccept(descriptorOf(server));
      if (fd < 0) break;
      // HTTP/2 finds its server through the socket.
      server.emit('connection', Object.assign(new Socket({ fd, readable: true, writable: true }), { server }));
    }
    isAccepting = false;
  });
}
