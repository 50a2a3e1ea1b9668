import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { splitAddress } from '../../../core/base/text/units.ts';
import { whenAborted } from '../../../streams/run-work.ts';

/** Connects to HOST:PORT, or to the Unix socket at a path. @param signal closes the connection. */
export async function openLocalSocket(address: string, signal: AbortSignal, hasTls = false): Promise<Socket> {
  const place = address.startsWith('/') ? { path: address } : splitAddress(address);
  // Only probes use TLS. They send no secret, so any certificate will do.
  const socket = hasTls ? (await import('node:tls')).connect({ ...place, rejectUnauthorized: false }) : connect(place);
  // With the option `signal`, Node.js would keep a listener for each connection that has closed.
  const stopListening = whenAborted(signal, () => socket.destroy(new Error('it was closed', { cause: signal.reason })));
  socket.once('close', stopListening);
  // An error between two readings must not end the process. The next reading finds the socket closed.
  await once(
    socket.on('error', () => {}),
    hasTls ? 'secureConnect' : 'connect',
  );
  return socket;
}
