// Prints values as Go's package fmt does, also its notes on verbs that do not fit: `%!d(float64=1.5)`.
import { limits } from '../../base/limits.ts';
import { isList, isMap, isStruct, templateError, typeName, type Value } from './values.ts';

const { widthMax, lengthMax } = limits.alerts.templates;

/**
 * The absolute value in units of 10^-decimals. `toFixed` would round an exact half up, and Go rounds it to the even digit.
 * Digits after the 101st count as zeros.
 */
function scaled(value: number, decimals: number): string {
  const [mantissa = '', exponent = ''] = Math.abs(value).toExponential(100).split('e');
  const digits = mantissa.replace('.', '');
  const count = Number(exponent) + 1 + decimals;
  if (count < 0) return '0';
  const kept = BigInt(digits.slice(0, count).padEnd(count, '0'));
  const rest = digits.slice(count).replace(/0+$/, '');
  return String(rest > '5' || (rest === '5' && kept % 2n === 1n) ? kept + 1n : kept);
}

/** The significant digits, and the power of ten of the first one. @param count undefined for as few as identify the value. */
function significant(value: number, count: number | undefined): [digits: string, exponent: number] {
  const [mantissa = '', power = ''] = Math.abs(value)
    .toExponential(count === undefined ? undefined : 100)
    .split('e');
  const exponent = Number(power);
  if (count === undefined) return [mantissa.replace('.', ''), exponent];
  const digits = scaled(value, count - 1 - exponent).padEnd(count, '0');
  return [digits.slice(0, count), exponent + digits.length - count];
}

function withPoint(digits: string, decimals: number): string {
  if (decimals <= 0) return digits + '0'.repeat(-decimals);
  const padded = digits.padStart(decimals + 1, '0');
  return `${padded.slice(0, -decimals)}.${padded.slice(-decimals)}`;
}

const withExponent = (digits: string, exponent: number): string =>
  `${withPoint(digits, digits.length - 1)}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;

/** @param verb `e`, `f` or `g`. */
export function floatText(value: number, verb: string, precision?: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  if (verb === 'f') return sign + withPoint(scaled(value, precision ?? 6), precision ?? 6);
  if (verb === 'e') return sign + withExponent(...significant(value, (precision ?? 6) + 1));
  const count = precision === undefined ? undefined : Math.max(1, precision);
  const [all, exponent] = significant(value, count);
  const digits = all.replace(/(?<=.)0+$/, '');
  const isPlain = exponent >= -4 && exponent < (count ?? 6);
  return sign + (isPlain ? withPoint(digits, digits.length - 1 - exponent) : withExponent(digits, exponent));
}

/** The verb `%v`. */
export function textOf(value: Value): string {
  if (typeof value === 'number') return floatText(value, 'g');
  if (value === null) return '<nil>';
  if (typeof value !== 'object') return String(value);
  if ('text' in value) return value.text;
  if (isList(value)) return `[${joined(value, textOf)}]`;
  if (isStruct(value)) return `{${joined(value.fields.values(), textOf)}}`;
  return `map[${joined(value, ([key, item]) => `${key}:${textOf(item)}`)}]`;
}

/** @throws VedetteError if the text is longer than any value may be. */
export function limited(text: string): string {
  if (text.length <= lengthMax) return text;
  throw templateError(`a text has more than ${lengthMax} characters`);
}

export function joined<Item>(items: Iterable<Item>, text: (item: Item) => string): string {
  let result: string | undefined;
  for (const item of items) result = limited(result === undefined ? text(item) : `${result} ${text(item)}`);
  return result ?? '';
}

const RADIXES: Readonly<Record<string, number>> = { d: 10, v: 10, x: 16, X: 16, o: 8, b: 2 };

const isTexts = (value: Value): boolean =>
  isList(value) ? value.every((item) => typeof item === 'string') : isStruct(value) && value.text !== undefined;

/** Null if the verb does not fit the value. */
function formatted(value: Value, verb: string, precision: number | undefined): string | null {
  if (typeof value === 'number') {
    if (!'veEfFgG'.includes(verb)) return null;
    const text = floatText(value, verb === 'v' ? 'g' : verb.toLowerCase(), precision);
    return 'EG'.includes(verb) ? text.replace('e', 'E') : text;
  }
  if (typeof value === 'bigint') {
    if (RADIXES[verb] === undefined) return null;
    const text = value.toString(RADIXES[verb]).replace(/\w+/, (digits) => digits.padStart(precision ?? 0, '0'));
    return verb === 'X' ? text.toUpperCase() : text;
  }
  if (typeof value === 'string') {
    const text = precision === undefined ? value : Array.from(value).slice(0, precision).join('');
    return verb === 'q' ? JSON.stringify(text) : 'sv'.includes(verb) ? text : null;
  }
  const verbs = typeof value === 'boolean' ? 'vt' : isMap(value) || isTexts(value) ? 'vs' : 'v';
  return verbs.includes(verb) ? textOf(value) : null;
}

function padded(text: string, flags: string, width: number, isNumber: boolean): string {
  const plus = flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  const signed = isNumber && !/^[+-]/.test(text) ? plus + text : text;
  const missing = Math.max(0, width - Array.from(signed).length);
  if (flags.includes('-')) return signed + ' '.repeat(missing);
  if (!flags.includes('0') || (isNumber && !/\d/.test(text))) return ' '.repeat(missing) + signed;
  const signLength = isNumber && /^[+ -]/.test(signed) ? 1 : 0;
  return signed.slice(0, signLength) + '0'.repeat(missing) + signed.slice(signLength);
}

const VERB = /%([-+# 0]*)(\d*)(?:\.(\d*))?([^]?)/gu;
/** The verbs and flags of Go that `printf` does not know. */
export const UNSUPPORTED_VERB = /%[-+ 0-9.]*[#*[cpUT]/;

export function printf(format: string, values: readonly Value[]): string {
  const described = (value: Value) => `${typeName(value)}=${textOf(value)}`;
  let [result, end, used] = ['', 0, 0];
  for (const { 0: whole, 1: flags = '', 2: width = '', 3: digits, 4: verb = '', index } of format.matchAll(VERB)) {
    result = limited(result + format.slice(end, index));
    end = index + whole.length;
    const precision = digits === undefined ? undefined : Number(digits);
    if (Math.max(Number(width), precision ?? 0) > widthMax)
      throw templateError(`printf: ${whole} is wider than ${widthMax} characters`);
    const value = verb === '%' || verb === '' ? undefined : values[used++];
    if (value === undefined) {
      result += verb === '%' ? '%' : verb === '' ? '%!(NOVERB)' : `%!${verb}(MISSING)`;
      continue;
    }
    const isNumber = typeof value === 'number' || typeof value === 'bigint';
    const text = formatted(value, verb, precision);
    const shown = padded(text ?? formatted(value, 'v', precision) ?? '', flags, Number(width), isNumber);
    result += text === null ? `%!${verb}(${typeName(value)}=${shown})` : shown;
  }
  const extra = values.slice(used).map(described);
  return result + format.slice(end) + (extra.length === 0 ? '' : `%!(EXTRA ${extra.join(', ')})`);
}
