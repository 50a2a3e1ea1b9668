// Looks for texts in a body, in the charset that it declares. It keeps only as much as a match across two pieces needs.
import { charsetsIn, declaredCharset } from '../../../core/base/text/decode-text.ts';

/** A tag must name the charset within these bytes. HTML allows 1,024, but many pages have scripts before it. */
const HEAD_BYTES = 8_192;

export interface TextSearch {
  /** The texts that have occurred so far. */
  readonly found: ReadonlySet<string>;
  take(piece: Buffer): void;
  /** True if the body declares no charset and is not UTF-8. Then only its ASCII characters can be read. */
  isUnreadable(): boolean;
}

export function charsetOfTags(head: Buffer): string | undefined {
  const source = head.toString('latin1', 0, HEAD_BYTES).replace(/<!--.*?(?:-->|$)/gs, '');
  const tags = source.match(/<meta[^<>]*>|^<\?xml[^<>]*>/gi) ?? [];
  // A tag that can be read as ASCII is wrong about UTF-16.
  return charsetsIn(tags.join()).find((name) => !name.startsWith('utf-16'));
}

export function createSearch(texts: readonly string[], contentType: string): TextSearch {
  const found = new Set<string>();
  const overlap = Math.max(0, ...texts.map(({ length }) => length));
  let head: Buffer = Buffer.alloc(0);
  let charset: string | undefined;
  let decoder = new TextDecoder();
  const strict = new TextDecoder('utf-8', { fatal: true });
  let isUtf8 = true;
  let tail = '';

  /** A stream may never fill the head, so the search does not wait for it. It begins again when the charset changes. */
  function toSearch(piece: Buffer): Buffer {
    if (head.length >= HEAD_BYTES) return piece;
    head = Buffer.concat([head, piece]);
    const declared = declaredCharset(head, contentType) ?? charsetOfTags(head);
    if (declared === charset) return piece;
    charset = declared;
    decoder = new TextDecoder(charset);
    tail = '';
    return head;
  }

  return {
    found,
    isUnreadable: () => charset === undefined && !isUtf8,
    take(piece) {
      if (found.size === texts.length) return;
      const bytes = toSearch(piece);
      const searched = tail + decoder.decode(bytes, { stream: true });
      tail = searched.slice(-overlap);
      for (const text of texts) if (searched.includes(text)) found.add(text);
      try {
        if (charset === undefined && isUtf8) strict.decode(piece, { stream: true });
      } catch {
        isUtf8 = false;
      }
    },
  };
}
