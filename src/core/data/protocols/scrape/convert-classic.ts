// `convert_classic_histograms_to_nhcb`: collects the lines of classic histograms, and makes native ones with custom buckets of them.
// The lines of a histogram need not be adjacent, because some exporters sort a family by the names of its series.
import { cached } from '../../../base/cached.ts';
import { limits } from '../../../base/limits.ts';
import { each, type Work } from '../../../base/work.ts';
import { CUSTOM_SCHEMA, type NativeHistogram, NO_BUCKETS } from '../../histograms/native-histogram.ts';
import { readNumber, readSample, readSeries, readTypes, splitLines, writeSeries } from './exposition.ts';
import type { HistogramSample } from './histogram-rules.ts';

interface Draft extends Omit<HistogramSample, 'histogram'> {
  /** The cumulative counts by their bounds. */
  readonly buckets: Map<number, number>;
  count: number | null;
  sum: number;
}

const { samplesMax, lineSizeMax } = limits.scrape;
const { histogramPartsMax } = limits.protocols;
/** Units of work (core/base/work.ts). */
const LINE_UNITS = 2_000;

export class ClassicConverter {
  readonly #keepsLines: boolean;
  readonly #drafts = new Map<string, Draft>();
  readonly #native = new Set<string>();
  /** The histogram whose type was declared last, or '' after another type. */
  #name = '';

  constructor(keepsLines: boolean) {
    this.#keepsLines = keepsLines;
  }

  /** The page has this series as a native histogram, so its classic lines give no second one. */
  except(series: string): void {
    if (this.#native.size < samplesMax) this.#native.add(series);
  }

  /** Returns the lines that stay on the page. @param lines each ends with a line feed. */
  *filter(lines: string): Work<string> {
    let kept = '';
    yield* each(splitLines(lines), LINE_UNITS, (line) => {
      const isTaken = line.length <= lineSizeMax && this.#take(line.trim());
      if (!isTaken || this.#keepsLines) kept += `${line}\n`;
    });
    return kept;
  }

  /** Call it after the last line. */
  *histograms(): Generator<HistogramSample, void> {
    for (const draft of this.#drafts.values()) {
      const { name, series, time } = draft;
      if (!this.#native.has(series)) yield { name, series, time, histogram: histogramOf(draft) };
    }
  }

  #take(line: string): boolean {
    if (/^#\s+TYPE\s/.test(line)) {
      const [name = '', type] = readTypes(line)[0] ?? [];
      this.#name = type === 'histogram' ? name : '';
    }
    const name = this.#name;
    const sample = name === '' || this.#drafts.size > samplesMax ? '' : readSample(line);
    if (typeof sample === 'string') return false;
    const labels = readSeries(sample.series);
    if (typeof labels === 'string') return false;
    const metric = labels.get('__name__');
    const bound = metric === `${name}_bucket` ? (readNumber(labels.get('le') ?? '') ?? Number.NaN) : Number.NaN;
    if (Number.isNaN(bound) && metric !== `${name}_count` && metric !== `${name}_sum`) return false;
    labels.delete('__name__');
    labels.delete('le');
    const series = writeSeries(
      name,
      Array.from(labels, ([label, value]) => ({ name: label, value })),
    );
    const { time, value } = sample;
    const draft = cached(this.#drafts, `${series} ${time}`, () => ({
      name,
      series,
      time,
      buckets: new Map(),
      count: null,
      sum: 0,
    }));
    if (metric === `${name}_count`) draft.count = value;
    else if (metric === `${name}_sum`) draft.sum = value;
    else if (!draft.buckets.has(bound)) draft.buckets.set(bound, value);
    return true;
  }
}

function histogramOf({ buckets, count: given, sum }: Draft): NativeHistogram | string {
  if (buckets.size > histogramPartsMax) return `has more than ${histogramPartsMax} buckets`;
  const bounds = [...buckets.keys()].filter((bound) => bound < Infinity).sort((a, b) => a - b);
  const totals = bounds.map((bound) => buckets.get(bound) ?? 0);
  const count = buckets.get(Infinity) ?? given ?? totals.at(-1) ?? 0;
  if (count !== (given ?? count)) return `has the count ${given}, but ${count} up to +Inf`;
  const counts = [...totals, count].map((total, at) => total - (totals[at - 1] ?? 0));
  if (!counts.every((one) => one >= 0)) return 'has a bucket with a lower count than the bucket before it';
  return {
    schema: CUSTOM_SCHEMA,
    count,
    sum,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes: [...counts.keys()], counts },
    negative: NO_BUCKETS,
    bounds,
    resetHint: 'unknown',
  };
}
