// Reads and writes the lines of the text formats in which programs serve their metrics: that of Prometheus, and OpenMetrics.
//
//   # TYPE http_requests_total counter
//   http_requests_total{method="get",code="200"} 1027 1700000000000
//   {"http.server.requests","http.method"="GET"} 3 # {trace_id="4bf9"} 1
//   └──────────────── series ──────────────────┘ value, then a timestamp or an exemplar or both
//
// A page repeats its series at every scrape. So `readSample` only finds the end of the series, and `readSeries` reads it when it is new.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import type { prometheus } from '../../proto/proto.ts';
import { quoteLabel } from '../../../base/text/escapes.ts';

const { lineLabelsMax } = limits.scrape;

const QUOTED = String.raw`"[^"\\]*(?:\\[^][^"\\]*)*"`;
const NAME = String.raw`[A-Za-z_:][\w:]*`;
const BRACES = String.raw`\{[^"}]*(?:${QUOTED}[^"}]*)*\}`;
const SAMPLE = new RegExp(
  String.raw`^((?:${NAME}\s*)?${BRACES}|${NAME}(?![\w:.]))\s*([^\s#]+)(?:\s+([^\s#]+))?\s*(?:#|$)`,
);
const START = new RegExp(String.raw`^(${NAME})?\s*\{?\s*`);
/** A label, or the name of the metric in quotes. */
const ITEM = new RegExp(String.raw`(?:([A-Za-z_]\w*|${QUOTED})\s*=\s*(${QUOTED})|(${QUOTED})(?=\s*[,}]))\s*,?\s*`, 'y');
const TYPE = new RegExp(String.raw`^#\s+TYPE\s+(${NAME}|${QUOTED})\s+(\w+)`);
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const NOT_FINITE = /^([+-]?)(?:(nan)|inf|infinity)$/i;

/** OpenMetrics counts seconds, and Prometheus milliseconds. This is 1973 in milliseconds, and the year 5138 in seconds. */
const SECONDS_BELOW = 1e11;

export interface SampleLine {
  /** The name and the labels, as they are written. */
  readonly series: string;
  readonly value: number;
  readonly time: Millis | null;
}

/** The lines that end with a line feed, one at a time. A list of them all would live long enough to reach the old generation of the heap. */
export function* splitLines(text: string): Generator<string> {
  for (let from = 0, to = text.indexOf('\n'); to >= 0; from = to + 1, to = text.indexOf('\n', from))
    yield text.slice(from, to);
}

export function countLines(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
}

/** Returns the sample, or the reason why the line has none. @param line without white space at its ends. */
export function readSample(line: string): SampleLine | string {
  const parts = SAMPLE.exec(line);
  if (parts === null) return 'it should be like name{label="value"} 1';
  const value = readNumber(parts[2] ?? '');
  if (value === null) return 'its value should be a number, NaN, +Inf or -Inf';
  const series = parts[1] ?? '';
  if (parts[3] === undefined) return { series, value, time: null };
  const time = readNumber(parts[3]);
  if (time === null || !Number.isFinite(time)) return 'its timestamp should be a number';
  return { series, value, time: Math.round(time < SECONDS_BELOW ? time * 1000 : time) };
}

export function readNumber(text: string): number | null {
  if (DECIMAL.test(text)) {
    const number = Number.parseFloat(text);
    return Number.isFinite(number) ? number : null;
  }
  const parts = NOT_FINITE.exec(text);
  if (parts === null) return null;
  return parts[2] !== undefined ? Number.NaN : parts[1] === '-' ? -Infinity : Infinity;
}

/** Returns the labels with `__name__`, or the reason why they cannot be read. @param text the `series` of a `SampleLine`. */
export function readSeries(text: string): Map<string, string> | string {
  const start = START.exec(text);
  let name = start?.[1];
  const labels = new Map<string, string>();
  for (let at = start?.[0].length ?? 0; at < text.length && text[at] !== '}'; at = ITEM.lastIndex) {
    ITEM.lastIndex = at;
    const item = ITEM.exec(text);
    if (item === null) return 'its labels should be like {label="value","other.label"="value"}';
    if (item[3] !== undefined) {
      if (name !== undefined) return 'it has two names';
      name = unquote(item[3]);
      continue;
    }
    const label = unquote(item[1] ?? '');
    if (label === '') return 'a label has no name';
    if (labels.size === lineLabelsMax) return `it has more than ${lineLabelsMax} labels`;
    if (labels.has(label)) return 'it has a label twice';
    labels.set(label, unquote(item[2] ?? ''));
  }
  if (name === undefined || name === '') return 'it has no name';
  return labels.has('__name__') ? 'it has two names' : labels.set('__name__', name);
}

/** There are three escapes. Any other backslash stands for itself, as in `C:\temp`. */
function unquote(text: string): string {
  if (text[0] !== '"') return text;
  const inner = text.slice(1, -1);
  return inner.includes('\\') ? inner.replace(/\\([\\"n])/g, (_, sign: string) => (sign === 'n' ? '\n' : sign)) : inner;
}

const PLAIN_NAME = new RegExp(`^${NAME}$`);
const PLAIN_LABEL = /^[A-Za-z_]\w*$/;

export const writeName = (name: string): string => (PLAIN_NAME.test(name) ? name : quoteLabel(name));

/** The opposite of `readSeries`. */
export function writeSeries(name: string, labels: readonly prometheus.ILabel[]): string {
  const isPlain = PLAIN_NAME.test(name);
  let inner = isPlain ? '' : quoteLabel(name);
  for (const { name: given, value } of labels) {
    const label = given ?? '';
    inner += `${inner && ','}${PLAIN_LABEL.test(label) ? label : quoteLabel(label)}=${quoteLabel(value ?? '')}`;
  }
  return `${isPlain ? name : ''}${inner && `{${inner}}`}`;
}

/** Go's shortest form of a number, with `.0` after a whole one. */
export function boundText(text: string): string {
  const bound = Number(text);
  if (!Number.isFinite(bound) || text.trim() === '') return text;
  const size = Math.abs(bound);
  if (size >= 1e6 || (size > 0 && size < 1e-4))
    return bound.toExponential().replace(/e([+-])(\d)$/, (_, sign: string, digit: string) => `e${sign}0${digit}`);
  return Number.isInteger(bound) ? `${bound}.0` : String(bound);
}

/** For each type of a family of metrics: the type of its series, and the endings that their names may have. */
const FAMILIES: ReadonlyMap<string, readonly [PromqlType, ...string[]]> = new Map([
  ['counter', ['counter', '_total']],
  ['gauge', ['gauge']],
  ['histogram', ['histogram', '_bucket', '_sum', '_count']],
  ['summary', ['summary', '_sum', '_count']],
  ['gaugehistogram', ['gauge', '_bucket', '_gsum', '_gcount']],
]);

/** Returns the types that a comment declares, with the names of their series. */
export function readTypes(comment: string): (readonly [name: string, type: PromqlType])[] {
  const parts = TYPE.exec(comment);
  const family = FAMILIES.get(parts?.[2] ?? '');
  if (parts === null || family === undefined) return [];
  const [type, ...endings] = family;
  const name = unquote(parts[1] ?? '');
  return ['', ...endings].map((ending) => [name + ending, type]);
}
