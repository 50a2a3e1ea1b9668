// The names and descriptions of series in Redis.
//
//   system.cpu.time{cpu.mode=user}             labels are sorted by name
//   disk{mount="a,b",type=ext4}                values and names with , = { } or " are JSON strings
import { cached } from '../../core/cached.ts';
import type { Schema, SeriesDefinition } from '../../core/frame.ts';
import { limits } from '../../core/limits.ts';
import { quotedInKey as quoted } from '../../core/names.ts';

type Named = Pick<SeriesDefinition, 'metric' | 'labels'>;

export function seriesName({ metric, labels }: Named): string {
  const keys = Object.keys(labels).sort();
  if (keys.length === 0) return metric;
  return `${quoted(metric)}{${keys.map((key) => `${quoted(key)}=${quoted(labels[key] ?? '')}`).join(',')}}`;
}

const METRIC = /^(?:"(?:[^"\\]|\\.)*"|[^{]*)/s;
const LABEL = /("(?:[^"\\]|\\.)*"|[^=,]+)=("(?:[^"\\]|\\.)*"|[^,]*)/gs;

export function parseSeriesName(name: string): Named {
  const [metric = ''] = METRIC.exec(name) ?? [];
  const labels: Record<string, string> = {};
  for (const [, key = '', value = ''] of name.slice(metric.length + 1, -1).matchAll(LABEL))
    labels[unquoted(key)] = unquoted(value);
  return { metric: unquoted(metric), labels };
}

/** Another program may have written the name, so the quotes may be wrong. */
function unquoted(value: string): string {
  if (!value.startsWith('"')) return value;
  try {
    return String(JSON.parse(value));
  } catch {
    return value;
  }
}

/** The unit and kind of each series, by name. */
export type Descriptions = Readonly<Record<string, Pick<SeriesDefinition, 'unit' | 'kind'>>>;

const described = new WeakMap<Schema, string>();

/** Encodes descriptions as JSON, sorted by name. */
export function describeSeries(schema: Schema): string {
  return cached(described, schema, () =>
    toJson(schema.series.map(({ unit, kind, ...named }) => [seriesName(named), { unit, kind }])),
  );
}

/** Merges descriptions. If there are too many, only the new ones are kept. Otherwise a host whose series keep changing would fill Redis. */
export function mergeDescriptions(before: string, added: string): string {
  const all = { ...parseDescriptions(before), ...parseDescriptions(added) };
  const entries = Object.entries(all);
  return entries.length > limits.frames.seriesPerHostMax ? added : toJson(entries);
}

/** Empty if the text is invalid. Series without a description count as gauges without a unit. */
export function parseDescriptions(text: string): Descriptions {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Descriptions) : {};
  } catch {
    return {};
  }
}

const toJson = (entries: readonly (readonly [string, Descriptions[string]])[]): string =>
  JSON.stringify(Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1))));
