// Pages of metrics in Prometheus's protobuf format.
import { writeVarint } from '../../src/core/base/varint.ts';
import type { NativeHistogram } from '../../src/core/data/histograms/native-histogram.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { messageOfHistogram } from '../../src/core/data/protocols/histogram-message.ts';

type Family = prometheus.exposition.IFamily;

/** Puts its length before an encoded family. */
export function delimited(family: Uint8Array): Buffer {
  const length = new Uint8Array(5);
  return Buffer.concat([length.subarray(0, writeVarint(length, 0, family.length)), family]);
}

export const protobufPage = (...families: readonly Family[]): Buffer =>
  Buffer.concat(families.map((family) => delimited(prometheus.exposition.Family.encode(family).finish())));

/** @param classic the cumulative counts by their bounds. */
export const exposed = (native: NativeHistogram, classic: Record<number, number> = {}) => ({
  ...messageOfHistogram(native),
  buckets: Object.entries(classic).map(([bound, countInt]) => ({ bound: Number(bound), countInt })),
});
