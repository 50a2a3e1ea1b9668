// Opens the connections of a run.
//
// Invariant: a socket gets only an IP address that `usable` has returned. So no second look-up can lead it elsewhere.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { connect as connectTls, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import type { Endpoint } from '../../../core/features/checks/target.ts';
import { race } from '../outgoing/race.ts';
import type { Trust } from '../outgoing/trust.ts';
import type { Names } from './names.ts';
import { Down, reasonFor } from './reasons.ts';
import type { Run } from './run.ts';

export interface Network {
  readonly names: Names;
  /** Returns the addresses that may be used, in the order of trying. */
  readonly usable: (addresses: readonly string[]) => string[];
}

export interface TlsSettings {
  readonly trust: () => Trust;
  readonly insecure: boolean;
}

export async function findAddresses(run: Run, { names, usable }: Network, host: string): Promise<string[]> {
  if (isIP(host) === 0) run.enter('dns');
  const addresses = usable(await names.addressesOf(host, run.signal));
  if (addresses.length === 0) throw new Down('link-local address refused');
  // DNS filters answer with these for a blocked name, and a socket would take them for the agent's own host.
  const real = addresses.filter((address) => address === host || !['0.0.0.0', '::'].includes(address));
  if (real.length === 0) throw new Down(`name is blocked: its address is ${addresses[0]}`);
  return real;
}

export async function openTcp(run: Run, network: Network, { host, port }: Endpoint): Promise<Socket> {
  const addresses = await findAddresses(run, network, host);
  run.enter('connect');
  return run.own(await race(addresses, port, run.signal));
}

/**
 * The certificates from the server's own to the first trusted one; only the server's own if none is trusted. Node.js does not tell the path
 * that OpenSSL verified, and its chain prefers what the server sent, such as a cross-signed root for old clients.
 */
function verifiedPath(socket: TLSSocket, trust: Trust): X509Certificate[] {
  const chain = new Set<Partial<DetailedPeerCertificate>>();
  // A root is its own issuer.
  let next: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  const path: X509Certificate[] = [];
  for (; next?.raw !== undefined && !chain.has(next); next = next.issuerCertificate) {
    chain.add(next);
    const last = new X509Certificate(next.raw);
    path.push(last);
    if (trust.anchorsNamed(last.subject).some(({ raw }) => raw.equals(last.raw))) return path;
    const [anchor] = trust
      .anchorsNamed(last.issuer)
      .filter((issuer) => last.checkIssued(issuer) && last.verify(issuer.publicKey))
      .sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
    if (anchor !== undefined) return [...path, anchor];
  }
  return path.slice(0, 1);
}

/**
 * The handshake accepts any certificate, so that its end can be read. An invalid one throws before anything is sent.
 * @param name the host that the certificate must be for.
 */
export async function openTls(run: Run, socket: Socket, name: string, tls: TlsSettings): Promise<TLSSocket> {
  run.enter('tls');
  const trust = tls.trust();
  const secure = connectTls({ socket, ...trust.optionsFor(name) });
  await once(run.own(secure), 'secureConnect');
  const problem = trust.problemOf(secure, name);
  run.sawCertificates(
    verifiedPath(secure, trust)
      .map(({ validFrom, validTo }) => ({ fromMs: Date.parse(validFrom), endMs: Date.parse(validTo) }))
      // A server may send an expired intermediate beside its successor. If the chain is valid, that one was not needed.
      .filter(({ endMs }, at) => Number.isFinite(endMs) && (at === 0 || problem !== null || endMs > Date.now())),
  );
  if (problem === null || tls.insecure) return secure;
  const { code } = problem;
  throw new Down(reasonFor(code) ?? `certificate not valid: ${/^\w+$/.test(code) ? code : 'no code'}`);
}
