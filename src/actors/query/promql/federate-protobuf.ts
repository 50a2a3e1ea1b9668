// The page of `/federate` in Prometheus's protobuf format (proto/prometheus/exposition.proto), which can hold native histograms.
import type { Millis } from '../../../core/base/ids.ts';
import { VARINT_BYTES_MAX, writeVarint } from '../../../core/base/varint.ts';
import { each, joinBytes, type Work } from '../../../core/base/work.ts';
import { CUSTOM_SCHEMA, type NativeHistogram } from '../../../core/data/histograms/native-histogram.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import { histogramSize, type Labels, labelUnits } from '../../../core/data/promql/samples.ts';
import { prometheus } from '../../../core/data/proto/proto.ts';
import { messageOfHistogram } from '../../../core/data/protocols/histogram-message.ts';
import { checkAnswerBytes } from './encode-result.ts';

export interface Newest {
  readonly labels: Labels;
  readonly value: number;
  readonly histogram: NativeHistogram | undefined;
  readonly atMs: Millis;
}

const { Family, Type } = prometheus.exposition;

/** The format has custom buckets only as classic ones. Prometheus sends them like that, too. */
function asClassic({ count, sum, bounds, positive }: NativeHistogram): prometheus.exposition.IHistogram {
  const counts = new Map(positive.indexes.map((index, at) => [index, positive.counts[at] ?? 0]));
  let below = 0;
  const buckets = bounds.map((bound, index) => ({ bound, countFloat: (below += counts.get(index) ?? 0) }));
  return { countFloat: count, sum, buckets };
}

function exposed(histogram: NativeHistogram): prometheus.exposition.IHistogram {
  if (histogram.schema === CUSTOM_SCHEMA) return asClassic(histogram);
  const message = messageOfHistogram(histogram);
  // Without any span, a scraper may take it for a classic histogram.
  return message.positiveSpans?.length ? message : { ...message, positiveSpans: [{ offset: 0, length: 0 }] };
}

function familyOf({ labels: { __name__: name = '', ...own }, value, histogram, atMs }: Newest): Uint8Array {
  // Without an empty `instance`, the scraper would add its own.
  const labels = Object.entries(sortedLabels({ instance: '', ...own })).map(([label, text]) => ({
    name: label,
    value: text,
  }));
  const sample = histogram === undefined ? { untyped: { value } } : { histogram: exposed(histogram) };
  const ofHistogram = histogram?.resetHint === 'gauge' ? Type.GAUGE_HISTOGRAM : Type.HISTOGRAM;
  const type = histogram === undefined ? Type.UNTYPED : ofHistogram;
  return Family.encode({ name, type, metrics: [{ labels, timestampMs: atMs, ...sample }] }).finish();
}

/** Each series is a family of its own, because the series of one name may differ in their type. Prometheus repeats families for that, too. */
export function* protobufPage(all: readonly Newest[]): Work<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  const units = (one: Newest) =>
    3 * labelUnits(one) + (one.histogram === undefined ? 0 : 10 * histogramSize(one.histogram));
  yield* each(all, units, (one) => {
    const family = familyOf(one);
    const length = new Uint8Array(VARINT_BYTES_MAX);
    const end = writeVarint(length, 0, family.length);
    pieces.push(length.slice(0, end), family);
    checkAnswerBytes((bytes += end + family.length));
  });
  return yield* joinBytes(pieces);
}
