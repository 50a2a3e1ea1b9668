// Numbers, durations and strings as PromQL writes them.
import type { Millis } from '../../base/ids.ts';

const UNITS: Readonly<Record<string, Millis>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  y: 31_536_000_000,
};

/** `1h30m` → ms; null if the text is not a duration. */
export function promqlDuration(text: string): Millis | null {
  if (!/^(?:\d+y)?(?:\d+w)?(?:\d+d)?(?:\d+h)?(?:\d+m)?(?:\d+s)?(?:\d+ms)?$/.test(text) || text === '') return null;
  return [...text.matchAll(/(\d+)(ms|[a-z])/g)].reduce(
    (sum, [, n, unit = '']) => sum + Number(n) * (UNITS[unit] ?? 0),
    0,
  );
}

/** `1_000`, `0x1f`, `1e3`, `Inf`, or a duration in seconds. */
export function promqlNumber(text: string): number {
  const [, sign = '', digits = ''] = /^([+-]?)\s*(.*)$/.exec(text.replaceAll('_', '').toLowerCase()) ?? [];
  const duration = promqlDuration(digits);
  const value =
    duration !== null ? duration / 1000 : /^inf(inity)?$/.test(digits) ? Number.POSITIVE_INFINITY : Number(digits);
  return sign === '-' ? -value : value;
}

/** Formats a number as Prometheus does in JSON and in labels. */
export function numberText(value: number): string {
  // In this range, JavaScript writes no exponent.
  if (Math.abs(value) >= 1e-6 && Math.abs(value) < 1e21) return String(value);
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  if (value === Number.NEGATIVE_INFINITY) return '-Inf';
  if (Object.is(value, -0)) return '-0';
  return String(value).replace(/e([+-])(\d)$/, 'e$10$2');
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  "'": "'",
  '"': '"',
};

/** The contents of a string in quotes; null if an escape sequence is invalid or the closing quote is missing. */
export function unquote(text: string): string | null {
  const quote = text[0] ?? '';
  if (text.length < 2 || !text.endsWith(quote)) return null;
  const inner = text.slice(1, -1);
  if (quote === '`' || /^[ -[\]-~]*$/.test(inner)) return inner;
  const bytes: number[] = [];
  const encoder = new TextEncoder();
  for (let at = 0; at < inner.length; ) {
    if (inner[at] !== '\\') {
      const character = String.fromCodePoint(inner.codePointAt(at) ?? 0);
      bytes.push(...encoder.encode(character));
      at += character.length;
      continue;
    }
    const rest = inner.slice(at + 1);
    const [, octal, x, u] = /^(?:([0-3][0-7]{2})|x([0-9a-fA-F]{2})|(u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}))/.exec(rest) ?? [];
    const escape = ESCAPES[rest[0] ?? ''];
    if (octal !== undefined) bytes.push(Number.parseInt(octal, 8));
    else if (x !== undefined) bytes.push(Number.parseInt(x, 16));
    else if (u !== undefined) {
      const code = Number.parseInt(u.slice(1), 16);
      if (code > 0x10ffff) return null;
      bytes.push(...encoder.encode(String.fromCodePoint(code)));
    } else if (escape !== undefined) bytes.push(...encoder.encode(escape));
    else return null;
    at += 1 + (octal?.length ?? (x === undefined ? (u?.length ?? 1) : 3));
  }
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.from(bytes));
}
