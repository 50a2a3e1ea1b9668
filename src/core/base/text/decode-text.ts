// Decodes a text file as editors and shells save it: UTF-8 or UTF-16, with or without a byte order mark, with any kind of line end.
import { invalidArgument } from '../errors.ts';

/** Stands for bytes that are not valid in the file's encoding. */
export const WRONG_BYTE = '\ufffd';

export interface DecodeOptions {
  /** Returns wrong bytes as `WRONG_BYTE`. For formats in which they may stand in a comment; the caller checks what it uses. */
  readonly keepsWrongBytes?: boolean;
}

/** Without a mark, UTF-16 shows by the zero bytes of its ASCII characters. */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || first === 0 ? 'utf-16be' : 'utf-8';
}

/** A mark can begin any line, because people join files with `cat`. */
const normalized = (text: string): string => text.replace(/\r{0,2}\n|\r/g, '\n').replace(/^\ufeff+/gm, '');

/**
 * Returns the text without byte order marks, and with `\n` at the end of lines.
 * @param name the file in error messages. They never quote the text, which may hold a secret.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function decodeText(bytes: Uint8Array, name: string, { keepsWrongBytes = false }: DecodeOptions = {}): string {
  const encoding = encodingOf(bytes);
  const text = normalized(new TextDecoder(encoding).decode(bytes));
  if (text.includes('\0')) throw invalidArgument('file', `${name}: this is not a text file in UTF-8 or UTF-16`);
  if (keepsWrongBytes || !text.includes(WRONG_BYTE)) return text;
  try {
    // The file may have that character itself.
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text;
  } catch {
    const line = text.slice(0, text.indexOf(WRONG_BYTE)).split('\n').length;
    throw invalidArgument('file', `${name}:${line}: this is not UTF-8; save the file as UTF-8`);
  }
}
