// Joins with `target_info`. A host may have several: its own, with the labels of its agent, and one for each resource of OpenTelemetry.
// Prometheus would refuse `x * on (instance) group_left (zone) target_info` then. Here, each series is joined with its own resource,
// and the join fails only if its labels fit several that disagree on `zone`.
import { cached } from '../../base/cached.ts';
import { labelOf } from '../model/names.ts';
import type { Work } from '../../base/work.ts';
import { type Labels, labelUnits, type StepSeries, stepUnits } from './samples.ts';

export const isTargetInfo = ({ labels, histograms }: StepSeries): boolean =>
  labels['__name__'] === 'target_info' && histograms === undefined;

/** A series is not of a resource that has another value for one of these. Other labels may be those of its data point. */
const IDS = ['service_instance_id', 'resource_hash'];
/** A resource without an id also gives these to its series (../protocols/otlp-resources.ts). */
const ALL_IDS = [...IDS, 'service_version', 'process_pid', 'container_id', 'k8s_pod_name'];

/** An id has no label if it is the `instance`. Without an id, the `instance` is the name of the host or of the service. */
function hasId(info: Labels): boolean {
  const { instance, job } = info;
  const isNamedById = job !== undefined && instance !== (info['host_name'] ?? job.split('/').at(-1));
  return 'service_instance_id' in info || isNamedById;
}

/** The value that a series has from its resource. It gets a prefix if the data point has a label of the same name. */
const attributeOf = (labels: Labels, name: string): string | undefined =>
  labelOf(labels, `resource_${name}`) ?? labelOf(labels, name);

interface Part {
  readonly series: StepSeries[];
  readonly infos: StepSeries[];
}

/** Groups the series of one match by the `target_info` that their labels fit best. */
export function* byResource(series: readonly StepSeries[], infos: readonly StepSeries[]): Work<Part[]> {
  const described = new Set<string>();
  for (const info of infos) {
    for (const name in info.labels) if (name !== '__name__') described.add(name);
    yield labelUnits(info);
  }
  // The attributes that are labels of some series. If a series lacks one, it is not of a resource that has it.
  const naming = new Set(['resource_hash']);
  for (const one of series) {
    for (const name in one.labels) if (described.has(name)) naming.add(name);
    yield labelUnits(one);
  }
  const names = [...naming];
  // Beside series with a hash, one without is of another resource. Otherwise an aggregation may have dropped the label.
  const hasHashes = series.some(({ labels }) => 'resource_hash' in labels);
  const unhashed = hasHashes ? infos.filter(({ labels }) => !('resource_hash' in labels)) : infos;
  const parts = new Map<string, Part>();
  for (const one of series) {
    const key = JSON.stringify(names.map((name) => attributeOf(one.labels, name)));
    if (!parts.has(key)) yield 10 * infos.length * (names.length + ALL_IDS.length);
    const candidates = 'resource_hash' in one.labels ? infos : unhashed;
    cached(parts, key, () => ({ series: [], infos: bestFits(one.labels, candidates, names) })).series.push(one);
    yield labelUnits(one);
  }
  return [...parts.values()];
}

/** That of an agent has no `job`, and fits all series of its host. */
function bestFits(labels: Labels, infos: readonly StepSeries[], names: readonly string[]): StepSeries[] {
  const isOfAgent = (info: StepSeries) =>
    !('job' in info.labels) && !names.some((name) => name !== 'instance' && name in info.labels);
  const agrees = (info: StepSeries, name: string) => info.labels[name] === attributeOf(labels, name);
  const contradicts = (info: StepSeries) =>
    (hasId(info.labels) ? IDS : ALL_IDS).some((name) => name in labels && name in info.labels && !agrees(info, name));
  const resources = infos.filter((info) => !isOfAgent(info) && !contradicts(info));
  const fitOf = (info: StepSeries) =>
    names.reduce((sum, name) => (name in info.labels ? sum + (agrees(info, name) ? 1 : -1) : sum), 0);
  const fits = resources.map(fitOf);
  const best = fits.reduce((a, b) => Math.max(a, b), Number.NEGATIVE_INFINITY);
  return [...infos.filter(isOfAgent), ...resources.filter((_, at) => fits[at] === best)];
}

/**
 * At each step, keeps the series that have the most of the included labels, and one of those that agree on them.
 * @param series the partners of one match.
 */
export function* withoutRepeatedInfo(series: StepSeries[], include: readonly string[]): Work<StepSeries[]> {
  if (series.length < 2) return series;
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
