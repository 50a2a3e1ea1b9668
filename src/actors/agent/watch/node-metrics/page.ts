// What the collectors of --node-metrics share: the page that they write, and the host that they read.
import { readFileSync } from 'node:fs';
import type { Container } from '../../../../core/host/containers/container.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { IsolatedRead } from '../../../base/stores/disk/isolated-reads.ts';
import type { KernelClock } from '../../../base/stores/native-functions.ts';
import type { FreshReads } from './fresh-reads.ts';

export { labelText } from '../../../../core/host/services/page.ts';

export type SeriesType = 'gauge' | 'counter' | 'untyped';

/** Lines in Prometheus's text format. Unlike the page of a service, it takes labels as text, because many series share them. */
export class Page {
  readonly #lines = new Map<string, string>();

  /** Leaves out NaN, which stands for a value that the kernel does not have. @param labels a result of `labelText`. */
  add(type: SeriesType, name: string, value: number | undefined, labels = ''): void {
    if (value === undefined || !Number.isFinite(value)) return;
    this.#lines.set(name, `${this.#lines.get(name) ?? `# TYPE ${name} ${type}\n`}${name}${labels} ${value}\n`);
  }

  gauge(name: string, value: number | undefined, labels = ''): void {
    this.add('gauge', name, value, labels);
  }

  counter(name: string, value: number | undefined, labels = ''): void {
    this.add('counter', name, value, labels);
  }

  /** @param other has other names. */
  include(other: Page): void {
    for (const [name, lines] of other.#lines) this.#lines.set(name, lines);
  }

  get text(): string {
    return [...this.#lines.values()].join('');
  }
}

export interface Host {
  /** The directory with /proc and /sys. */
  readonly root: string;
  readonly now: () => Millis;
  readonly monotonic: () => Millis;
  /** Each returns a function that remembers which of its paths hang, so each belongs to one collector. */
  readonly watchSizes: () => FreshReads;
  readonly watchNumbers: () => FreshReads;
  readonly readWords: IsolatedRead;
  /** Waits for the work, but at most a second. */
  readonly waitFor: (work: Promise<unknown>) => Promise<void>;
  readonly kernelClock: () => KernelClock | undefined;
  readonly listContainers: () => Promise<readonly Container[]>;
}

/** Gives the items with pauses between them. Those beyond the limit are left out, with a line in the log. @param what their name, in the plural. */
export type Each = <Item>(items: readonly Item[], what: string, max?: number) => AsyncIterable<Item>;

/** Adds its series to the page. It throws `ABSENT` if the host has no such thing, and any error in reading its main file. */
export type Collect = (page: Page, each: Each) => void | Promise<void>;
export type Collector = (host: Host) => Collect;

/** The interval at which collectors look for new devices, and read what hardly changes. */
export const RARELY_MS: Millis = 60_000;

export const ABSENT = Object.assign(new Error('this host has none'), { code: 'ENOENT' });

export const mustRead = (path: string): string => readFileSync(path, 'utf8');

export const wordsOf = (line: string): string[] => line.trim().split(/\s+/);

/** The words of each line that has any. */
export const rowsOf = (text: string): string[][] => text.trim().split('\n').filter(Boolean).map(wordsOf);

/** NaN for a missing or empty word. */
export const numberOf = (word: string | null | undefined): number => Number(word || Number.NaN);

/** The numbers of each line, by the line's first word. */
export const numbersByName = (text: string): Map<string, number[]> =>
  new Map(rowsOf(text).map(([name = '', ...words]) => [name, words.map(Number)]));

/** A text of the kernel as a part of a metric's name. */
export const namePart = (text: string): string => text.replace(/\W/g, '_');
