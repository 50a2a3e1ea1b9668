// Reads a selector that matches native histograms. Their parts are stored as series of their own (core/data/histograms/parts.ts), so it
// waits until it has all series of a host.
//
// If a host has too many samples for that, the first read only counts them. Then the host is read again in passes. Each pass takes the
// series whose labels have a hash in its range, so all parts of a histogram are in one pass.
import { invalidArgument } from '../../../core/base/errors.ts';
import { hash32 } from '../../../core/base/hash.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';
import { each, type Work } from '../../../core/base/work.ts';
import { joinSamples, wholeSeriesOf } from '../../../core/data/histograms/join-series.ts';
import { partOf, withoutPart } from '../../../core/data/histograms/parts.ts';
import { labelsOf, type Selector } from '../../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import { labelKey, type Labels, labelsText, labelUnits } from '../../../core/data/promql/samples.ts';
import { runPaced } from '../../../streams/run-work.ts';
import type { HostSamples, HostSeries, SampleSet, SeriesSet } from '../reader/reader.ts';
import type { HostSeriesRequest } from './host-series.ts';
import type { Results } from './read-shards.ts';
import { rangeOf, samplesFor } from './thinning.ts';

const NONE = new Float64Array(0);

/** The samples of a host, by the hash of the series in PromQL that they belong to. */
type Sizes = Map<number, number>;

const hashOf = (labels: Labels): number => hash32(labelKey(withoutPart(labels)));
/** The series of a list have no samples. */
const samplesOf = (series: HostSeries): number => (series as Partial<HostSamples>).times?.length ?? 0;

/** @throws VedetteError INVALID_ARGUMENT at a limit. */
export async function addWholeSeries(
  request: HostSeriesRequest,
  results: Results,
): Promise<{ readonly missingThroughMs: Millis | null; readonly isEstimate: boolean }> {
  const { shards, selection, reader, pace, signal } = request;
  const missing: Millis[] = [];
  let isEstimate = false;

  async function read(selector: Selector, heldMax: number): Promise<ReadonlyMap<HostId, Sizes>> {
    const found: SeriesSet<HostSeries> & Partial<Pick<SampleSet, 'isEstimate'>> = results.listsOnly
      ? await reader.series(shards, { selector, signal, ...rangeOf(selection) }, pace)
      : await reader.samples(shards, { selector, signal, ...samplesFor(selection) }, pace);
    const hosts = new HostCollector(results, heldMax);
    for await (const batch of found.batches) await runPaced(hosts.add(batch), pace);
    await runPaced(hosts.endHost(), pace);
    const missingMs = found.missingThroughMs();
    if (missingMs !== null) missing.push(missingMs);
    isEstimate ||= found.isEstimate?.() === true;
    return hosts.tooLarge;
  }

  // A pass exceeds the limit only by the samples that have arrived since they were counted.
  for (const [host, sizes] of await read(request.selector, limits.promql.heldPartSamplesMax))
    for (const range of passesFor(sizes)) await read(narrowed(request.selector, host, range), Number.POSITIVE_INFINITY);
  return { missingThroughMs: missing.length === 0 ? null : Math.max(...missing), isEstimate };
}

/** Adds the series of one host after the other to the results. */
class HostCollector {
  /** The hosts that it has left out, because they have more than `heldMax` samples. */
  readonly tooLarge = new Map<HostId, Sizes>();
  readonly #results: Results;
  readonly #heldMax: number;
  #held: HostSeries[] = [];
  #heldSamples = 0;

  constructor(results: Results, heldMax: number) {
    this.#results = results;
    this.#heldMax = heldMax;
  }

  *add(batch: readonly HostSeries[]): Work<void> {
    for (const series of batch) {
      const { host } = series;
      const samples = samplesOf(series);
      if (samples > limits.promql.histogramSamplesMax && partOf(series) !== undefined)
        throw tooLong(series, `${limits.promql.histogramSamplesMax} samples`);
      if (host !== this.#held[0]?.host) yield* this.endHost();
      this.#results.hold(samples);
      this.#held.push(series);
      this.#heldSamples += samples;
      if (this.#heldSamples > this.#heldMax || this.tooLarge.has(host)) yield* this.#onlyCount(host);
    }
  }

  *endHost(): Work<void> {
    const host = this.#held[0]?.host;
    if (host === undefined) return;
    const results = this.#results;
    for (const whole of yield* wholeSeriesOf(this.#take() as HostSamples[])) {
      const { labels, numbers, parts } = whole;
      if (results.listsOnly) yield* results.add(host, labels, { times: NONE, values: NONE });
      else if (parts.length === 0) yield* results.add(host, labels, numbers as HostSamples);
      else yield* results.add(host, labels, yield* joinSamples(whole));
    }
  }

  *#onlyCount(host: HostId): Work<void> {
    const sizes: Sizes = this.tooLarge.get(host) ?? new Map();
    this.tooLarge.set(host, sizes);
    yield* each(this.#take(), labelUnits, (series) => {
      const hash = hashOf(series.labels);
      const size = (sizes.get(hash) ?? 0) + samplesOf(series);
      if (size > this.#heldMax) throw tooLong(series, `${this.#heldMax} samples of buckets`);
      sizes.set(hash, size);
    });
  }

  #take(): HostSeries[] {
    this.#heldSamples = 0;
    return this.#held.splice(0);
  }
}

function tooLong({ host, labels }: HostSeries, what: string) {
  const series = cutText(labelsText({ ...withoutPart(labels), ...instanceOf(host) }), 500);
  return invalidArgument(
    'query',
    `the native histogram ${series} has more than ${what} in this range: query a shorter time`,
  );
}

type HashRange = readonly [first: number, end: number];

/** The ranges leave no hash out, so a series that has appeared since the count is read, too. */
function passesFor(sizes: Sizes): HashRange[] {
  const firsts = [0];
  let samples = 0;
  for (const hash of Uint32Array.from(sizes.keys()).sort()) {
    const size = sizes.get(hash) ?? 0;
    samples += size;
    if (samples <= limits.promql.heldPartSamplesMax) continue;
    firsts.push(hash);
    samples = size;
  }
  return firsts.map((first, at) => [first, firsts[at + 1] ?? Number.POSITIVE_INFINITY]);
}

const narrowed = (selector: Selector, host: HostId, [first, end]: HashRange): Selector => ({
  ...selector,
  key: `${selector.key} ${first} ${end}`,
  units: selector.units + 200,
  hosts: (one) => one === host,
  hasSeries(definition, inPromql) {
    const hash = hashOf(labelsOf(definition));
    return hash >= first && hash < end && selector.hasSeries(definition, inPromql);
  },
});
