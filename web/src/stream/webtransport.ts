// WebTransport over QUIC: the messages of the WebSocket, on a stream; and the newest rows in datagrams, which do not wait for lost packets.
// docs/protocol.md describes it.
import { createMessageReader, writeMessage } from './message-frames.ts';
import { ApiError, type Json } from '../../../src/client/browser.ts';
import type { Message, Transport, TransportEvents } from '../../../src/client/transport.ts';
import { basePath } from '../frame/base-path.ts';

/** Browsers offer WebTransport only to pages from this machine or over HTTPS. */
export const hasWebTransport = typeof WebTransport === 'function';

export function openWebTransport(events: TransportEvents): Transport {
  let session: WebTransport | null = null;
  let writer: WritableStreamDefaultWriter<Uint8Array> | null = null;
  let isOver = false;
  let refusal: ApiError | undefined;

  async function open(): Promise<void> {
    const response = await fetch(`${basePath}/api/v1/webtransport`);
    if (!response.ok) throw new Error(response.statusText);
    const offer = (await response.json()) as Json<'WebTransportOffer'>;
    if (!offer.available) refusal = new ApiError('UNIMPLEMENTED', offer.reason);
    if (!offer.available || isOver) return;
    // The dashboard may listen on IPv4 only, and browsers try only one address.
    const host = location.hostname === 'localhost' ? '127.0.0.1' : location.hostname;
    const value = Uint8Array.from(offer.certificateHash.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
    session = new WebTransport(`https://${host}:${offer.port}${offer.path}`, {
      serverCertificateHashes: [{ algorithm: 'sha-256', value }],
    });
    // This promise rejects if the connection breaks. The streams end, too.
    session.closed.catch(() => {});
    await session.ready;
    const { readable, writable } = await session.createBidirectionalStream();
    writer = writable.getWriter();
    if (isOver) return session.close();
    events.opened();
    const reader = createMessageReader();
    await Promise.race([
      session.closed,
      forEach<Uint8Array>(session.datagrams.readable, (bytes) => events.data(bytes, true)),
      forEach<Uint8Array>(readable, (bytes) => {
        for (const message of reader(bytes)) {
          if (isOver) return;
          if (typeof message === 'string') events.message(JSON.parse(message) as Message);
          else events.data(message, false);
        }
      }),
    ]);
  }

  async function forEach<Chunk>(stream: ReadableStream<Chunk>, receive: (chunk: Chunk) => void): Promise<void> {
    const reader = stream.getReader();
    for (;;) {
      const { value, done } = await reader.read();
      if (done || isOver) return;
      receive(value);
    }
  }

  function close(): void {
    isOver = true;
    try {
      session?.close();
    } catch {
      // The connection was not open yet.
    }
  }

  open()
    .catch(() => {})
    .finally(() => {
      if (isOver) return;
      close();
      events.closed(refusal);
    });
  return {
    // A write fails only if the session is over.
    send: (message) => void writer?.write(writeMessage(JSON.stringify(message))).catch(() => {}),
    close,
  };
}
