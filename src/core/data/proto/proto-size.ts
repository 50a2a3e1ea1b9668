// Estimates the memory that a protobuf message would take as objects, without decoding it. Two bytes can become an object of 200, and they
// compress to nothing, so the size of a body does not tell.
import { cached } from '../../base/cached.ts';
import { checkCount, DECODED } from '../../base/decoded-size.ts';
import { limits } from '../../base/limits.ts';
import { writeVarint } from '../../base/varint.ts';
import { DELIMITED, MalformedMessage, tagOf, WireReader } from '../protocols/wire-reader.ts';
import { SLICE, type Work } from '../../base/work.ts';

export interface Decoder {
  decode(bytes: Uint8Array): unknown;
}

/** The memory of one occurrence of a field: `bytes`, and `perByte` for each byte of its content. A message has a `type` instead. */
interface Field {
  readonly bytes: number;
  readonly perByte: number;
  readonly isList: boolean;
  readonly type: Decoder | null;
}

const { listItemsMax } = limits.requests;
const FIELD_NUMBER_MAX = 63;
/** protobufjs stops at the same depth. */
const DEPTH_MAX = 100;
const SKIPPED: Field = { bytes: DECODED.number, perByte: 0, isList: false, type: null };
/** These bytes are valid as a message, a map's entry, a text, and packed numbers of any width. */
const ANY_CONTENT = [8, 0, 8, 0, 8, 0, 8, 0];

const emptyOf = (type: Decoder) => type.decode(new Uint8Array(0)) as Record<string, unknown>;

/** The generated code has no description of its fields. So this decodes a message with only that field, and looks at the result. */
function fieldOf(type: Decoder, number: number): Field {
  const head = new Uint8Array(2);
  writeVarint(head, 0, tagOf(number, DELIMITED), head.length);
  const message = type.decode(Uint8Array.of(...head, ANY_CONTENT.length, ...ANY_CONTENT)) as object;
  const isFilled = (value: object) => 'decode' in value.constructor || Object.keys(value).length > 0;
  const value: unknown = Object.values(message).find(isFilled);
  if (value === undefined) return SKIPPED;
  const isList = Array.isArray(value);
  const item = (isList ? value[0] : value) as object | string | number | boolean;
  if (typeof item === 'string') return { ...SKIPPED, bytes: DECODED.text, perByte: 1, isList };
  if (typeof item !== 'object')
    return { ...SKIPPED, perByte: (DECODED.number * (value as unknown[]).length) / ANY_CONTENT.length, isList };
  if (item instanceof Uint8Array) return { ...SKIPPED, bytes: 2 * DECODED.object, isList };
  if (!('decode' in item.constructor)) return { ...SKIPPED, bytes: 2 * DECODED.object, perByte: 1, isList: true };
  const inner = item.constructor as Decoder;
  // Even an empty message has its lists.
  const lists = Object.keys(emptyOf(inner)).length;
  return { bytes: DECODED.object + lists * DECODED.emptyList, perByte: 0, isList, type: inner };
}

const known = new Map<Decoder, readonly Field[]>();

const fieldsOf = (type: Decoder): readonly Field[] =>
  cached(known, type, () =>
    Array.from({ length: FIELD_NUMBER_MAX + 1 }, (_, number) => (number === 0 ? SKIPPED : fieldOf(type, number))),
  );

/** Returns the bytes of memory, or any number above `max` if there are more. @throws MalformedMessage; VedetteError RESOURCE_EXHAUSTED for a list that is too long. */
export function* protoSize(type: Decoder, bytes: Uint8Array, max: number): Work<number> {
  const reader = new WireReader(bytes);
  const outer: {
    readonly fields: readonly Field[];
    readonly end: number;
    readonly tag: number;
    readonly items: number;
  }[] = [];
  let [fields, end, lastTag, items, size] = [fieldsOf(type), bytes.length, 0, 0, 0];
  for (let count = 1; size <= max; count++) {
    if (count % SLICE === 0) yield 2 * SLICE;
    if (reader.at === end) {
      const parent = outer.pop();
      if (parent === undefined) break;
      ({ fields, end, tag: lastTag, items } = parent);
      continue;
    }
    const tag = reader.varint(end);
    const field = fields[Math.floor(tag / 8)] ?? SKIPPED;
    size += field.bytes + (field.isList && tag !== lastTag ? DECODED.list : 0);
    lastTag = tag;
    if (field.isList) checkCount(++items, listItemsMax, 'items in one list');
    if (tag % 8 !== DELIMITED) {
      reader.skip(tag, end);
      continue;
    }
    const fieldEnd = reader.endOfField(end);
    size += field.perByte * (fieldEnd - reader.at);
    if (field.type === null) reader.at = fieldEnd;
    else {
      if (outer.push({ fields, end, tag, items }) > DEPTH_MAX)
        throw new MalformedMessage(`its messages are nested more than ${DEPTH_MAX} deep`);
      [fields, end, lastTag, items] = [fieldsOf(field.type), fieldEnd, 0, 0];
    }
  }
  return size;
}
