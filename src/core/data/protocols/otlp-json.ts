// Brings parsed JSON of OTLP into the spelling that the generated code reads, and finds what that code would lose without a word.
//
// OTLP demands that a receiver ignores unknown fields, because later versions add some. So a field is reported only if it seems to have
// samples or labels, or to stand for a field that is missing.
import { isObject } from '../../base/is-object.ts';
import { nearest } from '../../base/text/did-you-mean.ts';
import type { Work } from '../../base/work.ts';

/** What is not stored. */
export interface JsonLoss {
  readonly points: number;
  /** Describes the first loss; '' if there is none. */
  readonly reason: string;
}

interface Scalar {
  readonly expected: string;
  /** Returns the value as the generated code needs it; undefined if it is wrong. */
  readonly read: (value: unknown) => unknown;
}

interface Message {
  /** By their names in camel case. Null is for a field that is not stored. */
  readonly fields: ReadonlyMap<string, Message | Scalar | null>;
  /** The same names, and earlier ones, by their `plain` form. */
  readonly names: Map<string, string>;
  /** It is incomplete unless it has a field of each of these lists. */
  readonly needs: readonly (readonly string[])[];
}

const plain = (name: string): string => name.replaceAll('_', '').toLowerCase();

function message(needs: Message['needs'], fields: Record<string, Message | Scalar | null>) {
  const names = new Map(Object.keys(fields).map((name) => [plain(name), name]));
  return { needs, names, fields: new Map(Object.entries(fields)) };
}

const numberIn = (value: unknown): unknown => (typeof value === 'string' && value.trim() ? Number(value) : value);

const TEXT: Scalar = { expected: 'a text', read: (value) => (typeof value === 'object' ? undefined : value) };
const SWITCH: Scalar = {
  expected: 'true or false',
  read: (value) => [true, false].find((one) => value === one || value === String(one) || value === Number(one)),
};
const DOUBLE: Scalar = {
  expected: 'a number',
  read(value) {
    const number = numberIn(typeof value === 'string' ? value.replace(/Inf$/, 'Infinity') : value);
    return typeof number === 'number' && (!Number.isNaN(number) || value === 'NaN') ? number : undefined;
  },
};
/** Some SDKs for JavaScript write 64 bits as two halves. */
const LONG: Scalar = {
  expected: 'a number',
  read(value) {
    const number = numberIn(value);
    return Number.isFinite(number) || (isObject(value) && 'low' in value) ? number : undefined;
  },
};
const INT: Scalar = {
  expected: 'a whole number of 32 bits',
  read(value) {
    const number = numberIn(value);
    return typeof number === 'number' && number === (number | 0) ? number : undefined;
  },
};
const listOf = ({ read }: Scalar): Scalar => ({
  expected: 'a list of numbers',
  read(value) {
    const all = Array.isArray(value) ? value.map(read) : [undefined];
    return all.includes(undefined) ? undefined : all;
  },
});
const TEMPORALITIES = ['UNSPECIFIED', 'DELTA', 'CUMULATIVE'].map((name) => `AGGREGATION_TEMPORALITY_${name}`);
const TEMPORALITY: Scalar = {
  expected: '1 for deltas, or 2 for cumulative values',
  read: (value) => [0, 1, 2].find((number) => number === numberIn(value) || TEMPORALITIES[number] === value),
};

const SIMPLE_VALUES = { stringValue: TEXT, boolValue: SWITCH, intValue: LONG, doubleValue: DOUBLE, bytesValue: TEXT };
const VALUES = { ...SIMPLE_VALUES, arrayValue: null, kvlistValue: null };
const VALUE = message([Object.keys(VALUES)], VALUES);
const ATTRIBUTE = message([['key'], ['value']], { key: TEXT, value: VALUE });
VALUE.fields.set('arrayValue', message([['values']], { values: VALUE }));
VALUE.fields.set('kvlistValue', message([['values']], { values: ATTRIBUTE }));

const POINT = { attributes: ATTRIBUTE, startTimeUnixNano: LONG, timeUnixNano: LONG, flags: INT, exemplars: null };
const DISTRIBUTION = { ...POINT, count: LONG, sum: DOUBLE, min: null, max: null };
const BUCKETS = message([['bucketCounts']], { offset: INT, bucketCounts: listOf(LONG) });
const NUMBER_POINT = message([], { ...POINT, asDouble: DOUBLE, asInt: LONG });
const QUANTILE = message([['value']], { quantile: DOUBLE, value: DOUBLE });

const summed = (dataPoints: Message, more = {}): Message =>
  message([['dataPoints'], ['aggregationTemporality']], { dataPoints, aggregationTemporality: TEMPORALITY, ...more });

const TYPES = {
  gauge: message([['dataPoints']], { dataPoints: NUMBER_POINT }),
  sum: summed(NUMBER_POINT, { isMonotonic: SWITCH }),
  histogram: summed(
    message([['bucketCounts']], { ...DISTRIBUTION, bucketCounts: listOf(LONG), explicitBounds: listOf(DOUBLE) }),
  ),
  exponentialHistogram: summed(
    message([], {
      ...DISTRIBUTION,
      scale: INT,
      zeroCount: LONG,
      zeroThreshold: DOUBLE,
      positive: BUCKETS,
      negative: BUCKETS,
    }),
  ),
  summary: message([['dataPoints']], { dataPoints: message([], { ...DISTRIBUTION, quantileValues: QUANTILE }) }),
};
const METRIC = message([Object.keys(TYPES)], { name: TEXT, unit: TEXT, description: null, metadata: null, ...TYPES });
const SCOPE = message([], { name: TEXT, version: TEXT, attributes: null, droppedAttributesCount: null });
const SCOPE_METRICS = message([['metrics']], { scope: SCOPE, metrics: METRIC, schemaUrl: null });
const RESOURCE = message([['attributes']], { attributes: ATTRIBUTE, droppedAttributesCount: null, entityRefs: null });
const RESOURCE_METRICS = message([['scopeMetrics']], {
  resource: RESOURCE,
  scopeMetrics: SCOPE_METRICS,
  schemaUrl: null,
});
const REQUEST = message([['resourceMetrics']], { resourceMetrics: RESOURCE_METRICS });
// OTLP had these names until version 0.15. For a while, senders wrote the same data under both.
RESOURCE_METRICS.names.set('instrumentationlibrarymetrics', 'scopeMetrics');
SCOPE_METRICS.names.set('instrumentationlibrary', 'scope');

const LISTS = new Set([
  'resourceMetrics',
  'scopeMetrics',
  'metrics',
  'dataPoints',
  'quantileValues',
  'attributes',
  'values',
]);
const ABOUT_LABELS = /(?:attributes?|attrs|labels?|tags|dimensions)$/;
const FIELD_UNITS = 20;
const NEAREST_UNITS = 2_000;

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);

const shown = (value: unknown): string => JSON.stringify(value).slice(0, 100);

/** The data points and the attributes anywhere in the value of a field. */
function contentsOf(name: string, value: unknown, found = { points: 0, attributes: 0 }): typeof found {
  if (typeof value !== 'object' || value === null) return found;
  if (Array.isArray(value) && plain(name) === 'datapoints') found.points += value.length;
  else if ('key' in value && 'value' in value) found.attributes++;
  else for (const [key, inner] of Object.entries(value)) contentsOf(key, inner, found);
  return found;
}

class JsonReader {
  points = 0;
  reason = '';
  readonly #path: string[] = [];

  /** Changes the value in place. @returns false if it must be left out. */
  *read(json: unknown, type: Message): Work<boolean> {
    if (!isObject(json)) {
      this.#noteNoObject(json);
      return true;
    }
    const object: Record<string, unknown> = json;
    const unknown: string[] = [];
    const keys = Object.keys(object);
    yield FIELD_UNITS * (1 + keys.length);
    for (const key of keys) {
      const value = object[key];
      const name = type.fields.has(key) ? key : type.names.get(plain(key));
      if (name === undefined || (name !== key && !isEmpty(object[name]))) {
        const isOldCopy = name !== undefined && plain(name) !== plain(key);
        if (!isEmpty(value) && !isOldCopy) unknown.push(key);
        continue;
      }
      const field = type.fields.get(name);
      if (!field || value === null) continue;
      this.#path.push(key);
      const read = 'read' in field ? this.#scalar(value, field) : yield* this.#messages(name, value, field);
      this.#path.pop();
      if (read === undefined) return false;
      object[name] = read;
    }
    for (const key of unknown) yield this.#judge(object, key, type);
    return true;
  }

  /** A wrong value costs the item of the nearest list, such as its data point. */
  *#messages(name: string, value: unknown, type: Message): Work<unknown> {
    if (!Array.isArray(value) || !LISTS.has(name)) return (yield* this.read(value, type)) ? value : undefined;
    const kept: unknown[] = [];
    for (const item of value)
      if (yield* this.read(item, type)) kept.push(item);
      else this.points += contentsOf(name, [item]).points;
    return kept;
  }

  /** The generated code takes a list for an empty object. PHP writes an empty object as an empty list, which is no loss. */
  #noteNoObject(json: unknown): void {
    if (isEmpty(json)) return;
    this.points += contentsOf('', json).points;
    this.reason ||= `${this.#path.join('.') || 'the body'} is ${shown(json)}, so its data is not stored; it must be an object`;
  }

  #scalar(value: unknown, { read, expected }: Scalar): unknown {
    const found = read(value);
    if (found === undefined)
      this.reason ||= `${this.#path.join('.')} is ${shown(value)}, so its data is not stored; it must be ${expected}`;
    return found;
  }

  /** Notes an unknown field, unless it is harmless. @returns the units of work. */
  #judge(object: Readonly<Record<string, unknown>>, key: string, { fields, needs }: Message): number {
    const { points, attributes } = contentsOf(key, object[key]);
    this.points += points;
    if (this.reason !== '') return FIELD_UNITS;
    const missing = [...fields.keys()].filter((name) => fields.get(name) !== null && isEmpty(object[name]));
    const meant = nearest(key, missing);
    // The names of attributes have dots, and those of fields have none.
    const hasLabels =
      attributes > 0 || key.includes('.') || (typeof object[key] === 'object' && ABOUT_LABELS.test(plain(key)));
    const needed = needs.find((names) => names.every((name) => missing.includes(name)))?.join(' or ');
    if (points > 0 || hasLabels || (meant ?? needed) !== undefined) {
      const instead = needed ?? (hasLabels && fields.has('attributes') ? 'attributes' : meant);
      const field = shown([...this.#path, key].join('.'));
      this.reason = `the field ${field} is not understood, so its data is not stored${instead ? `; use ${instead}` : ''}`;
    }
    return NEAREST_UNITS;
  }
}

/** Changes the request in place. Call `jsonSize` first, which limits its depth. */
export function* normalizeOtlpJson(request: unknown): Work<JsonLoss> {
  const reader = new JsonReader();
  yield* reader.read(request, REQUEST);
  return { points: reader.points, reason: reader.reason };
}
