// An index of the log entries whose rows are in no file yet. With it, a query reads only the entries that have rows that are old enough.
import type { LogIndex, Millis } from '../../base/ids.ts';
import type { Part } from './files.ts';

/** Consecutive entries of one part. A part is the entries that become one file (part-cutter.ts). */
export interface Section extends Part {
  /** The time of the oldest sample. */
  readonly oldestMs: Millis;
  /** The number of values in their rows. */
  readonly values: number;
}

export class LogSections {
  readonly #valuesMax: number;
  #sections: Section[] = [];

  /** @param valuesMax a section ends when it has this many values. */
  constructor(valuesMax: number) {
    this.#valuesMax = valuesMax;
  }

  /** @param entry the next entry with rows.  @param partFirst the first entry of its part. */
  add(entry: Section, partFirst: LogIndex): void {
    const latest = this.#sections.at(-1);
    if (latest === undefined || latest.values >= this.#valuesMax || latest.first < partFirst) {
      this.#sections.push(entry);
      return;
    }
    this.#sections[this.#sections.length - 1] = {
      first: latest.first,
      last: entry.last,
      oldestMs: Math.min(latest.oldestMs, entry.oldestMs),
      values: latest.values + entry.values,
    };
  }

  /** Forgets a part that was stored, and those before it. */
  remove({ last }: Part): void {
    this.#sections = this.#sections.filter(({ first }) => first > last);
  }

  /** Returns the entries that may have samples before this time, in order. Neighbouring sections are joined, which saves reads. */
  before(beforeMs: Millis): Part[] {
    const ranges: Part[] = [];
    let first: LogIndex | null = null;
    this.#sections.forEach((section, at) => {
      if (section.oldestMs >= beforeMs) return;
      first ??= section.first;
      if ((this.#sections[at + 1]?.oldestMs ?? beforeMs) < beforeMs) return;
      ranges.push({ first, last: section.last });
      first = null;
    });
    return ranges;
  }
}
