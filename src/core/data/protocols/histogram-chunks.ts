// Decodes Prometheus's chunks of native histograms, as tsdb/docs/format/chunks.md in its repository describes them.
//
//   chunk    | count (2) | flags (1) | layout | sample | sample | …
//   layout   | zero threshold | schema | positive spans | negative spans | bounds, with custom buckets |
//   sample   | time | count | zero count | sum | each bucket of the layout | start time, in some chunks |
//
// Each field of a sample is a column that is coded against the sample before. A stale marker is a sum with certain bits, and has no buckets.
import { type Buckets, CUSTOM_SCHEMA } from '../histograms/native-histogram.ts';
import { BitReader, type Chunk, Value } from './chunk-bits.ts';
import type { TimedHistogram } from './encode-histograms.ts';
import { MalformedMessage } from './wire-reader.ts';

/** In these types of chunks, the flags are the two highest bits of the count, and the third byte says which samples have a start time. */
export const hasStartTimes = (type: number): boolean => type === 5 || type === 6;
const hasFloatCounts = (type: number): boolean => type === 3 || type === 6;

const GAUGE_FLAGS = 3;
/** Far above what a broker stores of one histogram, because a layout also has the buckets that are empty. */
const BUCKETS_MAX = 65_536;

/** Returns the value of a field in the next sample. */
type Column = () => number;

/** After the first number, a chunk has how much the step between two numbers changes. */
function integerColumn(bits: BitReader, firstIs: 'natural' | 'integer'): Column {
  let number: number | null = null;
  let step = 0;
  return () => (number = number === null ? bits[firstIs]() : number + (step += bits.integer()));
}

function floatColumn(bits: BitReader, value = new Value()): Column {
  let isFirst = true;
  return () => {
    if (isFirst) value.change(bits, false);
    else value.next(bits);
    isFirst = false;
    return value.number();
  };
}

const readFloat = (bits: BitReader): number => floatColumn(bits)();

function checkedCount(count: number): number {
  if (count > BUCKETS_MAX) throw new MalformedMessage(`a chunk has more than ${BUCKETS_MAX} buckets`);
  return count;
}

function readIndexes(bits: BitReader): number[] {
  const indexes: number[] = [];
  let index = 0;
  for (let spans = checkedCount(bits.natural()); spans > 0; spans--) {
    const total = checkedCount(indexes.length + bits.natural());
    index += bits.integer();
    while (indexes.length < total) indexes.push(index++);
  }
  return indexes;
}

function readLayout(bits: BitReader) {
  // The usual thresholds are powers of two, and the usual bounds are whole thousandths.
  const code = bits.read(8);
  const zeroThreshold = code === 255 ? readFloat(bits) : code && 2 ** (code - 244);
  const schema = bits.integer();
  const positive = readIndexes(bits);
  const negative = readIndexes(bits);
  const bounds = Array.from({ length: schema === CUSTOM_SCHEMA ? checkedCount(bits.natural()) : 0 }, () => {
    const thousandths = bits.natural() - 1;
    return thousandths < 0 ? readFloat(bits) : thousandths / 1000;
  });
  return { zeroThreshold, schema, positive, negative, bounds };
}

/** A whole count is stored as its difference to that of the bucket before. */
function bucketsColumn(bits: BitReader, all: readonly number[], hasFloats: boolean): () => Buckets {
  const columns = all.map(() => (hasFloats ? floatColumn(bits) : integerColumn(bits, 'integer')));
  return () => {
    const indexes: number[] = [];
    const counts: number[] = [];
    let count = 0;
    columns.forEach((column, at) => {
      count = column() + (hasFloats ? 0 : count);
      if (count === 0) return;
      indexes.push(all[at] ?? 0);
      counts.push(count);
    });
    return { indexes, counts };
  };
}

/**
 * A counter gets no hint about resets. What a chunk knows holds only after Prometheus's sample before, and vedette may have another one.
 * @throws MalformedMessage
 */
export function readHistograms({ type, samples, data }: Chunk): TimedHistogram[] {
  if (samples === 0) return [];
  const [head = 0, , third = 0] = data;
  const resetHint = (hasStartTimes(type) ? head : third) >> 6 === GAUGE_FLAGS ? 'gauge' : 'unknown';
  const hasFloats = hasFloatCounts(type);
  const bits = new BitReader(data, hasStartTimes(type) ? 2 : 3);
  const hasFirstStart = hasStartTimes(type) && bits.read(1) === 1;
  const startsFrom = (hasStartTimes(type) && bits.read(7)) || samples;
  const layout = readLayout(bits);
  const countColumn = () => (hasFloats ? floatColumn(bits) : integerColumn(bits, 'natural'));
  const lastSum = new Value();
  const next = {
    time: integerColumn(bits, 'integer'),
    count: countColumn(),
    zeroCount: countColumn(),
    sum: floatColumn(bits, lastSum),
    positive: bucketsColumn(bits, layout.positive, hasFloats),
    negative: bucketsColumn(bits, layout.negative, hasFloats),
  };
  return Array.from({ length: samples }, (_, at) => {
    const time = next.time();
    const totals = { count: next.count(), zeroCount: next.zeroCount(), sum: next.sum() };
    const buckets = lastSum.isStale() ? null : { positive: next.positive(), negative: next.negative() };
    if (at === 0 && hasFirstStart) bits.varint();
    if (at >= startsFrom) bits.integer();
    return [time, buckets && { resetHint, ...layout, ...totals, ...buckets }];
  });
}
