// Decodes Prometheus's chunks of floats, as tsdb/docs/format/chunks.md in its repository describes them.
//
//   XOR    | count (2) | first time, value | first step, value | change of the step, value | …
//   XOR2   | count (2) | start times (1) | the same, but one prefix tells the change of the step and whether the value changes | …
import type { Millis } from '../../base/ids.ts';
import { unzigzag } from '../../base/varint.ts';
import { BitReader, type Chunk, Value } from './chunk-bits.ts';
import { STALE_HIGH, STALE_LOW } from './stale-marker.ts';

/** A value is given as the two halves of its bits, because only these tell a stale marker from another NaN. */
type Visit = (time: Millis, high: number, low: number) => void;

/** Decodes a chunk in XOR or XOR2. @throws MalformedMessage */
export function visitSamples(chunk: Chunk, visit: Visit): void {
  if (chunk.samples === 0) return;
  if (chunk.encoding === 'xor2') visitXor2(chunk, visit);
  else visitXor(chunk, visit);
}

function visitXor({ data, samples }: Chunk, visit: Visit): void {
  const bits = new BitReader(data, 2);
  const value = new Value();
  let time = unzigzag(bits.varint());
  let step = 0;
  value.change(bits, false);
  visit(time, value.high, value.low);
  for (let at = 1; at < samples; at++) {
    time += step += at === 1 ? bits.varint() : changeOfStep(bits);
    value.next(bits);
    visit(time, value.high, value.low);
  }
}

function changeOfStep(bits: BitReader): number {
  const ones = bits.ones(4);
  if (ones === 0) return 0;
  if (ones === 4) return bits.signed(64);
  const width = 11 + 3 * ones;
  const change = bits.read(width);
  return change > 1 << (width - 1) ? change - (1 << width) : change;
}

/** A stale marker has a code of its own, and the next value refers to the one before it. Start times are skipped. */
function visitXor2({ data, samples }: Chunk, visit: Visit): void {
  const bits = new BitReader(data, 2);
  const value = new Value();
  const hasFirstStart = bits.read(1) === 1;
  const startsFrom = bits.read(7) || samples;
  let time = unzigzag(bits.varint());
  let step = 0;
  value.change(bits, false);
  visit(time, value.high, value.low);
  if (value.isStale()) {
    value.high = 0;
    value.low = 0;
  }
  if (hasFirstStart) bits.varint();
  for (let at = 1; at < samples; at++) {
    const prefix = at === 1 ? null : bits.ones(5);
    let isStale = prefix === 5;
    if (prefix === 1) value.change(bits, bits.read(1) === 1);
    else if (prefix !== 0 && !isStale) {
      step += prefix === null ? bits.varint() : bits.signed(prefix === 2 ? 13 : prefix === 3 ? 20 : 64);
      const code = bits.ones(3);
      isStale = code === 3;
      if (code === 1 || code === 2) value.change(bits, code === 2);
    }
    if (at >= startsFrom) bits.integer();
    time += step;
    visit(time, isStale ? STALE_HIGH : value.high, isStale ? STALE_LOW : value.low);
  }
}
