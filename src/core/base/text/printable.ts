// Text from others, such as the labels that an agent reports, must not control the terminal that shows it.

/** Control characters, line breaks, and characters that change the direction of writing. */
const UNSAFE = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Writes unsafe characters as `\u001b`. */
export const printable = (text: string): string => text.replace(UNSAFE, escaped);

/** Like `printable`, for text of several lines. */
export const printableLines = (text: string): string =>
  text.replace(UNSAFE, (character) => (character === '\n' || character === '\t' ? character : escaped(character)));

/** A copy of a JSON value in which all text is printable. */
export const printableValue = <T>(value: T, ofText = printable): T =>
  JSON.parse(JSON.stringify(value), (_, part: unknown) => (typeof part === 'string' ? ofText(part) : part)) as T;
