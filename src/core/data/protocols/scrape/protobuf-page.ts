// Reads a page in Prometheus's protobuf format (proto/prometheus/exposition.proto). All but its native histograms become lines of the text
// format. So known series, shapes and the code that looks for certain lines serve both formats.
import { describeError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { sizeText } from '../../../base/text/units.ts';
import { RESET_HINTS } from '../../histograms/native-histogram.ts';
import { prometheus } from '../../proto/proto.ts';
import { histogramFromMessage } from '../histogram-message.ts';
import { DELIMITED, MalformedMessage, tagOf, VARINT, WireReader } from '../wire-reader.ts';
import { boundText, writeName, writeSeries } from './exposition.ts';
import type { HistogramRules, HistogramSample } from './histogram-rules.ts';

type Metric = prometheus.exposition.Metric;
type Histogram = prometheus.exposition.IHistogram;

export const PROTOBUF_TYPE = 'application/vnd.google.protobuf';
export const PROTOBUF_ACCEPT = `${PROTOBUF_TYPE};proto=io.prometheus.client.MetricFamily;encoding=delimited`;

/** The header `Accept` of a request that wants only protobuf. Some servers answer with an error if nothing else is allowed. */
export const acceptOfProtobuf = (parameters: string): string => `${PROTOBUF_ACCEPT}${parameters},*/*;q=0.1`;

/** A line with its line feed, a native histogram, or the units of work (core/base/work.ts) since the last item. */
export type PageItem = string | HistogramSample | number;

export interface ProtobufRules extends Pick<HistogramRules, 'native' | 'keepsClassic'> {
  /** True if the page gives no lines. */
  readonly isOnlyNative: boolean;
}

const { COUNTER, GAUGE, SUMMARY, HISTOGRAM, GAUGE_HISTOGRAM } = prometheus.exposition.Type;
/** By their numbers. */
const TYPE_WORDS = ['counter', 'gauge', 'summary', 'untyped', 'histogram', 'gaugehistogram'];
const NAME = tagOf(1, DELIMITED);
const TYPE = tagOf(3, VARINT);
const METRIC = tagOf(4, DELIMITED);
const FIELD_UNITS = 50;
const BYTE_UNITS = 20;
const { lineSizeMax } = limits.scrape;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The lines may be far larger than the page, so each is made when it is needed. @throws MalformedMessage */
export function* readProtobufPage(page: Uint8Array, rules: ProtobufRules): Generator<PageItem, void> {
  const reader = new WireReader(page);
  try {
    while (reader.at < page.length) yield* readFamily(reader, reader.endOfField(page.length), rules);
  } catch (error) {
    throw new MalformedMessage(`its protobuf cannot be read: ${describeError(error)}`);
  }
}

function* readFamily(reader: WireReader, end: number, rules: ProtobufRules): Generator<PageItem, void> {
  const start = reader.at;
  let name = '';
  let type: number = COUNTER;
  // The name and the type may follow the metrics.
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag === NAME) name = utf8.decode(fieldOf(reader, end));
    else if (tag === TYPE) type = reader.varint(end);
    else reader.skip(tag, end);
    yield FIELD_UNITS;
  }
  yield FIELD_UNITS;
  const isHistogram = type === HISTOGRAM || type === GAUGE_HISTOGRAM;
  if (rules.isOnlyNative && !isHistogram) return;
  if (type >= TYPE_WORDS.length) throw new Error(`${writeName(name.slice(0, 100))} has the unknown type ${type}`);
  if (!rules.isOnlyNative) yield `# TYPE ${writeName(name)} ${TYPE_WORDS[type]}\n`;
  for (reader.at = start; reader.at < end; ) {
    const tag = reader.varint(end);
    if (tag !== METRIC) {
      reader.skip(tag, end);
      yield FIELD_UNITS;
      continue;
    }
    const bytes = fieldOf(reader, end);
    const metric = prometheus.exposition.Metric.decode(bytes);
    yield FIELD_UNITS + BYTE_UNITS * bytes.length;
    if (isHistogram) yield* histogramItems(name, metric, type === GAUGE_HISTOGRAM, rules);
    else if (type === SUMMARY) yield* summaryLines(name, metric);
    else
      yield lineOf(
        name,
        metric,
        (type === COUNTER ? metric.counter : type === GAUGE ? metric.gauge : metric.untyped)?.value,
      );
  }
}

function fieldOf(reader: WireReader, end: number): Uint8Array {
  const to = reader.endOfField(end);
  if (to - reader.at > lineSizeMax) throw new Error(`a name or a metric is larger than ${sizeText(lineSizeMax)}`);
  return reader.bytes.subarray(reader.take(to - reader.at, end), to);
}

function lineOf(name: string, metric: Metric, value?: number | null, bound?: prometheus.ILabel): string {
  const { labels, timestampMs } = metric;
  const series = writeSeries(name, bound === undefined ? labels : [...labels, bound]);
  return `${series} ${Object.is(value, -0) ? '-0' : (value ?? 0)}${timestampMs ? ` ${timestampMs}` : ''}\n`;
}

const boundLabel = (name: string, bound?: number | null): prometheus.ILabel => ({
  name,
  value: bound === Infinity ? '+Inf' : bound === -Infinity ? '-Inf' : boundText(String(bound ?? 0)),
});

function* summaryLines(name: string, metric: Metric): Generator<string, void> {
  const { count, sum, quantiles } = metric.summary ?? {};
  yield lineOf(`${name}_count`, metric, count);
  yield lineOf(`${name}_sum`, metric, sum);
  for (const { quantile, value } of quantiles ?? [])
    yield lineOf(name, metric, value, boundLabel('quantile', quantile));
}

/** A native histogram without observations shows its form by a zero threshold, or by an empty span. */
const isNative = ({ positiveSpans, negativeSpans, zeroThreshold, zeroCountInt, zeroCountFloat }: Histogram): boolean =>
  Boolean(positiveSpans?.length || negativeSpans?.length || zeroThreshold || zeroCountInt || zeroCountFloat);

function* histogramItems(
  name: string,
  metric: Metric,
  isGauge: boolean,
  rules: ProtobufRules,
): Generator<PageItem, void> {
  const message: Histogram = metric.histogram ?? {};
  const buckets = message.buckets ?? [];
  const count = message.countFloat || message.countInt || 0;
  if (rules.native !== 'off' && isNative(message)) {
    const histogram = histogramFromMessage({
      ...message,
      countInt: count,
      zeroCountInt: message.zeroCountFloat || message.zeroCountInt || 0,
      resetHint: isGauge ? RESET_HINTS.indexOf('gauge') : 0,
    });
    yield { name, series: writeSeries(name, metric.labels), time: metric.timestampMs || null, histogram };
    if (rules.native === 'on' && !(rules.keepsClassic && buckets.length > 0)) return;
  }
  if (rules.isOnlyNative) return;
  yield lineOf(`${name}_count`, metric, count);
  yield lineOf(`${name}_sum`, metric, message.sum);
  for (const { bound, countFloat, countInt } of buckets) {
    yield lineOf(`${name}_bucket`, metric, countFloat || countInt, boundLabel('le', bound));
    if (bound === Infinity) return;
  }
  yield lineOf(`${name}_bucket`, metric, count, boundLabel('le', Infinity));
}
