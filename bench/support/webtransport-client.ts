// A WebTransport client in Node, for tests and benchmarks. It follows docs/protocol.md.
import { createHash, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { QuicConnection } from '../../src/actors/transports/quic/quic-connection.ts';
import { loadQuiche } from '../../src/actors/transports/quic/quiche.ts';
import type { WebTransportOffer } from '../../src/actors/transports/quic/webtransport-server.ts';
import { encodeFrame, FRAME, FrameReader, type Frame } from '../../src/core/base/net/http3/frames.ts';
import { decodeHeaders, encodeHeaders } from '../../src/core/base/net/http3/qpack.ts';
import { readVarint, varint } from '../../src/core/base/net/http3/varint.ts';

export interface WebTransportHandlers {
  message(data: string | Uint8Array): void;
  datagram(data: Uint8Array): void;
  closed?(): void;
}

export interface WebTransportClient {
  send(text: string): void;
  close(): void;
  /** The underlying connection, for tests that send invalid data. */
  readonly quic: QuicConnection;
}

export interface ConnectOptions {
  readonly offer: WebTransportOffer;
  readonly host?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly handlers: WebTransportHandlers;
}

const SETTINGS = [0x08, 0x01, 0x33, 0x01];
const REQUEST_STREAM = 0;
const CONTROL_STREAM = 2;
const MESSAGE_STREAM = 4;
const FRAME_BYTES_MAX = 16 * 1024 * 1024;

/** Resolves when the session is open. @throws Error with the status if the server refuses the session. */
export async function connectWebTransport(options: ConnectOptions): Promise<WebTransportClient> {
  const { offer, handlers, host = '127.0.0.1' } = options;
  if (!offer.available) throw new Error(offer.reason);
  const quiche = loadQuiche();
  const socket = createSocket({ type: 'udp4', recvBufferSize: 4 * 1024 * 1024 });
  await new Promise<void>((bound) => socket.bind(0, bound));
  const local = { host: '0.0.0.0', port: socket.address().port };
  const config = quiche.Config.withBoringSslCtx(true, true, null, null, null, null);
  config.setApplicationProtos(['h3']);
  config.setMaxIdleTimeout(15_000);
  config.setInitialMaxData(16 * 1024 * 1024);
  config.setInitialMaxStreamDataBidiLocal(4 * 1024 * 1024);
  config.setInitialMaxStreamDataBidiRemote(4 * 1024 * 1024);
  config.setInitialMaxStreamDataUni(64 * 1024);
  config.setInitialMaxStreamsBidi(4);
  config.setInitialMaxStreamsUni(4);
  config.enableDgram(true, 1_000, 100);
  const peer = { host, port: offer.port };
  const id = randomBytes(16);
  const quic = new QuicConnection(quiche.Connection.connect('localhost', id, local, peer, config), {
    local,
    remoteAddress: host,
    send: (packet, to) => socket.send(packet, to.port, to.host, () => {}),
    ended: () => socket.close(),
  });
  socket.on('message', (packet, { address, port }) => quic.receive(packet, { host: address, port }));

  return new Promise((resolve, reject) => {
    const responses = new FrameReader(FRAME_BYTES_MAX);
    const messages = new FrameReader(FRAME_BYTES_MAX);

    function respond({ type, payload }: Frame): void {
      if (type !== FRAME.headers) return;
      const status = decodeHeaders(payload).get(':status');
      if (status !== '200') {
        reject(new Error(`status ${status}`));
        quic.close(0, '');
        return;
      }
      quic.write(MESSAGE_STREAM, Buffer.concat([varint(0x41), varint(REQUEST_STREAM)]));
      resolve({
        quic,
        send: (text) => quic.write(MESSAGE_STREAM, encodeFrame(0, Buffer.from(text))),
        close: () => quic.close(0, ''),
      });
    }

    quic.handlers = {
      established() {
        const hash = createHash('sha256')
          .update(quic.quic.peerCertChain()?.[0] ?? '')
          .digest('hex');
        if (offer.available && hash !== offer.certificateHash) {
          reject(new Error(`another certificate: ${hash}`));
          quic.close(0, 'another certificate');
          return;
        }
        quic.write(CONTROL_STREAM, Buffer.concat([varint(0), encodeFrame(FRAME.settings, Uint8Array.from(SETTINGS))]));
        const headers = {
          ':method': 'CONNECT',
          ':protocol': 'webtransport',
          ':scheme': 'https',
          ':authority': `${host}:${offer.port}`,
          ':path': offer.available ? offer.path : '',
          ...options.headers,
        };
        quic.write(REQUEST_STREAM, encodeFrame(FRAME.headers, encodeHeaders(headers)));
      },
      received(stream, bytes, isLast) {
        if (stream === REQUEST_STREAM) for (const frame of responses.read(bytes)) respond(frame);
        // The server has ended the session.
        if (stream === REQUEST_STREAM && isLast) quic.close(0, '');
        if (stream !== MESSAGE_STREAM) return;
        for (const { type, payload } of messages.read(bytes))
          handlers.message(type === 0 ? Buffer.from(payload).toString('utf8') : payload);
      },
      datagram: (bytes) => handlers.datagram(bytes.subarray(readVarint(bytes)?.end)),
      reset() {},
      sent() {},
      closed() {
        reject(new Error('the connection closed'));
        handlers.closed?.();
      },
    };
    quic.flush();
  });
}
