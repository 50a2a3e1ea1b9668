// Asks Linux which user has the other end of a TCP connection within this host.
//
// Invariant: a socket that its program has closed has no user. The kernel lists it as root's, so a caller could otherwise become root by
// hanging up right after its request.
import { hostOf } from '../../../core/host/services/listeners.ts';
import { parseTcpTable } from '../../../core/data/linux/tcp-table.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import { readTcpTable } from '../../agent/watch/host/tcp-table.ts';
import { nativeSocketUser } from '../../base/stores/native-functions.ts';

/** A connection as its server sees it. */
export interface Ends {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
}

/** A read of /proc can miss a socket while others come and go. */
const READS = 3;

/** The kernel finds a socket with a mapped address by its address in IPv4. */
const plain = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)|%.*/gi, '');

/** @returns the user's id; null if no program of this host has the other end. */
export async function socketUser(ends: Ends): Promise<number | null> {
  const { remoteAddress, remotePort = 0, localAddress, localPort = 0 } = ends;
  const uid = nativeSocketUser(plain(remoteAddress), remotePort, plain(localAddress), localPort);
  return uid === undefined ? socketUserInProc(ends) : uid;
}

let reading: Promise<unknown> = Promise.resolve();
let next: Promise<string> | null = null;

/** Returns a table that was read after the call. Connections that arrive together share it, because a long one takes seconds. */
function freshTable(): Promise<string> {
  next ??= reading.then(async () => {
    next = null;
    return (await readTcpTable('', Number.MAX_SAFE_INTEGER)).text;
  });
  reading = next;
  return next;
}

const urlHost = (host: string): string | undefined => parseUrl(`http://${host}`)?.hostname;
const hexPort = (port = 0): string => port.toString(16).toUpperCase().padStart(4, '0');

function isAddress(hex: string, address: string | undefined): boolean {
  const wanted = plain(address);
  return urlHost(hostOf(hex)) === urlHost(wanted.includes(':') ? `[${wanted}]` : wanted);
}

/** Like `socketUser`, without the addon. */
export async function socketUserInProc(ends: Ends): Promise<number | null> {
  const withPorts = new RegExp(`^ *\\d+: \\w+:${hexPort(ends.remotePort)} \\w+:${hexPort(ends.localPort)} .*`, 'gm');
  for (let reads = 0; reads < READS; reads++) {
    const lines = (await freshTable()).match(withPorts) ?? [];
    for (const { address, peer, uid, inode } of parseTcpTable(lines.join('\n')))
      if (isAddress(address, ends.remoteAddress) && isAddress(peer.slice(0, -5), ends.localAddress))
        return inode === 0 ? null : uid;
  }
  return null;
}
