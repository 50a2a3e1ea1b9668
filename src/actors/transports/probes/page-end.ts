// Tells whether HTML, JSON or XML has come to its end, although its response has not. A stream of documents has, after the first one.

/** `unknown` is for HTML without its outer element, and for a body that has not begun. */
export type PageState = 'unknown' | 'open' | 'whole';
export type PageEnd = (piece: Buffer) => PageState;

const PAGE_TYPE = /^[^;]*[/+](html|json|xml)\s*(?:[;,]|$)/i;
/** The outer element begins within so many characters. */
const START_LENGTH = 4_096;
/** An end tag may be split between two pieces. */
const TAG_LENGTH = 256;

function jsonEnd(): PageEnd {
  let state: PageState = 'unknown';
  let depth = 0;
  let isInText = false;
  let isEscaped = false;
  return (piece) => {
    for (const character of piece.toString('latin1')) {
      if (state === 'whole') break;
      if (isEscaped) isEscaped = false;
      else if (character === '"') isInText = !isInText;
      else if (isInText) isEscaped = character === '\\';
      else if (character === '{' || character === '[') state = ++depth > 0 ? 'open' : state;
      else if ((character === '}' || character === ']') && --depth === 0) state = 'whole';
    }
    return state;
  };
}

/** @param endOf returns the text that ends a document with this start: '' if it has ended, and undefined if it has not begun. */
function markupEnd(endOf: (start: string) => string | undefined): PageEnd {
  let start = '';
  let rest = '';
  let end: string | undefined;
  return (piece) => {
    const text = rest + piece.toString('latin1').toLowerCase();
    if (end === undefined && start.length < START_LENGTH) {
      start = (start + text.slice(rest.length)).slice(0, START_LENGTH);
      end = endOf(start);
    }
    if (end !== undefined && text.includes(end)) end = '';
    rest = text.slice(-TAG_LENGTH);
    return end === undefined ? 'unknown' : end === '' ? 'whole' : 'open';
  };
}

const htmlEndOf = (start: string): string | undefined => (/<(?:!doctype )?html/.test(start) ? '</html' : undefined);

function xmlEndOf(start: string): string | undefined {
  const [tag, name] = /<([a-z_][\w:.-]{0,99})(?:[\s/][^<>]*)?>/.exec(start.replaceAll(/<!--.*?(?:-->|$)/gs, '')) ?? [];
  return tag && (tag.endsWith('/>') ? '' : `</${name}`);
}

/** Returns undefined for other types. */
export function pageEndOf(contentType: string): PageEnd | undefined {
  const kind = PAGE_TYPE.exec(contentType)?.[1]?.toLowerCase();
  if (kind === undefined) return undefined;
  return kind === 'json' ? jsonEnd() : markupEnd(kind === 'html' ? htmlEndOf : xmlEndOf);
}
