// The functions and methods of Alertmanager's templates (https://prometheus.io/docs/alerting/latest/notifications/).
import { decoded } from '../../base/net/http-url.ts';
import type { Labels } from '../../data/model/labels.ts';
import { labelOf } from '../../data/model/names.ts';
import type { Dialect } from '../../features/templates/dialect.ts';
import { limited, textOf } from '../../features/templates/format.ts';
import {
  asList,
  asNumber,
  asText,
  fieldOf,
  fn,
  FUNCTIONS,
  MANY,
  ofText,
  type Surroundings,
  type TemplateFunction,
} from '../../features/templates/functions.ts';
import { HUMANIZERS } from '../../features/templates/humanize.ts';
import { isList, isMap, isStruct, mapOf, templateError, type Value } from '../../features/templates/values.ts';
import {
  asTime,
  DURATION_METHODS,
  durationOf,
  formatTime,
  inZone,
  isDuration,
  isTime,
  RFC_3339,
  TIME_METHODS,
  timeOf,
} from './go-time.ts';
import { withUnderscores } from './labels.ts';

type Texts = ReadonlyMap<string, Value>;
type Methods<Of> = Readonly<Record<string, (of: Of, argument: Value | undefined) => Value>>;

const SHARED =
  'not eq ne lt le gt ge len index slice print println printf html urlquery toUpper toLower match reReplaceAll safeHtml';
/** The units of work (core/base/work.ts) for each item that a method or `toJson` goes through. */
const ITEM_UNITS = 2;

/** The name of the alert comes first. */
const pairsOf = (texts: Texts): Value[] =>
  [...texts]
    .sort(([a], [b]) => Number(b === 'alertname') - Number(a === 'alertname'))
    .map(([name, value]) => ({ fields: new Map<string, Value>().set('Name', name).set('Value', value) }));

const join = (list: readonly Value[], separator: Value | undefined): string =>
  list.reduce<string>((text, item, at) => limited(`${text}${at === 0 ? '' : asText(separator)}${asText(item)}`), '');

const withStatus = (status: string) => (alerts: readonly Value[]) =>
  alerts.filter((alert) => fieldOf(alert, 'Status') === status);
const column = (name: string) => (pairs: readonly Value[]) => pairs.map((pair) => fieldOf(pair, name));
const pairsText = (pairs: readonly Value[]): string =>
  join(
    pairs.map((pair) => `${textOf(fieldOf(pair, 'Name'))}=${textOf(fieldOf(pair, 'Value'))}`),
    ', ',
  );

/** Labels and annotations are printed as `a=b, c=d`. Few templates ask for that, so it is made only then. */
const printedAs = <Of extends object>(value: Of, get: () => string): Of =>
  Object.defineProperty(value, 'text', { get });
const asLabels = (texts: Texts): Texts => printedAs(texts, () => pairsText(pairsOf(texts)));

/** Lists its labels by their exact names, but also finds them by those with underscores. */
class LabelMap extends Map<string, Value> {
  readonly #all: Labels;

  constructor(labels: Labels) {
    super(mapOf(labels));
    this.#all = withUnderscores(labels);
  }

  override get(name: string): Value | undefined {
    return labelOf(this.#all, name);
  }
}

export const labelMapOf = (labels: Labels): Texts => asLabels(new LabelMap(labels));
export const annotationMapOf = (annotations: Labels): Texts => asLabels(mapOf(annotations));

const LIST_METHODS: Methods<readonly Value[]> = {
  Firing: withStatus('firing'),
  Resolved: withStatus('resolved'),
  Names: column('Name'),
  Values: column('Value'),
  Join: join,
  String: pairsText,
};

const MAP_METHODS: Methods<Texts> = {
  SortedPairs: (texts) => printedAs(pairsOf(texts), () => pairsText(pairsOf(texts))),
  Names: (texts) => column('Name')(pairsOf(texts)),
  Values: (texts) => column('Value')(pairsOf(texts)),
  String: (texts) => pairsText(pairsOf(texts)),
  Remove(texts, names) {
    const removed = new Set(asList(names));
    return asLabels(new Map([...texts].filter(([name]) => !removed.has(name))));
  },
};

function callOn<Of>(methods: Methods<Of>, of: Of, name: string, argument: Value | undefined): Value | undefined {
  return Object.hasOwn(methods, name) ? methods[name]?.(of, argument) : undefined;
}

const jsonName = (field: string): string =>
  field === 'NotificationReason' ? 'notification_reason' : field.charAt(0).toLowerCase() + field.slice(1);

function toJson(value: Value, spend: (units: number) => void): string {
  spend(ITEM_UNITS);
  if (isTime(value)) return `"${formatTime(RFC_3339, value.atMs, value.zone)}"`;
  if (isDuration(value)) return String(value.lengthMs * 1e6);
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (isList(value)) return limited(`[${value.map((item) => toJson(item, spend)).join()}]`);
  const keyOf = (name: string): string => (isStruct(value) ? jsonName(name) : name);
  const entries = [...(isStruct(value) ? value.fields : value)];
  return limited(`{${entries.map(([name, item]) => `${JSON.stringify(keyOf(name))}:${toJson(item, spend)}`).join()}}`);
}

function dict(values: readonly Value[]): Value {
  if (values.length % 2 === 1) throw templateError('dict takes a value for each key');
  const pairs = values.flatMap((key, at) => (at % 2 === 0 ? [[asText(key), values[at + 1] ?? null] as const] : []));
  return new Map(pairs.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** A loop could otherwise put a list into a list until printing it overflows the stack. */
function flat(values: readonly Value[], { spend }: Surroundings): readonly Value[] {
  const isShallow = (value: Value, levels: number): boolean => {
    spend(ITEM_UNITS);
    const items = isList(value) ? value : isMap(value) ? [...value.values()] : null;
    return items === null || (levels > 0 && items.every((item) => isShallow(item, levels - 1)));
  };
  if (values.every((value) => isShallow(value, 3))) return values;
  throw templateError('lists and maps are nested too deeply');
}

function base64Decoded(text: string): string {
  if (!/^(?:[\w-]{4})*(?:[\w-]{2}==|[\w-]{3}=)?$/.test(text)) throw templateError('the text is not in base64');
  const bytes = atob(text.replaceAll('-', '+').replaceAll('_', '/'));
  return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
}

const base64Of = (text: string): string =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''))
    .replaceAll('+', '-')
    .replaceAll('/', '_');

function urlUnescaped(text: string): string {
  const plain = decoded(text.replaceAll('+', ' '));
  if (plain === null) throw templateError('the text has a wrong escape with %');
  return plain;
}

/** A single dot, colon or apostrophe does not end a word. */
const WORD = /(\p{Cased})((?:[.:'’]?[\p{Cased}\p{M}\p{N}_])*)/gu;

const OWN: Readonly<Record<string, TemplateFunction>> = {
  join: fn(2, 2, ([separator, list]) => join(asList(list), separator)),
  title: ofText((text) =>
    text.replace(WORD, (_, first: string, rest: string) => first.toUpperCase() + rest.toLowerCase()),
  ),
  trimSpace: ofText((text) => text.trim()),
  safeUrl: ofText((text) => text),
  urlUnescape: ofText(urlUnescaped),
  base64encode: ofText(base64Of),
  base64decode: ofText(base64Decoded),
  stringSlice: fn(0, MANY, (values) => values.map(asText)),
  list: fn(0, MANY, flat),
  append: fn(1, MANY, ([list, ...values], around) => {
    around.spend(ITEM_UNITS * asList(list).length);
    return [...asList(list), ...flat(values, around)];
  }),
  dict: fn(0, MANY, (values, around) => dict(flat(values, around))),
  toJson: fn(1, 1, ([value = null], { spend }) => toJson(value, spend)),
  now: fn(0, 0, (_, { nowMs, localZone = 'UTC' }) => inZone(localZone, timeOf(nowMs))),
  since: fn(1, 1, ([time], { nowMs }) => durationOf(nowMs - asTime(time).atMs)),
  date: fn(2, 2, ([layout, time]) => formatTime(asText(layout), asTime(time).atMs, asTime(time).zone)),
  tz: fn(2, 2, ([zone, time], { localZone = 'UTC' }) =>
    inZone(zone === 'Local' ? localZone : asText(zone), asTime(time)),
  ),
  humanizeDuration: fn(
    1,
    1,
    ([value]) => HUMANIZERS['humanizeDuration']?.(isDuration(value) ? value.lengthMs / 1_000 : asNumber(value)) ?? '',
  ),
};

function callMethod(of: Value, name: string, argument: Value | undefined, localZone: string): Value | undefined {
  if (isTime(of)) return name === 'Local' ? inZone(localZone, of) : callOn(TIME_METHODS, of, name, argument);
  if (isDuration(of)) return callOn(DURATION_METHODS, of, name, argument);
  if (isList(of)) return callOn(LIST_METHODS, of, name, argument);
  return isMap(of) ? callOn(MAP_METHODS, of, name, argument) : undefined;
}

const sizeOf = (value: Value | undefined): number =>
  isMap(value) ? value.size : isList(value) || typeof value === 'string' ? value.length : 0;

export const ALERTMANAGER: Dialect = {
  functions: new Map([...[...FUNCTIONS].filter(([name]) => SHARED.split(' ').includes(name)), ...Object.entries(OWN)]),
  variables: {},
  method(of, name, [argument], { spend, localZone = 'UTC' }) {
    const result = callMethod(of, name, argument, localZone);
    if (result !== undefined) spend(ITEM_UNITS * (sizeOf(of) + sizeOf(argument)));
    return result;
  },
};
