// Writes a text so that another syntax reads it unchanged.

/** A regular expression for exactly this text, in JavaScript and in RE2. */
export const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

const SPECIAL = /["\\\n]/;

/** The inside of a string in Prometheus's text format, in PromQL, and in the matchers of Alertmanager. */
export const escapeLabel = (text: string): string =>
  SPECIAL.test(text) ? text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n') : text;

export const quoteLabel = (text: string): string => `"${escapeLabel(text)}"`;
