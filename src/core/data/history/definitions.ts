// The definitions of series as files have them, with their labels as JSON.
import type { SeriesDefinition, SeriesKind } from '../model/frame.ts';
import { identityOf } from '../prometheus/selector.ts';

/** A definition for writing, which needs the labels only as text. */
export class TextDefinition implements SeriesDefinition {
  readonly metric: string;
  readonly text: string;
  readonly unit: string;
  readonly kind: SeriesKind;

  constructor(metric: string, text: string, unit: string, kind: SeriesKind) {
    this.metric = metric;
    this.text = text;
    this.unit = unit;
    this.kind = kind;
  }

  get labels(): SeriesDefinition['labels'] {
    return JSON.parse(this.text) as SeriesDefinition['labels'];
  }
}

export const definitionOf = (metric: string, labels: string, unit: string, kind: string) => ({
  series: new TextDefinition(metric, labels, unit, kind === 'counter' ? 'counter' : 'gauge'),
  labels,
});

/** The labels as JSON, sorted by name. */
export function labelsText(series: SeriesDefinition): string {
  if (series instanceof TextDefinition) return series.text;
  const { labels } = series;
  const names = Object.keys(labels);
  const isSorted = names.every((name, at) => at === 0 || name > (names[at - 1] ?? ''));
  return JSON.stringify(isSorted ? labels : Object.fromEntries(names.sort().map((name) => [name, labels[name]])));
}

export const compareTexts = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);

/** For series with the same metric and labels. As in memory, another unit or kind makes another series only if it changes the name. */
export const compareNames = (a: SeriesDefinition, b: SeriesDefinition): number =>
  a.unit === b.unit && a.kind === b.kind ? 0 : compareTexts(identityOf(a), identityOf(b));
