// Reads the spec of a monitor. Fields reach a job only by name, so a field of a later operator can never name a file.
import { isObject } from '../../../base/is-object.ts';
import { type Json, listOf, objectOf, textOf } from '../../../base/text/loose-json.ts';

/** The API server has types, but the readers of YAML files expect texts. */
export function withTexts(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withTexts);
  if (!isObject(value)) return value === null || value === undefined ? null : textOf(value);
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withTexts(inner)]));
}

/** Charts write many fields without a value. */
const isEmpty = (value: unknown): boolean =>
  isObject(value) ? Object.values(value).every(isEmpty) : textOf(value) === '' && listOf(value).length === 0;

const snakeCase = (name: string): string => name.replace(/[A-Z]+/g, (letters) => `_${letters.toLowerCase()}`);

export class Spec {
  readonly #values: Json;
  readonly #path: string;
  readonly #asked = new Set<string>();
  readonly #inner: Spec[] = [];

  /** @param path such as `spec.endpoints[0]`. */
  constructor(values: unknown, path: string) {
    this.#values = objectOf(values);
    this.#path = path;
  }

  pathOf(name = ''): string {
    return name === '' ? this.#path : `${this.#path}.${name}`;
  }

  get(name: string): unknown {
    this.#asked.add(name);
    return this.#values[name] ?? undefined;
  }

  has(name: string): boolean {
    return !isEmpty(this.get(name));
  }

  text(name: string): string {
    return textOf(this.get(name));
  }

  texts(name: string): string[] {
    return listOf(this.get(name)).map(textOf);
  }

  map(name: string): Spec {
    const inner = new Spec(this.get(name), this.pathOf(name));
    this.#inner.push(inner);
    return inner;
  }

  list(name: string): Spec[] {
    const items = listOf(this.get(name)).map((item, at) => new Spec(item, `${this.pathOf(name)}[${at}]`));
    for (const item of items) this.#inner.push(item);
    return items;
  }

  /** Returns those of these fields that have a value, under the names of prometheus.yml. */
  copy(...names: readonly string[]): Json {
    return Object.fromEntries(names.filter((name) => this.has(name)).map((name) => [snakeCase(name), this.get(name)]));
  }

  /** The paths of the fields that have a value, and that no code has asked for. */
  unread(): string[] {
    const own = Object.keys(this.#values).filter((name) => !this.#asked.has(name) && !isEmpty(this.#values[name]));
    return [...own.map((name) => this.pathOf(name)), ...this.#inner.flatMap((inner) => inner.unread())];
  }
}
