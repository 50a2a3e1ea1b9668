// Joins with `target_info`. A host may have several: its own, with the labels of its agent, and one for each resource of OpenTelemetry.
// Prometheus would refuse `x * on (instance) group_left (zone) target_info` then. Here, it fails only if they disagree on `zone`.
import { cached } from '../../base/cached.ts';
import { labelOf } from '../model/names.ts';
import type { Work } from '../../base/work.ts';
import { type StepSeries, stepUnits } from './samples.ts';

const isTargetInfo = ({ labels, histograms }: StepSeries): boolean =>
  labels['__name__'] === 'target_info' && histograms === undefined;

/**
 * At each step, keeps the series that have the most of the included labels, and one of those that agree on them. Other metrics than
 * `target_info` are returned unchanged.
 * @param series the partners of one match.
 */
export function* withoutRepeatedInfo(series: StepSeries[], include: readonly string[]): Work<StepSeries[]> {
  if (series.length < 2 || !series.every(isTargetInfo)) return series;
  const steps = series[0]?.has.length ?? 0;
  const most = new Uint32Array(steps);
  const merged = new Map<string, { readonly count: number; readonly into: StepSeries }>();
  for (const one of series) {
    const texts = include.map((label) => labelOf(one.labels, label) ?? '');
    const { count, into } = cached(merged, JSON.stringify(texts), () => ({
      count: texts.filter((text) => text !== '').length,
      into: { ...one, values: new Float64Array(steps), has: new Uint8Array(steps) },
    }));
    for (let step = 0; step < steps; step++) {
      if (one.has[step] !== 1) continue;
      into.has[step] = 1;
      into.values[step] = one.values[step] ?? 1;
      most[step] = Math.max(most[step] ?? 0, count);
    }
    yield 2 * stepUnits(one) + 10 * include.length;
  }
  return Array.from(merged.values(), ({ count, into }) => ({
    ...into,
    has: into.has.map((has, step) => (most[step] === count ? has : 0)),
  }));
}
