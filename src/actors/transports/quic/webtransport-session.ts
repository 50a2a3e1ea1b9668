// HTTP/3 on a QUIC connection, as far as a WebTransport session needs it (RFC 9114, draft-ietf-webtran-http3).
//
//   client ── SETTINGS, on a stream of its own ──▶ ◀── SETTINGS ── server
//   client ── CONNECT /api/v1/stream?ticket=… ──▶ ◀── 200 ── server        on the request stream, which stays open
//   client ◀── messages ──▶ server                                         on one bidirectional stream, which the client opens
//   client ◀── datagrams ── server
//
// Invariants
//   1. A connection has one session, and the session has one stream for messages. Further sessions and further streams for messages are refused.
//   2. The client's data is buffered only up to the size limit of a frame. Invalid data ends the connection.
import { VedetteError } from '../../../core/base/errors.ts';
import { encodeFrame, FRAME, type Frame, FrameReader } from '../../../core/base/net/http3/frames.ts';
import { decodeHeaders, encodeHeaders, type Headers } from '../../../core/base/net/http3/qpack.ts';
import { readVarint, varint } from '../../../core/base/net/http3/varint.ts';
import { limits } from '../../../core/base/limits.ts';
import { GENERAL_ERROR, type QuicConnection } from './quic-connection.ts';

export interface SessionHandlers {
  /** Checks a request for a session. @throws VedetteError if it is refused. */
  check(headers: Headers): void;
  /** Called when the client has opened the stream for messages. */
  opened(stream: MessageStream): void;
  message(frame: Frame): void;
  sent(): void;
  closed(): void;
}

export interface MessageStream {
  write(bytes: Uint8Array): void;
  datagram(bytes: Uint8Array, rest: Uint8Array): void;
  close(code: number, reason: string): void;
}

/** The type of the control stream. A unidirectional stream begins with its type. Streams of other types are ignored. */
const CONTROL_STREAM = 0x00;
/** The first number on a bidirectional stream that belongs to a session. */
const SESSION_STREAM = 0x41;
const CLOSE_SESSION = 0x2843;
/** The server's first unidirectional stream. */
const OWN_CONTROL_STREAM = 3;
const REQUEST_REJECTED = 0x10b;
/** Browsers implement different drafts, which have different settings. */
const SETTINGS: readonly (readonly [setting: number, value: number])[] = [
  [0x01, 0], // QPACK_MAX_TABLE_CAPACITY
  [0x07, 0], // QPACK_BLOCKED_STREAMS
  [0x08, 1], // ENABLE_CONNECT_PROTOCOL
  [0x33, 1], // H3_DATAGRAM
  [0xffd277, 1], // H3_DATAGRAM in draft 4
  [0x2b603742, 1], // ENABLE_WEBTRANSPORT in draft 2
  [0xc671706a, 1], // WEBTRANSPORT_MAX_SESSIONS in draft 7
  [0x14e9cd29, 1], // WT_MAX_SESSIONS in draft 13, which Safari needs
];

type Purpose =
  /** Too few bytes have arrived to tell what the stream is for. */
  | { readonly kind: 'unknown'; readonly start: Uint8Array }
  | { readonly kind: 'control' | 'request' | 'messages'; readonly frames: FrameReader }
  | { readonly kind: 'ignored' | 'refused' };

const { messageBytesMax, headerBytesMax } = limits.webTransport;

export function serveSession(quic: QuicConnection, handlers: SessionHandlers): void {
  const streams = new Map<number, Purpose>();
  /** The stream of the CONNECT request. Its number is the id of the session. */
  let session: number | null = null;
  let messages: number | null = null;

  const frames = (payloadMax: number) => new FrameReader(payloadMax);
  const isUnidirectional = (stream: number) => (stream & 2) !== 0;

  /** @returns what a stream is for, and the bytes after its type. */
  function identify(stream: number, start: Uint8Array): { purpose: Purpose; rest: Uint8Array } {
    const type = readVarint(start);
    if (type === null) return { purpose: { kind: 'unknown', start }, rest: new Uint8Array() };
    if (isUnidirectional(stream)) {
      if (type.value !== CONTROL_STREAM) return { purpose: { kind: 'ignored' }, rest: new Uint8Array() };
      return { purpose: { kind: 'control', frames: frames(headerBytesMax) }, rest: start.subarray(type.end) };
    }
    if (type.value !== SESSION_STREAM)
      return { purpose: { kind: 'request', frames: frames(headerBytesMax) }, rest: start };
    const id = readVarint(start, type.end);
    if (id === null) return { purpose: { kind: 'unknown', start }, rest: new Uint8Array() };
    if (id.value !== session || messages !== null) return { purpose: { kind: 'refused' }, rest: new Uint8Array() };
    messages = stream;
    handlers.opened(messageStream(stream, session));
    return { purpose: { kind: 'messages', frames: frames(messageBytesMax) }, rest: start.subarray(id.end) };
  }

  function receive(stream: number, bytes: Uint8Array, isLast: boolean): void {
    let purpose: Purpose = streams.get(stream) ?? { kind: 'unknown', start: new Uint8Array() };
    let rest = bytes;
    if (purpose.kind === 'unknown') {
      ({ purpose, rest } = identify(stream, Buffer.concat([purpose.start, bytes])));
      streams.set(stream, purpose);
    }
    if (purpose.kind === 'refused') {
      // The client sends nothing more on this stream.
      quic.refuse(stream, REQUEST_REJECTED);
      streams.delete(stream);
      return;
    }
    if ('frames' in purpose)
      for (const frame of purpose.frames.read(rest)) {
        if (purpose.kind === 'messages') handlers.message(frame);
        if (purpose.kind === 'request') request(stream, frame);
      }
    if (isLast) ended(stream);
  }

  function request(stream: number, { type, payload }: Frame): void {
    if (type === FRAME.headers && stream !== session) return answer(stream, decodeHeaders(payload));
    // The data frames of the session's stream hold capsules: control messages (RFC 9297). We need only the one that ends the session.
    if (type === FRAME.data && stream === session && readVarint(payload)?.value === CLOSE_SESSION) ended(stream);
  }

  function answer(stream: number, headers: Headers): void {
    const respond = (status: number, isLast: boolean) => {
      const fields = { ':status': String(status), ...(isLast ? {} : { 'sec-webtransport-http3-draft': 'draft02' }) };
      quic.write(stream, encodeFrame(FRAME.headers, encodeHeaders(fields)), isLast);
    };
    if (headers.get(':method') !== 'CONNECT' || headers.get(':protocol') !== 'webtransport') return respond(404, true);
    if (session !== null) return respond(429, true);
    try {
      handlers.check(headers);
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      return respond(403, true);
    }
    session = stream;
    respond(200, false);
  }

  function messageStream(stream: number, id: number): MessageStream {
    // A datagram begins with the id of its session, divided by four (RFC 9297).
    const quarter = varint(id / 4);
    return {
      write: (bytes) => quic.write(stream, bytes),
      datagram: (bytes, rest) => quic.datagram(Buffer.concat([quarter, bytes, rest])),
      close(code, reason) {
        const status = Buffer.alloc(4);
        status.writeUInt32BE(code);
        const capsule = encodeFrame(CLOSE_SESSION, Buffer.concat([status, Buffer.from(reason)]));
        quic.write(id, encodeFrame(FRAME.data, capsule), true);
        // The client closes the connection when it has read this. If not, it is closed after a while.
        setTimeout(() => quic.close(0, reason), limits.webTransport.closeMs).unref();
      },
    };
  }

  function ended(stream: number): void {
    streams.delete(stream);
    if (stream === session || stream === messages) quic.close(0, '');
  }

  const openTimeout = setTimeout(() => {
    if (messages === null) quic.close(GENERAL_ERROR, 'no session was opened');
  }, limits.webTransport.openMs);

  quic.handlers = {
    established() {
      const settings = SETTINGS.flatMap(([setting, value]) => [...varint(setting), ...varint(value)]);
      const frame = encodeFrame(FRAME.settings, Uint8Array.from(settings));
      quic.write(OWN_CONTROL_STREAM, Buffer.concat([varint(CONTROL_STREAM), frame]));
    },
    received: receive,
    reset: ended,
    datagram() {},
    sent: handlers.sent,
    closed() {
      clearTimeout(openTimeout);
      handlers.closed();
    },
  };
}
