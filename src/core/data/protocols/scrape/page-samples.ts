// The samples of one scrape (scrape.ts): it reads them from lines, notes those that it leaves out, and writes them with the stale markers.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { sizeText } from '../../../base/text/units.ts';
import { each, type Work } from '../../../base/work.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import { STALE } from '../../series/sample-record.ts';
import { compactOrder, type ScrapeEncoder } from './encode-scrape.ts';
import { readNumber, readSample, readTypes, type SampleLine } from './exposition.ts';
import type { Series } from './known-series.ts';
import type { ScrapeOptions } from './scrape-options.ts';

const { futureMaxMs, pastMaxMs } = limits.frames;
const SHOWN = 100;

/** Units of work (core/base/work.ts) in an agent, which runs without optimized code. */
export const SAMPLE_UNITS = 1_000;

/** The lines with one kind of problem. */
export class Tally {
  count = 0;
  #example = '';

  add(line: string, reason = ''): void {
    if (this.count++ === 0) this.#example = `${JSON.stringify(line.slice(0, SHOWN))}${reason && `: ${reason}`}`;
  }

  problem(noun: string, what: string): string[] {
    return this.count === 0 ? [] : [`${this.count} ${noun}${this.count === 1 ? '' : 's'} ${what}: ${this.#example}`];
  }
}

/** The series that are not on the page, and the positions of the page's samples, in the order of the requests. */
export interface Written {
  readonly own: ReadonlySet<Series>;
  readonly order: readonly number[];
}

export class PageSamples {
  /** The lines with a sample, including those that are left out. */
  count = 0;
  /** Those that relabelling drops, and those whose series is new. */
  dropped = 0;
  added = 0;
  histogramFamilies = 0;
  /** The series of each sample that is kept. */
  readonly series: Series[] = [];
  /** Null for a sample without a timestamp. */
  readonly #times: (Millis | null)[] = [];
  readonly #values: number[] = [];
  readonly #options: ScrapeOptions;
  readonly #types = new Map<string, PromqlType>();
  #typesSize = 0;
  /** The last series since the last comment with a type. The next one usually has its name, and so its type. */
  #previous: Series | null = null;
  readonly #wrong = new Tally();
  readonly #repeated = new Tally();
  readonly #wrongTime = new Tally();
  #surplus = 0;

  constructor(options: ScrapeOptions) {
    this.#options = options;
  }

  get kept(): number {
    return this.count - this.dropped;
  }

  /** The lines that cannot be read. */
  get wrong(): number {
    return this.#wrong.count;
  }

  get hasLosses(): boolean {
    return this.#wrong.count + this.#repeated.count + this.#wrongTime.count + this.#surplus > 0;
  }

  /** Replaces the known types, for samples that do not come in lines. */
  setType(name: string, type: PromqlType): void {
    this.#types.clear();
    this.#types.set(name, type);
  }

  readLine(whole: string): void {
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
    else this.take(sample, line, '');
  }

  /** @param problem what is wrong with its value, or ''. It does not matter if relabelling drops the series. */
  take(sample: SampleLine, line: string, problem: string): void {
    const { known, number, rules, limits: bounds } = this.#options;
    if (this.series.length === bounds.samplesMax) {
      this.count++;
      this.#surplus++;
      return;
    }
    const series = known.known(sample.series) ?? known.refusal ?? known.addFromPage(sample.series, number, this.#types);
    if (typeof series === 'string') return this.#wrong.add(line, series);
    if (series !== null && problem !== '') return this.#wrong.add(line, problem);
    this.count++;
    const time = rules?.honorsTimestamps === false ? null : sample.time;
    if (series === null) this.dropped++;
    else this.#add(series, this.#timeOf(series, time, line), sample.value, line);
  }

  /** Most lines are a known series, a space and a value. Returns false for any other. */
  #readUsual(line: string): boolean {
    const space = line.lastIndexOf(' ');
    const series = space < 0 ? undefined : this.#options.known.known(line.slice(0, space));
    const value = series === undefined ? null : readNumber(line.slice(space + 1));
    if (series === undefined || value === null || this.series.length === this.#options.limits.samplesMax) return false;
    this.count++;
    this.#add(series, null, value, line);
    return true;
  }

  #readComment(line: string): void {
    if (line.startsWith('# HELP')) return;
    this.#previous = null;
    if (line.endsWith('histogram')) this.histogramFamilies++;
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
    if (series.scrape === 0) this.added++;
    // Its `le` or `quantile` was spelled for its earlier type. A shape cannot restore that, so this page gets none.
    else if (type !== series.type && rules?.normalizesBounds === true) known.calmNeeded = Infinity;
    series.value = value;
    series.scrape = number;
    series.readAt = time ?? at;
    series.type = type;
    this.#previous = series;
    this.series.push(series);
    this.#times.push(time);
    this.#values.push(value);
  }

  /** Writes the samples and the stale markers. @param own the values of the series that are not on the page. */
  *write(own: Readonly<Record<string, number>>, isUp: boolean, encoder: ScrapeEncoder): Work<Written> {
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
    const order = isUp ? yield* compactOrder(this.series) : [];
    yield* each(order, SAMPLE_UNITS, (index) => {
      const series = this.series[index] as Series;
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

  losses(noun: string): string[] {
    const { samplesMax } = this.#options.limits;
    return [
      ...this.#wrong.problem(noun, 'cannot be read'),
      ...this.#repeated.problem(noun, 'left out, because an earlier one has the same series'),
      ...this.#wrongTime.problem(
        noun,
        `stored with the time of the scrape, because the timestamp is over ${pastMaxMs / 3_600_000} h old or ${futureMaxMs / 60_000} min ahead (correct the clock of its source, or ${this.#options.rules ? 'set honor_timestamps: false' : 'leave out the timestamp'})`,
      ),
      ...(this.#surplus > 0 ? [`it has ${this.count} samples; all after the first ${samplesMax} are left out`] : []),
    ];
  }
}
