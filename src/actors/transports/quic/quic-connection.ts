// A QUIC connection. The library quiche implements the protocol, but does no I/O. So this class passes received packets to it, and sends the
// packets that it creates.
import { Boundary } from '../boundary.ts';
import type { Connection, Peer } from './quiche.ts';

export interface QuicHandlers {
  established(): void;
  /** Called with the bytes of a stream, in order. */
  received(stream: number, bytes: Uint8Array, isLast: boolean): void;
  /** Called when the peer has cancelled a stream. */
  reset(stream: number): void;
  datagram(bytes: Uint8Array): void;
  /** Called when waiting bytes were sent. */
  sent(): void;
  closed(): void;
}

export interface QuicPorts {
  readonly remoteAddress: string;
  readonly local: Peer;
  readonly send: (packet: Uint8Array, to: Peer) => void;
  /** Called after packets were processed. */
  readonly received?: () => void;
  /** Called when the connection has ended. */
  readonly ended: () => void;
}

/** The code of HTTP/3 for any error. */
export const GENERAL_ERROR = 0x101;
const PACKET_BYTES = 1350;
const READ_BYTES = 64 * 1024;
/** The maximum number of bytes to offer to quiche at once. It copies all of them, even if it accepts only the first ones. */
const WRITE_BYTES = 16 * 1024;
/** Shared by all connections: everything is copied or processed before the next read. */
const readBuffer = Buffer.allocUnsafe(READ_BYTES);

export class QuicConnection {
  readonly quic: Connection;
  handlers: QuicHandlers | null = null;
  readonly #ports: QuicPorts;
  /** The bytes of each stream that quiche does not accept yet, because the network or the peer is slow. */
  readonly #waiting = new Map<number, { readonly pieces: Uint8Array[]; isLast: boolean }>();
  #waitingBytes = 0;
  /** All work for this connection runs inside it. */
  readonly boundary = new Boundary(
    ({ message }) => this.close(GENERAL_ERROR, message),
    () => this.#end(),
  );
  #timer: NodeJS.Timeout | undefined;
  #isEstablished = false;
  #isClosed = false;
  #isFlushDue = false;
  #hasReceived = false;

  constructor(quic: Connection, ports: QuicPorts) {
    this.quic = quic;
    this.#ports = ports;
  }

  /** The address from which the connection was opened. The client may have another one now. */
  get remoteAddress(): string {
    return this.#ports.remoteAddress;
  }

  /** Bytes that wait to be sent on streams. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  receive(packet: Uint8Array, from: Peer): void {
    if (this.#isClosed) return;
    try {
      this.quic.recv(packet, { from, to: this.#ports.local });
    } catch {
      // Ignore an invalid packet. If the error is fatal, quiche closes the connection itself.
    }
    this.#hasReceived = true;
    this.#flushSoon();
  }

  write(stream: number, bytes: Uint8Array, isLast = false): void {
    if (this.#isClosed) return;
    const before = this.#waiting.get(stream);
    if (before === undefined) this.#waiting.set(stream, { pieces: [bytes], isLast });
    else {
      before.pieces.push(bytes);
      before.isLast ||= isLast;
    }
    this.#waitingBytes += bytes.length;
    if (before === undefined) this.#writeWaiting(stream);
    this.#flushSoon();
  }

  /** Sends a datagram. If the send queue is full, the queued ones are dropped, because newer ones replace them. */
  datagram(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    try {
      if (this.quic.isDgramSendQueueFull()) this.quic.dgramPurgeOutgoing(() => true);
      this.quic.dgramSend(bytes);
    } catch {
      // It is too large for the path, or the peer does not accept datagrams.
    }
    this.#flushSoon();
  }

  /** Tells the peer that a stream is not wanted. */
  refuse(stream: number, code: number): void {
    for (const direction of [0, 1]) {
      try {
        this.quic.streamShutdown(stream, direction, code);
      } catch {
        // This direction has ended already.
      }
    }
  }

  /** Makes the peer respond, so that the connection does not count as idle. */
  keepAlive(): void {
    this.boundary.run(() => this.quic.sendAckEliciting());
    this.#flushSoon();
  }

  close(code: number, reason: string): void {
    if (this.#isClosed) return;
    try {
      this.quic.close(true, code, Buffer.from(reason));
    } catch {
      // It is closing already.
    }
    this.boundary.run(() => this.flush());
  }

  /** Sends everything that can be sent now. */
  flush(): void {
    this.#isFlushDue = false;
    if (this.#isClosed) return;
    for (;;) {
      const packet = Buffer.allocUnsafe(PACKET_BYTES);
      const sent = this.#next(packet);
      if (sent === null) break;
      this.#ports.send(packet.subarray(0, sent[0]), sent[1].to);
    }
    clearTimeout(this.#timer);
    if (this.quic.isClosed()) return this.#end();
    const due = this.quic.timeout();
    if (due !== null) this.#timer = setTimeout(() => this.boundary.run(() => this.#timeout()), Math.max(1, due));
  }

  #next(packet: Uint8Array) {
    try {
      return this.quic.send(packet);
    } catch {
      return null;
    }
  }

  #timeout(): void {
    this.quic.onTimeout();
    this.#processStreams();
  }

  /** Processes received packets and sends new ones at the end of this turn of the event loop, so that each packet carries more data. */
  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    setImmediate(() =>
      this.boundary.run(() => {
        if (this.#hasReceived) this.#processStreams();
        else if (this.#isFlushDue) this.flush();
      }),
    );
  }

  /** Passes received data to the handlers, and sends waiting data. */
  #processStreams(): void {
    this.#hasReceived = false;
    if (this.#isClosed) return;
    if (!this.#isEstablished && this.quic.isEstablished()) {
      this.#isEstablished = true;
      this.handlers?.established();
    }
    if (this.#isEstablished) {
      for (let size = this.#readDatagram(); size !== null; size = this.#readDatagram())
        this.handlers?.datagram(Buffer.from(readBuffer.subarray(0, size)));
      for (const stream of this.quic.readable()) this.#read(stream);
      const waited = this.#waitingBytes;
      for (const stream of this.#waiting.keys()) this.#writeWaiting(stream);
      if (this.#waitingBytes < waited) this.handlers?.sent();
      this.#ports.received?.();
    }
    this.flush();
  }

  #readDatagram(): number | null {
    return this.quic.dgramRecvQueueLen() === 0 ? null : this.quic.dgramRecv(readBuffer);
  }

  #read(stream: number): void {
    for (;;) {
      let read: [number, boolean] | null;
      try {
        read = this.quic.streamRecv(stream, readBuffer);
      } catch {
        this.handlers?.reset(stream);
        return;
      }
      if (read === null) return;
      const [size, isLast] = read;
      this.handlers?.received(stream, Buffer.from(readBuffer.subarray(0, size)), isLast);
      if (isLast) return;
    }
  }

  #writeWaiting(stream: number): void {
    const waiting = this.#waiting.get(stream);
    if (waiting === undefined) return;
    const { pieces } = waiting;
    try {
      for (let piece = pieces[0]; piece !== undefined; piece = pieces[0]) {
        const part = piece.subarray(0, WRITE_BYTES);
        const isLast = waiting.isLast && pieces.length === 1 && part.length === piece.length;
        const taken = this.quic.streamSend(stream, part, isLast);
        if (taken === null && (part.length > 0 || isLast)) return;
        this.#waitingBytes -= taken ?? 0;
        if (taken === piece.length || piece.length === 0) pieces.shift();
        else pieces[0] = piece.subarray(taken ?? 0);
      }
    } catch {
      // The peer does not want the rest.
      for (const piece of pieces) this.#waitingBytes -= piece.length;
    }
    this.#waiting.delete(stream);
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.#ports.ended();
    this.boundary.run(() => this.handlers?.closed());
  }
}
