// A UDP socket with QUIC connections. Packets are routed by connection id, so a connection survives a change of the client's address.
import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { limits } from '../../../core/base/limits.ts';
import { catchServerListeners } from '../boundary.ts';
import { createAddressTokens } from './address-tokens.ts';
import type { Certificate } from './certificate.ts';
import { QuicConnection } from './quic-connection.ts';
import type { Config, Peer, Quiche } from './quiche.ts';

export interface QuicServer {
  readonly port: number;
  /** Changes the certificate for new connections. */
  useCertificate(certificate: Certificate): void;
  stop(): void;
}

export interface QuicServerOptions {
  readonly quiche: Quiche;
  /** An IP address or a name. */
  readonly host: string;
  readonly port: number;
  readonly certificate: Certificate;
  /** Called for each new connection. It must set `handlers`. */
  readonly accept: (connection: QuicConnection) => void;
}

const ID_BYTES = 16;
/** Clients fill their first packets up to this size, so a response is never larger than its request. */
const FIRST_PACKET_BYTES_MIN = 1200;
const SOCKET_BUFFER_BYTES = 1024 * 1024;
const { connectionsMax, connectionsPerAddressMax, idleMs, receiveBytes, streamsMax } = limits.webTransport;

/** Turns a connection id into a key for a Map. */
const keyOf = (id: Uint8Array) => Buffer.from(id.buffer, id.byteOffset, id.length).toString('latin1');

function configure(quiche: Quiche, { certificate, key }: Certificate): Config {
  const pem = (text: string) => [Buffer.from(text)];
  const config = quiche.Config.withBoringSslCtx(false, false, null, pem(key), pem(certificate), null);
  config.setApplicationProtos(['h3']);
  config.setMaxIdleTimeout(idleMs);
  config.setMaxRecvUdpPayloadSize(1500);
  config.setMaxSendUdpPayloadSize(FIRST_PACKET_BYTES_MIN);
  config.setInitialMaxData(receiveBytes);
  config.setInitialMaxStreamDataBidiRemote(receiveBytes);
  config.setInitialMaxStreamDataUni(receiveBytes);
  config.setInitialMaxStreamsBidi(streamsMax);
  config.setInitialMaxStreamsUni(streamsMax);
  config.setMaxConnectionWindow(receiveBytes);
  config.setMaxStreamWindow(receiveBytes);
  config.setActiveConnectionIdLimit(4);
  config.enableDgram(true, 16, limits.webTransport.datagramsMax);
  return config;
}

/** @throws Error with the code EADDRINUSE if the port is taken. */
export async function startQuicServer(options: QuicServerOptions): Promise<QuicServer> {
  const { quiche, host } = options;
  const socket = await bind(host, options.port);
  const { address, port } = socket.address();
  const local: Peer = { host: address, port };
  const tokens = createAddressTokens(() => performance.now());
  /** A connection has several ids. */
  const byId = new Map<string, QuicConnection>();
  const connections = new Map<QuicConnection, { readonly ids: Set<string>; readonly host: string }>();
  let config = configure(quiche, options.certificate);

  const send = (packet: Uint8Array, to: Peer) => socket.send(packet, to.port, to.host, () => {});

  function receive(packet: Buffer, { address: from, port: fromPort }: { address: string; port: number }): void {
    const peer: Peer = { host: from, port: fromPort };
    let header: ReturnType<Quiche['Header']['fromSlice']>;
    try {
      header = quiche.Header.fromSlice(packet, ID_BYTES);
    } catch {
      return;
    }
    const existing = byId.get(keyOf(header.dcid));
    if (existing !== undefined) existing.receive(packet, peer);
    else if (header.ty === quiche.Type.Initial && packet.length >= FIRST_PACKET_BYTES_MIN)
      acceptClient(packet, header, peer);
  }

  function acceptClient(packet: Buffer, header: ReturnType<Quiche['Header']['fromSlice']>, peer: Peer): void {
    const response = Buffer.alloc(FIRST_PACKET_BYTES_MIN);
    const { scid, dcid, version, token } = header;
    const from = `${peer.host} ${peer.port}`;
    if (!quiche.versionIsSupported(version)) {
      send(response.subarray(0, quiche.negotiateVersion(scid, dcid, response)), peer);
      return;
    }
    if (token === undefined || token.length === 0) {
      const next = randomBytes(ID_BYTES);
      const issued = tokens.issue(from, dcid, next);
      send(response.subarray(0, quiche.retry(scid, dcid, next, issued, version, response)), peer);
      return;
    }
    const original = tokens.check(token, from, dcid);
    if (original === null || isFull(peer.host)) return;
    const quic = quiche.Connection.accept(dcid, original, local, peer, config);
    const connection: QuicConnection = new QuicConnection(quic, {
      local,
      send,
      remoteAddress: peer.host,
      received: () => renewIds(connection),
      ended: () => forget(connection),
    });
    connections.set(connection, { ids: new Set(), host: peer.host });
    addId(connection, dcid);
    connection.boundary.run(() => options.accept(connection));
    connection.receive(packet, peer);
  }

  function isFull(from: string): boolean {
    if (connections.size >= connectionsMax) return true;
    let count = 0;
    for (const connection of connections.values()) if (connection.host === from) count++;
    return count >= connectionsPerAddressMax;
  }

  function addId(connection: QuicConnection, id: Uint8Array): void {
    byId.set(keyOf(id), connection);
    connections.get(connection)?.ids.add(keyOf(id));
  }

  /** Clients need further ids to move to another network. */
  function renewIds(connection: QuicConnection): void {
    const { quic } = connection;
    for (let id = quic.retiredScidNext(); id !== null; id = quic.retiredScidNext()) {
      byId.delete(keyOf(id));
      connections.get(connection)?.ids.delete(keyOf(id));
    }
    while (quic.sourceCidsLeft() > 0) {
      const id = randomBytes(ID_BYTES);
      quic.newSourceCid(id, BigInt(`0x${randomBytes(16).toString('hex')}`), false);
      addId(connection, id);
    }
  }

  function forget(connection: QuicConnection): void {
    for (const id of connections.get(connection)?.ids ?? []) byId.delete(id);
    connections.delete(connection);
  }

  socket.on('message', receive);
  // Ignore errors of single packets: QUIC resends lost ones.
  socket.on('error', () => {});
  return {
    port,
    useCertificate(certificate) {
      config = configure(quiche, certificate);
    },
    stop() {
      for (const connection of connections.keys()) connection.close(0, 'the dashboard is stopping');
      // Send the last packets first.
      setImmediate(() => socket.close());
    },
  };
}

function bind(host: string, port: number): Promise<Socket> {
  const type = isIPv6(host) ? 'udp6' : 'udp4';
  const socket = createSocket({ type, recvBufferSize: SOCKET_BUFFER_BYTES, sendBufferSize: SOCKET_BUFFER_BYTES });
  catchServerListeners(socket);
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind(port, host, () => {
      socket.off('error', reject);
      resolve(socket);
    });
  });
}
