// The functions of templates: those of Go, and those that Prometheus adds. `and` and `or` are in render.ts, because they skip arguments.
import { RE2JS } from 're2js';
import { BoundedMap } from '../../base/bounded-map.ts';
import { mapValues } from '../../base/collections.ts';
import { describeError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { promqlDuration, promqlNumber } from '../../data/promql/literals.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import { COMPILE_UNITS } from '../../data/promql/regex.ts';
import { joined, limited, printf, textOf } from './format.ts';
import { HUMANIZERS } from './humanize.ts';
import { isList, isMap, isStruct, isTrue, templateError, typeName, type Value } from './values.ts';

export interface Surroundings {
  readonly nowMs: Millis;
  readonly localZone?: string;
  /** Returns a list of samples (`sampleOf`). */
  query(promql: string): readonly Value[];
  /** Counts units of work (core/base/work.ts). @throws VedetteError if the template has used up its share. */
  spend(units: number): void;
}

type Argument = Value | undefined;

export interface TemplateFunction {
  /** The least and the most arguments. */
  readonly takes: readonly [number, number];
  call(values: readonly Value[], surroundings: Surroundings): Value;
}

export const MANY = Number.POSITIVE_INFINITY;
export const fn = (least: number, most: number, call: TemplateFunction['call']): TemplateFunction => ({
  takes: [least, most],
  call,
});

const wrongType = (value: Argument, expected: string) =>
  templateError(`wrong type for value; expected ${expected}; got ${typeName(value ?? null)}`);

export function asText(value: Argument): string {
  if (typeof value === 'string') return value;
  throw wrongType(value, 'string');
}

export function asList(value: Argument): readonly Value[] {
  if (isList(value)) return value;
  throw wrongType(value, 'a list, such as the result of a query');
}

export function asNumber(value: Argument): number {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
  const text = asText(value);
  if (/^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?|nan)$/i.test(text)) return promqlNumber(text);
  throw templateError(`${JSON.stringify(text)} is not a number`);
}

/** A label that is missing is '', as in Prometheus. */
export function fieldOf(value: Argument, name: string): Value {
  if (isMap(value)) return value.get(name) ?? '';
  const field = isStruct(value) ? value.fields.get(name) : undefined;
  if (field !== undefined) return field;
  throw templateError(`can't evaluate field ${name} in type ${typeName(value ?? null)}`);
}

const labelIn = (sample: Argument, name: Argument): string => asText(fieldOf(fieldOf(sample, 'Labels'), asText(name)));

function itemOf(value: Value, key: Value): Value {
  if (isMap(value)) return fieldOf(value, asText(key));
  const item = asList(value)[asNumber(key)];
  if (item !== undefined) return item;
  throw templateError(`index out of range: ${textOf(key)}`);
}

const bytesOf = (value: Argument): Uint8Array => new TextEncoder().encode(asText(value));
const lengthOf = (value: Argument): number =>
  isMap(value) ? value.size : (isList(value) ? value : bytesOf(value)).length;

function slice([value, ...bounds]: readonly Value[]): Value {
  const [from = 0, to = lengthOf(value)] = bounds.map(asNumber);
  if (from < 0 || from > to || to > lengthOf(value)) throw templateError(`index out of range: ${Math.max(from, to)}`);
  return isList(value) ? value.slice(from, to) : new TextDecoder().decode(bytesOf(value).slice(from, to));
}

/** Unlike Go, this compares a float with an integer, so that `gt $value 1` does what it says. */
function comparable(a: Argument, b: Argument): readonly [number | string, number | string] {
  const isNumber = (value: Argument) => typeof value === 'number' || typeof value === 'bigint';
  if ((isNumber(a) && isNumber(b)) || (typeof a === 'boolean' && typeof b === 'boolean')) return [Number(a), Number(b)];
  if (typeof a === 'string' && typeof b === 'string') return [a, b];
  throw templateError('incompatible types for comparison');
}

const comparison = (holds: (a: number | string, b: number | string) => boolean) =>
  fn(2, 2, ([a, b]) => holds(...comparable(a, b)));

/** Go puts a space between two values if neither is a string. */
const print = (values: readonly Value[]): string =>
  values.reduce<string>((text, value, at) => {
    const hasSpace = at > 0 && typeof value !== 'string' && typeof values[at - 1] !== 'string';
    return limited(`${text}${hasSpace ? ' ' : ''}${textOf(value)}`);
  }, '');

const queryEscaped = (text: string): string =>
  new URLSearchParams({ '': text }).toString().slice(1).replaceAll('*', '%2A').replaceAll('%7E', '~');

const ENTITIES: Readonly<Record<string, string>> = { '<': 'lt', '>': 'gt', '&': 'amp', '"': '#34', "'": '#39' };
export const htmlEscaped = (text: string): string => text.replace(/[<>&"']/g, (one) => `&${ENTITIES[one]};`);

const REGEXES_KEPT = 200;
const regexes = new BoundedMap<string, RE2JS>(REGEXES_KEPT);

/** Every match of a pattern, as Go finds them: an empty one right after another does not count. */
function* matchesIn(pattern: string, text: string, { spend }: Surroundings) {
  const size = regexSize(pattern);
  let regex = regexes.get(pattern);
  if (regex === undefined) {
    spend(size * COMPILE_UNITS);
    try {
      regex = RE2JS.compile(pattern);
    } catch (error) {
      throw templateError(`invalid regular expression ${JSON.stringify(pattern)}: ${describeError(error)}`);
    }
    regexes.set(pattern, regex);
  }
  const [matcher, names] = [regex.matcher(text), regex.namedGroups()];
  const group = (name: string): string => {
    const number = /^\d+$/.test(name) ? Number(name) : Object.hasOwn(names, name) ? names[name] : undefined;
    return number === undefined || number > matcher.groupCount() ? '' : (matcher.group(number) ?? '');
  };
  for (let end = -1; ; end = matcher.end()) {
    spend(100 + (size + 1) * (text.length - end));
    if (!matcher.find()) return;
    if (matcher.end() > end) yield { from: matcher.start(), to: matcher.end(), group };
  }
}

function replaceAll([pattern, replacement, value]: readonly Value[], surroundings: Surroundings): string {
  const text = asText(value);
  const parts = asText(replacement).split(/\$(\$|\w+|\{\w+\})/);
  let [result, end] = ['', 0];
  for (const { from, to, group } of matchesIn(asText(pattern), text, surroundings)) {
    surroundings.spend(10 * parts.length);
    result += text.slice(end, from);
    for (const [at, part] of parts.entries())
      result = limited(result + (at % 2 === 0 || part === '$' ? part : group(part.replace(/[{}]/g, ''))));
    end = to;
  }
  return result + text.slice(end);
}

/** Splits `host:port` or `[address]:port`. Any other text is a host without a port. */
function hostAndPort(text: string): readonly [host: string, port: string] {
  const [, bracketed, plain, port = ''] = /^(?:\[([^[\]]*)\]|([^:[\]]*)):([^:[\]]*)$/.exec(text) ?? [];
  return [bracketed ?? plain ?? text, port];
}

function stripDomain(text: string): string {
  const [host, port] = hostAndPort(text);
  if (host.includes(':') || /^\d+(?:\.\d+){3}$/.test(host)) return text;
  return `${host.split('.')[0]}${port === '' ? '' : `:${port}`}`;
}

function parseDuration(text: string): number {
  const ms = text === '0' ? 0 : promqlDuration(text.replace(/^-/, ''));
  if (ms === null) throw templateError(`not a valid duration string: ${JSON.stringify(text)}`);
  return (text.startsWith('-') ? -ms : ms) / 1000;
}

export const ofText = (convert: (text: string) => Value) => fn(1, 1, ([text]) => convert(asText(text)));

export const FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map(
  Object.entries({
    not: fn(1, 1, ([value = null]) => !isTrue(value)),
    eq: fn(2, MANY, ([a, ...others]) => others.map((b) => comparable(a, b)).some(([x, y]) => x === y)),
    ne: comparison((a, b) => a !== b),
    lt: comparison((a, b) => a < b),
    le: comparison((a, b) => a <= b),
    gt: comparison((a, b) => a > b),
    ge: comparison((a, b) => a >= b),
    len: fn(1, 1, ([value]) => BigInt(lengthOf(value))),
    index: fn(1, MANY, (values) => values.reduce(itemOf)),
    slice: fn(1, 3, slice),
    print: fn(0, MANY, print),
    println: fn(0, MANY, (values) => `${joined(values, textOf)}\n`),
    printf: fn(1, MANY, ([format, ...values]) => printf(asText(format), values)),
    html: fn(0, MANY, (values) => htmlEscaped(print(values))),
    urlquery: fn(0, MANY, (values) => queryEscaped(print(values))),

    query: fn(1, 1, ([promql], { query }) => query(asText(promql))),
    first: fn(1, 1, ([samples]) => {
      const [first] = asList(samples);
      if (first !== undefined) return first;
      throw templateError('first() called on vector with no elements');
    }),
    label: fn(2, 2, ([name, sample]) => labelIn(sample, name)),
    value: fn(1, 1, ([sample]) => fieldOf(sample, 'Value')),
    strvalue: fn(1, 1, ([sample]) => labelIn(sample, '__value__')),
    sortByLabel: fn(2, 2, ([name, samples], { spend }) => {
      spend(200 * asList(samples).length);
      const order = (a: string, b: string) => (a === b ? 0 : a < b ? -1 : 1);
      return asList(samples).toSorted((a, b) => order(labelIn(a, name), labelIn(b, name)));
    }),
    args: fn(0, MANY, (values) => new Map(values.map((value, at) => [`arg${at}`, value]))),
    ...mapValues(HUMANIZERS, (text) => fn(1, 1, ([value]) => text(asNumber(value)))),
    parseDuration: ofText(parseDuration),
    now: fn(0, 0, (_, { nowMs }) => nowMs / 1000),
    title: ofText((text) => text.replace(/(?<![\w\P{ASCII}])\p{Ll}/gu, (letter) => letter.toUpperCase())),
    toUpper: ofText((text) => text.toUpperCase()),
    toLower: ofText((text) => text.toLowerCase()),
    stripPort: ofText((text) => hostAndPort(text)[0]),
    stripDomain: ofText(stripDomain),
    match: fn(2, 2, ([pattern, text], around) => matchesIn(asText(pattern), asText(text), around).next().done !== true),
    reReplaceAll: fn(3, 3, replaceAll),
    safeHtml: ofText((text) => text),
    urlQueryEscape: ofText(queryEscaped),
    graphLink: ofText((promql) => `/graph?g0.expr=${queryEscaped(promql)}&g0.tab=0`),
    tableLink: ofText((promql) => `/graph?g0.expr=${queryEscaped(promql)}&g0.tab=1`),
    externalURL: fn(0, 0, () => ''),
    pathPrefix: fn(0, 0, () => ''),
  }),
);
