// Escapes a value by its place in a page, as Go's html/template does. Only the template's own text decides what that place is.
import { htmlEscaped } from './functions.ts';
import type { Expression } from './parse.ts';

const TAG_LENGTH_MAX = 2_000;
const IN_ADDRESS = /\s(?:href|src)\s*=\s*("[^"]*|'[^']*|[^\s"'>]*)$/i;
const OTHER_SCHEME = /^(?!(?:https?|mailto):)[^:/]*:/i;
const utf8 = new TextEncoder();

const percents = (text: string): string =>
  Array.from(utf8.encode(text), (byte) => `%${byte.toString(16).padStart(2, '0')}`).join('');

/** Returns the end of the tag that is open after this text; '' for none. */
export function openTagAfter(tag: string, text: string): string {
  const start = text.lastIndexOf('<');
  if (text.lastIndexOf('>') > start || (start < 0 && tag === '')) return '';
  return (start < 0 ? tag + text : text.slice(start)).slice(-TAG_LENGTH_MAX);
}

/** @param source gave the text. */
export function escapedIn(tag: string, text: string, source: Expression): string {
  const last = source.type === 'call' ? source.name : '';
  const before = IN_ADDRESS.exec(tag)?.[1];
  if (before === undefined) return last === 'safeHtml' || last === 'html' ? text : htmlEscaped(text);
  const isEncoded = last === 'safeUrl' || last === 'urlquery';
  if (!isEncoded && /^["']?$/.test(before) && OTHER_SCHEME.test(text)) return '#ZgotmplZ';
  const unsafe = !isEncoded && /[?#]/.test(before) ? /[^\w.~-]+/g : /[^\w.~!#$&*+,/:;=?@[\]%-]+|%(?![\da-f]{2})/gi;
  return last === 'html' ? text : htmlEscaped(text.replace(unsafe, percents));
}
