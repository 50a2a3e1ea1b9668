// Writes lines of Prometheus's text format, for the readers of services.
import type { Labels } from '../../data/model/labels.ts';
import { quoteLabel } from '../../base/text/escapes.ts';

/** Returns '' for no labels. */
export function labelText(labels: Readonly<Record<string, string | number>>): string {
  const pairs: string[] = [];
  for (const name in labels) pairs.push(`${name}=${quoteLabel(String(labels[name]))}`);
  return pairs.length === 0 ? '' : `{${pairs.join()}}`;
}

export class Page {
  readonly #metrics = new Map<string, string[]>();

  /** Leaves out a value that is no number. A name that ends in `_total` is a counter. */
  add(name: string, value: number, labels: Labels = {}, isCounter = name.endsWith('_total')): void {
    if (!Number.isFinite(value)) return;
    const lines = this.#metrics.get(name) ?? [`# TYPE ${name} ${isCounter ? 'counter' : 'gauge'}\n`];
    lines.push(`${name}${labelText(labels)} ${value}\n`);
    this.#metrics.set(name, lines);
  }

  get text(): string {
    return [...this.#metrics.values()].flat().join('');
  }
}
