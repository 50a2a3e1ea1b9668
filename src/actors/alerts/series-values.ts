// The series behind the values of a rule with `metric`: which disk it is, and how much is free on it.
import { keyOf, type SeriesValue } from '../../core/alerts/findings.ts';
import { worseOf } from '../../core/alerts/level.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { cached } from '../../core/cached.ts';
import type { Millis } from '../../core/ids.ts';
import { labelOf } from '../../core/names.ts';
import type { vedette } from '../../core/proto.ts';
import { each, type Work } from '../../core/work.ts';
import { type DetailPorts, seriesSamples } from './rule-samples.ts';

export type SeriesByHost = ReadonlyMap<string, readonly SeriesValue[]>;

/** @param valueOf returns null for a series that has no value yet. */
export function* seriesByHost(
  series: readonly vedette.v1.IAggregateSeries[],
  valueOf: (series: vedette.v1.IAggregateSeries) => number | null,
): Work<SeriesByHost> {
  const byHost = new Map<string, SeriesValue[]>();
  yield* each(series, 600, (entry) => {
    const { host = '', metric: _, ...labels } = entry.group ?? {};
    const value = valueOf(entry);
    if (value !== null) cached(byHost, host, () => []).push({ key: keyOf(labels), labels, value });
  });
  return byHost;
}

export const lastPoint = ({ values }: vedette.v1.IAggregateSeries): number | null => values?.at(-1) ?? null;

/** Adds the rule's related values to the series of these hosts. A value that cannot be read is left out: the alert matters more. */
export async function withRelated(
  { run, ...ports }: DetailPorts & { readonly run: <T>(work: Work<T>) => Promise<T> },
  rule: Rule,
  byHost: SeriesByHost,
  hosts: readonly string[],
  now: Millis,
): Promise<SeriesByHost> {
  const result = new Map(byHost);
  for (const [name, metric] of hosts.length === 0 ? [] : Object.entries(rule.related)) {
    const range = { startMs: now - rule.windowMs, endMs: now, stepMs: 0 };
    const found = await seriesSamples(ports, { ...rule, metric, fn: 'last', labels: {} }, hosts, range);
    for (const [host, others] of await run(seriesByHost(found, lastPoint))) {
      const add = (one: SeriesValue): SeriesValue => {
        const match = others.find(({ labels }) =>
          Object.entries(labels).every(([label, text]) => (labelOf(one.labels, label) ?? text) === text),
        );
        return match === undefined ? one : { ...one, related: { ...one.related, [name]: match.value } };
      };
      result.set(host, (result.get(host) ?? []).map(add));
    }
  }
  return result;
}

/** A series whose related value `unless` is not 0 counts as recovered. So does a host, if that holds for all its failing series. */
export function withoutExempt(
  rule: Rule,
  hosts: readonly string[],
  values: ReadonlyMap<string, number>,
  byHost: SeriesByHost,
): { readonly values: ReadonlyMap<string, number>; readonly series: SeriesByHost } {
  const isExempt = ({ related }: SeriesValue): boolean => (related?.['unless'] ?? 0) !== 0;
  const changed = hosts.filter((host) => byHost.get(host)?.some(isExempt));
  if (changed.length === 0) return { values, series: byHost };
  const result = { values: new Map(values), series: new Map(byHost) };
  const recovered = rule.when === 'above' ? Math.min(0, rule.recover) : rule.recover;
  for (const host of changed) {
    const kept = (byHost.get(host) ?? []).filter((one) => !isExempt(one));
    result.series.set(host, kept);
    result.values.set(
      host,
      kept.reduce((worst, { value }) => worseOf(rule, value, worst), recovered),
    );
  }
  return result;
}
