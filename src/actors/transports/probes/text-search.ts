// Looks for texts in a body of any charset. It keeps only as much as a match across two pieces needs.
import { TextDecoder } from 'node:util';

/** A page must name its charset within these bytes. */
const HEAD_BYTES = 1_024;
/** Browsers guess the charset of a page that names none and is not UTF-8. A search can try the usual ones instead. */
const GUESSES = ['windows-1252', 'windows-1250', 'windows-1251', 'shift_jis', 'euc-jp', 'gbk', 'big5', 'euc-kr'];
const CHARSET = /(?:charset|encoding)\s*=\s*["']?([\w-]+)/gi;

function charsetsIn(text: string): string[] {
  return [...text.matchAll(CHARSET)].flatMap(([, label]) => {
    try {
      return new TextDecoder(label).encoding;
    } catch {
      return [];
    }
  });
}

function declaredCharset(contentType: string, head: Buffer): string | undefined {
  const mark = { fffe: 'utf-16le', feff: 'utf-16be', efbb: 'utf-8' }[head.toString('hex', 0, 2)];
  const source = head.toString('latin1', 0, HEAD_BYTES).replace(/<!--.*?-->/gs, '');
  const tags = [source.match(/<meta[^>]*>/gi), source.match(/^<\?xml[^>]*>/)].flat().join();
  // A tag that can be read as ASCII is wrong about UTF-16.
  return mark ?? charsetsIn(contentType).at(-1) ?? charsetsIn(tags).find((name) => !name.startsWith('utf-16'));
}

/** Returns a function that takes the next piece, and returns the texts that have occurred so far. */
export function createSearch(texts: readonly string[], contentType: string): (piece: Buffer) => ReadonlySet<string> {
  const found = new Set<string>();
  const overlap = Math.max(0, ...texts.map(({ length }) => length));
  const guesses = /\P{ASCII}/u.test(texts.join()) ? GUESSES : [];
  let readers: { readonly decoder: TextDecoder; tail: string }[] = [];
  let head: Buffer = Buffer.alloc(0);
  let isMisread = false;
  return (piece) => {
    if (found.size === texts.length) return found;
    let bytes = piece;
    // A stream may never fill the head, so the search begins again with each piece of it.
    if (head.length < HEAD_BYTES) {
      head = bytes = Buffer.concat([head, piece]);
      const charsets = [declaredCharset(contentType, head) ?? ['utf-8', ...guesses]].flat();
      readers = charsets.map((charset) => ({ decoder: new TextDecoder(charset), tail: '' }));
    }
    for (const [at, reader] of readers.entries()) {
      const searched = reader.tail + reader.decoder.decode(bytes, { stream: true });
      reader.tail = searched.slice(-overlap);
      if (at === 0) isMisread ||= searched.includes('\uFFFD');
      if (at === 0 || isMisread) for (const text of texts) if (searched.includes(text)) found.add(text);
    }
    return found;
  };
}
