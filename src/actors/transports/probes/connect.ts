// Opens the connections of a run.
//
// Invariant: a socket gets only an IP address that `usable` has returned. So no second look-up can lead it elsewhere.
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type DetailedPeerCertificate, type SecureContext, type TLSSocket } from 'node:tls';
import type { Endpoint } from '../../../core/checks/target.ts';
import type { Millis } from '../../../core/ids.ts';
import type { Names } from './names.ts';
import { codeOf, Down, reasonFor } from './reasons.ts';
import type { Run } from './run.ts';

export interface Network {
  readonly names: Names;
  /** Returns the addresses that may be used, in the order of trying. */
  readonly usable: (addresses: readonly string[]) => string[];
}

export interface Trust {
  readonly context: () => SecureContext;
  readonly insecure: boolean;
}

/** The head start of each address over the next one, as in RFC 8305. */
const HEAD_START_MS = 250;
/** These errors are usual for IPv6 on a host without it, so the error of another address says more. */
const NO_NETWORK = ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'];

export async function findAddresses(run: Run, { names, usable }: Network, host: string): Promise<string[]> {
  if (isIP(host) === 0) run.enter('dns');
  const addresses = usable(await names.addressesOf(host, run.signal));
  if (addresses.length === 0) throw new Down('link-local address refused');
  return addresses;
}

/** The first address that accepts wins. Node's `autoSelectFamily` gives up each attempt after its head start, and so fails for far hosts. */
function race(run: Run, addresses: readonly string[], port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const sockets: Socket[] = [];
    const errors: Error[] = [];
    let timer: NodeJS.Timeout | undefined;

    function failed(error: Error): void {
      errors.push(error);
      if (errors.length < addresses.length) tryNext();
      else reject(errors.find((each) => !NO_NETWORK.includes(codeOf(each))) ?? error);
    }

    function tryNext(): void {
      clearTimeout(timer);
      const host = addresses[sockets.length];
      if (host === undefined || run.signal.aborted) return;
      const socket = run.own(connect({ host, port, noDelay: true }));
      sockets.push(socket);
      socket.once('error', failed);
      socket.once('connect', () => {
        clearTimeout(timer);
        for (const other of sockets) if (other !== socket) other.destroy();
        resolve(socket.off('error', failed));
      });
      timer = setTimeout(tryNext, HEAD_START_MS);
    }

    tryNext();
  });
}

export async function openTcp(run: Run, network: Network, { host, port }: Endpoint): Promise<Socket> {
  const addresses = await findAddresses(run, network, host);
  run.enter('connect');
  return race(run, addresses, port);
}

function chainEnds(socket: TLSSocket): Millis[] {
  const chain = new Set<Partial<DetailedPeerCertificate>>();
  // A root is its own issuer.
  let next: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  for (; next !== undefined && !chain.has(next); next = next.issuerCertificate) chain.add(next);
  const ends = [...chain].map(({ valid_to: end = '' }) => Date.parse(end)).filter(Number.isFinite);
  // Servers may send an expired certificate for old clients. If the chain is valid, that one was not needed.
  return socket.authorized ? ends.filter((end, at) => at === 0 || end > Date.now()) : ends;
}

/**
 * The handshake accepts any certificate, so that its end can be read. An invalid one throws before anything is sent.
 * @param name the host that the certificate must be for.
 */
export async function openTls(run: Run, socket: Socket, name: string, trust: Trust): Promise<TLSSocket> {
  run.enter('tls');
  const host = name.replace(/\.$/, '');
  const secure = connectTls({
    ...{ socket, host, secureContext: trust.context(), rejectUnauthorized: false },
    ...(isIP(host) === 0 && { servername: host }),
  });
  await once(run.own(secure), 'secureConnect');
  for (const end of chainEnds(secure)) run.sawCertificate(end);
  if (secure.authorized || trust.insecure) return secure;
  // Despite its type, this is the code of the error.
  const code = String(secure.authorizationError);
  throw new Down(reasonFor(code) ?? `certificate not valid: ${/^\w+$/.test(code) ? code : 'no code'}`);
}
