// Encodes the requests that the senders of a scenario make by remote write.
import protobuf from 'protobufjs/minimal.js';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { cached } from '../../../src/core/base/cached.ts';
import type { SentSample, SeriesName } from './model.ts';

/** A WriteRequest of remote write 1.0. It is written by hand, because JavaScript cannot keep the bits of a stale marker in a number. */
export function encodeWrite(request: readonly SentSample[]): Uint8Array {
  const bySeries = new Map<SeriesName, SentSample[]>();
  for (const sample of request) cached(bySeries, sample.series, () => []).push(sample);
  const writer = protobuf.Writer.create();
  for (const [{ promql }, samples] of bySeries) {
    writer.uint32(10).fork();
    for (const [name, value] of Object.entries(promql).sort(([a], [b]) => (a < b ? -1 : 1)))
      writer.uint32(10).fork().uint32(10).string(name).uint32(18).string(value).ldelim();
    for (const { time, value } of samples) {
      writer.uint32(18).fork().uint32(9);
      if (value === 'stale') writer.fixed32(2).fixed32(0x7ff0_0000);
      else writer.double(value);
      writer.uint32(16).int64(time).ldelim();
    }
    writer.ldelim();
  }
  return compressSnappy(writer.finish());
}
