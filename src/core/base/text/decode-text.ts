// Turns the bytes of users into text, in the charset that they declare. Without a declaration they are UTF-8: nothing is guessed.
import { invalidArgument } from '../errors.ts';

/** Stands for bytes that are not valid in the charset. */
export const WRONG_BYTE = '\ufffd';

export interface DecodeOptions {
  /** Returns wrong bytes as `WRONG_BYTE`. For formats in which they may stand in a comment; the caller checks what it uses. */
  readonly keepsWrongBytes?: boolean;
}

const MARKS: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be', '239,187': 'utf-8' };

/** Returns the known charsets that a Content-Type or a tag names. */
export function charsetsIn(text: string): string[] {
  return [...text.matchAll(/(?:charset|encoding)\s*=\s*["']?([\w-]+)/gi)].flatMap(([, label]) => {
    try {
      return new TextDecoder(label).encoding;
    } catch {
      return [];
    }
  });
}

/** A byte order mark counts before the Content-Type, as in browsers. */
export const declaredCharset = (start: Uint8Array, contentType = ''): string | undefined =>
  MARKS[start.subarray(0, 2).join()] ?? charsetsIn(contentType).at(-1);

/** Returns null if the bytes are not valid in the charset. */
function decodeStrictly(bytes: Uint8Array, charset: string): string | null {
  const decoder = new TextDecoder(charset, { fatal: true });
  try {
    // Without `stream`, some versions of Node.js read windows-1252 as Latin-1, which has no euro sign.
    return decoder.decode(bytes, { stream: charset !== 'utf-8' }) + decoder.decode();
  } catch {
    return null;
  }
}

/** Decodes the body of a request. @throws VedetteError INVALID_ARGUMENT */
export function decodeBody(bytes: Uint8Array, contentType?: string): string {
  const charset = declaredCharset(bytes, contentType) ?? 'utf-8';
  const text = decodeStrictly(bytes, charset);
  if (text !== null) return text;
  const remedy = 'send UTF-8, or name its charset in the header Content-Type';
  throw invalidArgument('body', `the body is not ${charset.toUpperCase()}; ${remedy}`);
}

/** A mark can begin any line, because people join files with `cat`. */
const normalized = (text: string): string => text.replace(/\r{0,2}\n|\r/g, '\n').replace(/^\ufeff+/gm, '');

/**
 * Decodes a file. Returns the text without byte order marks, and with `\n` at the end of lines.
 * @param name the file in error messages. They never quote the text, which may hold a secret.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function decodeText(bytes: Uint8Array, name: string, { keepsWrongBytes = false }: DecodeOptions = {}): string {
  const charset = declaredCharset(bytes) ?? 'utf-8';
  const valid = decodeStrictly(bytes, charset);
  const text = normalized(valid ?? new TextDecoder(charset).decode(bytes));
  function refuse(character: string, cause: string): never {
    const line = text.slice(0, text.indexOf(character)).split('\n').length;
    throw invalidArgument('file', `${name}:${line}: ${cause}; save the file as UTF-8`);
  }
  if (text.includes('\0')) refuse('\0', 'zero bytes: this is not a text file, or UTF-16 without a byte order mark');
  if (valid === null && !keepsWrongBytes) refuse(WRONG_BYTE, `this is not ${charset.toUpperCase()}`);
  return text;
}
