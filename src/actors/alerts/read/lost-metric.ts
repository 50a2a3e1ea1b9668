// Follows one metric that users' rules need, and finds out whether it is gone while its sources report.
//
// Invariant: the answers follow from the samples of the last hour, so a new leader gives the same ones within that time.
import { type Origin, originBy, type Past } from '../../../core/alerts/rules/blindness/by-design.ts';
import type { Need } from '../../../core/alerts/rules/blindness/needs.ts';
import { GAP_INTERVALS, rhythmOf, type Track, witnessOf } from '../../../core/alerts/judge/coverage.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { jobName } from '../../../core/data/model/host-jobs.ts';
import { createSourceStates } from './source-states.ts';
import {
  type Grouped,
  type Scope,
  type Source,
  type SourcePorts,
  sourcesOf,
  tracksOf,
  valueRangeOf,
} from './source-tracks.ts';

/** `missing`: it has no series, but it may never have had one, may be rare, or its sources may be down. */
export type Presence = 'present' | 'missing' | { readonly lost: Past };

interface Absence {
  readonly sources: readonly Source[];
  readonly lastMs: Millis;
  /** The time after its last sample at which the next one is overdue. */
  readonly graceMs: Millis;
  readonly past: Past;
}

const { freshMs, pastMs, pastStepMs, sourcesMax } = limits.alerts.blindness;
const NEVER = Number.POSITIVE_INFINITY;

const instancesOf = (sources: readonly Source[]): string[] => sources.map(({ labels }) => labels['instance'] ?? '');
const lastOf = (tracks: readonly Track[]): Millis => Math.max(...tracks.map(({ times }) => times.at(-1) ?? 0));

async function originOf(ports: SourcePorts, { labels, times }: Track, scope: Scope): Promise<Origin> {
  // A step has its newest sample, so the first one may be up to a step earlier.
  const endMs = (times[0] ?? 0) - pastStepMs;
  if (endMs <= scope.endMs - scope.spanMs) return 'unknown';
  const source = { labels, intervalMaxMs: NEVER };
  const states = createSourceStates(ports, [source], (instances) => ({
    ...scope,
    instances,
    endMs,
    spanMs: pastStepMs,
  }));
  const witnesses = await states.witnessesOf(labels);
  return originBy(witnesses === 'gone' ? [] : witnesses);
}

/** Null if the sources have had no sample of it. */
async function absenceOf(ports: SourcePorts, series: Grouped, sources: readonly Source[]): Promise<Absence | null> {
  const endMs = Math.floor(ports.clock.now());
  const scope: Scope = { instances: instancesOf(sources), endMs, spanMs: pastMs, stepMs: pastStepMs };
  const tracks = sources.length === 0 ? [] : await tracksOf(ports, series, scope);
  if (tracks.length === 0) return null;
  const lastMs = lastOf(tracks);
  const closeUp = await tracksOf(ports, series, {
    ...scope,
    endMs: lastMs + pastStepMs,
    spanMs: 120_000,
    stepMs: 1_000,
  });
  const rhythms = (some: readonly Track[]) => some.flatMap((track) => rhythmOf(track) ?? []);
  const [rhythmMs = NEVER] = [...rhythms(closeUp), ...rhythms(tracks)];
  const origins = new Set<Origin>();
  for (const track of tracks) origins.add(await originOf(ports, track, scope));
  const origin = (['with its source', 'unknown'] as const).find((one) => origins.has(one)) ?? 'later';
  const graceMs = tracks.every(({ isEnded }) => isEnded) ? 0 : GAP_INTERVALS * rhythmMs;
  return { sources, lastMs, graceMs, past: { origin, ...(await valueRangeOf(ports, series, scope)) } };
}

/** True if a source has reported since the last sample, or was removed from a host that has. */
async function isLeftOut(ports: SourcePorts, { sources, lastMs, graceMs }: Absence): Promise<boolean> {
  const nowMs = Math.floor(ports.clock.now());
  const states = createSourceStates(ports, sources, (instances, rhythmMs) => {
    const spanMs = graceMs + rhythmMs;
    return { instances, endMs: nowMs, spanMs, stepMs: Math.ceil(spanMs / 120) };
  });
  for (const source of sources) {
    const host = ports.list.hosts().get(hostIdFrom(source.labels['instance'] ?? ''));
    // A sender of deltas leaves out a metric for as long as nothing happens.
    if (host?.jobs.some((job) => job.hasDeltas === true && jobName(job) === source.labels['job'])) continue;
    const witnesses = await states.witnessesOf(source.labels);
    // Samples of one report may differ a little in time.
    const overMs = lastMs + Math.max(graceMs, 1_000);
    const demand = { nowMs, rangeMs: graceMs, beganMs: lastMs, overMs, intervalMs: states.intervalOf(source) };
    if (witnesses === 'gone' ? host?.state === 'online' : witnesses.some((one) => witnessOf(one, demand) === 'full'))
      return true;
  }
  return false;
}

/** The series of a need. A rule with `metric` keeps its hosts and labels. */
export const seriesOfNeed = (rule: Rule, { metric, matchers }: Need): Grouped => ({
  rule: { ...rule, metric },
  input: { matchers, lookbackMs: 0 },
  by: [],
});

/** Returns a function that looks once. It gives null if a shard cannot be read, and rejects with a VedetteError. */
export function followMetric(ports: SourcePorts, series: Grouped): () => Promise<Presence | null> {
  let known: readonly Source[] | null = null;
  /** Undefined until the metric has been missed. */
  let absence: Absence | null | undefined;
  let isLost = false;
  let spanMs: Millis = freshMs;

  async function sourcesWithin(withinMs: Millis) {
    const scope = { instances: null, endMs: Math.floor(ports.clock.now()), spanMs: withinMs, stepMs: 0 };
    const { sources, complete } = await sourcesOf(ports, series, scope);
    const named = sources.filter(({ labels }) => labels['instance'] !== undefined);
    return { isFound: sources.length > 0, sources: named.slice(0, sourcesMax), complete };
  }

  return async () => {
    const fresh = await sourcesWithin(spanMs);
    if (fresh.isFound) {
      known = fresh.sources;
      absence = undefined;
      isLost = false;
      return 'present';
    }
    if (!fresh.complete) return null;
    if (absence === undefined) absence = await absenceOf(ports, series, known ?? (await sourcesWithin(pastMs)).sources);
    if (absence === null || absence.graceMs === NEVER) return 'missing';
    // Otherwise a rare metric would be missed after each of its samples.
    spanMs = Math.max(freshMs, absence.graceMs);
    if (ports.clock.now() - absence.lastMs < absence.graceMs) return 'present';
    isLost ||= await isLeftOut(ports, absence);
    return isLost ? { lost: absence.past } : 'missing';
  };
}
