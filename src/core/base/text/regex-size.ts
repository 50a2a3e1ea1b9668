// The size of a regular expression in RE2's syntax. Compiling cannot pause, so callers check this first.

/** The cost of compiling, in instructions: a class such as `\pL` takes up to 0.3 ms, and a wide range without regard to case 8 ms. */
const UNICODE_CLASS = 60;
const FOLDED_RANGE = 1_600;

/** Quoted text, an escape, the start of a named class, a count such as `{2,5}`, or one character. */
const TOKEN = /\\Q[^]*?(?:\\E|$)|\\[pPx]\{[^{}]*\}|\\[^]|\[:\^?[a-z]+:\]|\[\^?\]?|\{(\d+)(?:,(\d*))?\}|[^]/g;

/** Estimates the number of instructions without compiling: `(ab){100}` has a hundred times as many as `(ab)`. */
export function regexSize(pattern: string): number {
  const ignoresCase = /\(\?[a-zA-Z]*i/.test(pattern);
  const outer: number[] = [];
  let [size, last] = [0, 0];
  let isInClass = false;
  let before = '';
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    const isWide = token.startsWith('\\x{') || token > '\xff';
    const own = /^\\[pP]/.test(token) ? UNICODE_CLASS : token.startsWith('\\Q') ? token.length : 1;
    if (isInClass) {
      isInClass = !token.endsWith(']') || token.startsWith('\\') || token.startsWith('[:');
      size += ignoresCase && before === '-' && isWide ? FOLDED_RANGE : own;
    } else if (token === '(') {
      outer.push(size);
      size = 0;
    } else if (token === ')') {
      last = size + 1;
      size = last + (outer.pop() ?? 0);
    } else if (least !== undefined) size += (last + 1) * Math.min(1_000, Number(most || least));
    else {
      isInClass = token.startsWith('[');
      // The copies of a Unicode class share its table.
      last = own === UNICODE_CLASS && !token.startsWith('\\Q') ? 1 : own;
      size += own;
    }
    before = token;
  }
  return outer.reduce((sum, part) => sum + part, size);
}
