// Writes lines of Prometheus's text format, for the readers of services.
import type { Labels } from '../labels.ts';

const escaped = (value: string): string => value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');

export class Page {
  readonly #metrics = new Map<string, string[]>();

  /** Leaves out a value that is no number. A name that ends in `_total` is a counter. */
  add(name: string, value: number, labels: Labels = {}, isCounter = name.endsWith('_total')): void {
    if (!Number.isFinite(value)) return;
    const lines = this.#metrics.get(name) ?? [`# TYPE ${name} ${isCounter ? 'counter' : 'gauge'}\n`];
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
    lines.push(`${name}${pairs.length === 0 ? '' : `{${pairs.join()}}`} ${value}\n`);
    this.#metrics.set(name, lines);
  }

  get text(): string {
    return [...this.#metrics.values()].flat().join('');
  }
}
