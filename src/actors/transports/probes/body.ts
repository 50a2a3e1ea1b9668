// Reads the body of a response up to a limit, and looks for a text in it. It keeps only as much as a match across two pieces needs.
import type { IncomingMessage } from 'node:http';
import { TextDecoder } from 'node:util';
import { limits } from '../../../core/limits.ts';
import { bodyOf } from '../outgoing/exchange.ts';

const CHARSET = /charset\s*=\s*["']?([\w-]+)/i;
/** A page of HTML must name its charset within these bytes. */
const HEAD_BYTES = 1_024;

function decoderFor(contentType: string, head: Buffer): TextDecoder {
  const mark = { fffe: 'utf-16le', feff: 'utf-16be', efbb: 'utf-8' }[head.toString('hex', 0, 2)];
  const meta = /<meta[^>]*charset[^>]*/i.exec(head.toString('latin1', 0, HEAD_BYTES))?.[0] ?? '';
  try {
    return new TextDecoder(mark ?? CHARSET.exec(contentType)?.[1] ?? CHARSET.exec(meta)?.[1] ?? 'utf-8');
  } catch {
    return new TextDecoder();
  }
}

/** Returns a function that takes the next piece, or null at the end, and says whether the text has occurred so far. */
function createSearch(text: string, contentType: string): (piece: Buffer | null) => boolean {
  let decoder: TextDecoder | null = null;
  let head: Buffer = Buffer.alloc(0);
  let tail = '';
  let isFound = text === '';
  return (piece) => {
    if (isFound) return true;
    let bytes = piece ?? Buffer.alloc(0);
    if (decoder === null) {
      head = bytes = Buffer.concat([head, bytes]);
      if (piece !== null && head.length < HEAD_BYTES) return false;
      decoder = decoderFor(contentType, head);
    }
    const searched = tail + decoder.decode(bytes, { stream: true });
    tail = searched.slice(-text.length);
    isFound = searched.includes(text);
    return isFound;
  };
}

/** `isCut` is true if the body is longer than the limit, which counts bytes after decompression. */
export async function searchBody(
  response: IncomingMessage,
  text: string,
): Promise<{ readonly isFound: boolean; readonly isCut: boolean }> {
  const search = createSearch(text, response.headers['content-type'] ?? '');
  let left: number = limits.checks.bodyBytesMax;
  for await (const piece of (text === '' ? response : bodyOf(response)) as AsyncIterable<Buffer>) {
    search(piece.subarray(0, left));
    left -= piece.length;
    if (left < 0) break;
  }
  return { isFound: search(null), isCut: left < 0 };
}
