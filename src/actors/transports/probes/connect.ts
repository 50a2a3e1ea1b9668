// Opens the connections of a run.
//
// Invariant: a socket gets only an IP address that `usable` has returned. So no second look-up can lead it elsewhere.
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { connect as connectTls, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import type { Endpoint } from '../../../core/checks/target.ts';
import type { Millis } from '../../../core/ids.ts';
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
  return addresses;
}

export async function openTcp(run: Run, network: Network, { host, port }: Endpoint): Promise<Socket> {
  const addresses = await findAddresses(run, network, host);
  run.enter('connect');
  return run.own(await race(addresses, port, run.signal));
}

function chainEnds(socket: TLSSocket, isValid: boolean): Millis[] {
  const chain = new Set<Partial<DetailedPeerCertificate>>();
  // A root is its own issuer.
  let next: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  for (; next !== undefined && !chain.has(next); next = next.issuerCertificate) chain.add(next);
  const ends = [...chain].map(({ valid_to: end = '' }) => Date.parse(end)).filter(Number.isFinite);
  // Servers may send an expired certificate for old clients. If the chain is valid, that one was not needed.
  return isValid ? ends.filter((end, at) => at === 0 || end > Date.now()) : ends;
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
  for (const end of chainEnds(secure, problem === null)) run.sawCertificate(end);
  if (problem === null || tls.insecure) return secure;
  const { code } = problem;
  throw new Down(reasonFor(code) ?? `certificate not valid: ${/^\w+$/.test(code) ? code : 'no code'}`);
}
