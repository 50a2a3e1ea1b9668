// One scrape of a service: turns the pieces of its page into requests of remote write, as Prometheus would store the page.
//
// Invariants
//   1. A line that is wrong, repeated or beyond a limit costs only itself, and `problems` says so. With `rules`, a wrong line fails the
//      scrape, as in Prometheus.
//   2. A scrape that fails has no samples of the page, even if a part of it was read.
//   3. A series that the last scrape had and this one lacks gets one stale marker, unless the page gave it a timestamp.
//   4. `up` is the first sample, so it is the last that a limit of the brokers refuses.
//   5. A scrape has the same result with a shape (page-shape.ts) as without. If its page does not fit, the shape becomes series again.
//   6. Native histograms have their own known series and requests, in a second `Scrape`. So the rest of the page keeps its shape, and the
//      brokers' shortcut for it. Those that the job has not asked for never fail the scrape.
import { SCRAPE_ERROR } from '../../model/host-jobs.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import { prometheus } from '../../proto/proto.ts';
import { STALE } from '../../series/sample-record.ts';
import { sizeText } from '../../../base/text/units.ts';
import { each, type Work } from '../../../base/work.ts';
import { messageOfHistogram } from '../histogram-message.ts';
import { ClassicConverter } from './convert-classic.ts';
import { compactOrder, ScrapeEncoder } from './encode-scrape.ts';
import { countLines, readNumber, readSample, readTypes, type SampleLine, splitLines } from './exposition.ts';
import { type HistogramRules, type HistogramSample, ONLY_CLASSIC, withinLimits } from './histogram-rules.ts';
import type { KnownSeries, LabelRules, Series } from './known-series.ts';
import { PageShape } from './page-shape.ts';
import { readProtobufPage } from './protobuf-page.ts';

const { futureMaxMs, pastMaxMs } = limits.frames;
const { linesMax } = limits.scrape;
const SHOWN = 100;
/** A shape pays for itself after this many scrapes. If one ends sooner, the next waits twice as long, up to a limit. */
const USES_TO_PAY = 32;
const CALM_MAX = 256;

/** Units of work (core/base/work.ts) in an agent, which runs without optimized code. */
const LINE_UNITS = 500;
const SAMPLE_UNITS = 1_000;
const HISTOGRAM_UNITS = 10_000;

/** Takes a request that is not compressed. It has only native histograms, or none. */
export type Send = (request: Uint8Array, hasHistograms?: boolean) => void;

/** The lines with one kind of problem. */
class Tally {
  count = 0;
  #example = '';

  add(line: string, reason = ''): void {
    if (this.count++ === 0) this.#example = `${JSON.stringify(line.slice(0, SHOWN))}${reason && `: ${reason}`}`;
  }

  problem(noun: string, what: string): string[] {
    return this.count === 0 ? [] : [`${this.count} ${noun}${this.count === 1 ? '' : 's'} ${what}: ${this.#example}`];
  }
}

/** The settings of a job of prometheus.yml for its pages. */
export interface PageRules extends LabelRules {
  readonly honorsTimestamps: boolean;
  /** True if series with timestamps get stale markers, too. */
  readonly marksTimestamps: boolean;
  /** A scrape fails with more samples after relabelling, or with more characters. */
  readonly sampleLimit: number;
  readonly sizeLimit: number;
  readonly histograms: HistogramRules;
  /** True if a page without a known `Content-Type` is protobuf. */
  readonly fallsBackToProtobuf: boolean;
}

export interface ScrapeOptions {
  /** The series of the service's earlier scrapes. Only one scrape may use them at a time. */
  readonly known: KnownSeries;
  /** Counts the scrapes of the service, from 1. */
  readonly number: number;
  /** True to add the series `scrape_error` to a scrape that fails. */
  readonly namesError?: boolean;
  /** True to leave out `up` and `scrape_*`. */
  readonly isBare?: boolean;
  /** True if the target can end while the agent runs, although it has no `rules`. */
  readonly canEnd?: boolean;
  readonly rules?: PageRules | undefined;
  /** Those that apply to this scrape, which may differ from those of `rules`. The default stores no native histogram. */
  readonly histograms?: HistogramRules;
  /** True if it only repeats the lines of a shape. */
  readonly isReplay?: boolean;
  /** The time of the samples without a timestamp. */
  readonly at: Millis;
  readonly limits: { readonly [Name in 'samplesMax' | 'pageSizeMax' | 'lineSizeMax' | 'shapeSizeMax']: number };
}

/** A shape, and the scrape that has made it. */
export interface Shaped {
  readonly shape: PageShape;
  readonly options: ScrapeOptions;
  readonly samples: number;
  readonly dropped: number;
  readonly histogramFamilies: number;
}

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
  if (known.histograms !== null) yield* markAll(known.histograms, at, histogramEncoder(send, []));
}

function* markAll(known: KnownSeries, at: Millis, encoder: ScrapeEncoder): Work<void> {
  yield* each(known.all(), SAMPLE_UNITS, (series) => series.isMarked && encoder.add(series, at, STALE));
  encoder.flush();
}

const histogramEncoder = (send: Send, messages: readonly Uint8Array[]): ScrapeEncoder =>
  new ScrapeEncoder((request) => send(request, true), messages);

/** The series that are not on the page, and the positions of the page's samples, in the order of the requests. */
interface Written {
  readonly own: ReadonlySet<Series>;
  readonly order: readonly number[];
}

export class Scrape {
  readonly #options: ScrapeOptions;
  readonly #types = new Map<string, PromqlType>();
  readonly #series: Series[] = [];
  /** Null for a sample without a timestamp. */
  readonly #times: (Millis | null)[] = [];
  readonly #values: number[] = [];
  readonly #wrong = new Tally();
  readonly #repeated = new Tally();
  readonly #wrongTime = new Tally();
  /** The lines with a sample, including those that are left out. */
  #samples = 0;
  #surplus = 0;
  #dropped = 0;
  #added = 0;
  /** The last series since the last comment with a type. The next one usually has its name, and so its type. */
  #previous: Series | null = null;
  #size = 0;
  #lines = 0;
  #typesSize = 0;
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
  #histogramFamilies = 0;
  readonly #histogramRules: HistogramRules;
  readonly #converter: ClassicConverter | null;
  readonly #unconverted = new Tally();
  #natives: Scrape | null = null;
  /** The values of `#natives` are positions in this list, because `#values` is fastest with only numbers. */
  readonly #messages: Uint8Array[] = [];

  constructor(options: ScrapeOptions) {
    const { known, rules, isBare, canEnd, at, histograms = ONLY_CLASSIC } = options;
    this.#sizeLimit = options.isReplay === true ? Infinity : (rules?.sizeLimit ?? Infinity);
    this.#histogramRules = histograms;
    this.#converter = histograms.converts ? new ClassicConverter(histograms.keepsClassic) : null;
    const { shape, options: last } = known.shaped ?? {};
    this.#options = options;
    this.#page = shape !== undefined || known.calm >= known.calmNeeded ? '' : null;
    this.#fits =
      shape?.begin(at) === true && last?.rules === rules && last?.isBare === isBare && last?.canEnd === canEnd;
    if (shape === undefined) known.follow(rules);
  }

  /** The lines with a sample, and the native histograms. */
  get samples(): number {
    const natives = this.#goodNatives;
    return this.#samples + (natives === null ? 0 : natives.#samples);
  }

  /** The families of histograms on a good page of text, if the job takes their native form from a second request. Otherwise 0. */
  get histogramsInText(): number {
    if (this.#histogramRules.native !== 'extra' || this.#isProtobuf || !this.isUp || this.isCut) return 0;
    return this.#options.known.shaped?.histogramFamilies ?? this.#histogramFamilies;
  }

  /** Those that relabelling drops do not count. */
  get hasNativeHistograms(): boolean {
    const natives = this.#natives;
    return natives !== null && natives.#samples + natives.#wrong.count > natives.#dropped;
  }

  get #goodNatives(): Scrape | null {
    return this.#natives !== null && this.#natives.#failure === '' ? this.#natives : null;
  }

  get #kept(): number {
    return this.#samples - this.#dropped;
  }

  /** Complete after `finish`. A page on which no line can be read is not a page of metrics. */
  get isUp(): boolean {
    const mayBeWrong = this.#options.rules === undefined && this.#samples > 0;
    return this.#failure === '' && (this.#wrong.count === 0 || mayBeWrong);
  }

  /** True if samples of the page are missing, or have lost their time. */
  get hasLosses(): boolean {
    const natives = this.#natives;
    return this.#hasOwnLosses || this.#unconverted.count > 0 || (natives !== null && natives.#hasOwnLosses);
  }

  get #hasOwnLosses(): boolean {
    const lines = this.#wrong.count + this.#repeated.count + this.#wrongTime.count + this.#surplus;
    return !this.isUp || this.isCut || lines > 0;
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
        this.#addHistogram(item);
        yield HISTOGRAM_UNITS + item.series.length;
      }
    }
  }

  /** The other samples of the page are stored. */
  failNativeHistograms(reason: string): void {
    this.#nativeScrape().fail(reason);
  }

  #nativeScrape(): Scrape {
    const options = this.#options;
    return (this.#natives ??= new Scrape({
      ...options,
      known: options.known.withHistograms(),
      histograms: ONLY_CLASSIC,
    }));
  }

  #addHistogram({ name, series, time, histogram: given }: HistogramSample): void {
    const natives = this.#nativeScrape();
    const histogram = typeof given === 'string' ? given : withinLimits(given, this.#histogramRules);
    const isWrong = typeof histogram === 'string';
    natives.#types.clear();
    natives.#types.set(name, !isWrong && histogram.resetHint === 'gauge' ? 'gauge' : 'histogram');
    const added = natives.#values.length;
    natives.#takeSample({ series, time, value: added }, series, isWrong ? `it ${histogram}` : '');
    if (isWrong || natives.#values.length === added) return;
    this.#messages.push(prometheus.NativeHistogram.encode(messageOfHistogram(histogram)).finish());
  }

  /** As in Prometheus, a classic histogram whose counts do not fit together costs only itself. */
  #addConverted(sample: HistogramSample): void {
    if (typeof sample.histogram === 'string') this.#unconverted.add(sample.series, `it ${sample.histogram}`);
    else this.#addHistogram(sample);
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
      yield* each(splitLines(lines), LINE_UNITS, (line) => this.#readLine(line));
    }
    if (this.#size > bounds.shapeSizeMax) this.#page = null;
    if (this.#page !== null) this.#page += lines;
  }

  *#leaveShape(): Work<void> {
    const { known, rules } = this.#options;
    if (known.shaped === null) return;
    yield* restoreSeries(known);
    known.follow(rules);
    yield* each(splitLines(this.#page ?? ''), LINE_UNITS, (line) => this.#readLine(line));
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
    this.#samples += shaped?.samples ?? 0;
    this.#dropped += shaped?.dropped ?? 0;
    this.#checkLimits();
    const { isUp } = this;
    const natives = this.#goodNatives;
    const own = {
      up: Number(isUp),
      scrape_duration_seconds: durationMs / 1000,
      scrape_samples_scraped: isWhole ? this.samples : 0,
      ...(rules && {
        scrape_samples_post_metric_relabeling: isWhole ? this.#kept + (natives === null ? 0 : natives.#kept) : 0,
        scrape_series_added: isUp ? this.#added + (natives === null ? 0 : natives.#added) : 0,
      }),
      ...(!isUp && namesError && { [errorSeries(this.problems[0] ?? '')]: 1 }),
      ...Object.fromEntries(this.#zeros.map((series) => [series, 0])),
    };
    if (shaped !== null) yield* shaped.shape.send(Object.values(own), send);
    else yield* this.#keepShape(yield* this.#write(isBare ? {} : own, isUp, new ScrapeEncoder(send)));
    if (known.histograms === null || isReplay) return;
    yield* this.#nativeScrape().#write({}, isUp && natives !== null, histogramEncoder(send, this.#messages));
  }

  #checkLimits(): void {
    const sampleLimit = this.#options.rules?.sampleLimit ?? Infinity;
    const check = (scrape: Scrape, kept: number, advice = '') => {
      if (kept > sampleLimit) scrape.#failure ||= `sample_limit exceeded: ${kept} is more than ${sampleLimit}${advice}`;
    };
    const natives = this.#goodNatives;
    if (natives !== null) {
      const kept = this.#kept + natives.#kept;
      if (this.#histogramRules.native === 'extra') check(natives, kept, '; raise it, or set scrape_native_histograms');
      else if (natives.#wrong.count > 0) this.#failure ||= natives.#losses('native histogram').join('; ');
      else check(this, kept);
    }
    check(this, this.#kept);
  }

  /** Writes the samples and the stale markers. @param own the values of the series that are not on the page. */
  *#write(own: Readonly<Record<string, number>>, isUp: boolean, encoder: ScrapeEncoder): Work<Written> {
    const { known, number, at, rules } = this.#options;
    const marksTimestamps = rules?.marksTimestamps === true;
    const written = new Set<Series>();
    for (const [name, value] of Object.entries(own)) {
      const series = known.own(name);
      if (typeof series === 'string') continue;
      // The page may have a series of this name. It is kept, unless it is `up`.
      if (isUp && series.scrape === number && name !== 'up') continue;
      // If the page has it again, it counts as added.
      if (series.scrape !== number) series.scrape = 0;
      series.type = 'gauge';
      // A target of --scrape cannot end.
      series.isMarked = rules !== undefined || this.#options.canEnd === true;
      written.add(series);
      encoder.add(series, at, value);
    }
    const order = isUp ? yield* compactOrder(this.#series) : [];
    yield* each(order, SAMPLE_UNITS, (index) => {
      const series = this.#series[index] as Series;
      const time = this.#times[index] ?? null;
      // A page repeats a sample with a timestamp until there is a newer one.
      if (written.has(series) || (time !== null && time === series.recordedAt)) return;
      series.isMarked = time === null || marksTimestamps;
      series.recordedAt = time;
      encoder.add(series, time ?? at, this.#values[index] ?? Number.NaN);
    });
    const isGone = (series: Series) => !(isUp && series.scrape === number) && !written.has(series);
    yield* each(
      known.all(),
      (series) => (isGone(series) ? SAMPLE_UNITS : SAMPLE_UNITS / 50),
      (series) => {
        if (!isGone(series)) return;
        if (series.isMarked) encoder.add(series, at, STALE);
        known.forget(series);
      },
    );
    known.keepDroppedOf(number);
    encoder.flush();
    return { own: written, order };
  }

  *#keepShape({ own, order }: Written): Work<void> {
    const options = this.#options;
    const { known } = options;
    known.calm = this.#added > 0 ? 0 : known.calm + 1;
    if (this.#page === null || this.#hasOwnLosses || known.calm < known.calmNeeded) return;
    const shape = new PageShape();
    const series = [...own, ...order.map((index) => this.#series[index] as Series)];
    if (yield* shape.learn(splitLines(this.#page), series, own.size, known)) {
      known.clear();
      known.shaped = {
        shape,
        options,
        samples: this.#samples,
        dropped: this.#dropped,
        histogramFamilies: this.#histogramFamilies,
      };
    } else {
      known.calm = 0;
      known.calmNeeded = CALM_MAX;
    }
  }

  /** Complete after `finish`. */
  get problems(): string[] {
    if (this.#failure !== '') return [this.#failure];
    const natives = this.#natives;
    const failure = natives === null ? '' : natives.#failure;
    return [
      ...this.#losses('line'),
      ...this.#unconverted.problem('classic histogram', 'cannot be converted'),
      ...(failure === '' ? [] : [`its native histograms are left out: ${failure}`]),
      ...(natives === null || failure !== '' ? [] : natives.#losses('native histogram')),
      ...(this.samples + this.#wrong.count === 0 ? ['it has no samples'] : []),
    ];
  }

  #losses(noun: string): string[] {
    const { samplesMax, pageSizeMax } = this.#options.limits;
    return [
      ...this.#wrong.problem(noun, 'cannot be read'),
      ...this.#repeated.problem(noun, 'left out, because an earlier one has the same series'),
      ...this.#wrongTime.problem(
        noun,
        `stored with the time of the scrape, because the timestamp is over ${pastMaxMs / 3_600_000} h old or ${futureMaxMs / 60_000} min ahead (correct the clock of its source, or ${this.#options.rules ? 'set honor_timestamps: false' : 'leave out the timestamp'})`,
      ),
      ...(this.#surplus > 0 ? [`it has ${this.#samples} samples; all after the first ${samplesMax} are left out`] : []),
      ...(this.isCut ? [`it is larger than ${sizeText(pageSizeMax)}; the rest is left out`] : []),
    ];
  }

  #readLine(whole: string): void {
    const bounds = this.#options.limits;
    // `trim` also removes a carriage return and a byte order mark.
    const line = whole.trim();
    if (whole.length > bounds.lineSizeMax)
      return this.#wrong.add(line, `it is longer than ${sizeText(bounds.lineSizeMax)}`);
    if (line === '') return;
    if (line[0] === '#') return this.#readComment(line);
    if (this.#readUsual(line)) return;
    const sample = readSample(line);
    if (typeof sample === 'string') this.#wrong.add(line, sample);
    else this.#takeSample(sample, line, '');
  }

  /** @param problem what is wrong with its value, or ''. It does not matter if relabelling drops the series. */
  #takeSample(sample: SampleLine, line: string, problem: string): void {
    const { known, number, rules, limits: bounds } = this.#options;
    if (this.#series.length === bounds.samplesMax) {
      this.#samples++;
      this.#surplus++;
      return;
    }
    const series = known.known(sample.series) ?? known.refusal ?? known.addFromPage(sample.series, number, this.#types);
    if (typeof series === 'string') return this.#wrong.add(line, series);
    if (series !== null && problem !== '') return this.#wrong.add(line, problem);
    this.#samples++;
    const time = rules?.honorsTimestamps === false ? null : sample.time;
    if (series === null) this.#dropped++;
    else this.#add(series, this.#timeOf(series, time, line), sample.value, line);
  }

  /** Most lines are a known series, a space and a value. Returns false for any other. */
  #readUsual(line: string): boolean {
    const space = line.lastIndexOf(' ');
    const series = space < 0 ? undefined : this.#options.known.known(line.slice(0, space));
    const value = series === undefined ? null : readNumber(line.slice(space + 1));
    if (series === undefined || value === null || this.#series.length === this.#options.limits.samplesMax) return false;
    this.#samples++;
    this.#add(series, null, value, line);
    return true;
  }

  #readComment(line: string): void {
    if (line.startsWith('# HELP')) return;
    this.#previous = null;
    if (line.endsWith('histogram')) this.#histogramFamilies++;
    // The series of a family follow its type, so the earlier types can go if there are too many.
    if (this.#types.size >= this.#options.limits.samplesMax || this.#typesSize > limits.scrape.typesSizeMax) {
      this.#types.clear();
      this.#typesSize = 0;
    }
    for (const [name, type] of readTypes(line)) {
      this.#types.set(name, type);
      this.#typesSize += name.length;
    }
  }

  /** Returns null for a timestamp that the brokers would refuse. */
  #timeOf(series: Series, time: Millis | null, line: string): Millis | null {
    const { at } = this.#options;
    if (time === null || time === series.recordedAt) return time;
    if (time >= Math.max(0, at - pastMaxMs) && time <= at + futureMaxMs) return time;
    this.#wrongTime.add(line);
    return null;
  }

  #add(series: Series, time: Millis | null, value: number, line: string): void {
    const { known, number, at, rules } = this.#options;
    // OpenMetrics allows several samples of a series, if their timestamps ascend.
    if (series.scrape === number && (time ?? at) <= series.readAt) {
      const isSame = (time ?? at) === series.readAt && Object.is(value, series.value);
      return isSame ? undefined : this.#repeated.add(line);
    }
    const previous = this.#previous;
    const type = previous?.name === series.name ? previous.type : (this.#types.get(series.name) ?? 'unknown');
    if (series.scrape === 0) this.#added++;
    // Its `le` or `quantile` was spelled for its earlier type. A shape cannot restore that, so this page gets none.
    else if (type !== series.type && rules?.normalizesBounds === true) known.calmNeeded = Infinity;
    series.value = value;
    series.scrape = number;
    series.readAt = time ?? at;
    series.type = type;
    this.#previous = series;
    this.#series.push(series);
    this.#times.push(time);
    this.#values.push(value);
  }
}
