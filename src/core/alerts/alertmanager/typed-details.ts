// Gives the details of a PagerDuty event their types. Alertmanager reads each text in them as YAML, and rules in PagerDuty compare the results.
// This reads numbers, switches, flat lists and JSON. Other YAML, such as `Disk: full`, stays the text that people can read.
import { mapValues } from '../../base/collections.ts';
import { isObject } from '../../base/is-object.ts';
import { tryJson } from '../../base/text/loose-json.ts';

const DEPTH_MAX = 20;

const WORDS = new Map<string, boolean | null>([
  ...'y Y yes Yes YES true True TRUE on On ON'.split(' ').map((word) => [word, true] as const),
  ...'n N no No NO false False FALSE off Off OFF'.split(' ').map((word) => [word, false] as const),
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
]);

/** Leading zeros and exponents stay text, because they are usual in ids. */
const NUMBER = /^[+-]?(?:0|[1-9]\d*)(?:\.\d+)?$/;
/** An item of a list, in which no character means anything to YAML. */
const PLAIN = /^[\p{L}\p{N}_/.](?:[^[\]{}#:]|:(?=\S))*$/u;

/** The list or the map that a text stands for, if any. */
function collectionIn(text: string): unknown {
  const json = /^[[{]/.test(text) ? tryJson(text) : undefined;
  if (json !== undefined) return json;
  const items = text.startsWith('- ') ? text.slice(2).split(/\n *- /) : /^\[(.*)\]$/s.exec(text)?.[1]?.split(',');
  const trimmed = items?.map((item) => item.trim());
  return trimmed?.every((item) => PLAIN.test(item) && !item.includes('\n')) ? trimmed : undefined;
}

export function typedDetails(value: unknown, depth = 0): unknown {
  if (depth === DEPTH_MAX) return typeof value === 'object' ? '…' : value;
  if (Array.isArray(value)) return value.map((item) => typedDetails(item, depth + 1));
  if (isObject(value)) return mapValues(value, (item) => typedDetails(item, depth + 1));
  if (typeof value !== 'string') return value;
  const text = value.trim();
  if (WORDS.has(text)) return WORDS.get(text);
  if (NUMBER.test(text)) return Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER ? Number(text) : value;
  const collection = collectionIn(text);
  return collection === undefined ? value : typedDetails(collection, depth + 1);
}
