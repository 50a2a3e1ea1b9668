// Every command reads a user's text files here, so that a byte order mark, CRLF or UTF-16 makes no difference.
import { readUserFile } from '../../../actors/base/stores/user-file.ts';
import type { DecodeOptions } from '../../../core/base/text/decode-text.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';

/**
 * @param path `-` is standard input.
 * @param flag the flag that names the file, without dashes. Leave it out if the file is a word of the command.
 * @throws VedetteError INVALID_ARGUMENT with one line that names the file and the cause.
 */
export function readTextFile(path: string, flag?: string, options?: DecodeOptions): string {
  try {
    return readUserFile(path, options);
  } catch (error) {
    throw invalidArgument(flag ?? 'words', `${flag === undefined ? '' : `--${flag}: `}${describeError(error)}`);
  }
}
