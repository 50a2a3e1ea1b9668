// Reads Prometheus's remote write, versions 1.0 and 2.0 (proto/prometheus). Fields may come in any order.
//
//   request ─┬─ a scrape with known series ─▶ scrape-shortcut.ts ──────────────────────────┬─▶ batch
//            └─ any other ─▶ for each series: remote-write-labels.ts, then its samples ────┘
import { checkCount } from '../../base/decoded-size.ts';
import { describeError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sizeText } from '../../base/text/units.ts';
import { prometheus } from '../proto/proto.ts';
import { STALE } from '../series/sample-record.ts';
import { SLICE, type Work } from '../../base/work.ts';
import { histogramFromMessage, isStaleMessage } from './histogram-message.ts';
import { readSymbols, SeriesFinder } from './remote-write-labels.ts';
import type { SampleBatch } from './sample-batch.ts';
import { addScrape, readScrape, shapeOf } from './scrape-shortcut.ts';
import type { KnownSeries } from './series-blocks.ts';
import { isStale } from './stale-marker.ts';
import { DELIMITED, FIXED64, MalformedMessage, tagOf, VARINT, WireReader } from './wire-reader.ts';

/** The tags that differ between the versions: of a series in a request, and of a native histogram and an exemplar in a series. */
const TAGS = {
  1: { seriesTag: tagOf(1, DELIMITED), histogramTag: tagOf(4, DELIMITED), exemplarTag: tagOf(3, DELIMITED) },
  2: { seriesTag: tagOf(5, DELIMITED), histogramTag: tagOf(3, DELIMITED), exemplarTag: tagOf(4, DELIMITED) },
};
const SAMPLE = tagOf(2, DELIMITED);
const SAMPLE_VALUE = tagOf(1, FIXED64);
const SAMPLE_TIME = tagOf(2, VARINT);

const { seriesMax, histogramsMax, histogramBytesMax } = limits.protocols;

/** @param message the decompressed body. @throws MalformedMessage, and the errors of `batch`. */
export function* readRemoteWrite(message: Uint8Array, version: 1 | 2, batch: SampleBatch): Work<void> {
  const scrape = version === 2 ? readScrape(message) : null;
  const known = scrape && batch.findByShape(shapeOf(scrape));
  if (scrape && known) {
    addScrape(scrape, known, batch);
    yield 10 * known.length;
    return;
  }
  const found: KnownSeries[] = [];
  const reader = new WireReader(message);
  const symbols = version === 1 ? null : yield* readSymbols(new WireReader(message));
  const labels = new SeriesFinder(message, symbols, batch);
  const tags = TAGS[version];
  let units = 0;
  while (reader.at < message.length) {
    const tag = reader.varint(message.length);
    if (tag === tags.seriesTag) {
      const end = reader.endOfField(message.length);
      checkCount(++batch.seen.series, seriesMax, 'series');
      const series = labels.find(reader, end);
      if (scrape !== null && typeof series !== 'string') found.push(series);
      units += labels.units;
      while (reader.at < end) {
        units += readSamples(reader, end, tags, series, batch);
        if (reader.at < end) yield SLICE;
      }
    } else reader.skip(tag, message.length);
    if (++units < SLICE) continue;
    yield units;
    units = 0;
  }
  // The next scrape with these series takes the shortcut. `shapeOf` runs again, because another request may have overwritten its
  // buffer during a pause.
  if (scrape?.places.length === found.length) batch.noteShape(shapeOf(scrape), found);
}

/**
 * Reads samples for at most one `SLICE` of work, because one series may fill a request.
 * @param series the series, or the reason why it cannot be stored. @returns the units of work.
 */
function readSamples(
  reader: WireReader,
  end: number,
  { histogramTag, exemplarTag }: (typeof TAGS)[1],
  series: KnownSeries | string,
  batch: SampleBatch,
): number {
  let units = 0;
  for (; reader.at < end && units < SLICE; units += 10) {
    const tag = reader.varint(end);
    if (typeof series === 'string' || (tag !== SAMPLE && tag !== histogramTag)) {
      reader.skip(tag, end);
      if (tag === exemplarTag) batch.exemplars++;
      else if (typeof series === 'string' && (tag === SAMPLE || tag === histogramTag))
        batch.refusals.add('labels', 1, series);
    } else if (tag === SAMPLE) readSample(reader, reader.endOfField(end), series, batch);
    else {
      const histogramEnd = reader.endOfField(end);
      checkCount(++batch.seen.histograms, histogramsMax, 'native histograms');
      units += readHistogram(reader.bytes.subarray(reader.at, histogramEnd), series, batch);
      reader.at = histogramEnd;
    }
  }
  return units;
}

function readSample(reader: WireReader, end: number, series: KnownSeries, batch: SampleBatch): void {
  const { view } = reader;
  let time = 0;
  let value = 0;
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag === SAMPLE_VALUE) {
      const at = reader.take(8, end);
      value = view.getFloat64(at, true);
      if (Number.isNaN(value)) value = isStale(view, at) ? STALE : Number.NaN;
    } else if (tag === SAMPLE_TIME) time = reader.varint(end);
    else reader.skip(tag, end);
  }
  if (time >= 2 ** 63) time -= 2 ** 64;
  batch.add(series, time, value);
}

/** @returns the units of work. */
function readHistogram(bytes: Uint8Array, series: KnownSeries, batch: SampleBatch): number {
  const reject = (problem: string): number => {
    batch.refusals.add('value', 1, `a histogram of ${series.shared.definition.metric} ${problem}`);
    return 100 + bytes.length;
  };
  if (bytes.length > histogramBytesMax) return reject(`is larger than ${sizeText(histogramBytesMax)}, the maximum`);
  const message = decodeHistogram(bytes);
  const histogram = isStaleMessage(message, bytes) ? null : histogramFromMessage(message);
  if (typeof histogram === 'string') return reject(histogram);
  return bytes.length + batch.addHistogram(series, message.timestamp ?? 0, histogram);
}

function decodeHistogram(bytes: Uint8Array): prometheus.INativeHistogram {
  try {
    return prometheus.NativeHistogram.decode(bytes);
  } catch (error) {
    throw new MalformedMessage(`a histogram cannot be read: ${describeError(error)}`);
  }
}
