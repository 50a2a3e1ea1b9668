// One scrape of a service: turns the pieces of its page into requests of remote write, as Prometheus would store the page.
//
// Invariants
//   1. A line that is wrong, repeated or beyond a limit costs only itself, and `problems` says so. With `rules`, a wrong line fails the
//      scrape, as in Prometheus.
//   2. A scrape that fails has no samples of the page, even if a part of it was read.
//   3. A series that the last scrape had and this one lacks gets one stale marker, unless the page gave it a timestamp.
//   4. `up` is the first sample, so it is the last that a limit of the brokers refuses.
//   5. A scrape has the same result with a shape (page-shape.ts) as without. If its page does not fit, the shape becomes series again.
//   6. Native histograms (native-samples.ts) that the job has not asked for never fail the scrape.
import { SCRAPE_ERROR } from '../../model/host-jobs.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { STALE } from '../../series/sample-record.ts';
import { sizeText } from '../../../base/text/units.ts';
import { each, type Work } from '../../../base/work.ts';
import { ClassicConverter } from './convert-classic.ts';
import { ScrapeEncoder } from './encode-scrape.ts';
import { countLines, splitLines } from './exposition.ts';
import { type HistogramRules, type HistogramSample, ONLY_CLASSIC } from './histogram-rules.ts';
import type { KnownSeries, Series } from './known-series.ts';
import { NativeSamples } from './native-samples.ts';
import { PageSamples, SAMPLE_UNITS, Tally, type Written } from './page-samples.ts';
import { PageShape } from './page-shape.ts';
import { readProtobufPage } from './protobuf-page.ts';
import type { ScrapeOptions, Send } from './scrape-options.ts';

const { linesMax } = limits.scrape;
/** A shape pays for itself after this many scrapes. If one ends sooner, the next waits twice as long, up to a limit. */
const USES_TO_PAY = 32;
const CALM_MAX = 256;

/** Units of work (core/base/work.ts) in an agent, which runs without optimized code. */
const LINE_UNITS = 500;
const HISTOGRAM_UNITS = 10_000;

export const bodySizeProblem = (sizeLimit: number): string =>
  `body_size_limit exceeded: the page has more than ${sizeText(sizeLimit)}`;

/** Only printable ASCII is kept, because an error may quote any bytes of a page. */
const errorSeries = (text: string): string =>
  `${SCRAPE_ERROR}{error=${JSON.stringify(text.slice(0, limits.jobs.valueLengthMax).replaceAll(/[^ -~]/g, '?'))}}`;

/** Replaces a shape with its series, by repeating the scrape that has made it. */
function* restoreSeries(known: KnownSeries): Work<void> {
  if (known.shaped === null) return;
  const { shape, options } = known.shaped;
  known.shaped = null;
  known.calmNeeded = shape.uses >= USES_TO_PAY ? 0 : Math.min(CALM_MAX, 2 * known.calmNeeded + 4);
  const bounds = { ...options.limits, shapeSizeMax: -1 };
  const scrape = new Scrape({ ...options, histograms: ONLY_CLASSIC, isReplay: true, limits: bounds });
  yield* scrape.read([...shape.lines()].join('\n'));
  yield* scrape.finish(0, () => {});
}

/** Writes a stale marker for each series of a target that is gone. */
export function* endSeries(known: KnownSeries, at: Millis, send: Send): Work<void> {
  yield* restoreSeries(known);
  yield* markAll(known, at, new ScrapeEncoder(send));
  if (known.histograms !== null) yield* markAll(known.histograms, at, new ScrapeEncoder(send, []));
}

function* markAll(known: KnownSeries, at: Millis, encoder: ScrapeEncoder): Work<void> {
  yield* each(known.all(), SAMPLE_UNITS, (series) => series.isMarked && encoder.add(series, at, STALE));
  encoder.flush();
}

export class Scrape {
  readonly #options: ScrapeOptions;
  readonly #samples: PageSamples;
  #size = 0;
  #lines = 0;
  /** The beginning of a line that continues in the next piece. */
  #rest = '';
  #failure = '';
  #zeros: readonly string[] = [];
  /** The lines so far, while they may have to be read again or become a shape. */
  #page: string | null;
  /** True while they fit the shape of the last page. */
  #fits: boolean;
  /** `body_size_limit`, if the lines are what the target has sent. */
  #sizeLimit: number;
  #isProtobuf = false;
  readonly #histogramRules: HistogramRules;
  readonly #converter: ClassicConverter | null;
  readonly #unconverted = new Tally();
  #natives: NativeSamples | null = null;

  constructor(options: ScrapeOptions) {
    const { known, rules, isBare, canEnd, at, histograms = ONLY_CLASSIC } = options;
    this.#sizeLimit = options.isReplay === true ? Infinity : (rules?.sizeLimit ?? Infinity);
    this.#histogramRules = histograms;
    this.#converter = histograms.converts ? new ClassicConverter(histograms.keepsClassic) : null;
    const { shape, options: last } = known.shaped ?? {};
    this.#options = options;
    this.#samples = new PageSamples(options);
    this.#page = shape !== undefined || known.calm >= known.calmNeeded ? '' : null;
    this.#fits =
      shape?.begin(at) === true && last?.rules === rules && last?.isBare === isBare && last?.canEnd === canEnd;
    if (shape === undefined) known.follow(rules);
  }

  /** The lines with a sample, and the native histograms. */
  get samples(): number {
    return this.#total(({ count }) => count);
  }

  /** The families of histograms on a good page of text, if the job takes their native form from a second request. Otherwise 0. */
  get histogramsInText(): number {
    if (this.#histogramRules.native !== 'extra' || this.#isProtobuf || !this.isUp || this.isCut) return 0;
    return this.#options.known.shaped?.histogramFamilies ?? this.#samples.histogramFamilies;
  }

  /** Those that relabelling drops do not count. */
  get hasNativeHistograms(): boolean {
    const natives = this.#natives?.samples;
    return natives !== undefined && natives.kept + natives.wrong > 0;
  }

  /** Adds up a figure of the lines and of the native histograms, unless those are left out. */
  #total(figureOf: (samples: PageSamples) => number): number {
    return figureOf(this.#samples) + (this.#natives?.failure === '' ? figureOf(this.#natives.samples) : 0);
  }

  /** Complete after `finish`. A page on which no line can be read is not a page of metrics. */
  get isUp(): boolean {
    const mayBeWrong = this.#options.rules === undefined && this.#samples.count > 0;
    return this.#failure === '' && (this.#samples.wrong === 0 || mayBeWrong);
  }

  /** True if samples of the page are missing, or have lost their time. */
  get hasLosses(): boolean {
    return this.#hasOwnLosses || this.#unconverted.count > 0 || this.#natives?.hasLosses === true;
  }

  get #hasOwnLosses(): boolean {
    return !this.isUp || this.isCut || this.#samples.hasLosses;
  }

  /** True if the page is larger than the limit. Its remaining pieces are not needed. */
  get isCut(): boolean {
    if (this.#lines > linesMax) return true;
    return this.#size > Math.min(this.#options.limits.pageSizeMax, this.#sizeLimit);
  }

  *read(piece: string): Work<void> {
    const { pageSizeMax, lineSizeMax } = this.#options.limits;
    let text = piece.slice(0, Math.max(0, pageSizeMax - this.#size));
    this.#size += piece.length;
    // A line that is too long needs no more of its text to be refused.
    if (this.#rest.length > lineSizeMax) text = text.includes('\n') ? text.slice(text.indexOf('\n')) : '';
    const end = text.lastIndexOf('\n') + 1;
    const lines = end === 0 ? '' : this.#rest + text.slice(0, end);
    this.#rest = end === 0 ? this.#rest + text : text.slice(end);
    this.#lines += countLines(lines);
    // The timeout does not count the time in which the agent reads, and empty lines reach the limit of the size only after minutes.
    if (this.#lines > linesMax) return this.fail(`it has more than ${linesMax} lines`);
    yield* this.#readLines(lines);
  }

  /**
   * Takes the native histograms of a page in protobuf. Yields units of work, and the other samples as lines for `read`.
   * @param isOnlyNative true if `read` has got the same page as text. @throws MalformedMessage
   */
  *readProtobuf(page: Uint8Array, isOnlyNative: boolean): Generator<number | string, void> {
    const { native, keepsClassic } = this.#histogramRules;
    if (!isOnlyNative) {
      this.#isProtobuf = true;
      this.#sizeLimit = Infinity;
    }
    for (const item of readProtobufPage(page, { native, keepsClassic, isOnlyNative })) {
      if (typeof item !== 'object') yield item;
      else {
        this.#converter?.except(item.series);
        this.#nativeSamples().add(item, this.#histogramRules);
        yield HISTOGRAM_UNITS + item.series.length;
      }
    }
  }

  /** The other samples of the page are stored. */
  failNativeHistograms(reason: string): void {
    this.#nativeSamples().failure = reason;
  }

  #nativeSamples(): NativeSamples {
    return (this.#natives ??= new NativeSamples(this.#options));
  }

  /** As in Prometheus, a classic histogram whose counts do not fit together costs only itself. */
  #addConverted(sample: HistogramSample): void {
    if (typeof sample.histogram === 'string') this.#unconverted.add(sample.series, `it ${sample.histogram}`);
    else this.#nativeSamples().add(sample, this.#histogramRules);
  }

  /** @param all each ends with a line feed. */
  *#readLines(all: string): Work<void> {
    const { known, limits: bounds } = this.#options;
    const lines = this.#converter === null ? all : yield* this.#converter.filter(all);
    const shape = known.shaped?.shape;
    if (this.#size > bounds.shapeSizeMax || this.isCut) this.#fits = false;
    this.#fits &&= shape !== undefined && (yield* shape.take(lines, bounds.lineSizeMax));
    if (!this.#fits) {
      yield* this.#leaveShape();
      yield* each(splitLines(lines), LINE_UNITS, (line) => this.#samples.readLine(line));
    }
    if (this.#size > bounds.shapeSizeMax) this.#page = null;
    if (this.#page !== null) this.#page += lines;
  }

  *#leaveShape(): Work<void> {
    const { known, rules } = this.#options;
    if (known.shaped === null) return;
    yield* restoreSeries(known);
    known.follow(rules);
    yield* each(splitLines(this.#page ?? ''), LINE_UNITS, (line) => this.#samples.readLine(line));
  }

  /** @param zeros further series that are 0, like `up`. */
  fail(reason: string, zeros: readonly string[] = []): void {
    this.#zeros = zeros;
    this.#failure = reason;
  }

  /** Call it once, after the last piece or after `fail`. */
  *finish(durationMs: Millis, send: Send): Work<void> {
    const { known, rules, namesError = false, isBare = false, isReplay = false } = this.#options;
    if (this.#size > this.#sizeLimit) this.#failure ||= bodySizeProblem(this.#sizeLimit);
    const isWhole = this.#failure === '';
    if (isWhole && !this.isCut) yield* this.#readLines(`${this.#rest}\n`);
    if (!isWhole || known.shaped?.shape.isComplete === false) yield* this.#leaveShape();
    if (isWhole && this.#converter !== null)
      yield* each(this.#converter.histograms(), HISTOGRAM_UNITS, (sample) => this.#addConverted(sample));
    const { shaped } = known;
    this.#samples.count += shaped?.samples ?? 0;
    this.#samples.dropped += shaped?.dropped ?? 0;
    this.#checkLimits();
    const { isUp } = this;
    const own = {
      up: Number(isUp),
      scrape_duration_seconds: durationMs / 1000,
      scrape_samples_scraped: isWhole ? this.samples : 0,
      ...(rules && {
        scrape_samples_post_metric_relabeling: isWhole ? this.#total(({ kept }) => kept) : 0,
        scrape_series_added: isUp ? this.#total(({ added }) => added) : 0,
      }),
      ...(!isUp && namesError && { [errorSeries(this.problems[0] ?? '')]: 1 }),
      ...Object.fromEntries(this.#zeros.map((series) => [series, 0])),
    };
    if (shaped !== null) yield* shaped.shape.send(Object.values(own), send);
    else yield* this.#keepShape(yield* this.#samples.write(isBare ? {} : own, isUp, new ScrapeEncoder(send)));
    if (known.histograms === null || isReplay) return;
    yield* this.#nativeSamples().write(isUp, send);
  }

  #checkLimits(): void {
    const sampleLimit = this.#options.rules?.sampleLimit ?? Infinity;
    const problemWith = (kept: number, advice = '') =>
      kept > sampleLimit ? `sample_limit exceeded: ${kept} is more than ${sampleLimit}${advice}` : '';
    const natives = this.#natives;
    if (natives?.failure === '') {
      const all = this.#total(({ kept }) => kept);
      if (this.#histogramRules.native === 'extra')
        natives.failure = problemWith(all, '; raise it, or set scrape_native_histograms');
      else this.#failure ||= natives.samples.wrong > 0 ? natives.problems.join('; ') : problemWith(all);
    }
    this.#failure ||= problemWith(this.#samples.kept);
  }

  *#keepShape({ own, order }: Written): Work<void> {
    const options = this.#options;
    const { known } = options;
    known.calm = this.#samples.added > 0 ? 0 : known.calm + 1;
    if (this.#page === null || this.#hasOwnLosses || known.calm < known.calmNeeded) return;
    const shape = new PageShape();
    const series = [...own, ...order.map((index) => this.#samples.series[index] as Series)];
    if (yield* shape.learn(splitLines(this.#page), series, own.size, known)) {
      known.clear();
      known.shaped = {
        shape,
        options,
        samples: this.#samples.count,
        dropped: this.#samples.dropped,
        histogramFamilies: this.#samples.histogramFamilies,
      };
    } else {
      known.calm = 0;
      known.calmNeeded = CALM_MAX;
    }
  }

  /** Complete after `finish`. */
  get problems(): string[] {
    if (this.#failure !== '') return [this.#failure];
    return [
      ...this.#samples.losses('line'),
      ...(this.isCut ? [`it is larger than ${sizeText(this.#options.limits.pageSizeMax)}; the rest is left out`] : []),
      ...this.#unconverted.problem('classic histogram', 'cannot be converted'),
      ...(this.#natives?.problems ?? []),
      ...(this.samples + this.#samples.wrong === 0 ? ['it has no samples'] : []),
    ];
  }
}
