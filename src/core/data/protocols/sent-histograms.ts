// Puts native histograms together from their stored parts (histograms/parts.ts), so that remote write sends them on whole.
import { remembered } from '../../base/cached.ts';
import { groupBy } from '../../base/collections.ts';
import type { Millis } from '../../base/ids.ts';
import type { Work } from '../../base/work.ts';
import { histogramsIn } from '../histograms/in-records.ts';
import { joinSamples, wholeSeriesOf } from '../histograms/join-series.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { COUNT_PART, PartJoiner, partOf, withoutPart } from '../histograms/parts.ts';
import type { FiledSamples } from '../history/found-series.ts';
import type { SampleRecord, Schema, SeriesDefinition } from '../model/frame.ts';
import { seriesKey } from '../model/names.ts';
import { labelsOf } from '../prometheus/selector.ts';
import type { Samples } from '../promql/samples.ts';
import { STALE, timeAt } from '../series/sample-record.ts';
import { overlaid } from '../series/sorted-samples.ts';
import type { HostSeries } from './encode-write-request.ts';

/** A number, which may be `STALE`; a histogram; or null for the stale marker of a histogram. */
export type SentValue = number | NativeHistogram | null;

/** The samples of a series with its stale markers, as they were sent. */
export interface SentSamples extends HostSeries {
  readonly times: ArrayLike<Millis>;
  readonly values: ArrayLike<SentValue>;
}

/** The series to which a part belongs. */
interface Whole {
  readonly key: string;
  readonly definition: SeriesDefinition;
}

const wholeOf = remembered((part: SeriesDefinition): Whole => {
  const definition = { ...part, labels: withoutPart(part.labels) };
  return { key: seriesKey(definition), definition };
});

/** For each column, the name of the part that it is. Null if the schema has no parts. */
export const partNames = remembered(({ series }: Schema): (string | undefined)[] | null => {
  const names = series.map(partOf);
  return names.some((name) => name !== undefined) ? names : null;
});

/** Visits the histograms of a record, and then their stale markers as null. */
export function visitHistograms(
  record: SampleRecord,
  visit: (whole: Whole, time: Millis, histogram: NativeHistogram | null) => void,
): void {
  const { schema, columns, values } = record;
  const names = partNames(schema) ?? [];
  const nameAt = (at: number) => names[columns[at] ?? 0] ?? '';
  const visitAt = (at: number, histogram: NativeHistogram | null) =>
    visit(wholeOf(schema.series[columns[at] ?? 0] as SeriesDefinition), timeAt(record, at), histogram);
  for (const positions of histogramsIn(record)) {
    const histogram = new PartJoiner(positions.map(nameAt)).join((part) => values[positions[part] ?? 0]);
    if (histogram !== null) visitAt(positions[0] ?? 0, histogram);
  }
  values.forEach((value, at) => value === STALE && nameAt(at) === COUNT_PART && visitAt(at, null));
}

/** A series as the files have it. */
export type StoredSamples = HostSeries & FiledSamples;

function withMarkers({ host, definition, times, values, ends }: StoredSamples): SentSamples {
  const markers = { times: ends, values: new Float64Array(ends.length).fill(STALE) };
  return { host, definition, ...overlaid({ times, values }, markers) };
}

/** Joins the parts of each histogram, and the numbers that have its labels. @param stored all series of some hosts. */
export function* joinFiled(stored: readonly StoredSamples[]): Work<SentSamples[]> {
  const all: SentSamples[] = [];
  for (const [host, ofHost] of groupBy(stored, (series) => series.host)) {
    if (ofHost.every(({ definition }) => partOf(definition) === undefined)) {
      for (const series of ofHost) all.push(withMarkers(series));
      yield 20 * ofHost.length;
      continue;
    }
    const labelled = ofHost.map((series) => ({ labels: labelsOf(series.definition), ...series }));
    for (const whole of yield* wholeSeriesOf(labelled)) {
      const [part] = whole.parts;
      if (part === undefined) all.push(withMarkers(whole.numbers as StoredSamples));
      else all.push({ host, definition: wholeOf(part.definition).definition, ...inOrder(yield* joinSamples(whole)) });
    }
  }
  return all;
}

function inOrder({ times, values, histograms, ends }: Samples): Pick<SentSamples, 'times' | 'values'> {
  const samples = new Map<Millis, SentValue>(Array.from(ends ?? [], (time) => [time, null]));
  times.forEach((time, at) => samples.set(time, histograms?.[at] ?? values[at] ?? Number.NaN));
  const sorted = [...samples].sort(([a], [b]) => a - b);
  return { times: sorted.map(([time]) => time), values: sorted.map(([, value]) => value) };
}
