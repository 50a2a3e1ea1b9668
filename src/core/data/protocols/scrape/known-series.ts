// The series of a service that an agent remembers from one scrape to the next. A known series costs one look-up of its text.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import { sizeText } from '../../../base/text/units.ts';
import { boundText, readSeries } from './exposition.ts';
import type { Shaped } from './scrape-options.ts';

/** A name or a value of a label. All series of a service share it. */
export interface Word {
  readonly id: number;
  readonly text: string;
  /** The number of places in series that have it. */
  uses: number;
  /** The last request that had it, and its position there (encode-scrape.ts). */
  request: number;
  position: number;
}

export interface Series {
  /** The same for every order and spelling of its labels. */
  readonly key: string;
  /** Its name on the page, before relabelling. */
  readonly name: string;
  /** A name, its value, the next name, …; sorted by name. */
  readonly words: readonly Word[];
  /** The length of all its words. */
  readonly size: number;
  /** Its last spelling on the page. */
  text: string;
  type: PromqlType;
  /** The number of the last scrape that had it, and the time and the value of its last sample there. */
  scrape: number;
  readAt: Millis;
  value: number;
  /** The time of the last sample that was recorded. */
  recordedAt: Millis | null;
  /** True if it gets a stale marker when it disappears. */
  isMarked: boolean;
}

/** V8 keeps a whole string alive for a slice of it, so a text that outlives its page must be a copy. */
export const copyOf = (text: string): string => JSON.parse(JSON.stringify(text)) as string;

/** The settings of a job of prometheus.yml that decide the labels of its series. */
export interface LabelRules {
  /** True if a label of the page wins over the target's. */
  readonly honorsLabels: boolean;
  /** True to write `le="1"` as `le="1.0"`, as Prometheus 3 does. */
  readonly normalizesBounds: boolean;
  /** Changes the labels. Returns null to drop the series, and otherwise the reason why it is wrong, or ''. */
  relabel(labels: Map<string, string>): string | null;
}

const { labelsMax, labelsSizeMax, wordsMax } = limits.scrape;

const BOUNDS: Partial<Record<PromqlType, string>> = { histogram: 'le', summary: 'quantile' };

export class KnownSeries {
  /** Stands for all series while their page keeps its shape. */
  shaped: Shaped | null = null;
  /** The scrapes in a row without a new series, and how many of them a shape needs. */
  calm = 0;
  calmNeeded = 0;
  /** The series of its native histograms. They are kept apart, so that the others can have a shape. */
  histograms: KnownSeries | null = null;
  readonly #added: ReadonlyMap<string, string>;
  readonly #byText = new Map<string, Series>();
  readonly #byKey = new Map<string, Series>();
  readonly #words = new Map<string, Word>();
  /** The texts that relabelling has dropped, with the number of the last scrape that had them. */
  readonly #dropped = new Map<string, { scrape: number }>();
  #rules: LabelRules | undefined;
  #nextWord = 0;
  #labels = 0;
  #size = 0;

  /** @param added labels that every series gets. */
  constructor(added: Readonly<Record<string, string>>) {
    this.#added = new Map(Object.entries(added));
  }

  /** Creates `histograms` if it is missing. */
  withHistograms(): KnownSeries {
    return (this.histograms ??= new KnownSeries(Object.fromEntries(this.#added)));
  }

  all(): Iterable<Series> {
    return this.#byKey.values();
  }

  known(text: string): Series | undefined {
    return this.#byText.get(text);
  }

  drops(text: string): boolean {
    return this.#dropped.has(text);
  }

  clear(): void {
    for (const map of [this.#byText, this.#byKey, this.#words, this.#dropped]) map.clear();
    this.#labels = this.#size = 0;
  }

  /** The series stay, so that those which the new rules change get their stale markers. */
  follow(rules: LabelRules | undefined): void {
    if (rules === this.#rules) return;
    this.#rules = rules;
    this.#byText.clear();
    this.#dropped.clear();
  }

  /** The reason why a page may add no more series; null if it may. */
  get refusal(): string | null {
    if (this.#labels > labelsMax) return `the series before it have more than ${labelsMax} labels`;
    if (this.#size > labelsSizeMax) return `the labels before it take more than ${sizeText(labelsSizeMax)}`;
    return this.#words.size > wordsMax
      ? `the labels before it have more than ${wordsMax} different names and values`
      : null;
  }

  /** Returns the series of a text that is not known, or the reason why the text is wrong. No rule applies to it. */
  add(text: string, knownAs = text): Series | string {
    const labels = readSeries(text);
    if (typeof labels === 'string') return labels;
    this.#addLabels(labels, false);
    return this.#remember(knownAs, labels.get('__name__') ?? '', labels);
  }

  /** Returns a series that the scraper itself writes, such as `up`. */
  own(text: string): Series | string {
    // The page may have the same text. Its lines never begin with a space.
    return this.#byText.get(` ${text}`) ?? this.add(text, ` ${text}`);
  }

  /** Like `add`, for a line of the page. Returns null if relabelling drops it. */
  addFromPage(text: string, scrape: number, types: ReadonlyMap<string, PromqlType>): Series | string | null {
    const rules = this.#rules;
    if (rules === undefined) return this.add(text);
    const dropped = this.#dropped.get(text);
    if (dropped !== undefined) {
      dropped.scrape = scrape;
      return null;
    }
    const labels = readSeries(text);
    if (typeof labels === 'string') return labels;
    const name = labels.get('__name__') ?? '';
    const bound = rules.normalizesBounds ? BOUNDS[types.get(name) ?? 'unknown'] : undefined;
    if (bound !== undefined && labels.has(bound)) labels.set(bound, boundText(labels.get(bound) ?? ''));
    this.#addLabels(labels, rules.honorsLabels);
    const problem = rules.relabel(labels);
    if (problem !== null) return problem || this.#remember(text, name, labels);
    if (this.#dropped.size < wordsMax) this.#dropped.set(copyOf(text), { scrape });
    return null;
  }

  /** Forgets the dropped texts that this scrape did not have. */
  keepDroppedOf(scrape: number): void {
    for (const [text, seen] of this.#dropped) if (seen.scrape !== scrape) this.#dropped.delete(text);
  }

  #addLabels(labels: Map<string, string>, honorsLabels: boolean): void {
    const displaced: [string, string][] = [];
    for (const [name, value] of this.#added) {
      const own = labels.get(name);
      // An empty label of the page counts, too: the Pushgateway writes `instance=""`.
      if (honorsLabels && own !== undefined) continue;
      if (own) displaced.push([name, own]);
      labels.set(name, value);
    }
    for (const [name, value] of labels) if (value === '') labels.delete(name);
    for (const [name, value] of displaced.sort(([a], [b]) => a.length - b.length)) {
      // As in Prometheus, the service's own label moves to the first free name with the prefix `exported_`.
      let free = name;
      while (labels.has(free)) free = `exported_${free}`;
      labels.set(free, value);
    }
  }

  #remember(text: string, metric: string, labels: ReadonlyMap<string, string>): Series {
    const words: Word[] = [];
    for (const name of [...labels.keys()].sort()) words.push(this.#word(name), this.#word(labels.get(name) ?? ''));
    const key = words.map(({ id }) => id).join();
    const series = this.#byKey.get(key) ?? this.#create(key, this.#words.get(metric)?.text ?? copyOf(metric), words);
    this.#forgetText(series);
    series.text = copyOf(text);
    this.#byText.set(series.text, series);
    return series;
  }

  /** After a change of the rules, the text may belong to another series. */
  #forgetText(series: Series): void {
    if (this.#byText.get(series.text) === series) this.#byText.delete(series.text);
  }

  forget(series: Series): void {
    const { key, words } = series;
    this.#labels -= words.length / 2;
    this.#size -= series.size;
    this.#byKey.delete(key);
    this.#forgetText(series);
    for (const word of words) if (--word.uses === 0) this.#words.delete(word.text);
  }

  #create(key: string, name: string, words: readonly Word[]): Series {
    this.#labels += words.length / 2;
    let size = 0;
    for (const word of words) {
      word.uses++;
      size += word.text.length;
    }
    this.#size += size;
    const series: Series = {
      key,
      name,
      // An array that grew by `push` has spare room.
      words: words.slice(),
      size,
      text: '',
      type: 'unknown',
      scrape: 0,
      readAt: 0,
      value: Number.NaN,
      recordedAt: null,
      isMarked: false,
    };
    this.#byKey.set(key, series);
    return series;
  }

  #word(text: string): Word {
    let word = this.#words.get(text);
    if (word === undefined) {
      word = { id: this.#nextWord++, text: copyOf(text), uses: 0, request: 0, position: 0 };
      this.#words.set(word.text, word);
    }
    return word;
  }
}
