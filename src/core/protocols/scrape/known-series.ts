// The series of a service that an agent remembers from one scrape to the next. A known series costs one look-up of its text.
import type { Millis } from '../../ids.ts';
import { limits } from '../../limits.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import { readSeries } from './exposition.ts';

/** A name or a value of a label. All series of a service share it. */
export interface Word {
  readonly id: number;
  readonly text: string;
  /** The number of places in series that have it. */
  uses: number;
  /** The last request that had it, and its position there (encode-scrape.ts). */
  request: object | null;
  position: number;
}

export interface Series {
  /** The same for every order and spelling of its labels. */
  readonly key: string;
  readonly name: string;
  /** A name, its value, the next name, …; sorted by name. */
  readonly words: readonly Word[];
  /** The length of all its words. */
  readonly size: number;
  /** Its last spelling on the page. */
  text: string;
  type: PromqlType;
  /** The number of the last scrape that had it, and the time of its last sample there. */
  scrape: number;
  readAt: Millis;
  /** The time of the last sample that was recorded. */
  recordedAt: Millis | null;
  /** True if it gets a stale marker when it disappears. */
  isMarked: boolean;
}

/** V8 keeps a whole string alive for a slice of it, so a text that outlives its page must be a copy. */
const copyOf = (text: string): string => JSON.parse(JSON.stringify(text)) as string;

const { labelsMax, wordsMax } = limits.scrape;

export class KnownSeries {
  readonly #added: ReadonlyMap<string, string>;
  readonly #byText = new Map<string, Series>();
  readonly #byKey = new Map<string, Series>();
  readonly #words = new Map<string, Word>();
  #nextWord = 0;
  #labels = 0;

  /** @param added labels that every series gets. */
  constructor(added: Readonly<Record<string, string>>) {
    this.#added = new Map(Object.entries(added));
  }

  all(): Iterable<Series> {
    return this.#byKey.values();
  }

  known(text: string): Series | undefined {
    return this.#byText.get(text);
  }

  /** The reason why a page may add no more series; null if it may. */
  get refusal(): string | null {
    if (this.#labels > labelsMax) return `the series before it have more than ${labelsMax} labels`;
    return this.#words.size > wordsMax
      ? `the labels before it have more than ${wordsMax} different names and values`
      : null;
  }

  /** Returns the series of a text that is not known, or the reason why the text is wrong. */
  add(text: string): Series | string {
    const labels = readSeries(text);
    if (typeof labels === 'string') return labels;
    for (const [name, value] of this.#added) {
      // As in Prometheus, the service's own label moves to the first free name with the prefix `exported_`.
      let free = name;
      while (labels.get(free)) free = `exported_${free}`;
      labels.set(free, labels.get(name) ?? '').set(name, value);
    }
    const words: Word[] = [];
    for (const name of [...labels.keys()].sort()) {
      const value = labels.get(name);
      if (value) words.push(this.#word(name), this.#word(value));
    }
    const key = words.map(({ id }) => id).join();
    const series = this.#byKey.get(key) ?? this.#create(key, this.#word(labels.get('__name__') ?? '').text, words);
    this.#byText.delete(series.text);
    series.text = copyOf(text);
    this.#byText.set(series.text, series);
    return series;
  }

  forget({ key, text, words }: Series): void {
    this.#labels -= words.length / 2;
    this.#byKey.delete(key);
    this.#byText.delete(text);
    for (const word of words) if (--word.uses === 0) this.#words.delete(word.text);
  }

  #create(key: string, name: string, words: readonly Word[]): Series {
    this.#labels += words.length / 2;
    let size = 0;
    for (const word of words) {
      word.uses++;
      size += word.text.length;
    }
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
      recordedAt: null,
      isMarked: false,
    };
    this.#byKey.set(key, series);
    return series;
  }

  #word(text: string): Word {
    let word = this.#words.get(text);
    if (word === undefined) {
      word = { id: this.#nextWord++, text: copyOf(text), uses: 0, request: null, position: 0 };
      this.#words.set(word.text, word);
    }
    return word;
  }
}
