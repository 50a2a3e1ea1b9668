// Connects to a server that has several addresses, as in RFC 8305. Node's `autoSelectFamily` gives up each attempt after its head start, and
// so fails for far servers.
import { connect, type Socket } from 'node:net';
import { limits } from '../../../core/base/limits.ts';
import { whenAborted } from '../../../streams/run-work.ts';

/** These errors are usual for IPv6 on a host without it, so the error of another address says more. */
const NO_NETWORK = ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'];

/** The first address that accepts wins. The signal ends the attempts, but the caller closes the socket that it gets. */
export function race(addresses: readonly string[], port: number, signal: AbortSignal): Promise<Socket> {
  const sockets: Socket[] = [];
  const errors: NodeJS.ErrnoException[] = [];
  let timer: NodeJS.Timeout | undefined;
  let stopListening = () => {};

  function endOthers(winner: Socket | null): void {
    clearTimeout(timer);
    for (const other of sockets) if (other !== winner) other.destroy();
  }

  return new Promise<Socket>((resolve, reject) => {
    function failed(error: Error): void {
      errors.push(error);
      if (errors.length < addresses.length) tryNext();
      else reject(errors.find(({ code = '' }) => !NO_NETWORK.includes(code)) ?? error);
    }

    function tryNext(): void {
      clearTimeout(timer);
      const host = addresses[sockets.length];
      if (host === undefined) return;
      // Without a listener, an error of a socket that nobody uses at the moment would end the process.
      const socket = connect({ host, port, noDelay: true }).on('error', () => {});
      sockets.push(socket);
      socket.once('error', failed).once('connect', () => {
        endOthers(socket);
        resolve(socket.off('error', failed));
      });
      timer = setTimeout(tryNext, limits.http.headStartMs);
    }

    if (!signal.aborted) tryNext();
    stopListening = whenAborted(signal, (reason) => {
      endOthers(null);
      reject(reason);
    });
  }).finally(() => {
    clearTimeout(timer);
    stopListening();
  });
}
