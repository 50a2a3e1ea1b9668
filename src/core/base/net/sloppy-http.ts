// Repairs the response to a check on its way to the parser. Printers, routers and small devices write heads and chunks that browsers read, but Node.js
// refuses even with its lenient parser. What cannot be repaired passes unchanged, so that the parser names the fault.

/** Browsers skip up to four bytes before `HTTP`. */
const STATUS_LINE = /^.{0,4}?HTTP(\S*)[ \t]*(\d*)([^\n]*)/is;
const HEADER = /^([!#-'*+.\w^`|~-]+)[ \t]*:(.*)$/s;
/** After so many bytes, `HTTP` must have appeared. */
const START_LENGTH = 8;
/** Another head follows these. */
const INFORMATIONAL = /^HTTP\/1\.\d 1(?!01)\d\d /;
const CHUNKED = 'transfer-encoding:chunked';

const printable = (text: string): string => text.replace(/[^\t -~\x80-\xff]/g, ' ').replace(/^[ \t]+/, '');

/** Lines that are no headers are left out. So is a length that is no number, or that chunks make needless. */
function headersIn(lines: string, mayHaveChunks: boolean): string[] {
  const headers = lines
    .replace(/\r?\n[ \t]/g, ' ')
    .split(/[\r\n]/)
    .flatMap((line) => {
      const [, name, value = ''] = HEADER.exec(line) ?? [];
      return name === undefined ? [] : { name: name.toLowerCase(), value: printable(value) };
    });
  const wordsOf = (wanted: string): string[] =>
    headers.flatMap(({ name, value }) => (name === wanted ? value.split(',') : [])).map((word) => word.trim());
  // Two different lengths stay, and the parser refuses them, as browsers do.
  const lengths = new Set(wordsOf('content-length').filter((word) => /^\d{1,15}$/.test(word)));
  const isChunked = mayHaveChunks && wordsOf('transfer-encoding').some((word) => word.toLowerCase() === 'chunked');
  return [
    ...headers.flatMap(({ name, value }) =>
      name === 'content-length' || name === 'transfer-encoding' ? [] : `${name}:${value}`,
    ),
    ...(isChunked ? [CHUNKED] : [...lengths].map((length) => `content-length:${length}`)),
  ];
}

/** As in browsers, a missing status is 200, and a response in HTTP/1.0 has no chunks, whatever its headers say. */
function repairedHead(head: string): string {
  const [line, version = '', status, reason = ''] = STATUS_LINE.exec(head) ?? [];
  if (line === undefined) return head;
  const minor = /^\/(?:1\.[1-9]|[2-9])/.test(version) ? 1 : 0;
  const headers = headersIn(head.slice(line.length), minor === 1);
  const lines = [`HTTP/1.${minor} ${status || 200} ${printable(reason).trim()}`, ...headers];
  return `${lines.join('\r\n')}\r\n\r\n`;
}

/** Repairs one response. All texts are bytes in Latin-1. */
export class ResponseRepair {
  private part: 'head' | 'chunks' | 'trailers' | 'rest' = 'head';
  /** The beginning of a head, or of a line between chunks. */
  private held = '';
  private chunkLeft = 0;
  private readonly heldMax: number;

  constructor(headBytesMax: number) {
    this.heldMax = headBytesMax;
  }

  /** True if all further bytes pass unchanged. */
  get isDone(): boolean {
    return this.part === 'rest';
  }

  /** Takes the next bytes, and returns those for the parser. */
  take(bytes: string): string {
    const text = this.held + bytes;
    // The end of a head may begin in the bytes that were searched before.
    let from = Math.max(0, this.held.length - 2);
    let at = 0;
    let repaired = '';
    while (at < text.length && this.part !== 'rest') {
      const end = this.endOfPiece(text, at, from);
      if (end === 0) break;
      repaired += this.repair(text.slice(at, end));
      at = from = end;
    }
    this.held = text.slice(at);
    const isOther = this.part === 'head' && this.held.length >= START_LENGTH && !STATUS_LINE.test(this.held);
    if (isOther || this.held.length > this.heldMax) this.part = 'rest';
    return this.part === 'rest' ? repaired + this.end() : repaired;
  }

  /** Returns the bytes that were held back. A server that hangs up in place of the empty line after its headers has sent an empty body. */
  end(): string {
    const { held, part } = this;
    this.held = '';
    return part === 'head' && held.endsWith('\n') ? repairedHead(held) : held;
  }

  /** The end of the head, the data or the line that begins at `at`; 0 if it has not arrived. */
  private endOfPiece(text: string, at: number, from: number): number {
    if (this.chunkLeft > 0) return Math.min(text.length, at + this.chunkLeft);
    if (this.part !== 'head') return text.indexOf('\n', from) + 1;
    const emptyLine = /\n\r?\n/g;
    emptyLine.lastIndex = Math.max(from, at + 'HTTP'.length);
    return emptyLine.test(text) ? emptyLine.lastIndex : 0;
  }

  private repair(piece: string): string {
    if (this.chunkLeft > 0) {
      this.chunkLeft -= piece.length;
      return piece;
    }
    if (this.part === 'head') {
      const head = repairedHead(piece);
      if (!INFORMATIONAL.test(head)) this.part = head.endsWith(`\n${CHUNKED}\r\n\r\n`) ? 'chunks' : 'rest';
      return head;
    }
    if (/^\r?\n$/.test(piece)) return '\r\n';
    if (this.part === 'trailers') return '';
    const size = /^([\da-f]{1,12})[ \t]*[;\r\n]/i.exec(piece)?.[1];
    this.chunkLeft = Number.parseInt(size ?? '0', 16);
    if (this.chunkLeft === 0) this.part = size === undefined ? 'rest' : 'trailers';
    return size === undefined ? piece : `${size}\r\n`;
  }
}
