// Makes inputs for parsers: real inputs, changed in a few places.
import type { Draws } from './draws.ts';

/** Boundary values, which often reveal bugs. */
const NUMBERS = [0, 1, -1, 0x7f, 0x80, 0xff, 0x7fff, 0xffff, 0x7fff_ffff, 0x8000_0000, 0xffff_ffff, 2 ** 53, 1e308];
const WORDS = [
  ...['', '0', '-1', '1e999', 'NaN', '99999999999999999999', '0x10', '1.5', 'null', 'true'],
  ...['*', '..', '%', '%00', '%ff', '\\', '"', "'", '`', '{', '}', '[', ']', '(', ')', ',', ':', '=', '&', '?', '#'],
  ...['/', '\n', '\0', 'é', '\ud800', '😀', '__proto__', 'constructor', 'toString', 'length'],
];
const CHANGES_MAX = 4;
const LENGTH_MAX = 10_000;

/** The length of a part of the input: mostly short, sometimes up to all of it. */
const partLength = (draws: Draws, left: number): number =>
  Math.min(left, draws.below((draws.below(5) > 0 ? 8 : left) + 1));

/** Changes are made in this buffer, because allocating a buffer for each input takes longer than the changes. */
const scratch = Buffer.alloc(1 << 16);

/** @returns bytes that are valid until the next call. */
export function mutateBytes(draws: Draws, samples: readonly Uint8Array[]): Uint8Array {
  const sample = draws.pick(samples);
  scratch.set(sample);
  let { length } = sample;
  for (let left = draws.below(CHANGES_MAX + 1); left > 0; left--) {
    const from = draws.below(length + 1);
    const part = partLength(draws, length - from);
    switch (draws.below(8)) {
      case 0:
        if (from < length) scratch[from] = (scratch[from] ?? 0) ^ (1 << draws.below(8));
        break;
      case 1:
        if (from < length) scratch[from] = draws.pick(NUMBERS) & 0xff;
        break;
      case 2:
        if (from + 4 <= length) scratch.writeInt32LE(draws.pick(NUMBERS) | 0, from);
        break;
      case 3:
        if (from + 8 <= length) scratch.writeDoubleLE(draws.pick(NUMBERS), from);
        break;
      case 4:
        scratch.copyWithin(from, from + part, length);
        length -= part;
        break;
      case 5:
        if (length + part > scratch.length) break;
        scratch.copyWithin(from + part, from, length);
        length += part;
        break;
      case 6:
        length = from;
        break;
      default: {
        const other = draws.pick(samples);
        if (from >= other.length) break;
        scratch.set(other.subarray(from), from);
        length = other.length;
      }
    }
  }
  return scratch.subarray(0, length);
}

export function mutateText(draws: Draws, samples: readonly string[]): string {
  let text = draws.pick(samples);
  for (let left = draws.below(CHANGES_MAX + 1); left > 0; left--) {
    const from = draws.below(text.length + 1);
    const to = from + partLength(draws, text.length - from);
    text = changeText(draws, text, from, to, samples);
    if (text.length > LENGTH_MAX) text = text.slice(0, LENGTH_MAX);
  }
  return text;
}

function changeText(draws: Draws, text: string, from: number, to: number, samples: readonly string[]): string {
  switch (draws.below(8)) {
    case 0:
      return text.slice(0, from) + text.slice(to);
    case 1:
      return text.slice(0, to) + text.slice(from);
    case 2:
      return text.slice(0, from) + draws.pick(WORDS) + text.slice(to);
    case 3:
      return text.slice(0, from) + draws.pick(WORDS) + text.slice(from);
    case 4:
      return text.slice(0, from);
    case 5:
      return text.slice(0, from) + draws.pick(samples).slice(from);
    case 6:
      return text.slice(0, from) + text.slice(from).replace(/\d+/, String(draws.pick(NUMBERS)));
    default: {
      // Long inputs take most of the time, and find little that short ones do not.
      const repeated = text.slice(from, to).repeat(draws.below(draws.below(50) > 0 ? 5 : 200) + 1);
      return text.slice(0, from) + repeated.slice(0, LENGTH_MAX) + text.slice(to);
    }
  }
}

/** Replaces, removes, renames or repeats values inside objects and arrays. What is not changed is shared with the sample. */
export function mutateValue(draws: Draws, samples: readonly unknown[]): unknown {
  let value = draws.pick(samples);
  for (let left = draws.below(CHANGES_MAX + 1); left > 0; left--) value = changeValue(draws, value, samples);
  return value;
}

const ODD: readonly unknown[] = [null, true, '', [], {}, [[]], { value: 1 }, { toString: 1 }, '\ud800'];

function changeValue(draws: Draws, value: unknown, samples: readonly unknown[]): unknown {
  const keys = typeof value === 'object' && value !== null ? Object.keys(value) : [];
  if (keys.length === 0 || draws.below(5) === 0)
    return draws.pick([draws.pick(ODD), draws.pick(NUMBERS), draws.pick(WORDS), draws.pick(samples)]);
  const key = draws.pick(keys);
  const copy = (Array.isArray(value) ? [...(value as unknown[])] : { ...(value as object) }) as Record<string, unknown>;
  const way = draws.below(10);
  if (way === 0 && Array.isArray(copy)) copy.splice(Number(key), 1);
  else if (way === 0) delete copy[key];
  else if (way === 1 && Array.isArray(copy)) copy.push(copy[key]);
  else if (way === 1) return { ...copy, [key]: undefined, [draws.pick(WORDS)]: copy[key] };
  else copy[key] = changeValue(draws, copy[key], samples);
  return copy;
}
