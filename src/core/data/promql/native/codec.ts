// The native histograms of a selected series between brokers (../codec.ts). Unlike those of remote write, their counts may be negative.
import { invalidArgument } from '../../../base/errors.ts';
import { type Buckets, type NativeHistogram, NO_BUCKETS, RESET_HINTS } from '../../histograms/native-histogram.ts';
import type { vedette } from '../../proto/proto.ts';
import type { Histograms } from '../samples.ts';

type Message = vedette.v1.ISelectedHistogram;

export const encodeHistograms = (histograms: Histograms): Message[] =>
  histograms.flatMap((histogram, position) => {
    if (histogram === undefined) return [];
    const { schema, count, sum, zeroThreshold, zeroCount, positive, negative, bounds, resetHint } = histogram;
    return {
      position,
      schema,
      count,
      sum,
      zeroThreshold,
      zeroCount,
      positiveIndexes: [...positive.indexes],
      positiveCounts: [...positive.counts],
      negativeIndexes: [...negative.indexes],
      negativeCounts: [...negative.counts],
      bounds: [...bounds],
      resetHint: RESET_HINTS.indexOf(resetHint),
    };
  });

/** @param length the number of values of the series. @throws VedetteError INVALID_ARGUMENT if the message does not fit together. */
export function decodeHistograms(messages: readonly Message[], length: number): Histograms {
  const histograms = new Array<NativeHistogram | undefined>(length).fill(undefined);
  for (const message of messages) {
    const position = message.position ?? 0;
    if (position >= length)
      throw invalidArgument('position', `a series has ${length} values, and a histogram at ${position}`);
    histograms[position] = {
      schema: message.schema ?? 0,
      count: message.count ?? 0,
      sum: message.sum ?? 0,
      zeroThreshold: message.zeroThreshold ?? 0,
      zeroCount: message.zeroCount ?? 0,
      positive: bucketsOf(message.positiveIndexes ?? [], message.positiveCounts ?? []),
      negative: bucketsOf(message.negativeIndexes ?? [], message.negativeCounts ?? []),
      bounds: message.bounds ?? [],
      resetHint: RESET_HINTS[message.resetHint ?? 0] ?? 'unknown',
    };
  }
  return histograms;
}

function bucketsOf(indexes: readonly number[], counts: readonly number[]): Buckets {
  if (indexes.length !== counts.length || indexes.some((index, at) => at > 0 && index <= (indexes[at - 1] ?? 0)))
    throw invalidArgument('indexes', 'the indexes of a histogram must ascend, and each needs one count');
  return counts.length === 0 ? NO_BUCKETS : { indexes, counts };
}
