// Reads the fields of a map in prometheus.yml. It collects all mistakes with their lines, and returns a default in the place of a wrong value.
//
// Invariant: a field that no code asks for is an error, so nothing is skipped in silence.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { VedetteError } from '../../base/errors.ts';
import { orError } from '../../base/fields.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { countIn, flagIn, listIn, parsedIn, spanIn, textIn, textsIn } from '../../data/prometheus/yaml-fields.ts';
import { sizeOf } from '../../base/text/units.ts';

type Path = readonly (string | number)[];

/** A YAML document in which all values are texts, as they were typed. */
export interface ConfigDocument {
  readonly content: unknown;
  lineOf(path: Path): number;
}

export interface Place {
  readonly file: string;
  readonly line: number;
}

export interface Finding extends Place {
  /** After an `error`, the file is not used. An `unsupported` part is left out. A `note` changes nothing. */
  readonly kind: 'error' | 'unsupported' | 'note';
  readonly message: string;
  /** True if it is about a job, and so about samples. */
  readonly isInJob: boolean;
}

export const findingText = ({ file, line, message }: Place & { readonly message: string }): string =>
  `${file}:${line}: ${message}`;

interface Reading {
  readonly file: string;
  readonly document: ConfigDocument;
  readonly findings: Pick<Finding[], 'push'>;
  readonly maps: Fields[];
}

const shown = (text: string): string => JSON.stringify(text.slice(0, 100));

/** Calls `read` with the top of the document, and then reports the fields that it has not asked for. */
export function readFields<T>(
  file: string,
  document: ConfigDocument,
  findings: Reading['findings'],
  read: (top: Fields) => T,
): T {
  const maps: Fields[] = [];
  const result = read(new Fields({ file, document, findings, maps }, [], document.content));
  for (const fields of maps) fields.refuseUnknown();
  return result;
}

export class Fields {
  readonly #reading: Reading;
  readonly #path: Path;
  readonly #asked = new Set<string>();
  readonly values: Readonly<Record<string, unknown>>;

  constructor(reading: Reading, path: Path, value: unknown) {
    this.#reading = reading;
    this.#path = path;
    this.values = isObject(value) ? value : {};
    reading.maps.push(this);
    const [name = 'the file'] = path.filter((part) => typeof part === 'string').slice(-1);
    const what = typeof path.at(-1) === 'number' ? `each item of ${name}` : name;
    if (!isObject(value) && value !== null && value !== undefined)
      this.report('error', '', `${what} must be a map, with lines like "name: value"`);
  }

  /** @param name the field whose line is named; '' for this map itself. */
  placeOf(name: string): Place {
    return { file: this.#reading.file, line: this.#reading.document.lineOf([...this.#path, name]) };
  }

  report(kind: Finding['kind'], name: string, message: string): void {
    this.#reading.findings.push({ kind, ...this.placeOf(name), message, isInJob: this.#path[0] === 'scrape_configs' });
  }

  has(name: string): boolean {
    this.#asked.add(name);
    return Object.hasOwn(this.values, name) && this.values[name] !== null;
  }

  /** Reports those of these fields that the map has, unless they are off or empty. Returns the first of them. */
  mention(kind: Finding['kind'], names: readonly string[], rest: string): string | undefined {
    const isOff = (name: string) => /^(?:"(?:false|no|off|0s?|)"|\[\]|\{\})$/i.test(JSON.stringify(this.values[name]));
    const given = names.filter((name) => this.has(name) && !isOff(name));
    for (const name of given) this.report(kind, name, `${name} ${rest}`);
    return given[0];
  }

  /** Accepts fields that make no difference to the stored samples. */
  accept(...names: readonly string[]): void {
    for (const name of names) this.#asked.add(name);
  }

  #read<T>(name: string, fallback: T, read: (values: Fields['values'], name: string, fallback: T) => T): T {
    const value = this.has(name) ? orError(() => read(this.values, name, fallback)) : fallback;
    if (!(value instanceof VedetteError)) return value;
    this.report('error', name, value.message);
    return fallback;
  }

  text(name: string, fallback = ''): string {
    return this.#read(name, fallback, textIn);
  }

  required(name: string): string {
    if (!this.has(name) || this.values[name] === '') this.report('error', name, `${name} is missing`);
    return this.text(name);
  }

  flag(name: string, fallback = false): boolean {
    return this.#read(name, fallback, flagIn);
  }

  count(name: string, fallback = 0): number {
    return this.#read(name, fallback, countIn);
  }

  /** A number that is not negative. The default is 0. */
  decimal(name: string): number {
    const parse = (text: string) => (Number(text) >= 0 ? Number(text) : null);
    return this.#read(name, 0, (values) => parsedIn(values, name, 0, 'a number such as 1.1', parse));
  }

  size(name: string): number {
    return this.#read(name, 0, (values) => parsedIn(values, name, 0, 'a size such as 10MB', sizeOf));
  }

  /** As in Prometheus, 0 stands for the default. */
  duration(name: string, fallback: Millis): Millis {
    return this.#read(name, 0, spanIn) || fallback;
  }

  choice<Word extends string>(name: string, words: readonly Word[], fallback: Word): Word {
    const parse = (text: string) => words.find((word) => word.toLowerCase() === text.toLowerCase());
    return this.#read(name, fallback, (values) =>
      parsedIn(values, name, fallback, `one of ${words.join(', ')}`, parse),
    );
  }

  texts(name: string): string[] {
    return this.#read(name, [], textsIn);
  }

  list(name: string): Fields[] {
    return this.#read(name, [], listIn).map((item, at) => new Fields(this.#reading, [...this.#path, name, at], item));
  }

  map(name: string): Fields {
    return new Fields(this.#reading, [...this.#path, name], this.has(name) ? this.values[name] : null);
  }

  /** Reads a map whose names the user chooses. */
  entries<T>(name: string, read: (map: Fields, key: string) => T): Record<string, T> {
    const map = this.map(name);
    return Object.fromEntries(Object.keys(map.values).map((key) => [key, read(map, key)]));
  }

  labels(name: string): Record<string, string> {
    return this.entries(name, (map, key) => map.text(key));
  }

  refuseUnknown(): void {
    for (const name of Object.keys(this.values)
      .filter((key) => !this.#asked.has(key))
      .slice(0, 10)) {
      const hint = didYouMean(name, [...this.#asked], 'check its spelling and its indentation');
      this.report('error', name, `Prometheus has no field ${shown(name)} here${hint}`);
    }
  }
}
