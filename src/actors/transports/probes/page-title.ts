// Quotes the title of a page that has failed a check. It often says why, as in "Down for maintenance".
import type { IncomingMessage } from 'node:http';
import { decodeHTML } from 'entities';
import { declaredCharset } from '../../../core/base/text/decode-text.ts';
import { plainText, quotedText } from '../../../core/host/log-lines/lines.ts';
import { decompress } from '../outgoing/decompress.ts';
import { charsetOfTags } from './text-search.ts';

/** The title must end within so many bytes of the page. */
export const TITLE_BYTES = 32_768;
const LENGTH_MAX = 80;
/** The result is known already, so it waits no longer than this for the title. */
const WAIT_MS = 500;

/** Such as `; the page says "Down for maintenance"`. It is '' without a title, and for a server's usual one, which begins with the status. */
export function titleClause(
  head: Buffer,
  { statusCode, headers }: Pick<IncomingMessage, 'statusCode' | 'headers'>,
): string {
  const source = new TextDecoder(declaredCharset(head, headers['content-type'] ?? '') ?? charsetOfTags(head)).decode(
    head,
  );
  const [, written = ''] = /<title\b[^<>]{0,200}>([^<]{1,1000})<\/title/i.exec(source) ?? [];
  const text = decodeHTML(written).replace(/\s+/g, ' ');
  const title = plainText(quotedText(text.trim()), LENGTH_MAX);
  return title === '' || title.startsWith(`${statusCode} `) ? '' : `; the page says "${title}"`;
}

/** Reads the start of a page that nothing else reads. It never rejects. */
export async function readTitleClause(response: IncomingMessage): Promise<string> {
  if (!/html/i.test(response.headers['content-type'] ?? '')) return '';
  let head = Buffer.alloc(0);
  const timer = setTimeout(() => response.destroy(), WAIT_MS);
  const pieces: AsyncIterableIterator<Buffer> = response[Symbol.asyncIterator]();
  try {
    for await (const piece of decompress(pieces, response.headers['content-encoding'] ?? '', 'lenient')) {
      head = Buffer.concat([head, piece.subarray(0, TITLE_BYTES)]);
      if (head.length >= TITLE_BYTES || head.includes('</title')) break;
    }
  } catch {
    // The part that has arrived may have the title.
  }
  clearTimeout(timer);
  return titleClause(head, response);
}
