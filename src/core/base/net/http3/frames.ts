// Frames on a stream: | type (varint) | length (varint) | payload |. This is the format of HTTP/3 (RFC 9114, section 7). Our own messages inside
// a WebTransport stream use the same format.
import { VedetteError } from '../../errors.ts';
import { sizeText } from '../../text/units.ts';
import { readVarint, varint } from './varint.ts';
import { finish, joinBytes } from '../../work.ts';

export interface Frame {
  readonly type: number;
  readonly payload: Uint8Array;
}

/** The types that we use. */
export const FRAME = { data: 0x00, headers: 0x01, settings: 0x04 } as const;

/** Everything before the payload. */
export function frameHead(type: number, length: number): Uint8Array {
  return Uint8Array.of(...varint(type), ...varint(length));
}

export function encodeFrame(type: number, payload: Uint8Array): Uint8Array {
  const head = frameHead(type, payload.length);
  const frame = new Uint8Array(head.length + payload.length);
  frame.set(head);
  frame.set(payload, head.length);
  return frame;
}

/** Reassembles frames that arrive in pieces. */
export class FrameReader {
  readonly #payloadMax: number;
  /** The pieces of an unfinished frame, and their length. */
  #pieces: Uint8Array[] = [];
  #length = 0;
  /** With fewer bytes, the frame cannot be complete. */
  #needed = 1;

  constructor(payloadMax: number) {
    this.#payloadMax = payloadMax;
  }

  /** Returns the frames that are complete now. @throws VedetteError RESOURCE_EXHAUSTED if one is too large. */
  read(piece: Uint8Array): Frame[] {
    this.#pieces.push(piece);
    this.#length += piece.length;
    if (this.#length < this.#needed) return [];
    const bytes = this.#pieces.length === 1 ? piece : finish(joinBytes(this.#pieces));
    const frames: Frame[] = [];
    let at = 0;
    for (;;) {
      const type = readVarint(bytes, at);
      const length = type === null ? null : readVarint(bytes, type.end);
      if (type === null || length === null) {
        this.#needed = bytes.length - at + 1;
        break;
      }
      if (length.value > this.#payloadMax)
        throw new VedetteError(
          'RESOURCE_EXHAUSTED',
          `a frame of ${sizeText(length.value)} is larger than ${sizeText(this.#payloadMax)}`,
        );
      const end = length.end + length.value;
      if (end > bytes.length) {
        this.#needed = end - at;
        break;
      }
      frames.push({ type: type.value, payload: bytes.subarray(length.end, end) });
      at = end;
    }
    this.#pieces = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#length = bytes.length - at;
    return frames;
  }
}
