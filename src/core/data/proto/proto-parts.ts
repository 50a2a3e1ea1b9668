// Encodes and decodes large messages part by part (core/base/work.ts). Their list must be field 1. Protobuf allows this: messages that follow each
// other are one message, with all their lists joined.
import protobuf from 'protobufjs/minimal.js';
import { endOfVarint, varintAt } from '../../base/varint.ts';
import { joinBytes, SLICE, type Work } from '../../base/work.ts';

export interface MessageType<Plain, Full> {
  encode(message: Plain): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Full;
}

/** The first byte of an item: field 1, with a length. */
const ITEM_TAG = 0x0a;
const PART_BYTES = 32 * 1024;

/**
 * @param unitsOf the units of work for encoding an item.
 * @param wrap returns a message with these items and nothing else.
 * @param rest the other fields.
 */
export function* encodeInParts<Plain, Item>(
  type: MessageType<Plain, unknown>,
  items: Iterable<Item>,
  unitsOf: (item: Item) => number,
  wrap: (items: Item[]) => NoInfer<Plain>,
  rest: NoInfer<Plain>,
): Work<Uint8Array> {
  const parts: Uint8Array[] = [];
  let [batch, units]: [Item[], number] = [[], 0];
  for (const item of items) {
    batch.push(item);
    units += unitsOf(item);
    if (units < 10 * SLICE) continue;
    parts.push(type.encode(wrap(batch)).finish());
    yield units;
    [batch, units] = [[], 0];
  }
  const last = type.encode({ ...rest, ...wrap(batch) }).finish();
  yield units;
  return parts.length === 0 ? last : yield* joinBytes([...parts, last]);
}

/** Calls `take` for each part, in order. @returns the last part, which also has the other fields. */
export function* decodeInParts<Full>(
  type: MessageType<never, Full>,
  bytes: Uint8Array,
  take: (part: Full) => void,
): Work<Full> {
  for (let from = 0; ; ) {
    let to = from;
    while (to - from < PART_BYTES && bytes[to] === ITEM_TAG) to = endOfItem(bytes, to);
    const isLast = bytes[to] !== ITEM_TAG;
    const part = type.decode(bytes.subarray(from, isLast ? bytes.length : to));
    take(part);
    yield 2 * (to - from);
    if (isLast) return part;
    from = to;
  }
}

/** An item with an invalid length takes the rest, so that the decoder names the fault. */
function endOfItem(bytes: Uint8Array, start: number): number {
  const end = endOfVarint(bytes, start + 1, bytes.length);
  return end < 0 ? bytes.length : end + varintAt(bytes, start + 1, end);
}

/** Yields each field of a message, which is a message by itself. @throws Error at a field that is incomplete or not valid. */
export function* fieldsOf(bytes: Uint8Array): Generator<Uint8Array> {
  const reader = protobuf.Reader.create(bytes);
  for (let start = 0; start < bytes.length; start = reader.pos) {
    reader.skipType(reader.uint32() & 7);
    yield bytes.subarray(start, reader.pos);
  }
}
