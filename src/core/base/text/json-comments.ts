// Finds comments in JSON. Editors allow them, and the parser of YAML would take them for values, or name another cause.

export const NO_COMMENTS = 'JSON has no comments; remove this one';

/** A string or a comment. Neither needs its end, so no part of a text is searched twice. */
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\/\/.*|\/\*[^]*?(?:\*\/|$)/g;

/** Returns the offset of the first comment, or -1. In YAML, `//` and `/*` may be text, so only a text that is otherwise JSON has one. */
export function jsonCommentAt(text: string): number {
  if (!/^\s*(?:[[{]|\/[/*])/.test(text) || !/\/[/*]/.test(text)) return -1;
  let first = -1;
  const bare = text.replace(TOKEN, (token, offset: number) => {
    if (token[0] === '"') return '""';
    if (first < 0) first = offset;
    return ' ';
  });
  if (first < 0) return -1;
  try {
    JSON.parse(bare.replace(/,(?=\s*[\]}])/g, ''));
    return first;
  } catch {
    return text.slice(0, first).trim() === '' && /^\s*[[{]/.test(bare) ? first : -1;
  }
}
